import type { Logger, Runnable } from '@skep/ports';
import { describe, expect, it } from 'vitest';
import { RunnableGroup } from './runnable-group.ts';

const logger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  child: () => logger,
};

/** Runs until it is told to stop, and notes that it has. */
function patient(ended: string[], name: string): Runnable {
  return {
    name,
    run: (signal) =>
      new Promise((resolve) => {
        signal.addEventListener('abort', () => {
          ended.push(name);
          resolve();
        });
      }),
  };
}

describe('a group', () => {
  it('runs its members until it is told to stop, and waits for all of them', async () => {
    const ended: string[] = [];
    const stop = new AbortController();
    const running = new RunnableGroup('g', [patient(ended, 'a'), patient(ended, 'b')], logger).run(stop.signal);
    stop.abort();
    await running;
    expect(ended.sort()).toEqual(['a', 'b']);
  });

  it('stops the others when one fails, and fails with its error', async () => {
    const ended: string[] = [];
    const broken: Runnable = { name: 'broken', run: () => Promise.reject(new Error('first')) };
    const group = new RunnableGroup('g', [patient(ended, 'a'), broken], logger);
    await expect(group.run(new AbortController().signal)).rejects.toThrow('first');
    expect(ended).toEqual(['a']);
  });

  it('takes a member that ends by itself for one that failed', async () => {
    const done: Runnable = { name: 'done', run: () => Promise.resolve() };
    const group = new RunnableGroup('g', [patient([], 'a'), done], logger);
    await expect(group.run(new AbortController().signal)).rejects.toThrow('done stopped unexpectedly');
  });
});
