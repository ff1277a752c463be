import type { ConnectionMatch, IprouteHost } from '@skep/adapter-iproute';
import type { NetworkState } from '@skep/contracts';
import { DEFAULT_RESERVED_RANGES } from '@skep/objects';
import type { FilterTable, Logger, PacketFilter } from '@skep/ports';
import { VirtualClock } from '@skep/testing';
import { beforeEach, describe, expect, it } from 'vitest';
import { FilterPlane } from './filter-plane.ts';
import { LocalContainers } from '../model/local-containers.ts';
import { createRelays } from '../mesh/relays-by-family.ts';

const { signal } = new AbortController();
const logger: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => logger };
const facts = { nodeAddress: '192.0.2.1', underlayMtuBytes: 1500, ranges: DEFAULT_RESERVED_RANGES };
const state: NetworkState = {
  version: 1,
  vxlanPort: 7789,
  meshIndex: 1,
  peers: [],
  networks: [],
  ports: [
    {
      protocol: 'udp',
      publishedPort: 514,
      targetPort: 514,
      serviceId: 'logs',
      backends: [{ taskId: 'a', nodeId: 'n2' }],
    },
  ],
};

/** The names of the tables in the fake kernel, and the conntrack entries that were deleted. */
let tables: Set<string>;
let forgotten: ConnectionMatch[];

beforeEach(() => {
  tables = new Set();
  forgotten = [];
});

function aPlane(): FilterPlane {
  const filter = {
    keepNamespaces: () => {},
    removeTable: async () => {},
    replaceTables: async (_where: unknown, loaded: readonly FilterTable[]) => {
      for (const { name } of loaded) tables.add(name);
    },
    tableRevision: async (_where: unknown, { name }: FilterTable) => (tables.has(name) ? 'current' : 'drifted'),
    hostRules: async (_signal: unknown, { name }: FilterTable) => (tables.has(name) ? '' : undefined),
  } as unknown as PacketFilter;
  const host = {
    hasIpv6: false,
    filtersBridges: async () => true,
    listeners: async () => [],
    tracksSctp: async () => true,
    forgetConnections: async (_where: unknown, matches: readonly ConnectionMatch[]) => {
      forgotten.push(...matches);
    },
  } as unknown as IprouteHost;
  const clock = new VirtualClock();
  const containers = new LocalContainers(clock);
  const relays = createRelays(logger, facts);
  const options = { nodeId: 'n1', directory: '/nowhere', accelerator: undefined };
  return new FilterPlane({ filter, host, containers, relays, clock, logger, onDrift: () => {} }, options);
}

/** Runs a drift check, and returns the conntrack entries that it deletes. */
async function forgottenBy(plane: FilterPlane, before = state): Promise<readonly ConnectionMatch[]> {
  await plane.reconcile({ state, before, facts, ownListeners: [], checksDrift: true }, signal);
  return forgotten.splice(0);
}

describe('conntrack entries of datagrams to a published port', () => {
  const datagrams = [{ family: 'ipv4', protocol: 'udp', originalPort: 514 }];

  it('are deleted when the tables are first loaded, but not after a worker restart', async () => {
    expect(await forgottenBy(aPlane())).toEqual(datagrams);
    expect(await forgottenBy(aPlane())).toEqual([]);
  });

  it('are deleted when the node gets its mesh index', async () => {
    const plane = aPlane();
    const outside = { ...state, meshIndex: 0 };
    await plane.reconcile({ state: outside, before: outside, facts, ownListeners: [], checksDrift: true }, signal);
    forgotten = [];
    expect(await forgottenBy(plane, outside)).toEqual(datagrams);
  });

  it('are deleted when lost tables are restored', async () => {
    const plane = aPlane();
    await forgottenBy(plane);
    expect(await forgottenBy(plane)).toEqual([]);
    tables.clear();
    expect(await forgottenBy(plane)).toEqual(datagrams);
  });
});
