import { cpSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { EmbeddedArchive, KeyRing, NodeFileSystem, readDataKeys } from '@skep/adapter-log-store';
import { parseEvents } from '@skep/manager/raft-node';
import { parseStamp } from '@skep/objects';
import {
  type ClusterNode,
  CURRENT_RELEASE,
  eventually,
  mustRunCommand,
  needsPrograms,
  releasedProgram,
  VirtualClock,
} from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { postgresProgram } from '@skep/testing/databases';
import { expectIntact } from '../losses.ts';
import {
  ADDRESSES,
  clockBehindBy,
  createRecordedCluster,
  type RecordedCluster,
  unpackState,
} from './recorded-cluster.ts';
import { CONTEXT, CONTEXT_LEVEL, createLaptop, SSH_ACCOUNT } from './recorded-context.ts';
import { COPIES_LEVEL, describeCopies, loadCopies, REPLACED_ROW, VOLUME, volumesDirectory } from './recorded-copies.ts';
import {
  DATABASE_LEVEL,
  describeDatabase,
  installPostgres,
  PAGE,
  POSTGRES_MAJOR,
  sql,
  UPLOAD,
  WIKI,
} from './recorded-database.ts';
import {
  describeImport,
  IMPORT_LEVEL,
  IMPORTED,
  LATER_ENTRY,
  loadOldProject,
  OLD_CONTAINER,
  oldFolderOf,
} from './recorded-import.ts';
import {
  describeProject,
  EDITED,
  installBusybox,
  PROJECT,
  PROJECT_FILES,
  PROJECT_LEVEL,
  writeProject,
} from './recorded-project.ts';
import { readSeries, SERIES_LEVEL } from './recorded-series.ts';
import { describeStack, REPOSITORY, request, ROW, STACK_LEVEL } from './recorded-stack.ts';
import { describeUpgrade, UPGRADE_LEVEL } from './recorded-upgrade.ts';
import { swarmctlOfUser, USER, USER_LEVEL } from './recorded-user.ts';
import { recordingsOf, RELEASES } from '@skep/testing/releases';
import {
  CONFIG,
  describeNodes,
  describeWorkload,
  filesInContainer,
  PUBLISHED_PORT,
  runningTasks,
  SECRET,
  TIMEOUT_MS,
} from './workload.ts';

const HOUR_MS = 60 * 60_000;
/** From this feature level on, a pin stores its backup policy and its last restore. */
const PIN_RECORDS_LEVEL = 11;
const POSTGRES = await postgresProgram(POSTGRES_MAJOR);

let cluster: RecordedCluster;
const swarmctl = (...args: string[]) => cluster.swarmctlOn(cluster.manager)(...args);
const until = <T>(what: string, check: () => Promise<T>) => eventually(check, { timeoutMs: TIMEOUT_MS, what });

/** The sum of a metric over its labels. */
async function metric(node: ClusterNode, name: string) {
  const { body } = await cluster.lab.host('client').probe().get(`http://${node.metricsAddress}/metrics`);
  const samples = body.split('\n').filter((line) => line.startsWith(`${name}{`));
  return samples.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

/** The secret's value is in no output of swarmctl, so only a container can show that it is intact. */
async function expectWebToServe(version: string) {
  await until('web serves its files and its port', async () => {
    for (const task of await runningTasks(swarmctl, 'web', 2)) {
      expect(await filesInContainer(cluster.worker, task)).toBe(SECRET + CONFIG);
    }
    const url = `http://${cluster.worker.host.address}:${PUBLISHED_PORT}/`;
    expect(await cluster.lab.host('client').probe().getJson(url)).toMatchObject({ version });
  });
}

describe.each(RELEASES)('release $name', (release) => {
  const RECORDED = recordingsOf(release);
  const expected = JSON.parse(readFileSync(`${RECORDED}/expected.json`, 'utf8'));
  const hasStack = release.featureLevel >= STACK_LEVEL;
  const hasCopies = release.featureLevel >= COPIES_LEVEL;
  const hasProject = release.featureLevel >= PROJECT_LEVEL;

  /** A swarmctl with a copy of the user's recorded context. */
  function asUser() {
    const config = `${cluster.lab.host('client').directory}/swarmctl-of-user`;
    cpSync(`${RECORDED}/swarmctl-of-user`, config, { recursive: true });
    return swarmctlOfUser(cluster, config);
  }

  beforeAll(async () => {
    cluster = await createRecordedCluster(CURRENT_RELEASE);
    for (const node of [cluster.manager, cluster.worker]) await unpackState(release, node);
    if (hasProject) await installBusybox(cluster);
    if (hasCopies) await loadCopies(cluster, `${RECORDED}/volumes.tar.gz`, expected.volumes);
    if (!hasStack) return;
    mkdirSync(REPOSITORY, { recursive: true });
    await mustRunCommand(['tar', '-xzf', `${RECORDED}/repository.tar.gz`, '-C', REPOSITORY]);
  });
  afterAll(() => cluster?.lab.destroy());

  describe('state that the release wrote', () => {
    const inspect = (...args: string[]) =>
      mustRunCommand([releasedProgram('skep-inspect'), ...args, '--state-dir', cluster.manager.stateDirectory]);

    it("is at the release's feature level", async () => {
      const stored = JSON.parse(await inspect('objects', 'cluster', expected.workload.clusters[0].id));
      expect(stored.featureLevel).toBe(release.featureLevel);
    });

    it('passes skep-inspect verify', async () => {
      await inspect('verify');
      const files = await inspect('files');
      expect(files).toContain('.segment');
      expect(files).toContain('.snapshot');
    });

    // A manager would answer from its store, and would delete these blocks a week after the recording.
    if (hasStack)
      it('has blocks of archived events that can all be read', async () => {
        const raft = `${cluster.manager.stateDirectory}/raft`;
        const archive = new EmbeddedArchive({
          fileSystem: new NodeFileSystem(),
          directory: `${raft}/archive`,
          dataKeys: async () => KeyRing.of((await readDataKeys(new NodeFileSystem(), raft))[0], []),
          ageMsMax: Infinity,
          sizeBytesMax: Infinity,
          clock: new VirtualClock(),
          logger: { warn: (event) => expect.unreachable(event) },
        });
        const entries = await archive.read({ kind: 'events' }, { limit: 10_000 }, AbortSignal.timeout(TIMEOUT_MS));
        await archive.close();
        const changes = entries.flatMap(parseEvents).flatMap(({ change, isGap }) => (isGap ? [] : [change]));
        expect(changes.length).toBeGreaterThan(entries.length);
        expect(changes).not.toContain(undefined);
        for (const service of expected.stack.services) {
          expect(changes.findLast(({ object }) => object.id === service.id).object).toMatchObject(service);
        }
      });

    it('gives a worker its tasks and its network state while no manager runs', async () => {
      const { worker } = cluster;
      const saved = (file: string) => JSON.parse(readFileSync(`${worker.stateDirectory}/worker/${file}`, 'utf8'));
      const { tasks } = saved('assignments.json');
      const { state } = saved('network-state.json');
      expect(state.networks).toContainEqual(expect.objectContaining({ name: 'backend' }));
      expect(tasks.length).toBeGreaterThanOrEqual(3);
      await worker.start();
      await until('the worker has loaded its state', async () => {
        expect(await metric(worker, 'skep_worker_tasks')).toBe(tasks.length);
        const { stdout } = await worker.host.exec(['ip', '-oneline', 'address']);
        for (const { gateway } of state.networks) expect(stdout).toContain(` ${gateway}/`);
      });
    });

    if (hasStack)
      it('gives the proxy its routes while no manager runs', async () => {
        expect(await until('the proxy answers', () => request(cluster, 'http://old.test'))).toMatch(
          /location: .*shop\.test/i,
        );
      });

    it('gives a manager every object, from its snapshot and its log', async () => {
      await cluster.manager.start();
      await until('the manager leads', () => swarmctl('node', 'ls'));
      expect(await describeWorkload(swarmctl)).toMatchObject(expected.workload);
      expect(await describeNodes(swarmctl)).toMatchObject(expected.nodes);
    });

    it('lets the worker reconnect with its recorded identity and run the services again', async () => {
      await expectWebToServe('2');
      expect(await describeNodes(swarmctl)).toMatchObject(expected.nodes);
    });
  });

  if (hasStack)
    describe('a stack that the release deployed', () => {
      const serves = (version) =>
        until('the route', async () =>
          expect(await request(cluster, 'https://shop.test')).toContain(`"version":"${version}"`),
        );

      it('has its revisions and its routes', async () => {
        expect(await describeStack(swarmctl)).toMatchObject(expected.stack);
        await serves(2);
      });

      it("waits for its missing pinned volume, and gets it from the release's restic snapshot", async () => {
        await until('the loss is noticed', async () => {
          expect(await swarmctl('service', 'ps', '--no-trunc', 'shop_db')).toContain('shop_rows');
        });
        await swarmctl('volume', 'restore', 'shop_rows');
        expectIntact('the row', await until('db runs', () => swarmctl('exec', 'shop_db.1', 'cat', '/data/row')), ROW);
      });

      it("verifies the release's snapshot, and continues its series", async () => {
        await swarmctl('volume', 'verify', 'shop_rows');
        await swarmctl('volume', 'backup', 'shop_rows');
        const backups = JSON.parse(await swarmctl('volume', 'backups', '--format', 'json', 'shop_rows'));
        expect(backups.map(({ verified, identity }) => [verified, identity])).toEqual([
          [true, expected.copies?.shopIdentity],
          [undefined, expected.copies?.shopIdentity],
        ]);
      });

      it('can be rolled back to a recorded revision', async () => {
        await swarmctl('stack', 'rollback', '--to', '1', 'shop');
        await serves(1);
        expect(await swarmctl('exec', 'shop_site.1', 'cat', '/page')).toBe('page 1');
      });
    });

  if (hasCopies)
    describe('a stack whose volume the release restored', () => {
      const row = () => until('db runs', () => swarmctl('exec', 'notes_db.1', 'cat', '/data/row'));

      it('has its copies and its verified backup, in a cluster that is still encrypted', async () => {
        expect(expected.copies).toMatchObject({ isEncrypted: true, backups: [{ verified: true }] });
        expect(await describeCopies(cluster)).toMatchObject(expected.copies);
        expectIntact('the row', await row(), ROW);
      });

      if (release.featureLevel >= PIN_RECORDS_LEVEL)
        it('has its stored backup policy and the record of its last restore', async () => {
          const { backupPolicy, lastRestore, records } = expected.copies;
          expect(backupPolicy).toMatchObject({ policy: { method: 'live' }, stack: 'notes' });
          expect(lastRestore).toMatchObject({ operationId: records[1].replacedBy, volumes: [VOLUME], hadCopy: true });
          expect(await describeCopies(cluster)).toMatchObject({ backupPolicy, lastRestore });
        });

      it('has its exact route with HSTS', async () => {
        const response = await until('the route', () => request(cluster, 'https://notes.test/health'));
        expect(response).toMatch(/^strict-transport-security:/im);
        await expect(request(cluster, 'https://notes.test/health/below')).rejects.toThrow('404');
      });

      it('has stamps that agree with the records of the current and the replaced copy', async () => {
        const directory = await volumesDirectory(cluster);
        expect(expected.copies.records.map((record) => 'replacedBy' in record)).toEqual([false, true]);
        for (const { name, identity, generation, retiredAtMs, replacedBy } of expected.copies.records) {
          const stamp = parseStamp(readFileSync(`${directory}/${name}/skep-copy.json`, 'utf8'));
          expect(stamp).toEqual({ identity, generation, retiredAtMs, replacedBy });
        }
      });

      // A copy whose stamp is not understood counts as a new volume, and gets another identity.
      it('keeps its identity in the next backup', async () => {
        await swarmctl('volume', 'backup', VOLUME);
        const backups = JSON.parse(await swarmctl('volume', 'backups', '--format', 'json', VOLUME));
        const [{ identity }] = expected.copies.records;
        expect(backups).toMatchObject([{ identity }, { identity }]);
      });

      it('gets the replaced copy back when the restore is undone', async () => {
        await swarmctl('volume', 'restore', '--undo', VOLUME);
        expectIntact('the row', await row(), REPLACED_ROW);
      });
    });

  if (hasProject)
    describe('a project that the release built and sent', () => {
      const read = (file) => until('app runs', () => swarmctl('exec', 'blog_app.1', '/busybox', 'cat', file));

      /** The kinds of artifact that the manager has taken from the repository. */
      function restoredKinds() {
        const lines = readFileSync(`${cluster.manager.host.logDirectory}/manager.log`, 'utf8').split('\n');
        const restored = lines.filter((line) => line.includes('artifact-restored'));
        return [...new Set(restored.map((line) => JSON.parse(line).artifact.split('=')[0]))];
      }

      it('has its spec and the origin of its revision', async () => {
        expect(JSON.stringify(expected.project.revisions)).toContain('first post');
        expect(await describeProject(swarmctl)).toMatchObject(expected.project);
      });

      // The engine is new.
      it("gets its image from the release's restic snapshot, and its files from the worker's state", async () => {
        expectIntact('the image', await read('/title'), PROJECT_FILES.title);
        expectIntact('the sent file', await read('/site/index.html'), PROJECT_FILES['site/index.html']);
        expect(restoredKinds()).toEqual(['image']);
      });

      it("gets its files from the release's restic snapshots once the worker has lost them", async () => {
        await cluster.worker.stop();
        rmSync(`${cluster.worker.stateDirectory}/worker/projects`, { recursive: true });
        await cluster.worker.start();
        await swarmctl('service', 'update', '--force', 'blog_app');
        expectIntact('the sent file', await read('/site/index.html'), PROJECT_FILES['site/index.html']);
        expect(restoredKinds()).toEqual(['image', 'sent']);
      });

      it("takes an edit in its writable folder, and keeps the container's own", async () => {
        const file = writeProject(cluster, { 'conf/untouched.ini': 'sent again\n' });
        await asUser()('stack', 'deploy', '--no-resolve-image', '-c', file, PROJECT);
        expect(await read('/conf/untouched.ini')).toBe('sent again\n');
        expectIntact("the container's edit", await read('/conf/edited.ini'), EDITED);
      });
    });

  if (release.featureLevel >= DATABASE_LEVEL)
    describe('a stack that the release backed up', needsPrograms({ postgres: POSTGRES }), () => {
      beforeAll(() => installPostgres(cluster));

      it('has its backup, with a dump and the files of another volume', async () => {
        expect(expected.database.backups).toMatchObject([{ revision: 1, parts: [{}, {}] }]);
        expect(await describeDatabase(swarmctl)).toMatchObject(expected.database);
      });

      // The engine is new, and has neither volume.
      it("gets its files, the recipe's dump and its revision back", async () => {
        await swarmctl('stack', 'restore', '--yes', WIKI);
        expectIntact('the table', await sql(swarmctl, 'table pages'), `${PAGE}\n`);
        expectIntact('the file', await swarmctl('exec', 'wiki_app.1', 'cat', '/uploads/file'), UPLOAD);
        expect(await swarmctl('exec', 'wiki_app.1', 'sh', '-c', 'echo $EDITION')).toBe('first\n');
      });
    });

  if (release.featureLevel >= UPGRADE_LEVEL)
    describe('a stack that the release upgraded', () => {
      it('has its upgrade, and the newer image that a later check found', async () => {
        expect(expected.upgrade.latest).toMatchObject({ outcome: 'succeeded', revision: 2 });
        expect(expected.upgrade.outdated).toMatchObject([{ service: 'feed_web', sinceAtMs: expect.any(Number) }]);
        expect(await describeUpgrade(cluster)).toMatchObject(expected.upgrade);
      });
    });

  if (release.featureLevel >= IMPORT_LEVEL)
    describe('a project that the release imported from Compose', () => {
      it('has its record and its revisions', async () => {
        expect(await describeImport(swarmctl)).toMatchObject(expected.import);
      });

      it("goes back to its old container, with the stack's writes and its restart policy", async () => {
        await loadOldProject(cluster);
        await asUser()('import', 'compose', '--undo', '--with-data', '--yes', IMPORTED);
        expectIntact('the entry', readFileSync(`${oldFolderOf(cluster)}/entries/later`, 'utf8'), LATER_ENTRY);
        expect(await cluster.worker.host.engine.inspect(OLD_CONTAINER)).toMatchObject({
          State: { Running: true },
          HostConfig: { RestartPolicy: { Name: 'always' } },
        });
      });
    });

  if (release.featureLevel >= USER_LEVEL)
    describe('a user that the release created', () => {
      it('reaches the cluster with the TLS context that the release saved', async () => {
        expect(await describeNodes(asUser())).toMatchObject(expected.nodes);
      });

      it("reaches the cluster after an import of the release's bundle", async () => {
        const onLaptop = swarmctlOfUser(cluster, `${cluster.lab.host('client').directory}/imported`);
        await onLaptop('context', 'import', USER, `${RECORDED}/user.bundle`);
        expect(await describeNodes(onLaptop)).toMatchObject(expected.nodes);
      });
    });

  if (release.featureLevel >= CONTEXT_LEVEL)
    describe('an SSH context that the release saved', () => {
      it('is current, and leads to its cluster', async () => {
        const config = `${cluster.lab.host('client').directory}/swarmctl`;
        cpSync(`${RECORDED}/swarmctl`, config, { recursive: true });
        const options = { env: createLaptop(cluster, config), timeoutMs: TIMEOUT_MS };
        const onLaptop = (...args) => mustRunCommand([releasedProgram('swarmctl'), ...args], options);
        expect(JSON.parse(await onLaptop('context', 'ls', '--format', 'json'))).toContainEqual(
          expect.objectContaining({ name: CONTEXT, current: true, managerAddresses: [`ssh://${SSH_ACCOUNT}`] }),
        );
        expect(await describeNodes(onLaptop)).toMatchObject(expected.nodes);
      });
    });

  describe('a backup that the release wrote', () => {
    it('restores every object on an empty manager', async () => {
      const { manager } = cluster;
      await manager.stop();
      rmSync(manager.stateDirectory, { recursive: true });
      await manager.start();
      await swarmctl('cluster', 'backup', 'verify', `${RECORDED}/cluster.backup`);
      await swarmctl('cluster', 'restore', '--yes', '--advertise-addr', ADDRESSES.m1, `${RECORDED}/cluster.backup`);
      expect(await describeWorkload(swarmctl)).toMatchObject(expected.workload);
    });

    it('keeps a version history that a service can be rolled back to', async () => {
      await swarmctl('service', 'rollback', '--to', '1', 'web');
      await expectWebToServe('1');
    });

    // Roots of the first release cannot sign a chain of successors.
    if (release === RELEASES[0])
      it('has a root that can be rotated twice, after which an earlier bundle still works', async () => {
        const client = cluster.lab.host('client');
        const asUser = (...args) =>
          client.exec([releasedProgram('swarmctl'), ...args], { env: { SKEP_CONFIG: `${client.directory}/skep` } });
        await mustRunCommand([...client.enterCommand, 'ip', 'address', 'add', '192.0.2.9/24', 'dev', 'eth0']);
        for (const { id, manager, status } of JSON.parse(await swarmctl('node', 'ls', '--format', 'json'))) {
          if (manager === undefined && status.address === '') await swarmctl('node', 'rm', '--force', id);
        }
        await swarmctl('user', 'create', 'alice', '--role', 'admin', '--output', `${client.directory}/alice.bundle`);
        await asUser('context', 'import', 'lab', `${client.directory}/alice.bundle`);
        await swarmctl('cluster', 'ca', '--rotate');
        const root = await swarmctl('cluster', 'ca', '--rotate');
        expect(await asUser('cluster', 'ca', '--context', 'lab')).toMatchObject({ code: 0, stdout: root });
      });
  });

  if (release.featureLevel >= SERIES_LEVEL)
    describe('series that the release measured', () => {
      beforeAll(() => cluster.worker.stop());

      // Points expire, so the manager's clock is set by the recording. The finer spans have expired by then, and cannot
      // stand in for the one that is read.
      it.each([
        ['hour', 0],
        ['day', 2 * HOUR_MS],
        ['week', 48 * HOUR_MS],
      ])('have their points of the %s', async (span, laterMs) => {
        const { atMs, subjects, points } = expected.series;
        await cluster.manager.stop();
        await unpackState(release, cluster.manager);
        await cluster.manager.start(clockBehindBy(Date.now() - atMs - laterMs));
        expect(points[span].flat()).not.toEqual([]);
        const series = await until('the series', () => readSeries(cluster, span, subjects));
        // A later release may derive more figures from the stored traffic.
        const atLeast = (point) => ({ ...point, traffic: point.traffic && expect.objectContaining(point.traffic) });
        expect(series).toEqual(points[span].map((recorded) => expect.arrayContaining(recorded.map(atLeast))));
      });
    });
});
