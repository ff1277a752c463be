import { RpcError } from '@skep/ports';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Failover } from './failover.ts';

const SILENCE = new RpcError('deadline-exceeded', 'No answer.', { isUnanswered: true });

function fakeManager(address: string) {
  const calls = { getCaller: vi.fn(async () => ({})), write: vi.fn(async () => address) };
  const channel = { state: 'ready', client: () => calls, onStateChange: vi.fn() };
  return { address, channel, hasQuorum: true, close: vi.fn(), ...calls };
}

function start(failure = SILENCE) {
  const [a, b] = ['a', 'b'].map(fakeManager);
  a.getCaller.mockRejectedValue(failure);
  const lines: string[] = [];
  const attempt = vi.fn(async () => b);
  const timing = { probePeriodMs: 1, silenceMs: 1, searchPauseMs: 1 };
  const failover = new Failover({ first: a, addresses: ['a', 'b'], attempt }, (line) => lines.push(line), timing);
  onTestFinished(() => failover.close());
  return { a, b, lines, attempt, failover, write: failover.client('Control').write };
}

it('sends later calls to another manager, and lets a running one finish where it is', async () => {
  const { a, b, lines, attempt, failover, write } = start();
  const slow = Promise.withResolvers();
  a.write.mockReturnValue(slow.promise);
  const running = write('first');
  await expect
    .poll(() => lines)
    .toEqual(['a does not answer. Trying the other managers.', 'Further requests go to b.']);
  expect(attempt).toHaveBeenCalledExactlyOnceWith('b', expect.objectContaining({ isUnattended: true }));
  slow.resolve('late');
  expect([await running, await write('second')]).toEqual(['late', 'b']);
  expect(b.write).toHaveBeenCalledExactlyOnceWith('second');
  expect(a.close).not.toHaveBeenCalled();
  await failover.close();
  for (const { close } of [a, b]) expect(close).toHaveBeenCalledOnce();
});

it('stops reconnecting to the former manager', async () => {
  const { a } = start();
  a.channel.state = 'failed';
  await expect.poll(() => a.close).toHaveBeenCalledOnce();
});

it('stays with a manager that answers with an error', async () => {
  const { a, lines } = start(new RpcError('unavailable', 'There is no leader.'));
  await expect.poll(() => a.getCaller.mock.calls.length).toBeGreaterThan(2);
  expect(lines).toEqual([]);
});

it('moves only once another manager has a quorum', async () => {
  const { b, write } = start();
  b.hasQuorum = false;
  await expect.poll(() => b.close).toHaveBeenCalled();
  expect(await write()).toBe('a');
  b.hasQuorum = true;
  await expect.poll(write).toBe('b');
});

it('stays when it is pinned, even during a search', async () => {
  const { b, attempt, failover, write } = start();
  attempt.mockImplementation(async () => (failover.pin(), b));
  await expect.poll(() => b.close).toHaveBeenCalled();
  expect(await write()).toBe('a');
});
