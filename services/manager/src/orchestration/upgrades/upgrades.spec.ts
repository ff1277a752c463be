import { UPGRADE_LABELS } from '@skep/objects';
import { aNode } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aCall, OPEN_GUARD } from '../../../testing/control-fixture.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { digestOf, UpgradeWorld } from '../../../testing/upgrade-world.ts';
import { adoptBackup, SKIPPED_INDEXES } from '../../cluster/recovery/lone-cluster.ts';
import { upgradeProblems } from '../../monitoring/problems/upgrade-problems.ts';
import { UpgradeSchedules } from './upgrade-schedules.ts';

const PLAIN = { web: { image: 'app:1' }, cache: { image: 'redis:7' } };
const MIGRATING = {
  zmigrate: { image: 'app:1' },
  web: { image: 'app:1', depends_on: { zmigrate: { condition: 'service_completed_successfully' } } },
};
const WITH_DATA = { db: { image: 'pg:17', volumes: ['data:/data'] }, web: { image: 'app:1' } };
const EAGER = { update_config: { failure_action: 'rollback' } };

async function aWorld(services, registry = {}) {
  const world = new UpgradeWorld();
  await world.releasePinned(services);
  Object.assign(world.registry, registry);
  return world;
}

const problemsOf = ({ store, fixture }, laterMs = 0) => upgradeProblems(store.view, fixture.clock.nowMs + laterMs);
const DAYS_MS = 3 * 24 * 3_600_000;

