// What meets a release that has failed, or has not finished.
import { RpcError } from '@skep/ports';
import { describe, expect, it } from 'vitest';
import { aCall } from '../../../testing/control-fixture.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { ReleaseWorld } from '../../../testing/release-world.ts';
import { computeProblems } from '../../monitoring/problems/problems.ts';
import { migrationWarnings } from '../../volumes/backups/staging/migration-warnings.ts';

class Shop extends ReleaseWorld {
  async release(services, seconds = 30) {
    const outcome = await this.deployFromDashboard(JSON.stringify({ services, volumes: { rows: {} } }));
    await this.pass(seconds);
    return outcome;
  }

  async rollBack(request = {}) {
    const { warnings } = await this.api.Stacks.rollBackStack({ stack: 'shop', ...request }, aCall());
    await this.pass(30);
    return warnings.items;
  }

  async update(name, change) {
    const { id: serviceId, meta, spec } = this.service(name);
    await this.control.updateService({
      serviceId,
      versionIndex: meta.versionIndex,
      spec: { ...spec, ...change(spec) },
    });
    await this.pass(30);
  }

  /** The dashboard has no such option. */
  askForRollback() {
    const [newest] = this.revisions;
    this.set('revision', newest, { watch: { ...newest.watch, rollbackOnFailure: true } });
  }

  set(kind, object, fields) {
    this.store.seed({ action: 'update', kind, object: { ...object, ...fields } });
  }

  async duringBackup(act) {
    const pin = this.store.view.get('pin', 'shop_rows');
    this.set('pin', pin, {
      operation: { id: 'o', kind: 'backup', stopsUsers: true, targetNodeId: '', startedAtMs: this.fixture.clock.nowMs },
    });
    await this.pass(5);
    await act();
    this.set('pin', pin, {});
    await this.pass(30);
  }

  /** The image "sick" fails before it is healthy. */
  nextState(task) {
    const state = super.nextState(task);
    return state === 'running' && task.spec.container.image.startsWith('sick') ? 'failed' : state;
  }

  get running() {
    const tasks = this.store.view.list('task').filter(({ status }) => status.state === 'running');
    return tasks.map(({ spec }) => spec.container.image).toSorted();
  }
}

const startFirst = { update_config: { order: 'start-first' } };
const routed = (image, deploy = {}) => ({ image, deploy, 'x-routes': ['a.test:80,tls=off'] });

describe('a backup of a start-first service', () => {
  const file = (image) => ({
    web: { image, volumes: ['rows:/rows'], deploy: { ...startFirst, labels: ['com.skep.share-volumes=true'] } },
  });

  it('is followed by the old version after a failed release', async () => {
    const shop = new Shop();
    for (const image of ['web:1', 'sick:1']) await shop.release(file(image));
    await shop.duringBackup(() => expect(shop.running).toEqual([]));
    expect(shop.running).toEqual(['web:1']);
  });

  it.each([
    ['sick:1', 'web:1'],
    ['web:2', 'web:2'],
  ])('during which %s is deployed is followed by %s', async (image, running) => {
    const shop = new Shop();
    await shop.release(file('web:1'));
    await shop.duringBackup(() => shop.release(file(image)));
    expect(shop.running).toEqual([running]);
  });
});

