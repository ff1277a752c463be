import { emptyServiceSpec, STACK_LABEL } from '@skep/objects';
import { aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, failureOf, operatorApiOf } from '../../../testing/control-fixture.ts';
import { submit } from '../../../testing/deploy-world.ts';
import { aLeader, checkStacks, ReleaseWorld } from '../../../testing/release-world.ts';
import { stackProblems, withFailedReleases } from '../../monitoring/problems/stack-problems.ts';
import { REVISIONS_MAX } from './revision-history.ts';

const labels = { [STACK_LABEL]: 'shop' };

function service(name, image, { container = {}, task = {}, ...rest } = {}) {
  const spec = emptyServiceSpec(`shop_${name}`, image);
  const whole = { ...spec.task, ...task, container: { ...spec.task.container, ...container } };
  return { spec: { ...spec, annotations: { name: `shop_${name}`, labels }, task: whole, ...rest }, modePlace: '' };
}

const web = (image, more) => service('web', image, more);
const replicas = (count) => ({ mode: { kind: 'replicated', replicas: count } });
const migrate = (image) =>
  service('migrate', image, { task: { restart: { condition: 'none', maxAttempts: 0, windowMs: 0 } } });

/** The deploy library, the operator API and the controller. `settle` stands in for the orchestrator and the nodes. */
function cluster() {
  const { dependencies, store, clock } = controlFixture();
  let made = 0;
  const objectId = () => String((made += 1)).padStart(25, 'x');
  const users = { ci: ['operator', ['shop']], other: ['operator', ['blog']], support: ['viewer', []] };
  store.seed(
    ...Object.entries(users).map(([id, [role, stacks]]) => ({
      action: 'create',
      kind: 'user',
      object: { id, spec: { annotations: { name: id, labels: {} }, role, stacks }, certificateFingerprint: '' },
    })),
  );
  const api = operatorApiOf({ ...dependencies, random: { ...dependencies.random, objectId } });
  const as = (userId) => aCall(userId && { caller: { kind: 'user', userId, fingerprint: '', address: 'a:1' } });
  const client = (name, user) =>
    Object.fromEntries(Object.entries(api[name]).map(([method, run]) => [method, (request) => run(request, as(user))]));
  const controller = aLeader({ store, clock }, api);
  const reconcile = () => checkStacks(controller);

  const settle = (stateOf = ({ task }) => (task.restart?.condition === 'none' ? 'complete' : 'running')) => {
    store.seed(...store.view.list('task').map(({ id }) => ({ action: 'remove', kind: 'task', id })));
    for (const { updateStatus: _, ...object } of store.view.list('service')) {
      const { id: serviceId, spec, specVersion } = object;
      const state = stateOf(spec);
      const status = {
        state,
        error: state === 'failed' ? 'exit code 1' : '',
        runningSinceMs: clock.nowMs,
        timestampMs: clock.nowMs,
      };
      const tasks = Array.from({ length: spec.mode.replicas ?? 1 }, (_, at) => ({
        ...aTask({ id: objectId(), serviceId, specVersion, slot: at + 1, desiredState: 'running', status }),
        spec: spec.task,
      }));
      store.seed(
        { action: 'update', kind: 'service', object },
        ...tasks.map((task) => ({ action: 'create', kind: 'task', object: task })),
      );
    }
    clock.pass(6_000);
  };
  const succeed = async () => {
    settle();
    await reconcile();
  };
  const fails = async () => {
    settle(() => 'failed');
    clock.pass(120_000);
    await reconcile();
    throw new Error('web exited\nits log');
  };
  const deploy = async (
    services,
    { files = [], user, wait = succeed, detach = false, prune = true, rollbackOnFailure, ...options } = {},
  ) => {
    const request = { stack: 'shop', prune, desired: { networks: [], volumes: [], files, services } };
    const submitted = await submit(client('Control', user), request, {
      stacks: client('Stacks', user),
      timeoutMs: 120_000,
      isAwaited: !detach,
      onFailure: rollbackOnFailure ? 'rollback' : undefined,
      sleep: (durationMs, signal) => clock.sleep(durationMs, signal),
      ...options,
    });
    if (!detach) await wait().finally(submitted.detach);
  };
  const rollBack = async (request = {}, user = undefined) => {
    await client('Stacks', user).rollBackStack({ stack: 'shop', ...request });
    await reconcile();
    settle();
    await reconcile();
  };
  const revisions = async (user) => (await client('Stacks', user).listRevisions({ stack: 'shop' })).revisions;
  const history = async () =>
    (await revisions()).map((one) => `${one.number} ${one.cause} ${one.state}${one.rolledBack ? ' undone' : ''}`);
  const images = () => store.view.list('service').map(({ spec }) => spec.task.container.image);
  const update = async (name, change) => {
    const { id: serviceId, meta, spec } = store.view.byName('service', name);
    await client('Control').updateService({ serviceId, versionIndex: meta.versionIndex, spec: { ...spec, ...change } });
  };
  return {
    store,
    clock,
    client,
    reconcile,
    settle,
    deploy,
    rollBack,
    revisions,
    history,
    images,
    update,
    succeed,
    fails,
  };
}

