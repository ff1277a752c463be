import { planStack } from '@skep/deploy';
import { SHARE_VOLUMES_LABEL, VOLUME_PIN_LABEL, writesAlone } from '@skep/objects';
import { anId } from '@skep/objects/testing';
import { judgeMember, judgeService, membersOf, wallTimeline } from '@skep/orchestration';
import { describe, expect, it } from 'vitest';
import { aCall } from '../../../../testing/control-fixture.ts';
import { server, StackWorld } from '../../../../testing/stack-world.ts';
import { backupProblems } from '../../../monitoring/problems/data-problems.ts';
import { serviceProblems } from '../../../monitoring/problems/service-problems.ts';
import { computeMigrations } from '../../../state/migrations/migrate.ts';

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

  nodesOf(name) {
    const tasks = this.store.view.tasksOfService(this.service(`shop_${name}`).id);
    return new Set(tasks.filter(({ status }) => status.state === 'running').map(({ nodeId }) => nodeId)).size;
  }

  get splits() {
    return backupProblems(this.store.view, this.fixture.clock.nowMs).map(({ title }) => title);
  }

  /** Leaves what 0.4.0 would have stored, and lets a new leader take over. */
  async upgrade() {
    for (const { sharing: _, ...service } of this.store.view.list('service')) {
      const { [SHARE_VOLUMES_LABEL]: __, [VOLUME_PIN_LABEL]: ___, ...labels } = service.spec.annotations.labels;
      const spec = { ...service.spec, annotations: { ...service.spec.annotations, labels } };
      this.store.seed({ action: 'update', kind: 'service', object: { ...service, spec } });
    }
    const cluster = this.store.view.cluster();
    this.store.seed({ action: 'update', kind: 'cluster', object: { ...cluster, featureLevel: 11 } });
    for (const { actions } of computeMigrations(this.store.view)) this.store.seed(...actions);
    expect(computeMigrations(this.store.view)).toEqual([]);
    this.store.seed({ action: 'update', kind: 'cluster', object: cluster });
    await this.pass(15);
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
    ['another program, from a client that shows no file', server('tool'), { lists: false }],
    ['an external volume', server('tool'), { data: { external: true } }],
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
});

describe('a wait', () => {
  it('for another service outlasts its removal and a rollback', async () => {
    const world = await worldAfter(RENAME);
    await world.release({ db: server() }, { prune: true });
    await world.rollBack(undefined, { toNumber: 1 });
    expect(world.running).toBe('db');
    expect(world.problems('postgres')).toMatchObject(waitWith('service rm shop_db'));
  });
});

