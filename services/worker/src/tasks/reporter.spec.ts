import type { TaskStatus, TaskStatusUpdate } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { REPORT_BATCH_MAX, Reporter } from './reporter.ts';

function status(state: TaskStatus['state']): TaskStatus {
  return { state, timestampMs: 1, message: '', error: '' };
}

async function flush(reporter: Reporter): Promise<string[]> {
  let sent: readonly TaskStatusUpdate[] = [];
  await reporter.flush(async (updates) => {
    sent = updates;
  });
  return sent.map((update) => `${update.taskId} ${update.status.state}`);
}

describe('reporting task statuses', () => {
  it('sends the newest of each task once', async () => {
    const reporter = new Reporter();
    reporter.report('a', status('preparing'));
    reporter.report('b', status('running'));
    reporter.report('a', status('ready'));
    expect(await flush(reporter)).toEqual(['a ready', 'b running']);
    expect(await flush(reporter)).toEqual([]);
  });

  it('keeps what could not be sent', async () => {
    const reporter = new Reporter();
    reporter.report('a', status('running'));
    await expect(reporter.flush(async () => Promise.reject(new Error('gone')))).rejects.toThrow('gone');
    expect(await flush(reporter)).toEqual(['a running']);
  });

  it('sends again what changed while it was being sent', async () => {
    const reporter = new Reporter();
    reporter.report('a', status('starting'));
    await reporter.flush(async () => reporter.report('a', status('running')));
    expect(await flush(reporter)).toEqual(['a running']);
  });

  it('tells a new session everything, but for tasks that are gone', async () => {
    const reporter = new Reporter();
    reporter.report('a', status('running'));
    reporter.report('b', status('failed'));
    await flush(reporter);
    reporter.forget('b');
    reporter.resendAll();
    expect(await flush(reporter)).toEqual(['a running']);
  });

  it('sends no more than a batch at a time', async () => {
    const reporter = new Reporter();
    for (let index = 0; index <= REPORT_BATCH_MAX; index += 1) reporter.report(`t${index}`, status('running'));
    expect((await flush(reporter)).length).toBe(REPORT_BATCH_MAX);
    expect(reporter.hasUnsent).toBe(true);
    expect((await flush(reporter)).length).toBe(1);
  });
});
