import { atOnce } from '@skep/base';
import { isTerminal, STACK_LABEL, VOLUME_PIN_LABEL } from '@skep/objects';
import { aCluster, aNetwork, aNode, anId, aService } from '@skep/objects/testing';
import { withSpec } from '@skep/orchestration';
import { pinAt } from '@skep/scheduling';
import { Store } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { DryRun } from '../api/operator/plans/dry-run.ts';

const PLAIN = { noCopy: false, labels: {}, driver: '', driverOptions: {}, subpath: '' };
const NFS = { ...PLAIN, driverOptions: { type: 'nfs', device: ':/srv' } };

const mount = (source, more = {}) => {
  return { type: 'volume', source, target: `/${source.length}`, readOnly: false, tmpfsSizeBytes: 0, ...more };
};
const pinned = (source, value) => mount(source, { volume: { ...PLAIN, labels: { [VOLUME_PIN_LABEL]: value } } });
const placement = (...constraints) => ({ constraints, preferences: [], platforms: [], affinities: [], priority: 0 });
const on = (node) => ({ placement: placement(`node.hostname==${node}`) });

/** The leader's controllers over nodes a, b and c, whose workers obey at once. */
class World {
  readonly store;
  private readonly run;

  constructor() {
    const nodes = ['a', 'b', 'c'].map((name, at) => {
      return { kind: 'node', object: aNode({ id: anId(name), meshIndex: at + 1, description: { hostname: name } }) };
    });
    const cluster = { kind: 'cluster', object: aCluster() };
    this.store = Store.of(1, [cluster, { kind: 'network', object: aNetwork() }, ...nodes]);
    this.run = new DryRun(this.store, 1_000_000);
  }

  write(...actions) {
    expect(this.run.change({ preconditions: [], actions })).toBe(true);
    expect(atOnce(this.run.run(500))).toBe(true);
  }

  service(name, mounts, { replicas = 1, task = {}, ...spec } = {}) {
    const container = { mounts, ...task.container };
    const object = aService({
      id: anId(name),
      spec: { annotations: { name }, mode: { kind: 'replicated', replicas }, task: { ...task, container }, ...spec },
    });
    return { action: 'create', kind: 'service', object };
  }

  create(...given) {
    this.write(this.service(...given));
  }

  update(name, { task = {}, ...more } = {}) {
    const service = this.store.get('service', anId(name));
    const before = service.spec.task;
    const spec = { ...service.spec, ...more, task: { ...before, forceUpdate: before.forceUpdate + 1, ...task } };
    this.write({ action: 'update', kind: 'service', object: withSpec(service, spec, { now: 1_000_000 }) });
  }

  scale(name, replicas) {
    const { forceUpdate } = this.store.get('service', anId(name)).spec.task;
    this.update(name, { mode: { kind: 'replicated', replicas }, task: { forceUpdate } });
  }

  node(name, part, change) {
    const node = this.store.get('node', anId(name));
    this.write({ action: 'update', kind: 'node', object: { ...node, [part]: { ...node[part], ...change } } });
  }

  report(name, ...names) {
    this.node(name, 'description', { volumes: { names } });
  }

  pin(name, change) {
    const before = this.store.get('pin', name);
    const object = change(before ?? { id: name, meta: aNode().meta, unused: false });
    this.write({ action: before === undefined ? 'create' : 'update', kind: 'pin', object });
  }

  repin(name, node) {
    this.pin(name, () => pinAt(this.store, name, node && anId(node), { created: node !== '' }));
  }

  crash(name) {
    const failed = this.live(name).map((task) => ({ ...task, status: { ...task.status, state: 'failed' } }));
    this.write(...failed.map((object) => ({ action: 'update', kind: 'task', object })));
  }

  /** Makes a node the worst choice for anything else. */
  crowd(node) {
    this.create(`busy${node}`, [], { replicas: 5, task: on(node) });
  }

  /** Gives running services their mounts without a pin, as releases that did not pin tasks have stored them. */
  upgrade(mountsByName) {
    const actions = Object.entries(mountsByName).flatMap(([name, mounts]) => {
      const service = this.store.get('service', anId(name));
      const task = { ...service.spec.task, container: { ...service.spec.task.container, mounts } };
      return [
        { action: 'update', kind: 'service', object: { ...service, spec: { ...service.spec, task } } },
        ...this.live(name).map((one) => ({ action: 'update', kind: 'task', object: { ...one, spec: task } })),
      ];
    });
    this.write(...actions);
  }

  live(name) {
    const tasks = this.store.tasksOfService(anId(name)).filter(({ desiredState }) => !isTerminal(desiredState));
    return tasks.sort((x, y) => x.slot - y.slot);
  }

