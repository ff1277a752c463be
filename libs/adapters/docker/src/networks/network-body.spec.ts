import type { EngineNetwork } from '@skep/ports';
import { describe, expect, it } from 'vitest';
import { networkDifferences, toNetworkBody } from './network-body.ts';

const wanted: EngineNetwork = {
  name: 'skep-ov',
  bridge: 'br-ov',
  subnet: '10.0.9.0/24',
  gateway: '10.0.9.1',
  internal: true,
  mtuBytes: 1450,
  labels: { 'com.skep.network': 'n1' },
  options: { 'com.docker.network.bridge.enable_ip_masquerade': 'false' },
};

function found(change: object = {}) {
  const { IPAM, ...rest } = toNetworkBody(wanted) as { IPAM: { Config: { Subnet: string; Gateway: string }[] } };
  return { ...rest, IPAM: { Config: IPAM.Config }, ...change };
}

describe('comparing networks', () => {
  it('agrees with what it made itself, whatever others added', () => {
    const options = { ...(found() as { Options?: Record<string, string> }).Options, extra: '1' };
    expect(networkDifferences(wanted, found({ Options: options }))).toEqual([]);
  });

  it('agrees with a network for packets of another size, which devices are given by the agent', () => {
    expect(networkDifferences({ ...wanted, mtuBytes: 1350 }, found())).toEqual([]);
  });

  it('agrees with a network that has IPv6 too, and finds one without it different', () => {
    const dual = { ...wanted, ipv6: { subnet: 'fd00:1::/64', gateway: 'fd00:1::1' } };
    expect(networkDifferences(dual, toNetworkBody(dual))).toEqual([]);
    expect(networkDifferences(dual, found())).toEqual([
      'IPv6 is "false", wanted "true"',
      'IPv6 subnet is "", wanted "fd00:1::/64"',
      'IPv6 gateway is "", wanted "fd00:1::1"',
    ]);
  });

  it('names each difference with what is there and what is wanted', () => {
    const other = found({ Internal: false, Labels: null, IPAM: { Config: [{ Subnet: '10.0.8.0/24' }] } });
    expect(networkDifferences(wanted, other)).toEqual([
      'internal is "false", wanted "true"',
      'subnet is "10.0.8.0/24", wanted "10.0.9.0/24"',
      'gateway is "", wanted "10.0.9.1"',
      'label com.skep.network is "", wanted "n1"',
    ]);
  });
});
