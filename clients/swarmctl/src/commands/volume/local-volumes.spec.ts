import { anId, aNode, aVolume } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCommandLine } from '../../../testing/captured-terminal.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';

const copy = (hostname, more) => ({
  name: 'db',
  nodeId: anId(hostname),
  hostname,
  stale: true,
  confirmed: true,
  ...more,
});
const DB = {
  name: 'db',
  state: 'pinned',
  nodeId: anId('w1'),
  hostname: 'w1',
  stack: '',
  driver: 'local',
  driverOptions: {},
  labels: {},
  copies: [copy('w1', { stale: false, sizeBytes: 2048 }), copy('w2', { sizeBytes: 1024, createdAtMs: 1_000 })],
  services: ['pg'],
  containers: [],
  backedUpAtMs: 56_000,
  remedy: '',
};
const LOST = { ...DB, name: 'lost', state: 'missing', copies: [], backedUpAtMs: undefined, remedy: 'Restore it.' };

let manager;
const swarmctl = (...words) => runCommandLine(words, { environment: { SKEP_HOST: manager.address } });
const list = (...all) => {
  manager.volumePins.listLocalVolumes = async ({ names }) => ({
    volumes: all.filter(({ name }) => names.length === 0 || names.includes(name)),
    warnings: [],
  });
};

beforeEach(async () => {
  manager = await FakeManager.start();
  const none = ({ reference }) => Promise.reject(new RpcError('not-found', `There is no volume "${reference}".`));
  manager.operations = {
    listVolumes: async () => ({ volumes: [aVolume()], nextPageToken: '' }),
    getVolume: none,
    removeVolume: none,
    diagnoseNetwork: async () => ({ nodes: [], paths: [], findings: [] }),
  };
  list(DB, LOST);
});
afterEach(() => manager.stop());

it('lists both ages of a backup whose clocks differed', async () => {
  list({ ...DB, backedUpAtNodeMs: DB.backedUpAtMs + 3_600_000 });
  expect((await swarmctl('volume', 'ls')).out).toContain(' ago or at a future date (clocks differed)');
});