describe('a running migration', () => {
  const file = (tag, api = 'api:1') => ({
    api: { image: api },
    db: { image: `db:${tag}` },
    mig: { image: `once:${tag}`, restart: 'no', depends_on: ['db'] },
    web: { image: `web:${tag}`, depends_on: { mig: { condition: 'service_completed_successfully' } } },
  });
  const stopped = expect.stringMatching(/^service shop_mig: Its migration is still running, and is stopped/);

  async function migrating() {
    const shop = new Shop();
    await shop.release(file(1));
    shop.outcome = 'running';
    await shop.release(file(2, 'api:2'));
    return shop;
  }

  async function rollingBack() {
    const shop = await migrating();
    shop.askForRollback();
    shop.set('service', shop.service('shop_api'), {
      updateStatus: { state: 'paused', startedAtMs: 0, message: '', failureReason: 'due to a test' },
    });
    await shop.pass(200);
    return shop;
  }

  it('holds up the next deploy however long it takes', async () => {
    const shop = await migrating();
    await shop.pass(700);
    expect((await shop.release(file(3))).problems).toEqual([expect.stringContaining('shop_mig is running')]);
    expect(shop.running).toContain('once:2');
  });

  it('keeps its database while an automatic rollback restores the other services', async () => {
    const shop = await rollingBack();
    expect(shop.running).toEqual(['api:1', 'db:2', 'once:2', 'web:1']);
    shop.outcome = 'complete';
    await shop.pass(30);
    expect([shop.revisions[0].state, ...shop.running]).toEqual(['succeeded', 'api:1', 'db:1', 'web:1']);
    expect(shop.stopped.map(({ serviceName }) => serviceName)).not.toContain('shop_mig');
  });

  it('is named in the history if it fails while an automatic rollback waits for it', async () => {
    const shop = await rollingBack();
    expect(shop.revisions[1].error).not.toContain('shop_mig');
    shop.outcome = 'failed';
    await shop.pass(30);
    expect(shop.revisions[0].state).toBe('succeeded');
    expect(shop.revisions[1].error.match(/The run of shop_mig did not finish/g)).toHaveLength(1);
  });

  it("is named by a user's rollback after a drain has cut it off", async () => {
    const shop = await migrating();
    const { nodeId } = shop.started.findLast(({ serviceName }) => serviceName === 'shop_mig');
    const node = shop.store.view.get('node', nodeId);
    shop.set('node', node, { spec: { ...node.spec, availability: 'drain' } });
    await shop.pass(30);
    expect(await shop.rollBack()).toEqual([expect.stringMatching(/^service shop_mig: Its last run did not finish/)]);
  });

  /** The failed deploy has added the migration "schema", which may be retried. */
  async function rollingBackNew(before = {}, keys = {}) {
    const shop = new Shop();
    const after = (name) => ({ depends_on: { [name]: { condition: 'service_completed_successfully' } } });
    const oldWeb = { image: 'web:1', ...(before.mig && after('mig')) };
    await shop.release({ api: { image: 'api:1' }, web: oldWeb, ...before });
    shop.outcome = 'running';
    const schema = { image: 'once:2', restart: 'on-failure', ...keys };
    await shop.release({ api: { image: 'api:2' }, schema, web: { image: 'web:2', ...after('schema') } });
    shop.askForRollback();
    shop.set('service', shop.service('shop_api'), {
      updateStatus: { state: 'paused', startedAtMs: 0, message: '', failureReason: 'due to a test' },
    });
    await shop.pass(100);
    expect(shop.running).toEqual(['api:1', 'once:2', 'web:1']);
    return shop;
  }
  const isNamedIn = (shop) => shop.revisions[1].error.includes('The run of shop_schema did not finish');

  it.each([
    ['complete', false],
    ['failed', true],
  ])('that the failed deploy has added is awaited by the rollback, and ends as %s', async (outcome, isNamed) => {
    const shop = await rollingBackNew();
    shop.outcome = outcome;
    await shop.pass(30);
    expect([shop.revisions[0].state, ...shop.running]).toEqual(['succeeded', 'api:1', 'web:1']);
    expect(isNamedIn(shop)).toBe(isNamed);
  });

  it.each([
    ['lost', ({ status }, nowMs) => ({ status: { ...status, state: 'down', sinceAtMs: nowMs } })],
    ['drained', ({ spec }) => ({ spec: { ...spec, availability: 'drain' } })],
  ])('that the failed deploy has added gets no second copy if its node is %s', async (how, change) => {
    const shop = await rollingBackNew();
    const runs = () => shop.started.filter(({ serviceName }) => serviceName === 'shop_schema');
    const node = shop.store.view.get('node', runs()[0].nodeId);
    shop.set('node', node, change(node, shop.fixture.clock.nowMs));
    await shop.pass(120);
    expect(shop.running.filter((image) => image === 'once:2')).toHaveLength(1);
    if (how === 'lost') expect(runs()).toHaveLength(1);
  });

  it('that the failed deploy has renamed holds up no other service, although it has a volume', async () => {
    const volumes = ['rows:/data'];
    const shop = await rollingBackNew({ mig: { image: 'once:1', restart: 'no', volumes } }, { volumes });
    shop.outcome = 'complete';
    await shop.pass(30);
    expect([shop.revisions[0].state, ...shop.running]).toEqual(['succeeded', 'api:1', 'web:1']);
    expect(shop.stopped.map(({ serviceName }) => serviceName)).not.toContain('shop_web');
  });

  it('is named by a rollback to its own revision, which skips it', async () => {
    const shop = await migrating();
    await shop.rollBack();
    expect(await shop.rollBack({ toNumber: 2 })).toEqual([expect.stringContaining('job run shop_mig')]);
  });

  it("is named in the history if a user's rollback takes over, and no change is made up", async () => {
    const shop = await rollingBack();
    await shop.rollBack();
    expect(shop.revisions.map(({ cause }) => cause)).toEqual(['rollback', 'rollback', 'deploy', 'deploy']);
    expect(shop.revisions[2].error).toContain('The run of shop_mig did not finish');
  });

  it.each([migrating, rollingBack])("is stopped with a warning by a user's rollback (%#)", async (start) => {
    const shop = await start();
    expect(await shop.rollBack()).toEqual([stopped]);
    expect([shop.revisions[0].state, ...shop.running]).toEqual(['succeeded', 'api:1', 'db:1', 'web:1']);
  });
});

