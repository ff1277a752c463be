import { PROJECT_PATH_LABEL, STACK_LABEL } from '@skep/objects';
import { aNetwork, anId, aVolume } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCommandLine } from '../../../testing/captured-terminal.ts';
import { anOperation, fakeLeader } from '../../../testing/fake-leader.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';

const partOf = (volume, key) => ({
  ...{ id: 'f'.repeat(16), volume, takenAtMs: 1_000, method: 'stop', sizeBytes: 1_024, fileCount: 1 },
  ...{ clusterId: 'one', labels: {}, partOf: { id: '', count: 2, key, revision: 1, revisionDigest: '', commit: '' } },
});
const BACKUP = {
  ...{ id: 'abcd1234', stack: 'shop', takenAtMs: 1_000, clusterId: 'one', revision: 1, commit: '3f2a9c4 Add dates' },
  ...{ hasRevision: true, parts: [partOf('shop_db-51fc61', './db'), partOf('shop_files', 'files')] },
};
const VOLUMES = BACKUP.parts.map(({ volume }) => volume);
const operationOf = (id, more) => ({
  ...{ id, kind: 'backup', state: 'running', phase: 'copying', volumes: VOLUMES, notes: [], parameters: {} },
  ...{ sourceNodeId: '', targetNodeId: '', stopsUsers: false, startedAtMs: 0, endedAtMs: 0, error: '' },
  ...{ cancelRequested: false, stoppedContainerIds: [], needsCleanup: false, ...more },
});
const OF_STACK = { stack: { id: 'own', name: 'shop' } };
const revisionOf = (number, more) => ({
  ...{ id: `shop/${number}`, meta: { versionIndex: 1, createdAtMs: 1_000, updatedAtMs: 1_000 }, stack: 'shop', number },
  ...{ cause: 'deploy', user: 'ada', state: 'succeeded', error: '', rolledBack: false, content: '' },
  ...{ images: [], fileIds: [], completedServices: [], ...more },
});
const PLAN = {
  ...{ versionIndex: 1, waitingTasks: 0, incomplete: false },
  ...{ services: [], networks: [], nodes: [], secrets: [], configs: [], volumes: [] },
};
const planOf = (deed) => ({
  ...PLAN,
  services: [{ serviceId: '', name: 'shop_web', deed, fields: [], tasks: [], taskCount: 0 }],
});
const COMPOSE = 'services: { web: { image: "nginx:1", ports: ["8080:80"] } }';

let manager;
/** The calls whose order matters, and the requests for backups and restores. */
let calls;
let requests;
/** By operation ID: how it differs from a success. */
let endings;
let revisions;

const stack = (line, options) =>
  runCommandLine(['--host', manager.address, 'stack', ...line.split(' ')], { input: COMPOSE, ...options });
const lastLines = (text, count) => text.trimEnd().split('\n').slice(-count);

beforeEach(async () => {
  manager = await FakeManager.start();
  [calls, requests, endings, revisions] = [[], [], {}, []];
  manager.serveStacks({
    ...fakeLeader(manager),
    rollBackStack: async () => ({
      revision: revisions[0],
      operation: anOperation({ kind: 'rollback', phase: 'releasing' }),
    }),
    getOperation: async ({ id }) => (id === '' ? {} : { operation: anOperation({ outcome: 'succeeded' }) }),
    listRevisions: async () => ({ revisions }),
    getRevisionChanges: async () => ({ known: false, services: [] }),
  });
  manager.operations = {
    listNetworks: async () => ({ networks: [], nextPageToken: '' }),
    listSecrets: async () => ({ secrets: [], nextPageToken: '' }),
    listConfigs: async () => ({ configs: [], nextPageToken: '' }),
    listVolumes: async () => ({ volumes: [], nextPageToken: '' }),
    planChanges: async () => planOf('update'),
    createNetwork: async ({ spec }) => {
      calls.push('write');
      return { network: aNetwork({ id: anId('network'), spec }) };
    },
  };
  manager.volumeOperations.watchVolumeOperation = async ({ operationId: id }, _context, out) => {
    calls.push(`watch ${id}`);
    const send = (more) =>
      out.write({ doneBytes: 0, totalBytes: 0, awaitedNode: '', operation: operationOf(id, more) });
    const own = id === 'own' ? OF_STACK : {};
    const { phases = [], ...ending } = endings[id] ?? {};
    for (const phase of phases) await send({ ...own, phase });
    await send({ ...own, state: 'succeeded', parameters: { backup: BACKUP.id }, ...ending });
  };
  manager.stackBackups.backUpStack = async (request) => {
    requests.push(request);
    return { operation: operationOf('own', OF_STACK), warnings: [] };
  };
  manager.stackBackups.restoreStack = async (request) => {
    requests.push(request);
    return {
      ...(!request.validateOnly && { operation: operationOf('own', { ...OF_STACK, kind: 'restore' }) }),
      ...(!request.undo && { backup: BACKUP }),
      ...(!request.dataOnly && {
        revision: revisionOf(1, { origin: { commit: { id: '3f2a9c4aa', subject: 'Add dates', dirty: false } } }),
      }),
      ...{ dataAtMs: 1_000, volumes: VOLUMES, warnings: ['It is not verified.'] },
    };
  };
});
afterEach(() => manager.stop());

