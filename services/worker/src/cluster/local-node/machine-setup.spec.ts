import { FakeEngine, VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { MachineSetup } from './machine-setup.ts';

function machine({ isGiven = true, isRunning = false, startFailure = '', engineFailure = '' } = {}) {
  const state = { isRunning };
  const setup = new MachineSetup({
    control: {
      isGiven,
      start: async () => {
        if (startFailure !== '') throw new Error(startFailure);
        state.isRunning = true;
      },
      stop: async () => {
        state.isRunning = false;
      },
    },
    manager: { socketPath: '/run/skep/manager.sock', answers: async () => state.isRunning },
    engine: engineFailure === '' ? new FakeEngine() : { describe: () => Promise.reject(new Error(engineFailure)) },
    clock: new VirtualClock(),
    signal: new AbortController().signal,
  });
  return { setup, state };
}

describe('after a join', () => {
  it.each([
    { role: 'manager', hadToken: true, isGiven: true, isRunning: false, want: true },
    { role: 'worker', hadToken: true, isGiven: true, isRunning: true, want: false },
    { role: 'manager', hadToken: false, isGiven: true, isRunning: false, want: false },
    { role: 'worker', hadToken: true, isGiven: false, isRunning: true, want: true },
  ] as const)('the manager process follows the role: %j', async ({ role, hadToken, want, ...given }) => {
    const { setup, state } = machine(given);
    expect(await setup.afterJoin(role, hadToken)).toEqual({ warnings: [] });
    expect(state.isRunning).toBe(want);
  });

  it('an unusable engine and a manager that does not start are both reported', async () => {
    const { setup } = machine({ startFailure: 'unit is masked', engineFailure: 'no such socket.' });
    expect(await setup.afterJoin('manager', true)).toEqual({
      managerFailed: true,
      warnings: [
        expect.stringContaining('its Docker Engine is unusable: no such socket. Start'),
        expect.stringContaining('The manager process did not start: unit is masked. Check'),
      ],
    });
  });
});
