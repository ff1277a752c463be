import { findMissingVolumes } from '@skep/deploy';
import { DockerError } from '@skep/docker-api';
import { STACK_LABEL, VOLUME_COPY_OF_LABEL, VOLUME_PIN_LABEL } from '@skep/objects';
import { aContainer, anId, aNode, aService, aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, failureOf, OPEN_GUARD, operatorApiOf } from '../../../../testing/control-fixture.ts';
import { EnginePool } from '../../../engines/pool/engine-pool.ts';

const call = aCall({ caller: { kind: 'user', userId: anId('u') } });
const META = { versionIndex: 0, createdAtMs: 0, updatedAtMs: 0 };
const PLAIN = { noCopy: false, labels: {}, driver: '', driverOptions: {}, subpath: '' };
const MOUNT = { type: 'volume', source: 'db', target: '/db', readOnly: false, tmpfsSizeBytes: 0 };
const ADMIN = { name: 'root', role: 'admin', stacks: [] };

const volume = (Name, more) => ({ Name, Driver: 'local', Labels: null, Options: null, ...more });
const service = (mount, spec) =>
  aService({ spec: { task: { container: { mounts: [{ ...MOUNT, ...mount }] } }, ...spec } });
const taskOn = (node, state) => aTask({ nodeId: anId(node), spec: service().spec.task, status: { state } });

/** The nodes w1 and w2, both with a copy of "db", which is pinned to w1. */
function cluster({ pin = {}, down = [], caller = ADMIN, objects = [], w1 = [volume('db')], w2 = [volume('db')] } = {}) {
  const { store, dependencies } = controlFixture();
  const engines = { w1: { volumes: w1, containers: [] }, w2: { volumes: w2, containers: [] } };
  const nodes = Object.entries(engines).map(([hostname, { volumes }]) =>
    aNode({
      id: anId(hostname),
      description: { hostname, volumes: { names: volumes.map(({ Name }) => Name) } },
      status: { state: down.includes(hostname) ? 'down' : 'ready' },
    }),
  );
  const pins =
    pin === null
      ? []
      : [{ id: 'db', meta: META, nodeId: anId('w1'), hostname: 'w1', unused: false, created: true, ...pin }];
  store.seed(
    ...[...nodes.map((one) => ['node', one]), ...pins.map((one) => ['pin', one]), ...objects].map(([kind, object]) => ({
      action: 'create',
      kind,
      object,
    })),
  );
  const pool = new EnginePool({
    selfNodeId: '',
    nodes: () => store.view.list('node').filter(({ id }) => id !== anId('self')),
    dial: undefined,
  });
  const deleted = [];
  for (const engine of pool.engines()) {
    const { volumes, containers } = engines[engine.name];
    engine.json = async ({ method, path }) => {
      if (method === 'DELETE') return void deleted.push(`${engine.name}${path}`);
      if (path === '/volumes') return { Volumes: volumes };
      if (path === '/images/postgres%3A17/json') return { Config: { Volumes: { '/db/': {}, '/wal': {} } } };
      if (path === '/containers/json') return containers;
      if (path === '/system/df' && engine.name === 'w2') throw new DockerError(409, 'already running');
      if (path === '/system/df') return { Volumes: volumes.map((one) => ({ ...one, UsageData: { Size: 7 } })) };
      return volumes.find(({ Name }) => path === `/volumes/${Name}`) ?? Promise.reject(new DockerError(404, 'none'));
    };
  }
  const api = operatorApiOf(dependencies, { pool, guard: { ...OPEN_GUARD, principalOf: () => caller } });
  return {
    api,
    engines,
    deleted,
    pin: () => store.view.get('pin', 'db'),
    list: async () => (await api.VolumePins.listLocalVolumes({ names: [], withSizes: true }, call)).volumes,
    release: () => failureOf(api.VolumePins.releaseVolume({ name: 'db' }, call)),
    adopt: (node) => failureOf(api.VolumePins.adoptVolume({ name: 'db', node }, call)),
    remove: (node, more) =>
      failureOf(api.VolumePins.removeVolumeCopy({ name: 'db', node, force: false, ...more }, call)),
  };
}

const OK = { code: 'ok', message: '' };
const refused = (text) => ({ code: 'failed-precondition', message: expect.stringContaining(text) });

