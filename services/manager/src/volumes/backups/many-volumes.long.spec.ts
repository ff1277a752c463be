import { STACK_LABEL, toStackBackups, toVolumeSnapshots } from '@skep/objects';
import { aCluster, anId, aSecret } from '@skep/objects/testing';
import { afterEach, expect, it, vi } from 'vitest';
import { FakeRestic } from '../../../testing/fake-restic.ts';
import { REVISION } from '../../../testing/stack-backup-world.ts';
import { VolumeWorld } from '../../../testing/volume-world.ts';
import { planBackup } from '../../api/operator/backups/backup-plan.ts';
import { planRestore } from '../../api/operator/backups/restore-plan.ts';
import { planStackBackup } from '../../api/operator/backups/stack-backup-plan.ts';
import { planStackRestore, planStackUndo } from '../../api/operator/backups/stack-restore-plan.ts';
import { planUndo } from '../../api/operator/backups/undo-plan.ts';
import { planVerification } from '../../api/operator/backups/verification-plan.ts';
import { StoreAccess } from '../../api/operator/base/store-access.ts';
import { MoveRunner } from '../local-volumes/moves/move-runner.ts';
import { OperationFailure } from '../local-volumes/operation-errors.ts';
import { OPERATION_HISTORY_MAX, startOperation } from '../local-volumes/operations/operation-records.ts';
import { stagingNameOf } from '../local-volumes/operations/staging.ts';
import { backupRunner } from './backup-runner.ts';
import { RepositoryTurns } from './restic/repository-turns.ts';
import { Restic } from './restic/restic.ts';
import { volumeWatchers } from './saving/volume-watcher.ts';
import { restoreRunner } from './restore-runner.ts';
import { verificationRunner } from './verification-runner.ts';

const SETTINGS = { repository: 's3:host/bucket', passwordSecretId: anId('password'), credentialsSecretId: '' };

afterEach(() => vi.restoreAllMocks());

/** One service has all volumes, and their names are as long as an engine allows. */
function aWorld(count, featureLevel = 13) {
  const names = Array.from({ length: count }, (_, at) => `v${1000 + at}`.padEnd(255, 'x'));
  const turns = new RepositoryTurns();
  const copy = (run) => {
    for (const name of names) target.volumes.set(stagingNameOf(run.operation, name), source.volumes.get(name));
    return Promise.resolve({ isComplete: true });
  };
  const runners = [backupRunner(turns), restoreRunner(turns), verificationRunner(turns), new MoveRunner(copy)];
  const world = new VolumeWorld(...runners);
  const { source, target, store, clock } = world;
  const repository = new FakeRestic(world);
  vi.spyOn(Restic.prototype, 'run').mockImplementation(function (call) {
    return repository.run(this, call);
  });
  vi.spyOn(volumeWatchers, 'start').mockImplementation((run) => repository.watch(run));
  world.put('cluster', aCluster({ backups: SETTINGS, featureLevel }));
  world.put('secret', aSecret({ id: anId('password'), spec: { data: btoa('password') } }));
  store.seed(...['data', 'wal'].map((id) => ({ action: 'remove', kind: 'pin', id })));
  for (const name of names) world.addVolume(name);
  for (const pin of world.pins) world.put('pin', { ...pin, stack: 'shop' });
  world.addService('db', names, { annotations: { name: 'db', labels: { [STACK_LABEL]: 'shop' } } });
  Object.assign(world.releases, {
    findRunning: () => Promise.resolve({ revision: REVISION }),
    isHealthy: () => true,
    mustClose: () => false,
    viewAt: () => store.view,
    restore: () => Promise.resolve(REVISION),
    awaitVerdict: () => Promise.resolve({ state: 'succeeded' }),
  });
  world.changeLeader();
  let started = 0;
  /** Resolves with the ended operation. */
  const run = async (plan) => {
    const id = anId(`op${(started += 1)}x`);
    const facts = { principal: { role: 'admin', stacks: [] }, id, nowMs: clock.wallTimeMs() };
    await new StoreAccess(store, clock).write({}, (view) => plan(view, facts));
    await world.settle();
    return store.view.get('pin', names[0]).history.items[0];
  };
  const name = names.at(-1);
  const choice = () => {
    const snapshots = toVolumeSnapshots(repository.snapshots);
    const snapshot = snapshots.findLast(({ volume }) => volume === name);
    return { name, snapshot, snapshots, targetNodeId: source.nodeId };
  };
  const planMove = (_, facts) => {
    const { change } = startOperation(world.pins, { ...facts, kind: 'move', targetNodeId: target.nodeId });
    return { kind: 'change', change, result: () => undefined };
  };
  const ofStack = (facts) => ({ ...facts, stack: 'shop', release: { number: 1, backupId: '', user: 'ann' } });
  const stackChoice = () => {
    const [backup] = toStackBackups(toVolumeSnapshots(repository.snapshots));
    return { backup, skipped: [], usable: store.view.list('node') };
  };
  return Object.assign(world, {
    backUpStack: () => run((view, facts) => planStackBackup(view, { stack: 'shop', deployToken: '' }, facts)),
    restoreStack: () => run((view, facts) => planStackRestore(view, stackChoice(), ofStack(facts))),
    undoStack: () => run((view, facts) => planStackUndo(view, ofStack(facts))),
    backUp: () => run((view, facts) => planBackup(view, { name, method: 'stop' }, facts)),
    restore: () => run((view, facts) => planRestore(view, choice(), facts)),
    undo: () => run((view, facts) => planUndo(view, { name }, facts)),
    verify: () => run((view, facts) => planVerification(view, choice(), facts)),
    move: () => run(planMove),
    write: (data) => names.forEach((one) => source.volumes.set(one, data)),
    dataOn: (node) => [...new Set(names.map((one) => node.volumes.get(one)))],
  });
}

