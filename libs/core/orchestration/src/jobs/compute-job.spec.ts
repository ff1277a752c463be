import type { JobRun, JobSchedule, JobStatus, ServiceMode } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { type Given, type GivenTask, NOW, planFor, summarise } from '../../testing/plan-summary.ts';

const nodes = { n1: {}, n2: {} };

const run = (iteration: number, overrides: Partial<JobRun> = {}): JobRun => ({
  iteration,
  cause: 'spec',
  specVersion: 1,
  startedAtMs: NOW - 60_000,
  state: 'running',
  message: '',
  completedTasks: 0,
  desiredTasks: 0,
  ...overrides,
});

const statusOf = (...runs: JobRun[]): JobStatus => ({ iteration: runs.at(-1)?.iteration ?? 0, runs });

interface GivenJob {
  readonly mode?: ServiceMode;
  readonly status?: JobStatus;
  readonly specVersion?: number;
  readonly schedule?: Partial<JobSchedule>;
  readonly maxAttempts?: number;
  readonly removeAfterMs?: number;
}

function job({
  mode,
  status,
  specVersion = 1,
  schedule,
  maxAttempts = 0,
  removeAfterMs,
}: GivenJob = {}): NonNullable<Given['service']> {
  const restart = { condition: 'on-failure', delayMs: 5_000, maxAttempts, windowMs: 0 } as const;
  return {
    specVersion,
    spec: {
      mode: mode ?? { kind: 'replicated-job', totalCompletions: 3, maxConcurrent: 2 },
      task: { restart },
      ...(removeAfterMs === undefined ? {} : { removeAfterMs }),
      ...(schedule === undefined ? {} : { schedule: { cron: '* * * * *', timeZone: '', suspend: false, ...schedule } }),
    },
    jobStatus: status,
  };
}

const task = (slot: number, overrides: GivenTask = {}): GivenTask => ({
  slot,
  jobIteration: 1,
  on: 'n1',
  ...overrides,
});
const ended = (
  slot: number,
  state: 'complete' | 'failed' | 'rejected',
  agoMs = 1_000,
  rest: GivenTask = {},
): GivenTask => task(slot, { status: { state, timestampMs: NOW - agoMs }, ...rest });
const settled = (slot: number): GivenTask => ended(slot, 'complete', 1_000, { desiredState: 'complete' });

interface Case {
  readonly name: string;
  readonly given: Given;
  readonly want: readonly string[];
}

function check(cases: readonly Case[]): void {
  it.each(cases)('$name', ({ given, want }) => {
    expect(summarise(planFor(given))).toEqual(want);
  });
}

describe('a job that is to be removed after its end', () => {
  const over = run(1, { state: 'succeeded', endedAtMs: NOW - 60_000, completedTasks: 3, desiredTasks: 3 });
  const tasks = { a: settled(1), b: settled(2), c: settled(3) };
  const given = (removeAfterMs: number): Given => {
    return { service: job({ status: statusOf(over), removeAfterMs }), nodes, tasks };
  };

  it('is removed when the retention period ends, and is requeued for that time', () => {
    expect(summarise(planFor(given(60_000)))).toEqual(['web: delete']);
    expect(planFor(given(60_001))).toMatchObject({ changes: [], requeueAtMs: NOW + 1 });
  });

  it('is never removed while it runs', () => {
    const running = { service: job({ status: statusOf(run(1)), removeAfterMs: 0 }), nodes };
    expect(summarise(planFor(running))).toEqual(['slot 1: create running', 'slot 2: create running']);
  });
});