describe('the list of local volumes', () => {
  it('groups copies, and leaves out anonymous and staging volumes', async () => {
    const aside = volume('old', { Labels: { [VOLUME_COPY_OF_LABEL]: 'db' } });
    const w1 = [aside, volume('db'), volume('a'.repeat(64)), volume('skep-staging-abc-0')];
    const [db, ...others] = await cluster({ w1, objects: [['service', service()]] }).list();
    expect(others).toEqual([]);
    expect(db).toMatchObject({ state: 'pinned', hostname: 'w1', services: ['web'] });
    expect(db.copies.map(({ hostname, name, stale, sizeBytes }) => [hostname, name, stale, sizeBytes])).toEqual([
      ['w1', 'db', false, 7],
      ['w1', 'old', true, 7],
      ['w2', 'db', true, undefined],
    ]);
  });

  it('has a set-aside copy that was pinned as a volume of its own', async () => {
    const w1 = [volume('db', { Labels: { [VOLUME_COPY_OF_LABEL]: 'origin' } })];
    expect(await cluster({ w1 }).list()).toMatchObject([{ name: 'db', state: 'pinned' }]);
  });

  it('calls no copy stale that replicas still use', async () => {
    const replicas = { ...service({}, { annotations: { name: 'cache' }, mode: { replicas: 2 } }), id: anId('cache') };
    const objects = [
      ['service', service()],
      ['service', replicas],
    ];
    const [db] = await cluster({ pin: { perNode: true }, objects }).list();
    expect(db).toMatchObject({ state: 'pinned', copies: [{ stale: false }, { stale: false }] });
  });

  it("takes a down node's copies from its last report", async () => {
    const [db] = await cluster({ down: ['w1'], w1: [volume('db'), volume('db.before-12345678')] }).list();
    expect(db.copies.map(({ confirmed }) => confirmed)).toEqual([false, false, true]);
  });

  it.each([
    ['unpinned', { pin: null }],
    ['unpinned', { pin: { definition: { ...PLAIN, driverOptions: { type: 'nfs' } } } }],
    ['released', { pin: { nodeId: '' } }],
    ['missing', { w1: [] }],
    ['pinned', { w1: [], pin: { created: undefined } }],
    ['node-down', { down: ['w1'] }],
    ['node-removed', { pin: { nodeId: anId('gone') } }],
    ['moving', { pin: { operation: { kind: 'move' } } }],
  ])('has the state %s', async (state, options) => {
    expect(await cluster(options).list()).toMatchObject([{ state }]);
  });

  it('hides other stacks, and driver options from viewers, also among the pins of containers', async () => {
    const definition = { ...PLAIN, driverOptions: { o: 'password=secret' } };
    const seenBy = async (role, stacks) => {
      const w1 = [volume('db', { Options: definition.driverOptions })];
      const { api, list } = cluster({ w1, pin: { stack: 'shop', definition }, caller: { name: 'u', role, stacks } });
      const { volumes } = await api.Containers.listContainers({}, call);
      return [...(await list()), ...volumes.map((one) => one.definition)].map((one) => one.driverOptions.o);
    };
    expect(await seenBy('operator', ['shop'])).toEqual(['password=secret', 'password=secret']);
    expect(await seenBy('viewer', [])).toEqual(['<redacted>', '<redacted>']);
    expect(await seenBy('operator', ['blog'])).toEqual([]);
  });

  it("lets a deploy find another stack's volume that an admin has mounted, but not its options", async () => {
    const blog = service({}, { annotations: { labels: { [STACK_LABEL]: 'blog' } } });
    const seenWith = async (objects) => {
      const caller = { name: 'u', role: 'operator', stacks: ['blog'] };
      const w1 = [volume('db', { Options: { o: 'password=secret' } })];
      const { api } = cluster({ w1, pin: { stack: 'shop' }, caller, objects });
      const listLocalVolumes = (request) => api.VolumePins.listLocalVolumes(request, call);
      const missing = [];
      missing.push(...(await findMissingVolumes({ listLocalVolumes }, [blog], (warning) => missing.push(warning))));
      const { volumes } = await listLocalVolumes({ names: ['db'], withSizes: false });
      return [missing.length, volumes.map(({ driverOptions }) => driverOptions.o)];
    };
    expect(await seenWith([])).toEqual([1, []]);
    expect(await seenWith([['service', blog]])).toEqual([0, ['<redacted>']]);
  });
});

