import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { aCluster, aNode, aService, anId } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCommandLine } from '../../../testing/captured-terminal.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';
import { tarOf } from '../../../testing/tar-archive.ts';

const SNAPSHOT = {
  ...{ id: 'abcdef0123456789', volume: 'db', takenAtMs: 1_000, method: 'stop' },
  ...{ sizeBytes: 1, fileCount: 1, clusterId: 'one', labels: {} },
};
const operationOn = (volumes, more) => ({
  ...{ id: volumes[0], kind: 'restore', state: 'running', phase: 'copying', volumes, notes: [], parameters: {} },
  ...{ sourceNodeId: '', targetNodeId: '', stopsUsers: false, startedAtMs: 0, endedAtMs: 0, error: '' },
  ...{ cancelRequested: false, stoppedContainerIds: [], needsCleanup: false, ...more },
});

let manager;
let calls;
const swarmctl = (line) =>
  runCommandLine(['volume', ...line.split(' ')], { environment: { SKEP_HOST: manager.address } });

/** Each volume's operation succeeds, unless `endings` has other facts for it. */
function endOperations(endings = {}, awaited = undefined) {
  manager.volumeOperations.watchVolumeOperation = async ({ name }, _context, out) => {
    calls.push(`watch ${name}`);
    const progress = { doneBytes: 0, totalBytes: 0, awaitedNode: '' };
    if (awaited) await out.write({ ...progress, awaited, operation: operationOn([name]) });
    await out.write({ ...progress, operation: operationOn([name], { state: 'succeeded', ...endings[name] }) });
  };
}

beforeEach(async () => {
  manager = await FakeManager.start();
  calls = [];
  manager.backups.restoreVolume = async ({ name, node }) => {
    calls.push(`restore ${name} ${node}`.trim());
    if (name === 'bare' || name === 'initdb') throw new RpcError('not-found', 'There is no backup.');
    return { operation: operationOn(name === 'db' ? ['db', 'wal'] : [name]), snapshot: SNAPSHOT, warnings: [] };
  };
  endOperations();
});
afterEach(() => manager.stop());

it("shows the backup's age, and prints only the given name", async () => {
  const { code, out, err } = await swarmctl('restore db');
  expect({ code, out }).toEqual({ code: 0, out: 'db\n' });
  expect(err).toMatch(/abcdef01, taken 1970-01-01T00:00:01Z \(about a minute ago\)\./);
});

it.each([
  ['restore db', 'db\n'],
  ['restore --undo db', 'db\n'],
  ['backup db', 'abcdef01\n'],
])('prints its result and exits with 3 if a service is unhealthy: %s', async (line, out) => {
  manager.backups.undoVolumeRestore = async () => ({ operation: operationOn(['db']), warnings: [] });
  manager.backups.backUpVolume = async () => ({ operation: operationOn(['db']), warnings: [] });
  endOperations({ db: { unhealthy: 'It is ill.', parameters: { snapshot: SNAPSHOT.id } } });
  expect(await swarmctl(line)).toEqual({ code: 3, out, err: expect.stringMatching(/It is ill\.\n$/) });
});

it("starts an undo with its volumes and the data's date", async () => {
  const response = {
    operation: operationOn(['db', 'wal']),
    replacedAtMs: Date.UTC(2020, 1, 3),
    warnings: ['Migrate.'],
  };
  manager.backups.undoVolumeRestore = async () => response;
  const { err } = await swarmctl('restore --undo -d db');
  expect(err).toMatch(/^Returning db, wal to the data from 2020-02-03T00:00:00Z .*\n.*Migrate/);
});

it('calls a verification by its name, and shows what it waits for', async () => {
  manager.backups.verifyVolume = async ({ snapshot }) => {
    calls.push(`verify ${snapshot}`);
    return { operation: operationOn(['db']), snapshot: SNAPSHOT };
  };
  endOperations({ db: { kind: 'backup', verifies: true, state: 'failed', error: 'No rows.' } }, 'the health check');
  const { code, err } = await swarmctl('verify --snapshot abc db');
  expect({ code, calls }).toEqual({ code: 1, calls: ['verify abc', 'watch db'] });
  expect(err).toContain('(waiting for the health check)\nThe verification of volume "db" failed. No rows.');
});

it('lists the backups of every page', async () => {
  manager.backups.listVolumeBackups = async ({ pageSize, pageToken }) => ({
    snapshots: [{ ...SNAPSHOT, id: pageToken || 'first' }],
    failures: [],
    ...(pageSize === 0 && !pageToken && { nextPageToken: 'second' }),
  });
  expect((await swarmctl('backups -q')).out).toBe('first\nsecond\n');
});

