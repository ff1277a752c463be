import { visibleFindings, visiblePin } from '@skep/access';
import { DockerError } from '@skep/docker-api';
import {
  currentCopyOf,
  isNewerThanBackup,
  lastBackupOf,
  minuteOf,
  replacedCopyOf,
  toBackupRetention,
  toVolumeSnapshots,
  validateServiceSpec,
} from '@skep/objects';
import { aCluster, anId, aSecret, aService, aTask } from '@skep/objects/testing';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { FakeRestic } from '../../../testing/fake-restic.ts';
import { failAtEveryStep, VolumeWorld } from '../../../testing/volume-world.ts';
import { planBackup } from '../../api/operator/backups/backup-plan.ts';
import { planRestore, refuseDoubtfulDefault } from '../../api/operator/backups/restore-plan.ts';
import { computeSettings, planSettings } from '../../api/operator/backups/settings-plan.ts';
import { planUndo } from '../../api/operator/backups/undo-plan.ts';
import { planVerification } from '../../api/operator/backups/verification-plan.ts';
import { computeProblems } from '../../monitoring/problems/problems.ts';
import { OperationFailure } from '../local-volumes/operation-errors.ts';
import { writePins } from '../local-volumes/operations/operation-records.ts';
import { isCancellable, kindOf } from '../local-volumes/operations/phases.ts';
import { backupRunner } from './backup-runner.ts';
import { backupSchedules } from './backup-schedules.ts';
import { RepositoryTurns } from './restic/repository-turns.ts';
import { Restic, ResticFailure } from './restic/restic.ts';
import { volumeWatchers } from './saving/volume-watcher.ts';
import { restoreRunner } from './restore-runner.ts';
import { verificationRunner } from './verification-runner.ts';

const VOLUMES = ['data', 'wal'];
const SETTINGS = { repository: 's3:host/bucket', passwordSecretId: anId('password'), credentialsSecretId: '' };
const policy = (others) => ({
  backups: {
    items: [
      {
        volume: 'data',
        method: 'stop',
        retention: toBackupRetention({ last: 1 }),
        dumpCommand: [],
        restoreCommand: [],
        ...others,
      },
    ],
  },
});

afterEach(() => vi.restoreAllMocks());

/** The service db has both volumes, and the commands of a user. */
function aWorld(spec = {}) {
  const turns = new RepositoryTurns();
  const world = new VolumeWorld(backupRunner(turns), restoreRunner(turns), verificationRunner(turns));
  const repository = new FakeRestic(world);
  vi.spyOn(Restic.prototype, 'run').mockImplementation(function (call) {
    return repository.run(this, call);
  });
  vi.spyOn(volumeWatchers, 'start').mockImplementation((run) => repository.watch(run));
  world.put('cluster', aCluster({ backups: SETTINGS }));
  world.put('secret', aSecret({ id: anId('password'), spec: { data: btoa('password') } }));
  world.addService('db', VOLUMES, spec);
  world.changeLeader();
  const { view } = world.store;
  let count = 0;
  const start = (plan) => {
    const facts = {
      principal: { role: 'admin', stacks: [] },
      id: `op${(count += 1)}`,
      nowMs: world.clock.wallTimeMs(),
    };
    const { change, result } = plan(facts);
    world.store.seed(...change.actions);
    return Object.assign(world, { result });
  };
  const backups = (volume) =>
    toVolumeSnapshots(repository.snapshots).filter((one) => (volume ?? one.volume) === one.volume);
  const choice = (node) => ({
    name: 'data',
    snapshot: backups('data').at(-1),
    snapshots: backups(),
    targetNodeId: node.nodeId,
  });
  return Object.assign(world, {
    repository,
    backups,
    backUp: (name = 'data', method) => start((facts) => planBackup(view, { name, method }, facts)),
    restore: (node = world.source) => start((facts) => planRestore(view, choice(node), facts)),
    undo: (force) => start((facts) => planUndo(view, { name: 'wal', force }, facts)),
    verify: (snapshot = backups('data').at(-1)) =>
      start((facts) => planVerification(view, { ...choice(world.source), snapshot }, facts)),
    /** Throws if a restore of this backup is refused. */
    accept: (index, request) => () =>
      refuseDoubtfulDefault(
        view,
        { name: 'data', source: '', snapshot: '', ...request },
        backups('data')[index],
        backups(),
      ),
    write: (version) => VOLUMES.forEach((name) => world.source.volumes.set(name, `${name} ${version}`)),
    problems: () =>
      computeProblems(view, { hasLeader: true, members: [] }, world.clock.wallTimeMs()).map(({ title }) => title),
  });
}

/** Version 1 is in a backup, and version 2 in service. */
async function aBackedUpWorld(spec) {
  const world = aWorld(spec);
  await world.backUp().settle();
  world.write(2);
  return world;
}

const dataOf = (node) => VOLUMES.map((name) => node.volumes.get(name));
const version = (number) => VOLUMES.map((name) => `${name} ${number}`);

/** The service runs on this version where its pins are, and nothing temporary is left. */
function expectServing(world, number, node = world.source) {
  expect(world.pins.map(({ nodeId, operation }) => [nodeId, operation])).toEqual(
    VOLUMES.map(() => [node.nodeId, undefined]),
  );
  expect(dataOf(node)).toEqual(version(number));
  expect(world.running.map(({ serviceName, nodeId }) => [serviceName, nodeId])).toEqual([['db', node.nodeId]]);
  expect(world.operation.needsCleanup).toBe(false);
  for (const { volumes, containers } of [world.source, world.target]) {
    expect([...volumes].filter(([name, data]) => name.includes('staging') || data === undefined)).toEqual([]);
    expect(containers.filter(({ isPaused }) => isPaused)).toEqual([]);
  }
}

