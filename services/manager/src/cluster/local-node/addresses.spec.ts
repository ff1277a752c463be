import { describe, expect, it } from 'vitest';
import { type LocalAddress, resolveAddresses, resolveManagerAddress, localNetworks } from './addresses.ts';

const ethernet: LocalAddress = { interfaceName: 'eth0', address: '10.0.0.5', prefixLength: 24 };
const second: LocalAddress = { interfaceName: 'eth1', address: '192.168.1.5', prefixLength: 24 };
const docker: LocalAddress = { interfaceName: 'docker0', address: '172.17.0.1', prefixLength: 24 };
const linkLocal: LocalAddress = { interfaceName: 'eth2', address: '169.254.3.4', prefixLength: 24 };

describe('resolveAddresses', () => {
  it.each([
    {
      name: 'takes the one address that others can reach',
      given: { listenAddress: '', advertiseAddress: '' },
      local: [docker, ethernet, linkLocal],
      want: { listenAddress: '0.0.0.0:2377', advertiseAddress: '10.0.0.5:2377' },
    },
    {
      name: "ignores Skep's own devices",
      given: { listenAddress: '', advertiseAddress: '' },
      local: [
        ethernet,
        ...['skep-gw', 'skb-a', 'skv-a', 'skw0'].map((interfaceName) => ({ ...second, interfaceName })),
      ],
      want: { listenAddress: '0.0.0.0:2377', advertiseAddress: '10.0.0.5:2377' },
    },
    {
      name: 'advertises the address it is told to listen on',
      given: { listenAddress: '192.168.1.5:3000', advertiseAddress: '' },
      local: [ethernet, second],
      want: { listenAddress: '192.168.1.5:3000', advertiseAddress: '192.168.1.5:3000' },
    },
    {
      name: 'adds the port it listens on to the advertised host',
      given: { listenAddress: '0.0.0.0:3000', advertiseAddress: 'manager1' },
      local: [],
      want: { listenAddress: '0.0.0.0:3000', advertiseAddress: 'manager1:3000' },
    },
    {
      name: 'lets the two ports differ',
      given: { listenAddress: '', advertiseAddress: '203.0.113.7:12377' },
      local: [ethernet],
      want: { listenAddress: '0.0.0.0:2377', advertiseAddress: '203.0.113.7:12377' },
    },
    {
      name: 'keeps IPv6 addresses in their brackets',
      given: { listenAddress: '[::]:2377', advertiseAddress: '[2001:db8::1]' },
      local: [],
      want: { listenAddress: '[::]:2377', advertiseAddress: '[2001:db8::1]:2377' },
    },
  ])('$name', ({ given, local, want }) => {
    expect(resolveAddresses(given, local)).toEqual(want);
  });

  it.each([
    [
      'several addresses to choose from',
      '',
      [ethernet, second],
      'Cannot choose the address to advertise: this machine has several (10.0.0.5 on eth0, ' +
        '192.168.1.5 on eth1). Use --advertise-addr.',
    ],
    [
      'none that others could reach',
      '',
      [docker, linkLocal],
      'Cannot choose the address to advertise: ' +
        'this machine has none that another node could reach. Use --advertise-addr.',
    ],
    ['a port out of range', '10.0.0.5:70000', [ethernet], /"10.0.0.5:70000" is not a valid advertise address/],
    ['a path', '10.0.0.5/24', [ethernet], /Use host or host:port/],
    ['every address', '0.0.0.0:2377', [ethernet], /the wildcard address/],
  ])('refuses %s', (_name, advertiseAddress, local, message) => {
    expect(() => resolveAddresses({ listenAddress: '', advertiseAddress }, local)).toThrow(message);
  });

  it('gives a manager the default port where none is named', () => {
    expect(resolveManagerAddress('manager1')).toBe('manager1:2377');
    expect(resolveManagerAddress('10.0.0.1:99')).toBe('10.0.0.1:99');
    expect(() => resolveManagerAddress('')).toThrow('"" is not a valid manager\'s address');
  });
});

it('takes the networks of all interfaces but those that a worker has made, and one that would leave nothing', () => {
  const own: LocalAddress = { interfaceName: 'skb-abc', address: '10.64.0.1', prefixLength: 20 };
  expect(localNetworks([ethernet, own, docker, { ...second, address: '10.1.2.3', prefixLength: 8 }])).toEqual([
    { destination: '10.0.0.0/24', device: 'eth0' },
    { destination: '172.17.0.0/24', device: 'docker0' },
  ]);
});
