import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { AddressGuard } from './address-guard.ts';

describe("a manager's address guard", () => {
  it('restarts a running manager once for each change, and never one that is halted', async () => {
    const clock = new VirtualClock();
    const settings = { role: 'manager', advertiseAddress: '10.0.0.1:2377' };
    const manager = { announced: '10.0.0.1:2377', restarts: 0 };
    const guard = new AddressGuard({
      stateDirectory: { followAddress: async () => settings, loadIdentity: async () => ({ settings }) },
      localAddresses: () => [],
      announced: () => manager.announced,
      restart: async (state) => {
        Object.assign(manager, { announced: state.settings.advertiseAddress, restarts: manager.restarts + 1 });
      },
      clock,
      logger: { warn: () => {} },
    });
    void guard.run(new AbortController().signal);
    await clock.advance(10_000);
    settings.advertiseAddress = '10.0.0.2:2377';
    await clock.advance(10_000);
    expect(manager).toEqual({ announced: '10.0.0.2:2377', restarts: 1 });
    manager.announced = undefined;
    await clock.advance(10_000);
    expect(manager.restarts).toBe(1);
  });

  it('stores a spare port again if the worker has overwritten it', async () => {
    const clock = new VirtualClock();
    const settings = { role: 'manager', advertiseAddress: '10.0.0.1:2377', listenAddress: '', isPortAutomatic: true };
    const updateSettings = async (change) => Object.assign(settings, change);
    const restarts = [];
    const guard = new AddressGuard({
      stateDirectory: { followAddress: async () => settings, loadIdentity: async () => ({ settings }), updateSettings },
      localAddresses: () => [],
      announced: () => '10.0.0.1:7377',
      restart: async (state) => void restarts.push(state),
      clock,
      logger: { warn: () => {} },
    });
    void guard.run(new AbortController().signal);
    await clock.advance(10_000);
    expect(settings).toMatchObject({ advertiseAddress: '10.0.0.1:7377', listenAddress: '0.0.0.0:7377' });
    expect(restarts).toEqual([]);
  });
});
