import type { Task } from '@skep/contracts';
import { anId, aTask, type DeepPartial } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { renderTable } from '../formatting/table.ts';
import { TASK_HEADER, taskRows } from './task-rows.ts';

const LONG = 'no suitable node (constraints not met on 2 nodes; insufficient memory on 1 node)';

/** The cells under ERROR, without their quotes. */
function errorsOf(task: DeepPartial<Task>, options: { lineLength?: number; noTrunc?: boolean } = {}): string {
  const given = { nodeNameOf: (id: string) => id, nowMs: 61_000, noTrunc: false, noResolve: false, ...options };
  const rows = taskRows([aTask({ id: anId('t1'), ...task })], given);
  if (options.lineLength !== undefined && options.lineLength > 150) {
    expect(renderTable(TASK_HEADER, rows).split('\n')[1]?.length).toBeLessThanOrEqual(options.lineLength);
  }
  return (rows[0]?.[TASK_HEADER.indexOf('ERROR')] ?? '').slice(1, -1);
}

describe('the error of a task', () => {
  const pending = { status: { state: 'pending', error: LONG } } as const;
  const failed = { desiredState: 'shutdown', status: { state: 'failed', error: LONG } } as const;

  it('is whole while the task waits for something, however narrow the terminal', () => {
    expect(errorsOf(pending)).toBe(LONG);
    expect(errorsOf(pending, { lineLength: 80 })).toBe(LONG);
    expect(errorsOf({ desiredState: 'ready', status: { state: 'ready' }, holdReason: LONG })).toBe(LONG);
  });

  it('is cut to what the terminal has room for once the task is over, and to 40 characters elsewhere', () => {
    expect(errorsOf(failed)).toBe(`${LONG.slice(0, 39)}…`);
    expect(errorsOf(failed, { lineLength: 80 })).toBe(`${LONG.slice(0, 39)}…`);
    const wide = errorsOf(failed, { lineLength: 160 });
    expect(wide.length).toBeGreaterThan(40);
    expect(wide).toMatch(/…$/);
    expect(errorsOf(failed, { lineLength: 250 })).toBe(LONG);
    expect(errorsOf(failed, { noTrunc: true })).toBe(LONG);
  });
});
