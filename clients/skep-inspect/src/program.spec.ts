import { cp, mkdir, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { KeyRing, NodeFileSystem, SegmentedLogStore, writeSealedJson } from '@skep/adapter-log-store';
import { encodeMember, encodeTransactionEntry, writeState } from '@skep/adapter-manager-state';
import { aCluster, anId, aNode, aSecret, aService } from '@skep/objects/testing';
import { bootstrapLog, type Entry } from '@skep/raft';
import { Store, type StoreAction } from '@skep/store';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { run } from './program.ts';

const MEMBER = { raftId: '00000000000000a1', nodeId: anId('boss'), address: '10.0.0.1:2377', featureLevel: 1 };
const MEMBERSHIP = { raftId: MEMBER.raftId, origin: 'bootstrapped' };
const KEY = new Uint8Array(32).fill(7);

let state = '';
beforeEach(async () => {
  state = await mkdtemp(join(tmpdir(), 'skep-inspect-'));
  await mkdir(join(state, 'raft'), { recursive: true });
  await writeFile(join(state, 'raft', 'data.key'), KEY);
  await writeSealedJson(new NodeFileSystem(), memberFile(), KeyRing.of(KEY).current, MEMBERSHIP);
  const node = { nodeId: MEMBER.nodeId, clusterId: anId('cluster'), role: 'manager', advertiseAddress: MEMBER.address };
  await writeFile(join(state, 'node.json'), JSON.stringify(node));
  await writeLog();
});
afterEach(() => rm(state, { recursive: true }));

const logDirectory = (): string => join(state, 'raft', 'log');
const memberFile = (): string => join(state, 'raft', 'member.json');

function transaction(index: number, ...actions: readonly StoreAction[]): Entry {
  const { data } = encodeTransactionEntry({ atMs: 1_000, preconditions: [], actions });
  return { index, term: 1, kind: 'normal', data };
}

/** A cluster with a manager and a service, a snapshot at 2, and an entry of which nobody knows that it is committed. */
async function writeLog(): Promise<void> {
  const logStore = new SegmentedLogStore({ directory: logDirectory(), dataKey: KEY });
  await logStore.recover();
  const boot = bootstrapLog(MEMBER.raftId, encodeMember(MEMBER));
  await logStore.append({ ...boot, mustSync: true });
  const rootCa = {
    certificate: 'PEM',
    privateKey: 'SECRET KEY',
    joinTokens: { worker: 'SWMTKN-w', manager: 'SWMTKN-m' },
  };
  const first = [
    { action: 'create', kind: 'cluster', object: aCluster({ rootCa }) },
    { action: 'create', kind: 'node', object: aNode({ id: MEMBER.nodeId, description: { hostname: 'boss' } }) },
    { action: 'create', kind: 'secret', object: aSecret({ spec: { data: 'SECRET' } }) },
  ] as const;
  await logStore.append({ entries: [transaction(2, ...first)], mustSync: true });
  const store = new Store();
  store.apply(2, { atMs: 1_000, preconditions: [], actions: first });
  const meta = { index: 2, term: 1, confState: { voters: [MEMBER.raftId], learners: [] } };
  await logStore.saveSnapshot(meta, writeState({ members: [MEMBER], store: store.exportSnapshot() }));
  const web = { action: 'create', kind: 'service', object: aService({ id: anId('web') }) } as const;
  await logStore.append({
    entries: [transaction(3, web)],
    hardState: { term: 1, vote: '', commit: 3 },
    mustSync: true,
  });
  await logStore.append({ entries: [{ index: 4, term: 1, kind: 'empty', data: new Uint8Array(0) }], mustSync: true });
  await logStore.close();
}

async function inspect(...args: readonly string[]): Promise<{ code: number; out: string; err: string }> {
  const texts = { out: '', err: '' };
  const code = await run([...args, '--state-dir', state], {
    out: (text) => {
      texts.out += text;
    },
    err: (text) => {
      texts.err += text;
    },
  });
  return { code, ...texts };
}

async function firstFile(ending: string): Promise<string> {
  const name = (await readdir(logDirectory())).sort().find((candidate) => candidate.endsWith(ending));
  return join(logDirectory(), name ?? '');
}

async function flipByte(path: string, offset: number): Promise<void> {
  const bytes = await readFile(path);
  bytes.writeUInt8(bytes.readUInt8(offset) ^ 1, offset);
  await writeFile(path, bytes);
}

describe('skep-inspect on a sound directory', () => {
  it.each<[string, readonly string[], RegExp]>([
    [
      'summary',
      [],
      /Raft member +00000000000000a1[\s\S]*commit 3[\s\S]*at 2,[\s\S]*to 4, in 1 segments[\s\S]*1 service/,
    ],
    ['files', ['files'], /log-\w+\.segment +\d+ +5 [\s\S]*snapshot-\w+-\w+\.snapshot +\d+ +entry 2 of term 1/],
    ['records', ['records'], /2 +log-\w+\.segment +1 +\d+ +\d+ +2/],
    ['entries', ['entries'], /3 +1 +normal +\d+ +yes +create service \w+\n4 +1 +empty +0 +unknown +a leader started/],
    ['members', ['members'], /00000000000000a1 \* +\w+ +boss +10\.0\.0\.1:2377 +voter/],
    ['counts', ['objects'], /service +1/],
    ['objects of a kind', ['objects', 'node'], /boss/],
    [
      'verification',
      ['verify'],
      /records[\s\S]*every entry up to 4 applies[\s\S]*resumes as Raft member 00000000000000a1/,
    ],
  ])('shows the %s', async (_name, args, expected) => {
    expect(await inspect(...args)).toMatchObject({ code: 0, out: expect.stringMatching(expected) as unknown, err: '' });
    const json = await inspect(...args, '--format', 'json');
    expect(() => JSON.parse(json.out) as unknown).not.toThrow();
  });

  it.each<[string, readonly string[], readonly number[], string]>([
    ['the newest', ['--limit', '2'], [3, 4], 'Earlier items, from 1: --before 3'],
    ['those before one', ['--before', '3', '--limit', '1'], [2], 'Later items, up to 4: --from 3'],
    ['those from one on', ['--from', '2', '--limit', '2'], [2, 3], 'Earlier items, from 1: --before 2'],
    ['those between two', ['--from', '2', '--before', '4'], [2, 3], 'Later items, up to 4: --from 4'],
  ])('lists %s of many entries, and says how to go on', async (_what, flags, want, hint) => {
    const { out } = await inspect('entries', ...flags, '--format', 'json');
    expect((JSON.parse(out) as { index: number }[]).map(({ index }) => index)).toEqual(want);
    expect((await inspect('entries', ...flags)).out).toContain(hint);
  });

  it('lists records in pages too, which together are all of them', async () => {
    const whole = JSON.parse((await inspect('records', '--format', 'json')).out) as { index: number }[];
    const paged: unknown[] = [];
    for (let before = whole.length + 1; before > 1; before -= 2) {
      const page = await inspect('records', '--before', String(before), '--limit', '2', '--format', 'json');
      paged.unshift(...(JSON.parse(page.out) as unknown[]));
    }
    expect(paged).toEqual(whole);
  });

  it('shows one object by the beginning of its id, without its secrets', async () => {
    const { out } = await inspect('objects', 'cluster', anId('cluster').slice(0, 5));
    expect(JSON.parse(out)).toMatchObject({ rootCa: { certificate: 'PEM', privateKey: '(redacted)' } });
    const everything = await inspect('objects', 'cluster', '--format', 'json');
    const secrets = await inspect('objects', 'secret', '--format', 'json');
    expect(JSON.parse(secrets.out)).toMatchObject([
      { spec: { annotations: { name: 'password' }, data: '(redacted)' } },
    ]);
    for (const text of [out, everything.out, secrets.out]) expect(text).not.toMatch(/SECRET|SWMTKN/);
  });

  it('changes nothing, not even what a restart would clean up', async () => {
    await writeFile(join(logDirectory(), 'snapshot-9.snapshot.unfinished'), 'half');
    const before = await readdir(logDirectory());
    const found = await inspect('verify');
    expect(found).toMatchObject({ code: 0, out: expect.stringMatching(/repair +removed .*unfinished/) as unknown });
    expect(await readdir(logDirectory())).toEqual(before);
  });

  it('says that a restart seals what an older program has left plain', async () => {
    expect((await inspect('verify')).out).not.toContain('member.json');
    await writeFile(memberFile(), JSON.stringify(MEMBERSHIP));
    const { code, out } = await inspect('verify');
    expect({ code, out }).toEqual({
      code: 0,
      out: expect.stringMatching(/repair +encrypted .*raft\/member\.json/) as unknown,
    });
    expect(out).toContain(`resumes as Raft member ${MEMBER.raftId}`);
  });

  it('says that a restart removes what a recovery has left beside the log in use', async () => {
    await cp(join(state, 'raft'), join(state, 'raft.new'), { recursive: true });
    const { code, out } = await inspect('verify');
    expect({ code, out }).toEqual({ code: 0, out: expect.stringMatching(/repair +removed .*raft\.new: /) as unknown });
    expect(out).toContain(`${logDirectory()}/`);
  });

  it.each(['gone', 'empty'])(
    'reads the log that a restart takes up when a recovery has left raft/ %s',
    async (left) => {
      await rename(join(state, 'raft'), join(state, 'raft.new'));
      if (left === 'empty') await mkdir(join(state, 'raft'));
      const { code, out } = await inspect('verify');
      const repair = /repair +renamed .*raft\.new to .*raft: /;
      expect({ code, out }).toEqual({ code: 0, out: expect.stringMatching(repair) as unknown });
      expect(out).toContain(`resumes as Raft member ${MEMBER.raftId}`);
    },
  );

  it('reads a raft directory that was set aside', async () => {
    state = join(state, 'raft');
    expect(await inspect('verify')).toMatchObject({ code: 0 });
    state = join(state, '..');
  });
});

describe('skep-inspect on a damaged directory', () => {
  it.each([
    ['.segment', 120],
    ['.snapshot', 80],
  ])('names the %s file and the offset, and says that a restart refuses it', async (ending, offset) => {
    const file = await firstFile(ending);
    await flipByte(file, offset);
    const found = await inspect('verify');
    expect(found.code).toBe(1);
    expect(found.out).toMatch(new RegExp(`PROBLEM +${file} is damaged at offset 64`));
    expect(found.out).toContain('swarmctl cluster rejoin');
  });

  it('shows what lies before the damage, then names that', async () => {
    const file = await firstFile('.segment');
    const records = JSON.parse((await inspect('records', '--format', 'json')).out) as { offset: number }[];
    const { offset = 0 } = records.at(-2) ?? {};
    await flipByte(file, offset + 30);
    const err = expect.stringContaining(`${file} is damaged at offset ${offset}: `) as unknown;
    const entries = await inspect('entries', '--format', 'json');
    expect(entries).toMatchObject({ code: 1, err });
    expect((JSON.parse(entries.out) as { index: number }[]).map(({ index }) => index)).toEqual([1, 2]);
    const shown = { files: /segment +\d+ +3 /, members: /voter/, objects: /node +1\n/, summary: /1 node/ };
    for (const [command, out] of Object.entries(shown)) {
      expect(await inspect(command)).toMatchObject({ code: 1, out: expect.stringMatching(out) as unknown, err });
    }
  });

  it('shows the entries all the same when the snapshot is damaged', async () => {
    const file = await firstFile('.snapshot');
    await flipByte(file, 80);
    const err = expect.stringContaining(`${file} is damaged at offset 64`) as unknown;
    expect(await inspect('entries')).toMatchObject({
      code: 1,
      out: expect.stringContaining('create service') as unknown,
      err,
    });
  });

  it('names a member file that does not open, and shows the rest', async () => {
    await writeFile(memberFile(), (await readFile(memberFile(), 'utf8')).replace('"sealed":"', '"sealed":"AAAA'));
    const problem = `${memberFile()} is damaged`;
    expect(await inspect('members')).toMatchObject({
      code: 1,
      out: expect.stringMatching(/voter/) as unknown,
      err: expect.stringContaining(problem) as unknown,
    });
    const { code, out } = await inspect('verify');
    expect({ code, out }).toEqual({ code: 1, out: expect.stringContaining(problem) as unknown });
    expect(out).toContain('swarmctl cluster rejoin');
  });

  it('says that the data key is another one, or gone', async () => {
    await writeFile(join(state, 'raft', 'data.key'), new Uint8Array(32).fill(8));
    expect(await inspect('verify')).toMatchObject({
      code: 1,
      out: expect.stringContaining('a different data key') as unknown,
    });
    await rm(join(state, 'raft', 'data.key'));
    expect(await inspect('verify')).toMatchObject({ code: 1, out: expect.stringContaining('is missing') as unknown });
  });
});

describe('skep-inspect misused', () => {
  it.each([
    [['nonsense']],
    [['objects', 'elephant']],
    [['objects', 'node', 'zzz']],
    [['summary', 'more']],
    [['--format', 'xml']],
    [['entries', '--before', 'x']],
    [['entries', '--limit', '0']],
    [['members', '--limit', '3']],
    [['--nonsense']],
  ])('%j exits with 2 and a sentence', async (args) => {
    const { code, out, err } = await inspect(...args);
    expect({ code, out }).toEqual({ code: 2, out: '' });
    expect(err).not.toBe('');
  });

  it('has help, and refuses a directory that is none', async () => {
    expect(await inspect('--help')).toMatchObject({
      code: 0,
      out: expect.stringContaining('Usage: skep-inspect') as unknown,
    });
    await rm(join(state, 'raft'), { recursive: true });
    expect(await inspect()).toMatchObject({ code: 2 });
  });
});
