import { PROJECT_PATH_LABEL, STACK_LABEL, toBackupRetention, toVolumeSnapshots } from '@skep/objects';
import { anId, aService, aTask } from '@skep/objects/testing';
import { afterEach, describe, expect, it, vi } from 'vitest';
import {
  ADMIN,
  aReleasedWorld,
  aWorld,
  expectServing,
  REVISION,
  version,
} from '../../../testing/stack-backup-world.ts';
import { planStackRestore } from '../../api/operator/backups/stack-restore-plan.ts';
import { Interruption, OperationFailure } from '../local-volumes/operation-errors.ts';
import { backupSchedules } from './backup-schedules.ts';

afterEach(() => vi.restoreAllMocks());

describe("a stack's backup", () => {
  const isPaused = ({ containers }) => containers.some((one) => one.isPaused);

  it.each([
    ['small', []],
    ['large', ['data', 'wal']],
    ['of both sizes', ['data']],
  ])('has volumes that are %s as they were at one moment, whenever they are written', async (_, large) => {
    for (const writesOn of [false, true]) {
      for (let first = 1, steps = 1; first <= steps; first += 1) {
        const world = aWorld();
        world.repository.isLarge = (name) => large.includes(name);
        let [count, frozen] = [1, undefined];
        steps = 0;
        world.onStep = () => {
          if (isPaused(world.source) && isPaused(world.target)) frozen = count;
          const isDue = (steps += 1) === first || (writesOn && steps > first);
          if (!isDue || isPaused(world.source) || isPaused(world.target)) return;
          count += 1;
          world.source.volumes.set('data', `data ${count}`);
          world.target.volumes.set('wal', `wal ${count}`);
        };
        await world.backUp().settle();
        await world.stop();
        const dataOf = ({ id }) => world.repository.snapshots.find((one) => one.id === id).data;
        expect(world.backups()).toMatchObject([{ id: world.operation.parameters.backup, revision: 1 }]);
        expect(world.backups()[0].parts.map(dataOf)).toEqual([`data ${frozen}`, `wal ${frozen}`]);
      }
    }
  });

  it('starts no restic in the pause, and reads an unchanged volume once', async () => {
    const world = aWorld();
    await world.backUp().finish();
    expect(world.saves).toEqual([
      ['data', false, false],
      ['a copy', false, false],
    ]);
  });

  it('has restic ready before the pause for a large volume that is being written', async () => {
    const world = aWorld({ wal: { excluded: true } });
    let count = 0;
    world.onStep = () => isPaused(world.source) || world.source.volumes.set('data', `data ${(count += 1)}`);
    await world.backUp().finish();
    expect(world.saves).toEqual(Array(2).fill(['data', false, false]));
  });

  it('lets restic read a small volume that its node cannot copy', async () => {
    const world = aWorld({ data: { excluded: true } });
    world.repository.canCopy = () => !isPaused(world.target);
    await world.backUp().finish();
    expect([world.saves, world.backups().length]).toEqual([[['wal', false, true]], 1]);
  });

  it('copies a live volume after the pause', async () => {
    const world = aWorld({ data: { method: 'live' } });
    await world.backUp().finish();
    expect(world.saves.map(([name]) => name)).toEqual(['a copy', 'data']);
  });

  it('leaves out an excluded volume', async () => {
    const world = aWorld({ wal: { excluded: true } });
    await world.backUp().finish();
    expect(world.backups()[0].parts.map(({ volume }) => volume)).toEqual(['data']);
  });

  it('leaves out a single file of a node, which no helper can mount', async () => {
    const definition = {
      driver: 'local',
      driverOptions: { device: '/srv/state' },
      labels: { 'com.skep.path': './state' },
    };
    const file = (world) => ({ nodeId: world.target.nodeId, path: '/srv/state' });
    const stack = { retention: toBackupRetention() };
    for (const [world, isProbed] of [
      [aWorld(), true],
      [aWorld({ data: { stack } }), false],
    ]) {
      world.put('pin', { ...world.pins[1], definition });
      const { operation, warnings } = world.backUp(isProbed ? [file(world)] : []).result;
      expect([operation.volumes, warnings]).toEqual([['data'], [expect.stringContaining('lacks /srv/state')]]);
      await world.stop();
    }
  });

  it('counts only if every part has succeeded', async () => {
    const world = await aReleasedWorld({ wal: {} });
    world.target.volumes.set('wal', '');
    await world.backUp().finish();
    expect(world.pins.map(({ backup }) => backup.error)).toEqual(Array(2).fill(expect.stringContaining('no files')));
    expect(toVolumeSnapshots(world.repository.snapshots)).toHaveLength(2);
  });

  it('starts over if the stack is deployed meanwhile', async () => {
    const world = aWorld();
    const deployed = { ...REVISION, number: 2, content: 'other specs' };
    world.releases.findRunning = () => Promise.resolve({ revision: world.saves.length > 0 ? deployed : REVISION });
    await world.backUp().finish();
    expect(world.backups().map(({ revision }) => revision)).toEqual([2]);
  });

  it('unpauses one node at once if the other is lost with the leader', async () => {
    const world = aWorld().backUp();
    // A leader that has crashed sends nothing more.
    const crashed = vi.spyOn(world.source, 'find');
    world.onStep = () => {
      if (!isPaused(world.source) || !world.target.isUp) return;
      world.target.isUp = false;
      crashed.mockRejectedValue(new Interruption('the leader is gone'));
      world.leading.abort();
    };
    await world.clock.advance(1_000);
    expect(world.source.containers[0].isPaused).toBe(true);
    crashed.mockRestore();
    world.changeLeader();
    await world.clock.advance(1_000);
    expect(world.source.containers[0].isPaused).toBe(false);
    await world.stop();
  });

  it("does not make a volume's earlier backups expire", async () => {
    const stack = { retention: toBackupRetention() };
    const world = aWorld({ data: { stack, retention: toBackupRetention({ last: 1 }) } });
    for (const _ of [1, 2]) await world.backUpOne().settle();
    await world.stop();
    expect(world.repository.snapshots).toHaveLength(2);
  });

  it("follows the stack's schedule, covers a volume without a policy, and expires as a whole", async () => {
    const stack = { schedule: { cron: '* * * * *', timeZone: '' }, retention: toBackupRetention({ last: 2 }) };
    const world = aWorld({ data: { stack, schedule: stack.schedule } });
    for (let minute = 0; minute <= 4; minute += 1) {
      await world.clock.advance(60_000);
      world.write(minute);
      const { changes } = backupSchedules(() => `op${minute}`).compute(world.store.view, '', world.clock.wallTimeMs());
      for (const { actions } of changes) world.store.seed(...actions);
      await world.settle();
    }
    await world.stop();
    expect(world.repository.snapshots.map(({ data }) => data).sort()).toEqual(['data 3', 'data 4', 'wal 3', 'wal 4']);
  });
});