it.each([{}, { mode: 'replicated-job' }])('holds a migration and its deploy during a restore (%j)', async (deploy) => {
  const file = (tag) => ({
    db: { image: 'db:1', volumes: ['rows:/data'] },
    mig: { image: `once:${tag}`, restart: 'no', depends_on: ['db'], deploy },
    web: { image: `web:${tag}`, depends_on: { mig: { condition: 'service_completed_successfully' } } },
  });
  const shop = new Shop();
  await shop.release(file(1));
  const pin = shop.store.view.get('pin', 'shop_rows');
  const { clock } = shop.fixture;
  const operation = { id: 'o', kind: 'restore', stopsUsers: false, targetNodeId: '', startedAtMs: clock.nowMs };
  shop.set('pin', pin, { operation });
  await shop.release(file(2), 400);
  const hasMigrated = () => shop.started.some(({ spec }) => spec.container.image.startsWith('once:2'));
  expect([shop.revisions[0].state, hasMigrated(), ...shop.running]).toEqual(['converging', false, 'db:1', 'web:1']);
  const [warning] = migrationWarnings(shop.store.view, [pin], []);
  expect(warning).toContain('Its next run waits for the restore');
  shop.set('pin', pin, { history: { items: [{ ...operation, state: 'failed', endedAtMs: clock.nowMs }] } });
  await shop.pass(30);
  expect([shop.revisions[0].state, hasMigrated(), ...shop.running]).toEqual(['succeeded', true, 'db:1', 'web:2']);
});

