import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { expect, it, onTestFinished, vi } from 'vitest';
import { relayStreams } from './interactive.ts';

it.each([false, true])('passes on the end of input unless an interruption follows it: %s', async (isInterrupted) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'setImmediate'] });
  onTestFinished(() => void vi.useRealTimers());
  const [socket, input, out] = [new PassThrough(), new PassThrough(), new PassThrough()];
  const interruption = new AbortController();
  const relaying = relayStreams(socket, { interactive: true }, { input, out, err: out }, interruption.signal);
  await once(input.end(), 'end');
  if (isInterrupted) interruption.abort();
  vi.runAllTimers();
  expect(socket.writableEnded).toBe(!isInterrupted);
  socket.end();
  await relaying;
});
