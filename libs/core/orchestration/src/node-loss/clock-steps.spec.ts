// A step of the leader's clock must not start a second copy of a task that may still run.
import { atOnce } from '@skep/base';
import { anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { NOW, storeOf, summarise } from '../../testing/plan-summary.ts';
import { computeOrphansInSteps, ORPHAN_AFTER_MS } from '../compute-orphans.ts';
import { computeService } from '../compute-service.ts';
import { computeTimeRepairs } from '../time-repair/compute-time-repairs.ts';
import { wallTimeline } from '../time-repair/timeline.ts';
import { fenceHorizonMs } from './lost-node.ts';
import { OUTCOME_WAIT_MS } from './run-once.ts';
import { isUnresolved } from './unknown-outcome.ts';

const STEPPED = NOW + 2 * ORPHAN_AFTER_MS;
const timeline = wallTimeline(() => NOW);
const mode = { kind: 'replicated', replicas: 1 };
const FENCED = { fenceAfterMs: 120_000 };
const ONCE = { restart: { condition: 'none' } };

/** By default, its task's node went down just before the step. */
function aLoss(spec, sinceAtMs = NOW) {
  const status = { runningSinceMs: NOW - 1_000 };
  return storeOf({
    service: { spec: { mode, ...spec } },
    nodes: { n1: { status: { state: 'down', sinceAtMs } }, n2: {} },
    tasks: { a: { on: 'n1', spec: spec.task ?? {}, desiredState: 'running', status } },
  });
}

it.each([
  ['has not been fenced yet', { task: FENCED }, fenceHorizonMs],
  ['waits for its node', { onNodeDown: { action: 'replace', delayMs: 90_000 } }, () => 90_000],
  ['runs once', { task: ONCE }, () => OUTCOME_WAIT_MS],
])('gives a task that %s its whole time', (_, spec, waitOf) => {
  const store = aLoss(spec);
  const [task] = store.list('task');
  const plan = computeService(store, task.serviceId, STEPPED, () => anId('new'), { timeline });
  expect([summarise(plan), plan.requeueAtMs]).toEqual([[], STEPPED + waitOf(task)]);
});

it('orphans no task early', () => {
  const plan = atOnce(computeOrphansInSteps(aLoss({ task: FENCED }), STEPPED, [anId('n1')], timeline));
  expect([summarise(plan), plan.requeueAtMs]).toEqual([[], STEPPED + ORPHAN_AFTER_MS]);
});

describe.each([
  ['forward', STEPPED],
  ['back', NOW - 60_000],
])('after a step %s, a node that has just returned', (_, now) => {
  const holdReason = 'outcome-unknown: it is not retried automatically';
  const status = { state: 'failed', timestampMs: NOW - 1_000 };
  const aReturn = (sinceAtMs) =>
    storeOf({
      service: { specVersion: 2, spec: { mode, task: { ...ONCE, forceUpdate: 1 } } },
      nodes: { n1: { status: { state: 'ready', sinceAtMs } }, n2: {} },
      tasks: { a: { on: 'n1', spec: ONCE, specVersion: 1, desiredState: 'shutdown', holdReason, status } },
    });
  // It returns before a step forward, or after a step back.
  const returned = () => aReturn(Math.min(now, NOW));
  const stepped = { ...timeline, convert: (object) => aReturn(NOW).get('node', object.id) ?? object };

  it('gets the time to stop a migration before the next one starts', () => {
    const store = returned();
    const plan = computeService(store, store.list('service')[0].id, now, () => anId('new'), { timeline: stepped });
    expect([summarise(plan), plan.requeueAtMs]).toEqual([[], now + 15_000]);
  });

  it('keeps the record of a removed migration for that time', () => {
    const store = returned();
    const [{ id }] = store.list('service');
    store.apply(store.versionIndex + 1, {
      preconditions: [],
      actions: [{ action: 'remove', kind: 'service', id }],
      atMs: now,
    });
    const plan = computeService(store, id, now, () => anId('new'), { timeline: stepped });
    expect([summarise(plan), plan.requeueAtMs]).toEqual([[], now + 15_000]);
    const orphans = atOnce(computeOrphansInSteps(store, now, [id], stepped));
    expect([summarise(orphans), orphans.requeueAtMs]).toEqual([[], now + 15_000]);
  });
});

it('does not take a step back for the return of a down node', () => {
  const store = aLoss({ task: ONCE });
  const later = wallTimeline(() => NOW + OUTCOME_WAIT_MS);
  const plan = computeService(store, store.list('service')[0].id, NOW - 60_000, () => anId('new'), { timeline: later });
  const [{ object }] = plan.changes[0].actions;
  expect([object.status.state, isUnresolved(store, object)]).toEqual(['failed', true]);
});

it('tells an outage from the next one once a clock that was ahead is corrected', () => {
  const holdReason = 'outcome-unknown: it is not retried automatically';
  const store = storeOf({
    service: { spec: { mode, task: ONCE } },
    nodes: { n1: { status: { state: 'down', sinceAtMs: STEPPED } } },
    tasks: { a: { on: 'n1', spec: ONCE, holdReason, status: { state: 'failed', timestampMs: STEPPED + 1 } } },
  });
  const commit = (actions) => store.apply(store.versionIndex + 1, { preconditions: [], actions, atMs: NOW });
  const unresolved = () => isUnresolved(store, store.list('task')[0]);
  for (const now of [NOW, NOW + 10_000]) {
    for (const { actions } of atOnce(computeTimeRepairs(store, now))) {
      commit(actions);
      expect(unresolved()).toBe(true);
    }
  }
  const [node] = store.list('node');
  commit([
    { action: 'update', kind: 'node', object: { ...node, status: { ...node.status, sinceAtMs: NOW + 60_000 } } },
  ]);
  expect(unresolved()).toBe(false);
});

it('does not wait for a removed node until a date in the future', () => {
  const holdReason = 'outcome-unknown: it is not retried automatically';
  const store = storeOf({
    service: { spec: { mode, task: ONCE } },
    tasks: { a: { on: 'gone', spec: ONCE, holdReason, status: { state: 'failed', timestampMs: STEPPED } } },
  });
  const [{ actions }] = atOnce(computeTimeRepairs(store, NOW));
  expect(actions[0].object.status.timestampMs).toBe(NOW);
});
