// Deploys and rollbacks beside data: one server for a volume, and policies that belong to their volumes.
import { computeChangeDenial } from '@skep/access';
import { formerVersions } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { planStack } from '@skep/deploy';
import { aCall } from '../../../../testing/control-fixture.ts';
import { server, StackWorld } from '../../../../testing/stack-world.ts';
import { backupProblems } from '../../../monitoring/problems/data-problems.ts';
import { policyOf, volumesWithPolicies } from '../../../volumes/backups/policies/volume-policies.ts';

const SHARES = { deploy: { labels: { 'com.skep.share-volumes': 'true' } } };
const scheduled = (schedule, more = {}) => ({ data: { 'x-backup': { schedule, ...more } } });

async function worldWith(services, options) {
  const world = new StackWorld();
  await world.release(services, options);
  return world;
}

describe('a new writer of a pinned volume', () => {
  it('is refused beside a service that has left the file, in a plan too, and nothing changes', async () => {
    const world = await worldWith({ db: server() });
    const refusal = /shop_postgres: .*"shop_data" beside service "shop_db".*--prune/;
    await expect(world.release({ postgres: server('pg:17') })).rejects.toThrow(refusal);
    await expect(world.preview({ postgres: server() })).rejects.toThrow(refusal);
    expect(world.store.view.list('service')).toHaveLength(1);
  });

  it('is refused if it is an existing service that gains the mount', async () => {
    const world = await worldWith({ db: server(), app: server('app', 'data:/data:ro') });
    await expect(world.release({ app: server('app') })).rejects.toThrow('no longer in the file');
  });

  it('replaces a pruned service, and is rolled back, without ever running beside it', async () => {
    const world = await worldWith({ db: server() });
    expect(await world.release({ postgres: server() }, { prune: true })).toEqual([]);
    expect(world.status('shop_postgres').runningTasks).toBe(1);
    expect(await world.rollBack()).toEqual([]);
    expect([world.status('shop_db').runningTasks, world.peak]).toEqual([1, 1]);
  });

  const subpath = (path) => ({ type: 'volume', source: 'data', target: '/data', volume: { subpath: path } });
  it.each([
    ['in one file', { db: server() }, { db: server(), twin: server() }, {}],
    ['if it only reads', { db: server() }, { report: server('pg:16', 'data:/data:ro') }, {}],
    ['with the label', { db: server() }, { tool: server('tool', 'data:/data', SHARES) }, { external: true }],
    ['if each node has a copy', { db: server() }, { twin: server() }, { 'x-pin': false }],
    ['in another directory', { db: server('pg', subpath('a')) }, { twin: server('pg', subpath('ab')) }, {}],
  ])('is free %s', async (_, first, second, data) => {
    const world = await worldWith(first, { data });
    expect(await world.release(second, { data })).toEqual([]);
  });

  it('runs beside a service without replicas', async () => {
    const world = await worldWith({ db: server('pg:16', 'data:/data', { scale: 0 }) });
    await world.release({ postgres: server() });
    expect(world.status('shop_postgres').runningTasks).toBe(1);
  });

  it.each([{}, { external: true }])("is refused beside another stack's service, with %j", async (more) => {
    const world = await worldWith({ db: server() });
    const options = { stack: 'copy', data: { name: 'shop_data', ...more } };
    await expect(world.release({ tool: server('tool') }, options)).rejects.toThrow(
      /"shop_db", which is not in this stack.*share-volumes=true/,
    );
  });

  it.each([undefined, 'shop_db'])('waits in a rollback of %s, if another stack has taken over', async (service) => {
    const world = await worldWith({ db: server() });
    await world.release({ db: server('pg:16', 'other:/data') });
    await world.release({ db: server() }, { stack: 'copy', data: { name: 'shop_data' } });
    const count = world.started.length;
    await world.rollBack(service);
    expect([world.started.length, world.status('shop_db').runningTasks]).toEqual([count, 1]);
  });

  it('does not keep writers that already share from being deployed', async () => {
    const world = await worldWith({ db: server(), twin: server() });
    expect(await world.release({ twin: server('pg:17') })).toEqual([]);
  });
});