describe('local volumes', () => {
  it('give an empty table its columns', async () => {
    manager.operations.listVolumes = async () => ({ volumes: [], nextPageToken: '' });
    list();
    expect((await swarmctl('volume', 'ls')).out).toMatch(/^NAME +KEY +NODE +STATE.*\n$/);
  });

  it('are in the table and in --quiet, and reach --format only with --local', async () => {
    const { out } = await swarmctl('volume', 'ls');
    expect(out).toMatch(
      /^ID .*\n.* data .*\n\nNAME +KEY +NODE +STATE +SIZE +USED BY +STALE COPIES +LAST BACKUP +SCHEDULE +VERIFIED\n/,
    );
    expect(out).toMatch(
      /\ndb +- +w1 +pinned +2KiB +pg +w2 +5 seconds ago +- +never\nlost +- +w1 +missing +- +pg +- +never +- +never\n$/,
    );
    expect((await swarmctl('volume', 'ls', '-q')).out).toBe(`${aVolume().id}\ndb\nlost\n`);
    expect((await swarmctl('volume', 'ls', '--format', '{{.Name}}')).out).toBe('data\n');
    expect(JSON.parse((await swarmctl('volume', 'ls', '--format', 'json')).out)).toHaveLength(1);
    expect((await swarmctl('volume', 'ls', '--local', '-q')).out).toBe('db\nlost\n');
    expect((await swarmctl('volume', 'ls', '--local', '-f', 'node=w2', '--format', '{{.Name}} {{.Node}}')).out).toBe(
      'db w1\n',
    );
  });

  it('are inspected by name, and by a template only with --local', async () => {
    expect((await swarmctl('volume', 'inspect', '--pretty', 'db')).out).toMatch(/w2 +db +stale +1KiB +about a minute/);
    expect((await swarmctl('volume', 'inspect', '-f', '{{.name}}', 'db')).err).toContain('add --local');
    expect((await swarmctl('volume', 'inspect', '--local', '-f', '{{.hostname}}', 'db')).out).toBe('w1\n');
    expect((await swarmctl('volume', 'inspect', 'none')).code).toBe(1);
  });

  it.each([
    ['db', ['y'], {}, ''],
    ['--yes db', [], {}, ''],
    ['db', ['n'], {}, 'cancelled'],
    ['db', [], {}, 'add --yes'],
    ['--force db', ['y'], {}, 'swarmctl volume rm --node NODE db'],
    ['--force --yes db', [], {}, 'leave out --force'],
    ['--yes db', [], { services: ['pg'] }, 'mounted by service pg'],
  ])('are removed only when confirmed and unused: rm %s, answering %j, %j', async (line, answers, facts, refusal) => {
    list({ ...DB, services: [], ...facts });
    const removed = [];
    manager.volumePins.removeLocalVolume = async ({ name }) => (removed.push(name), {});
    const environment = { SKEP_HOST: manager.address };
    const { code, err } = await runCommandLine(['volume', 'rm', ...line.split(' ')], { environment, answers });
    expect({ code, removed }).toEqual(refusal === '' ? { code: 0, removed: ['db'] } : { code: 1, removed: [] });
    expect(err).toContain(refusal);
  });

  it('are removed after a question that names nodes, sizes and the last backup', async () => {
    list({ ...DB, services: [] });
    const questions = [];
    const onQuestion = (question) => questions.push(question);
    await runCommandLine(['volume', 'rm', 'db'], { environment: { SKEP_HOST: manager.address }, onQuestion });
    expect(questions).toEqual([expect.stringMatching(/2KiB on node w1, 1KiB on node w2\. .* taken 5 seconds ago/)]);
  });

  it.each([
    [true, true, 'health check and check command'],
    [true, false, 'health check'],
    [false, true, 'check command'],
    [false, false, 'no check'],
  ])('show the schedule, and how much a verification proved: %s, %s', async (health, command, proof) => {
    const times = { snapshotId: 'abcdef0123', takenAtMs: 51_000, verifiedAtMs: 58_000 };
    list({
      ...DB,
      backupSchedule: { cron: '0 3 * * *', timeZone: '' },
      verified: { ...times, passedHealthCheck: health, passedCheckCommand: command },
      verifying: true,
      copies: [copy('w3'), copy('w4'), copy('w5'), copy('w2', { newer: true, currentUntilMs: 41_000 })],
    });
    const table = (await swarmctl('volume', 'ls', '--local')).out;
    expect(table).toMatch(/pinned, verifying .* w2 \(may be newer\), .* 0 3 \* \* \* +10 seconds ago/);
    expect(table).toContain(`(${proof})\n`);
    const { out } = await swarmctl('volume', 'inspect', '--pretty', 'db');
    expect(out).toContain(`abcdef01, taken 10 seconds ago, verified 3 seconds ago (${proof})\n`);
    expect(out).toMatch(/stale, may be newer .* 20 seconds ago\n/);
  });

  it.each([
    [{ copies: [copy('w2', { newer: true })] }, 0, 'swarmctl volume adopt db w2'],
    [{ copies: [copy('w1', { name: 'db.before-1', newer: true })] }, 0, 'swarmctl volume restore --undo db'],
    [{ doubt: 'Node w2 has a later generation.' }, 1, 'Node w2 has a later generation.'],
  ])('are never offered for deletion by doctor if they may be the newest: %j', async (facts, code, text) => {
    list({ ...DB, ...facts });
    const outcome = await swarmctl('doctor');
    expect(outcome).toMatchObject({ code, out: expect.stringContaining(text) });
    expect(outcome.out).not.toContain('volume rm');
  });

  it('are adopted together only from earlier nodes with the same hostname', async () => {
    manager.nodes.push(aNode({ id: anId('again'), description: { hostname: 'w1' } }));
    const away = (name, state, hostname) => ({ ...DB, name, state, hostname });
    list(DB, away('a', 'node-removed', 'w1'), away('b', 'node-down', 'w1'), away('c', 'node-down', 'w2'));
    manager.volumePins.adoptVolume = async ({ name }) => {
      if (name === 'a') throw new RpcError('not-found', 'Node w1 has no volume "a".');
      return { hostname: 'w1' };
    };
    expect(await swarmctl('volume', 'adopt', '--all', 'w1')).toMatchObject({
      code: 1,
      out: 'Volume b is pinned to node w1.\n',
      err: expect.stringContaining('no volume "a"'),
    });
    expect((await swarmctl('volume', 'adopt', 'db')).code).toBe(2);
    expect((await swarmctl('volume', 'adopt', '--all', 'w1', 'db')).code).toBe(2);
  });

  it('make doctor fail when one is missing, but not for a stale copy', async () => {
    expect(await swarmctl('doctor')).toMatchObject({ code: 1, out: expect.stringContaining('[volume-missing]') });
    list(DB);
    const { code, out } = await swarmctl('doctor');
    expect(code).toBe(0);
    expect(out).toContain('Node w2 has a stale copy of volume "db" (1KiB, created about a minute ago).');
    expect(out).toContain('swarmctl volume rm --node w2 db');
  });

  it("have the manager's warnings printed by every command that writes a service", async () => {
    manager.serviceWarnings = ['each node has its own copy.'];
    for (const words of [
      ['create', '-d', '--name', 'web', 'app:1'],
      ['update', '-d', '--force', 'web'],
      ['scale', '-d', 'web=2'],
    ]) {
      expect((await swarmctl('service', ...words)).err).toContain(
        'warning: service web: each node has its own copy.\n',
      );
    }
  });
});

