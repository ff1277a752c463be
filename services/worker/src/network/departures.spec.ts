import type { NetworkService, NetworkState, PublishedPort } from '@skep/contracts';
import { aNodeNetwork } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { EndedTasks, withoutDeparted } from './departures.ts';

function aState(backends: readonly string[], more: Partial<NetworkService & PublishedPort> = {}): NetworkState {
  const service = { serviceId: 'web', name: 'web', aliases: [], mode: 'vip', virtualIp: '10.0.9.2' } as const;
  const port = { serviceId: 'web', protocol: 'tcp', publishedPort: 8080, targetPort: 80 } as const;
  const { balancing } = more;
  const shared = balancing === undefined ? {} : { balancing };
  const endpoints = backends.map((address) => ({ taskId: address, nodeId: 'n', address }));
  const replicas = backends.map((taskId) => ({ taskId, nodeId: 'n' }));
  return {
    version: 1,
    vxlanPort: 7789,
    meshIndex: 1,
    peers: [],
    networks: [{ ...aNodeNetwork(), endpoints, services: [{ ...service, ...shared, backends }] }],
    ports: [{ ...port, ...shared, backends: replicas }],
  };
}

/** The backends of the virtual IP, and those of the published port. */
function backendsIn({ networks, ports }: NetworkState): readonly string[] {
  return [
    networks[0]?.services[0]?.backends.join(' ') ?? '',
    ports[0]?.backends.map(({ taskId }) => taskId).join(' ') ?? '',
  ];
}

describe('the intermediate state between two states', () => {
  it.each([
    {
      name: 'omits removed backends, and does not add new ones yet',
      from: ['a', 'b', 'c'],
      to: ['a', 'c', 'd'],
      want: 'a c',
    },
    { name: 'has no backends when the next state has none', from: ['a', 'b'], to: [], want: '' },
    { name: 'keeps removed backends if all remaining ones are new', from: ['a'], to: ['b'], want: 'a' },
  ])('$name', ({ from, to, want }) => {
    expect(backendsIn(withoutDeparted(aState(from), aState(to)))).toEqual([want, want]);
  });

  it('is the applied state itself when no backend was removed', () => {
    const applied = aState(['a', 'b']);
    expect(withoutDeparted(applied, aState(['a', 'b', 'c']))).toBe(applied);
    expect(withoutDeparted(applied, { ...applied, networks: [], ports: [] })).toBe(applied);
  });

  it('keeps the weights of the remaining backends', () => {
    const balancing = { sessionAffinity: 'none', weights: [1, 2, 3] } as const;
    const { networks, ports } = withoutDeparted(aState(['a', 'b', 'c'], { balancing }), aState(['b', 'c']));
    expect([networks[0]?.services[0]?.balancing, ports[0]?.balancing]).toEqual(
      Array.from({ length: 2 }, () => ({ ...balancing, weights: [2, 3] })),
    );
  });
});

describe('tasks that have ended on this node', () => {
  it('are removed as backends, even the last one, and are forgotten once the state no longer lists them', () => {
    const ended = new EndedTasks();
    const state = aState(['a', 'b']);
    expect(ended.without(state)).toBe(state);
    ended.add('a');
    expect(backendsIn(ended.without(state))).toEqual(['b', 'b']);
    ended.add('b');
    expect(backendsIn(ended.without(state))).toEqual(['', '']);
    ended.keepIn(aState(['b']));
    expect(backendsIn(ended.without(state))).toEqual(['a', 'a']);
  });

  it('are restored as backends when they run again', () => {
    const ended = new EndedTasks();
    ended.add('a');
    ended.delete('a');
    expect(backendsIn(ended.without(aState(['a', 'b'])))).toEqual(['a b', 'a b']);
  });
});