describe("a stack's history", () => {
  it('has a revision for each deploy that changes something, and none for one that is refused', async () => {
    const { deploy, revisions, fails } = cluster();
    await deploy([web('web:1')], { user: 'ci' });
    await deploy([web('web:1')]);
    await expect(deploy([web('Not an image')])).rejects.toThrow('image');
    await expect(deploy([web('web:2')], { wait: fails })).rejects.toThrow('web exited');
    expect(await revisions()).toMatchObject([
      {
        number: 2,
        user: 'local',
        state: 'failed',
        error: expect.stringContaining('exit code 1'),
        images: ['web:2'],
        content: '',
      },
      { number: 1, user: 'ci', state: 'succeeded', images: ['web:1'] },
    ]);
  });

  it('keeps the resolved file without the content of secrets, for operators of the stack only', async () => {
    const { deploy, client, revisions, fails } = cluster();
    const file = { services: { web: {} }, secrets: { key: { content: 'hunter2', name: 'k' } } };
    await deploy([web('web:1')], { file, wait: fails }).catch(() => undefined);
    const read = (user) => client('Stacks', user).getRevisionFile({ stack: 'shop', number: 1 });
    expect(JSON.parse((await read('ci')).file)).toEqual({ ...file, secrets: { key: { name: 'k' } } });
    for (const call of [read('support'), read('other'), revisions('other')]) {
      expect((await failureOf(call)).code).toBe('permission-denied');
    }
    expect(await revisions('support')).toMatchObject([{ state: 'failed', error: '' }]);
  });

  it('shows what each revision changed, and what a rollback would, without hidden values for a viewer', async () => {
    const { deploy, client } = cluster();
    const release = (image, password) => {
      const { spec, ...rest } = web(image);
      const container = { ...spec.task.container, env: [`PASSWORD=${password}`] };
      return { ...rest, spec: { ...spec, task: { ...spec.task, container } } };
    };
    await deploy([release('web:1', 'hunter2'), migrate('migrate:1')]);
    await deploy([release('web:2', 'hunter3')]);
    const changes = (user, number, asRollback = false) =>
      client('Stacks', user).getRevisionChanges({ stack: 'shop', number, asRollback });
    const image = (before, after) => ({
      fields: [{ path: 'task.container.image', before, after }],
      fileKeys: { items: [{ path: 'image', before, after }] },
    });
    expect((await changes('ci', 1)).services.map(({ deed }) => deed)).toEqual(['create', 'create']);
    expect(JSON.stringify(await changes('ci', 2))).toMatch(/PASSWORD=hunter2.*PASSWORD=hunter3/);
    expect((await changes('support', 2)).services).toEqual([
      { name: 'shop_migrate', deed: 'remove', fields: [] },
      { name: 'shop_web', deed: 'update', ...image('web:1', 'web:2') },
    ]);
    expect((await changes('support', 1, true)).services).toEqual([
      { name: 'shop_migrate', deed: 'create', fields: [] },
      { name: 'shop_web', deed: 'update', ...image('web:2', 'web:1') },
    ]);
    expect((await failureOf(changes('other', 2))).code).toBe('permission-denied');
  });

  it('is bounded, but keeps the last revision that succeeded', async () => {
    const { deploy, revisions, fails } = cluster();
    await deploy([web('web:good')]);
    for (let count = 0; count < 2 * REVISIONS_MAX; count += 1) {
      await deploy([web(`web:${count}`)], { wait: fails }).catch(() => undefined);
    }
    const kept = await revisions();
    expect([kept.length, kept.at(-1).images]).toEqual([REVISIONS_MAX + 1, ['web:good']]);
  });

  it('records what a deploy finds, so that a stack from before the history can be rolled back', async () => {
    const { client, settle, deploy, rollBack, history, images } = cluster();
    await client('Control').createService(web('web:old'));
    settle();
    await deploy([web('web:new')]);
    await rollBack();
    expect(images()).toEqual(['web:old']);
    expect(await history()).toEqual(['3 rollback succeeded', '2 deploy succeeded undone', '1 found succeeded']);
  });

  it('ends with the stack', async () => {
    const { client, deploy, reconcile, history } = cluster();
    await deploy([web('web:1')]);
    await client('Control').removeService({ reference: 'shop_web' });
    await reconcile();
    expect(await history()).toEqual([]);
  });
});