/** With this data, the service writes an order to its second volume, and crashes. */
function writesAndCrashes(world, fatal) {
  world.worksWith = (data, node) => {
    if (data !== fatal) return true;
    world[node].volumes.set('wal', 'an order');
    world[node].written.add('wal');
    return false;
  };
  return world;
}

/** What the copies hold that the latest operation's notes name. */
const namedCopies = (world) =>
  [...world.operation.notes.join().matchAll(/stale copy, "(.+?)" on node (\w+)/g)].map(([, name, node]) =>
    world[node].volumes.get(name),
  );

const FAILURES = {
  'a change of leader': (world) => world.changeLeader(),
  'a stall of the node': (world) => world.source.stall(65_000),
  'the loss of the node': (world) => (world.source.isUp = false),
  'a cancellation': (world) => {
    if (world.operation.state !== 'running' || !isCancellable(world.operation)) return;
    const operation = { ...world.operation, cancelRequested: true };
    world.store.seed(...writePins(world.pins.map((pin) => ({ ...pin, operation }))).actions);
  },
};

describe.each([
  ['a change of leader', ['succeeded']],
  ['a stall of the node', ['succeeded']],
  ['the loss of the node', ['failed', 'succeeded']],
  ['a cancellation', ['cancelled', 'succeeded']],
])('with %s at any step', { timeout: 240_000 }, (failure, states) => {
  const fail = FAILURES[failure];

  it.each(['stop', 'pause'])('a backup by %s has both volumes or none, and the service runs', async (method) => {
    const check = (world) => {
      expectServing(world, 1);
      const sets = [...Map.groupBy(world.backups(), ({ setId }) => setId).values()];
      for (const set of sets) expect([...new Set(set.map(({ volume }) => volume))].sort()).toEqual(VOLUMES);
      if (world.operation.state === 'succeeded') expect(sets).toHaveLength(1);
    };
    expect(await failAtEveryStep(() => aWorld().backUp('data', method), fail, check)).toEqual(states);
  });

  it('a restore has replaced both volumes and kept their data, or has changed nothing', async () => {
    const check = (world) => {
      expectServing(world, world.operation.state === 'succeeded' ? 1 : 2);
      expect([...world.source.volumes.values()]).toEqual(expect.arrayContaining(version(2)));
    };
    expect(await failAtEveryStep(async () => (await aBackedUpWorld()).restore(), fail, check)).toEqual(states);
  });

  it('a restore that breaks the service keeps its writes, and is taken back or says it may be broken', async () => {
    const start = async () => writesAndCrashes(await aBackedUpWorld(), 'data 1').restore();
    const check = (world) => {
      if (world.source.written.size > 0) expect([...world.source.volumes.values()]).toContain('an order');
      if (world.operation.state === 'succeeded') expect(world.operation.unhealthy).toContain('It is not known');
      else expectServing(world, 2);
    };
    expect(await failAtEveryStep(start, fail, check)).toContain('failed');
  });

  it('a verification leaves the live task and its data alone', async () => {
    let before;
    const start = async () => {
      const world = await aBackedUpWorld();
      before = world.running;
      return world.verify();
    };
    const check = (world) => {
      expectServing(world, 2);
      expect(world.running).toEqual(before);
      expect(world.pins[0].backup.verification?.verified !== undefined).toBe(world.operation.state === 'succeeded');
    };
    expect(await failAtEveryStep(start, fail, check)).toEqual(states);
  });
});

