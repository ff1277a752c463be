import { once } from 'node:events';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { timeoutSignal } from './timeout-signal.ts';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc');

it('aborts a combined signal with a TimeoutError, also after a garbage collection', async () => {
  const signal = AbortSignal.any([timeoutSignal(20)]);
  setImmediate(() => collect());
  await once(signal, 'abort');
  expect(signal.reason.name).toBe('TimeoutError');
});

it("frees an operation's deadline that a step has combined with its own", async () => {
  const running = new AbortController();
  const outer = new WeakRef(AbortSignal.any([running.signal, timeoutSignal(1)]));
  AbortSignal.any([outer.deref(), timeoutSignal(1)]);
  const isFreed = () => {
    collect();
    return outer.deref() === undefined;
  };
  await expect.poll(isFreed, { timeout: 20_000 }).toBe(true);
});

it('takes a measured duration, which is not a whole number', async () => {
  const signal = timeoutSignal(1.5);
  await once(signal, 'abort');
  expect(signal.aborted).toBe(true);
});
