import { duplexPair } from 'node:stream';
import { computeVisible, visibleFindings } from '@skep/access';
import { keepNameOf, toBackupRetention } from '@skep/objects';
import { anId, aSecret, aService, aTask } from '@skep/objects/testing';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { fakePool, IMAGE, IMAGE_ID } from '../../../../testing/fake-pool.ts';
import { FakeRestic } from '../../../../testing/fake-restic.ts';
import { silentLogger } from '../../../../testing/silent-logger.ts';
import { backupProblems } from '../../../monitoring/problems/data-problems.ts';
import { ArtifactRestorer } from '../artifacts/artifact-restorer.ts';
import { usedArtifacts } from '../artifacts/used-artifacts.ts';
import { RepositoryTurns } from '../restic/repository-turns.ts';
import { RepositoryUpkeep } from '../repository-upkeep.ts';
import { Restic } from '../restic/restic.ts';

// Test files share their modules, so the mocks need fresh ones, and must not leave theirs behind.
vi.hoisted(() => vi.resetModules());
afterAll(() => vi.resetModules());
// The fake nodes have no workers, and sealing is slow on purpose.
vi.mock('@skep/adapter-docker/transfer', async (original) => ({
  ...(await original()),
  recordImage: () => [Buffer.from('layers')],
  replayRecording: async () => 'loaded',
}));
vi.mock('@skep/adapter-manager-state/backup', () => ({ sealBackup: () => [Buffer.from('state')] }));
afterEach(() => vi.restoreAllMocks());

const { signal } = new AbortController();
const idOf = (digit) => `sha256:${digit.repeat(64)}`;

/** The state is saved every hour, and the last two backups are kept. Images are known by one digit. */
function aWorld() {
  const world = fakePool();
  const {
    store,
    clock,
    cluster: { pool },
  } = world;
  const put = (kind, object) =>
    store.seed({ action: store.view.get(kind, object.id) ? 'update' : 'create', kind, object });
  const repository = new FakeRestic(world);
  const run = vi.spyOn(Restic.prototype, 'run').mockImplementation(function (call) {
    Object.assign(this.engine, { step() {}, volumes: new Map() });
    return repository.run(this, call);
  });
  const dial = vi.spyOn(pool, 'dial').mockImplementation(async () => duplexPair()[0]);
  const secret = aSecret({ spec: { data: btoa('password') } });
  put('secret', secret);
  const schedule = { cron: '0 * * * *', timeZone: '' };
  const state = { schedule, retention: toBackupRetention({ last: 2 }), passphraseSecretId: secret.id, runs: [] };
  const backups = { repository: 's3:host/bucket', passwordSecretId: secret.id, credentialsSecretId: '', state };
  put('cluster', { ...store.view.cluster(), backups });
  let count = 0;
  const random = { objectId: () => `run${(count += 1)}` };
  const context = { store, clock, pool, random, logger: silentLogger(), captureState: () => ({}) };
  const turns = new RepositoryTurns();
  const upkeep = new RepositoryUpkeep(context, turns);
  const restorer = new ArtifactRestorer(context);
  const deploy = (digit, holders = [world.one, world.two]) => {
    for (const { tags } of holders) tags.set(keepNameOf(idOf(digit)), idOf(digit));
    put('service', aService({ spec: { task: { container: { image: IMAGE, imageId: idOf(digit) } } } }));
  };
  deploy('a');
  return {
    ...world,
    ...{ put, repository, run, dial, deploy, turns, upkeep },
    backUp: async () => {
      await upkeep.runJob('', signal);
      await clock.advance(3_600_000);
      await upkeep.runJob('', signal);
      return store.view.cluster().backups.state.runs[0];
    },
    backUpToFile: () => upkeep.backUpArtifacts(usedArtifacts(store.view), signal),
    restore: (digit) => restorer.restore({ imageId: idOf(digit) }, pool.engine(anId('one')), { signal }),
    saved: () => repository.snapshots.flatMap(({ tags }) => tags.map((tag) => /^image=(.)/.exec(tag)?.[1])).join(''),
    problems: () => backupProblems(store.view, clock.wallTimeMs()),
  };
}