describe('an upgrade', () => {
  it.each([Infinity, 1, 2, 3])('is one release, with a change of leader after every %d steps', async (losesEach) => {
    const world = await aWorld({ ...MIGRATING, cache: PLAIN.cache }, { 'app:1': '2' });
    world.started = [];
    await world.begin();
    expect(await world.finish(losesEach)).toMatchObject({ outcome: 'succeeded', revision: 2 });
    expect(world.builds()).toEqual({ web: '2', zmigrate: '2', cache: '1' });
    expect(world.started.map(({ serviceName }) => serviceName)).toEqual(['shop_zmigrate', 'shop_web']);
    expect(world.revisions[0]).toMatchObject({ state: 'succeeded', origin: { message: 'upgrade of app:1' } });
    const { file } = await world.api.Stacks.getRevisionFile({ stack: 'shop', number: 2 }, aCall());
    expect(file).toContain('zmigrate');
    expect(await world.begin()).toEqual({ warnings: [] });
  });

  it.each([Infinity, 1, 2, 3])('is rolled back and not tried again, losing a leader every %d steps', async (each) => {
    const world = await aWorld(PLAIN, { 'app:1': 'bad', 'redis:7': '2' });
    await world.begin();
    expect(await world.finish(each)).toMatchObject({ outcome: 'rolled-back' });
    expect(world.builds()).toEqual({ web: '1', cache: '1' });
    expect(world.revisions.map(({ state }) => state)).toEqual(['succeeded', 'failed', 'succeeded']);
    expect([problemsOf(world).length, problemsOf(world, DAYS_MS).length]).toEqual([1, 0]);
    expect(await world.begin()).toEqual({ warnings: Array(2).fill(expect.stringContaining('was rolled back')) });

    await world.upgrade({ services: ['cache'] });
    world.registry['app:1'] = '3';
    await world.upgrade();
    expect([world.builds(), problemsOf(world)]).toEqual([{ web: '3', cache: '2' }, []]);
  });

  it.each([
    ['a migration', MIGRATING, { 'app:1': 'bad' }],
    ['a service with a pinned volume', WITH_DATA, { 'app:1': '2', 'pg:17': 'bad' }],
    [
      'a service beside one',
      { ...WITH_DATA, db: { image: `pg:17@${digestOf('2')}`, volumes: ['data:/data'] } },
      { 'app:1': 'bad', 'pg:17': '2' },
    ],
    ['one that asks for rollbacks', { db: { ...WITH_DATA.db, deploy: EAGER } }, { 'pg:17': 'bad' }],
  ])('stops once %s has run the new image, and blocks the next', async (_, services, registry) => {
    const world = await aWorld(services, registry);
    const { outcome, summary } = await world.upgrade({ withoutBackup: true });
    expect([outcome, summary]).toEqual(['stopped', expect.stringContaining('may have changed the data')]);
    expect(Object.values(world.builds())).not.toContain('1');
    expect(problemsOf(world, DAYS_MS)).toMatchObject([{ severity: 'error' }]);
    await expect(world.begin({ withoutBackup: true })).rejects.toThrow('Only a stack that works is upgraded');
    Object.assign(world.registry, { 'app:1': '3', 'pg:17': '3' });
    await expect(world.begin({ withoutBackup: true })).rejects.toThrow('Only a stack that works is upgraded');
  });

  it('rolls back a service without data that asks for rollbacks', async () => {
    const world = await aWorld({ web: { ...PLAIN.web, deploy: EAGER } }, { 'app:1': 'bad' });
    expect(await world.upgrade()).toMatchObject({ outcome: 'rolled-back' });
    expect(world.builds()).toEqual({ web: '1' });
  });

  it.each(['rollback', 'restore'])('takes the declared %s only with what that needs', async (wayBack) => {
    const world = new UpgradeWorld();
    await world.releasePinned(WITH_DATA, { top: { 'x-release': { on_failure: wayBack } } });
    world.registry['app:1'] = 'bad';
    await expect(world.begin()).rejects.toThrow(/has data, and cannot be backed up.*--no-backup/);
    const { outcome } = await world.upgrade({ withoutBackup: true });
    expect(outcome).toBe(wayBack === 'rollback' ? 'rolled-back' : 'stopped');
  });

  it('moves the services of a named tag together, and leaves out what the file says', async () => {
    const left = { image: 'app:1', 'x-upgrade': false };
    const pinned = { image: `redis:7@${digestOf('1')}` };
    const services = { ...MIGRATING, left, pinned, other: { image: 'pg:17' } };
    const world = await aWorld(services, { 'app:1': '2', 'redis:7': '2', 'pg:17': '2' });
    await world.upgrade({ services: ['web'] });
    expect(world.builds()).toEqual({ web: '2', zmigrate: '2', left: '1', pinned: '1', other: '1' });
    await world.upgrade();
    expect(world.builds()).toMatchObject({ left: '1', pinned: '1', other: '2' });
    await world.upgrade({ services: ['shop_left'] });
    expect(world.builds()).toMatchObject({ left: '2' });
    await expect(world.begin({ services: ['pinned'] })).rejects.toThrow('named by its digest');
    await expect(world.begin({ services: ['wbe'] })).rejects.toThrow('has no service "wbe"');
  });

  it('never takes a silent registry for an up-to-date stack', async () => {
    const world = await aWorld(PLAIN, { 'app:1': { error: 'no route to host' } });
    await expect(world.begin()).rejects.toThrow(/It is unknown whether[^]*no route to host/);
    world.registry['redis:7'] = '2';
    expect(await world.begin()).toMatchObject({ warnings: [expect.stringContaining('no route to host')] });
  });

  it('changes nothing in a plan, and installs only what that has shown', async () => {
    const world = await aWorld(PLAIN, { 'app:1': '2' });
    const { upgrade } = await world.begin({ validateOnly: true });
    world.registry['app:1'] = '3';
    const plannedImages = upgrade.changes.map(({ after }) => after);
    await expect(world.begin({ plannedImages })).rejects.toThrow('have changed since that plan');
    expect(world.latest).toBeUndefined();
  });

  it('leaves no revision if an image cannot be fetched, or its service is removed meanwhile', async () => {
    const world = await aWorld(PLAIN, { 'app:1': '2' });
    world.fetchImage = async () => 'The disk is full.';
    expect(await world.upgrade()).toMatchObject({ outcome: 'not-started', summary: 'The disk is full.' });
    await world.begin();
    await world.control.removeService({ reference: 'shop_web' });
    const summary = expect.stringContaining('changed or removed meanwhile');
    expect(await world.finish()).toMatchObject({ outcome: 'not-started', summary });
    expect(world.revisions).toHaveLength(1);
  });

  it('does not call a service up to date whose tasks run the image from before a failed release', async () => {
    const world = await aWorld(MIGRATING, { 'app:1': '2' });
    const nextState = world.nextState.bind(world);
    world.nextState = (task) => (nextState(task) === 'complete' ? 'failed' : nextState(task));
    await world.upgrade();
    const { updates } = await world.api.Upgrades.listImageUpdates({ stack: '' }, aCall());
    expect(updates).toMatchObject([{ service: 'shop_web', note: expect.stringContaining('older image') }]);
  });

  it('stops, and names the way back, if somebody removes a service meanwhile', async () => {
    const world = await aWorld(PLAIN, { 'app:1': '2' });
    await world.begin();
    await world.pass(2);
    await world.control.removeService({ reference: 'shop_web' });
    const summary = expect.stringMatching(/was superseded.*stack rollback shop/);
    expect([await world.finish(), world.builds()]).toMatchObject([{ outcome: 'stopped', summary }, { cache: '1' }]);
  });

  it('makes deploys wait until it has ended, and refuses other upgrades and scaling', async () => {
    const world = await aWorld(PLAIN, { 'app:1': '2' });
    await world.begin();
    const refusal = 'An upgrade of stack "shop" is in progress';
    for (const state of ['applying', 'applying', 'converging']) {
      const { id: serviceId, meta, spec } = world.service('shop_web');
      const begun = await world.client('Stacks').beginDeploy({ stack: 'shop', token: 'deploy', timeoutMs: 0 });
      expect(begun).toMatchObject({ busyWith: { number: 2, state }, operation: { kind: 'upgrade' } });
      await expect(world.begin()).rejects.toThrow(refusal);
      await expect(world.control.updateService({ serviceId, ...meta, spec })).rejects.toThrow(refusal);
      await world.pass(1);
    }
    expect(await world.finish()).toMatchObject({ outcome: 'succeeded' });
  });

  it("does not go on in a cluster that is restored from a backup of the managers' state", async () => {
    const world = await aWorld(PLAIN, { 'app:1': '2' });
    await world.begin();
    adoptBackup(world.store.view, { node: aNode({ id: 'new' }), index: SKIPPED_INDEXES, atMs: 1, savedAtMs: 1 });
    expect(world.latest).toBeUndefined();
  });

  it("needs the caller's right to change each service", async () => {
    const world = await aWorld({ web: { image: 'app:1', cap_add: ['SYS_ADMIN'] } }, { 'app:1': '2' });
    const guard = { ...OPEN_GUARD, principalOf: () => ({ name: 'ann', role: 'operator', stacks: [] }) };
    await expect(world.begin({}, world.apiWith({ guard }))).rejects.toMatchObject({ code: 'permission-denied' });
  });
});