it('marks the verified backup, and names clusters only if there are several', async () => {
  const list = async (...snapshots) => {
    manager.backups.listVolumeBackups = async () => ({ snapshots, failures: [] });
    return (await swarmctl('backups')).out;
  };
  expect(await list(SNAPSHOT, { ...SNAPSHOT, verified: true })).toMatch(/SIZE +VERIFIED\n.* -\n.* yes\n$/);
  expect(await list(SNAPSHOT, { ...SNAPSHOT, clusterId: 'two' })).toMatch(/CLUSTER\n.* one\n.* two\n$/);
});

it.each([
  'restore',
  'restore --undo --snapshot a db',
  'restore --undo --node w2 db',
  'restore --lost-node w1 db',
  'restore --lost-node w1 --snapshot a',
  'restore --lost-node=',
  'restore --path a db',
  'restore --output . db',
  'restore --path a --output . --node w2 db',
  'restore --path a --output . -d db',
  'verify --snapshot= db',
])('refuses "%s"', async (line) => {
  expect({ code: (await swarmctl(line)).code, calls }).toEqual({ code: 2, calls: [] });
});

describe('--lost-node', () => {
  const pinned = (names, nodeId = anId('w1')) => {
    const facts = { state: 'node-down', nodeId, hostname: 'w1', stack: '', driver: 'local', remedy: '' };
    const lists = { driverOptions: {}, labels: {}, copies: [], services: [], containers: [] };
    const elsewhere = { ...facts, ...lists, name: 'elsewhere', nodeId: anId('w2'), hostname: 'w2' };
    const volumes = [elsewhere, ...names.map((name) => ({ ...facts, ...lists, name }))];
    manager.volumePins.listLocalVolumes = async () => ({ volumes, warnings: [] });
  };
  const addNode = (hostname, state) =>
    manager.nodes.push(aNode({ id: anId(hostname), description: { hostname }, status: { state } }));

  it('starts all restores first, goes on after failures, and names what is left', async () => {
    addNode('w1', 'down');
    pinned(['bare', 'db', 'files', 'queue', 'wal']);
    endOperations({ files: { state: 'failed', error: 'The disk is full.' } });
    const { code, out, err } = await swarmctl('restore --lost-node w1');
    expect(calls.join()).toBe('restore bare,restore db,restore files,restore queue,watch db,watch files,watch queue');
    expect({ code, out }).toEqual({ code: 1, out: 'db\nwal\nqueue\n' });
    expect(err).toMatch(
      /db, wal from backup .*about a minute ago[^]*no backup[^]*full[^]*not restored: bare, files\.\n$/,
    );
  });

  it.each([
    ['beside saved data', { db: ['db'], initdb: ['db'] }, 'release initdb,restore db,watch db', 0],
    ['unless its service waits for other data', { bare: ['db'], initdb: ['db'] }, 'restore bare,restore initdb', 1],
  ])("refills a project's folder without a backup, %s", async (_, users, expected, exitCode) => {
    addNode('w1', 'down');
    pinned(Object.keys(users));
    const { volumes } = await manager.volumePins.listLocalVolumes();
    for (const one of volumes)
      Object.assign(one, { services: users[one.name] ?? [] }, one.name === 'db' && { backedUpAtMs: 1 });
    const project = { stack: 'shop', path: './initdb', filesId: 'a', isFile: false, overwriteId: '', foundOn: [] };
    const mounts = [{ type: 'volume', source: 'initdb', target: '/d', readOnly: false, tmpfsSizeBytes: 0, project }];
    manager.services.set('db', aService({ spec: { task: { container: { mounts } } } }));
    const addressPools = { subnets: 1, subnetsFree: 1, obstacles: [], warnings: [] };
    manager.operations.getCluster = async () => ({ cluster: aCluster(), addressPools });
    manager.volumePins.releaseVolume = async ({ name }) => (calls.push(`release ${name}`), { formerHostname: 'w1' });
    endOperations({});
    const { code, err } = await swarmctl('restore --lost-node w1');
    expect([calls.join(), code, err.includes("filled with the project's ./initdb")]).toEqual([
      expected,
      exitCode,
      code === 0,
    ]);
  });

  it.each(['w1', anId('w1')])('finds a removed node as %s, and restores on the chosen one', async (reference) => {
    addNode('w2', 'ready');
    pinned(['db']);
    endOperations({ db: { unhealthy: 'It is ill.' } });
    expect((await swarmctl(`restore --lost-node ${reference} --node w2`)).code).toBe(3);
    expect(calls).toEqual(['restore db w2', 'watch db']);
  });

  it.each([
    ['w1', anId('w1'), 'Node w1 is not lost'],
    ['w1', anId('former'), `--lost-node ${anId('former')}`],
    ['typo', anId('w1'), 'There is no node "typo"'],
  ])('refuses a node that is up or unknown: %s with pins on %s', async (reference, nodeId, text) => {
    addNode('w1', 'ready');
    pinned(['db'], nodeId);
    expect(await swarmctl(`restore --lost-node ${reference}`)).toMatchObject({
      code: 1,
      err: expect.stringContaining(text),
    });
    expect(calls).toEqual([]);
  });
});

