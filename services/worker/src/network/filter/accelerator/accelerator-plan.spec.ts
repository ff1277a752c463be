import type { Balancing, NetworkService, NetworkState } from '@skep/contracts';
import { aNodeNetwork } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { computeEntries, planAttachment, planEntries } from './accelerator-plan.ts';

const WEB: NetworkService = {
  serviceId: 'web',
  name: 'web',
  aliases: [],
  mode: 'vip',
  virtualIp: '10.0.9.2',
  backends: ['10.0.9.11', '10.0.9.12'],
};

function stateWith(...services: readonly NetworkService[]): NetworkState {
  return { version: 1, vxlanPort: 7789, meshIndex: 1, peers: [], ports: [], networks: [aNodeNetwork({ services })] };
}

function balanced(sessionAffinity: Balancing['sessionAffinity'], ...weights: readonly number[]): NetworkService {
  return { ...WEB, balancing: { sessionAffinity, weights } };
}

describe('the services of the accelerator', () => {
  it('are encoded as the BPF program expects: round-robin counter, replica count and addresses', () => {
    const [[key, value] = ['', '']] = computeEntries(stateWith(WEB), 'n1');
    expect(key).toBe('0a 00 09 02');
    const bytes = value.split(' ');
    expect(bytes).toHaveLength(4 + 4 + 64 * 4);
    expect(bytes.slice(4, 20).join(' ')).toBe('02 00 00 00 0a 00 09 0b 0a 00 09 0c 00 00 00 00');
  });

  it.each([
    { name: 'spread evenly', service: WEB, want: 1 },
    { name: 'with equal weights', service: balanced('none', 3, 3), want: 1 },
    { name: 'with weights', service: balanced('none', 3, 1), want: 0 },
    { name: 'with affinity', service: balanced('client-address'), want: 0 },
    { name: 'without a replica', service: { ...WEB, backends: [] }, want: 0 },
    { name: 'without a virtual address', service: { ...WEB, mode: 'dnsrr', virtualIp: '' } as const, want: 0 },
    {
      name: 'with more replicas than an entry holds',
      service: { ...WEB, backends: Array.from({ length: 65 }, (_, index) => `10.0.9.${index + 10}`) },
      want: 0,
    },
  ])('$name: $want', ({ service, want }) => {
    expect(computeEntries(stateWith(service), 'n1').size).toBe(want);
  });
});

describe('the map', () => {
  const at = (turn: string, rest: string): string => `${turn} 00 00 00 ${rest}`;

  it.each([
    { name: 'is left alone when only the round-robin counter differs', present: [['0a', at('07', '01')]], want: [] },
    {
      name: 'gets an entry for a new service',
      present: [],
      want: [`map update id 5 key hex 0a value hex ${at('00', '01')}`],
    },
    {
      name: 'deletes obsolete entries first',
      present: [['0b', at('00', '01')]],
      want: ['map delete id 5 key hex 0b', `map update id 5 key hex 0a value hex ${at('00', '01')}`],
    },
    {
      name: 'updates the backends of a service',
      present: [['0a', at('00', '02')]],
      want: [`map update id 5 key hex 0a value hex ${at('00', '01')}`],
    },
  ] as const)('$name', ({ present, want }) => {
    expect(planEntries(5, new Map([['0a', at('00', '01')]]), new Map(present))).toEqual(want);
  });
});

describe('the programs on a cgroup', () => {
  const on = (controlGroup: string, id: number, name = 'skep_connect4') => ({ controlGroup, id, name });

  it.each([
    {
      name: 'are attached if missing',
      attached: [on('/b', 7)],
      wanted: 7,
      want: ['cgroup attach /a connect4 id 7 multi'],
    },
    { name: 'stay if already attached', attached: [on('/a', 7)], wanted: 7, want: [] },
    {
      name: 'replace those of an earlier worker, but not those of other software',
      attached: [on('/a', 3), on('/a', 4, 'their_connect4')],
      wanted: 7,
      want: ['cgroup detach /a connect4 id 3', 'cgroup attach /a connect4 id 7 multi'],
    },
    {
      name: 'are detached when none are wanted',
      attached: [on('/a', 7)],
      wanted: 0,
      want: ['cgroup detach /a connect4 id 7'],
    },
  ])('$name', ({ attached, wanted, want }) => {
    const programs = new Map(wanted === 0 ? [] : [['skep_connect4', wanted]]);
    expect(planAttachment('/a', attached, programs)).toEqual(want);
  });
});