describe('a backup', () => {
  it.each([
    ['stop', 'db'],
    ['pause', 'The backup of volume data keeps its services paused'],
  ])(
    'by %s lets the service run again when the storage stalls, and is a problem until then',
    async (method, problem) => {
      const world = aWorld();
      world.repository.stalls = () => world.operation.phase === 'final-copy';
      world.repository.canCopy = () => world.operation.phase !== 'final-copy';
      await world.backUp('data', method).settle(90_000);
      expect(world.problems()).toEqual([expect.stringContaining(problem)]);
      await world.finish();
      expect(world.operation.error).toContain('no progress for 2 minutes');
      expectServing(world, 1);
    },
  );

  it('is repeated if restic fails after its node was away', async () => {
    const world = aWorld();
    vi.spyOn(Restic.prototype, 'run').mockImplementationOnce(async () => {
      world.source.stall(8_000);
      await world.clock.sleep(10_000, new AbortController().signal);
      throw new ResticFailure('no route to host', '');
    });
    await world.backUp().finish();
    expect(world.operation).toMatchObject({ state: 'succeeded', error: '' });
  });

  it("counts beside another program's backup, and leaves earlier ones for the upkeep to tag", async () => {
    const world = aWorld();
    world.repository.lock = 'shared';
    await world.backUp().settle();
    const [{ id }] = world.backups('data');
    expect(world.pins[0].backup).toMatchObject({ succeededAtMs: expect.any(Number), untidy: true });
    expect(world.operation.notes).toContainEqual(expect.stringContaining('Both IDs work'));
    world.repository.lock = undefined;
    await world.backUp().finish();
    expect(world.operation.notes).not.toContainEqual(expect.stringContaining('Both IDs work'));
    expect(world.backups('data').map(({ formerId }) => formerId !== undefined)).toEqual([false, true]);
    expect([world.backups('data')[0].id, world.pins[0].backup.untidy]).toEqual([id, true]);
  });

  it('says that its ID may change if its node is lost before it is tagged', async () => {
    const world = aWorld();
    world.onStep = () => (world.source.isUp &&= world.operation.phase !== 'tidying');
    await world.backUp().settle();
    expect(world.operation.state).toBe('succeeded');
    expect(world.operation.notes).toContainEqual(expect.stringContaining('Both IDs work'));
    await world.stop();
  });

  it('waits for its turn on a busy node, where a restore and a verification do not', async () => {
    const world = await aBackedUpWorld();
    const node = world.store.view.get('node', world.source.nodeId);
    world.put('node', {
      ...node,
      description: { ...node.description, resources: { memoryBytes: 1e9, nanoCpus: 1e9 } },
    });
    const stuck = ['a', 'b'];
    world.repository.stalls = ({ volumes }) => stuck.includes(volumes?.[0].name);
    for (const name of stuck) {
      world.addVolume(name);
      world.backUp(name, 'live');
    }
    for (const start of [world.restore, world.verify]) {
      await start().settle(60_000);
      expect(world.operation.state).toBe('succeeded');
    }
    await world.backUp().settle(60_000);
    expect(world.operation).toMatchObject({ state: 'running', phase: 'waiting' });
    await world.settle(31 * 60_000);
    expect(world.operation.state).toBe('succeeded');
    await world.stop();
  });

  it('ends a hung verification, which leaves nothing behind and rejects nothing', async () => {
    const world = await aBackedUpWorld();
    world.repository.stalls = ({ purpose }) => purpose === 'restore the snapshot';
    await world.verify().settle(10_000);
    await world.backUp('wal', 'live').finish();
    expectServing(world, 2);
    expect(world.operation).toMatchObject({ verifies: true, state: 'cancelled' });
    expect(world.backups('wal').map(({ verified }) => verified)).toEqual([undefined, undefined]);
  });

  it('on a schedule waits half an hour for a verification, and then ends it', async () => {
    const world = await aBackedUpWorld(policy({ schedule: { cron: '* * * * *', timeZone: '' } }));
    const kindAfter = (waitMs) => {
      world.clock.jump(waitMs);
      const { changes } = backupSchedules(() => 'due').compute(world.store.view, '', world.clock.wallTimeMs());
      for (const { actions } of changes) world.store.seed(...actions);
      return kindOf(world.operation);
    };
    kindAfter(0);
    world.repository.stalls = ({ purpose }) => purpose === 'restore the snapshot';
    await world.verify().settle(10_000);
    expect([kindAfter(29 * 60_000), kindAfter(2 * 60_000)]).toEqual(['verification', 'backup']);
    await world.finish();
    expect(world.operation.state).toBe('succeeded');
  });

  it('stops one service of a stack at a time', async () => {
    const inStack = (name) => ({ annotations: { name, labels: { 'com.docker.stack.namespace': 'shop' } } });
    const world = aWorld(inStack('db'));
    world.addVolume('peer');
    world.addService('peer', ['peer'], inStack('peer'));
    const counts = new Set();
    world.store.subscribe(() => counts.add(world.running.length));
    await world.backUp('data', 'stop').backUp('peer', 'stop').finish();
    expect([[...counts].sort(), world.backups().length]).toEqual([[1, 2], 3]);
  });

  it('pauses a task that its paused node would not start again', async () => {
    const world = aWorld();
    const before = world.running;
    const node = world.store.view.get('node', world.store.view.get('pin', 'data').nodeId);
    const object = { ...node, spec: { ...node.spec, availability: 'pause' } };
    world.store.seed({ action: 'update', kind: 'node', object });
    await world.backUp('data', 'stop').finish();
    expect(world.operation.notes[0]).toMatch(/paused instead of stopped.*could not start again/);
    expect([world.running, world.backups()[0].method]).toEqual([before, 'pause']);
  });

  it.each([
    ['a job', { kind: 'replicated-job' }],
    ['what may be a worker', { kind: 'replicated', replicas: 1 }],
  ])('pauses %s that may not start again', async (_, mode) => {
    const world = aWorld();
    const mounts = [{ type: 'volume', source: 'data', target: '/data', readOnly: false }];
    world.addService('import', [], { mode, task: { container: { mounts }, restart: { condition: 'none' } } });
    const before = world.running;
    world.backUp('data', 'stop');
    if (mode.kind === 'replicated-job') await world.clock.advance(10 * 60_000);
    await world.finish();
    expect(world.operation.notes[0]).toMatch(/paused instead of stopped. import uses.*x-run-once: false/);
    expect([world.running, world.backups()[0].method]).toEqual([before, 'pause']);
  });

  it.each([
    ['is gone', { exists: false }, 'cannot be found'],
    ['is empty', { snapshots: [] }, 'has no backup of the volume "data"'],
  ])('fails if the repository %s', async (_, change, error) => {
    const world = await aBackedUpWorld();
    Object.assign(world.repository, change);
    await world.backUp().finish();
    expect(world.operation.error).toContain(error);
    expect(world.repository).toMatchObject(change);
  });

  it('keeps the verified backup and those of a former volume, each with its set', async () => {
    const world = await aBackedUpWorld(policy());
    const contents = () =>
      world.repository.snapshots.flatMap(({ data, tags }) => (tags.includes('proof') ? [] : data)).sort();
    await world.verify().settle();
    // As after a restore of the cluster's state.
    for (const pin of world.pins) world.put('pin', { ...pin, backup: { ...pin.backup, verification: {} } });
    for (const number of [2, 3]) {
      world.write(number);
      await world.backUp().settle();
    }
    expect(contents()).toEqual([...version(1), ...version(3)].sort());
    world.source.stamps.clear();
    for (const number of [4, 5]) {
      world.write(number);
      await world.backUp().settle();
    }
    expect(contents()).toEqual([...version(1), ...version(3), ...version(5)].sort());
    await world.stop();
  });

  it('of an earlier release is continued, and a re-created volume is not saved unasked', async () => {
    const world = aWorld(policy({ schedule: { cron: '* * * * *', timeZone: '' } }));
    const tags = [
      'volume=data',
      `cluster=${world.store.view.cluster().id}`,
      'stack=',
      'method=stop',
      'run=old',
      'good',
    ];
    world.repository.snapshots.push({ id: 'e'.repeat(64), takenAtMs: 1, tags, data: 'data 0' });
    world.put('pin', { ...world.pins[0], backup: { succeededAtMs: 1 } });
    const aMinuteLater = async () => {
      await world.clock.advance(60_000);
      const { changes } = backupSchedules(() => `op${world.clock.wallTimeMs()}`).compute(
        world.store.view,
        '',
        world.clock.wallTimeMs(),
      );
      for (const { actions } of changes) world.store.seed(...actions);
      await world.settle();
    };
    await aMinuteLater();
    await aMinuteLater();
    expect(world.repository.snapshots.map(({ data }) => data)).toEqual(version(1));
    world.source.stamps.clear();
    await aMinuteLater();
    expect(world.operation.error).toContain('was created again');
    await world.stop();
  });
});

