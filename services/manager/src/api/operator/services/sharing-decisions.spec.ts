import { SHARE_VOLUMES_LABEL } from '@skep/objects';
import { anId } from '@skep/objects/testing';
import { judgeMember, judgeService, membersOf, wallTimeline } from '@skep/orchestration';
import { describe, expect, it } from 'vitest';
import { aCall } from '../../../../testing/control-fixture.ts';
import { server, StackWorld } from '../../../../testing/stack-world.ts';
import { serviceProblems } from '../../../monitoring/problems/service-problems.ts';

class World extends StackWorld {
  async update(name, fieldsOf) {
    const { id, meta, spec } = this.service(`shop_${name}`);
    const request = { serviceId: id, versionIndex: meta.versionIndex, spec: { ...spec, ...fieldsOf(spec) } };
    const { warnings } = await this.api.Control.updateService(request, aCall());
    await this.pass(15);
    return warnings?.items ?? [];
  }

  scale(name, replicas) {
    return this.update(name, () => ({ mode: { kind: 'replicated', replicas } }));
  }

  restart(name) {
    return this.update(name, ({ task }) => ({ task: { ...task, forceUpdate: task.forceUpdate + 1 } }));
  }

  allow(name) {
    return this.update(name, ({ annotations }) => ({
      annotations: { ...annotations, labels: { ...annotations.labels, [SHARE_VOLUMES_LABEL]: 'true' } },
    }));
  }

  get running() {
    const tasks = this.store.view.list('task').filter(({ status }) => status.state === 'running');
    return tasks
      .map(({ serviceName }) => serviceName.replace('shop_', ''))
      .sort()
      .join(' ');
  }

  problems(name) {
    const [{ view }, { nowMs }, service] = [this.store, this.fixture.clock, this.service(`shop_${name}`)];
    return serviceProblems(view, service, judgeService(view, service, nowMs), nowMs);
  }
}

async function worldAfter(files, options = {}) {
  const world = new World();
  for (const services of files) await world.docker(services, options);
  return world;
}

const RENAME = [{ db: server() }, { postgres: server() }];
const waitWith = (remedy) => [{ kind: 'volume-wait', reason: expect.stringContaining(remedy) }];

describe('a second server of a data directory', () => {
  it('waits for one that a failed prune has left running', async () => {
    const world = await worldAfter([RENAME[0]]);
    const lease = { stack: 'shop', token: 'prune' };
    await world.api.Stacks.beginDeploy({ ...lease, rollbackOnFailure: false, timeoutMs: 0 }, aCall());
    await world.control.removeService({ reference: 'shop_db', retire: true });
    await world.api.Stacks.advanceDeploy({ ...lease, step: 'unchanged', file: '', error: '' }, aCall());
    await world.docker(RENAME[1]);
    expect(world.running).toBe('db');
  });

  it.each([
    ['the same image', server(), {}],
    ['another image, path and command', server('vector', 'data:/rows', { command: 'serve' }), {}],
    ['a newer tag, from a client that shows no file', server('pg:17'), { lists: false }],
    ['an external volume', server(), { data: { external: true } }],
  ])('waits with %s, also while the first restarts, until that is removed', async (_, postgres, options) => {
    const world = await worldAfter([{ db: server() }, { postgres }, { postgres }], options);
    await world.restart('db');
    expect(world.running).toBe('db');
    expect(world.problems('postgres')).toMatchObject(waitWith('"swarmctl service rm shop_db"'));
    await world.remove('shop_db');
    expect([world.running, world.peak]).toEqual(['postgres', 1]);
  });

  it.each([
    ['a label on it', (world) => world.allow('postgres')],
    ['a label on the first', (world) => world.allow('db')],
    ['a deploy of both by Docker', (world) => world.docker({ postgres: server(), db: server() })],
    ['a deploy of both by swarmctl', (world) => world.release({ postgres: server(), db: server() })],
  ])('starts after %s', async (_, allow) => {
    const world = await worldAfter(RENAME);
    await allow(world);
    expect(world.running).toBe('db postgres');
  });

  it.each(['docker', 'release'])('is the one that is scaled up last, after a rename by %s', async (deploy) => {
    const world = await worldAfter([{ db: server() }]);
    await world.scale('db', 0);
    await world[deploy]({ postgres: server('vector') });
    expect(await world.scale('db', 1)).toEqual([expect.stringContaining('in use by service "shop_postgres"')]);
    await world.restart('postgres');
    expect(world.running).toBe('postgres');
    await world.scale('postgres', 0);
    expect([world.running, world.peak]).toEqual(['db', 1]);
  });

  it('is not awaited by a backup, move or restore', async () => {
    const { store, fixture } = await worldAfter(RENAME);
    const { nowMs } = fixture.clock;
    const times = { timeline: wallTimeline(() => nowMs), sinceMs: nowMs, nowMs, isMonitored: false };
    const verdicts = membersOf(store.view, ['shop_data']).map((member) => judgeMember(store.view, member, times).kind);
    expect(verdicts.sort()).toEqual(['excused', 'healthy']);
  });

  it('keeps its old task while an update to the volume waits', async () => {
    const world = await worldAfter([{ db: server(), twin: { image: 'pg:16' } }, { twin: server() }]);
    expect([world.running, world.stopped]).toEqual(['db twin', []]);
    expect(world.problems('twin')).toMatchObject(waitWith('service rm shop_db'));
  });

  it('waits for a pruned one to stop, even if it was prepared for a dependency', async () => {
    const world = await worldAfter([{ db: server() }]);
    const nextState = world.nextState.bind(world);
    world.nextState = (task) => (task.serviceName === 'shop_db' ? undefined : nextState(task));
    const postgres = server('pg:16', 'data:/data', { depends_on: ['cache'] });
    await world.release({ cache: { image: 'cache' }, postgres }, { prune: true });
    expect(world.running).toBe('cache db');
  });
});

