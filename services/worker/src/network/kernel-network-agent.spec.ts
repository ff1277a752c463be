import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import type { ConnectionMatch, IprouteHost, WireguardHost } from '@skep/adapter-iproute';
import type { NetworkState } from '@skep/contracts';
import { TASK_ID_LABEL } from '@skep/objects';
import type { CommandRunner, ContainerEngine, ContainerInspection, Logger, PacketFilter } from '@skep/ports';
import { aNodeNetwork, VirtualClock } from '@skep/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { KernelNetworkAgent } from './kernel-network-agent.ts';
import { StateFile } from './model/state-file.ts';

let directory: string;

beforeEach(async () => {
  directory = await mkdtemp(`${tmpdir()}/skep-network-agent-`);
});

afterEach(async () => {
  await rm(directory, { recursive: true });
});

function aState(version: number, replica: string): NetworkState {
  const endpoints = [{ taskId: replica, nodeId: 'n2', address: replica }];
  const networks = [aNodeNetwork({ networkId: 'front', endpoints })];
  return { version, vxlanPort: 7789, meshIndex: 1, peers: [], networks, ports: [] };
}

const client = {
  id: 'c1',
  labels: { [TASK_ID_LABEL]: 'client' },
  status: 'running',
  pid: 77,
  addresses: { 'skep-front': '10.0.9.20' },
} as unknown as ContainerInspection;

/** The conntrack entries that an agent deletes at startup if the managers' state arrives while it loads its own. */
async function forgottenAtStart(state: NetworkState): Promise<readonly ConnectionMatch[]> {
  const forgotten: ConnectionMatch[] = [];
  const over = new AbortController();
  const logger: Logger = {
    debug: (event) => {
      if (event === 'network.resumed') over.abort();
    },
    info: () => {},
    warn: () => over.abort(),
    error: () => over.abort(),
    child: () => logger,
  };
  const agent = new KernelNetworkAgent(
    {
      engine: {
        listContainers: async () => [client],
        async *networkChanges() {},
      } as unknown as ContainerEngine,
      filter: {
        keepNamespaces: () => {},
        replaceTables: async () => {},
        removeTable: async () => {},
      } as unknown as PacketFilter,
      host: {
        hasIpv6: false,
        networkNamespace: async () => 'net:[1]',
        isInUserNamespace: async () => false,
        forgetConnections: async (_where: unknown, matches: readonly ConnectionMatch[]) => {
          forgotten.push(...matches);
        },
      } as unknown as IprouteHost,
      wireguard: {} as WireguardHost,
      commands: {} as CommandRunner,
      clock: new VirtualClock(),
      logger,
    },
    { nodeAddress: '192.0.2.1', directory },
  );
  const running = agent.run(over.signal);
  agent.applyState(state);
  await running;
  return forgotten;
}

describe('the network agent', () => {
  it('deletes connections to a replica that was replaced while the worker was down', async () => {
    const saved = { format: 1, state: aState(7, '10.0.9.11'), tasks: [], containers: [] } as const;
    await new StateFile(`${directory}/network-state.json`).save(saved);
    expect(await forgottenAtStart(aState(1, '10.0.9.12'))).toEqual([{ family: 'ipv4', replySource: '10.0.9.11' }]);
  });
});
