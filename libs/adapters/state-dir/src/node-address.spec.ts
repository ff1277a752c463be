import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { describe, expect, it, onTestFinished } from 'vitest';
import { computeSuccessor, originOf, parseAddressChoice, withAddress } from './node-address.ts';
import { StateDirectory } from './state-directory.ts';

const at = (interfaceName, address) => ({ interfaceName, address });
const local = [at('eth0', '10.0.0.5')];
const given = {
  nodeId: 'n1',
  clusterId: 'c1',
  role: 'manager',
  managerAddresses: ['10.0.0.1:3377', '10.0.0.2:2377'],
  advertiseAddress: '10.0.0.1:3377',
  listenAddress: '10.0.0.1:3377',
};
const detected = { ...given, addressInterface: 'eth0' };

describe("a node's address", () => {
  it.each([
    ['10.0.0.5', true, { addressInterface: 'eth0' }],
    ['10.0.0.5', false, {}],
    ['203.0.113.5', false, { isAddressTranslated: true }],
    ['127.0.0.1', false, {}],
    ['m1.example.com', false, {}],
  ])('%s, detected: %s, has the origin %j', (host, isDetected, origin) => {
    expect(originOf(host, isDetected, local)).toEqual(origin);
  });

  it.each(['', 'eth1', '0.0.0.0', '224.0.0.1', '10.0.0.5:2377', '10.0.0.256'])('cannot be set to "%s"', (text) => {
    expect(parseAddressChoice(text, local)).toMatch(/^Cannot advertise/);
  });

  it('follows its interface if it was detected', () => {
    expect(computeSuccessor(detected, local)).toEqual({ host: '10.0.0.5', addressInterface: 'eth0' });
  });

  it.each([
    ['it was given', given, local],
    ['the machine still has it', detected, [...local, at('eth0', '10.0.0.1')]],
    ['only another interface has one', detected, [at('wlan0', '10.0.0.5')]],
    ['the interface has no lease', detected, [at('eth0', '169.254.3.4')]],
  ])('stays if %s', (_why, settings, addresses) => {
    expect(computeSuccessor(settings, addresses)).toBeUndefined();
  });

  it('is replaced in every setting, with the ports kept', () => {
    expect(withAddress(detected, { host: '10.0.0.5' })).toEqual({
      ...given,
      advertiseAddress: '10.0.0.5:3377',
      listenAddress: '10.0.0.5:3377',
      managerAddresses: ['10.0.0.5:3377', '10.0.0.2:2377'],
    });
    expect(withAddress(given, { host: '203.0.113.5', isAddressTranslated: true }).listenAddress).toBe('0.0.0.0:3377');
  });
});

describe('the join key', () => {
  it('outlives the process, but not the join', async () => {
    const directory = await mkdtemp(`${tmpdir()}/skep-join-key-`);
    onTestFinished(() => rm(directory, { recursive: true }));
    const key = await (await StateDirectory.open(directory)).joinKey();
    const state = await StateDirectory.open(directory);
    expect(await state.joinKey()).toBe(key);
    await state.saveIdentity({
      settings: given,
      certificates: { rootCertificatePem: 'r', certificatePem: 'c', privateKeyPem: 'k' },
    });
    expect(await state.joinKey()).not.toBe(key);
  });
});
