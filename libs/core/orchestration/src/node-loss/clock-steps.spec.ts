// A step forward of the leader's clock must not start a second copy of a task that may still run.
import { atOnce } from '@skep/base';
import { anId } from '@skep/objects/testing';
import { LEVEL_OF_SINGLE_RUNS } from '@skep/store';
import { expect, it } from 'vitest';
import { NOW, storeOf, summarise } from '../../testing/plan-summary.ts';
import { computeOrphansInSteps, ORPHAN_AFTER_MS } from '../compute-orphans.ts';
import { computeService } from '../compute-service.ts';
import { wallTimeline } from '../time-repair/timeline.ts';
import { fenceHorizonMs } from './lost-node.ts';
import { OUTCOME_WAIT_MS } from './run-once.ts';

const STEPPED = NOW + 2 * ORPHAN_AFTER_MS;
const timeline = wallTimeline(() => NOW);
const mode = { kind: 'replicated', replicas: 1 };
const FENCED = { fenceAfterMs: 120_000 };
const ONCE = { restart: { condition: 'none' } };

/** By default, its task's node went down just before the step. */
function aLoss(spec, sinceAtMs = NOW, earlierTasks = {}) {
  const status = { runningSinceMs: NOW - 1_000 };
  return storeOf({
    cluster: { featureLevel: LEVEL_OF_SINGLE_RUNS },
    service: { spec: { mode, ...spec } },
    nodes: { n1: { status: { state: 'down', sinceAtMs } }, n2: {} },
    tasks: { ...earlierTasks, a: { on: 'n1', spec: spec.task ?? {}, desiredState: 'running', status } },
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

it('does not take a young migration for a server that has run since before the step', () => {
  const spec = { task: { restart: { condition: 'on-failure' } } };
  const earlier = { old: { on: 'n2', createdAtMs: 1, desiredState: 'shutdown', status: { state: 'complete' } } };
  const [store, converted] = [aLoss(spec, STEPPED, earlier), aLoss(spec, NOW, earlier)];
  const convert = (object) => converted.get('node', object.id) ?? object;
  const answers = { timeline: { ...timeline, convert, convertView: () => converted } };
  const plan = computeService(store, store.list('service')[0].id, STEPPED, () => anId('new'), answers);
  expect([summarise(plan), plan.requeueAtMs]).toEqual([[], STEPPED + OUTCOME_WAIT_MS]);
});

it('orphans no task early', () => {
  const plan = atOnce(computeOrphansInSteps(aLoss({ task: FENCED }), STEPPED, [anId('n1')], timeline));
  expect([summarise(plan), plan.requeueAtMs]).toEqual([[], STEPPED + ORPHAN_AFTER_MS]);
});