describe('a backup policy', () => {
  it.each([[undefined], ['shop_db']])('stays in a rollback of %s, which says so', async (service) => {
    for (const [first, second, kept] of [
      [{}, scheduled('@daily'), 'shop_db @daily'],
      [scheduled('@weekly'), scheduled('@daily'), 'shop_db @daily'],
      [scheduled('@weekly'), {}, undefined],
    ]) {
      const world = await worldWith({ db: server() }, first);
      await world.release({ db: server('pg:17') }, second);
      expect(await world.rollBack(service)).toEqual([expect.stringContaining('"shop_data" is not rolled back')]);
      expect([world.service('shop_db').spec.task.container.image, world.policy()]).toEqual(['pg:16', kept]);
    }
  });

  it('does not stop repeated rollbacks of a service from going further back', async () => {
    const world = await worldWith({ db: server('pg:15') });
    await world.release({ db: server() });
    await world.release({ db: server() }, scheduled('@daily'));
    const imageAfterRollback = () =>
      world.rollBack('shop_db').then(() => world.service('shop_db').spec.task.container.image);
    expect([await imageAfterRollback(), await imageAfterRollback()]).toEqual(['pg:16', 'pg:15']);
  });

  const rollsBack = { deploy: { update_config: { failure_action: 'rollback' } } };
  it.each([
    ['service', rollsBack, false],
    ['stack', {}, true],
  ])('stays in an automatic rollback of the %s', async (_, more, rollbackOnFailure) => {
    const world = await worldWith({ db: server() });
    await world.release(
      { db: server('bad', 'data:/data', more) },
      { ...scheduled('@daily'), rollbackOnFailure, seconds: 60 },
    );
    expect([world.service('shop_db').spec.task.container.image, world.policy()]).toEqual(['pg:16', 'shop_db @daily']);
  });

  it('stays in a rollback across a rename, and passing it on is no news', async () => {
    const world = await worldWith({ db: server() }, scheduled('@weekly'));
    expect(await world.release({ postgres: server() }, { ...scheduled('@daily'), prune: true })).toEqual([]);
    await world.rollBack();
    expect(world.policy()).toBe('shop_db @daily');
  });

  it('passes to another user when its service is rolled back to a version without the volume', async () => {
    for (const image of ['app:2', 'bad']) {
      const world = await worldWith({ app: { image: 'app:1' }, db: server() }, scheduled('@weekly'));
      await world.release(
        { app: server(image, 'data:/data', rollsBack), db: server() },
        { ...scheduled('@daily'), seconds: 40 },
      );
      if (image !== 'bad') await world.rollBack('shop_app');
      expect(world.policy()).toBe('shop_db @daily');
      expect(formerVersions(world.service('shop_db'))[0].spec.backups.items[0].schedule.cron).toBe('@weekly');
    }
  });

  it('is not displaced by a service that a rollback returns to the volume', async () => {
    const world = await worldWith({ app: server('app'), db: server() }, scheduled('@weekly'));
    await world.release({ app: { image: 'app' }, db: server() }, scheduled('@daily'));
    await world.rollBack('shop_app');
    expect([world.policy(), world.service('shop_app').spec.backups]).toEqual(['shop_db @daily', undefined]);
  });

  it('does not carry commands into a version with more privileges', async () => {
    const privileged = { image: 'pg:16', volumes: ['data:/data', '/etc:/host'] };
    const world = await worldWith({ db: privileged }, scheduled('@daily'));
    const before = world.service('shop_db');
    const denialOf = (backup) => {
      const [{ spec }] = world.request({ db: server() }, scheduled('@daily', backup)).desired.services;
      const change = {
        preconditions: [],
        actions: [{ action: 'update', kind: 'service', object: { ...before, spec } }],
      };
      return computeChangeDenial(world.store.view, { name: 'ci', role: 'operator', stacks: [] }, change);
    };
    expect([denialOf({}), denialOf({ check: 'id' })]).toEqual([undefined, expect.stringContaining('earlier version')]);
    await world.release({ postgres: server() }, { ...scheduled('@hourly', { dump: 'id' }), prune: true });
    await world.rollBack();
    expect(world.service('shop_db').spec.backups.items).toMatchObject([
      { schedule: { cron: '@hourly' }, method: 'pause', dumpCommand: [] },
    ]);
  });

  it.each([
    [{}, 'loses its backup schedule "@daily"'],
    [scheduled('@daily', { keep: { last: 1, daily: 9 } }), 'shorter retention (last from 3 to 1, weekly from 4 to 0'],
  ])('that a deploy reduces to %j is reported once, in the plan too', async (options, text) => {
    const world = await worldWith({ db: server() }, scheduled('@daily'));
    expect(await world.preview({ db: server() }, options)).toEqual([expect.stringContaining(text)]);
    expect(await world.release({ db: server() }, options)).toEqual([expect.stringContaining(text)]);
  });

  it('that a prune ends is reported', async () => {
    const world = await worldWith({ db: server() }, scheduled('@daily'));
    expect(await world.release({ web: { image: 'web' } }, { prune: true })).toEqual([
      expect.stringContaining('loses its backup'),
    ]);
  });

  const reader = { report: server('report', 'data:/data:ro') };
  const borrowed = (declaration) => ({
    stack: 'spy',
    data: { name: 'shop_data', 'x-pin': true, ...declaration, ...scheduled('@hourly').data },
  });

  it.each([{}, { external: true }])(
    'cannot be set by another stack that declares the volume as %j',
    async (declaration) => {
      const world = await worldWith({ db: server() });
      await expect(world.release(reader, borrowed(declaration))).rejects.toThrow('belongs to stack "shop"');
    },
  );

  it('that another stack has stored earlier is ignored, and does not block its deploys', async () => {
    const world = await worldWith({ db: server() });
    await world.release(reader, { stack: 'spy', data: { name: 'shop_data', 'x-pin': true } });
    world.force('spy_report', { backups: world.request(reader, borrowed()).desired.services[0].spec.backups });
    expect(await world.release(reader, borrowed())).toEqual([expect.stringContaining('is ignored')]);
    expect(world.policy()).toBeUndefined();
    await world.release({ db: server() }, scheduled('@daily'));
    expect(world.policy()).toBe('shop_db @daily');
  });

  it('of an external volume without a stack is set by the first stack that asks', async () => {
    const data = { name: 'shared', external: true };
    const world = await worldWith({ db: server() }, { data });
    const options = { data: { ...data, ...scheduled('@daily').data } };
    await world.release({ app: server('app', 'data:/data', SHARES) }, { ...options, stack: 'blog' });
    expect(world.policy('shared')).toBe('blog_app @daily');
    await expect(world.release({ db: server() }, options)).rejects.toThrow('has its policy from service "blog_app"');
  });

  it('of a removed stack can be set by the stack that writes to the volume now', async () => {
    const world = await worldWith({ db: server() });
    await world.control.removeService({ reference: 'shop_db' });
    await expect(world.release(reader, borrowed({ external: true }))).rejects.toThrow('belongs to stack "shop"');
    await world.release({ db: server() }, borrowed({ external: true }));
    expect(world.policy()).toBe('spy_db @hourly');
  });
});