describe('a second database on a copy that has no pin', () => {
  const database = (mode, node = 'wa') =>
    server('postgres:16', 'data:/var/lib/postgresql/data', {
      deploy: { mode, placement: { constraints: [`node.hostname==${node}`] } },
    });

  it.each([
    ['global', 'global'],
    ['replicated', 'global'],
    ['global', 'replicated'],
  ])('waits after a rename from %s to %s, also while the first restarts', async (from, to) => {
    const [db, postgres] = [from, to].map((mode) => ({ ...database(mode), image: 'private-database' }));
    const world = await worldAfter([{ db }, { postgres }]);
    await world.restart('db');
    expect(world.running).toBe('db');
    expect(JSON.stringify(world.problems('postgres'))).toContain('swarmctl service rm shop_db');
    await world.remove('shop_db');
    expect([world.running, world.peak]).toEqual(['postgres', 1]);
  });

  it.each([
    ['wb', 'db postgres'],
    ['absent', 'postgres'],
  ])('runs if the first belongs on the node %s', async (node, running) => {
    const world = await worldAfter([{ db: database('replicated', node) }, { postgres: database('global') }]);
    expect([await world.restart('postgres'), world.running]).toEqual([[], running]);
  });

  it.each(['postgres:16', 'private-database'])(
    'leaves the volume to the first, %s, when that crashes',
    async (image) => {
      const service = { ...database('global'), image };
      const world = await worldAfter([{ db: service }, { postgres: service }]);
      const nextState = world.nextState.bind(world);
      const [first] = world.store.view.tasksOfService(world.service('shop_db').id);
      world.nextState = (task) =>
        task.id === first.id && task.status.state === 'running' ? 'failed' : nextState(task);
      await world.pass(30);
      expect([world.store.view.get('task', first.id).status.state, world.running, world.peak]).toEqual([
        'failed',
        'db',
        1,
      ]);
    },
  );

  it('waits for a removed one to stop', async () => {
    const service = { ...database('global'), image: 'private-database' };
    const world = await worldAfter([{ db: service }]);
    const nextState = world.nextState.bind(world);
    world.nextState = (task) => (task.serviceName === 'shop_db' ? undefined : nextState(task));
    await world.remove('shop_db');
    await world.docker({ postgres: service });
    expect(world.running).toBe('db');
  });

  it('shares with a program of the same file', async () => {
    const agent = { ...database('global'), image: 'agent' };
    expect((await worldAfter([{ a: agent, b: agent }])).running).toBe('a b');
  });

  it.each(['global', 'replicated'])(
    'takes over in a release that prunes the %s one that it waits for',
    async (mode) => {
      const world = await worldAfter([{ db: database(mode) }, { postgres: database(mode) }]);
      await world.release({ postgres: database(mode) }, { prune: true });
      expect([world.running, world.peak]).toEqual(['postgres', 1]);
    },
  );

  it('takes over in a release that prunes the first', async () => {
    const world = await worldAfter([{ db: database('global') }]);
    await world.release({ postgres: database('global') }, { prune: true });
    expect([world.running, world.peak]).toEqual(['postgres', 1]);
  });

  it('waits if both are created together, until a label allows it', async () => {
    const world = await worldAfter([{ db: database('global'), postgres: database('global') }]);
    expect(world.peak).toBe(1);
    await world.allow('postgres');
    expect(world.running).toBe('db postgres');
  });
});

