import { atOnce } from '@skep/base';
import { computeScheduleStep } from '@skep/objects';
import { aCluster, aContainer, aNode, aService, aTask } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { expect, it } from 'vitest';
import { freshMemory, withoutFutureTimes } from '../autoscaling/cooldown.ts';
import { computeTimeRepairs } from './compute-time-repairs.ts';
import { repairBackupSchedule } from './schedule-times.ts';

const NOW = Date.parse('2026-05-01T12:00:00Z');
const WRONG = NOW + 8 * 3_600_000;
const SCHEDULE = { cron: '0 * * * *', timeZone: 'UTC' };

/** One object of each kind, with every timestamp that drives a timer set to `atMs`. */
function objectsAt(atMs) {
  const status = { schedule: SCHEDULE, sinceMs: atMs, handledUntilMs: atMs };
  const backups = { prunedAtMs: atMs, state: { status } };
  const service = aService({
    updateStatus: { state: 'updating', startedAtMs: atMs, resumedAtMs: atMs, prepulledAtMs: atMs },
    history: { version: 2, sinceAtMs: atMs, former: [] },
    autoscaleStatus: { decidedAtMs: atMs, lastChange: { atMs } },
    jobStatus: { iteration: 1, runs: [{ startedAtMs: atMs, endedAtMs: atMs }], schedule: { settledUntilMs: atMs } },
  });
  const times = { appliedAtMs: atMs, runningSinceMs: atMs };
  const task = { desiredState: 'ready', startNotBeforeMs: atMs, relocation: { atMs }, status: times };
  return Object.entries({
    cluster: aCluster({ rebalanceRequestedAtMs: atMs, backups }),
    node: aNode({ drainStartedAtMs: atMs, usableSinceAtMs: atMs, status: { sinceAtMs: atMs } }),
    service,
    task: aTask({ serviceId: service.id, ...task }),
    container: aContainer({ leasedUntilMs: atMs }),
    revision: { id: 'shop.1', meta: service.meta, watch: { release: { appliedAtMs: atMs } } },
    pin: {
      id: 'data',
      meta: service.meta,
      nodeId: 'n',
      backup: { schedule: status, verification: { schedule: status } },
    },
    certificate: {
      id: 'app.test',
      meta: service.meta,
      unusedSinceMs: atMs,
      issued: { obtainedAtMs: atMs },
      acme: {
        orderedAtMs: [atMs],
        backoff: { failedAtMs: atMs },
        failedCheck: { sinceMs: atMs },
        renewal: { askedAtMs: atMs },
      },
    },
  });
}

function storeOf(...batches) {
  const store = new Store();
  batches.forEach(([atMs, objects], index) => {
    const actions = objects.map(([kind, object]) => ({ action: 'create', kind, object }));
    store.apply(index + 1, { preconditions: [], actions, atMs });
  });
  return store;
}

const repairsOf = (store) => atOnce(computeTimeRepairs(store, NOW));

it('repairs every future timestamp that drives a timer, in one pass', () => {
  const store = storeOf([NOW, objectsAt(WRONG)]);
  const changes = repairsOf(store);
  expect(changes).toHaveLength(8);
  expect(JSON.stringify(changes)).toContain(`"orderedAtMs":[${NOW}]`);
  expect(JSON.stringify(changes).match(new RegExp(`"\\w+":${WRONG}`, 'g'))).toEqual([`"rewoundFromMs":${WRONG}`]);
  changes.forEach((change, index) => store.apply(index + 2, { ...change, atMs: NOW }));
  expect(repairsOf(store)).toEqual([]);
});

it("changes nothing for managers' ordinary skew", () => {
  expect(repairsOf(storeOf([NOW, objectsAt(NOW + 5_000)]))).toEqual([]);
});

const CLUSTER = [NOW, [['cluster', aCluster()]]];

it('keeps a restart delay that the policy asks for', () => {
  const task = aTask({ desiredState: 'ready', startNotBeforeMs: WRONG, spec: { restart: { delayMs: WRONG - NOW } } });
  expect(repairsOf(storeOf(CLUSTER, [NOW, [['task', task]]]))).toEqual([]);
});

it('rewrites a task with a pull report, because the progress deadline counts from its last write', () => {
  const task = aTask({ status: { prepull: { orderedAtMs: NOW } } });
  const store = storeOf(CLUSTER, [WRONG, [['task', task]]]);
  store.apply(3, { ...repairsOf(store)[0], atMs: NOW });
  expect(store.get('task', task.id).meta.updatedAtMs).toBe(NOW);
});

it.each([
  { what: 'has a successor', state: 'failed', successors: 1, isRemoved: true },
  { what: 'is the last of its slot', state: 'failed', successors: 0, isRemoved: false },
  { what: 'is still stopping', state: 'running', successors: 1, isRemoved: false },
  { what: 'completed for a job', state: 'complete', jobIteration: 1, successors: 1, isRemoved: false },
  { what: 'completed, and hides its successor', state: 'complete', successors: 1, isRemoved: true },
  { what: 'completed, and hides none', state: 'complete', createdAfterMs: WRONG, successors: 1, isRemoved: false },
])('removes a task from the future that $what: $isRemoved', (given) => {
  const { state, jobIteration, createdAfterMs, successors, isRemoved } = given;
  const early = aTask({ id: 'early', desiredState: 'shutdown', jobIteration, status: { state } });
  const next = [['task', aTask({ id: 'next', replacesTaskId: 'early', jobIteration, createdAfterMs })]].slice(
    0,
    successors,
  );
  const changes = repairsOf(storeOf(CLUSTER, [WRONG, [['task', early]]], [NOW, next]));
  expect(changes.flatMap(({ actions }) => actions)).toEqual(
    isRemoved ? [{ action: 'remove', kind: 'task', id: 'early' }] : [],
  );
});

it('lets backups continue after a large step back, and repeats none after a small one', () => {
  const stepAt = (handledUntilMs, nowMs) => {
    const status = repairBackupSchedule({ schedule: SCHEDULE, sinceMs: 0, handledUntilMs }, nowMs);
    return computeScheduleStep(SCHEDULE, status, nowMs);
  };
  expect(stepAt(WRONG, NOW - 120_000)).toEqual({ kind: 'wait', untilMs: NOW });
  expect(stepAt(NOW, NOW - 120_000)).toEqual({ kind: 'wait', untilMs: NOW + 3_600_000 });
});

it("starts an autoscaler's cooldowns again from the present", () => {
  expect(withoutFutureTimes(freshMemory(3, WRONG), NOW)).toEqual(freshMemory(3, NOW));
});