describe('a database from a known image', () => {
  const mysql = (more) => server('hub.test:5000/mysql/mysql-server:9', 'data:/data', more);
  const AUTOSCALED = { autoscale: { max: 3, cpu: 50 }, resources: { limits: { cpus: '1' } } };
  const START_FIRST = { update_config: { order: 'start-first' } };

  it.each([
    ['a file', (world) => world.release({ db: mysql({ scale: 2 }) }, { data: { 'x-pin': true } })],
    ['a command', (world) => world.scale('db', 2)],
    ['autoscaling', (world) => world.release({ db: mysql({ deploy: AUTOSCALED }) })],
  ])('gets no second replica from %s, despite x-pin', async (_, scale) => {
    const world = new World();
    await world.release({ db: mysql() }, { data: { 'x-pin': true } });
    await expect(scale(world)).rejects.toThrow(`${SHARE_VOLUMES_LABEL}=true`);
  });

  it('is not created with replicas on one volume', async () => {
    await expect(new World().release({ db: mysql({ scale: 2 }) })).rejects.toThrow('shop_data-{{.Task.Slot}}');
  });

  it("runs one replica on each node's copy", async () => {
    const world = new World();
    await world.release({ db: mysql({ scale: 4 }) }, { data: { 'x-pin': false } });
    await world.restart('db');
    expect([world.running, world.peak]).toEqual(['db db db', 3]);
    expect(JSON.stringify(world.problems('db'))).toContain('service scale shop_db=1');
  });

  it('has replicas with a volume each, beside one for all', async () => {
    const world = new World();
    const db = mysql({ scale: 2, volumes: ['data:/data', 'other:/dumps'] });
    await world.release({ db }, { data: { name: 'data-{{.Task.Slot}}' } });
    await world.scale('db', 3);
    expect(world.running).toBe('db db db');
  });

  it.each([
    [{}, 1],
    [{ [SHARE_VOLUMES_LABEL]: 'true' }, 2],
  ])('with start-first, x-pin and the labels %j has at most %i tasks', async (labels, peak) => {
    const world = await worldAfter([{ db: mysql({ deploy: { labels, ...START_FIRST } }) }], {
      data: { 'x-pin': true },
    });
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
    expect(world.running).toBe('a b');
  });

  it.each([
    ['a reader', server('app', 'data:/data:ro'), {}],
    ['a job', { ...b, deploy: { mode: 'replicated-job' } }, {}],
  ])('run when the second is %s', async (_, second, options) => {
    expect((await worldAfter([{ a }, { b: second }], options)).running).toBe('a b');
  });

  it('run again after a rollback has brought one back', async () => {
    const world = new World();
    await world.release({ a, b });
    await world.release({ a }, { prune: true });
    expect([await world.rollBack(), world.running]).toEqual([[], 'a b']);
  });

  it('are named by a plan, with the key that changes it', async () => {
    const world = new World();
    const request = world.request({ a, b: { ...b, scale: 2 }, c: { image: 'app' } }, {});
    expect((await planStack(world.client('Control'), request)).services.map(({ sharing }) => sharing)).toEqual([
      expect.stringMatching(/^shares shop_data with shop_b; one task at a time .*share-volumes=true/),
      expect.stringMatching(/^shares shop_data with shop_a; its tasks share shop_data .*share-volumes=false/),
      undefined,
    ]);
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

describe("a service's own tasks", () => {
  const START_FIRST = { deploy: { update_config: { order: 'start-first' } } };
  const REFUSAL = `"shop_data", which can corrupt a database. If the program allows that, give the service the label`;

  it.each([
    ['nothing else', {}, {}],
    ['a tool of its image', {}, { tool: server('own', 'data:/data', { command: 'celery' }) }],
    ['a published port', { ports: ['80:80'] }, {}],
  ])('stop first and cannot be scaled up with %s, until it has the label', async (_, more, others) => {
    const world = new World();
    const warnings = await world.release({ web: server('own', 'data:/data', { ...START_FIRST, ...more }), ...others });
    expect(warnings).toEqual([expect.stringMatching(/despite start-first.*share-volumes=true/)]);
    const count = world.peak;
    await world.restart('web');
    await world.scale('web', 0);
    await expect(world.scale('web', 2)).rejects.toThrow(REFUSAL);
    expect(world.peak).toBe(count);
    await world.allow('web');
    await world.scale('web', 2);
    expect(world.running).toContain('web web');
  });

  it.each([
    ['has had several', { scale: 2 }, {}],
    ['has x-pin, and checks its database', { healthcheck: { test: 'pg_isready -h $$DB' } }, { 'x-pin': true }],
    ['has a copy on each node', {}, { 'x-pin': false }],
    ['has a volume for each slot', {}, { name: 'data-{{.Task.Slot}}' }],
    ['has a network file system', {}, { driver_opts: { type: 'nfs', device: ':/data' } }],
    ['has a route', { 'x-routes': ['shop.example.com:80'] }, {}],
  ])('can be scaled up if the service %s', async (_, more, data) => {
    const world = await worldAfter([{ web: server('web', 'data:/data', more) }], { data });
    for (const replicas of [1, 0, 4]) await world.scale('web', replicas);
    expect(world.running).toBe('web web web web');
  });

  it('follow the replicas in the file, and those of a revision', async () => {
    const world = new World();
    for (const scale of [1, 3, 1]) await world.release({ web: server('web', 'data:/data', { scale }) });
    await expect(world.scale('web', 2)).rejects.toThrow(REFUSAL);
    await world.rollBack();
    expect(world.running).toBe('web web web');
  });

  it('stop sharing with the label that allowed it', async () => {
    const world = await worldAfter([{ db: server() }]);
    const { annotations } = world.service('shop_db').spec;
    await world.allow('db');
    await world.update('db', () => ({ annotations }));
    await expect(world.scale('db', 2)).rejects.toThrow(REFUSAL);
  });

  it('stop first on a volume for each slot', async () => {
    const world = new World();
    await world.release(
      { db: server('pg', 'data:/d', { scale: 2, ...START_FIRST }) },
      { data: { name: 'd{{.Task.Slot}}' } },
    );
    await world.restart('db');
    expect([world.stopped.length, world.peak]).toEqual([2, 2]);
  });
});

describe('the replicas of a Compose file', () => {
  const web = server('web', 'data:/data', { scale: 3 });

  it.each([
    ['release', {}, 1],
    ['release', { 'x-pin': false }, 3],
    ['docker', {}, 3],
  ])('after %s with %j run on %i nodes', async (deploy, data, count) => {
    const world = new World();
    await world[deploy]({ web }, { data });
    expect([world.running, world.nodesOf('web'), world.splits]).toEqual(['web web web', count, []]);
  });

  it.each([
    [{ 'x-pin': true }, 1],
    [{ 'x-pin': false }, 3],
  ])('keep their copies, which are a problem until the file has %j', async (data, count) => {
    const world = new World();
    await world.release({ web: { ...web, deploy: { labels: { [VOLUME_PIN_LABEL]: 'false' } } } });
    expect(world.splits).toEqual([]);
    await world.upgrade();
    expect(world.splits).toHaveLength(1);
    await world.release({ web });
    expect(world.stopped).toEqual([]);
    await world.restart('web');
    expect([world.nodesOf('web'), world.splits]).toEqual([3, ['Volume shop_data has a separate copy on 3 nodes']]);
    await world.release({ web }, { data, seconds: 60 });
    expect([world.nodesOf('web'), world.splits]).toEqual([count, []]);
  });
});

describe('an upgrade from 0.4.0', () => {
  const pinned = { data: { 'x-pin': true } };

  it.each([
    ['a database and its tool', { db: server('postgres'), tool: server('tool') }, {}],
    ['replicas on one node', { web: server('web', 'data:/data', { scale: 2 }) }, {}],
    ['replicas with x-pin', { web: server('web', 'data:/data', { scale: 2 }) }, pinned],
    ['one task with x-pin', { web: server('web') }, pinned],
  ])('restarts nothing of %s, and neither does the next deploy', async (_, services, options) => {
    const world = new World();
    await world.release(services, options);
    const { running, started } = world;
    const count = started.length;
    await world.upgrade();
    await world.release(services, options);
    expect([world.running, world.stopped, world.started.length]).toEqual([running, [], count]);
    for (const name of Object.keys(services)) await world.restart(name);
    expect(world.running).toBe(running);
  });

  it('keeps the replica of a database waiting that had no decision', async () => {
    const services = { db: server('postgres', 'data:/data', { scale: 4 }) };
    const world = await worldAfter([services]);
    await world.upgrade();
    await world.docker({ db: { ...services.db, image: 'own' } });
    expect([world.running, world.peak]).toEqual(['db db db', 3]);
  });

  it('keeps a global service waiting that had no decision', async () => {
    const db = server('pg', 'data:/data', { deploy: { mode: 'global' } });
    const world = await worldAfter([{ db }, { twin: db }]);
    await world.upgrade();
    expect(world.running).toBe('db db db');
  });

  it('lets x-pin count only once a file has said it again', async () => {
    const world = new World();
    await world.release({ db: server() }, pinned);
    await world.upgrade();
    await world.restart('db');
    expect(writesAlone(world.service('shop_db'))).toBe(true);
    await expect(world.scale('db', 2)).rejects.toThrow(SHARE_VOLUMES_LABEL);
    await world.release({ db: server() }, pinned);
    await world.scale('db', 2);
    expect(world.running).toBe('db db');
  });
});