describe('a wait', () => {
  it('outlasts a rename and its rollback', async () => {
    const world = new World();
    await world.release({ db: server() });
    await world.scale('db', 2);
    await world.release({ store: server() }, { prune: true });
    await world.rollBack();
    expect([world.running, world.status('shop_db').desiredTasks]).toEqual(['db', 2]);
    for (const replicas of [1, 2]) await world.scale('db', replicas);
    expect(world.peak).toBe(1);
  });

  it('for another service outlasts its removal and a rollback', async () => {
    const world = await worldAfter(RENAME);
    await world.release({ db: server() }, { prune: true });
    await world.rollBack(undefined, { toNumber: 1 });
    expect(world.running).toBe('db');
    expect(world.problems('postgres')).toMatchObject(waitWith('service rm shop_db'));
  });

  it.each([
    [1, 'store'],
    [3, 'store store'],
  ])('begins when a service is renamed and goes from %i to 2 replicas: %s', async (scale, running) => {
    const world = new World();
    await world.release({ pinner: server('tool') });
    await world.release({ db: { ...server(), scale } }, { prune: true });
    await world.release({ store: { ...server(), scale: 2 } }, { prune: true });
    expect(world.running).toBe(running);
  });
});

describe('a server that never shares its directory', () => {
  const mysql = (more) => server('mysql:9', 'data:/data', more);

  it.each([
    ['a copy', mysql(), 'db'],
    ['another image with a flag', server('own', 'data:/data', { command: 'mysqld --max-connections=50' }), 'db'],
    ['another directory', mysql({ command: '--datadir=/data/two' }), 'db two'],
    ['another database', server('postgres'), 'db two'],
    ['a client', mysql({ command: 'mysqldump shop' }), 'db two'],
  ])('beside %s in its file', async (_, two, running) => {
    const world = new World();
    for (const services of [{ db: mysql() }, { db: mysql(), two }]) await world.release(services);
    expect(world.running).toBe(running);
  });

  it.each([
    ['its default directory', server('postgres:17', 'data:/var/lib/postgresql'), 3],
    ['PGDATA', server('postgres:17', 'data:/pg', { environment: { PGDATA: '/pg/17' } }), 3],
    ['its command', server('tools', 'data:/srv/', { command: 'mongod --dbpath /srv' }), 3],
    ['no data', server('postgres:17', 'data:/backups'), 4],
  ])("runs one replica on each node's copy of a volume, unless it has no data: %s", async (_, db, count) => {
    const world = await worldAfter([{ db: { ...db, scale: 4 } }]);
    await world.restart('db');
    expect([world.running.split(' ').length, world.peak]).toEqual([count, count]);
    const remedies = world.problems('db').filter(({ reason }) => reason.includes('service scale shop_db=1'));
    expect(remedies).toHaveLength(4 - count);
  });

  it('is not advised to use separate copies of a pinned volume', async () => {
    const world = new World();
    await world.release({ db: mysql({ scale: 2 }) }, { data: { 'x-pin': true } });
    const [{ reason }] = world.problems('db');
    expect([world.peak, reason]).toEqual([1, expect.stringContaining('service scale shop_db=1')]);
    expect(reason).not.toContain('x-pin');
  });

  it('holds the replicas that it is created with on a pinned volume', async () => {
    const world = await worldAfter([{ db: mysql() }]);
    await world.remove('shop_db');
    await world.docker({ db: mysql({ scale: 2 }) });
    expect([world.running, world.peak]).toEqual(['db', 1]);
  });

  it.each([
    [{}, 1],
    [{ [SHARE_VOLUMES_LABEL]: 'true' }, 2],
  ])('with start-first and the labels %j has at most %i tasks', async (labels, peak) => {
    const world = await worldAfter([{ db: mysql({ deploy: { labels, update_config: { order: 'start-first' } } }) }]);
    await world.restart('db');
    expect([world.running, world.stopped.length, world.peak]).toEqual(['db', 1, peak]);
  });
});