describe('global work that a drain cuts off', () => {
  /** It completes on the other nodes, if it has any. */
  async function drained(keys) {
    const shop = new Shop();
    shop.outcome = 'running';
    const web = { image: 'web:1', depends_on: { prep: { condition: 'service_completed_successfully' } } };
    const [node] = shop.store.view.list('node');
    await shop.release({ prep: { image: 'once', ...keys(node) }, web });
    shop.set('node', node, { spec: { ...node.spec, availability: 'drain' } });
    await shop.pass(10);
    shop.outcome = 'complete';
    await shop.pass(200);
    return shop;
  }

  it.each(['global', 'global-job'])('fails as %s without retries, until it is run again', async (mode) => {
    const shop = await drained(() => ({ restart: 'no', deploy: { mode } }));
    expect([shop.revisions[0].state, ...shop.running]).toEqual(['failed']);
    expect(shop.revisions[0].error).toMatch(/^\w+ shop_prep .*interrupted/);
    const { desiredTasks, completedTasks = 0 } = shop.status('shop_prep');
    expect(desiredTasks).toBeGreaterThan(completedTasks);
    await shop.control.runJob({ reference: 'shop_prep' });
    await shop.pass(30);
    expect(shop.running).toEqual(['web:1']);
  });

  it.each([
    [false, 'succeeded', ['web:1']],
    [true, 'failed', []],
  ])('is named by a job with retries; it had no other node: %s', async (isAlone, state, running) => {
    const shop = await drained(({ id }) => ({
      deploy: { mode: 'global-job', placement: { constraints: isAlone ? [`node.id==${id}`] : [] } },
    }));
    const run = shop.service('shop_prep').jobStatus.runs.at(-1);
    const message = `on node ${shop.store.view.list('node')[0].description.hostname} did not finish`;
    expect([run.state, run.message, shop.running]).toEqual([state, expect.stringContaining(message), running]);
  });
});

describe('the rollback of a routed service', () => {
  it.each([
    [startFirst, 'start-first'],
    [{ ...startFirst, rollback_config: { delay: '1s' } }, 'start-first'],
    [{ ...startFirst, rollback_config: { order: 'stop-first' } }, 'stop-first'],
    [{}, 'stop-first'],
  ])('with %j is %s, and warns of downtime', async (deploy, order) => {
    const shop = new Shop();
    shop.set('cluster', shop.store.view.cluster(), { proxy: { enabled: true } });
    for (const tag of [1, 2, 2]) await shop.release({ web: routed(`web:${tag}`, deploy) });
    expect([shop.service('shop_web').spec.rollback.order, shop.revisions.length]).toEqual([order, 2]);
    const expected = order === 'stop-first' ? [expect.stringContaining('This rollback stops its only task')] : [];
    expect(await shop.rollBack()).toEqual(expected);
    expect((await shop.control.rollBackService({ reference: 'shop_web' })).warnings?.items ?? []).toEqual(expected);
  });

  it('gets that default after an upgrade only with another change', async () => {
    const shop = new Shop();
    await shop.release({ web: routed('web:1', startFirst) });
    const stored = shop.service('shop_web');
    shop.set('service', stored, {
      spec: { ...stored.spec, rollback: { ...stored.spec.rollback, order: 'stop-first' } },
    });
    const orders = [];
    for (const tag of [1, 2]) {
      await shop.release({ web: routed(`web:${tag}`, startFirst) });
      orders.push(shop.service('shop_web').spec.rollback.order);
    }
    expect(orders).toEqual(['stop-first', 'start-first']);
  });
});

it.each([
  [false, 'web:1'],
  [true, 'web:2'],
])('returns to a release with a canary only if that was promoted: %s', async (isPromoted, image) => {
  const shop = new Shop();
  const file = (name) => ({ web: { image: name, deploy: { replicas: 2, update_config: { canary: 1 } } } });
  for (const name of ['web:1', 'web:2']) await shop.release(file(name));
  if (isPromoted) await shop.control.steerUpdate({ reference: 'shop_web', steering: 'promote' });
  await shop.pass(30);
  await shop.release(file('sick:1'));
  await shop.rollBack();
  expect(shop.running).toEqual([image, image]);
});

it('tries a failed rollback again', async () => {
  const shop = new Shop();
  shop.outcome = 'running';
  for (const image of ['once:1', 'web:2']) await shop.release({ web: { image } });
  shop.outcome = 'failed';
  await shop.rollBack();
  expect(shop.revisions[0].state).toBe('failed');
  shop.outcome = 'running';
  await shop.rollBack();
  await shop.pass(30);
  expect([shop.revisions[0].state, ...shop.running]).toEqual(['succeeded', 'once:1']);
});

