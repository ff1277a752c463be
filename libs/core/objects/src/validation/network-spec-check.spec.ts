import { describe, expect, it } from 'vitest';
import { emptyNetworkSpec } from '../specs/empty-specs.ts';
import { resolveNetworkOptions, validateNetworkSpec } from './network-spec-check.ts';

describe('a network spec', () => {
  it.each([
    { name: 'leaves everything open', over: {} },
    { name: 'has a dot in its name', over: { annotations: { name: 'meet.jitsi', labels: {} } } },
    { name: 'names its addresses', over: { subnet: '10.9.0.0/24', gateway: '10.9.0.254', ipRange: '10.9.0.128/25' } },
    { name: 'has options', over: { attachable: true, driverOptions: { mtu: '1400', 'node-addresses': '32' } } },
    { name: 'is encrypted by the word alone', over: { driverOptions: { encrypted: '' } } },
    { name: 'is not encrypted, and says so', over: { driverOptions: { encrypted: 'false' } } },
  ])('that $name is fine', ({ over }) => {
    expect(validateNetworkSpec({ ...emptyNetworkSpec('front'), ...over })).toEqual([]);
  });

  it.each([
    { name: 'a subnet that is none', over: { subnet: '10.9.0.0' }, path: 'subnet' },
    { name: 'a subnet of two addresses', over: { subnet: '10.9.0.0/31' }, path: 'subnet' },
    { name: 'bits beyond the prefix', over: { subnet: '10.9.0.1/24' }, path: 'subnet' },
    { name: 'a gateway without a subnet', over: { gateway: '10.9.0.1' }, path: 'gateway' },
    {
      name: 'the broadcast address as a gateway',
      over: { subnet: '10.9.0.0/24', gateway: '10.9.0.255' },
      path: 'gateway',
    },
    { name: 'a range outside', over: { subnet: '10.9.0.0/24', ipRange: '10.9.1.0/25' }, path: 'ipRange' },
    { name: 'an unknown option', over: { driverOptions: { colour: 'red' } }, path: 'driverOptions' },
    { name: 'half an encryption', over: { driverOptions: { encrypted: 'yes' } }, path: 'driverOptions.encrypted' },
    { name: 'a tiny packet', over: { driverOptions: { mtu: '68' } }, path: 'driverOptions.mtu' },
    {
      name: 'blocks that are no power of two',
      over: { attachable: true, driverOptions: { 'node-addresses': '20' } },
      path: 'driverOptions.node-addresses',
    },
    {
      name: 'blocks where nobody may join',
      over: { driverOptions: { 'node-addresses': '16' } },
      path: 'driverOptions.node-addresses',
    },
    { name: 'two dots in a row', over: { annotations: { name: 'a..b', labels: {} } }, path: 'annotations.name' },
    { name: "an engine's name", over: { annotations: { name: 'Bridge', labels: {} } }, path: 'annotations.name' },
  ])('with $name is refused', ({ over, path }) => {
    expect(validateNetworkSpec({ ...emptyNetworkSpec('front'), ...over }).map((problem) => problem.path)).toEqual([
      path,
    ]);
  });

  it('gives options their defaults', () => {
    expect(resolveNetworkOptions(emptyNetworkSpec('front'))).toEqual({
      mtuBytes: 0,
      nodeAddresses: 16,
      isEncrypted: false,
    });
  });

  it.each([
    { value: '', isEncrypted: true },
    { value: 'true', isEncrypted: true },
    { value: 'false', isEncrypted: false },
  ])('with encrypted="$value" is encrypted: $isEncrypted', ({ value, isEncrypted }) => {
    const spec = { ...emptyNetworkSpec('front'), driverOptions: { encrypted: value } };
    expect(resolveNetworkOptions(spec).isEncrypted).toBe(isEncrypted);
  });
});