describe('a schedule', () => {
  const scheduled = (image) => ({ image, deploy: { labels: { [UPGRADE_LABELS.cron]: '0 * * * *' } } });

  function schedulesOf(world) {
    const { store, logger, api, dependencies } = world;
    const parts = { ...dependencies, store, logger, failures: NO_FAILURES, upgradeStack: api.Upgrades.upgradeStack };
    return async (minutes = 0) => {
      world.fixture.clock.nowMs += minutes * 60_000;
      await new UpgradeSchedules(parts).runJob('', new AbortController().signal);
    };
  }

  it('upgrades one stack at a time, and only the services that have it', async () => {
    const world = await aWorld({ web: scheduled('app:1'), byHand: { image: 'app:1' } }, { 'app:1': '2' });
    await world.releasePinned({ web: scheduled('app:1') }, { stack: 'blog' });
    const look = schedulesOf(world);
    await look();
    expect(world.latest).toBeUndefined();
    await look(60);
    expect(world.store.view.get('upgrade', 'blog').running).toBeUndefined();
    expect(await world.finish()).toMatchObject({ user: 'schedule', changes: [{ service: 'shop_web' }] });
    await look();
    expect(world.store.view.get('upgrade', 'blog').running).toMatchObject({ phase: 'preparing' });
  });

  it('does not hide the advice of an upgrade that has stopped', async () => {
    const world = await aWorld(
      { ...MIGRATING, zmigrate: scheduled('app:1'), web: { ...MIGRATING.web, ...scheduled('app:1') } },
      { 'app:1': 'bad' },
    );
    const look = schedulesOf(world);
    for (const minutes of [0, 60]) await look(minutes);
    await world.finish();
    world.registry['app:1'] = '3';
    await look(60);
    expect(problemsOf(world)).toMatchObject([{ severity: 'error', reason: expect.stringContaining('stack rollback') }]);
  });

  it('is silent when nothing is new, and reports a refusal once for each time', async () => {
    const world = await aWorld({ web: scheduled('app:1') });
    const look = schedulesOf(world);
    for (const minutes of [0, 60]) await look(minutes);
    expect(problemsOf(world)).toEqual([]);
    world.registry['app:1'] = { error: 'unauthorized' };
    const ids = [];
    for (const minutes of [60, 0, 60]) ids.push(await look(minutes).then(() => problemsOf(world)[0].id));
    expect([ids[0] === ids[1], ids[1] === ids[2]]).toEqual([true, false]);
    expect(problemsOf(world)).toMatchObject([
      { title: 'The upgrade of shop could not start', reason: expect.stringContaining('unauthorized') },
    ]);
  });
});