  /** For each live task, its node, or why it has none. */
  where(name) {
    return this.live(name).map(({ nodeId, status }) => (status.state === 'running' ? nodeId[0] : status.error));
  }

  pins() {
    return Object.fromEntries(this.store.list('pin').map(({ id, nodeId }) => [id, nodeId.slice(0, 1)]));
  }
}

function withDatabase(more = {}) {
  const world = new World();
  world.create('db', [mount('data')], more);
  world.report('a', 'data');
  world.crowd('a');
  return world;
}

describe('a service with one replica and a named volume', () => {
  it('pins the volume in the transaction that places its task', () => {
    const world = new World();
    world.create('db', [mount('data')], { annotations: { name: 'db', labels: { [STACK_LABEL]: 'shop' } } });
    const commit = world.store.changes.after(1, 100).find(({ events }) => events.some(({ kind }) => kind === 'pin'));
    expect(commit.events.map(({ kind }) => kind)).toEqual(['task', 'pin']);
    expect(world.store.get('pin', 'data')).toMatchObject({ hostname: 'a', stack: 'shop', created: true });
  });

  it.each([
    ['a crash', (world) => world.crash('db')],
    ['an update', (world) => world.update('db')],
    ['scaling to 0 and back', (world) => [0, 1].map((replicas) => world.scale('db', replicas))],
    ['continuous rebalancing', (world) => world.update('db', { rebalance: 'continuous' })],
  ])('stays on its node through %s', (_what, act) => {
    const world = withDatabase();
    act(world);
    expect(world.where('db')).toEqual(['a']);
  });

  it.each([
    ['drained', 'spec', { availability: 'drain' }, { availability: 'active' }, 'Activate .* active a".*move data'],
    ['down', 'status', { state: 'down' }, { state: 'ready' }, 'Start the node'],
  ])('waits while its node is %s, names the ways out, and comes back', (state, part, away, back, first) => {
    const world = withDatabase();
    world.node('a', part, away);
    // On a node that is down, the stranded task keeps its place beside the one that waits.
    const reason = world.live('db').find(({ status }) => status.state === 'pending').status.error;
    expect(reason).toContain(`volume "data" is on node a, which is ${state}.`);
    expect(reason).toMatch(new RegExp(`${first}.*volume restore data .*volume release data`));
    world.node('a', part, back);
    expect(world.where('db')).toEqual(['a']);
  });

  it('waits after its node was removed, until another is adopted', () => {
    const world = withDatabase();
    world.write({ action: 'remove', kind: 'node', id: anId('a') });
    expect(world.where('db')).toEqual([expect.stringMatching(/on node a, which has left the cluster.*volume adopt/)]);
    world.repin('data', 'c');
    expect(world.where('db')).toEqual(['c']);
  });

  it('waits for room on its node after it was preempted', () => {
    const resources = { reservations: { nanoCpus: 3e9, memoryBytes: 0, pids: 0 } };
    const world = withDatabase({ task: { resources } });
    world.create('urgent', [], { task: { resources, placement: { ...on('a').placement, priority: 9 } } });
    expect(world.where('db')).toEqual([expect.stringContaining('volume "data" is on node a (insufficient CPU')]);
  });

  it('keeps running when an update could not run where the volume is, and goes on after a move', () => {
    const world = withDatabase({ update: { progressDeadlineMs: 0, delayMs: 0, maxFailureRatio: 0 } });
    const [before] = world.live('db');
    world.update('db', { task: on('b') });
    expect(world.live('db')).toEqual([before]);
    expect(world.store.get('service', anId('db')).updateStatus.message).toMatch(/^volume: .*"data".* node a .*move/);
    world.repin('data', 'b');
    expect(world.where('db')).toEqual(['b']);
    expect(world.store.get('service', anId('db')).updateStatus.state).toBe('completed');
  });

  it('is updated stop-first if start-first finds no room beside the old task', () => {
    const resources = { reservations: { nanoCpus: 3e9, memoryBytes: 0, pids: 0 } };
    const world = withDatabase({ task: { resources }, update: { order: 'start-first', delayMs: 0 } });
    world.update('db');
    expect(world.live('db')).toMatchObject([{ specVersion: 2, nodeId: anId('a'), status: { state: 'running' } }]);
  });

  it('stops while an operation needs the volume', () => {
    const world = withDatabase();
    const operation = { id: 'x', kind: 'backup', targetNodeId: '', stopsUsers: true };
    world.pin('data', (pin) => ({ ...pin, operation }));
    expect(world.where('db')).toEqual([expect.stringContaining('volume "data" on node a is being backed up')]);
    world.pin('data', ({ operation: _, ...pin }) => pin);
    expect(world.where('db')).toEqual(['a']);
  });

  it('does not start on a volume that has vanished', () => {
    const world = withDatabase();
    world.pin('data', (pin) => ({ ...pin, missing: true }));
    world.crash('db');
    expect(world.where('db')).toEqual([expect.stringContaining('volume "data" has vanished from node a')]);
  });

  it('is stopped by a release even if its node has not reported the volume yet', () => {
    const world = new World();
    world.create('db', [mount('data')]);
    const [before] = world.live('db');
    world.repin('data', '');
    expect(world.live('db').map(({ id }) => id)).not.toContain(before.id);
    expect(Object.values(world.pins())).toEqual(world.where('db'));
  });

  it.each([
    { name: 'goes on when its node returns', node: undefined, desiredState: 'running' },
    { name: 'is stopped if its pin moves while its node is down', node: 'b', desiredState: 'shutdown' },
  ])('$name', ({ node, desiredState }) => {
    const world = new World();
    world.create('db', [mount('data')]);
    const [{ id }] = world.live('db');
    world.node('a', 'status', { state: 'down' });
    expect(world.store.get('task', id)).toMatchObject({ stranded: true, desiredState: 'running' });
    if (node !== undefined) world.repin('data', node);
    world.node('a', 'status', { state: 'ready' });
    expect(world.store.get('task', id).desiredState).toBe(desiredState);
    expect(world.where('db')).toEqual([node ?? 'a']);
  });

  it('starts empty after a release, on a node without a stale copy', () => {
    const world = withDatabase();
    for (const name of ['b', 'c']) world.report(name, 'data');
    world.repin('data', '');
    expect(world.where('db')).toEqual([expect.stringMatching(/a stale copy is on nodes a, b, c.*volume rm --node/)]);
    world.report('c');
    expect([world.where('db'), world.pins()]).toEqual([['c'], { data: 'c' }]);
  });

  it.each([
    ['one node', ['c'], {}, 'c'],
    ['two nodes', ['b', 'c'], {}, expect.stringMatching(/has copies on nodes b, c\. .*volume adopt data/)],
    ['two nodes, of which one meets the constraints', ['b', 'c'], on('c'), 'c'],
    ['a node that fails the constraints', ['b'], on('c'), expect.stringContaining('is on node b (constraint not')],
  ])('goes by the copies of an unpinned volume on %s', (_what, holders, task, place) => {
    const world = new World();
    for (const name of holders) world.report(name, 'data');
    world.create('db', [mount('data')], { task });
    expect(world.where('db')).toEqual([place]);
  });

  it.each([
    ['network storage', mount('data', { volume: NFS })],
    ['a plugin', mount('data', { volume: { ...PLAIN, driver: 'rexray' } })],
    ['a read-only mount', mount('data', { readOnly: true })],
    ['a name for each node', mount('data-{{.Node.Hostname}}')],
    ['an explicit "false"', pinned('data', 'false')],
  ])('is not pinned with %s', (_what, given) => {
    const world = new World();
    world.create('db', [given]);
    world.node('a', 'spec', { availability: 'drain' });
    expect([world.where('db'), world.pins()]).toEqual([['b'], {}]);
  });

  it('loses its pin when it opts out', () => {
    const world = withDatabase();
    const { container } = world.store.get('service', anId('db')).spec.task;
    world.update('db', { task: { container: { ...container, mounts: [pinned('data', 'false')] } } });
    expect(world.pins()).toEqual({});
  });
});

