import type { JobRun, Task } from '@skep/contracts';
import { aNode, anId, aService, aTask, type DeepPartial } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { verdictOn } from '../../testing/verdict.ts';

const run: JobRun = {
  iteration: 2,
  cause: 'spec',
  specVersion: 3,
  startedAtMs: 1_000,
  state: 'running',
  message: '',
  completedTasks: 0,
  desiredTasks: 0,
};
const job = aService({
  specVersion: 3,
  spec: { mode: { kind: 'replicated-job', totalCompletions: 3, maxConcurrent: 2 } },
  jobStatus: { iteration: 2, runs: [{ ...run, iteration: 1, specVersion: 2 }, run] },
});

function task(slot: number, state: Task['status']['state'], overrides: DeepPartial<Task> = {}): Task {
  const id = anId(`${slot}${state}`);
  return aTask({ id, slot, jobIteration: 2, status: { state }, ...overrides });
}

describe('the run that a command waits for', () => {
  it.each([
    ['of the spec it gave', {}, 'run 2 failed: no'],
    ['that it has started', { iteration: 1 }, 'run 1 failed: no'],
    ['is none before the orchestrator has seen the new spec', { specVersion: 4 }, 'its tasks are being created'],
    ['is none when it is no longer kept', { iteration: 0 }, 'run 0 is no longer retained'],
  ])('%s', (_name, change, message) => {
    const runs = job.jobStatus.runs.map((one) => ({ ...one, state: 'failed', message: 'no' }));
    expect(verdictOn({ service: { ...job, jobStatus: { iteration: 2, runs } }, change }).message).toBe(message);
  });
});

describe('the progress of a job', () => {
  it('counts what has completed, and says why a slot has not', () => {
    const tasks = [
      task(1, 'complete', { desiredState: 'complete' }),
      task(1, 'failed', { desiredState: 'shutdown', status: { state: 'failed', error: 'task: non-zero exit (1)' } }),
      task(2, 'running'),
      task(3, 'failed', { desiredState: 'shutdown', status: { state: 'failed', error: 'task: non-zero exit (3)' } }),
      task(2, 'complete', { id: anId('former'), jobIteration: 1 }),
    ];
    const progress = verdictOn({ service: job, tasks, nodes: [] });
    expect(progress).toMatchObject({ settledCount: 1, desiredCount: 3, verdict: 'progressing' });
    expect(progress.slots.map(({ label, state, error }) => [label, state, error])).toEqual([
      ['1/3', 'complete', ''],
      ['2/3', 'running', ''],
      ['3/3', 'failed', 'task: non-zero exit (3)'],
    ]);
  });

  it('has a whole timeout after the return of the node that it has waited for', () => {
    const nodes = [aNode({ id: anId('n1'), status: { state: 'ready', sinceAtMs: 3_000_000 } })];
    const tasks = [task(1, 'starting', { nodeId: anId('n1') })];
    const verdictAt = (nowMs) => verdictOn({ service: job, tasks, nodes, nowMs, timeoutMs: 120_000 }).verdict;
    expect([3_119_000, 3_120_000].map(verdictAt)).toEqual(['progressing', 'failed']);
  });

  it('is told by nodes for a global job', () => {
    const service = aService({ ...job, spec: { ...job.spec, mode: { kind: 'global-job' } } });
    const nodes = [aNode({ id: anId('n1'), description: { hostname: 'n1' } })];
    const tasks = [task(0, 'complete', { nodeId: anId('n1'), desiredState: 'complete' })];
    const progress = verdictOn({ service, tasks, nodes });
    expect(progress.slots.map(({ label, isSettled }) => [label, isSettled])).toEqual([['n1', true]]);
  });

  it('is that of the record once the run is over', () => {
    const over: JobRun = { ...run, state: 'succeeded', completedTasks: 3, desiredTasks: 3 };
    const progress = verdictOn({ service: { ...job, jobStatus: { iteration: 2, runs: [over] } } });
    expect(progress).toMatchObject({ settledCount: 3, desiredCount: 3, verdict: 'succeeded' });
  });
});