describe('a job without a schedule', () => {
  check([
    { name: 'begins its first run before anything else', given: { service: job(), nodes }, want: ['runs: 1 running'] },
    {
      name: 'starts as many tasks as may run at a time',
      given: { service: job({ status: statusOf(run(1)) }), nodes },
      want: ['slot 1: create running', 'slot 2: create running'],
    },
    {
      name: 'starts all of them when no concurrency limit is set',
      given: {
        service: job({ status: statusOf(run(1)), mode: { kind: 'replicated-job', totalCompletions: 3 } }),
        nodes,
      },
      want: ['slot 1: create running', 'slot 2: create running', 'slot 3: create running'],
    },
    {
      name: 'starts the next task when one has completed, and marks that one complete',
      given: { service: job({ status: statusOf(run(1)) }), nodes, tasks: { a: ended(1, 'complete'), b: task(2) } },
      want: ['a: complete', 'slot 3: create running'],
    },
    {
      name: 'tries a failed task again once its delay is over',
      given: { service: job({ status: statusOf(run(1)) }), nodes, tasks: { a: ended(1, 'failed', 5_000), b: task(2) } },
      want: ['a: shutdown', 'slot 1: create running'],
    },
    {
      name: 'goes on with others while a failed task waits for its delay',
      given: { service: job({ status: statusOf(run(1)) }), nodes, tasks: { a: ended(1, 'failed'), b: task(2) } },
      want: ['a: shutdown', 'slot 3: create running'],
    },
    {
      name: 'begins nothing while it waits for a service that it depends on, and says so',
      given: {
        service: {
          ...job({ status: statusOf(run(1)) }),
          spec: { ...job().spec, dependsOn: { services: [{ service: 'db' }] } },
        },
        nodes,
      },
      want: ['runs: 1 running'],
    },
    {
      name: 'counts a task that was told to stop as long as it may run',
      given: {
        service: job({ status: statusOf(run(1)) }),
        nodes: { ...nodes, n1: { spec: { availability: 'drain' } } },
        tasks: { a: task(1), b: task(2, { on: 'n2' }) },
      },
      want: ['a: shutdown'],
    },
    {
      name: 'replaces a task whose node is down',
      given: {
        service: job({ status: statusOf(run(1)) }),
        nodes: { ...nodes, n1: { status: { state: 'down' } } },
        tasks: { a: task(1), b: task(2, { on: 'n2' }) },
      },
      want: ['a: stranded', 'slot 1: create running'],
    },
    {
      name: 'ends its run when all have completed',
      given: {
        service: job({ status: statusOf(run(1)) }),
        nodes,
        tasks: { a: settled(1), b: settled(2), c: ended(3, 'complete') },
      },
      want: ['runs: 1 succeeded'],
    },
    {
      name: 'runs the others although one has no more attempts',
      given: {
        service: job({ status: statusOf(run(1)), maxAttempts: 1 }),
        nodes,
        tasks: {
          a: ended(1, 'failed', 9_000, { desiredState: 'shutdown', createdAtMs: NOW - 20_000 }),
          b: ended(1, 'failed', 8_000, { createdAtMs: NOW - 10_000, restarts: { count: 1, inARow: 1 } }),
          c: settled(2),
        },
      },
      want: ['b: shutdown', 'slot 3: create running'],
    },
    {
      name: 'has failed when all remaining slots have used up their attempts',
      given: {
        service: job({ status: statusOf(run(1)), maxAttempts: 1 }),
        nodes,
        tasks: {
          a: ended(1, 'failed', 9_000, { createdAtMs: NOW - 20_000 }),
          b: ended(1, 'failed', 8_000, { createdAtMs: NOW - 10_000, restarts: { count: 1, inARow: 1 } }),
          c: settled(2),
          d: settled(3),
        },
      },
      want: ['runs: 1 failed'],
    },
    {
      name: 'keeps the tasks of a run that is over',
      given: {
        service: job({ status: statusOf(run(1, { state: 'succeeded', completedTasks: 3, desiredTasks: 3 })) }),
        nodes,
        tasks: { a: settled(1), b: settled(2), c: ended(3, 'complete') },
      },
      want: ['c: complete'],
    },
    {
      name: 'reopens its run when the completions are raised',
      given: {
        service: job({
          status: statusOf(run(1, { state: 'succeeded' })),
          mode: { kind: 'replicated-job', totalCompletions: 4 },
        }),
        nodes,
        tasks: { a: settled(1), b: settled(2), c: settled(3) },
      },
      want: ['runs: 1 running'],
    },
    {
      name: 'counts earlier completions when it is scaled down and up again',
      given: {
        service: job({ status: statusOf(run(1, { state: 'succeeded', completedTasks: 1, desiredTasks: 1 })) }),
        nodes,
        tasks: { a: settled(1), b: settled(2), c: settled(3) },
      },
      want: ['runs: 1 succeeded'],
    },
    {
      name: 'removes slots beyond its completions',
      given: {
        service: job({ status: statusOf(run(1)), mode: { kind: 'replicated-job', totalCompletions: 1 } }),
        nodes,
        tasks: { a: task(1), b: settled(2), c: task(3) },
      },
      want: ['b: delete', 'c: remove'],
    },
    {
      name: 'replaces the active run when its task spec changes',
      given: { service: job({ status: statusOf(run(1)), specVersion: 2 }), nodes, tasks: { a: task(1) } },
      want: ['runs: 2 running'],
    },
    {
      name: 'starts nothing of a new run while a task of the former one may run',
      given: { service: job({ status: statusOf(run(2)) }), nodes, tasks: { a: task(1), b: settled(2) } },
      want: ['a: remove', 'b: delete'],
    },
    {
      name: 'counts a task that completed after it was told to stop',
      given: {
        service: job({ status: statusOf(run(1)), mode: { kind: 'replicated-job', totalCompletions: 2 } }),
        nodes,
        tasks: {
          a: ended(1, 'complete', 1_000, { desiredState: 'shutdown' }),
          b: task(1, { on: 'n2', createdAtMs: NOW - 5_000 }),
          c: settled(2),
        },
      },
      want: ['b: shutdown'],
    },
    {
      name: 'keeps no more failed attempts of a slot than the history limit',
      given: {
        cluster: { spec: { taskHistoryLimit: 1 } },
        service: job({ status: statusOf(run(1)), mode: { kind: 'replicated-job' } }),
        nodes,
        tasks: {
          a: ended(1, 'failed', 30_000, { desiredState: 'shutdown', createdAtMs: NOW - 40_000 }),
          b: ended(1, 'failed', 20_000, { desiredState: 'shutdown', createdAtMs: NOW - 30_000 }),
          c: task(1, { createdAtMs: NOW - 10_000 }),
        },
      },
      want: ['a: delete'],
    },
  ]);
});