describe('a restore', () => {
  it('ends work that may not start again, says so, and does not blame the data', async () => {
    const world = await aBackedUpWorld();
    const mounts = [{ type: 'volume', source: 'data', target: '/data', readOnly: false }];
    world.addService('import', [], { task: { container: { mounts }, restart: { condition: 'none' } } });
    await world.restore().settle();
    expect(world.operation).toMatchObject({ state: 'succeeded' });
    expect(world.operation.unhealthy).toBeUndefined();
    expect(world.operation.notes).toContainEqual(expect.stringMatching(/^import was stopped.*job run import/));
  });

  it.each(['source', 'target'])('on the %s node is undone, and the undo too', async (node) => {
    const world = await aBackedUpWorld();
    const { identity } = currentCopyOf(world.pins[0]);
    await world.restore(world[node]).settle();
    await world.undo().settle();
    expectServing(world, 2);
    await world.undo().finish();
    expectServing(world, 1, world[node]);
    expect(JSON.parse(world[node].stamps.get('data'))).toEqual({
      version: 1,
      identity,
      generation: currentCopyOf(world.pins[0]).generation,
    });
  });

  it.each([
    [false, [expect.stringMatching(/^Node source did not answer, so db may still be running there/)]],
    [true, ['data', 'files'].map(() => expect.stringContaining('replaced stays on node'))],
  ])('on another node warns of a server that it could not stop; the former node is up: %s', async (isUp, notes) => {
    const world = await aBackedUpWorld();
    world.source.isUp = isUp;
    await world.restore(world.target).finish();
    expect(world.operation).toMatchObject({ state: 'succeeded', notes });
  });

  it('on another node does not wait for a migration on the lost one', async () => {
    const world = await aBackedUpWorld();
    const mounts = [{ type: 'volume', source: 'data', target: '/data', readOnly: false }];
    world.addService('migrate', [], { task: { container: { mounts }, restart: { condition: 'none' } } });
    const dependsOn = { services: [{ service: 'migrate', condition: 'completed' }] };
    world.put('service', aService({ id: anId('web'), spec: { annotations: { name: 'web' }, dependsOn } }));
    world.source.isUp = false;
    const node = world.store.view.get('node', world.source.nodeId);
    world.put('node', { ...node, status: { ...node.status, state: 'down' } });
    await world.restore(world.target).settle(5 * 60_000);
    expect(world.operation.state).toBe('succeeded');
    await world.stop();
  });

  it('on another node warns also if the store has forgotten the task that it could not stop', async () => {
    const world = await aBackedUpWorld();
    world.source.isUp = false;
    for (const kind of ['service', 'task']) {
      for (const { id } of world.store.view.list(kind)) world.store.seed({ action: 'remove', kind, id });
    }
    await world.restore(world.target).finish();
    expect(world.operation.notes).toEqual([expect.stringContaining('a container with this volume may still be')]);
  });

  it('on another node returns to the former one if the service breaks', async () => {
    const world = Object.assign(await aBackedUpWorld(), { worksWith: (data) => data !== 'data 1' });
    await world.restore(world.target).finish();
    expect(world.operation.error).toMatch(/db is not healthy: it crashed.*former data is back/);
    expectServing(world, 2);
    expect([...world.target.volumes.keys(), JSON.parse(world.source.stamps.get('data')).retiredAtMs]).toEqual([
      undefined,
    ]);
  });

  it.each(['source', 'target'])('on the %s node that is taken back names the written copies', async (node) => {
    const world = writesAndCrashes(await aBackedUpWorld(), 'data 1');
    await world.restore(world[node]).finish();
    expectServing(world, 2);
    expect(namedCopies(world)).toEqual(['data 1', 'an order']);
    expect(world.undo).toThrow('none has succeeded');
  });

  it('that is taken back without its node names the copies there', async () => {
    const world = writesAndCrashes(await aBackedUpWorld(), 'data 1');
    world.onStep = () => (world.target.isUp &&= world.operation.phase !== 'reverting');
    await world.restore(world.target).finish();
    expectServing(world, 2);
    expect(namedCopies(world)).toEqual(['data 1', 'an order']);
  });

  it('that breaks the service stays if the former node has been removed', async () => {
    const world = writesAndCrashes(await aBackedUpWorld(), 'data 1');
    const { nodeId: id } = world.source;
    world.onStep = () => {
      if (world.operation.phase !== 'starting' || !world.store.view.get('node', id)) return;
      world.store.seed({ action: 'remove', kind: 'node', id });
    };
    await world.restore(world.target).settle(120_000);
    expect(world.operation).toMatchObject({ state: 'succeeded', unhealthy: expect.stringContaining('not healthy') });
    expect(dataOf(world.target)).toEqual(['data 1', 'an order']);
    await world.stop();
  });

  it('that is taken back leaves no copy if nothing was written', async () => {
    const world = Object.assign(await aBackedUpWorld(), { worksWith: (data) => data !== 'data 1' });
    await world.restore().finish();
    expect([...world.source.volumes.values()]).toEqual(version(2));
  });

  it('keeps the restored data if the service was broken before, and says that it still is', async () => {
    const world = Object.assign(await aBackedUpWorld(), { worksWith: () => false });
    world.put('task', { ...world.running[0], status: { ...world.running[0].status, state: 'failed' } });
    for (const container of world.source.containers) container.isRunning = false;
    await world.restore().finish();
    expect(world.operation).toMatchObject({
      state: 'succeeded',
      unhealthy: expect.stringContaining('db is not healthy'),
    });
    expect(dataOf(world.source)).toEqual(version(1));
  });

  it('is judged by a service that a deploy gives the volumes during the stop', async () => {
    const world = Object.assign(await aBackedUpWorld(), { worksWith: (data) => data !== 'data 1' });
    world.restore();
    world.onStep = () => {
      if (world.operation.phase !== 'installing' || world.store.view.get('service', anId('db')) === undefined) return;
      world.store.seed({ action: 'remove', kind: 'service', id: anId('db') });
      world.addService('renamed', VOLUMES);
    };
    await world.finish();
    expect(world.operation.unhealthy).toContain('renamed is not healthy');
  });

  it('waits for a container that still has its staging volume', async () => {
    const world = await aBackedUpWorld();
    const find = world.source.find.bind(world.source);
    const freeAtMs = world.clock.monotonicMs() + 5_000;
    world.source.find = (request) =>
      request.method === 'DELETE' && world.clock.monotonicMs() < freeAtMs
        ? Promise.reject(new DockerError(409, 'volume is in use'))
        : find(request);
    await world.restore().finish();
    expectServing(world, 1);
  });

  it('is refused before it writes, if the data does not fit', async () => {
    const world = await aBackedUpWorld();
    world.source.roomBytes = 5;
    world.onStep = () => expect([...world.source.volumes.values()]).not.toContain('partial');
    await world.restore().finish();
    expect(world.operation.error).toContain('to spare');
    expectServing(world, 2);
  });
});