describe('the policy of a volume that loses the service that declared it', () => {
  const web = { web: server('web') };
  const both = { app: server('app'), ...web };
  const ended = [expect.stringContaining('loses its backup schedule "@daily"')];

  it('stays in force through a removal and an update, until a file without it is deployed', async () => {
    const world = await worldWith(both, scheduled('@daily'));
    await world.remove('shop_app');
    const { id, meta, spec } = world.service('shop_web');
    await world.control.updateService({ serviceId: id, versionIndex: meta.versionIndex, spec, retry: 'always' });
    await world.release({ cache: server('cache', 'other:/data') });
    expect([world.policy(), ...volumesWithPolicies(world.store.view).keys()]).toEqual(['shop_web @daily', 'shop_data']);
    expect(await world.preview(web, scheduled('@daily'))).toEqual([]);
    expect([await world.preview(web), await world.release(web), world.policy()]).toEqual([ended, ended, undefined]);
  });

  it('keeps its failures, which are problems only while a service mounts the volume', async () => {
    const policy = scheduled('@daily', { verify: '@weekly', check: 'true' });
    const world = await worldWith({ db: server() }, policy);
    const pin = world.store.view.get('pin', 'shop_data');
    const backup = { ...pin.backup, error: 'full', verification: { ...pin.backup.verification, error: 'no rows' } };
    world.store.seed({ action: 'update', kind: 'pin', object: { ...pin, backup } });
    world.store.seed({
      action: 'update',
      kind: 'cluster',
      object: { ...world.store.view.cluster(), backups: { repository: '/backups' } },
    });
    const reasons = () => backupProblems(world.store.view, world.fixture.clock.nowMs).map(({ reason }) => reason);
    await world.remove('shop_db');
    expect(reasons()).toEqual([]);
    await world.release({ sql: server() }, policy);
    expect(reasons()).toEqual([expect.stringContaining('full'), expect.stringContaining('no rows')]);
  });

  it('stays when that service drops the mount, and when it returns', async () => {
    const world = await worldWith(both, scheduled('@daily'));
    const { id, meta, spec } = world.service('shop_app');
    const task = { ...spec.task, container: { ...spec.task.container, mounts: [] } };
    const request = { serviceId: id, versionIndex: meta.versionIndex, spec: { ...spec, task } };
    expect((await world.api.Control.updateService(request, aCall())).warnings).toBeUndefined();
    await world.pass(15);
    expect(world.policy()).toBe('shop_web @daily');
    await world.rollBack('shop_app');
    expect(world.policy()).toMatch('@daily');
  });

  it.each([
    ['prunes it', web],
    ['renames it', { renamed: server('app') }],
    ['takes its mount', { app: { image: 'app' }, ...web }],
    ['takes its mount last', { ...web, app: { image: 'app', depends_on: ['web'] } }],
  ])('follows the file of a deploy that %s', async (_, services) => {
    for (const [options, warnings, policy] of [
      [{}, ended, undefined],
      [scheduled('@daily'), [], expect.stringContaining('@daily')],
    ]) {
      const world = await worldWith(both, scheduled('@daily'));
      expect([await world.release(services, { ...options, prune: true }), world.policy()]).toEqual([warnings, policy]);
    }
  });

  it('rests while its stack is removed, and resumes with a service of that stack from the Docker CLI', async () => {
    const world = await worldWith(both, scheduled('@daily'));
    const { spec } = world.service('shop_web');
    await world.remove('shop_app', 'shop_web');
    await world.release({ tool: server('tool') }, { stack: 'spy', data: { name: 'shop_data', external: true } });
    expect(world.policy()).toBeUndefined();
    await world.control.createService({ spec });
    expect(world.policy()).toBe('shop_web @daily');
  });

  it('has no commands and is a problem, until a rollback restores their service', async () => {
    const commands = { service: 'app', dump: ['hunter2'], restore: ['hunter2'], check: ['hunter2'], verify: '@weekly' };
    const world = await worldWith(both, scheduled('@weekly', commands));
    await world.release(both, scheduled('@daily', commands));
    await world.remove('shop_app');
    const { view } = world.store;
    const titles = () =>
      backupProblems(view, 0)
        .map(({ title }) => title)
        .join();
    expect(JSON.stringify([view.list('pin'), policyOf(view, 'shop_data')])).not.toContain('hunter2');
    expect([policyOf(view, 'shop_data').policy.method, titles()]).toEqual(['pause', expect.stringMatching('commands')]);
    expect(policyOf(view, 'shop_data').policy.verification).toBeUndefined();
    await world.rollBack(undefined, { toNumber: 1 });
    expect(policyOf(view, 'shop_data').policy.verification.schedule.cron).toBe('@weekly');
    expect([world.policy(), policyOf(view, 'shop_data').policy.method]).toEqual(['shop_app @daily', 'dump']);
    expect(titles()).not.toContain('commands');
  });
});

