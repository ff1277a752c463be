import { randomBytes } from 'node:crypto';
import { UPGRADE_LABELS } from '@skep/objects';
import { anId } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { describe, expect, it, onTestFinished } from 'vitest';
import { aCall } from '../../../testing/control-fixture.ts';
import { submit } from '../../../testing/deploy-world.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { StackWorld } from '../../../testing/stack-world.ts';
import { digestOf, UpgradeWorld } from '../../../testing/upgrade-world.ts';
import { routeWarnings } from '../../api/operator/routes/route-draft.ts';
import { computeActivities } from '../../monitoring/problems/activities.ts';
import { upgradeProblems } from '../../monitoring/problems/upgrade-problems.ts';
import { withEndedOperation } from '../../volumes/local-volumes/operations/operation-records.ts';
import { RevisionReleases } from '../revisions/stack-releases.ts';

const plain = (image, more = {}) => ({ web: { image }, ...more });
const withData = (image, more = {}) => ({
  db: { image: 'pg:17', volumes: ['data:/data'] },
  web: { image, 'x-routes': ['shop.test:80,tls=off'], ...more },
});
const declaring = (wayBack) => ({ top: { 'x-release': { on_failure: wayBack } } });
const AWAITS = { depends_on: { migrate: { condition: 'service_completed_successfully' } } };
const migrating = (image) => ({ migrate: { image }, web: { image: 'web', ...AWAITS } });

/** The test plays the part of the backups and restores that the leader starts. */
class Shop extends UpgradeWorld {
  stacks = this.client('Stacks');
  restores = [];

  static async running(services, options) {
    const shop = new Shop();
    const cluster = shop.store.view.cluster();
    const backups = { repository: 's3:host/bucket', passwordSecretId: anId('password'), credentialsSecretId: '' };
    shop.store.seed({ action: 'update', kind: 'cluster', object: { ...cluster, backups } });
    await shop.releasePinned(services, options);
    if (shop.pin) shop.setPin({ created: true });
    shop.calls.restoreStack = async (request) => {
      shop.restores.push(request.backup);
      throw new RpcError('not-found', 'No such backup.');
    };
    return shop;
  }

  get pin() {
    return this.store.view.get('pin', 'shop_data');
  }

  get isClosed() {
    return this.store.view.get('maintenance', 'shop') !== undefined;
  }

  get images() {
    return this.store.view.list('service').map(({ spec }) => spec.task.container.image.split('@')[0]);
  }

  nextState(task) {
    return (
      StackWorld.prototype.nextState.call(this, task) ??
      (task.spec.restart?.condition === 'none' ? undefined : super.nextState(task))
    );
  }

  setPin(fields) {
    this.store.seed({ action: 'update', kind: 'pin', object: { ...this.pin, ...fields } });
  }

  /** Submits a deploy that takes a backup first, and lets that start. */
  async submit(services, options = {}) {
    await submit(this.client('Control'), this.request(services, options), { stacks: this.stacks, ...options });
    await this.pass(2);
  }

  /** The backup has copied what it can while the site is open. */
  async reachClosing() {
    const closed = new RevisionReleases({ ...this.fixture, logger: this.logger }).close(
      this.pin.operation.stack,
      aCall().signal,
    );
    await this.pass(2);
    await closed;
  }

  async endPart(state, seconds = 2) {
    const operation = { ...this.pin.operation, parameters: { ...this.pin.operation.parameters, backup: 'b1' } };
    const result = { state, error: state === 'failed' ? 'No space.' : '', needsCleanup: false };
    this.store.seed({
      action: 'update',
      kind: 'pin',
      object: withEndedOperation({ ...this.pin, operation }, result, 1),
    });
    await this.pass(seconds);
  }

  async cancel(seconds = 2) {
    await this.stacks.cancelOperation({ stack: 'shop' });
    await this.pass(seconds);
  }
}

