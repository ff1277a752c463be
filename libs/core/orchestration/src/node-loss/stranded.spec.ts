import { anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { type Given, type GivenTask, NOW, planFor, storeOf, summarise } from '../../testing/plan-summary.ts';
import { computeOrphans } from '../compute-orphans.ts';
import { RETURN_REPORT_MS, STAND_IN_TRIAL_MS } from './stranded.ts';
import { judgeService } from '../verdicts/judge-service.ts';

const replicated = { spec: { mode: { kind: 'replicated', replicas: 1 } } } as const;
const global = { spec: { mode: { kind: 'global' } } } as const;
const oneShot = { spec: { ...replicated.spec, task: { restart: { condition: 'none' } } } } as const;
const DOWN = { status: { state: 'down', sinceAtMs: NOW - 1_000, mayBeStalled: true } } as const;
const down = { n1: DOWN, n2: {} };
const back = (agoMs = RETURN_REPORT_MS) => ({ n1: { usableSinceAtMs: NOW - agoMs }, n2: {} });

const a: GivenTask = { on: 'n1', stranded: true };
const standIn = (state: 'pending' | 'starting' | 'running' | 'complete' | 'failed'): GivenTask => ({
  ...(state !== 'pending' && { on: 'n2' }),
  standsInFor: anId('a'),
  status: { state },
  createdAtMs: NOW - 900,
});

const justServing: GivenTask = { ...standIn('running'), status: { runningSinceMs: NOW - STAND_IN_TRIAL_MS + 1 } };

type Case = { name: string; given: Given; want: readonly string[] };

function check({ given, want }: Case): void {
  expect(summarise(planFor({ service: replicated, ...given }))).toEqual(want);
}

describe('a task on a down node', () => {
  it('is stranded, and gets a stand-in at once', () => {
    const plan = planFor({ service: replicated, nodes: down, tasks: { a: { on: 'n1' } } });
    expect(summarise(plan)).toEqual(['a: stranded', 'slot 1: create running']);
    expect(plan.changes[0]?.actions[1]).toMatchObject({ object: { standsInFor: anId('a') } });
  });

  it('has a successor that was prepared for a move as its stand-in', () => {
    const b = { on: 'n2', desiredState: 'ready', status: { state: 'ready' }, createdAtMs: NOW - 5_000 } as const;
    const plan = planFor({ service: replicated, nodes: down, tasks: { a: { on: 'n1' }, b } });
    expect(summarise(plan)).toEqual(['a: stranded', 'b: running']);
    expect(plan.changes[0]?.actions[1]).toMatchObject({ object: { standsInFor: anId('a') } });
  });

  it.each<Case>([
    { name: 'stays while its stand-in waits', given: { nodes: down, tasks: { a, b: standIn('pending') } }, want: [] },
    { name: 'stays while its stand-in starts', given: { nodes: down, tasks: { a, b: standIn('starting') } }, want: [] },
    {
      name: 'stays while its stand-in may still crash',
      given: { nodes: down, tasks: { a, b: justServing } },
      want: [],
    },
    {
      name: 'stays when its stand-in fails',
      given: { nodes: down, tasks: { a, b: standIn('failed') } },
      want: ['b: shutdown', 'slot 1: create running'],
    },
    {
      name: 'is stopped when its stand-in serves',
      given: { nodes: down, tasks: { a, b: standIn('running') } },
      want: ['a: shutdown'],
    },
    {
      name: 'is stopped when its node is drained',
      given: {
        nodes: { ...down, n1: { ...DOWN, spec: { availability: 'drain' } } },
        tasks: { a, b: standIn('pending') },
      },
      want: ['a: shutdown'],
    },
    {
      name: 'is stopped when its node is removed',
      given: { nodes: { n2: {} }, tasks: { a, b: standIn('pending') } },
      want: ['a: shutdown'],
    },
    {
      name: 'is stopped if its machine announced a shutdown',
      given: {
        nodes: { ...down, n1: { ...DOWN, description: { plannedStop: 'machine' } } },
        tasks: { a: { on: 'n1' } },
      },
      want: ['a: shutdown', 'slot 1: create running'],
    },
    {
      name: 'is stopped if it has been fenced',
      given: {
        nodes: { ...down, n1: { status: { state: 'down', sinceAtMs: NOW - 100_000 } } },
        tasks: { a: { on: 'n1', spec: { fenceAfterMs: 5_000 } } },
      },
      want: ['a: shutdown', 'slot 1: create running'],
    },
    {
      name: 'is stopped if it is the single writer of a cluster volume',
      given: {
        nodes: down,
        volumes: { data: { spec: { scope: 'multi', sharing: 'onewriter' } } },
        tasks: { a: { on: 'n1', volumes: { items: [{ volumeId: anId('data'), readOnly: false }] } } },
      },
      want: ['a: shutdown', 'slot 1: create running'],
    },
    {
      name: 'is left alone while evictions are delayed',
      given: {
        nodes: { ...down, n1: { status: { ...DOWN.status, evictionDelayMs: 30_000 } } },
        tasks: { a: { on: 'n1' } },
      },
      want: [],
    },
    {
      name: 'of a global service is stranded without a stand-in',
      given: { service: global, nodes: { n1: DOWN }, tasks: { a: { on: 'n1', slot: 0 } } },
      want: ['a: stranded'],
    },
  ])('$name', check);
});

describe('a stranded task whose node returns', () => {
  it('waits for the node to report it', () => {
    const plan = planFor({ service: replicated, nodes: back(1), tasks: { a, b: standIn('starting') } });
    expect(summarise(plan)).toEqual([]);
    expect(plan.requeueAtMs).toBe(NOW - 1 + RETURN_REPORT_MS);
  });

  it.each<Case>([
    {
      name: 'goes on instead of a stand-in that waits',
      given: { nodes: back(), tasks: { a, b: standIn('pending') } },
      want: ['a: running', 'b: delete'],
    },
    {
      name: 'goes on instead of a stand-in that starts, which leaves no history',
      given: { nodes: back(), tasks: { a, b: standIn('starting') } },
      want: ['a: running', 'b: remove'],
    },
    {
      name: 'waits for the trial of a stand-in that serves',
      given: { nodes: back(), tasks: { a, b: justServing } },
      want: [],
    },
    {
      name: 'gives way to a stand-in that serves',
      given: { nodes: back(), tasks: { a, b: standIn('running') } },
      want: ['a: shutdown'],
    },
    {
      name: 'gives way if it has not started and its stand-in has',
      given: { nodes: back(), tasks: { a: { ...a, status: { state: 'preparing' } }, b: standIn('starting') } },
      want: ['a: shutdown'],
    },
    {
      name: 'leaves the slot to its stand-in if it died with its machine',
      given: {
        nodes: back(),
        tasks: { a: { ...a, status: { state: 'failed', causedByNode: true } }, b: standIn('pending') },
      },
      want: ['a: shutdown'],
    },
    {
      name: 'is replaced despite its restart policy if that is reported late',
      given: {
        service: oneShot,
        nodes: back(5_000),
        tasks: { a: { on: 'n1', status: { state: 'failed', causedByNode: true, timestampMs: NOW } } },
      },
      want: ['a: shutdown', 'slot 1: create running'],
    },
    {
      name: 'is not repeated if it has completed meanwhile',
      given: {
        service: oneShot,
        nodes: back(),
        tasks: { a: { ...a, status: { state: 'complete' } }, b: standIn('pending') },
      },
      want: ['b: delete'],
    },
    {
      name: 'of a global service goes on at once',
      given: { service: global, nodes: { n1: back(0).n1 }, tasks: { a: { ...a, slot: 0 } } },
      want: ['a: running'],
    },
  ])('$name', check);
});

describe('an outdated task whose node returns during an update', () => {
  const updating = (update: object) =>
    ({
      specVersion: 2,
      spec: { ...replicated.spec, task: { forceUpdate: 1 }, update: { delayMs: 0, ...update } },
      updateStatus: { state: 'updating', startedAtMs: NOW - 2_000, message: '' },
    }) as const;
  const next = (state: 'pending' | 'starting'): GivenTask => ({
    ...standIn(state),
    specVersion: 2,
    spec: { forceUpdate: 1 },
  });

  it.each<Case>([
    {
      name: 'serves beside the new task with start-first',
      given: { service: updating({ order: 'start-first' }), nodes: back(), tasks: { a, b: next('starting') } },
      want: ['a: running'],
    },
    {
      name: 'is stopped for the new task with stop-first',
      given: { service: updating({ order: 'stop-first' }), nodes: back(), tasks: { a, b: next('starting') } },
      want: ['a: shutdown'],
    },
    {
      name: 'does not pass for the canary that is removed in its favour',
      given: { service: updating({ canary: 1 }), nodes: back(), tasks: { a, b: next('pending') } },
      want: ['a: running', 'b: delete'],
    },
  ])('$name', check);
});

describe("a job's task on a down node", () => {
  const jobStatus = {
    iteration: 1,
    runs: [
      {
        iteration: 1,
        cause: 'spec',
        specVersion: 1,
        state: 'running',
        startedAtMs: 1,
        message: '',
        completedTasks: 0,
        desiredTasks: 0,
      },
    ],
  } as const;
  const job = { spec: { mode: { kind: 'replicated-job', totalCompletions: 1, maxConcurrent: 1 } }, jobStatus } as const;
  const globalJob = { spec: { mode: { kind: 'global-job' } }, jobStatus } as const;
  const ofRun = (task: GivenTask): GivenTask => ({ ...task, jobIteration: 1 });
  const both = { a: ofRun(a), b: ofRun(standIn('running')) };

  it.each<Case>([
    {
      name: 'gets a stand-in at once',
      given: { service: job, nodes: down, tasks: { a: ofRun({ on: 'n1' }) } },
      want: ['a: stranded', 'slot 1: create running'],
    },
    {
      name: 'gives its place among the concurrent tasks to no other slot',
      given: {
        service: { ...job, spec: { mode: { ...job.spec.mode, totalCompletions: 2 } } },
        nodes: down,
        tasks: { a: ofRun({ on: 'n1', slot: 2 }) },
      },
      want: ['a: stranded', 'slot 2: create running'],
    },
    { name: 'stays while its stand-in works', given: { service: job, nodes: down, tasks: both }, want: [] },
    {
      name: 'goes on when its node returns, since it is further ahead',
      given: { service: job, nodes: back(), tasks: both },
      want: ['a: running', 'b: remove'],
    },
    {
      name: 'keeps its run open although its stand-in has failed for good',
      given: {
        service: { ...job, spec: { ...job.spec, task: oneShot.spec.task } },
        nodes: down,
        tasks: { ...both, b: ofRun(standIn('failed')) },
      },
      want: ['b: shutdown'],
    },
    {
      name: 'is not waited for once its stand-in has completed',
      given: { service: job, nodes: down, tasks: { ...both, b: ofRun(standIn('complete')) } },
      want: ['runs: 1 succeeded'],
    },
    {
      name: 'keeps the run of a global job open while its node may be stalled',
      given: { service: globalJob, nodes: { n1: DOWN }, tasks: { a: ofRun({ on: 'n1', slot: 0 }) } },
      want: ['a: stranded'],
    },
    {
      name: 'of a global job is not waited for after that',
      given: {
        service: globalJob,
        nodes: { n1: { status: { state: 'down' } } },
        tasks: { a: ofRun({ ...a, slot: 0 }) },
      },
      want: ['runs: 1 succeeded'],
    },
  ])('$name', check);
});

describe('a stranded task', () => {
  it('that is orphaned records until when it served', () => {
    const view = storeOf({ service: replicated, tasks: { a: { ...a, createdAtMs: NOW - 900 } } });
    const [action] = computeOrphans(view, NOW).changes[0].actions;
    expect(action.object.status).toMatchObject({ state: 'orphaned', servedUntilMs: NOW - 900 });
  });

  it('whose end is reported when its node returns does not restart the outage of its service', () => {
    const status = { state: 'shutdown', runningSinceMs: 1, appliedAtMs: NOW, servedUntilMs: NOW - 900 } as const;
    const tasks = { a: { ...a, status }, b: standIn('starting') };
    const view = storeOf({ service: replicated, nodes: back(), tasks });
    expect(judgeService(view, view.list('service')[0], NOW).outageSinceAtMs).toBe(NOW - 900);
  });
});