describe('a rollback of a stack', () => {
  it('restores pruned services, removes added ones, and keeps the secret that it needs', async () => {
    const { store, deploy, rollBack, images } = cluster();
    const files = (text) => [{ kind: 'secret', spec: { annotations: { name: 'shop_key', labels }, data: btoa(text) } }];
    const secrets = [{ source: 'shop_key', name: '', target: '/key', uid: 0, gid: 0 }];
    const mounting = { container: { files: { secrets, configs: [] } } };
    await deploy([web('web:1'), service('old', 'old:1', mounting)], { files: files('first') });
    await deploy([web('web:2'), service('new', 'new:1', mounting)], { files: files('second') });
    await rollBack();
    expect(images().toSorted()).toEqual(['old:1', 'web:1']);
    const [{ source }] = store.view.byName('service', 'shop_old').spec.task.container.files.secrets;
    expect(atob(store.view.get('secret', source).spec.data)).toBe('first');
  });

  it('goes one release further back each time, and forward only by number', async () => {
    const { deploy, rollBack, images } = cluster();
    for (const tag of [1, 2, 3]) await deploy([web(`web:${tag}`)]);
    const seen = [];
    for (const request of [{}, {}, { toNumber: 3 }]) {
      await rollBack(request);
      seen.push(...images());
    }
    expect(seen).toEqual(['web:2', 'web:1', 'web:3']);
    expect((await failureOf(rollBack({ toNumber: 99 }))).message).toContain('Choose one of 6, 5, 4, 3, 2, 1');
  });

  it('first undoes a change that was made outside a deploy, but not the rollback of a service', async () => {
    const { client, deploy, rollBack, images, update, settle } = cluster();
    for (const tag of [1, 2]) await deploy([web(`web:${tag}`), service('api', `api:${tag}`)]);
    await update('shop_web', { task: web('web:by-hand').spec.task });
    await rollBack();
    expect(images()).toEqual(['web:2', 'api:2']);
    await client('Control').rollBackService({ reference: 'shop_api' });
    settle();
    await rollBack();
    expect(images()).toEqual(['web:1', 'api:1']);
  });

  it('keeps a replica count that was scaled by hand, and restores one that a deploy changed', async () => {
    const { store, deploy, rollBack, update } = cluster();
    await deploy([web('web:1', replicas(2)), service('api', 'api:1', replicas(2))]);
    await deploy([web('web:2', replicas(2)), service('api', 'api:1', replicas(4))]);
    await update('shop_web', replicas(7));
    await rollBack();
    expect(store.view.list('service').map(({ spec }) => spec.mode.replicas)).toEqual([7, 2]);
  });

  it('restores a migration as completed, without a task for it', async () => {
    const { store, client, deploy, reconcile, images } = cluster();
    for (const tag of [1, 2]) await deploy([migrate(`app:${tag}`)]);
    await client('Stacks').rollBackStack({ stack: 'shop' });
    await reconcile();
    const { status } = await client('Control').getService({ reference: 'shop_migrate' });
    expect([images(), status.completed]).toEqual([['app:1'], true]);
    expect(store.view.list('task').map(({ spec }) => spec.container.image)).toEqual(['app:2']);
  });

  it('changes nothing if the caller could not deploy that revision', async () => {
    const { deploy, rollBack, images, history } = cluster();
    await deploy([web('web:1', { container: { capabilityAdd: ['CAP_NET_ADMIN'] } })]);
    await deploy([web('web:2')]);
    expect(await failureOf(rollBack({}, 'ci'))).toMatchObject({ code: 'permission-denied' });
    expect(await failureOf(rollBack({}, 'other'))).toMatchObject({ code: 'permission-denied' });
    expect([images(), (await history()).length]).toEqual([['web:2'], 2]);
  });
});