describe('services that share', () => {
  const [a, b] = [server('app'), server('app')];

  it.each([[[{ a, b }]], [[{ a }, { b, a }]], [[{ a }, { a, b }]]])('run when they are in one file', async (files) => {
    const world = await worldAfter(files);
    expect(world.running).toBe('a b');
    for (const replicas of [0, 1]) for (const name of ['a', 'b']) await world.scale(name, replicas);
    await world.scale('b', 2);
    expect(world.running).toBe('a b b');
  });

  it.each([
    ['a reader', server('app', 'data:/data:ro'), {}],
    ['another command, from a client that shows no file', { ...b, command: 'work' }, { lists: false }],
    ['a job', { ...b, deploy: { mode: 'replicated-job' } }, {}],
  ])('run when the second is %s', async (_, second, options) => {
    expect((await worldAfter([{ a }, { b: second }], options)).running).toBe('a b');
  });

  it('keep running if an earlier release ran them without a decision', async () => {
    const world = await worldAfter([RENAME[0]]);
    const { sharing: _, ...db } = world.service('shop_db');
    const spec = { ...db.spec, annotations: { ...db.spec.annotations, name: 'shop_postgres' } };
    world.store.seed(
      { action: 'update', kind: 'service', object: db },
      { action: 'create', kind: 'service', object: { ...db, id: anId('postgres'), spec } },
    );
    await world.pass(15);
    expect(world.running).toBe('db postgres');
    await world.docker({ postgres: server('pg:17') });
    await world.restart('db');
    expect(world.running).toBe('db postgres');
  });
});

describe('a second replica on a pinned volume', () => {
  it('waits until the label allows it, and the first keeps running', async () => {
    const world = await worldAfter([{ db: server() }]);
    expect(await world.scale('db', 3)).toEqual([expect.stringContaining('New replicas wait')]);
    expect(world.problems('db')).toMatchObject(waitWith('"swarmctl service scale shop_db=1"'));
    await world.scale('db', 1);
    expect([world.stopped, world.problems('db')]).toEqual([[], []]);
    for (const replicas of [0, 2]) await world.scale('db', replicas);
    expect([world.running, world.peak]).toEqual(['db', 1]);
    await world.allow('db');
    expect(world.running).toBe('db db');
  });

  it('waits although a backup tool has the volume too', async () => {
    const world = await worldAfter([{ db: server(), tool: server('tool') }]);
    await world.scale('db', 2);
    expect(world.running).toBe('db tool');
  });

  it.each([
    ['its image', 'postgres:16', {}, {}],
    ['its command', 'own', { command: 'redis-server --appendonly yes' }, {}],
    ['its health check', 'own', { healthcheck: { test: 'pg_isready -h localhost -U shop' } }, {}],
    ['its image, with an explicit pin', 'hub.test:5000/mysql/mysql-server:8', {}, { 'x-pin': true }],
    ['its image, with start-first', 'mariadb', { deploy: { update_config: { order: 'start-first' } } }, {}],
  ])('waits beside a tool from the same image, if a database shows in %s', async (_, image, more, data) => {
    const tool = server(image, 'data:/data', { command: 'backup-loop' });
    const world = await worldAfter([{ db: server(image, 'data:/data', more), tool }], { data });
    await world.scale('db', 2);
    await world.restart('tool');
    await world.update('db', ({ annotations }) => ({
      annotations: { ...annotations, labels: { ...annotations.labels, owner: 'shop' } },
    }));
    expect(world.running).toBe('db tool');
    await world.allow('db');
    expect(world.running).toBe('db db tool');
  });

  it.each([
    ['db', 'tool', 'copy-loop', 1],
    ['app-db', 'backup-worker', 'copy-loop', 1],
    ['events', 'worker', 'clickhouse-backup watch', 1],
    ['web', 'cron', 'cron', 2],
    ['shop', 'mail-worker', 'work', 2],
    ['shop', 'jobs', 'celery -A shop worker', 2],
  ])('of %s beside %s from the same image, running "%s", makes %i', async (name, other, command, count) => {
    const world = await worldAfter([{ [name]: server('own'), [other]: server('own', 'data:/data', { command }) }]);
    await world.scale(name, 2);
    expect(world.status(`shop_${name}`).runningTasks).toBe(count);
  });

  it('is announced by a plan', async () => {
    const world = await worldAfter([{ db: server() }]);
    expect(await world.preview({ db: { ...server(), scale: 2 } })).toEqual([expect.stringContaining('replicas wait')]);
  });

  it.each([
    ['has had several', { scale: 2 }, {}],
    ['is pinned, and checks its database', { healthcheck: { test: 'pg_isready -h db' } }, { 'x-pin': true }],
    ['is pinned explicitly', {}, { 'x-pin': true }],
    ['has a volume for each slot', {}, { name: 'data-{{.Task.Slot}}' }],
    ['overlaps in updates', { deploy: { update_config: { order: 'start-first' } } }, {}],
    ['has a route', { 'x-routes': ['shop.example.com:80'] }, {}],
  ])('starts if the service %s', async (_, more, data) => {
    const world = await worldAfter([{ web: server('web', 'data:/data', more) }], { data });
    for (const replicas of [1, 2]) await world.scale('web', replicas);
    expect(world.running).toBe('web web');
  });
});
