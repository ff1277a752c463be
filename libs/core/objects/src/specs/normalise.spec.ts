import { describe, expect, it } from 'vitest';
import { defaultClusterSpec, resolveReplicas, resolveReplicatedJob } from './defaults.ts';
import { validateClusterSpec, validateNodeSpec } from '../validation/node-spec-check.ts';
import { normaliseServiceSpec } from './normalise.ts';
import { isObjectId } from '../object-id.ts';
import { deepEqual, sameTaskSpec, sameTasksServe } from './spec-equality.ts';
import { aNode, anId, aService } from '../testing/builders.ts';

describe('normaliseServiceSpec', () => {
  const given = aService({
    spec: { task: { container: { image: 'web' } }, mode: { kind: 'replicated', replicas: undefined } },
  });
  const spec = normaliseServiceSpec(given.spec);

  it('writes the defaults out', () => {
    expect(spec.task.container.image).toBe('web:latest');
    expect(spec.task.container.stopGracePeriodMs).toBe(10_000);
    expect(spec.task.restart).toEqual({ condition: 'any', delayMs: 5_000, maxAttempts: 0, windowMs: 0 });
    expect(spec.update).toEqual({
      parallelism: 1,
      delayMs: 0,
      failureAction: 'pause',
      monitorMs: 5_000,
      progressDeadlineMs: 600_000,
      canary: 0,
      maxFailureRatio: 0,
      order: 'stop-first',
    });
    expect(resolveReplicas(spec.mode)).toBe(1);
    expect(spec.endpoint).toEqual({ mode: 'vip', ports: [] });
  });

  it('writes out those of a job, which is not updated, and restarted only when it fails', () => {
    const schedule = { cron: '0 3 * * *', timeZone: '', suspend: false };
    const job = normaliseServiceSpec(
      aService({ spec: { mode: { kind: 'replicated-job', totalCompletions: 4 }, schedule } }).spec,
    );
    expect(job).not.toHaveProperty('update');
    expect(job).not.toHaveProperty('rollback');
    expect(job.mode).toEqual({ kind: 'replicated-job', totalCompletions: 4, maxConcurrent: 0 });
    expect(resolveReplicatedJob(job.mode)).toEqual({ totalCompletions: 4, maxConcurrent: 4 });
    expect(job.task.restart?.condition).toBe('on-failure');
    expect(job.schedule).toEqual({
      ...schedule,
      timeZone: 'UTC',
      concurrency: 'forbid',
      missedRunWindowMs: 3_600_000,
      history: { succeeded: 3, failed: 1 },
    });
    expect(normaliseServiceSpec(job)).toEqual(job);
  });

  it('changes nothing the second time', () => {
    expect(normaliseServiceSpec(spec)).toEqual(spec);
  });

  it('makes a spec that is the same task spec as the one given', () => {
    expect(deepEqual(spec.task, given.spec.task)).toBe(false);
    expect(sameTaskSpec(spec.task, given.spec.task)).toBe(true);
  });
});

describe('deepEqual', () => {
  it.each([
    [{ a: 1 }, { a: 1, b: undefined }, true],
    [{ a: 1, b: 2 }, { b: 2, a: 1 }, true],
    [[1, 2], [2, 1], false],
    [{ a: 1 }, { a: 1, b: null }, false],
    [{ a: [] }, { a: {} }, false],
    [{}, [], false],
    [{}, { toString: undefined }, true],
    [{ constructor: Object }, {}, false],
    [null, undefined, false],
  ])('%j and %j', (a, b, want) => {
    expect(deepEqual(a, b)).toBe(want);
    expect(deepEqual(b, a)).toBe(want);
  });
});

describe('sameTasksServe', () => {
  const port = { name: '', targetPort: 80, publishedPort: 8080 };

  it('lets a port of the routing mesh change under running tasks', () => {
    expect(sameTasksServe(aService().spec, aService({ spec: { endpoint: { ports: [port] } } }).spec)).toBe(true);
  });

  it('asks for new tasks when a port on their own node changes', () => {
    const after = aService({ spec: { endpoint: { ports: [{ ...port, publishMode: 'host' }] } } });
    expect(sameTasksServe(aService().spec, after.spec)).toBe(false);
  });
});

describe('other checks', () => {
  it('find nothing wrong with the defaults of a cluster and a node', () => {
    expect(validateClusterSpec(defaultClusterSpec())).toEqual([]);
    expect(validateNodeSpec(aNode().spec)).toEqual([]);
  });

  it('find a pool smaller than the subnets cut from it, and a grace that one late beat would break', () => {
    const spec = { ...defaultClusterSpec(), addressPools: ['10.0.0.0/24', '10.0.0/8'], nodeDownGraceMs: 1_500 };
    expect(validateClusterSpec(spec).map((problem) => problem.path)).toEqual([
      'nodeDownGraceMs',
      'addressPools[0]',
      'addressPools[1]',
    ]);
  });

  it('know an id from a prefix of one', () => {
    expect(isObjectId(anId('task'))).toBe(true);
    expect(isObjectId(anId('task').slice(1))).toBe(false);
  });
});