describe('releasing and adopting', () => {
  const running = [
    ['service', service()],
    ['task', taskOn('w1', 'running')],
  ];
  const container = aContainer({ nodeId: anId('w1'), state: 'running', spec: { volumes: ['db'] } });

  it.each([
    ['in use by task web.1', { objects: running }],
    ['in use by container', { objects: [['container', container]] }],
    ['move of volume "db" is in progress', { pin: { operation: { kind: 'move' } } }],
  ])('are refused: %s', async (text, options) => {
    const { release, adopt, pin } = cluster(options);
    expect([await release(), await adopt('w2')]).toEqual([refused(text), refused(text)]);
    expect(pin().nodeId).toBe(anId('w1'));
  });

  it('ignore tasks on a down node, and delete nothing', async () => {
    const { release, adopt, pin, deleted } = cluster({ down: ['w1'], objects: running });
    expect(await release()).toEqual(OK);
    expect(pin()).toMatchObject({ nodeId: '', formerNodeId: anId('w1') });
    expect(await adopt('w1')).toEqual(refused('node w1 is down'));
    expect(await adopt('w2')).toEqual(OK);
    expect(pin()).toMatchObject({ nodeId: anId('w2'), hostname: 'w2', created: true });
    expect(deleted).toEqual([]);
  });

  it('find the data that a restore replaced on a machine that has joined again', async () => {
    const replaced = { nodeId: anId('w1'), name: 'db.before-1', identity: '', generation: 1, retiredAtMs: 2 };
    const w2 = [volume('db'), volume(replaced.name)];
    const { adopt, pin } = cluster({ down: ['w1'], w2, pin: { copies: { items: [replaced] } } });
    expect(await adopt('w2')).toEqual(OK);
    expect(pin().copies.items).toContainEqual({ ...replaced, nodeId: anId('w2') });
  });

  it('release a volume that has copies but no pin, unless one is in use', async () => {
    expect(await cluster({ pin: null, objects: running }).release()).toEqual(refused('in use by task'));
    expect((await cluster({ pin: null, w1: [], w2: [] }).release()).code).toBe('not-found');
    const { release, pin } = cluster({ pin: null });
    expect(await release()).toEqual(OK);
    expect(pin().nodeId).toBe('');
  });

  it('adopt only what the engine has, and what the caller may mount', async () => {
    expect((await cluster({ w2: [] }).adopt('w2')).code).toBe('not-found');
    const w2 = [volume('db', { Options: { type: 'none', o: 'bind', device: '/' } })];
    const caller = { name: 'u', role: 'operator', stacks: [] };
    expect((await cluster({ w2, caller }).adopt('w2')).code).toBe('permission-denied');
  });

  it('keep an operator within its stacks', async () => {
    const w2 = [volume('db', { Labels: { [STACK_LABEL]: 'shop' } })];
    const as = (stack, pin) => cluster({ w2, pin, caller: { name: 'u', role: 'operator', stacks: [stack] } });
    const { release, adopt, remove } = as('blog', { stack: 'shop' });
    const unpinned = as('blog', null);
    for (const attempt of [release(), adopt('w2'), unpinned.adopt('w2')])
      expect((await attempt).code).toBe('permission-denied');
    for (const attempt of [remove('w2'), unpinned.remove('w2')]) expect((await attempt).code).toBe('permission-denied');
    const own = as('shop', null);
    expect(await own.adopt('w2')).toEqual(OK);
    expect(own.pin().stack).toBe('shop');
  });
});

describe('removing a copy', () => {
  const ofTask = (State) => ({ Id: 'c1', State, Labels: { 'com.docker.swarm.task.id': anId('task') } });

  it('never deletes the pinned one, and one that may be the last only by force', async () => {
    expect(await cluster().remove('w1', { force: true })).toEqual(refused('pinned copy'));
    for (const options of [{ down: ['w1'] }, { w1: [] }, { pin: { nodeId: anId('gone') } }]) {
      const { remove, deleted } = cluster(options);
      expect(await remove('w2')).toEqual(refused('may be the last'));
      expect(deleted).toEqual([]);
      expect(await remove('w2', { force: true })).toEqual(OK);
    }
  });

  it("removes ended tasks' containers with it", async () => {
    const { remove, engines, deleted } = cluster({ objects: [['task', taskOn('w2', 'shutdown')]] });
    engines.w2.containers.push(ofTask('exited'));
    expect(await remove('w2')).toEqual(OK);
    expect(deleted).toEqual(['w2/containers/c1', 'w2/volumes/db']);
  });

  it.each([
    ['a running container', 'shutdown', ofTask('running')],
    ['a task that is about to start', 'ready', ofTask('created')],
    [
      "Swarm's stopped container",
      'shutdown',
      { Id: 'c3', State: 'exited', Labels: { 'com.docker.swarm.task.id': 't', 'com.docker.swarm.node.id': 'n' } },
    ],
    ["a user's stopped container", 'shutdown', { Id: 'c2', State: 'exited', Labels: {} }],
  ])('changes nothing while %s refers to it', async (_, state, container) => {
    const { remove, engines, deleted } = cluster({ objects: [['task', taskOn('w2', state)]] });
    engines.w2.containers.push(container);
    expect(await remove('w2')).toEqual(refused('in use by container'));
    expect(deleted).toEqual([]);
  });

  it('leaves the staging volume of a running operation', async () => {
    const w2 = [volume('staging', { Labels: { 'com.skep.volume-operation': 'op' } })];
    const { remove } = cluster({ w2, pin: { operation: { id: 'op', kind: 'move' } } });
    expect(await remove('w2', { name: 'staging', force: true })).toEqual(refused('move or restore is using'));
  });
});

