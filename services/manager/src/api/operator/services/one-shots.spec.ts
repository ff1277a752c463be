import { READ } from '@skep/deploy/control';
import { emptyPlacement } from '@skep/objects';
import { historyOf } from '@skep/orchestration';
import { describe, expect, it } from 'vitest';
import { DeployWorld, member } from '../../../../testing/deploy-world.ts';

const AFTER_MIGRATION = { dependsOn: { services: [{ service: 'migrate', condition: 'completed' }] } };
const web = (version) => member('web', `web:${version}`, AFTER_MIGRATION);
const startedIn = (world) => [...new Set(world.started.map(({ spec }) => spec.container.image))];

async function update(world, spec, extras) {
  const { id, meta } = world.service(spec.annotations.name);
  world.started = [];
  await world.control.updateService({ serviceId: id, versionIndex: meta.versionIndex, spec, ...extras }, READ);
  await world.run();
}

describe.each(['replicated', 'global', 'replicated-job', 'global-job'])('a %s migration', (kind) => {
  const migrate = (version) =>
    member('migrate', `once:${version}`, { mode: { kind } }, { restart: { condition: 'none', maxAttempts: 0 } });
  const release = (version) => [migrate(version), web(version)];
  const SKIP = { restore: { skipRun: true } };

  it('is completed after a success, and does not run again', async () => {
    const world = new DeployWorld();
    await world.deploy(release(1));
    const count = kind.startsWith('global') ? 3 : 1;
    expect(world.status('migrate')).toMatchObject({ completed: true, completedTasks: count, desiredTasks: count });
    expect(world.status('web').completed).toBeUndefined();
    expect(await world.deploy(release(1))).toEqual({ migrate: 'unchanged', web: 'unchanged' });
    expect(world.started).toEqual([]);
  });

  it('runs again on request, but not for a second request meanwhile or the next deploy', async () => {
    const world = new DeployWorld();
    await world.deploy(release(1));
    world.started = [];
    await world.control.runJob({ reference: 'migrate' }, READ);
    await expect(world.control.runJob({ reference: 'migrate' }, READ)).rejects.toThrow(/not finished|in progress/);
    await world.run();
    expect(startedIn(world)).toEqual(['once:1']);
    expect(await world.deploy(release(1))).toEqual({ migrate: 'unchanged', web: 'unchanged' });
    expect(world.started).toEqual([]);
  });

  it.each([
    ['complete', 'succeeded'],
    ['failed', 'failed'],
    ['running', 'progressing'],
  ])('has a requested run that is %s judged as %s, although nothing depends on it', async (outcome, verdict) => {
    const world = new DeployWorld();
    await world.deploy([migrate(1)]);
    world.outcome = outcome;
    const { service, iteration } = await world.control.runJob({ reference: 'migrate' }, READ);
    await world.run();
    const changes = [{ serviceId: service.id, specVersion: service.specVersion, iteration }];
    const { states } = await world.control.judgeServices({ changes, timeoutMs: 0, sinceAtMs: 0 }, READ);
    expect(states[0].verdict).toBe(verdict);
  });

  it('runs again after a failure, and then releases an update that has given up waiting', async () => {
    const world = new DeployWorld();
    await world.deploy(release(1));
    world.outcome = 'failed';
    await world.deploy(release(2), 3_600_000);
    expect(world.status('migrate').completed).toBeUndefined();
    expect(world.service('web').updateStatus?.state).toBe('paused');
    world.outcome = 'complete';
    const { services } = await world.plan(release(2));
    expect(services).toMatchObject([{ retried: true }, { restartCount: 1 }]);
    expect(services[0].tasks[0].reason).toMatch(/^the (service was updated|slot is empty)$/);
    expect(await world.deploy(release(2))).toEqual({ migrate: 'updated', web: 'updated' });
    expect(startedIn(world)).toEqual(['once:2', 'web:2']);
  });

  it('does not release the outdated tasks that waited for it', async () => {
    const world = new DeployWorld();
    const pair = (version) => ({ ...web(version), mode: { kind: 'replicated', replicas: 2 } });
    world.outcome = 'failed';
    await world.deploy([migrate(1), pair(1)]);
    world.outcome = 'complete';
    await world.deploy([migrate(2), pair(2)]);
    expect(startedIn(world)).toEqual(['once:2', 'web:2']);
  });

  it('is not retried by other updates', async () => {
    const world = new DeployWorld();
    world.outcome = 'failed';
    await world.deploy([migrate(1)]);
    await update(world, migrate(1), {});
    expect(world.started).toEqual([]);
    const labelled = { ...migrate(1), annotations: { name: 'migrate', labels: { team: 'a' } } };
    await update(world, labelled, { retry: 'if-unchanged' });
    expect(world.started).toEqual([]);
    await update(world, labelled, { retry: 'if-unchanged' });
    expect(startedIn(world)).toEqual(['once:1']);
  });

  it('stays completed without task history, and when its node is drained and removed', async () => {
    const world = new DeployWorld();
    const { store } = world;
    const cluster = store.view.cluster();
    store.seed({
      action: 'update',
      kind: 'cluster',
      object: { ...cluster, spec: { ...cluster.spec, taskHistoryLimit: 0 } },
    });
    await world.deploy([migrate(1)]);
    const node = store.view.get('node', world.started[0].nodeId);
    world.started = [];
    store.seed({ action: 'update', kind: 'node', object: { ...node, spec: { ...node.spec, availability: 'drain' } } });
    await world.run();
    store.seed({ action: 'remove', kind: 'node', id: node.id });
    await world.run();
    expect(world.started).toEqual([]);
    expect(world.status('migrate').completed).toBe(true);
  });

  it.each(['complete', 'failed', 'running'])('is restored without running when the next one is %s', async (outcome) => {
    const world = new DeployWorld();
    await world.deploy(release(1));
    world.outcome = outcome;
    await world.deploy(release(2));
    await update(world, web(1), { restore: { skipRun: false } });
    await update(world, migrate(1), SKIP);
    expect(world.started).toEqual([]);
    expect(world.status('migrate')).toMatchObject({ completed: true, runningTasks: 0 });
    expect(historyOf(world.service('migrate')).rolledBackTo).toBe(1);
    world.outcome = 'complete';
    expect((await world.deploy([migrate(1), web(3)])).migrate).toBe('unchanged');
    expect(startedIn(world)).toEqual(['web:3']);
    await world.deploy(release(2));
    expect(startedIn(world)).toEqual(['once:2', 'web:2']);
  });

  it.each(['failed', 'running'])('is restored to the spec with which it is %s, and can be forced', async (outcome) => {
    const world = new DeployWorld();
    world.outcome = outcome;
    await world.deploy(release(1));
    await update(world, migrate(1), SKIP);
    expect(startedIn(world)).toEqual(['web:1']);
    expect(world.status('migrate')).toMatchObject({ completed: true, runningTasks: 0 });
    await update(world, { ...migrate(1), task: { ...migrate(1).task, forceUpdate: 1 } }, {});
    expect(startedIn(world)).toEqual(['once:1']);
  });

  it('is created as completed', async () => {
    const world = new DeployWorld();
    await world.control.createService({ spec: migrate(1), ...SKIP }, READ);
    await world.deploy(release(1));
    expect(startedIn(world)).toEqual(['web:1']);
    await world.control.runJob({ reference: 'migrate' }, READ);
    await world.run();
    expect(startedIn(world)).toEqual(['web:1', 'once:1']);
  });
});