const SUCCESS = { state: 'succeeded', error: '', needsCleanup: false };

it('backs up, restores, undoes, verifies and moves 128 volumes with full histories', { timeout: 300_000 }, async () => {
  const world = aWorld(128);
  world.write('first');
  const backup = await world.backUp();
  expect(backup).toMatchObject(SUCCESS);
  for (const pin of world.pins) {
    const items = Array.from({ length: OPERATION_HISTORY_MAX }, (_, at) => ({ ...pin.history.items[0], id: `o${at}` }));
    world.put('pin', { ...pin, history: { items } });
  }
  for (const data of ['second', 'third']) {
    world.write(data);
    expect(await world.restore()).toMatchObject(SUCCESS);
    expect(world.dataOn(world.source)).toEqual(['first']);
  }
  expect(await world.undo()).toMatchObject(SUCCESS);
  expect(await world.verify()).toMatchObject(SUCCESS);
  expect(await world.move()).toMatchObject(SUCCESS);
  expect(world.dataOn(world.target)).toEqual(['third']);
  expect(world.running).toMatchObject([{ nodeId: world.target.nodeId }]);
  await world.stop();
});

it('backs up a stack with 128 volumes, restores it, and undoes that', { timeout: 300_000 }, async () => {
  const world = aWorld(128);
  expect(await world.backUpStack()).toMatchObject(SUCCESS);
  world.write('second');
  expect(await world.restoreStack()).toMatchObject(SUCCESS);
  expect(world.dataOn(world.source)).toHaveLength(128);
  expect(await world.undoStack()).toMatchObject(SUCCESS);
  expect([world.dataOn(world.source), world.running.length]).toEqual([['second'], 1]);
  await world.stop();
});

it('ends an operation whose error is too long for all of its pins', async () => {
  const world = aWorld(128);
  vi.spyOn(Restic.prototype, 'run').mockRejectedValue(new OperationFailure('\u001b'.repeat(2_000)));
  expect(await world.backUp()).toMatchObject({ state: 'failed', error: expect.stringContaining('too long') });
  await world.stop();
});

it('refuses a restore whose records cannot be stored before it stops the service', async () => {
  const world = aWorld(12);
  await world.backUp();
  for (const pin of world.pins) {
    const stale = { ...pin.copies.items[0], name: 'x'.repeat(100_000), retiredAtMs: 1, nodeId: 'gone' };
    world.put('pin', { ...pin, copies: { items: [...pin.copies.items, stale] } });
  }
  const { running } = world;
  expect(await world.restore()).toMatchObject({ state: 'failed', error: expect.stringContaining('stale copies') });
  expect(world.running).toEqual(running);
  await world.stop();
});

it('stores whole records while a manager of the previous release may lead, and refuses what is too large', async () => {
  const world = aWorld(18, 12);
  await world.backUp();
  const restore = await world.restore();
  expect(restore).toMatchObject(SUCCESS);
  for (const pin of world.pins)
    expect([pin.history.items[0], pin.lastRestore.volumes]).toEqual([restore, restore.volumes]);
  const { running } = world;
  expect(await world.undo()).toMatchObject({ state: 'failed', error: expect.stringContaining('Upgrade all managers') });
  expect(world.running).toEqual(running);
  world.put('cluster', { ...world.store.view.cluster(), featureLevel: 13 });
  expect(await world.undo()).toMatchObject(SUCCESS);
  await world.stop();
});

it('continues an operation that was stored whole in every pin', async () => {
  const world = aWorld(18, 12);
  world.write('first');
  await world.backUp();
  world.write('second');
  world.onStep = () => {
    if (world.pins[0].operation?.phase !== 'installing') return;
    world.onStep = () => undefined;
    world.put('cluster', { ...world.store.view.cluster(), featureLevel: 13 });
    world.changeLeader();
  };
  expect(await world.restore()).toMatchObject(SUCCESS);
  expect([world.dataOn(world.source), world.pins[1].history.items[0].volumes]).toEqual([['first'], []]);
  await world.stop();
});

it('does not undo a part of a restore whose volumes are only counted', async () => {
  const world = aWorld(9);
  await world.backUp();
  await world.restore();
  const [pin] = world.pins;
  world.put('pin', { ...pin, lastRestore: { operationId: 'later', volumes: [pin.id], hadCopy: false } });
  await expect(world.undo()).rejects.toThrow('restored again');
  await world.stop();
});

it('cleans up after an operation whose first volume has been removed', async () => {
  const world = aWorld(3);
  await world.backUp();
  const [first, ...others] = world.pins;
  world.store.seed(
    { action: 'remove', kind: 'pin', id: first.id },
    ...others.map((pin) => {
      const object = { ...pin, history: { items: [{ ...pin.history.items[0], needsCleanup: true }] } };
      return { action: 'update', kind: 'pin', object };
    }),
  );
  await world.finish();
  expect(world.pins.map(({ history }) => history.items[0].needsCleanup)).toEqual([false, false]);
});