describe('--path', () => {
  let root;
  beforeEach(() => mkdirSync(`${(root = mkdtempSync(`${tmpdir()}/skep-fetch-`))}/out`));
  afterEach(() => rmSync(root, { recursive: true }));
  const everything = () => readdirSync(root, { recursive: true }).sort();
  const fetch = (contents, facts, finish = (out) => out.write({ data: Buffer.alloc(0), end: true })) => {
    const data = Buffer.from(contents);
    manager.backups.fetchBackupFiles = async (_request, _context, out) => {
      const found = { snapshot: SNAPSHOT, path: 'data/a', name: 'a', directory: false, mode: 0o600 };
      const first = { ...found, modifiedAtMs: 5_000, sizeBytes: data.length, ...facts };
      await out.write({ found: first, data: Buffer.alloc(0), end: false });
      for (let at = 0; at < data.length; at += 700) await out.write({ data: data.subarray(at, at + 700), end: false });
      await finish(out);
    };
    return swarmctl(`restore --path a --output ${root}/out db`);
  };

  it('writes a file with its mode and time, and never overwrites it', async () => {
    expect(await fetch('rows')).toMatchObject({ code: 0, out: `${root}/out/a\n` });
    expect(statSync(`${root}/out/a`)).toMatchObject({ mode: 0o100600, mtimeMs: 5_000 });
    expect(await fetch('other')).toMatchObject({ code: 1, err: expect.stringContaining('already exists') });
    expect(readFileSync(`${root}/out/a`, 'utf8')).toBe('rows');
    expect(everything()).toEqual(['out', 'out/a']);
  });

  it('warns of a backup that was rejected', async () => {
    const { code, err } = await fetch('rows', { snapshot: { ...SNAPSHOT, verified: false } });
    expect([code, err]).toEqual([0, expect.stringContaining('has failed its verification')]);
  });

  it('does not replace a file that appears during the transfer', async () => {
    const finish = (out) => {
      writeFileSync(`${root}/out/a`, 'mine');
      return out.write({ data: Buffer.alloc(0), end: true });
    };
    expect((await fetch('rows', {}, finish)).code).toBe(1);
    expect(readFileSync(`${root}/out/a`, 'utf8')).toBe('mine');
  });

  it('writes a directory with long names and links, but no devices or set-user-ID bits', async () => {
    const long = 'ü'.repeat(110);
    const archive = tarOf(
      { name: 'data/a/sub/' },
      { name: `data/a/sub/${long}`, text: 'x'.repeat(2_000), mode: 0o4700 },
      { name: 'data/a/link', link: '/nowhere' },
      { name: 'data/a/device', type: '3' },
    );
    expect(await fetch(archive, { directory: true })).toMatchObject({
      code: 0,
      err: expect.stringContaining('left out: 1'),
    });
    expect(statSync(`${root}/out/a/sub/${long}`)).toMatchObject({ size: 2_000, mode: 0o100700 });
    expect(readlinkSync(`${root}/out/a/link`)).toBe('/nowhere');
    expect(readdirSync(`${root}/out/a`).sort()).toEqual(['link', 'sub']);
  });

  const failing = () => Promise.reject(new RpcError('failed-precondition', 'restic failed.'));
  it.each([
    ['a stream without its end', 'rows', {}, async () => undefined],
    ['a short file', 'rows', { sizeBytes: 5 }],
    ['a name with a path', 'rows', { name: '../a' }],
    ['a failure after a whole archive', tarOf({ name: 'data/a/b' }), { directory: true }, failing],
    ['a cut archive', tarOf({ name: 'data/a/b', text: 'rows' }).subarray(0, 514), { directory: true }],
    ['an entry above the directory', tarOf({ name: 'data/a/../../../b' }), { directory: true }],
    [
      'an entry below a link',
      tarOf({ name: 'data/a/l', link: '../../..' }, { name: 'data/a/l/b' }),
      { directory: true },
    ],
    [
      'a file in place of a link',
      tarOf({ name: 'data/a/l', link: '../../b' }, { name: 'data/a/l' }),
      { directory: true },
    ],
  ])('leaves nothing after %s', async (_name, contents, facts, finish = undefined) => {
    expect(await fetch(contents, facts, finish)).toMatchObject({ code: 1, out: '' });
    expect(everything()).toEqual(['out']);
  });
});