it('lets a hotfix reach the service that still answers during a rename, which it supersedes', async () => {
  const shop = new Shop();
  await shop.release({ web: routed('web:1') });
  await shop.release({ site: routed('sick:1') }, 5);
  const { id: serviceId, meta, spec } = shop.service('shop_web');
  const task = { ...spec.task, container: { ...spec.task.container, image: 'web:fix' } };
  const request = { serviceId, versionIndex: meta.versionIndex, spec: { ...spec, task } };
  await expect(shop.control.updateService({ ...request, retry: 'always' })).rejects.toThrow('Deploy with --prune');
  await shop.control.updateService(request);
  await shop.pass(30);
  expect([shop.revisions[0].state, ...shop.running]).toEqual(['superseded', 'web:fix']);
  await shop.release({ site: routed('sick:2') }, 0);
  shop.askForRollback();
  await shop.pass(200);
  expect([shop.revisions[0].cause, ...shop.running]).toEqual(['rollback', 'web:fix']);
  await shop.release({ site: routed('site:2') });
  expect(shop.running).toEqual(['site:2']);
});

it.each([
  [{}, 'error'],
  [startFirst, 'warning'],
])('reports a failed update with %j as %s', async (deploy, severity) => {
  const shop = new Shop();
  for (const image of ['web:1', 'sick:1']) await shop.release({ web: { image, deploy } });
  const problems = computeProblems(shop.store.view, { hasLeader: true, members: [] }, shop.fixture.clock.nowMs);
  expect(problems.find(({ kind }) => kind === 'update')).toMatchObject({ severity });
});

it.each([
  ['promote', 'succeeded', ['new:1', 'web:2', 'web:2']],
  ['abort', 'superseded', ['new:1', 'old:1', 'web:1', 'web:1']],
])('keeps a pruned service for the old replicas beside a canary, until "%s"', async (steering, state, running) => {
  const shop = new Shop();
  const deploy = { replicas: 2, update_config: { canary: 1 } };
  await shop.release({ web: { image: 'web:1', deploy }, old: { image: 'old:1' } });
  await shop.release({ web: { image: 'web:2', deploy }, new: { image: 'new:1' } });
  expect([shop.revisions[0].state, shop.running]).toEqual(['succeeded', ['new:1', 'old:1', 'web:1', 'web:2']]);
  await shop.control.steerUpdate({ reference: 'shop_web', steering });
  await shop.pass(30);
  expect([shop.revisions[0].state, shop.running]).toEqual([state, running]);
});

it.each([
  ['kept it', { web: { image: 'web:3' } }],
  ['renamed its service', { site: { image: 'web:3' } }],
])('returns to a replica count that was set by hand, after a release that %s', async (_, services) => {
  const shop = new Shop();
  for (const image of ['web:1', 'web:2']) await shop.release({ web: { image } });
  await shop.update('shop_web', () => ({ mode: { kind: 'replicated', replicas: 3 } }));
  await shop.release(services);
  for (const image of ['web:2', 'web:1']) {
    await shop.rollBack();
    expect(shop.running).toEqual([image, image, image]);
  }
});

it('removes nothing in a rollback whose successor gets no image', async () => {
  const shop = new Shop();
  await shop.release({ web: { image: 'web:1', ports: ['80:80'] } });
  await shop.release({ site: { image: 'bad:2', ports: ['80:80'] } }, 0);
  shop.askForRollback();
  shop.prepareImages = () => Promise.reject(new RpcError('failed-precondition', 'no image'));
  await shop.pass(400);
  expect(shop.revisions[0]).toMatchObject({ cause: 'rollback', state: 'failed', error: 'no image' });
  expect(shop.service('shop_site').retiring).toBeUndefined();
});