describe('a backup of the cluster', () => {
  it('saves an image once, and keeps it as long as a backup that needs it', async () => {
    const world = aWorld();
    const kept = [];
    for (const digit of 'aabbcd') {
      world.deploy(digit);
      await world.backUp();
      kept.push(world.saved());
    }
    expect(kept).toEqual(['a', 'a', 'ab', 'b', 'bc', 'cd']);
  });

  it('to a file keeps its images until later ones to files replace it', async () => {
    const world = aWorld();
    await world.backUpToFile();
    world.deploy('b');
    for (const kept of ['ab', 'b']) {
      await world.backUp();
      await world.backUpToFile();
      await world.backUp();
      expect(world.saved()).toBe(kept);
    }
  });

  it('is tagged as soon as other backups have ended, however long they went on', async () => {
    const world = aWorld();
    await world.backUpToFile();
    await world.turns.share(signal, async () => {
      for (let round = 0; round < 10; round += 1) {
        await world.clock.advance(20_000);
        await world.upkeep.runJob('', signal);
      }
    });
    const isTagged = () => world.repository.snapshots.every(({ tags }) => tags.includes('good'));
    expect(isTagged()).toBe(false);
    await world.upkeep.runJob('', signal);
    expect(isTagged()).toBe(true);
  });

  it("neither relies on another cluster's images nor removes them", async () => {
    const world = aWorld();
    for (const id of ['a', 'f'].map((digit) => digit.repeat(64))) {
      world.repository.snapshots.push({ id, takenAtMs: 0, tags: ['artifact', 'good', 'cluster=other', `image=${id}`] });
    }
    await world.backUp();
    expect(world.saved()).toBe('afa');
  });

  it('names every service that shares an image', () => {
    const { put, store } = aWorld();
    const [{ spec }] = store.view.list('service');
    put('service', aService({ id: anId('zworker'), spec: { annotations: { name: 'worker' }, task: spec.task } }));
    expect(usedArtifacts(store.view)).toEqual([
      { imageId: idOf('a'), subject: 'the image of service web, service worker' },
    ]);
  });

  it('saves the state without a lost image, and is a problem until it has that too', async () => {
    const world = aWorld();
    world.deploy('b', []);
    const unsaved = expect.stringContaining('lacks the image of service web. No node that answers');
    expect(await world.backUp()).toMatchObject({ error: '', snapshotId: world.repository.snapshots[0].id, unsaved });
    expect(world.problems()).toMatchObject([{ reason: unsaved }]);
    const { view } = world.store;
    const user = { role: 'operator', stacks: ['blog'] };
    const shown = [
      visibleFindings(view, world.problems(), user),
      computeVisible(view, user, { kind: 'cluster', object: view.cluster() }),
    ];
    expect(JSON.stringify(shown)).not.toContain('service web');
    world.deploy('b');
    await world.backUp();
    expect([world.saved(), world.problems()]).toEqual(['b', []]);
  });

  it('takes the image from another node if one fails', async () => {
    const world = aWorld();
    world.dial.mockRejectedValueOnce(new Error('the connection was lost'));
    expect([(await world.backUp()).unsaved, world.saved()]).toEqual([undefined, 'a']);
  });

  it('has the image of a deploy that happens meanwhile', async () => {
    const world = aWorld();
    world.dial.mockImplementationOnce(async () => (world.deploy('b'), duplexPair()[0]));
    expect([(await world.backUp()).unsaved, world.saved()]).toEqual([undefined, 'b']);
  });

  it('needs the image of a task that still runs, and none that a registry has', () => {
    const { put, store } = aWorld();
    for (const [digit, state] of Object.entries({ b: 'running', c: 'failed' })) {
      const spec = { container: { image: IMAGE, imageId: idOf(digit) } };
      put('task', aTask({ id: anId(digit), serviceId: aService().id, spec, status: { state } }));
    }
    put('image', { id: IMAGE, meta: aService().meta, imageId: IMAGE_ID, inRegistry: true, staleNodeIds: [] });
    expect(usedArtifacts(store.view)).toMatchObject([{ imageId: idOf('b') }]);
  });
});

describe('the restore of an image', () => {
  it('happens once for a pin and a name, and names the copy whatever ID its store gives it', async () => {
    const { one, two, backups, cluster, put } = aWorld();
    for (const { tags } of [one, two]) tags.clear();
    put('image', { id: IMAGE, meta: aService().meta, imageId: IMAGE_ID, inRegistry: false, staleNodeIds: [] });
    const restored = [idOf('c')];
    backups.restore = async () => (one.tags.set('loaded:1', idOf('c')), restored.pop());
    const engine = cluster.pool.engine(anId('one'));
    const supplies = [
      cluster.images.copyPinned(engine, IMAGE, IMAGE_ID, { signal }),
      cluster.images.ensure(engine, IMAGE, { signal }),
    ];
    expect(await Promise.all(supplies)).toEqual([idOf('c'), true]);
    expect([one.tags.get(IMAGE), one.tags.get(keepNameOf(IMAGE_ID))]).toEqual([idOf('c'), idOf('c')]);
  });

  it('uses another node if the target cannot read the repository', async () => {
    const world = aWorld();
    await world.backUpToFile();
    world.run.mockImplementationOnce(async function (call) {
      throw this.failure(call, 'Permission denied (publickey)');
    });
    expect(await world.restore('a')).toBe('loaded');
  });

  it('remembers a missing backup for a minute, and tells it from a repository that fails', async () => {
    const world = aWorld();
    expect(await world.restore('a')).toBeUndefined();
    world.repository.exists = false;
    expect(await world.restore('a')).toBeUndefined();
    await world.clock.advance(60_000);
    await expect(world.restore('a')).rejects.toThrow('could not read the repository');
  });
});