describe('services that share volumes', () => {
  const job = { mode: { kind: 'replicated-job', totalCompletions: 1 } };

  it.each([
    ['a job', job, ['a']],
    ['three replicas', { replicas: 3 }, ['a', 'a', 'a']],
    ['no global service', { mode: { kind: 'global' } }, ['a', 'b', 'c']],
  ])('bring %s to the pinned node', (_what, spec, nodes) => {
    const world = withDatabase();
    world.create('other', [mount('data')], spec);
    const placed = world.store.tasksOfService(anId('other')).map(({ nodeId }) => nodeId[0]);
    expect(placed.sort()).toEqual(nodes);
  });

  it('agree on a node when they are created together', () => {
    const world = new World();
    world.write(
      world.service('app', [mount('files')], { replicas: 2 }),
      world.service('both', [mount('files'), mount('data')], { task: on('c') }),
      world.service('adb', [mount('data')]),
    );
    expect(['app', 'both', 'adb'].flatMap((name) => world.where(name))).toEqual(['c', 'c', 'c', 'c']);
  });

  it('wait if their volumes are on different nodes', () => {
    const world = withDatabase();
    world.create('logs', [mount('journal')], { task: on('b') });
    world.create('both', [mount('data'), mount('journal')]);
    expect(world.where('both')[0]).toContain('volume "data" is on node a, but volume "journal" is on node b');
  });
});