describe('viewers get no output', () => {
  const seenBy = (role, { store: { view }, pins, clock }) => {
    const principal = { name: 'ann', role, stacks: [] };
    const problems = computeProblems(view, { hasLeader: true, members: [] }, clock.wallTimeMs());
    const own = problems.filter(({ subject }) => subject === 'volume');
    return JSON.stringify([pins.map((pin) => visiblePin(view, principal, pin)), visibleFindings(view, own, principal)]);
  };

  it.each(['verify', 'restore'])('of a task that fails to %s', async (action) => {
    const world = Object.assign(await aBackedUpWorld(), { worksWith: (data) => data !== 'data 1' });
    await world[action]().settle();
    expect(world.operation.error).toContain('it crashed');
    expect(world.operation.quoted?.outputs).toEqual([expect.stringContaining('it crashed')]);
    expect(seenBy('viewer', world)).not.toContain('it crashed');
  });

  it.each(['backUp', 'verify'])('in the reworded messages of a failure to %s', async (action) => {
    const world = await aBackedUpWorld();
    for (const runner of world.runners) {
      runner.run = async ({ lead: run }) => {
        await run.save({ notes: [`First came ${run.quote('row 1')}.`] });
        throw new OperationFailure(`Then came ${run.quote('row 2')}.`);
      };
    }
    await world[action]().settle();
    expect(seenBy('viewer', world)).toContain('"reason":"Then came <redacted>. ');
    expect(seenBy('viewer', world)).not.toMatch(/row \d/);
    expect(seenBy('operator', world)).toContain('"reason":"Then came row 2. ');
  });
});

it('a verification that fails is a problem until one succeeds', async () => {
  const world = Object.assign(await aBackedUpWorld(), { worksWith: (data) => data !== 'data 1' });
  await world.verify().settle();
  expect(world.problems()).toEqual(VOLUMES.map((name) => `The last verification of volume ${name} failed`));
  expect(world.accept(0)).toThrow('has failed its verification');
  expect(world.accept(0, { snapshot: 'latest' })).not.toThrow();
  await world.backUp().settle();
  await world.verify().finish();
  expect([world.problems(), world.operation.notes]).toEqual([[], [expect.stringContaining('passed its health check')]]);
});

it.each([
  ['returns', 60_000, { succeededAtMs: expect.any(Number), verified: expect.anything() }],
  ['stays away', 200_000, { error: expect.stringContaining('was unreachable') }],
])('a verification whose copy fails while its node is away and %s does not blame the backup', async (_, ms, want) => {
  const world = (await aBackedUpWorld()).verify();
  world.worksWith = () => {
    world.worksWith = () => true;
    world.source.stall(ms);
    return false;
  };
  await world.finish();
  expect(world.pins[0].backup.verification).toEqual(want);
});