describe('a deploy with a rollback on failure', () => {
  const rollbackOnFailure = true;

  it('goes back while its client waits', async () => {
    const { deploy, reconcile, images, history, fails } = cluster();
    await deploy([web('web:1')]);
    await expect(deploy([web('web:2')], { rollbackOnFailure, wait: fails })).rejects.toThrow();
    await reconcile();
    expect(images()).toEqual(['web:1']);
    expect(await history()).toEqual(['3 rollback converging', '2 deploy failed undone', '1 deploy succeeded']);
  });

  it('stays when only the clean-up after it fails', async () => {
    const { deploy, history, client } = cluster();
    const secret = (data) => [{ kind: 'secret', spec: { annotations: { name: 'shop_key', labels }, data } }];
    await deploy([web('web:1')], { files: secret('YQ==') });
    const stacks = { ...client('Stacks'), listRevisions: () => Promise.reject(new Error('lost')) };
    await deploy([web('web:2')], { files: secret('Yg=='), rollbackOnFailure, stacks });
    expect(await history()).toEqual(['2 deploy succeeded', '1 deploy succeeded']);
  });

  it('leaves a hotfix that comes between the failure and the rollback', async () => {
    const { deploy, update, reconcile, images, history, fails } = cluster();
    await deploy([web('web:1')]);
    await expect(deploy([web('web:2')], { rollbackOnFailure, wait: fails })).rejects.toThrow();
    await update('shop_web', { task: web('web:fix').spec.task });
    await reconcile();
    expect([images(), (await history())[0]]).toEqual([['web:fix'], '3 rollback superseded']);
  });

  it('is judged by the leader once its client has detached', async () => {
    const { deploy, reconcile, settle, images, revisions } = cluster();
    await deploy([migrate('app:1')]);
    await deploy([migrate('app:2')], { rollbackOnFailure, detach: true });
    settle(() => 'failed');
    for (let steps = 0; steps < 3; steps += 1) await reconcile();
    expect(images()).toEqual(['app:1']);
    expect((await revisions())[1].error).toMatch(/^Service shop_migrate has not converged: .* exit code 1\. The run/);
  });

  it('fails without progress in time, and succeeds after the monitor period', async () => {
    const { clock, deploy, reconcile, settle, history } = cluster();
    await deploy([web('web:1')], { detach: true });
    await reconcile();
    expect(await history()).toEqual(['1 deploy converging']);
    settle();
    await reconcile();
    await deploy([web('web:2')], { rollbackOnFailure, detach: true });
    settle(() => 'pending');
    await reconcile();
    expect((await history())[0]).toBe('2 deploy converging');
    clock.pass(120_000);
    await reconcile();
    expect(await history()).toEqual(['3 rollback applying', '2 deploy failed undone', '1 deploy succeeded']);
  });
});

