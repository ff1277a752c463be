import { STACK_LABEL, toBackupRetention, toStackBackups, toVolumeSnapshots } from '@skep/objects';
import { aCluster, anId, aSecret } from '@skep/objects/testing';
import { expect, vi } from 'vitest';
import { FakeRestic } from './fake-restic.ts';
import { VolumeWorld } from './volume-world.ts';
import { planBackup } from '../src/api/operator/backups/backup-plan.ts';
import { planStackBackup } from '../src/api/operator/backups/stack-backup-plan.ts';
import { planStackRestore, planStackUndo } from '../src/api/operator/backups/stack-restore-plan.ts';
import { planUndo } from '../src/api/operator/backups/undo-plan.ts';
import { backupRunner } from '../src/volumes/backups/backup-runner.ts';
import { RepositoryTurns } from '../src/volumes/backups/restic/repository-turns.ts';
import { Restic } from '../src/volumes/backups/restic/restic.ts';
import { volumeWatchers } from '../src/volumes/backups/saving/volume-watcher.ts';
import { restoreRunner } from '../src/volumes/backups/restore-runner.ts';

const SETTINGS = { repository: 's3:host/bucket', passwordSecretId: anId('password'), credentialsSecretId: '' };
export const ADMIN = { role: 'admin', stacks: [] };
export const REVISION = { stack: 'shop', number: 1, content: 'specs' };

/** The stack shop has "data" on the source node, and "wal" on the target. `code` stands for its revision. */
export function aWorld({ data, wal } = {}) {
  const turns = new RepositoryTurns();
  const world = Object.assign(new VolumeWorld(backupRunner(turns), restoreRunner(turns)), { code: 1 });
  const { view } = world.store;
  const repository = new FakeRestic(world);
  const saves = [];
  vi.spyOn(Restic.prototype, 'run').mockImplementation(function (call) {
    const paused = [world.source, world.target].map(({ containers }) => containers.some(({ isPaused }) => isPaused));
    if (call.purpose === 'back up the volume') saves.push([call.volumes?.[0].name ?? 'a copy', ...paused]);
    return repository.run(this, call);
  });
  vi.spyOn(volumeWatchers, 'start').mockImplementation((run) => repository.watch(run));
  world.put('cluster', aCluster({ backups: SETTINGS }));
  world.put('secret', aSecret({ id: anId('password'), spec: { data: btoa('password') } }));
  world.source.volumes.delete('wal');
  world.target.volumes.set('wal', 'wal 1');
  for (const [volume, node, given] of [
    ['data', world.source, data],
    ['wal', world.target, wal],
  ]) {
    world.put('pin', { ...view.get('pin', volume), stack: 'shop', nodeId: node.nodeId, hostname: node.name });
    const policy = { volume, method: 'pause', retention: toBackupRetention(), dumpCommand: [], restoreCommand: [] };
    world.addService(volume, [volume], {
      annotations: { name: volume, labels: { [STACK_LABEL]: 'shop' } },
      ...(given && { backups: { items: [{ ...policy, ...given }] } }),
    });
  }
  const setCode = (code) => {
    expect(world.running).toEqual([]);
    world.code = code;
    return Promise.resolve(REVISION);
  };
  Object.assign(world.releases, {
    findRunning: () => Promise.resolve({ revision: REVISION }),
    isHealthy: () => true,
    mustClose: () => false,
    viewAt: () => view,
    restore: () => setCode(1),
    takeBack: () => setCode(2),
    awaitVerdict: () => Promise.resolve({ state: 'succeeded' }),
  });
  world.changeLeader();
  let count = 0;
  const start = (plan) => {
    const facts = { principal: ADMIN, id: `op${(count += 1)}`, nowMs: world.clock.wallTimeMs() };
    const { change, result } = plan(facts);
    world.store.seed(...change.actions);
    return Object.assign(world, { result: result() });
  };
  const backups = () => toStackBackups(toVolumeSnapshots(repository.snapshots));
  const ofStack = (facts, target = { number: 1 }) => ({
    ...facts,
    stack: 'shop',
    release: { ...target, backupId: '', user: 'ann' },
  });
  const choice = () => ({ backup: backups().at(-1), skipped: [], usable: view.list('node') });
  return Object.assign(world, {
    repository,
    saves,
    backups,
    backUp: (files) => start((facts) => planStackBackup(view, { stack: 'shop', deployToken: '' }, facts, files)),
    restore: (more, target) =>
      start((facts) => planStackRestore(view, { ...choice(), ...more }, ofStack(facts, target))),
    undo: () => start((facts) => planStackUndo(view, ofStack(facts))),
    backUpOne: () => start((facts) => planBackup(view, { name: 'data' }, facts)),
    undoOne: () => start((facts) => planUndo(view, { name: 'data' }, facts)),
    state: () => [world.source.volumes.get('data'), world.target.volumes.get('wal'), world.code],
    write(version) {
      world.source.volumes.set('data', `data ${version}`);
      world.target.volumes.set('wal', `wal ${version}`);
      world.code = version;
    },
  });
}

/** Version 1 is in a backup, and version 2 in service. */
export async function aReleasedWorld(policies) {
  const world = aWorld(policies);
  await world.backUp().settle();
  world.write(2);
  return world;
}

export const version = (number) => [`data ${number}`, `wal ${number}`, number];

export function expectServing(world, number) {
  expect(world.state()).toEqual(version(number));
  expect(world.running.map(({ serviceName }) => serviceName).sort()).toEqual(['data', 'wal']);
  for (const { volumes, containers } of [world.source, world.target]) {
    expect([...volumes.keys()].filter((name) => name.includes('staging'))).toEqual([]);
    expect(containers.filter(({ isPaused }) => isPaused)).toEqual([]);
  }
}