describe.each([
  ['ahead', 86_400_000],
  ['behind', -86_400_000],
])('with a clock that is a day %s for a while', (_, offsetMs) => {
  /** Runs the steps in turn. The clock is wrong during the one at `index`. */
  async function inTurn(world, index, ...steps) {
    for (const [at, step] of steps.entries()) {
      if (at === index) world.clock.jump(offsetMs);
      await step();
      if (at === index) world.clock.jump(-offsetMs);
    }
  }
  const backUp = (world, number) => () => (world.write(number), world.backUp().settle());

  it.each([
    [0, 'keeps all', {}],
    [1, 'keeps all', {}],
    [0, 'keeps one', policy()],
    [1, 'keeps one', policy()],
  ])('in backup %i, a restore takes the last one if retention %s', async (index, _name, spec) => {
    const world = aWorld(spec);
    await inTurn(world, index, backUp(world, 1), backUp(world, 2));
    world.write(3);
    await world.restore().finish();
    expectServing(world, 2);
  });

  it("on the leader alone, a backup has both clocks' dates and a warning, until the next one", async () => {
    const world = aWorld(policy({ schedule: { cron: '0 * * * *', timeZone: '' } }));
    const last = () => lastBackupOf(world.store.view.cluster(), world.pins[0]);
    world.clock.jump(3 * Math.abs(offsetMs));
    world.source.clockSkewMs = -offsetMs;
    await inTurn(world, 0, backUp(world, 1));
    expect(Math.abs(last().nodeAtMs - world.clock.wallTimeMs())).toBeLessThan(60_000);
    expect(world.problems()).toEqual(VOLUMES.map((one) => `The age of the last backup of volume ${one} is not known`));
    world.source.clockSkewMs = 60_000;
    await backUp(world, 2)();
    expect([last().nodeAtMs, world.problems()]).toEqual([undefined, []]);
    await world.stop();
  });

  it('on all nodes, a backup does not delay the overdue warning', async () => {
    const world = aWorld(policy({ schedule: { cron: '0 * * * *', timeZone: '' } }));
    await inTurn(world, 0, backUp(world, 1));
    expect(world.problems().includes('The age of the last backup of volume data is not known')).toBe(offsetMs > 0);
    world.clock.jump(8 * 3_600_000);
    world.source.volumes.delete('data');
    await world.backUp().settle();
    expect(world.problems()).toContain('The backup of volume data is overdue');
    await world.stop();
  });

  it.each([0, 1])('in backup %i, the last one stays the verified one', async (index) => {
    const world = aWorld();
    await inTurn(world, index, backUp(world, 1), backUp(world, 2));
    const [older, newer] = world.backups('data');
    for (const snapshot of [older, newer, older]) await world.verify(snapshot).settle();
    const { snapshotId } = world.pins[0].backup.verification.verified;
    expect(world.repository.snapshots.find(({ id }) => id === snapshotId).data).toBe('data 2');
    await world.stop();
  });

  it.each([0, 1, 2])('in step %i, replaced data counts as newer until the next backup', async (index) => {
    const world = aWorld();
    const isNewer = ([pin]) =>
      isNewerThanBackup(pin, replacedCopyOf(pin), lastBackupOf(world.store.view.cluster(), pin));
    const restore = async () => {
      await world.restore().settle();
      expect(isNewer(world.pins)).toBe(true);
    };
    await inTurn(world, index, backUp(world, 1), restore, backUp(world, 2));
    expect(isNewer(world.pins)).toBe(false);
    await world.stop();
  });

  it.each([0, 1, 2, 3])('in step %i, a backup counts for the repository that has it', async (index) => {
    const world = aWorld();
    const { view } = world.store;
    const last = () => lastBackupOf(view.cluster(), world.pins[0]);
    const changeTo = (repository) => () => {
      const request = { repository, passwordSecret: SETTINGS.passwordSecretId };
      world.store.seed(
        ...planSettings(view, computeSettings(view, request, world.clock.wallTimeMs(), true), []).change.actions,
      );
      world.repository.snapshots = [];
      expect(last()).toMatchObject({ atMs: undefined, verified: undefined });
    };
    const prove = async () => {
      await world.backUp().settle();
      await world.verify().settle();
      expect(last()).toMatchObject({
        atMs: expect.any(Number),
        verified: expect.objectContaining({ snapshotId: world.backups('data')[0].id }),
      });
    };
    await inTurn(world, index, changeTo('s3:host/a'), prove, changeTo('s3:host/b'), prove);
    await world.stop();
  });

  it.each([0, 1, 2, 3, 4, 5, 6, 7])('in step %i, restores and undos name just the missing migration', async (index) => {
    const world = aWorld();
    for (const pin of world.pins) world.put('pin', { ...pin, stack: 'shop' });
    const annotations = { name: 'migrate', labels: { 'com.docker.stack.namespace': 'shop' } };
    const service = aService({ id: anId('migrate'), spec: { annotations, task: { restart: { condition: 'none' } } } });
    world.put('service', service);
    const migrate = (specVersion) => () => {
      const status = { state: 'complete', timestampMs: world.clock.wallTimeMs() };
      world.put('task', aTask({ id: anId(`run${specVersion}`), serviceId: service.id, specVersion, status }));
    };
    const expecting = (isNamed, start) => async () => {
      expect(start().result().warnings.join().includes('job run migrate')).toBe(isNamed);
      await world.settle();
    };
    await inTurn(
      world,
      index,
      migrate(1),
      backUp(world, 1),
      expecting(false, world.restore),
      migrate(2),
      expecting(true, world.undo),
      expecting(false, world.undo),
      expecting(true, world.restore),
      // A later backup of that data lacks the migration too, until it has run again.
      backUp(world, 2),
      expecting(true, world.restore),
      migrate(3),
      backUp(world, 3),
      expecting(false, world.restore),
    );
    expect(world.operation.notes.join()).not.toContain('job run migrate');
    // One that completes while the restore loads its data is named at the end.
    world.restore();
    migrate(4)();
    await world.finish();
    expect(world.operation.notes.join()).toContain('job run migrate');
  });
});