it.each([
  ['backup ', 'The name of the stack is empty'],
  ['backups ', 'The name of the stack is empty'],
  ['verify --backup= shop', 'The value of --backup is empty'],
  ['restore --backup= shop', 'The value of --backup is empty'],
  ['restore --from= shop', 'The value of --from is empty'],
  ['restore --skip a --skip= shop', 'The value of --skip is empty'],
  ['restore --undo --backup a shop', '--undo cannot be combined with --backup'],
  ['restore --undo --from a shop', '--undo cannot be combined with --from'],
  ['restore --undo --skip a shop', '--undo cannot be combined with --skip'],
  ['rollback --skip a shop', '--skip only applies to --with-data'],
  ['rollback --yes shop', '--yes only applies to --with-data'],
  ['rm --yes shop', '--yes only applies to --volumes'],
  ['rm --volumes -d shop', 'Leave out --detach'],
])('refuses "stack %s"', async (line, message) => {
  expect(await stack(line)).toEqual({ code: 2, out: '', err: expect.stringContaining(message) });
  expect(requests).toEqual([]);
});

describe('stack backup', () => {
  it("prints the backup's ID, with the stack's progress on standard error", async () => {
    endings.own = { phases: ['final-copy'] };
    expect(await stack('backup --allow-empty shop')).toEqual({ code: 0, out: 'abcd1234\n', err: 'shop: final copy\n' });
    expect(requests).toEqual([{ stack: 'shop', allowEmpty: true, deployToken: '' }]);
  });

  it.each([
    [{ state: 'failed', error: 'No space.' }, 1, '', 'The backup of stack "shop" failed. No space.\n'],
    [{ unhealthy: 'It is ill.' }, 3, 'abcd1234\n', 'It is ill.\n'],
  ])('reports %j', async (ending, code, out, err) => {
    endings.own = ending;
    expect(await stack('backup shop')).toEqual({ code, out, err });
  });

  it('does not wait with --detach', async () => {
    expect(await stack('backup -d shop')).toMatchObject({ code: 0, err: expect.stringContaining('volume wait') });
    expect(calls).toEqual([]);
  });
});

