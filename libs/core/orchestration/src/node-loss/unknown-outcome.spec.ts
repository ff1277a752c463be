import { anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { ServiceWorld } from '../../testing/service-world.ts';
import { hasCompleted, hasFailed } from '../dependencies/completion.ts';
import { withRerun } from '../updates/retry.ts';
import { OUTCOME_WAIT_MS } from './run-once.ts';
import { judgeChanges } from '../verdicts/judge-service.ts';

const NO_RETRY = { restart: { condition: 'none' } };
const RETRY = { restart: { condition: 'on-failure' } };
const ONE = { kind: 'replicated', replicas: 1 };
const JOB = { kind: 'replicated-job' };
const ONE_SHOT = { mode: ONE, task: NO_RETRY };
const EAGER = { order: 'start-first', failureAction: 'rollback', maxFailureRatio: 0 };
const scheduled = (concurrency) => ({
  mode: JOB,
  task: RETRY,
  schedule: { cron: '* * * * *', timeZone: '', suspend: false, concurrency },
});

/** As "job run" does. */
const runAgain = (world, id) =>
  world.apply([{ action: 'update', kind: 'service', object: withRerun(world.service(id), world.now) }]);

/** A service whose first task runs. Another service waits for it, if `condition` is given. */
function begin(spec, { condition = '' } = {}) {
  const world = new ServiceWorld(1, 2);
  const id = world.addService({ spec: { ...spec, annotations: { name: 'work', ...spec.annotations } } });
  const dependsOn = { services: [{ service: 'work', condition }] };
  if (condition) world.addService({ id: anId('other'), spec: { mode: { ...ONE, replicas: 0 }, dependsOn } });
  const started = new Set();
  let copiesMax = 0;
  const pass = (ms = 30_000) => {
    for (const endMs = world.now + ms; world.now < endMs; world.tick()) {
      for (const taskId of world.containers.keys()) started.add(taskId);
      copiesMax = Math.max(copiesMax, world.containers.size);
    }
  };
  pass();
  const [{ id: taskId, nodeId }] = world.running(id);
  const setState = (state) =>
    world.setNode(nodeId, (node) => ({ ...node, status: { ...node.status, state, sinceAtMs: world.now } }));
  const changes = () => [{ serviceId: id, specVersion: world.service(id).specVersion }];
  return {
    ...{ world, id, started, pass, setState, copiesMax: () => copiesMax },
    state: () => judgeChanges(world.store, { changes: changes(), timeoutMs: 1_000, sinceAtMs: 0 }, world.now).states[0],
    stall: () => {
      world.silence(nodeId);
      setState('down');
      pass();
    },
    returnCompleted: () => {
      setState('ready');
      pass(2_000);
      const task = world.store.get('task', taskId);
      const object = { ...task, status: { ...task.status, state: 'complete' } };
      world.apply([{ action: 'update', kind: 'task', object }]);
      world.silent.clear();
      pass();
    },
    nothing: () => {},
    drain: (drainDeadlineMs) =>
      world.setNode(nodeId, (node) => ({
        ...node,
        drainStartedAtMs: world.now,
        spec: { ...node.spec, availability: 'drain', drainDeadlineMs },
      })),
    remove: () => world.apply([{ action: 'remove', kind: 'node', id: nodeId }]),
    deploy: (image = 'work:2') =>
      world.updateService(id, (old) => ({
        ...old,
        task: { ...old.task, container: { ...old.task.container, image } },
      })),
  };
}

describe.each([
  ['a one-shot service', ONE_SHOT, {}],
  ['a start-first migration with retries', { mode: ONE, task: RETRY, update: EAGER }, { condition: 'completed' }],
  ['a one-shot service in a short depends_on', ONE_SHOT, { condition: 'started' }],
  ['a declared one with retries', { mode: ONE, task: RETRY, runOnce: true }, {}],
  ['a job without retries', { mode: JOB, task: NO_RETRY }, {}],
  ['a job that is a migration', { mode: JOB, task: RETRY }, { condition: 'completed' }],
])('%s', (_name, spec, options) => {
  it.each(['nothing', 'drain'])('completes once through a stall and %s', (event) => {
    const run = begin(spec, options);
    run.stall();
    run[event]();
    run.pass(120_000);
    expect(run.state()).toMatchObject({ verdict: 'progressing', wait: { cause: 'node-down' } });
    run.returnCompleted();
    expect(run.started.size).toBe(1);
    expect(hasCompleted(run.world.store, run.world.service(run.id))).toBe(true);
  });

  it('runs a second deploy only after the first copy has ended', () => {
    const run = begin(spec, options);
    run.stall();
    run.deploy();
    run.pass(120_000);
    run.returnCompleted();
    expect([run.started.size, run.copiesMax()]).toEqual([2, 1]);
  });

  it.each(['nothing', 'drain', 'remove', 'deploy'])('fails after a loss and %s, until it is retried', (event) => {
    const { world, id, ...run } = begin(spec, options);
    run.stall();
    run[event]();
    run.pass(event === 'remove' ? 30_000 : OUTCOME_WAIT_MS);
    expect(run.started.size).toBe(1);
    expect(run.state()).toMatchObject({ verdict: 'failed', message: expect.stringContaining('outcome unknown') });
    runAgain(world, id);
    run.pass();
    expect(run.started.size).toBe(2);
  });

  it('stays until the deadline of a gradual drain, and then moves only if it may be retried', () => {
    const run = begin(spec, options);
    run.drain(60_000);
    run.pass();
    expect(run.started.size).toBe(1);
    run.pass(60_000);
    expect([run.started.size, run.copiesMax()]).toEqual([spec.task === RETRY ? 2 : 1, 1]);
  });
});

describe('an interruption', () => {
  const change = (world, id, fieldsOf) => {
    const [task] = world.running(id);
    world.apply([{ action: 'update', kind: 'task', object: { ...task, ...fieldsOf(task) } }]);
  };
  const events = {
    drain: (run) => run.drain(undefined),
    preemption: ({ world, id }) => change(world, id, () => ({ desiredState: 'shutdown', stopReason: 'preempted' })),
  };

  describe.each(Object.keys(events))('by a %s', (event) => {
    it.each([
      ['a one-shot service', ONE_SHOT, {}],
      ['a migration', ONE_SHOT, { condition: 'completed' }],
      ['a job', { mode: JOB, task: NO_RETRY }, {}],
    ])('fails %s without retries, until it is run again', (_name, spec, options) => {
      const run = begin(spec, options);
      const { world, id } = run;
      events[event](run);
      run.pass(120_000);
      expect([run.started.size, hasFailed(world.store, world.service(id))]).toEqual([1, true]);
      expect(run.state()).toMatchObject({ verdict: 'failed' });
      expect(world.tasks(id)[0].status.error).toMatch(/^interrupted: (its node is drained|preempted)\..*job run work/);
      runAgain(world, id);
      run.pass();
      expect([run.started.size, run.copiesMax()]).toEqual([2, 1]);
    });

    it.each([
      ['is declared not to run once', { ...ONE_SHOT, runOnce: false }, {}],
      ['may be replaced', { ...ONE_SHOT, onNodeDown: { action: 'replace' } }, {}],
    ])('restarts a service without retries that %s', (_name, spec, options) => {
      const run = begin(spec, options);
      events[event](run);
      run.pass();
      expect(run.started.size).toBe(2);
    });
  });

  describe.each([
    ['a migration', { mode: ONE, task: RETRY }, { condition: 'completed' }, 1],
    ['a job that is a migration', { mode: JOB, task: RETRY }, { condition: 'completed' }, 1],
    ['work that is declared to run once', { mode: ONE, task: RETRY, runOnce: true }, {}, 1],
    ['a worker', { mode: ONE, task: RETRY }, {}, 2],
    [
      'a migration with a policy',
      { mode: ONE, task: RETRY, onNodeDown: { action: 'replace' } },
      { condition: 'completed' },
      2,
    ],
  ])('of %s with retries', (_name, spec, options, runsAfterZero) => {
    it.each([
      ['drain', 0],
      ['drain', 143],
      ['drain', undefined],
      ['reboot', 0],
      ['reboot', undefined],
      ['reboot', 137],
    ])('by a %s, with exit code %s, repeats only work that cannot have finished', (event, exitCode) => {
      const { world, id, ...run } = begin(spec, options);
      const [{ id: taskId, nodeId }] = world.running(id);
      world.silence(nodeId);
      if (event === 'drain') run.drain(undefined);
      run.pass(2_000);
      const task = world.store.get('task', taskId);
      const end = event === 'drain' ? { state: 'shutdown' } : { state: 'failed', causedByNode: true };
      const status = { ...task.status, ...end, container: { exitCode } };
      world.apply([{ action: 'update', kind: 'task', object: { ...task, status } }]);
      world.silent.clear();
      run.pass(120_000);
      expect(run.started.size).toBe(exitCode ? 2 : runsAfterZero);
      if (run.started.size === 2) return;
      expect(hasFailed(world.store, world.service(id))).toBe(true);
      expect(run.state()).toMatchObject({ verdict: 'failed', message: expect.stringContaining('may have done its') });
      runAgain(world, id);
      run.pass();
      expect(run.started.size).toBe(2);
    });
  });

  it.each(['global-job', 'global'])('of a %s without retries, by a drain that ends, starts nothing', (kind) => {
    const run = begin({ mode: { kind }, task: NO_RETRY });
    const [{ nodeId }] = run.world.running(run.id);
    run.drain(600_000);
    run.pass();
    run.world.setNode(nodeId, (node) => ({ ...node, spec: { ...node.spec, availability: 'active' } }));
    run.pass();
    expect(run.started.size).toBe(2);
  });

  it.each([
    [{}, { exitCode: 0 }, 1],
    [{}, {}, 1],
    [{ endpoint: { ports: [{ targetPort: 80 }] } }, { exitCode: 0 }, 2],
    [{ endpoint: { ports: [{ targetPort: 80 }] } }, {}, 2],
  ])('by a restart of the engine leaves a service with %j and %j %i runs', (fields, container, runs) => {
    const { world, id, ...run } = begin({ ...ONE_SHOT, ...fields });
    const end = { state: 'failed', causedByNode: true, container };
    change(world, id, ({ status }) => ({ status: { ...status, ...end } }));
    run.pass();
    expect(run.started.size).toBe(runs);
  });

  it.each([
    [{ endpoint: { ports: [{ targetPort: 80 }] } }, 2, ''],
    [{}, 1, 'interrupted'],
  ])('by a restart of the engine before the first health check leaves %j %i runs', (fields, runs, error) => {
    const { world, id, ...run } = begin({ ...ONE_SHOT, ...fields });
    const end = { state: 'failed', causedByNode: true, container: { pid: 7 }, runningSinceMs: undefined };
    change(world, id, ({ status }) => ({ status: { ...status, ...end } }));
    run.pass();
    expect([run.started.size, world.tasks(id)[0].status.error]).toEqual([runs, expect.stringContaining(error)]);
  });

  it('does not fail a task that had not started', () => {
    const { world } = begin(ONE_SHOT);
    const dependsOn = { services: [{ service: 'work', condition: 'completed' }] };
    const next = world.addService({ id: anId('next'), spec: { ...ONE_SHOT, dependsOn } });
    world.run(30);
    world.setNode(world.tasks(next)[0].nodeId, (node) => ({ ...node, spec: { ...node.spec, availability: 'drain' } }));
    world.run(30);
    expect(world.tasks(next).map(({ status }) => status.state)).toContain('ready');
  });
});

describe('a lost node', () => {
  it.each(['forbid', 'replace'])('holds up a schedule with %s until it is removed', (concurrency) => {
    const run = begin(scheduled(concurrency));
    run.stall();
    run.pass(OUTCOME_WAIT_MS - 29_000);
    expect(run.started.size).toBe(1);
    expect(run.world.service(run.id).jobStatus.runs.at(-1).message).toContain('outcome unknown');
    run.pass(180_000);
    expect(run.started.size).toBe(1);
    expect(run.world.service(run.id).jobStatus.schedule.skipReason).toContain('may still be running');
    run.remove();
    run.pass(60_000);
    expect(run.started.size).toBe(2);
  });

  it('that is removed gets the time to stop its copy before the next scheduled run', () => {
    const run = begin({ ...scheduled('forbid'), task: { ...RETRY, container: { stopGracePeriodMs: 90_000 } } });
    run.remove();
    run.pass(90_000);
    expect(run.world.service(run.id).jobStatus.iteration).toBe(1);
    run.pass(90_000);
    expect(run.started.size).toBe(2);
  });

  it('that returns after the deadline gets the time to stop its copy', () => {
    const { world, id, ...run } = begin(ONE_SHOT);
    run.stall();
    run.pass(OUTCOME_WAIT_MS);
    run.setState('ready');
    run.deploy();
    run.pass(12_000);
    expect(world.tasks(id)).toHaveLength(1);
    world.silent.clear();
    run.pass();
    expect([run.started.size, run.copiesMax()]).toEqual([2, 1]);
  });

  it.each(['global', 'global-job'])('fails a %s migration that completed elsewhere', (kind) => {
    const { world, id, stall, pass, state } = begin({ mode: { kind }, task: NO_RETRY }, { condition: 'completed' });
    world.hazards = { ...world.hazards, finish: 1 };
    stall();
    expect(hasCompleted(world.store, world.service(id))).toBe(false);
    pass(OUTCOME_WAIT_MS);
    expect(hasFailed(world.store, world.service(id))).toBe(true);
    expect(state().message).toContain('outcome unknown');
  });

  it('is not waited for once the replacement of its task has completed', () => {
    const { world, id, ...run } = begin({ mode: ONE, task: RETRY });
    run.stall();
    world.hazards = { ...world.hazards, finish: 1 };
    run.pass();
    run.deploy();
    run.pass(120_000);
    expect([run.started.size, hasCompleted(world.store, world.service(id))]).toEqual([3, true]);
  });

  it('fails an update that had yet to create its task', () => {
    const { world, id, ...run } = begin(ONE_SHOT);
    run.stall();
    world.updateService(id, (spec) => ({ ...spec, dependsOn: { services: [{ service: 'late' }] } }));
    run.deploy();
    run.pass(OUTCOME_WAIT_MS);
    world.updateService(id, ({ dependsOn: _, ...spec }) => spec);
    run.pass();
    expect(run.started.size).toBe(1);
    expect(run.state()).toMatchObject({ verdict: 'failed', message: expect.stringContaining('outcome unknown') });
    runAgain(world, id);
    run.pass();
    expect(run.started.size).toBe(2);
  });

  it.each([
    [ONE, NO_RETRY, 1, 1, false],
    [JOB, NO_RETRY, 1, 1, false],
    [ONE, NO_RETRY, 255, 1, true],
    [JOB, NO_RETRY, 137, 1, true],
    [JOB, RETRY, 137, 2, false],
  ])('that reports %j %j with exit code %i leads to %i runs', (mode, policy, exitCode, runs, wasCut) => {
    const { world, id, ...run } = begin({ mode, task: policy });
    run.stall();
    run.setState('ready');
    const [task] = world.tasks(id);
    world.setNode(task.nodeId, (node) => ({ ...node, usableSinceAtMs: world.now }));
    const end = { state: 'failed', appliedAtMs: world.now, causedByNode: true, container: { exitCode } };
    world.apply([{ action: 'update', kind: 'task', object: { ...task, status: { ...task.status, ...end } } }]);
    world.silent.clear();
    run.pass();
    const isInterrupted = world.tasks(id).some(({ status }) => status.error.startsWith('interrupted'));
    expect([run.started.size, isInterrupted]).toEqual([runs, wasCut]);
  });

  it('gives up a task at once that was only prepared', () => {
    const { world } = begin(ONE_SHOT);
    const dependsOn = { services: [{ service: 'work', condition: 'completed' }] };
    const next = world.addService({ id: anId('next'), spec: { ...ONE_SHOT, dependsOn } });
    world.run(30);
    const [{ nodeId }] = world.tasks(next);
    world.setNode(nodeId, (node) => ({ ...node, status: { ...node.status, state: 'down', sinceAtMs: world.now } }));
    world.run(30);
    expect(
      world
        .tasks(next)
        .map(({ status }) => status.state)
        .sort(),
    ).toEqual(['orphaned', 'ready']);
  });

  it.each([
    ['a server that restarts on failure', { mode: ONE, task: RETRY }, {}],
    ['a server with a port', { ...ONE_SHOT, endpoint: { ports: [{ targetPort: 80 }] } }, {}],
    ['a server that another needs', ONE_SHOT, { condition: 'healthy' }],
    ['a command that looks like a migration', { mode: ONE, task: { ...RETRY, container: { args: ['migrate'] } } }, {}],
    ['a job with retries', { mode: JOB, task: RETRY }, {}],
    ['a migration with a policy', { ...ONE_SHOT, onNodeDown: { action: 'replace' } }, { condition: 'completed' }],
  ])('does not hold up %s', (_name, spec, options) => {
    const run = begin(spec, options);
    run.stall();
    expect(run.started.size).toBe(2);
  });
});

it('does not repeat a forced run that has failed by rolling it back', () => {
  const { world, id, ...run } = begin({ ...ONE_SHOT, update: EAGER });
  run.returnCompleted();
  world.hazards = { ...world.hazards, crash: 1 };
  world.updateService(id, (spec) => ({ ...spec, task: { ...spec.task, forceUpdate: 1 } }));
  run.pass();
  expect(run.started.size).toBe(2);
});

it('does not retry a migration whose start a failed engine never confirmed', () => {
  const { world, id, ...run } = begin({ mode: ONE, task: RETRY }, { condition: 'completed' });
  const [task] = world.tasks(id);
  const engine = { labels: {}, problem: 'timeout' };
  world.setNode(task.nodeId, (node) => ({ ...node, description: { ...node.description, engine } }));
  const status = { ...task.status, state: 'failed', causedByNode: true, runningSinceMs: undefined };
  world.apply([{ action: 'update', kind: 'task', object: { ...task, status } }]);
  run.pass();
  expect(run.started.size).toBe(1);
  expect(run.state().message).toContain('lost its engine');
});

it.each(['drain', 'remove'])('does not offer "job run" for a run that its client removes: %s', (event) => {
  const run = begin({ mode: JOB, task: NO_RETRY, annotations: { labels: { 'com.skep.attached-run': 'true' } } });
  if (event === 'remove') run.stall();
  run[event]();
  run.pass();
  expect(run.world.tasks(run.id)[0].status.error).toMatch(/^(interrupted|outcome unknown): .*heck its work$/);
});
