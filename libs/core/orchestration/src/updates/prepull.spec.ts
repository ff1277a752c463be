import { prepullOrderOf } from '@skep/objects';
import { aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { NOW, planFor, summarise } from '../../testing/plan-summary.ts';

const STARTED = NOW - 60_000;
const PREPULLING = { state: 'updating', startedAtMs: STARTED, message: '', prepulling: true };
const HOST_PORT = { endpoint: { ports: [{ name: '', targetPort: 80, publishedPort: 8080, publishMode: 'host' }] } };
const DONE = { done: true };
const FAILED = { done: true, error: 'cannot pull image "app:2": not found' };

/** Two replicas of app:1, on n1 and n2, of a service that now has app:2. `reports` are those of their nodes. */
function plan({ status, update, reports = [], reportedAtMs, nodes, spec, task } = {}) {
  const old = (slot) => {
    const report = reports[slot - 1];
    const prepull = report && { orderedAtMs: STARTED, done: false, pulledBytes: 0, error: '', ...report };
    const status = { prepull };
    return {
      slot,
      on: `n${slot}`,
      specVersion: 1,
      spec: { container: { image: 'app:1' } },
      status,
      createdAtMs: reportedAtMs,
    };
  };
  const changes = [{ path: ['task', 'container', 'image'], value: '"app:1"' }];
  return planFor({
    service: {
      specVersion: 2,
      history: { version: 2, sinceAtMs: 2, former: [{ version: 1, sinceAtMs: 1, specVersion: 1, changes }] },
      spec: {
        mode: { kind: 'replicated', replicas: 2 },
        task: { container: { image: 'app:2' }, ...task },
        update: { delayMs: 0, maxFailureRatio: 0, ...update },
        ...spec,
      },
      updateStatus: status,
    },
    nodes: { n1: {}, n2: { description: { hostname: 'n2' } }, ...nodes },
    tasks: { t1: old(1), t2: old(2) },
  });
}

const statusOf = ({ changes }) => changes[0].actions[0].object.updateStatus;

describe('an update starts with a pre-pull', () => {
  it.each([
    ['in the order stop-first', {}, true],
    ['when host ports force that order', { update: { order: 'start-first' }, spec: HOST_PORT }, true],
    ['not in the order start-first', { update: { order: 'start-first' } }, undefined],
    ['not when the image stays', { task: { container: { image: 'app:1', env: ['A=1'] } } }, undefined],
    [
      'on its present nodes when the constraints now exclude them all',
      { task: { placement: { constraints: ['node.labels.a==b'] } } },
      true,
    ],
    [
      'not on nodes of another platform',
      { task: { placement: { platforms: [{ os: 'linux', architecture: 's390x' }] } } },
      undefined,
    ],
  ])('%s', (_, given, expected) => {
    const { state, prepulling } = statusOf(plan(given));
    expect([state, prepulling]).toEqual(['updating', expected]);
  });
});

describe('an update that is pre-pulling', () => {
  it.each([
    ['no node has reported', {}],
    ['one node has not', { reports: [DONE] }],
    ['one is still pulling', { reports: [DONE, { pulledBytes: 5 }] }],
    [
      'the reports are from before it was resumed',
      { reports: [FAILED, FAILED], status: { ...PREPULLING, resumedAtMs: NOW } },
    ],
  ])('stops nothing while %s', (_, given) => {
    expect(summarise(plan({ status: PREPULLING, ...given }))).toEqual([]);
  });

  it.each([
    ['all nodes have the image', { reports: [DONE, DONE] }],
    ['only some nodes have failed', { reports: [FAILED, DONE] }],
    ['the other node is paused', { reports: [DONE], nodes: { n2: { spec: { availability: 'pause' } } } }],
    ['some have failed and it is to continue', { reports: [FAILED, DONE], update: { failureAction: 'continue' } }],
  ])('goes on when %s', (_, given) => {
    expect(statusOf(plan({ status: PREPULLING, ...given }))).toEqual({
      state: 'updating',
      startedAtMs: STARTED,
      prepulledAtMs: NOW,
      message: 'update in progress',
    });
  });

  it('pauses with every old task running when no node can pull the image', () => {
    const paused = plan({ status: PREPULLING, reports: [FAILED, FAILED] });
    expect(summarise(paused)).toEqual(['service: paused app:2']);
    expect(statusOf(paused).message).toBe(`update paused before any task was stopped: ${FAILED.error}`);
  });

  it('rolls back instead if that is its failure action', () => {
    const given = { status: PREPULLING, reports: [FAILED, FAILED], update: { failureAction: 'rollback' } };
    expect(summarise(plan(given))).toEqual(['service: rollback-started app:1']);
  });

  it('counts the progress deadline from the latest report', () => {
    const given = { status: PREPULLING, reports: [DONE, { pulledBytes: 5 }], update: { progressDeadlineMs: 10_000 } };
    expect(plan({ ...given, reportedAtMs: NOW - 4_000 })).toMatchObject({ changes: [], requeueAtMs: NOW + 6_000 });
    expect(statusOf(plan({ ...given, reportedAtMs: NOW - 10_000 })).message).toBe(
      'update paused after no progress for 10s: node n2 has not pulled the image',
    );
  });

  it('has its whole progress deadline left after a long pull', () => {
    const status = { state: 'updating', startedAtMs: STARTED, message: '', prepulledAtMs: NOW };
    expect(summarise(plan({ status, update: { progressDeadlineMs: 10_000 } }))).toEqual([
      't1: shutdown',
      'slot 1: create ready',
    ]);
  });
});

describe('an image that cannot be had', () => {
  const ROLLBACK = {
    state: 'rollback-started',
    startedAtMs: STARTED,
    message: 'rolled back',
    failureReason: 'due to x',
  };
  const failureReason = `before any task was stopped: ${FAILED.error}`;

  it('is looked for before a rollback stops a task', () => {
    const started = plan({ status: ROLLBACK });
    expect(summarise(started)).toEqual(['service: rollback-started app:2']);
    const order = prepullOrderOf(started.changes[0].actions[0].object, [aTask()]);
    expect(order).toMatchObject({ image: 'app:2', orderedAtMs: STARTED });
    expect(summarise(plan({ status: statusOf(started) }))).toEqual([]);
  });

  it('does not hold up a rollback whose nodes have theirs', () => {
    const status = statusOf(plan({ status: { ...ROLLBACK, prepulling: true }, reports: [DONE, DONE] }));
    expect(status).toEqual({ ...ROLLBACK, prepulledAtMs: NOW });
    expect(summarise(plan({ status }))).toContain('t1: shutdown');
  });

  it.each([
    ['a rollback', { status: { ...ROLLBACK, prepulling: true } }, 'rollback-paused'],
    ['an update that continues after failures', { update: { failureAction: 'continue' } }, 'paused'],
    ['an update that tolerates all failures', { update: { maxFailureRatio: 1 } }, 'paused'],
    ['an update that moves all tasks', { task: { placement: { constraints: ['node.labels.a==b'] } } }, 'paused'],
    ['an update that rolls back', { update: { failureAction: 'rollback' } }, 'rollback-started'],
  ])('stops nothing in %s', (_, given, state) => {
    const failed = plan({ status: PREPULLING, reports: [FAILED, FAILED], ...given });
    expect(summarise(failed)).toHaveLength(1);
    expect(statusOf(failed)).toMatchObject({ state, failureReason });
  });
});
