import type { ForwardingEntry, Neighbour } from '@skep/adapter-iproute';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type RemoteEndpoint, planForwarding } from './forwarding-plan.ts';

const remoteTask: RemoteEndpoint = {
  device: 'skv-a',
  address: '10.0.9.12',
  mac: '02:42:0a:00:09:0c',
  node: '10.1.0.2',
  isBridged: true,
};
const remoteNode: RemoteEndpoint = {
  device: 'skep-ing0',
  address: '10.198.0.2',
  mac: '02:4d:00:00:00:02',
  node: '10.1.0.2',
  isBridged: false,
};
const devices = new Set(['skv-a', 'skep-ing0']);
const present: { forwarding: ForwardingEntry[]; neighbours: Neighbour[] } = {
  forwarding: [
    { device: 'skv-a', mac: remoteTask.mac, table: 'tunnel', destination: '10.1.0.2' },
    { device: 'skv-a', mac: remoteTask.mac, table: 'bridge', destination: '' },
  ],
  neighbours: [{ device: 'skv-a', address: '10.0.9.12', mac: remoteTask.mac }],
};

describe('planForwarding', () => {
  it('adds entries for a remote task and a remote node', () => {
    expect(planForwarding([remoteTask, remoteNode], devices, { forwarding: [], neighbours: [] })).toEqual({
      bridge: [
        'fdb replace 02:42:0a:00:09:0c dev skv-a dst 10.1.0.2 self static',
        'fdb replace 02:42:0a:00:09:0c dev skv-a master static',
        'fdb replace 02:4d:00:00:00:02 dev skep-ing0 dst 10.1.0.2 self static',
      ],
      ip: [
        'neighbour replace 10.0.9.12 lladdr 02:42:0a:00:09:0c dev skv-a nud permanent',
        'neighbour replace 10.198.0.2 lladdr 02:4d:00:00:00:02 dev skep-ing0 nud permanent',
      ],
    });
  });

  it('removes the entries of a task that is no longer remote, in both tables', () => {
    expect(planForwarding([], devices, present)).toEqual({
      bridge: ['fdb del 02:42:0a:00:09:0c dev skv-a dst 10.1.0.2 self', 'fdb del 02:42:0a:00:09:0c dev skv-a master'],
      ip: ['neighbour del 10.0.9.12 dev skv-a'],
    });
  });

  it('follows a task to another node', () => {
    expect(planForwarding([{ ...remoteTask, node: '10.1.0.3' }], devices, present)).toEqual({
      bridge: ['fdb replace 02:42:0a:00:09:0c dev skv-a dst 10.1.0.3 self static'],
      ip: [],
    });
  });

  it('leaves devices alone that are not ours', () => {
    const foreign = { device: 'vxlan9', mac: '02:00:00:00:00:09', table: 'tunnel', destination: '10.9.9.9' } as const;
    const observed = { forwarding: [foreign], neighbours: [{ device: 'eth0', address: '10.1.0.9', mac: '02::' }] };
    expect(planForwarding([], devices, observed)).toEqual({ bridge: [], ip: [] });
  });

  it('turns any existing entries into exactly the desired ones', () => {
    const remoteEndpoints = fc.uniqueArray(
      fc.record({ last: fc.integer({ min: 2, max: 9 }), node: fc.integer({ min: 1, max: 3 }) }),
      { selector: ({ last }) => last },
    );
    const toRemoteEndpoint = ({ last, node }: { last: number; node: number }): RemoteEndpoint => ({
      device: 'skv-a',
      address: `10.0.9.${last}`,
      mac: `02:42:0a:00:09:0${last}`,
      node: `10.1.0.${node}`,
      isBridged: true,
    });
    fc.assert(
      fc.property(remoteEndpoints, remoteEndpoints, (before, after) => {
        const kernel = new Map<string, string>();
        const apply = (wanted: readonly RemoteEndpoint[]): void => {
          for (const line of planForwarding(wanted, devices, observedFrom(kernel)).bridge) run(kernel, line);
        };
        apply(before.map(toRemoteEndpoint));
        apply(after.map(toRemoteEndpoint));
        const want = after.map(toRemoteEndpoint).flatMap(({ mac, node }) => [
          [`${mac} self`, node],
          [`${mac} master`, ''],
        ]);
        expect([...kernel].sort()).toEqual(want.sort());
      }),
    );
  });
});

/** Applies one line of a plan to a fake forwarding database. */
function run(kernel: Map<string, string>, line: string): void {
  const [, verb, mac] = line.split(' ');
  const key = `${mac} ${line.includes(' master') ? 'master' : 'self'}`;
  if (verb === 'del') kernel.delete(key);
  else kernel.set(key, /dst (\S+)/.exec(line)?.[1] ?? '');
}

function observedFrom(kernel: ReadonlyMap<string, string>): { forwarding: ForwardingEntry[]; neighbours: Neighbour[] } {
  const forwarding = [...kernel].map(([key, destination]): ForwardingEntry => {
    const [mac = '', table] = key.split(' ');
    return { device: 'skv-a', mac, table: table === 'self' ? 'tunnel' : 'bridge', destination };
  });
  return { forwarding, neighbours: [] };
}