describe("a stack's restore", () => {
  const started = async () => (await aReleasedWorld()).restore();

  it('puts the other volumes back if a node leaves the cluster during the swap', async () => {
    const world = await started();
    world.onStep = () => {
      if (world.operation.phase !== 'installing' || !world.target.isUp) return;
      world.target.isUp = false;
      world.store.seed({ action: 'remove', kind: 'node', id: world.target.nodeId });
    };
    await world.settle();
    await world.stop();
    expect(world.operation).toMatchObject({ state: 'failed', error: expect.stringContaining('has left the cluster') });
    expect([world.source.volumes.get('data'), world.code]).toEqual(['data 2', 2]);
  });

  it('puts the data back if the revision cannot be written', async () => {
    const world = await started();
    world.releases.restore = () => Promise.reject(new OperationFailure('A port is taken.'));
    await world.finish();
    expect(world.operation.error).toBe('A port is taken. The former data and revision are back.');
    expectServing(world, 2);
  });

  it.each([
    [true, 'failed', 2],
    [false, 'succeeded', 1],
  ])('whose revision fails goes back only if the stack was healthy: %s', async (wasHealthy, state, number) => {
    const world = await started();
    world.releases.isHealthy = () => wasHealthy;
    world.releases.awaitVerdict = () =>
      Promise.resolve({ state: world.code === 1 ? 'failed' : 'succeeded', error: 'It crashed.' });
    await world.finish();
    expect(world.operation.state).toBe(state);
    expect(world.operation.error || world.operation.unhealthy).toContain('It crashed.');
    expectServing(world, number);
  });

  it('of only the data stays if that lacks a migration, although the stack then fails', async () => {
    const world = await aReleasedWorld();
    const annotations = { name: 'migrate', labels: { [STACK_LABEL]: 'shop' } };
    const migration = aService({
      id: anId('migrate'),
      spec: { annotations, task: { restart: { condition: 'none' } } },
    });
    world.put('service', { ...migration, migrationSpecVersion: migration.specVersion });
    world.put(
      'task',
      aTask({ serviceId: migration.id, status: { state: 'complete', timestampMs: world.clock.wallTimeMs() } }),
    );
    world.releases.awaitVerdict = () => Promise.resolve({ state: 'failed', error: 'A column is missing.' });
    await world.restore({}, {}).finish();
    expect(world.operation).toMatchObject({ state: 'succeeded', unhealthy: expect.stringContaining('column') });
    expect(world.operation.notes).toContainEqual(expect.stringContaining('job run migrate'));
  });

  it('is undone only as a whole', async () => {
    const world = await started();
    await world.settle();
    expect(world.undoOne).toThrow('swarmctl stack restore --undo shop');
    await world.undo().finish();
    expect(world.state().slice(0, 2)).toEqual(version(2).slice(0, 2));
  });

  it('needs --skip for a volume that cannot be set aside', async () => {
    const world = await aReleasedWorld();
    world.put('pin', {
      ...world.pins[1],
      definition: { driver: 'local', driverOptions: { device: '/srv' }, labels: {} },
    });
    expect(() => world.restore()).toThrow('--skip wal');
    expect(() => world.restore({ skipped: ['wall'] })).toThrow('no volume "wall" to skip');
    await world.restore({ skipped: ['wal'] }).finish();
    expect(world.state()).toEqual(['data 1', 'wal 2', 1]);
  });

  it.each([
    ['for an operator', { principal: { role: 'operator', stacks: [] } }, 'needs the admin role'],
    ['on another node', { isLost: true }, 'create /srv there, run "swarmctl volume adopt wal NODE"'],
  ])("refuses a host path's restore %s", async (_, { principal = ADMIN, isLost }, refusal) => {
    const world = await aReleasedWorld();
    const { view } = world.store;
    const definition = { driver: 'local', driverOptions: { device: '/srv' }, labels: { [PROJECT_PATH_LABEL]: '/srv' } };
    world.put('pin', { ...world.pins[1], definition });
    const usable = view.list('node').filter(({ id }) => !isLost || id !== world.target.nodeId);
    const choice = { backup: world.backups()[0], skipped: [], usable };
    expect(() => planStackRestore(view, choice, { principal, id: 'op', stack: 'shop', release: {} })).toThrow(refusal);
  });

  it("matches another stack's volumes by key, and never replaces one that belongs to it", async () => {
    const world = await aReleasedWorld();
    const [own] = world.backups();
    const backup = { ...own, stack: 'prod', parts: own.parts.map((one) => ({ ...one, volume: `prod_${one.volume}` })) };
    world.put('pin', { ...world.pins[1], stack: 'prod' });
    await world.restore({ backup }).finish();
    expect(world.result.warnings).toContain('The volume "wal" belongs to stack "prod", and keeps its data.');
    expect(world.state().slice(0, 2)).toEqual(['data 1', 'wal 2']);
  });
});