describe('two deploys of one stack', () => {
  it('take turns: the second writes nothing until the first has ended', async () => {
    const { clock, deploy, settle, images, history } = cluster();
    const [waiting, released, busy] = [1, 2, 3].map(() => Promise.withResolvers());
    const first = deploy([web('web:1')], { user: 'ci', wait: () => (waiting.resolve(), released.promise) });
    await waiting.promise;
    const second = deploy([web('web:2')], { onBusy: busy.resolve });
    expect(await busy.promise).toMatchObject({ busyWith: { watch: { token: '' } }, operation: { user: 'ci' } });
    expect(images()).toEqual(['web:1']);
    released.resolve();
    await first;
    settle();
    clock.pass(1_000);
    await second;
    expect([images(), await history()]).toEqual([['web:2'], ['2 deploy succeeded', '1 deploy succeeded']]);
  });

  it('do not hold up a rollback, which supersedes the waiting deploy', async () => {
    const { deploy, rollBack, images, history } = cluster();
    await deploy([web('web:1')]);
    await deploy([web('web:2')], { wait: () => rollBack() });
    expect([images(), (await history())[1]]).toEqual([['web:1'], '2 deploy superseded undone']);
  });
});

describe('a renamed service', () => {
  const mounting = (readOnly) => ({
    container: { mounts: [{ type: 'volume', source: 'rows', target: '/rows', readOnly, tmpfsSizeBytes: 0 }] },
  });

  it.each([
    ['shares nothing', {}, ['new:1', 'old:1']],
    ['reads the same volume', mounting(true), ['new:1', 'old:1']],
    ['writes to the same volume', mounting(false), ['new:1']],
    [
      'publishes the same port',
      { endpoint: { ports: [{ name: '', targetPort: 80, publishedPort: 8080 }] } },
      ['new:1'],
    ],
  ])('that %s', async (_, parts, meanwhile) => {
    const { deploy, images, succeed, rollBack } = cluster();
    await deploy([service('old', 'old:1', parts)]);
    await deploy([service('new', 'new:1', parts)], { detach: true });
    expect(images().toSorted()).toEqual(meanwhile);
    await succeed();
    expect(images()).toEqual(['new:1']);
    await rollBack();
    expect(images()).toEqual(['old:1']);
  });

  it.each([
    [0.6, 'shop_new', 'succeeded'],
    [2, 'shop_old', 'failed'],
  ])('that reserves %d of its node leaves %s running', async (share, running, state) => {
    const world = new ReleaseWorld();
    const { memoryBytes } = world.store.view.list('node')[0].description.resources;
    const placement = { constraints: ['node.hostname==wa'] };
    for (const [name, part] of Object.entries({ old: 0.6, new: share })) {
      const deploy = { placement, resources: { reservations: { memory: String(Math.round(part * memoryBytes)) } } };
      await world.deployFromDashboard(JSON.stringify({ services: { [name]: { image: 'app:1', deploy } } }));
      await world.pass(130);
    }
    expect([world.status(running).runningTasks, world.revisions[0].state]).toEqual([1, state]);
  });
});

it('does not count the time behind a backup against a release, or against its update', async () => {
  const world = new ReleaseWorld();
  const { store, clock } = world.fixture;
  const deploy = (tag) =>
    world.deployFromDashboard(`
      volumes: { rows: {} }
      services:
        db: { image: "db:${tag}", volumes: ["rows:/rows"] }
        web: { image: "web:${tag}", depends_on: [db] }`);
  await deploy(1);
  await world.pass(20);
  const pin = store.view.get('pin', 'shop_rows');
  const operation = { id: 'o', kind: 'backup', stopsUsers: true, targetNodeId: '', startedAtMs: clock.nowMs };
  store.seed({ action: 'update', kind: 'pin', object: { ...pin, operation } });
  await deploy(2);
  await world.pass(15 * 60);
  expect([world.revisions[0].state, world.status('shop_db').runningTasks]).toEqual(['converging', 0]);
  const history = { items: [{ ...operation, endedAtMs: clock.nowMs }] };
  store.seed({ action: 'update', kind: 'pin', object: { ...pin, history } });
  await world.pass(30);
  expect(world.revisions[0]).toMatchObject({ state: 'succeeded', error: '' });
});