describe('a backup schedule', () => {
  const site = server('web', 'data:/data', { ports: ['80:80'] });
  const twoVolumes = { image: 'app', volumes: ['data:/data', 'other:/other'] };

  it.each([
    ['a site', { app: server('app'), web: site }, {}, ['pauses shop_web,']],
    ['a site, with a stop', { web: site }, { method: 'stop' }, ['stops shop_web,']],
    ["a site's database", { db: server(), web: { ...site, volumes: [], depends_on: ['db'] } }, {}, ['pauses shop_db,']],
    [
      "a volume that is saved with a site's",
      { app: twoVolumes, web: { ...site, volumes: ['other:/o'] } },
      {},
      ['pauses shop_web,'],
    ],
    ['a site, with a live copy', { web: site }, { method: 'live' }, []],
    ['a worker', { app: server('app') }, {}, []],
  ])('for %s has the plan and the deploy say what it interrupts', async (_, services, more, texts) => {
    const world = new StackWorld();
    const warnings = texts.map((text) => expect.stringContaining(text));
    expect(await world.preview(services, scheduled('@daily', more))).toEqual(warnings);
    expect(await world.release(services, scheduled('@daily', more))).toEqual(warnings);
  });

  it('of a new service is in the plan', async () => {
    const world = new StackWorld();
    const { services } = await planStack(world.client('Control'), world.request({ db: server() }, scheduled('@daily')));
    expect(services[0].fileKeys.items).toContainEqual({
      path: 'volumes.data.x-backup.method',
      before: '',
      after: 'pause',
    });
  });
});

describe('another volume at a path', () => {
  const switched = (to, from) => [expect.stringContaining(`volume "shop_${to}" instead of volume "shop_${from}"`)];

  it.each([
    ['db', undefined],
    ['db', 'shop_db'],
    ['postgres', undefined],
  ])('is named by the plan and the deploy of %s, and by the rollback of %s', async (name, rolledBack) => {
    const world = await worldWith({ db: server() });
    const services = { [name]: server('pg:16', 'other:/data') };
    expect(await world.preview(services, { prune: true })).toEqual(switched('other', 'data'));
    expect(await world.release(services, { prune: true })).toEqual(switched('other', 'data'));
    expect(await world.rollBack(rolledBack)).toEqual(switched('data', 'other'));
  });
});
