import type { TaskState, TaskStatus } from '@skep/contracts';
import { canAdvance, isTerminal, TASK_STATES } from '@skep/objects';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ContainerFacts } from './container-facts.ts';
import { retryDelayMs } from './retry-delay.ts';
import { acceptTask, advance, beginStep, type StepOutcome } from './task-progress.ts';
import { nextStep, type TaskStep } from './task-step.ts';

const NOW_MS = 5_000;

function container(change: Partial<ContainerFacts> = {}): ContainerFacts {
  return {
    id: 'c1',
    status: 'running',
    pid: 42,
    exitCode: 0,
    error: '',
    oomKilled: false,
    health: 'none',
    attached: true,
    wasStopped: false,
    ...change,
  };
}

function status(state: TaskState, change: Partial<TaskStatus> = {}): TaskStatus {
  return { state, timestampMs: 1_000, message: '', error: '', ...change };
}

const created = container({ status: 'created', pid: 0, attached: false });
const exited = container({ status: 'exited', pid: 0 });

describe('the next step', () => {
  const table: [string, TaskState, TaskState, ContainerFacts | undefined, TaskStep][] = [
    ['prepares a new task', 'running', 'assigned', undefined, 'prepare'],
    ['prepares again what was half prepared', 'running', 'preparing', created, 'prepare'],
    ['holds a prepared task that is not to start yet', 'ready', 'ready', created, 'none'],
    ['makes the container of a waiting task again when someone removed it', 'ready', 'ready', undefined, 'prepare'],
    ['starts a prepared task', 'running', 'ready', created, 'start'],
    ['starts what a crash left unstarted', 'running', 'starting', created, 'start'],
    ['waits for what runs', 'running', 'running', container(), 'wait'],
    ['waits for the end of a job', 'complete', 'running', container(), 'wait'],
    ['programs the network of a container it adopts', 'running', 'running', container({ attached: false }), 'start'],
    [
      'goes on with a container that runs although nothing of it was noted',
      'running',
      'accepted',
      container(),
      'start',
    ],
    ['looks at a container that ended', 'running', 'running', exited, 'wait'],
    ['looks at a container that was lost', 'running', 'running', undefined, 'wait'],
    ['stops what turned unhealthy', 'running', 'running', container({ health: 'unhealthy' }), 'stop'],
    ['stops on order', 'shutdown', 'running', container(), 'stop'],
    ['stops on order before there is a container', 'shutdown', 'assigned', undefined, 'stop'],
    ['leaves an ended task alone', 'running', 'failed', exited, 'none'],
    ['stops what still runs of an ended task', 'shutdown', 'rejected', container(), 'stop'],
    ['keeps the container of a task that was shut down, for its log', 'shutdown', 'shutdown', exited, 'none'],
    ['stops before it removes', 'remove', 'running', container(), 'stop'],
    ['removes on order', 'remove', 'shutdown', exited, 'remove'],
    ['has nothing left to do after the removal', 'remove', 'shutdown', undefined, 'none'],
  ];
  for (const [title, desired, observed, facts, want] of table) {
    it(title, () => expect(nextStep({ desired, observed }, facts)).toBe(want));
  }
});

describe('the status after a step', () => {
  const running: StepOutcome = { kind: 'observed', container: container() };
  const table: [string, TaskState, TaskStatus, StepOutcome, Partial<TaskStatus>][] = [
    [
      'is ready when the container exists',
      'ready',
      status('preparing'),
      { kind: 'prepared', container: created },
      { state: 'ready', container: { containerId: 'c1', pid: 0 } },
    ],
    [
      'is running at once without a health check',
      'running',
      status('starting'),
      running,
      { state: 'running', container: { containerId: 'c1', pid: 42 } },
    ],
    [
      'stays starting until the health check has passed',
      'running',
      status('starting'),
      { kind: 'observed', container: container({ health: 'starting' }) },
      { state: 'starting', timestampMs: 1_000, message: 'started, waiting for the health check' },
    ],
    [
      'is running when healthy',
      'running',
      status('starting'),
      { kind: 'observed', container: container({ health: 'healthy' }) },
      { state: 'running', message: 'healthy' },
    ],
    [
      'is not running before its network is programmed',
      'running',
      status('starting'),
      { kind: 'observed', container: container({ attached: false }) },
      { state: 'starting' },
    ],
    [
      'is complete after exit code 0',
      'complete',
      status('running'),
      { kind: 'observed', container: exited },
      { state: 'complete', container: { containerId: 'c1', pid: 0, exitCode: 0 } },
    ],
    [
      'is failed after exit code 0 when somebody else has stopped it',
      'running',
      status('running'),
      { kind: 'observed', container: { ...exited, wasStopped: true } },
      { state: 'failed', error: 'task: it exited with 0, but may have been stopped outside Skep' },
    ],
    [
      'is failed after another exit code, and says which',
      'running',
      status('running'),
      { kind: 'observed', container: container({ status: 'exited', exitCode: 3 }) },
      { state: 'failed', error: 'task: non-zero exit (3)' },
    ],
    [
      'names the lack of memory',
      'running',
      status('running'),
      { kind: 'observed', container: container({ status: 'exited', exitCode: 137, oomKilled: true }) },
      { state: 'failed', error: 'task: non-zero exit (137): out of memory' },
    ],
    [
      'is failed when the container is gone',
      'running',
      status('running'),
      { kind: 'observed', container: undefined },
      { state: 'failed', error: 'task: its container was removed outside Skep' },
    ],
    [
      'is shut down after a stop on order, with the exit code',
      'shutdown',
      status('running'),
      { kind: 'stopped', container: container({ status: 'exited', exitCode: 143 }) },
      { state: 'shutdown', error: '', container: { containerId: 'c1', pid: 0, exitCode: 143 } },
    ],
    [
      'is failed after a stop for bad health',
      'running',
      status('running'),
      { kind: 'stopped', container: exited },
      { state: 'failed', error: 'task: unhealthy container' },
    ],
    [
      'is rejected by an error before it was started',
      'running',
      status('preparing'),
      { kind: 'failed', step: 'prepare', error: 'no such image', retry: 'terminal' },
      { state: 'rejected', error: 'no such image' },
    ],
    [
      'is failed by an error from starting on',
      'running',
      status('starting'),
      { kind: 'failed', step: 'start', error: 'port taken', retry: 'terminal' },
      { state: 'failed', error: 'port taken' },
    ],
    [
      'stays, and says why, at a temporary error',
      'running',
      status('preparing', { message: 'preparing' }),
      { kind: 'failed', step: 'prepare', error: 'the engine is away', retry: 'temporary' },
      { state: 'preparing', timestampMs: 1_000, message: 'preparing', error: 'the engine is away' },
    ],
    [
      'stays when a stop did not work, however final the engine says it is',
      'shutdown',
      status('running'),
      { kind: 'failed', step: 'stop', error: 'no', retry: 'terminal' },
      { state: 'running', error: 'no' },
    ],
  ];
  for (const [title, desired, before, outcome, want] of table) {
    it(title, () => expect(advance({ desired, status: before }, outcome, NOW_MS)).toMatchObject(want));
  }

  it('is the very same object when nothing is new', () => {
    const now = advance({ desired: 'running', status: status('starting') }, running, NOW_MS);
    expect(advance({ desired: 'running', status: now }, running, NOW_MS + 1)).toBe(now);
  });

  it('tells what takes long before it is done', () => {
    expect(acceptTask(status('assigned'), NOW_MS)).toMatchObject({ state: 'accepted', timestampMs: NOW_MS });
    expect(beginStep(status('accepted'), 'prepare', NOW_MS).state).toBe('preparing');
    expect(beginStep(status('ready'), 'prepare', NOW_MS).state).toBe('ready');
    expect(beginStep(status('ready'), 'start', NOW_MS).state).toBe('starting');
  });
});

