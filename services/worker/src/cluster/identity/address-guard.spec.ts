import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { addressFault } from './address-faults.ts';
import { AddressGuard, toDialAddress, withOwnManager } from './address-guard.ts';

const { signal } = new AbortController();

function aNode(change = {}, fixedAddress = '') {
  const clock = new VirtualClock();
  const settings = {
    advertiseAddress: '10.0.0.5:2377',
    listenAddress: '',
    managerAddresses: ['10.0.0.1:2377'],
    ...change,
  };
  const machine = { settings, up: ['10.0.0.5'], down: [], hasRoute: true };
  const parts = {
    state: { followAddress: async () => machine.settings },
    fixedAddress,
    localAddresses: () => machine.up.map((address) => ({ interfaceName: 'eth0', address })),
    isConfigured: async (address) => machine.down.includes(address),
    sourceTowards: async () => (machine.hasRoute ? machine.up[0] : Promise.reject(new Error('ENETUNREACH'))),
    lookUp: async (name) => ({ inner: '10.0.0.5', outer: '203.0.113.5', debian: '127.0.1.1' })[name],
    clock,
    logger: { warn: () => {} },
  };
  const guard = new AddressGuard(parts, settings);
  const watch = async () => {
    const seen = [];
    void guard.untilChanged(await guard.locate(signal), signal).then((next) => seen.push(next));
    return seen;
  };
  return { clock, machine, guard, watch };
}

const NAT = { advertiseAddress: '203.0.113.5:2377', isAddressTranslated: true };

describe("the worker's address", () => {
  it.each([
    [{}, '10.0.0.5', '10.0.0.5'],
    [NAT, '203.0.113.5', '10.0.0.5'],
    [{ advertiseAddress: '127.0.0.1:2377' }, '127.0.0.1', '127.0.0.1'],
    [{ advertiseAddress: 'inner:2377' }, '10.0.0.5', '10.0.0.5'],
    [{ advertiseAddress: 'outer:2377' }, '203.0.113.5', '10.0.0.5'],
  ])('with %j is %s, sent from %s', async (settings, advertised, local) => {
    expect(await aNode(settings).guard.locate(signal)).toEqual({ advertised, local });
  });

  it.each([
    [{ advertiseAddress: '10.0.0.9:2377' }, '', 'or run "swarmctl set-address ADDRESS"'],
    [{ advertiseAddress: 'debian:2377' }, '', 'means 127.0.1.1'],
    [{}, '10.0.0.9', "change the worker's --advertise-address"],
  ])('with %j and the flag "%s" blocks tasks', async (settings, flag, remedy) => {
    const fault = addressFault(await aNode(settings, flag).guard.locate(signal));
    expect(fault).toMatchObject({ blocksTasks: true, message: expect.stringContaining(remedy) });
  });

  it.each([
    [['10.0.0.9:2377'], false],
    [['10.0.0.9:2377', '10.0.0.1:2377'], true],
  ])('that a manager among %j has lost blocks tasks: %s', async (managerAddresses, blocksTasks) => {
    const { guard } = aNode({ role: 'manager', advertiseAddress: '10.0.0.9:2377', managerAddresses });
    const address = await guard.locate(signal);
    expect(addressFault(address)).toMatchObject({ blocksTasks });
    expect(toDialAddress('10.0.0.9:2377', guard.settings, address)).toBe('127.0.0.1:2377');
  });

  it('changes with the stored one', async () => {
    const { clock, machine, watch } = aNode();
    const seen = await watch();
    Object.assign(machine, { up: ['10.0.0.6'], settings: { ...machine.settings, advertiseAddress: '10.0.0.6:2377' } });
    await clock.advance(2_000);
    expect(seen).toEqual([{ advertised: '10.0.0.6', local: '10.0.0.6' }]);
  });

  it('is lost only when two checks in a row miss it, and not with the carrier', async () => {
    const { clock, machine, watch } = aNode();
    const seen = await watch();
    for (const down of [[], ['10.0.0.5'], ['10.0.0.5'], []]) {
      Object.assign(machine, { up: [], down });
      await clock.advance(2_000);
    }
    expect(seen).toEqual([]);
    await clock.advance(2_000);
    expect(seen).toMatchObject([{ problem: expect.stringContaining('No interface') }]);
  });

  it('behind a NAT outlasts a missing route, and follows the inner address', async () => {
    const { clock, machine, watch } = aNode(NAT);
    const seen = await watch();
    machine.hasRoute = false;
    await clock.advance(10_000);
    Object.assign(machine, { up: ['10.0.0.6'], hasRoute: true });
    await clock.advance(2_000);
    expect(seen).toEqual([{ advertised: '203.0.113.5', local: '10.0.0.6' }]);
  });

  it('behind a NAT is not where the worker dials its own manager', () => {
    const node = { advertised: '203.0.113.5', local: '10.0.0.5' };
    const settings = { ...NAT, listenAddress: '0.0.0.0:3377' };
    const dialled = ['203.0.113.5:2377', '203.0.113.6:2377'].map((one) => toDialAddress(one, settings, node));
    expect(dialled).toEqual(['10.0.0.5:3377', '203.0.113.6:2377']);
  });
});

describe('the managers that a worker knows', () => {
  it.each([
    ['manager', ['10.0.0.1:2377'], ['10.0.0.1:2377', '10.0.0.5:2377']],
    ['manager', ['10.0.0.5:2377'], ['10.0.0.5:2377']],
    ['worker', ['10.0.0.1:2377'], ['10.0.0.1:2377']],
  ])('on a %s that is told %j are %j', (role, listed, known) => {
    expect(withOwnManager(listed, { role, advertiseAddress: '10.0.0.5:2377' })).toEqual(known);
  });
});