describe('stack backups', () => {
  beforeEach(() => {
    manager.stackBackups.listStackBackups = async (request) => ({
      backups: [
        { ...BACKUP, beforeRelease: 2, verified: true },
        ...(request.stack ? [] : [{ ...BACKUP, id: '99999999', stack: 'blog', revision: 0, commit: '' }]),
      ],
      failures: request.stack ? [operationOf('own', { state: 'failed', endedAtMs: 2_000, error: 'No space.' })] : [],
    });
  });
  const cells = ({ out }) =>
    out
      .trimEnd()
      .split('\n')
      .map((line) => line.split(/ {2,}/).join('|'));

  it("lists those of the project's stack, and its failures", async () => {
    const listed = await stack('backups', { environment: { COMPOSE_PROJECT_NAME: 'shop' } });
    expect(cells(listed)).toEqual([
      'ID|TAKEN|REVISION|BEFORE|VOLUMES|SIZE|VERIFIED',
      expect.stringMatching(
        /^abcd1234\|1970-01-01T00:00:01Z\|1 \(3f2a9c4 Add dates\)\|release 2\|\.\/db, files\|2.*\|yes$/,
      ),
    ]);
    expect(listed.err).toBe('warning: The backup at 1970-01-01T00:00:02Z failed. No space.\n');
  });

  it('reads every page, and starts again if the leader has lost the list', async () => {
    const asked = [];
    manager.stackBackups.listStackBackups = async ({ pageSize, pageToken }) => {
      asked.push([pageSize, pageToken]);
      if (asked.length === 2) throw new RpcError('out-of-range', 'The list is no longer kept.');
      const backups = [{ ...BACKUP, id: pageToken || 'first' }];
      return { backups, failures: [], ...(!pageToken && { nextPageToken: 'second' }) };
    };
    expect((await stack('backups -q')).out).toBe('first\nsecond\n');
    expect(asked.join(' ')).toBe('0, 0,second 0, 0,second');
  });

  it('lists those of all stacks outside a project', async () => {
    expect(cells(await stack('backups'))[2]).toMatch(/^99999999\|blog\|[^|]+\|-\|-\|/);
    expect((await stack('backups -q')).out).toBe('abcd1234\n99999999\n');
    expect(JSON.parse((await stack('backups --format json')).out)).toMatchObject([BACKUP, { stack: 'blog' }]);
  });
});

describe('stack verify', () => {
  beforeEach(() => {
    manager.stackBackups.verifyStack = async (request) => {
      requests.push(request);
      const operations = VOLUMES.map((name) => operationOf(name, { volumes: [name], verifies: true }));
      return { backup: BACKUP, operations, warnings: [] };
    };
  });

  it('reports each part', async () => {
    endings.shop_files = { notes: ['The check passed.'] };
    expect(await stack('verify --backup ab shop')).toEqual({
      code: 0,
      out: './db: verified\nfiles: verified\n',
      err: expect.stringMatching(/^Verifying backup abcd1234, taken .*\nThe check passed\.\n$/),
    });
    expect(requests).toEqual([{ stack: 'shop', backup: 'ab' }]);
  });

  it('follows the others after one has failed, and then fails', async () => {
    endings[VOLUMES[0]] = { state: 'failed', error: 'No rows.', verifies: true };
    expect(await stack('verify shop')).toEqual({
      code: 1,
      out: './db: not verified\nfiles: verified\n',
      err: expect.stringMatching(/failed\. No rows\.\nBackup abcd1234 is not verified\.\n$/),
    });
  });
});

