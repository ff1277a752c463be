import type { NetworkInterfaceInfo } from 'node:os';
import { describe, expect, it } from 'vitest';
import { ipv6AddressBeside } from './advertise-address.ts';

function address(text: string, scopeid = 0): NetworkInterfaceInfo {
  const common = { address: text, netmask: '', mac: '', internal: false, cidr: null };
  return text.includes(':') ? { ...common, family: 'IPv6', scopeid } : { ...common, family: 'IPv4' };
}

const interfaces = {
  eth0: [address('10.0.0.5'), address('fe80::1', 2), address('2001:db8::5')],
  eth1: [address('10.1.0.5'), address('fe80::2', 3)],
  eth2: [address('2001:db8::77')],
};

describe('the IPv6 address of a node', () => {
  it.each([
    { title: 'is on the device with its other one', given: '10.0.0.5', found: '2001:db8::5' },
    { title: 'is none of another device, and none that works on one link only', given: '10.1.0.5', found: undefined },
    { title: 'is none when the other one is not here', given: '10.9.0.5', found: undefined },
  ])('$title', ({ given, found }) => {
    expect(ipv6AddressBeside(given, interfaces)).toBe(found);
  });
});
