import type { PortConfig } from '@skep/contracts';
import { aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { findHolder, planHostPorts } from './host-ports.ts';

const port: PortConfig = { name: '', targetPort: 80, publishedPort: 8080, publishMode: 'host' };
const devices = new Map([
  ['eth0', ['10.1.0.3']],
  ['eth1', ['10.2.0.3', '10.2.0.4']],
]);
const bound = { protocol: 'tcp', containerPort: 80, hostPort: 8080 } as const;

describe('the host-mode ports of a task', () => {
  it.each<{ name: string; given: PortConfig; want: unknown }>([
    { name: 'everywhere', given: port, want: [bound] },
    { name: 'nowhere in ingress mode', given: { ...port, publishMode: 'ingress' }, want: [] },
    {
      name: 'on one address',
      given: { ...port, hostAddress: '10.1.0.3' },
      want: [{ ...bound, hostAddress: '10.1.0.3' }],
    },
    {
      name: 'on one IPv6 address, however it is written',
      given: { ...port, hostAddress: 'FD00:0::5' },
      want: [{ ...bound, hostAddress: 'fd00::5' }],
    },
    {
      name: 'on a device',
      given: { ...port, hostInterface: 'eth1' },
      want: [
        { ...bound, hostAddress: '10.2.0.3' },
        { ...bound, hostAddress: '10.2.0.4' },
      ],
    },
  ])('are bound $name', ({ given, want }) => {
    expect(planHostPorts(aTask({ ports: [given] }), devices, ['fd00::5'])).toEqual({ kind: 'bound', ports: want });
  });

  it.each([
    [{ hostAddress: '10.9.9.9' }, 'Cannot bind port 8080/tcp: no interface of this node has the address 10.9.9.9.'],
    [{ hostInterface: 'eth7' }, 'Cannot bind port 8080/tcp: this node has no interface eth7 with an IPv4 address.'],
  ])('are refused if the node lacks the address or interface: %j', (given, reason) => {
    expect(planHostPorts(aTask({ ports: [{ ...port, ...given }] }), devices)).toEqual({ kind: 'refused', reason });
  });
});

describe('the holder of a host-mode port', () => {
  const listener = { protocol: 'tcp', address: '10.1.0.3', port: 8080, inode: 7 } as const;

  it.each([
    ['a wildcard binding conflicts with a listener on one address', [bound], listener, true],
    [
      'a binding to one address conflicts with a wildcard listener',
      [{ ...bound, hostAddress: '10.2.0.3' }],
      { ...listener, address: '0.0.0.0' },
      true,
    ],
    [
      'a binding does not conflict with a listener on another address',
      [{ ...bound, hostAddress: '10.2.0.3' }],
      listener,
      false,
    ],
    [
      'an IPv6 binding conflicts with an IPv6 wildcard listener',
      [{ ...bound, hostAddress: 'fd00::5' }],
      { ...listener, address: '::' },
      true,
    ],
    ['a binding does not conflict with another protocol', [bound], { ...listener, protocol: 'udp' }, false],
  ] as const)('%s', (_name, ports, one, isFound) => {
    expect(findHolder(ports, [one]) !== undefined).toBe(isFound);
  });
});
