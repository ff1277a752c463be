import type { PacketFilter } from '@skep/ports';
import { describe, expect, it } from 'vitest';
import { NETWORK_AGENT_DEFAULTS } from '../model/defaults.ts';
import { ContainerContents } from './container-contents.ts';
import { ContainerTables } from './container-tables.ts';
import type { LocalContainer } from '../model/local-containers.ts';

const { signal } = new AbortController();

function aContainer(taskId: string): LocalContainer {
  return { taskId, containerId: taskId, pid: 1, namespace: taskId, addresses: {}, ipv6Addresses: {} };
}

describe("the contents of containers' tables", () => {
  const HOOK = 'type nat hook output priority -100; policy accept;';
  const MAP = 'type ipv4_addr : verdict';
  const EXPECTED = {
    'chain service': 'dnat to 10.0.0.2',
    'chain idle': '',
    'set dead': 'type ipv4_addr',
    'map live': `${MAP} elements = { 10.0.0.1 : goto service }`,
  };

  it.each([
    [{}, false],
    [{ 'chain service': 'dnat ip to 10.0.0.2' }, false],
    [{ 'chain service': '' }, true],
    [{ 'chain out': HOOK }, true],
    [{ 'map live': MAP }, true],
  ])('that are first listed with %j have changed: %s', async (difference, hasChanged) => {
    const listed = { ...EXPECTED, 'chain out': `${HOOK} ip daddr vmap @live`, ...difference };
    const filter = { replaceTables: async () => {}, tableContents: async () => new Map(Object.entries(listed)) };
    const [contents, container] = [new ContainerContents(filter), aContainer('a')];
    await contents.replace(container, [{ expectedContents: new Map(Object.entries(EXPECTED)) }], [], signal);
    await contents.note(container, signal);
    expect(await contents.haveChanged(container, signal)).toBe(hasChanged);
  });

  it('are compared in every second drift check of each container, as other containers come and go', async () => {
    const compared: string[] = [];
    const filter = {
      replaceTables: async () => {},
      tableRevision: async () => 'current',
      tableContents: async ({ namespace }: { readonly namespace: string }) => {
        compared.push(namespace);
        return new Map<string, string>();
      },
    } as unknown as PacketFilter;
    const contents = new ContainerContents(filter);
    const [a, b, c, d] = [aContainer('a'), aContainer('b'), aContainer('c'), aContainer('d')];
    const tables = new ContainerTables();
    const { ranges } = NETWORK_AGENT_DEFAULTS;
    const state = { version: 1, vxlanPort: 7789, meshIndex: 1, peers: [], networks: [], ports: [] };
    for (const one of [a, b, c, d])
      await contents.replace(one, tables.tablesFor(one, state, { ranges, redirects: true }), [], signal);
    const rounds: string[][] = [];
    for (const present of [[a, b, c], [b, c], [c, d], [d, c], [c]]) {
      for (const one of present) await contents.haveDrifted(one, signal);
      rounds.push(compared.splice(0));
    }
    expect(rounds).toEqual([['b'], ['c'], ['d'], ['c'], []]);
  });
});