describe('any run of the machine', () => {
  const facts = fc.option(
    fc.record({
      id: fc.constant('c1'),
      status: fc.constantFrom<ContainerFacts['status']>('created', 'running', 'paused', 'removing', 'exited', 'dead'),
      pid: fc.integer({ min: 0, max: 9 }),
      exitCode: fc.constantFrom(0, 1, 137),
      error: fc.constantFrom('', 'broken'),
      oomKilled: fc.boolean(),
      health: fc.constantFrom<ContainerFacts['health']>('none', 'starting', 'healthy', 'unhealthy'),
      attached: fc.boolean(),
      wasStopped: fc.boolean(),
    }),
    { nil: undefined },
  );
  const failure = fc.option(fc.constantFrom<'temporary' | 'terminal'>('temporary', 'terminal'), { nil: undefined });
  const desired = fc.constantFrom<TaskState>('ready', 'running', 'complete', 'shutdown', 'remove');

  function outcomeOf(step: TaskStep, after: ContainerFacts | undefined, retry: 'temporary' | 'terminal' | undefined) {
    if (retry !== undefined) return { kind: 'failed', step, error: 'broken', retry } as const;
    if (step === 'prepare') return { kind: 'prepared', container: after } as const;
    if (step === 'stop') return { kind: 'stopped', container: after } as const;
    return step === 'remove' ? ({ kind: 'removed' } as const) : ({ kind: 'observed', container: after } as const);
  }

  it('never takes the observed state back, whatever the engine shows', () => {
    fc.assert(
      fc.property(
        fc.constantFrom(...TASK_STATES.filter((state) => state !== 'remove')),
        fc.array(fc.tuple(desired, facts, facts, failure), { maxLength: 12 }),
        (first, rounds) => {
          let now = status(first);
          for (const [order, before, after, retry] of rounds) {
            const step = nextStep({ desired: order, observed: now.state }, before);
            const begun = isTerminal(now.state) ? now : beginStep(now, step, NOW_MS);
            const next = advance({ desired: order, status: begun }, outcomeOf(step, after, retry), NOW_MS);
            expect(next.state === now.state || canAdvance(now.state, next.state)).toBe(true);
            if (next.state !== now.state && next.state === 'running') expect(after?.attached).toBe(true);
            now = next;
          }
        },
      ),
    );
  });

  it('ends an obedient container on order from every state', () => {
    fc.assert(
      fc.property(fc.constantFrom(...TASK_STATES.filter((state) => state !== 'remove')), facts, (first, start) => {
        let now = status(first);
        let seen = start;
        for (let round = 0; round < 4; round += 1) {
          const step = nextStep({ desired: 'remove', observed: now.state }, seen);
          expect(['stop', 'remove', 'none']).toContain(step);
          if (step === 'stop' && seen !== undefined) seen = { ...seen, status: 'exited', pid: 0 };
          if (step === 'remove') seen = undefined;
          now = advance({ desired: 'remove', status: now }, outcomeOf(step, seen, undefined), NOW_MS);
        }
        expect(isTerminal(now.state)).toBe(true);
        expect(seen).toBe(undefined);
      }),
    );
  });
});

describe('the delay before another try', () => {
  it('doubles from one second to half a minute', () => {
    expect([1, 2, 3, 5, 6, 1_000_000].map(retryDelayMs)).toEqual([1_000, 2_000, 4_000, 16_000, 30_000, 30_000]);
  });
});
