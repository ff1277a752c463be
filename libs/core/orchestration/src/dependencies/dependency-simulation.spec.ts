import { emptyPlacement } from '@skep/objects';
import { anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { BROKEN_IMAGE, ServiceWorld } from '../../testing/service-world.ts';

const [WEB, OTHER] = ['web', 'other'].map((name) => anId(name));
const imagesOf = (tasks) => [...new Set(tasks.map(({ spec }) => spec.container.image))];

function setImage(world, id, image) {
  world.updateService(id, (spec) => ({
    ...spec,
    task: { ...spec.task, container: { ...spec.task.container, image } },
  }));
}

function scale(world, id, replicas) {
  world.updateService(id, (spec) => ({ ...spec, mode: { kind: 'replicated', replicas } }));
  world.run(40);
}

function end(world, id, state) {
  for (const task of world.running(id)) {
    const status = { ...task.status, state, appliedAtMs: world.now };
    world.apply([{ action: 'update', kind: 'task', object: { ...task, status } }]);
  }
}

const inZone = (zone) => ({ placement: { ...emptyPlacement(), constraints: [`node.labels.zone == ${zone}`] } });

function aWorld(condition, spec) {
  const world = new ServiceWorld(1, 3);
  // On a node of its own, because a migration would wait for a node that is lost.
  const task = { restart: { condition: 'none' }, ...inZone('even') };
  world.addService({ id: OTHER, spec: { annotations: { name: 'other' }, task } });
  const dependsOn = { services: [{ service: 'other', condition }] };
  world.addService({
    id: WEB,
    spec: { dependsOn, task: { container: { image: 'web:1' }, ...inZone('odd') }, ...spec },
  });
  return world;
}

describe.each([
  ['has failed', BROKEN_IMAGE],
  ['is running', 'migrate:2'],
])('while a migration %s', (_name, image) => {
  function migrate(world, version) {
    setImage(world, OTHER, `migrate:${version}`);
    world.run(60);
    end(world, OTHER, 'complete');
    world.run(200);
  }

  function held(spec) {
    const world = aWorld('completed', spec);
    migrate(world, 1);
    setImage(world, OTHER, image);
    setImage(world, WEB, 'web:2');
    return world;
  }

  function mustRunOldUntilMigrated(world) {
    world.run(80);
    expect([imagesOf(world.tasks(WEB)), imagesOf(world.running(WEB))]).toEqual([['web:1'], ['web:1']]);
    migrate(world, 3);
    expect([imagesOf(world.running(WEB)), world.service(WEB).updateStatus.state]).toEqual([['web:2'], 'completed']);
  }

  const onNode = (change) => (world) =>
    world.setNode(world.running(WEB)[0].nodeId, (node) => ({ ...node, ...change(node, world.now) }));

  describe.each([0, 20])('%i ticks after the deploy', (ticks) => {
    it.each([
      ['a crash', (world) => end(world, WEB, 'failed')],
      ['a stop', (world) => end(world, WEB, 'shutdown')],
      ['a drain', onNode(({ spec }) => ({ spec: { ...spec, availability: 'drain' } }))],
      [
        'a move',
        onNode(({ spec }, now) => ({
          drainStartedAtMs: now,
          spec: { ...spec, availability: 'drain', drainDeadlineMs: 600_000 },
        })),
      ],
      ['a lost node', onNode(({ status }) => ({ status: { ...status, state: 'down', sinceAtMs: 0 } }))],
      ['a scale-up', (world) => scale(world, WEB, 3)],
    ])('%s starts the old version', (_event, happen) => {
      const world = held();
      world.run(ticks);
      happen(world);
      world.run(20);
      expect(world.tasks(WEB).length).toBeGreaterThan(1);
      mustRunOldUntilMigrated(world);
    });
  });

  it('a service that has lost all its tasks starts the old version', () => {
    const world = held();
    world.run(20);
    scale(world, WEB, 0);
    expect(world.tasks(WEB)).toEqual([]);
    scale(world, WEB, 1);
    mustRunOldUntilMigrated(world);
  });

  it('a new replica of a service that has completed runs neither version', () => {
    const world = held({ task: { container: { image: 'web:1' }, restart: { condition: 'none' } } });
    end(world, WEB, 'complete');
    scale(world, WEB, 2);
    expect(world.running(WEB)).toEqual([]);
    migrate(world, 3);
    expect([imagesOf(world.running(WEB)), world.running(WEB).length]).toEqual([['web:2'], 2]);
  });

  it('a global service returns to its nodes with the old version', () => {
    const world = held({ mode: { kind: 'global' } });
    for (const availability of ['drain', 'active']) {
      world.run(40);
      for (const { id } of world.store.list('node'))
        world.setNode(id, (node) => ({ ...node, spec: { ...node.spec, availability } }));
    }
    mustRunOldUntilMigrated(world);
  });

  it('a finished update is not undone, and a rollback is not held', () => {
    const world = held();
    migrate(world, 3);
    setImage(world, OTHER, image);
    scale(world, WEB, 2);
    expect(imagesOf(world.running(WEB))).toEqual(['web:2']);
    world.rollBack(WEB, 0);
    end(world, WEB, 'failed');
    world.run(40);
    expect(imagesOf(world.running(WEB))).toEqual(['web:1']);
  });
});

describe("a dependent service's backoff", () => {
  function crashLooping() {
    const world = aWorld('healthy', { task: { container: { image: BROKEN_IMAGE } } });
    const restarts = () => Math.max(...world.tasks(WEB).map((task) => task.restarts?.count ?? 0));
    for (let tick = 0; tick < 2_000 && restarts() < 7; tick += 1) world.tick();
    return { world, restarts };
  }

  it('starts again from the restart delay when the dependency returns', () => {
    const { world, restarts } = crashLooping();
    scale(world, OTHER, 0);
    expect(restarts()).toBe(7);
    scale(world, OTHER, 1);
    expect(restarts()).toBeGreaterThan(7);
    world.run(200);
    expect(restarts()).toBe(12);
  });

  it('continues when a healthy dependency gains a replica', () => {
    const { world, restarts } = crashLooping();
    scale(world, OTHER, 2);
    expect(restarts()).toBe(7);
  });
});

it("restarts what depends on a restored volume's service, in order, and repeats no migration", () => {
  const world = new ServiceWorld(1, 1);
  const add = (name, task, service, condition) => {
    const dependsOn = { services: service ? [{ service, condition }] : [] };
    return world.addService({ id: anId(name), spec: { annotations: { name }, task, dependsOn } });
  };
  const db = add('db', { container: { mounts: [{ type: 'volume', source: 'rows', target: '/rows' }] } });
  const migrate = add('migrate', { restart: { condition: 'none' } }, 'db', 'healthy');
  const web = add('web', {}, 'migrate', 'completed');
  const cache = add('cache', {}, 'db', 'healthy');
  const other = add('other', {});
  world.run(20);
  end(world, migrate, 'complete');
  world.run(20);
  const [{ nodeId }] = world.running(db);
  const restore = (action, phase, stopsUsers) => {
    const operation = { kind: 'restore', volumes: ['rows'], targetNodeId: nodeId, phase, stopsUsers };
    world.apply([{ action, kind: 'pin', object: { id: 'rows', nodeId, operation } }]);
  };
  const countRunning = () => [db, web, cache, other].map((id) => world.running(id).length);
  expect(countRunning()).toEqual([1, 1, 1, 1]);

  restore('create', 'stopping', true);
  world.run(20);
  expect([web, cache, other].map((id) => world.running(id).length)).toEqual([0, 0, 1]);
  restore('update', 'starting', false);
  world.orchestrate();
  expect(world.tasks(cache).map(({ holdReason }) => holdReason)).toContainEqual(expect.stringContaining('db'));
  world.run(20);
  expect(countRunning()).toEqual([1, 1, 1, 1]);
  expect([migrate, other].map((id) => world.tasks(id).length)).toEqual([1, 1]);
});