describe('a running container that writes to the volume', () => {
  const compose = { Names: ['/shop-db-1'], Labels: {}, Mounts: [{ Name: 'db', Source: '/var/db', RW: true }] };
  const swarm = { 'com.docker.swarm.task.id': 't', 'com.docker.swarm.node.id': 'n' };
  const refusal = /beside the container "shop-db-1", which runs on node w1.*share-volumes=true/;

  it.each([
    ["Compose's", 'w1', {}, service(), true],
    ["Swarm's", 'w1', { Labels: swarm }, service(), true],
    ["a task's", 'w1', { Labels: { ...swarm, 'com.skep.node.id': 'n' } }, service(), false],
    ['on a stale copy', 'w2', {}, service(), false],
    ['only a reader', 'w1', { Mounts: [{ Name: 'db', RW: false }] }, service(), false],
    ['beside a reader', 'w1', {}, service({ readOnly: true }), false],
    ['allowed', 'w1', {}, service({}, { annotations: { labels: { 'com.skep.share-volumes': 'true' } } }), false],
  ])('is %s', async (_, node, fields, { spec }, isRefused) => {
    const { api, engines } = cluster();
    engines[node].containers.push({ ...compose, ...fields });
    const request = { changes: [{ kind: 'service', spec }], listRefusals: true, deployedStack: 'shop' };
    const { refusals } = await api.Control.planChanges(request, call);
    expect(refusals.items).toEqual(isRefused ? [{ changeIndex: 0, message: expect.stringMatching(refusal) }] : []);
    expect(await api.Control.createService({ spec }, call).then(() => '', String)).toMatch(isRefused ? refusal : /^$/);
  });

  it.each([
    [0, refusal],
    [1, /^$/],
  ])('refuses an update from %i replicas only if that starts to write', async (replicas, outcome) => {
    const { api, engines } = cluster();
    const { spec } = service({}, { mode: { kind: 'replicated', replicas } });
    const { id, meta } = (await api.Control.createService({ spec }, call)).service;
    engines.w1.containers.push(compose);
    const request = { serviceId: id, versionIndex: meta.versionIndex, spec: service().spec };
    expect(await api.Control.updateService(request, call).then(() => '', String)).toMatch(outcome);
  });
});

describe('the warnings of a service', () => {
  const three = { mode: { kind: 'replicated', replicas: 3 } };
  const startFirst = { update: { order: 'start-first', maxFailureRatio: 0 } };
  const pinned = (value) => ({ volume: { ...PLAIN, labels: { [VOLUME_PIN_LABEL]: value } } });
  const nfs = { volume: { ...PLAIN, driverOptions: { type: 'nfs' } } };

  it.each([
    ['replicas without a pin', null, {}, three, 'each node has its own copy'],
    ['replicas with a pin', {}, {}, three, 'pinned to node w1, so all replicas run there'],
    ['start-first', null, {}, startFirst, 'despite start-first'],
    ['start-first with a chosen pin', null, pinned('true'), startFirst, 'both write to volume "db"'],
    [
      'start-first with a volume for each slot',
      null,
      { source: 'db{{.Task.Slot}}' },
      { ...three, ...startFirst },
      'despite start-first',
    ],
    ['replicas that ignore a pin', { perNode: true }, {}, three, 'each node has its own copy'],
    ['one replica', {}, {}, {}, undefined],
    ['replicas that chose the pin', {}, pinned('true'), three, undefined],
    ['replicas that chose copies', {}, pinned('false'), three, undefined],
    ['readers', null, { readOnly: true }, { ...three, ...startFirst }, undefined],
    ['NFS', null, nfs, three, undefined],
    ['a global service', null, {}, { mode: { kind: 'global', replicas: undefined } }, undefined],
  ])('%s', async (_, pin, mount, spec, text) => {
    const { warnings } = await cluster({ pin }).api.Control.createService({ spec: service(mount, spec).spec }, call);
    expect(warnings?.items).toEqual(text && [expect.stringContaining(text)]);
  });

  it("names an image's volume without a mount, if an engine has the image", async () => {
    const { spec } = aService({ spec: { task: { container: { image: 'postgres:17', mounts: [MOUNT] } } } });
    const { warnings } = await cluster().api.Control.createService({ spec }, call);
    expect(warnings.items).toEqual([expect.stringContaining('declares a volume at /wal, which')]);
  });
});