it('returns to the routes that an earlier label declared', async () => {
  const shop = new Shop();
  for (const host of ['a.test', 'b.test']) {
    await shop.release({ web: { image: 'web:1', deploy: { labels: { 'com.skep.routes': host } } } });
  }
  await shop.rollBack();
  expect(shop.service('shop_web').spec.routes.items).toMatchObject([{ host: 'a.test' }]);
});

it('does not return to a count of 0 that a deploy has overridden', async () => {
  const shop = new Shop();
  await shop.release({ web: { image: 'web:1', deploy: { replicas: 1 } } });
  await shop.update('shop_web', () => ({ mode: { kind: 'replicated', replicas: 0 } }));
  await shop.release({ web: { image: 'web:2', deploy: { replicas: 1 } } });
  await shop.rollBack();
  expect(shop.running).toEqual(['web:1']);
});

it.each([
  ['a label', ({ annotations }) => ({ annotations: { ...annotations, labels: { ...annotations.labels, a: 'b' } } })],
  ['a forced update', ({ task }) => ({ task: { ...task, forceUpdate: 7 } })],
])('does not take %s for the correction of a migration that was rolled back', async (_, change) => {
  const shop = new Shop();
  const file = (migration, image) => ({
    mig: { image: migration, restart: 'no' },
    web: { image, depends_on: { mig: { condition: 'service_completed_successfully' } } },
  });
  await shop.release(file('once:1', 'web:1'));
  await shop.release(file('bad:1', 'web:2'));
  await shop.control.rollBackService({ reference: 'shop_mig' });
  await shop.update('shop_mig', change);
  expect(shop.running).toEqual(['web:1']);
});

it('returns to a rename that converged after its verdict', async () => {
  const shop = new Shop();
  await shop.release({ web: routed('web:1') });
  shop.outcome = 'failed';
  await shop.release({ site: routed('once:1') }, 130);
  shop.outcome = 'running';
  await shop.pass(300);
  await shop.release({ site: routed('sick:1') });
  expect(shop.revisions.slice(1, 3)).toMatchObject([{ cause: 'found', restoredNumber: 2 }, { state: 'failed' }]);
  await shop.rollBack();
  expect(shop.running).toEqual(['once:1']);
});

it("does not count the leader's own stall against a release", async () => {
  const shop = new Shop();
  const { clock } = shop.fixture;
  await shop.release({ web: { image: 'web:1' } }, 0);
  const stop = new AbortController();
  const run = shop.newLeader({ failures: NO_FAILURES }).run(stop.signal);
  const stateAfter = async (stepsMs) => {
    for (const stepMs of stepsMs) {
      clock.pass(stepMs);
      await new Promise(setImmediate);
    }
    return shop.revisions[0].state;
  };
  expect(await stateAfter([0, 200_000, 1_000])).toBe('converging');
  expect(await stateAfter(Array(120).fill(1_000))).toBe('failed');
  stop.abort();
  await run;
});

describe('a rollback during a rename', () => {
  it('is not superseded by the removal of the old service, which it causes itself', async () => {
    const shop = new Shop();
    await shop.release({ web: { image: 'web:1' } });
    await shop.release({ site: { image: 'web:2' } }, 2);
    expect(shop.service('shop_web').retiring).toBe(true);
    await shop.rollBack();
    expect([shop.revisions[0].state, ...shop.running]).toEqual(['succeeded', 'web:1']);
  });
});

describe('a rename of a service whose update is failing', () => {
  it('is not superseded when that update rolls itself back', async () => {
    const shop = new Shop();
    const deploy = { update_config: { failure_action: 'rollback' } };
    await shop.release({ web: { image: 'web:1', deploy } });
    await shop.release({ web: { image: 'bad:1', deploy } }, 0);
    await shop.release({ site: { image: 'web:2' } });
    expect([shop.revisions[0].state, ...shop.running]).toEqual(['succeeded', 'web:2']);
  });
});