describe('a deploy', () => {
  it('ends without a trace if its client goes silent, and not while that calls, however the clock steps', async () => {
    const shop = await Shop.running(plain('web:1'));
    const deploy = { stack: 'shop', token: 't' };
    await shop.stacks.beginDeploy({ ...deploy, timeoutMs: 0, rollbackOnFailure: true });
    const { clock } = shop.fixture;
    for (const stepMs of [59_000, -59_000]) {
      shop.controllerClock = { monotonicMs: () => clock.nowMs, wallTimeMs: () => clock.nowMs + stepMs };
      await shop.pass(28);
      await shop.stacks.advanceDeploy({ ...deploy, step: 'renew' });
    }
    await shop.pass(32);
    expect([shop.operation.outcome, shop.revisions.length]).toEqual(['not-started', 1]);
    await expect(shop.stacks.advanceDeploy({ ...deploy, step: 'renew' })).rejects.toMatchObject({ code: 'aborted' });
  });

  it('whose client writes the services itself is judged, and goes back', async () => {
    const shop = await Shop.running(plain('web:1'));
    const deploy = { stack: 'shop', token: 't' };
    await shop.stacks.beginDeploy({ ...deploy, timeoutMs: 20_000, rollbackOnFailure: true });
    const { id: serviceId, meta } = shop.service('shop_web');
    await shop.control.updateService({ serviceId, ...meta, spec: shop.request(plain('bad')).desired.services[0].spec });
    await shop.stacks.advanceDeploy({ ...deploy, step: 'applied', file: '' });
    expect([(await shop.finish()).outcome, shop.images]).toEqual(['rolled-back', ['web:1']]);
  });

  it.each([Infinity, 2, 3])('is written whole, with a change of leader after every %d steps', async (losesEach) => {
    const shop = await Shop.running({ ...migrating('once:1'), old: { image: 'old' } });
    shop.outcome = 'failed';
    shop.started = [];
    const services = { ...migrating('once:2'), added: { image: 'added' } };
    const { controller } = shop;
    shop.controller = { watchOf: () => ({ runner: { advance: () => shop.fixture.clock.pass(10_000) } }) };
    await submit(shop.client('Control'), shop.request(services, { prune: true }), { stacks: shop.stacks });
    shop.controller = controller;
    const { writes, outcome } = await shop.finish(losesEach);
    expect([outcome, writes]).toMatchObject([
      'stopped',
      { created: ['shop_added'], updated: ['shop_migrate', 'shop_web'], retiring: ['shop_old'] },
    ]);
    expect(shop.started.filter(({ serviceName }) => serviceName === 'shop_migrate')).toHaveLength(1);
  });

  it("has only its user's rights, and is audited under that name", async () => {
    const shop = await Shop.running(plain('web:1'));
    const spec = { annotations: { name: 'ci', labels: {} }, role: 'operator', stacks: ['shop'] };
    shop.store.seed({ action: 'create', kind: 'user', object: { id: 'ci', spec, certificateFingerprint: '' } });
    const as = aCall({ caller: { kind: 'user', userId: 'ci', fingerprint: '', address: 'a:1' } });
    const submitUnchecked = async (token, services, stack = 'shop') => {
      const changes = shop.request(services, { stack }).desired.services;
      await shop.api.Stacks.beginDeploy({ stack: 'shop', token, timeoutMs: 0, rollbackOnFailure: false }, as);
      const request = { stack: 'shop', token, changes, removals: [], command: '', file: '' };
      return (await shop.api.Stacks.submitDeploy(request, as)).operation;
    };
    const denied = await submitUnchecked('a', { web: { image: 'web:2', cap_add: ['SYS_ADMIN'] } });
    expect([denied.outcome, denied.error, shop.images]).toEqual([
      'not-started',
      expect.stringContaining('admin'),
      ['web:1'],
    ]);
    await expect(submitUnchecked('b', plain('web:2'), 'blog')).rejects.toThrow('not in stack "shop"');
    expect(await submitUnchecked('b', plain('web:2'))).toMatchObject({ user: 'ci', writes: { updated: ['shop_web'] } });
    expect(JSON.stringify(shop.store.view.list('audit').at(-1))).toMatch(/"ci".*updateService|updateService.*"ci"/);
  });

  it('is refused before it changes a service if its services are too large to store', async () => {
    const shop = await Shop.running(plain('web:1'));
    const large = () => ({ image: 'a', environment: { KEY: randomBytes(45_000).toString('base64') } });
    const services = Object.fromEntries(Array.from({ length: 20 }, (_, at) => [`s${at}`, large()]));
    await expect(shop.release(services)).rejects.toThrow('exceed 1 MiB');
    expect([shop.images, shop.operation.phase]).toEqual([['web:1'], 'ended']);
  });

  it('waits for one that is followed, follows its own, and takes over from one that is not', async () => {
    const shop = await Shop.running(plain('web:1'));
    const deploy = (image, more) =>
      submit(shop.client('Control'), shop.request(plain(image)), { stacks: shop.stacks, ...more });
    const first = await deploy('web:2', { isAwaited: true });
    const onBusy = () => Promise.reject(new Error('busy'));
    await expect(deploy('web:3', { sleep: onBusy })).rejects.toThrow('busy');
    await first.detach();
    expect(await deploy('web:2')).toMatchObject({ isRepeated: true, operation: { id: first.operation.id } });
    expect(await deploy('web:3')).toMatchObject({ isRepeated: false, operation: { revision: 3 } });
    const { operation } = await shop.stacks.getOperation({ stack: 'shop', id: first.operation.id });
    expect(operation).toMatchObject({ outcome: 'stopped', summary: expect.stringContaining('superseded') });
  });

  it.each([
    ['rollback', withData, 'rolled-back'],
    ['restore', plain, 'rolled-back'],
  ])('from the dashboard takes the declared %s', async (wayBack, file, outcome) => {
    const shop = await Shop.running(file('web:1'));
    const top = { volumes: { data: {} }, ...declaring(wayBack).top };
    await shop.deployFromDashboard(JSON.stringify({ services: file('bad'), ...top }));
    expect([(await shop.finish()).outcome, shop.images.at(-1)]).toEqual([outcome, 'web:1']);
  });

  it('names both ways back after a failure, and only the one with data after a rollback', async () => {
    const shop = await Shop.running(withData('web:1'));
    const summaryAfter = async (image, onFailure) => {
      await shop.submit(withData(image), { takesBackup: true, onFailure });
      await shop.endPart('succeeded');
      return (await shop.finish()).summary;
    };
    expect(await summaryAfter('bad:1', 'rollback')).toMatch(/^Stack shop was rolled back.*b1.*--with-data shop"\.$/);
    expect(await summaryAfter('bad:2')).toMatch(/"swarmctl stack rollback shop".*b1.*--with-data shop"\.$/);
  });
});

describe('a release that restores on failure', () => {
  async function backingUp(image = 'web:2') {
    const shop = await Shop.running(withData('web:1'));
    await shop.submit(withData(image), declaring('restore'));
    return shop;
  }

  it('gives no advice on the maintenance that it ends itself', async () => {
    const shop = await backingUp();
    await shop.reachClosing();
    expect(routeWarnings(shop.store.view, shop.service('shop_web').spec).join()).not.toContain('maintenance off');
  });

  it('stops what a backup would pause, and closes the routes only after its first pass', async () => {
    const shop = await backingUp();
    shop.progress.report(shop.pin.operation.id, { awaited: 'a lock' });
    await shop.pass(300);
    expect([shop.isClosed, shop.pin.operation.parameters.method]).toEqual([false, 'stop']);
    expect(computeActivities(shop.store.view, [], shop.fixture.clock.nowMs)).toMatchObject([
      { operation: 'deploy', reason: 'backing up; waiting for a lock' },
    ]);
    shop.progress.forget(shop.pin.operation.id);
    await shop.reachClosing();
    await shop.endPart('succeeded');
    expect([shop.isClosed, shop.operation.phase]).toEqual([true, 'releasing']);
    expect([(await shop.finish()).outcome, shop.isClosed]).toEqual(['succeeded', false]);
  });

  it('refuses to open the routes, and whatever else a restore would undo', async () => {
    const shop = await backingUp();
    await shop.reachClosing();
    await shop.endPart('succeeded');
    const { id: serviceId, meta, spec } = shop.service('shop_web');
    await expect(shop.stacks.setMaintenance({ stack: 'shop' })).rejects.toThrow('swarmctl stack cancel shop');
    await expect(shop.control.updateService({ serviceId, ...meta, spec })).rejects.toThrow(
      'swarmctl stack cancel shop',
    );
    expect(await shop.stacks.rollBackStack({ stack: 'shop' })).toMatchObject({ busyWith: { number: 2 } });
  });

  it.each([
    ['is cancelled', (shop) => shop.cancel(), 'cancelled by local', 0],
    [
      'only waits',
      (shop) => (shop.progress.report(shop.pin.operation.id, { awaited: 'a lock' }), shop.pass(33)),
      'a lock',
      1,
    ],
    ['takes an hour', (shop) => (shop.fixture.clock.pass(3_600_000), shop.pass(3)), 'an hour', 1],
  ])('opens the routes and changes nothing if its backup %s', async (_, disturb, reason, problemCount) => {
    const shop = await backingUp();
    await shop.reachClosing();
    await disturb(shop);
    expect([shop.pin.operation.cancelRequested, shop.isClosed]).toEqual([true, true]);
    await shop.endPart('cancelled');
    expect(shop.operation).toMatchObject({ outcome: 'not-started', summary: expect.stringContaining(reason) });
    expect([shop.isClosed, shop.images.at(-1), shop.revisions.length]).toEqual([false, 'web:1', 1]);
    expect(upgradeProblems(shop.store.view, shop.fixture.clock.nowMs)).toHaveLength(problemCount);
  });

  it('opens the routes after an hour of its release, and then restores nothing', async () => {
    const shop = await Shop.running(withData('web:1'));
    shop.outcome = 'running';
    await shop.submit({ migrate: { image: 'once' }, ...withData('web:1', AWAITS) }, declaring('restore'));
    await shop.reachClosing();
    await shop.endPart('succeeded');
    shop.fixture.clock.pass(3_600_000);
    await shop.pass(2);
    expect([shop.isClosed, shop.operation.phase]).toEqual([false, 'releasing']);
    shop.outcome = 'failed';
    expect([(await shop.finish()).outcome, shop.restores]).toEqual(['stopped', []]);
  });

  it('ends a verification that is in the way of its restore, and stays closed if that fails', async () => {
    const shop = await backingUp('bad');
    await shop.reachClosing();
    const verification = { ...shop.pin.operation, id: 'other', stack: undefined, verifies: true };
    await shop.endPart('succeeded', 1);
    shop.setPin({ operation: verification });
    await shop.pass(60);
    expect([shop.operation.phase, shop.pin.operation.cancelRequested, shop.restores]).toEqual(['restoring', true, []]);
    await shop.endPart('cancelled');
    expect(shop.operation).toMatchObject({
      outcome: 'stopped',
      summary: expect.stringMatching(/--with-data.*maintenance off/),
    });
    expect([shop.restores, shop.isClosed, shop.revisions[0].error]).toEqual([
      ['b1'],
      true,
      expect.stringContaining('No such'),
    ]);
    await shop.stacks.setMaintenance({ stack: 'shop' });
  });

  it.each([
    [{}, {}, 'restore'],
    [{ ports: ['8080:80'] }, {}, undefined],
    [{ ports: ['8080:80'] }, { [UPGRADE_LABELS.restoresOnFailure]: 'true' }, 'restore'],
    [{}, { [UPGRADE_LABELS.restoresOnFailure]: 'false' }, undefined],
    [{}, { [UPGRADE_LABELS.onFailure]: 'rollback' }, 'rollback'],
  ])('is what a scheduled upgrade of %j with %j becomes: %s', async (web, labels, onFailure) => {
    const deploy = { labels: { [UPGRADE_LABELS.cron]: '@daily', ...labels } };
    const shop = await Shop.running(withData('app:1', { ...web, deploy }));
    shop.registry['app:1'] = '2';
    await shop.begin({}, shop.api, aCall({ caller: { kind: 'internal' } }));
    expect([shop.operation.takesBackup, shop.operation.onFailure]).toEqual([true, onFailure]);
  });
});

describe('a cancellation', () => {
  it.each([
    ['without data', plain, 'rolled-back', 'web:1'],
    ['of a new image beside data', withData, 'stopped', 'web:2'],
  ])('of a release %s leaves it %s', async (_, file, outcome, image) => {
    const shop = await Shop.running(file('web:1'));
    await shop.release(file('web:2'), { seconds: 2 });
    await shop.cancel();
    expect([await shop.finish(), shop.images.at(-1)]).toMatchObject([
      { outcome, error: 'It was cancelled by local.' },
      image,
    ]);
  });

  it('takes back a change of settings beside data', async () => {
    const shop = await Shop.running(withData('web:1'));
    await shop.releasePinned(withData('web:1', { environment: { TYPO: '1' } }), { seconds: 2 });
    await shop.cancel();
    expect(await shop.finish()).toMatchObject({ outcome: 'rolled-back' });
  });

  it('ends a rollback that waits for a migration, which keeps running', async () => {
    const shop = await Shop.running(migrating('once:1'));
    shop.outcome = 'running';
    await shop.release({ ...migrating('once:2'), added: { image: 'bad' } }, { rollbackOnFailure: true, seconds: 900 });
    expect(shop.operation).toMatchObject({ phase: 'rolling-back', awaited: expect.stringContaining('shop_migrate') });
    await shop.cancel();
    expect([shop.operation.outcome, shop.status('shop_migrate').runningTasks]).toEqual(['stopped', 1]);
  });

  it("refuses the submission of a deploy's client", async () => {
    const shop = await Shop.running(plain('web:1'));
    const request = { ...shop.request(plain('web:2')), prepare: () => shop.cancel(0) };
    await expect(submit(shop.client('Control'), request, { stacks: shop.stacks })).rejects.toThrow('was cancelled');
    expect([(await shop.finish()).outcome, shop.images]).toEqual(['not-started', ['web:1']]);
    await expect(shop.cancel()).rejects.toThrow('has no deploy, rollback, upgrade or restore in progress');
  });

  it('does not wait for a pull', async () => {
    const shop = await Shop.running(plain('app:1'));
    const [stop, pulling, ended] = [new AbortController(), Promise.withResolvers(), Promise.withResolvers()];
    shop.fetchImage = (_, signal) =>
      new Promise((resolve) => (pulling.resolve(), signal.addEventListener('abort', resolve)));
    const running = shop.newLeader({ failures: NO_FAILURES }).run(stop.signal);
    onTestFinished(() => (stop.abort(), running));
    shop.registry['app:1'] = '2';
    await shop.begin();
    await pulling.promise;
    shop.store.subscribe(() => shop.operation.outcome && ended.resolve(shop.operation.outcome));
    await shop.cancel(0);
    expect(await ended.promise).toBe('not-started');
  });
});

describe('what release 0.5.0 has stored', () => {
  const change = {
    service: 'shop_web',
    before: `app:1@${digestOf('1')}`,
    after: `app:1@${digestOf('bad')}`,
    platforms: [],
  };
  const upgrade = {
    id: 'u',
    user: 'ann',
    changes: [change],
    timeoutMs: 20_000,
    startedAtMs: 1,
    summary: '',
    error: '',
  };
  const store = (shop, latest) => {
    const { meta } = shop.store.view.get('upgrade', 'shop');
    shop.store.seed({ action: 'update', kind: 'upgrade', object: { id: 'shop', meta, ...(latest && { latest }) } });
  };
  const begin = (shop) =>
    shop.stacks.beginDeploy({ stack: 'shop', token: 'u', timeoutMs: 20_000, rollbackOnFailure: false });

  it('ends an upgrade that was fetching', async () => {
    const shop = await Shop.running(plain('app:1'));
    store(shop, { ...upgrade, phase: 'fetching' });
    expect([(await shop.finish()).outcome, shop.builds()]).toEqual(['not-started', { web: '1' }]);
  });

  it('continues an upgrade that was releasing', async () => {
    const shop = await Shop.running(plain('app:1'));
    await begin(shop);
    store(shop, { ...upgrade, phase: 'releasing', revision: 2 });
    expect([(await shop.finish()).outcome, shop.builds()]).toEqual(['rolled-back', { web: '1' }]);
    expect(await shop.client('Upgrades').getUpgrade({ stack: 'shop' })).toMatchObject({
      upgrade: { id: 'u', phase: 'ended' },
    });
  });

  it('restores nothing for an upgrade whose routes somebody has opened', async () => {
    const shop = await Shop.running(withData('app:1'));
    await begin(shop);
    store(shop, {
      ...upgrade,
      phase: 'releasing',
      revision: 2,
      restoresOnFailure: true,
      ownsMaintenance: true,
      backupId: 'b1',
    });
    expect([(await shop.finish()).outcome, shop.restores]).toEqual(['stopped', []]);
  });

  it('gives an operation to a release that has none', async () => {
    const shop = await Shop.running(plain('web:1'));
    await shop.release(plain('bad'), { rollbackOnFailure: true, seconds: 0 });
    store(shop);
    await shop.pass(1);
    expect([await shop.finish(), shop.images]).toMatchObject([{ kind: 'deploy', outcome: 'rolled-back' }, ['web:1']]);
  });
});