describe('an undo', () => {
  /** Restores version 1 over version 2, and then over version 3 as `change` leaves it. */
  async function restoredTwice(change) {
    const world = await aBackedUpWorld();
    await world.restore().settle();
    world.write(3);
    change(world.source.volumes);
    await world.restore().settle();
    return world;
  }
  /** Leaves the pins as 0.3.0 stored them. */
  function forgetLastRestore(world) {
    for (const { lastRestore: _, ...pin } of world.pins) world.put('pin', pin);
  }
  const emptyBoth = (volumes) => volumes.set('data', '').set('wal', '');

  it.each([
    ['both were empty', emptyBoth, ['', '']],
    ['both were empty, and 0.3.0 recorded it', emptyBoth, ['', ''], forgetLastRestore],
    ['one was empty', (volumes) => volumes.set('data', ''), ['', 'wal 3']],
    ['the named one had vanished', (volumes) => volumes.delete('wal'), ['data 3', '']],
  ])('covers the volumes of the latest restore if %s', async (_, change, data, age) => {
    const world = await restoredTwice(change);
    age?.(world);
    await world.undo().settle();
    expect(dataOf(world.source)).toEqual(data);
    await world.undo().finish();
    expectServing(world, 1);
  });

  // Without its last restore, a vanished volume has the records that an empty one did in 0.3.0.
  it.each([
    [VOLUMES, 'no copy is known'],
    [VOLUMES, 'no copy is known', forgetLastRestore],
    [['data'], '"data", which has no copy of its former data', forgetLastRestore],
  ])('is refused if there is no copy of %j', async (names, reason, age) => {
    const world = await restoredTwice((volumes) => names.forEach((name) => volumes.delete(name)));
    age?.(world);
    expect(world.undo).toThrow(reason);
    for (const pin of world.pins) world.put('pin', { ...pin, history: { items: [] } });
    expect(world.undo).toThrow(reason);
    await world.stop();
  });

  it('of an undo says that the data is that of the backup', async () => {
    const world = await aBackedUpWorld();
    const facts = { principal: { role: 'admin', stacks: [] }, id: 'plan' };
    const warnings = () =>
      planUndo(world.store.view, { name: 'data' }, { ...facts, nowMs: world.clock.wallTimeMs() }).result().warnings;
    await world.restore().settle();
    expect(warnings()).toEqual([]);
    await world.undo().settle();
    const [{ id, takenAtMs }] = world.backups('data');
    const period = `between the backup ${id.slice(0, 8)} (dated ${minuteOf(takenAtMs)}) and its restore`;
    expect(warnings()).toEqual([expect.stringContaining(period)]);
    await world.undo().finish();
    expect(warnings()).toEqual([expect.stringMatching(/written between its replacement .* and the undo/)]);
  });

  it('goes back past a restore that was taken back only if it is forced', async () => {
    const world = await aBackedUpWorld();
    await world.restore().settle();
    world.write(3);
    await writesAndCrashes(world, 'data 1').restore().settle();
    expect(world.undo).toThrow(/did not succeed, so there is nothing to undo.*--force/);
    await world.undo(true).settle();
    expect(dataOf(world.source)).toEqual(version(2));
    await world.undo().finish();
    expectServing(world, 3);
  });

  it.each([
    ['the same machine', true],
    ['another machine with volumes of those names', false],
  ])('after a restore onto %s, which has joined in place of a lost node, works: %s', async (_, isSame) => {
    const world = await aBackedUpWorld();
    const node = world.store.view.get('node', world.source.nodeId);
    for (const name of VOLUMES) {
      world.target.volumes.set(name, world.source.volumes.get(name));
      if (isSame) world.target.stamps.set(name, world.source.stamps.get(name));
    }
    world.source.isUp = false;
    world.put('node', { ...node, status: { ...node.status, state: 'down' } });
    await world.restore(world.target).settle();
    if (isSame) await world.undo().settle();
    else expect(world.undo).toThrow('which has the replaced data, is down');
    expect(dataOf(world.target)).toEqual(version(isSame ? 2 : 1));
    await world.stop();
  });

  it('dates the data of a lost node by its loss', async () => {
    const world = await aBackedUpWorld();
    const node = world.store.view.get('node', world.source.nodeId);
    const lostAtMs = world.clock.wallTimeMs() - 3 * 86_400_000;
    world.source.isUp = false;
    world.put('node', { ...node, status: { ...node.status, state: 'down', sinceAtMs: lostAtMs } });
    await world.restore(world.target).settle();
    expect(world.undo).toThrow('which has the replaced data, is down');
    world.source.isUp = true;
    world.put('node', node);
    const warnings = [expect.stringContaining(`was lost at ${minuteOf(lostAtMs)}`)];
    expect(world.undo().result()).toMatchObject({ replacedAtMs: lostAtMs, warnings });
    await world.finish();
  });

  it('is refused if one of the volumes has been restored alone since', async () => {
    const world = await aBackedUpWorld();
    await world.restore().settle();
    await world.backUp('data', 'live').settle();
    await world.restore().finish();
    expect(world.undo).toThrow('"data", which has been restored again since');
  });

  it('is refused after a later swap was abandoned on the node with the replaced data', async () => {
    const world = await aBackedUpWorld();
    await world.restore(world.target).settle();
    world.onStep = () =>
      (world.source.isUp &&= world.operation.state !== 'running' || dataOf(world.source)[0] !== 'data 1');
    await world.restore(world.source).finish();
    expect([world.operation.state, dataOf(world.source)]).toEqual(['failed', ['data 1', 'wal 2']]);
    expect(world.undo).toThrow('no copy is known');
  });

  it.each(['source', 'target'])('of a restore on the %s node keeps its writes if it is taken back', async (node) => {
    const world = await aBackedUpWorld();
    await world.restore(world[node]).settle();
    await writesAndCrashes(world, 'data 2').undo().settle();
    expect(namedCopies(world)).toEqual(['data 2', 'an order']);
    await Object.assign(world, { worksWith: () => true })
      .undo()
      .finish();
    expect(dataOf(world.source)).toEqual(['data 2', 'an order']);
  });
});

