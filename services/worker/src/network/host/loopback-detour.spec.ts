import type { ObservedLink, ObservedRoute } from '@skep/adapter-iproute';
import { describe, expect, it } from 'vitest';
import { planDetourDevices, planDetourRoutes } from './loopback-detour.ts';

const end: ObservedLink = {
  name: 'skep-lo0',
  index: 5,
  kind: 'veth',
  mac: '02:4e:00:00:00:01',
  mtuBytes: 1500,
  isUp: true,
};
const pair = [end, { ...end, name: 'skep-lo1', index: 6 }];
const other: ObservedLink = { ...end, name: 'eth0', mac: '02:00:00:00:00:01' };
const created = [
  'link add name skep-lo0 address 02:4e:00:00:00:01 mtu 1500 type veth peer name skep-lo1 ' +
    'address 02:4e:00:00:00:01 mtu 1500',
  'link set skep-lo0 addrgenmode none arp off up',
  'link set skep-lo1 addrgenmode none arp off up',
];

describe('planDetourDevices', () => {
  it.each([
    { name: 'creates the pair', mtuBytes: 1500, links: [other], want: created },
    { name: 'leaves a correct pair alone', mtuBytes: 1500, links: [other, ...pair], want: [] },
    {
      name: 'corrects the MTU, and brings up a device that is down',
      mtuBytes: 1400,
      links: [end, { ...end, name: 'skep-lo1', mtuBytes: 1400, isUp: false }],
      want: ['link set skep-lo0 mtu 1400', 'link set skep-lo1 up'],
    },
    {
      name: 'replaces a foreign device with the same name',
      mtuBytes: 1500,
      links: [{ ...end, name: 'skep-lo1', kind: 'dummy' }],
      want: ['link del skep-lo1', ...created],
    },
    {
      name: 'removes the pair when it is not needed',
      mtuBytes: undefined,
      links: [other, ...pair],
      want: ['link del skep-lo0'],
    },
    { name: 'does nothing when the pair is absent and not needed', mtuBytes: undefined, links: [other], want: [] },
  ])('$name', ({ mtuBytes, links, want }) => {
    expect(planDetourDevices(mtuBytes, links)).toEqual(want);
  });
});

describe('planDetourRoutes', () => {
  const routes: ObservedRoute[] = [
    { destination: 'fd7c:51a4:c09e:c8::2', device: 'skep-lo0', gateway: '', table: 'main' },
    { destination: 'fd7c:51a4:c09e:c8::1', device: 'skep-lo1', gateway: '', table: 'main' },
    { destination: '::1', device: 'skep-lo0', gateway: '', table: 'local' },
  ];

  it('routes both directions, and accepts packets for the loopback address', () => {
    expect(planDetourRoutes([])).toEqual([
      'route add fd7c:51a4:c09e:c8::2 dev skep-lo0',
      'route add fd7c:51a4:c09e:c8::1 dev skep-lo1',
      'route add local ::1 dev skep-lo0 table local',
    ]);
  });

  it('adds only the missing routes', () => {
    expect(planDetourRoutes(routes)).toEqual([]);
    expect(planDetourRoutes(routes.slice(0, 2))).toEqual(['route add local ::1 dev skep-lo0 table local']);
  });
});