describe('stack restore', () => {
  const FACTS = [
    'Stack:     shop',
    'Backup:    abcd1234',
    'Data from: 1970-01-01T00:00:01Z (about a minute ago)',
    'Volumes:   shop_db-51fc61, shop_files',
    'Revision:  1 (3f2a9c4 Add dates)',
    'What was written after that time leaves the stack. The replaced data is kept.',
    'warning: It is not verified.\n',
  ].join('\n');

  it('shows the facts, asks, and then restores the backup that it has shown', async () => {
    await stack('deploy -dqc - shop');
    endings.own = { phases: ['releasing'] };
    let [shown, shownAtQuestion] = ['', ''];
    const { code, err } = await stack('restore --skip logs --timeout 5s shop', {
      answers: ['y'],
      onOutput: (texts) => (shown = texts.err),
      onQuestion: () => (shownAtQuestion = shown),
    });
    expect([code, shownAtQuestion]).toEqual([0, FACTS]);
    expect(err.slice(FACTS.length).split('\n')).toEqual([
      'shop: switching to the revision',
      'Restored shop to the data of backup abcd1234 and revision 1.',
      expect.stringContaining('port 8080/tcp'),
      '',
    ]);
    expect(requests).toMatchObject([
      { backup: '', validateOnly: true, skipped: ['logs'] },
      { backup: 'abcd1234', validateOnly: false, skipped: ['logs'], timeoutMs: 5_000 },
    ]);
  });

  it.each([
    ['restore shop', ['n'], 1, 'Nothing was changed'],
    ['restore shop', [], 2, 'Use --yes'],
    ['rollback --with-data shop', [], 2, 'Use --yes'],
  ])('starts nothing for "%s" with the answers %j', async (line, answers, code, message) => {
    expect(await stack(line, { answers })).toMatchObject({ code, err: expect.stringContaining(message) });
    expect(requests).toMatchObject([{ validateOnly: true }]);
  });

  it('makes one call with --yes, and prints the same facts', async () => {
    expect(await stack('restore -qy shop')).toEqual({ code: 0, out: '', err: FACTS });
    expect(requests).toMatchObject([{ validateOnly: false }]);
  });

  it.each([
    ['--data-only shop', { dataOnly: true }, 'Revision:  the running one stays'],
    ['--from shop staging', { stack: 'staging', source: 'shop' }, 'abcd1234 of stack shop'],
    ['--undo shop', { undo: true, backup: '' }, 'Restored shop to the replaced data'],
    ['-d --allow-incomplete shop', { allowIncomplete: true }, 'The restore of shop goes on.'],
  ])('takes %s', async (flags, request, text) => {
    const outcome = await stack(`restore ${flags}`, { answers: ['yes'] });
    expect(outcome).toMatchObject({ code: 0, err: expect.stringContaining(text) });
    expect(requests).toMatchObject([request, request]);
  });

  it.each([
    [{ unhealthy: 'It is ill.' }, 3, ['warning: It is not verified.', 'It is ill.']],
    [
      { kind: 'restore', state: 'failed', error: 'No space.', phases: ['withdrawing'] },
      1,
      ['shop: reverting', 'The restore of stack "shop" failed. No space.'],
    ],
  ])('reports %j', async (ending, code, lines) => {
    endings.own = ending;
    const outcome = await stack('restore -y shop');
    expect([outcome.code, lastLines(outcome.err, 2)]).toEqual([code, lines]);
  });
});

describe('stack rollback', () => {
  it("restores the release's backup with --with-data", async () => {
    expect((await stack('rollback --with-data --to 1 shop', { answers: ['y'] })).code).toBe(0);
    expect((await stack('rollback --with-data -y shop')).code).toBe(0);
    expect(requests.map(({ backup, beforeRelease, validateOnly }) => [backup, beforeRelease, validateOnly])).toEqual([
      ['', { toNumber: 1 }, true],
      ['abcd1234', undefined, false],
      ['', {}, false],
    ]);
  });

  it('points to --with-data only if the release that it undoes has a backup', async () => {
    const rollBack = async (second) => {
      const rollback = revisionOf(3, { cause: 'rollback', restoredNumber: 1 });
      revisions = [rollback, revisionOf(2, second), revisionOf(1, { backupId: '11111111' })];
      return (await stack('rollback -q shop')).out;
    };
    expect(await rollBack({ backupId: BACKUP.id })).toMatch(
      /abcd1234.*"swarmctl stack rollback --with-data --to 1 shop"/,
    );
    expect(await rollBack({})).toMatch(/nor run again\.\n$/);
    expect(requests).toEqual([]);
  });
});

it('shows backups and restored data in the history', async () => {
  const restore = (number, backupId) =>
    revisionOf(number, { cause: 'rollback', restoredNumber: number - 2, restoredData: { backupId } });
  revisions = [restore(4, ''), restore(3, BACKUP.id), revisionOf(2, { backupId: BACKUP.id })];
  expect((await stack('history shop')).out.split('\n')).toEqual([
    expect.stringMatching(/STATUS +BACKUP +CHANGE$/),
    expect.stringMatching(/rollback to 2 with the data that a restore had replaced$/),
    expect.stringMatching(/rollback to 1 with the data of backup abcd1234$/),
    expect.stringMatching(/^2 .* succeeded +abcd1234 /),
    '',
  ]);
});