describe('a service with several replicas', () => {
  it('pins one volume for each slot', () => {
    const world = new World();
    world.create('db', [mount('db-{{.Task.Slot}}')], { replicas: 3 });
    expect(world.pins()).toEqual({ 'db-1': 'a', 'db-2': 'b', 'db-3': 'c' });
    world.node('b', 'spec', { availability: 'drain' });
    world.crash('db');
    expect(world.where('db')).toEqual(['a', expect.stringContaining('"db-2" is on node b'), 'c']);
  });

  it('with one volume name spreads, prefers its previous nodes, and leaves a drained one', () => {
    const world = new World();
    world.create('web', [mount('cache')], { replicas: 2 });
    world.crowd('a');
    world.crash('web');
    expect([world.where('web'), world.pins()]).toEqual([['a', 'b'], {}]);
    world.node('a', 'spec', { availability: 'drain' });
    expect(world.where('web')).toEqual(['c', 'b']);
  });

  it('keeps its copies when a job pins the volume', () => {
    const world = new World();
    world.create('web', [mount('cache')], { replicas: 3 });
    world.create('once', [mount('cache')], { mode: { kind: 'replicated-job' } });
    world.update('web');
    expect(world.where('web')).toEqual(['a', 'b', 'c']);
  });

  it('runs on one node with an explicit "true"', () => {
    const world = new World();
    world.create('web', [pinned('files', 'true')], { replicas: 3 });
    expect(world.where('web')).toEqual(['a', 'a', 'a']);
  });

  it('gathers on one node when an update adds an explicit "true"', () => {
    const world = new World();
    world.create('web', [mount('files')], { replicas: 3 });
    const { container } = world.store.get('service', anId('web')).spec.task;
    world.update('web', { task: { container: { ...container, mounts: [pinned('files', 'true')] } } });
    expect(world.where('web')).toEqual(Array(3).fill(world.pins().files));
  });

  it('is pinned where the last replica runs after scaling down to one', () => {
    const world = new World();
    world.create('web', [mount('files')], { replicas: 3 });
    world.scale('web', 1);
    expect(world.pins()).toEqual({ files: world.where('web')[0] });
  });

  it.each([
    ['an external volume keeps them on its node', PLAIN, { [STACK_LABEL]: 'shop' }, ['c', 'c']],
    ['an unused volume does not bind them', PLAIN, {}, ['a', 'b']],
    ['network storage does not bind them', NFS, { [STACK_LABEL]: 'shop' }, ['a', 'b']],
  ])('after "docker volume create": %s', (_what, definition, labels, nodes) => {
    const world = new World();
    world.pin('files', (pin) => ({ ...pin, nodeId: anId('c'), unused: true, definition }));
    world.create('web', [mount('files')], { replicas: 2, task: { container: { labels } } });
    expect(world.where('web')).toEqual(nodes);
  });
});

describe('an upgrade', () => {
  it('pins volumes where their tasks run, and restarts nothing', () => {
    const world = new World();
    world.pin('data', (pin) => ({ ...pin, nodeId: anId('a') }));
    world.create('db', [], { task: on('b') });
    world.create('shards', [], { replicas: 2, task: on('c') });
    world.create('web', [], { replicas: 3 });
    const states = () =>
      world.store.list('task').map(({ id, nodeId, desiredState, status }) => [id, nodeId, desiredState, status]);
    const before = states();
    expect(world.pins()).toEqual({ data: 'a' });
    world.upgrade({ db: [mount('data')], shards: [mount('shard-{{.Task.Slot}}')], web: [mount('cache')] });
    expect(world.pins()).toEqual({ data: 'b', 'shard-1': 'c', 'shard-2': 'c' });
    expect(states()).toEqual(before);
  });

  it('leaves two services with their own copies, also after a restart', () => {
    const world = new World();
    for (const node of ['a', 'b']) world.create(`db${node}`, [], { task: on(node) });
    for (const node of ['a', 'b']) world.report(node, 'data');
    world.upgrade({ dba: [mount('data')], dbb: [mount('data')] });
    for (const name of ['dba', 'dbb']) world.update(name);
    expect([world.where('dba'), world.where('dbb')]).toEqual([['a'], ['b']]);
  });
});