describe('a rejection', () => {
  /** Of three backups, the second and third have failed, and then the first has passed. */
  async function rejectedTwice(prepare = () => undefined) {
    const world = await aBackedUpWorld();
    await world.backUp().settle();
    await world.backUp().settle();
    world.worksWith = (data) => data !== 'data 2';
    prepare(world);
    for (const index of [2, 1, 0]) await world.verify(world.backups('data')[index]).settle();
    return world;
  }
  const refusing = (world) =>
    vi.spyOn(Restic.prototype, 'run').mockImplementation(function (call) {
      return call.command.includes('rejection')
        ? Promise.reject(new ResticFailure('full', ''))
        : world.repository.run(this, call);
    });

  it.each([
    ['takes', undefined],
    ['refuses', refusing],
  ])('that the repository %s stays until the same backup passes', async (_, prepare) => {
    const world = await rejectedTwice(prepare);
    expect(world.accept(2)).toThrow('has failed its verification. The newest that has passed is');
    expect(world.problems()).toEqual(VOLUMES.map((name) => `A verification of volume ${name} has failed`));
    await Object.assign(world, { worksWith: () => true })
      .verify()
      .finish();
    expect(world.accept(2)).not.toThrow();
    expect(world.accept(1)).toThrow('has failed its verification');
    expect(world.problems()).toEqual([]);
  });

  it("outlasts tidying and the cluster's state, and holds for a restore into another volume", async () => {
    const world = await rejectedTwice();
    await world.backUp('wal', 'live').finish();
    for (const { id } of world.pins) world.store.seed({ action: 'remove', kind: 'pin', id });
    expect(world.accept(2)).toThrow('has failed its verification');
    expect(world.accept(2, { name: 'copy', source: 'data' })).toThrow('--snapshot latest --from data copy');
  });

  it.each(['nothing', 'volume', 'policy', 'holder'])(
    'stays when its service is gone, and leaves another: %s',
    async (left) => {
      const world = Object.assign(await rejectedTwice(), { worksWith: () => true });
      world.store.seed({ action: 'remove', kind: 'service', id: anId('db') });
      if (left !== 'nothing') world.addService('web', VOLUMES, left === 'holder' ? policy() : {});
      if (left === 'policy') {
        const backupPolicy = { policy: policy().backups.items[0], serviceId: '', stack: '', hasCommands: true };
        world.put('pin', { ...world.pins[0], backupPolicy });
      }
      await world.verify().finish();
      expect(world.operation.error).toContain('stays rejected');
      expect(world.accept(2)).toThrow('has failed its verification');
    },
  );

  it('overrules an earlier proof', async () => {
    const world = await aBackedUpWorld();
    await world.verify().settle();
    await Object.assign(world, { worksWith: () => false })
      .verify()
      .finish();
    expect([world.backups('data')[0].verified, world.pins[0].backup.verification.verified]).toEqual([false, undefined]);
  });
});

describe("a verification's copy", () => {
  const mount = (type, source, readOnly = false) => ({
    type,
    source,
    target: `/at/${source.replaceAll('/', '')}`,
    readOnly,
    tmpfsSizeBytes: 0,
  });
  async function verifyWith(mounts, others, worksWith = () => true) {
    const world = await aBackedUpWorld({
      task: { container: { mounts: [mount('volume', 'data'), ...mounts], ...others } },
    });
    world.worksWith = worksWith;
    world.onStep = () => (world.copy ??= world.store.view.byName('service', 'skep-verify-op2')?.spec);
    await world.verify().finish();
    return world;
  }

  it('has no network, device, socket or live directory, and leaves nothing behind', async () => {
    const binds = ['/file', '/special', '/directory', '/a,b/directory'].map((path) => mount('bind', path));
    const devices = { mappings: [{ source: '/dev/ttyUSB0' }], requests: [], cgroupRules: ['c 188:* rw'] };
    const world = await verifyWith([mount('volume', 'wal', true), mount('volume', 'cache'), ...binds], {
      devices,
      privileged: true,
      isolation: { hostPid: true, hostIpc: true, runtime: '' },
    });
    const { container, networks } = world.copy.task;
    expect(validateServiceSpec(world.copy)).toEqual([]);
    expect(container.mounts.map(({ source, readOnly }) => [source, readOnly])).toEqual([
      ['skep-staging-op2-0', false],
      ['skep-staging-op2-2', true],
      ['', false],
      ['/file', true],
      ['skep-staging-op2-4', false],
      ['', false],
    ]);
    expect(networks).toMatchObject([{ target: 'none' }]);
    expect(JSON.stringify(container)).not.toMatch(/hostPid|privileged|ttyUSB|188/);
    expect(world.operation.notes[0]).toContain('an empty folder at /at/a,bdirectory');
    expectServing(world, 2);
  });

  it.each([
    ['It lacked a mounted folder', [mount('bind', '/a,b/directory')], (data) => data !== 'data 1'],
    ['It runs on an empty volume', [], (data) => data !== 'data 1'],
    ['It also fails on an empty volume', [], () => false],
  ])('that fails names both causes, and stops a plain restore: %s', async (evidence, mounts, worksWith) => {
    const world = await verifyWith(mounts, {}, worksWith);
    expect(world.operation.error).toContain(evidence);
    expect(world.operation.error).toContain('Either the backup is damaged, or the service cannot run alone');
    expect(world.accept(0)).toThrow(/None has passed.*--snapshot latest/);
  });

  it('that is slow to end leaves no staging volume, although its volume is removed meanwhile', async () => {
    const world = await aBackedUpWorld();
    const find = world.source.find.bind(world.source);
    world.worksWith = () => {
      world.source.find = (request) =>
        request.method === 'DELETE' ? Promise.reject(new DockerError(409, 'volume is in use')) : find(request);
      return false;
    };
    await world.verify().settle();
    world.store.seed({ action: 'remove', kind: 'service', id: anId('db') });
    for (const { id } of world.pins) world.store.seed({ action: 'remove', kind: 'pin', id });
    expect([...world.source.volumes.keys()]).not.toEqual(VOLUMES);
    world.source.find = find;
    await world.finish();
    expect([...world.source.volumes.keys()]).toEqual(VOLUMES);
  });

  it('that cannot be set up does not blame the backup', async () => {
    const world = await verifyWith([mount('bind', '/missing')]);
    expect(world.operation.error).toContain('has no path /missing');
    expect(world.accept(0)).not.toThrow();
  });
});