describe('the service that a failed rename has kept', () => {
  async function afterFailedRename() {
    const given = cluster();
    await given.deploy([web('web:1'), service('db', 'db:1')]);
    await given.deploy([service('site', 'site:1'), service('db', 'db:1')], { detach: true });
    given.settle(({ annotations }) => (annotations.name === 'shop_site' ? 'failed' : 'running'));
    given.clock.pass(120_000);
    await given.reconcile();
    await given.client('Control').removeService({ reference: 'shop_site' });
    return given;
  }

  it('comes back in the rollback of the next attempt', async () => {
    const { deploy, rollBack, images } = await afterFailedRename();
    await deploy([service('site', 'site:2'), service('db', 'db:1')]);
    await rollBack();
    expect(images().toSorted()).toEqual(['db:1', 'web:1']);
  });

  it('outlasts a deploy that does not prune', async () => {
    const { deploy, history, images } = await afterFailedRename();
    await deploy([service('db', 'db:2')], { prune: false });
    expect([(await history())[0], images()]).toEqual(['4 deploy succeeded', ['web:1', 'db:2']]);
  });
});

it('holds an update whose failed migration rolls itself back, until the migration is corrected', async () => {
  const world = new ReleaseWorld();
  const deploy = async (migration, image) => {
    await world.deployFromDashboard(`
      services:
        mig: { image: "${migration}", restart: "no", deploy: { update_config: { failure_action: rollback } } }
        web: { image: "${image}", depends_on: { mig: { condition: service_completed_successfully } } }`);
    await world.pass(60);
    const running = world.store.view.list('task').filter(({ status }) => status.state === 'running');
    return [world.revisions[0].state, ...running.map(({ spec }) => spec.container.image)];
  };
  await deploy('once:1', 'web:1');
  expect(await deploy('bad:1', 'web:2')).toEqual(['failed', 'web:1']);
  expect(await deploy('once:2', 'web:2')).toEqual(['succeeded', 'web:2']);
});

describe('the origin of a revision', () => {
  const commit = (digit) => ({ id: digit.repeat(40), subject: `Change ${digit}`, dirty: false });

  it('is stored as short plain lines, without a login that a user claims', async () => {
    const { deploy, revisions } = cluster();
    const origin = { commit: { ...commit('a'), subject: 'x'.repeat(999) }, message: 'a\n\u001b\u202eb', login: 'root' };
    await deploy([web('web:1')], { origin, user: 'ci' });
    expect((await revisions())[0].origin).toEqual({
      commit: { ...commit('a'), subject: `${'x'.repeat(99)}…` },
      message: 'a b',
    });
  });

  it('of a rollback has its own login and the commit that it returns to', async () => {
    const { deploy, rollBack, revisions } = cluster();
    await deploy([web('web:1')], { origin: { commit: commit('a'), message: 'first', login: 'root' } });
    await deploy([web('web:2')], { origin: { commit: commit('b') } });
    await rollBack({ origin: { commit: commit('c'), login: 'deploy' } });
    expect((await revisions())[0].origin).toEqual({ commit: commit('a'), login: 'deploy' });
  });

  it.each([true, false])('is in the problems of a failed release (rollback: %s)', async (rollbackOnFailure) => {
    const { deploy, fails, store, clock } = cluster();
    await deploy([web('web:1')], { origin: { commit: commit('a') } });
    const origin = { commit: commit('b'), message: 'urgent', login: 'deploy' };
    await expect(deploy([web('web:2')], { origin, rollbackOnFailure, wait: fails })).rejects.toThrow();
    const known = [{ stack: 'shop', reason: 'exit 1' }];
    const [{ reason }] = [...stackProblems(store.view, known, clock.nowMs), ...withFailedReleases(store.view, known)];
    expect(reason).toContain('Revision 2 failed. It came from local (deploy), commit bbbbbbb Change b, "urgent".');
    expect(reason.includes('The rollback is to commit aaaaaaa Change a.')).toBe(rollbackOnFailure);
  });
});