describe('stack rm', () => {
  const volumeOf = (name, more) => ({
    ...{ name, state: 'pinned', nodeId: 'n', hostname: 'worker-1', stack: 'shop', driver: 'local', driverOptions: {} },
    ...{ labels: { [STACK_LABEL]: 'shop' }, services: [], containers: [], remedy: '' },
    ...{ copies: [{ name, nodeId: 'n', hostname: 'worker-1', stale: false, confirmed: true }], ...more },
  });
  let volumes;
  let removed;

  beforeEach(async () => {
    const input = 'services: { web: { image: a, volumes: ["old:/old"] } }\nvolumes: { old: { external: true } }';
    volumes = [
      volumeOf('shop_db', { key: 'db', services: ['shop_web'] }),
      volumeOf('shop_srv', {
        labels: { [STACK_LABEL]: 'shop', [PROJECT_PATH_LABEL]: '/srv' },
        driverOptions: { device: '/srv' },
      }),
      volumeOf('shop_shared', { labels: {} }),
      volumeOf('old'),
      volumeOf('shop_inherited', { stack: 'blog' }),
      volumeOf('borrowed', { labels: { [STACK_LABEL]: 'blog' } }),
    ];
    removed = [];
    manager.volumePins.listLocalVolumes = async () => ({ volumes, warnings: [] });
    manager.volumePins.removeLocalVolume = async ({ name }) => {
      removed.push(manager.services.size === 0 ? name : `${name} in use`);
      return {};
    };
    await stack('deploy -dqc - shop', { input });
    manager.tasks = [];
  });

  it('lists the volumes that stay, and the command that then removes them', async () => {
    expect((await stack('rm shop')).err).toBe(
      'These volumes stay, with their data: shop_db, shop_srv.\n' +
        'To delete them, run "swarmctl stack rm --volumes shop".\n',
    );
    expect(removed).toEqual([]);
    volumes = [volumeOf('shop_db')];
    expect(await stack('rm --volumes --yes shop')).toMatchObject({ code: 0, out: 'volume shop_db: removed\n' });
  });

  it('removes the stack although its volumes cannot be listed', async () => {
    manager.volumePins.listLocalVolumes = () => Promise.reject(new RpcError('permission-denied', 'Not you.'));
    expect(await stack('rm shop')).toMatchObject({ code: 0, err: expect.stringContaining('Not you.') });
    expect(manager.services.size).toBe(0);
  });

  it("deletes only the stack's own volumes, after its services", async () => {
    const annotationsOf = (name) => ({ name: `${name}_disk`, labels: { [STACK_LABEL]: name } });
    const disks = ['shop', 'blog'].map((name) => aVolume({ spec: { annotations: annotationsOf(name) } }));
    manager.operations.listVolumes = async () => ({ volumes: disks, nextPageToken: '' });
    manager.operations.removeVolume = async ({ reference }) => ({ volumeId: String(removed.push(reference)) });
    const { code, err } = await stack('rm --volumes shop', { answers: ['y'] });
    expect([code, removed]).toEqual([0, ['shop_db', 'shop_srv', 'shop_disk']]);
    expect(err).toMatch(/shop_shared stays[^]*backups stay[^]*shop_db +db +never +on worker-1\n/);
    expect(err).toContain('The files in /srv stay on node worker-1.');
  });

  it.each([
    ['the answer is no', 'shop', ['n'], 1, 'Nothing was changed'],
    ['there is no terminal', 'shop', [], 2, 'Use --yes'],
    ['one of the stacks is unknown', 'shop typo', ['y'], 1, '"typo" was not found'],
  ])('removes nothing if %s', async (_, names, answers, code, message) => {
    const outcome = await stack(`rm --volumes ${names}`, { answers });
    expect(outcome).toMatchObject({ code, err: expect.stringContaining(message) });
    expect([manager.services.size, removed]).toEqual([1, []]);
  });

  it('removes nothing if another stack mounts a volume', async () => {
    volumes.push(volumeOf('shop_files', { services: ['blog_web', 'shop_web'] }));
    expect(await stack('rm --volumes -y shop')).toMatchObject({
      code: 1,
      err: expect.stringContaining('"shop_files" is also mounted by service blog_web.'),
    });
    expect([manager.services.size, removed]).toEqual([1, []]);
  });
});
