import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { BACKLOG_QUIET_MS, HELD_BYTES_MAX, OrderedLogs, REORDER_WINDOW_MS } from './ordered-logs.ts';

function open(follow, write = async () => undefined) {
  const clock = new VirtualClock();
  const startMs = clock.wallTimeMs();
  const total = { bytes: 0 };
  const seen = [];
  const out = {
    write: ({ lines }) => {
      seen.push(...lines.map(({ taskId, timestampMs }) => `${taskId}${timestampMs - startMs}`));
      return write();
    },
  };
  const logs = new OrderedLogs(out, { clock, total, follow });
  const send = (taskId, times, data = new Uint8Array(1)) =>
    logs.write({ lines: times.map((ms) => ({ taskId, timestampMs: startMs + ms, data })), warning: '' });
  return { clock, total, seen, logs, send };
}

describe('the logs of several tasks', () => {
  it('come in time order however late a node answers, and keep the order of each task', async () => {
    const { clock, seen, logs, send, total } = open(false);
    await send('a', [-8, -4, -6]);
    await clock.advance(60_000);
    await send('b', [-9, -5, -1]);
    await logs.finish();
    expect(seen).toEqual(['b-9', 'a-8', 'b-5', 'a-4', 'a-6', 'b-1']);
    expect(total.bytes).toBe(0);
  });

  it('are followed in order: first the past, then within a window', async () => {
    const { clock, seen, send } = open(true);
    for (const [taskId, ms] of Object.entries({ a: -1, b: -2, c: -3 })) {
      await send(taskId, [ms]);
      await clock.advance(BACKLOG_QUIET_MS - 100);
    }
    await clock.advance(200);
    expect(seen.splice(0)).toEqual(['c-3', 'b-2', 'a-1']);
    await send('a', [9]);
    await clock.advance(REORDER_WINDOW_MS / 2);
    await send('b', [8, 10]);
    await clock.advance(REORDER_WINDOW_MS / 2);
    expect(seen).toEqual(['b8', 'a9']);
  });

  it('are held only up to a limit, and then wait for the client', async () => {
    const client = Promise.withResolvers();
    const { clock, seen, logs, send, total } = open(false, () => client.promise);
    const sent = send('a', [1, 2, 3, 4], new Uint8Array(HELD_BYTES_MAX / 4));
    await clock.advance(1);
    expect(seen).toEqual(['a1']);
    client.reject(new Error('the client left'));
    await expect(sent).rejects.toThrow('the client left');
    await expect(logs.finish()).rejects.toThrow('the client left');
    expect(total.bytes).toBe(0);
  });
});
