import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { CliError } from '../cli/cli-error.ts';
import { raceManagers } from './manager-race.ts';

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

const pause = (ms, signal) =>
  new Promise((resolve, reject) => {
    setTimeout(resolve, ms);
    signal.addEventListener('abort', () => reject(new Error('aborted')));
  });
const fail = (message) => Promise.reject(new CliError('unreachable', message));

/** Each resolves with whether it has a quorum. */
const MANAGERS = {
  good: ({ signal }) => pause(100, signal).then(() => true),
  lonely: async () => false,
  silent: ({ signal }) => pause(20_000, signal).then(() => fail('timed out')),
  down: () => fail('refused'),
  denying: () => Promise.reject(new RpcError('permission-denied', 'expired')),
  async asking({ isUnattended, onContact, signal }) {
    onContact();
    return isUnattended ? fail('password') : pause(9_000, signal).then(() => true);
  },
  frozen(options) {
    options.onContact();
    options.onLogin();
    return MANAGERS.silent(options);
  },
};

const waiting = (name) => `Waiting for an answer from ${name}, and trying the other managers.`;

it.each([
  ['good silent', ['0 try good', '100 use good']],
  ['down good', ['0 try down', '0 try good', '100 use good']],
  ['silent good', ['0 try silent', `2000 ${waiting('silent')}`, '2000 try good unattended', '2100 use good']],
  ['frozen good', ['0 try frozen', `1500 ${waiting('frozen')}`, '1500 try good unattended', '1600 use good']],
  ['silent', ['0 try silent', '2000 Waiting for an answer from silent.', '20000 timed out']],
  ['lonely good', ['0 try lonely', '0 try good', '100 close lonely', '100 use good']],
  ['lonely down', ['0 try lonely', '0 try down', '0 use lonely']],
  ['denying good', ['0 try denying', '0 expired']],
  ['asking good', ['0 try asking', '9000 use asking']],
  [
    'silent asking',
    ['0 try silent', `2000 ${waiting('silent')}`, '2000 try asking unattended', '20000 try asking', '29000 use asking'],
  ],
])('chooses among the managers "%s"', async (names, expected) => {
  const events = [];
  const note = (text) => void events.push(`${Date.now()} ${text}`);
  raceManagers({
    addresses: names.split(' '),
    headStartMs: 2_000,
    async attempt(name, options) {
      note(`try ${name}${options.isUnattended ? ' unattended' : ''}`);
      return { name, hasQuorum: await MANAGERS[name](options), close: () => note(`close ${name}`) };
    },
    needsPrompt: ({ message }) => message === 'password',
    onWait: note,
    toError: ([first]) => first,
  }).then(
    ({ name }) => note(`use ${name}`),
    ({ message }) => note(message),
  );
  // Not all timers: test files share a process, so another file's endless loop can land on the fake clock.
  await vi.advanceTimersByTimeAsync(60_000);
  expect(events).toEqual(expected);
});