describe("in a project's folder", () => {
  const own = (name, key, stack = 'shop') => ({ ...DB, name, key, stack, copies: [], services: [] });
  const inShop = (...words) =>
    runCommandLine(['volume', ...words], {
      environment: { SKEP_HOST: manager.address, COMPOSE_PROJECT_NAME: 'shop', HOME: '/home/a' },
    });
  const VOLUMES = [
    own('shop_pgdata', 'pgdata'),
    own('shop_db-1', './db'),
    own('shop_home', '~/up'),
    own('blog_pgdata', 'pgdata', 'blog'),
    own('blog_logs', 'logs', 'blog'),
  ];
  let asked;
  const refuse = (request) => {
    asked.push(request);
    throw new RpcError('failed-precondition', 'Not now.');
  };
  beforeEach(() => {
    asked = [];
    list(...VOLUMES);
    for (const method of ['releaseVolume', 'adoptVolume', 'removeLocalVolume', 'removeVolumeCopy'])
      manager.volumePins[method] = refuse;
    for (const method of ['backUpVolume', 'listVolumeBackups', 'verifyVolume', 'restoreVolume', 'undoVolumeRestore'])
      manager.backups[method] = refuse;
    for (const method of ['moveVolume', 'cancelVolumeOperation', 'listVolumeOperations'])
      manager.volumeOperations[method] = refuse;
  });

  it.each([
    ['pgdata', 'shop_pgdata'],
    ['./db', 'shop_db-1'],
    ['db/', 'shop_db-1'],
    ['db', 'shop_db-1'],
    ['/home/a/up', 'shop_home'],
    ['logs', 'logs'],
  ])('%s means %s', async (text, name) => {
    await inShop('release', text);
    expect(asked).toMatchObject([{ name }]);
  });

  it.each([
    ...['release', 'rm --yes', 'rm --node w2', 'cancel', 'backup', 'restore', 'restore --undo'].map((words) => [
      `${words} ./db`,
      true,
    ]),
    ['adopt ./db w2', true],
    ['move ./db w2', true],
    ['backups ./db', false],
    ['verify ./db', false],
  ])('volume %s takes a path, and says which volume it changes', async (words, says) => {
    const { err } = await inShop(...words.split(' '));
    expect(asked).toMatchObject([{ name: 'shop_db-1' }]);
    expect(err.includes('./db is the volume shop_db-1 of stack shop.')).toBe(says);
  });

  it('--from takes a key, and ls and inspect show it', async () => {
    await inShop('restore', '--from', 'pgdata', 'check');
    expect(asked).toMatchObject([{ name: 'check', source: 'shop_pgdata' }]);
    expect((await inShop('ls')).out).toMatch(/\nshop_db-1 +\.\/db +w1/);
    expect((await inShop('inspect', '--pretty', 'db')).out).toMatch(/Key: +\.\/db/);
  });

  it('a local or cluster volume with the typed name wins, and elsewhere a key means nothing', async () => {
    await swarmctl('volume', 'release', 'pgdata');
    list(...VOLUMES, DB, own('shop_data', 'data'));
    await inShop('release', 'db');
    manager.operations.getVolume = async () => ({ volume: aVolume(), users: [] });
    await inShop('release', 'data');
    expect(asked.map(({ name }) => name)).toEqual(['pgdata', 'db', 'data']);
  });

  it('an unknown path or a key of two volumes changes nothing', async () => {
    list(...VOLUMES, own('named', 'pgdata'));
    expect((await inShop('rm', '--yes', './bd')).err).toContain('The stack shop has no volume "./bd"');
    expect((await inShop('rm', '--yes', 'pgdata')).err).toContain('Did you mean shop_pgdata or named?');
    expect(asked).toEqual([]);
  });
});