describe('a global job', () => {
  const mode: ServiceMode = { kind: 'global-job' };
  const onNode = (name: string, overrides: GivenTask = {}): GivenTask => task(0, { on: name, ...overrides });
  check([
    {
      name: 'runs once on every node that qualifies',
      given: {
        service: job({ mode, status: statusOf(run(1)) }),
        nodes: { ...nodes, n3: { spec: { availability: 'pause' } }, n4: { status: { state: 'down' } } },
      },
      want: ['n1: create running', 'n2: create running'],
    },
    {
      name: 'is done when it has completed on all of them, whatever happened to nodes that are gone',
      given: {
        service: job({ mode, status: statusOf(run(1)) }),
        nodes: { n1: {}, n2: { status: { state: 'down' } } },
        tasks: { a: { ...settled(0), on: 'n1' }, b: onNode('n2', { desiredState: 'shutdown' }) },
      },
      want: ['runs: 1 succeeded'],
    },
    {
      name: 'reopens its run when a node joins later',
      given: {
        service: job({ mode, status: statusOf(run(1, { state: 'succeeded' })) }),
        nodes,
        tasks: { a: { ...settled(0), on: 'n1' } },
      },
      want: ['runs: 1 running'],
    },
    {
      name: 'counts attempts on each node',
      given: {
        service: job({ mode, status: statusOf(run(1)), maxAttempts: 1 }),
        nodes: { n1: {} },
        tasks: {
          a: onNode('n1', { status: { state: 'failed' }, createdAtMs: NOW - 20_000 }),
          b: onNode('n1', {
            status: { state: 'failed' },
            createdAtMs: NOW - 10_000,
            restarts: { count: 1, inARow: 1 },
          }),
        },
      },
      want: ['runs: 1 failed'],
    },
    {
      name: 'stops on a node that is drained',
      given: {
        service: job({ mode, status: statusOf(run(1)) }),
        nodes: { n1: { spec: { availability: 'drain' } }, n2: {} },
        tasks: { a: onNode('n1'), b: onNode('n2') },
      },
      want: ['a: shutdown'],
    },
  ]);
});

describe('runs of a job with a schedule', () => {
  const schedule = { cron: '0 3 * * *', timeZone: 'UTC', suspend: false };
  const settledAt = (status: JobStatus): JobStatus => ({
    ...status,
    schedule: { schedule: '0 3 * * * UTC', settledUntilMs: NOW, skipReason: '' },
  });
  const tasksOf = (iteration: number): Record<string, GivenTask> =>
    Object.fromEntries(
      [1, 2, 3].map((slot) => [`r${iteration}s${slot}`, { ...settled(slot), jobIteration: iteration }]),
    );
  check([
    {
      name: 'are not started by creating it',
      given: { service: job({ schedule }), nodes },
      want: ['runs: '],
    },
    {
      name: 'are not started by changing it, and active ones keep their spec',
      given: {
        service: job({ schedule, status: settledAt(statusOf(run(1))), specVersion: 2 }),
        nodes,
        tasks: { a: task(1), b: task(2) },
      },
      want: [],
    },
    {
      name: 'run beside one another where that is allowed',
      given: {
        service: job({ schedule: { ...schedule, concurrency: 'allow' }, status: settledAt(statusOf(run(1), run(2))) }),
        nodes,
        tasks: { a: task(1), b: task(2) },
      },
      want: ['slot 1: create running', 'slot 2: create running'],
    },
    {
      name: 'are kept with their tasks as far as its history goes',
      given: {
        service: job({
          schedule: { ...schedule, history: { succeeded: 1, failed: 1 } },
          status: settledAt(
            statusOf(
              run(1, { state: 'replaced' }),
              run(2, { state: 'succeeded' }),
              run(3, { state: 'failed' }),
              run(4, { state: 'succeeded' }),
              run(5, { state: 'succeeded' }),
            ),
          ),
        }),
        nodes,
      },
      want: ['runs: 3 failed, 4 succeeded, 5 succeeded'],
    },
    {
      name: 'take their tasks with them when they are pruned',
      given: {
        service: job({ schedule, status: settledAt(statusOf(run(2, { state: 'succeeded' }))) }),
        nodes,
        tasks: { ...tasksOf(1), ...tasksOf(2) },
      },
      want: ['r1s1: delete', 'r1s2: delete', 'r1s3: delete'],
    },
  ]);
});