describe('a restored server', () => {
  const server = (version, replicas) =>
    member('web', `web:${version}`, {
      mode: { kind: 'replicated', replicas },
      update: { maxFailureRatio: 0, canary: 1 },
    });

  it('is rolled back without a canary, to the given replica count', async () => {
    const world = new DeployWorld();
    await world.deploy([server(1, 3)]);
    await world.deploy([server(2, 1)]);
    await update(world, server(1, 3), { restore: { skipRun: false } });
    expect(world.service('web')).toMatchObject({
      updateStatus: { state: 'rollback-completed' },
      history: { rolledBackTo: 1 },
    });
    expect(world.status('web').runningTasks).toBe(3);
    expect(startedIn(world)).toEqual(['web:1']);
  });
});

describe('a scheduled job', () => {
  const schedule = { cron: '* * * * *', timeZone: '', suspend: false };
  const job = (image, task = {}) => member('report', image, { mode: { kind: 'replicated-job' }, schedule }, task);
  const runsOf = (world) => world.service('report').jobStatus.runs;

  it('starts each run although the one before keeps failing', async () => {
    const world = new DeployWorld();
    await world.deploy([job('bad:1')], 190_000);
    expect(runsOf(world)).toMatchObject([
      { iteration: 2, state: 'failed', message: expect.stringMatching(/^given up for the next .*exit 1$/) },
      { iteration: 3, state: 'running' },
    ]);
  });

  it.each([
    ['fails', job('bad:1')],
    [
      'fits no node',
      job('once:1', {
        placement: { ...emptyPlacement(), constraints: ['node.hostname==none'] },
      }),
    ],
  ])('runs a corrected spec at the next time, when the old one %s', async (_, broken) => {
    const world = new DeployWorld();
    await world.deploy([broken], 90_000);
    await world.deploy([job('once:2')], 40_000);
    expect(runsOf(world).at(-1)).toMatchObject({ scheduledAtMs: 120_000, state: 'succeeded' });
  });

  it('still skips a time while a run is working, also after a change', async () => {
    const world = new DeployWorld();
    await world.deploy([job('slow:1')], 90_000);
    await world.deploy([job('slow:2')], 100_000);
    expect(runsOf(world)).toMatchObject([{ iteration: 1, state: 'running' }]);
  });
});
