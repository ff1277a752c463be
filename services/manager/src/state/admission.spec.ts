import { describe, expect, it } from 'vitest';
import { Admission } from './admission.ts';

const never = new AbortController().signal;
const turns = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('Admission', () => {
  it('runs a limited number of actions at a time, and the others in arrival order', async () => {
    const admission = new Admission(2);
    const began: number[] = [];
    const ends: (() => void)[] = [];
    const all = [0, 1, 2, 3, 4].map((number) =>
      admission.run(async () => {
        began.push(number);
        await new Promise<void>((resolve) => ends.push(resolve));
      }, never),
    );
    await turns();
    expect([began, admission.waitingCount]).toEqual([[0, 1], 3]);
    for (let count = 0; count < 5; count += 1) {
      ends[count]?.();
      await turns();
    }
    expect(await Promise.all(all)).toEqual([true, true, true, true, true]);
    expect([began, admission.waitingCount]).toEqual([[0, 1, 2, 3, 4], 0]);
  });

  it('drops a waiter that aborts, and passes on the permit of an action that fails', async () => {
    const admission = new Admission(1);
    const failing = Promise.withResolvers<void>();
    const first = admission.run(() => failing.promise, never);
    const leaving = new AbortController();
    const second = admission.run(async () => undefined, leaving.signal);
    let isDone = false;
    const third = admission.run(async () => {
      isDone = true;
    }, never);
    leaving.abort();
    expect(await second).toBe(false);
    failing.reject(new Error('lost'));
    await expect(first).rejects.toThrow('lost');
    expect([await third, isDone]).toEqual([true, true]);
  });
});
