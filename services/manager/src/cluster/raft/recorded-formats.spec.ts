import { execFile } from 'node:child_process';
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { LogStoreError } from '@skep/ports';
import { decodeTransactionEntry, readState, SnapshotFormatError, StateReader } from '@skep/adapter-manager-state';
import { decodeConfChange } from '@skep/raft';
import { OBJECT_KINDS, StoreFormatError } from '@skep/store';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { applyAll, makeLog, recordLog, replayRecorded, snapshotBytes } from '../../../testing/recorded-log.ts';
import { AppliedState } from './applied-state.ts';

const TESTDATA = join(import.meta.dirname, '../../../testdata');
const REPLAY = join(import.meta.dirname, '../../../testing/replay-process.ts');

let scratch: string;
beforeEach(async () => {
  scratch = await mkdtemp(join(tmpdir(), 'skep-recorded-'));
});
afterEach(() => rm(scratch, { recursive: true, force: true }));

/** Reading repairs and locks: it is done on a copy. */
async function copyOf(directory: string): Promise<string> {
  const copy = await mkdtemp(join(scratch, 'copy-'));
  await cp(directory, copy, { recursive: true });
  return copy;
}

const contentsOf = (members, store) => [members, store.versionIndex, OBJECT_KINDS.map((kind) => store.list(kind))];
const historyOf = ({ changes }) => [changes.floor, changes.after(changes.floor, 1_000)];

describe('what programs have written', () => {
  it.each([1, 2, 3, 4, 5, 6, 7, 8])('at feature level %d is read', async (featureLevel) => {
    const recorded = join(TESTDATA, `level-${featureLevel}`);
    const state = await replayRecorded(await copyOf(recorded));
    expect(state.index).toBe(60);
    // The snapshot that the program of that level took at the end of the log.
    const text = await readFile(`${recorded}.txt`, 'utf8');
    const expected = await readState([Buffer.from(text)]);
    expect(contentsOf(state.capture().state.members, state.store)).toEqual(
      contentsOf(expected.members, expected.store),
    );
    const { format } = JSON.parse(text.split('\n')[1]);
    if (format > 1) expect(historyOf(state.store)).toEqual(historyOf(expected.store));
    if (format === 4) expect((await snapshotBytes(state)).toString()).toBe(text);
  });

  it.each<[string, () => unknown, new (...parameters: never[]) => Error, string]>([
    [
      'an entry',
      () => decodeTransactionEntry(new Uint8Array([9, 123, 125])),
      StoreFormatError,
      'A log entry has format 9, and this program reads format 1. Upgrade Skep to the version that wrote it.',
    ],
    [
      'a transaction',
      () => decodeTransactionEntry(Buffer.from('\u0001{"format":9}')),
      StoreFormatError,
      'A transaction has format 9, but this version reads format 1. Upgrade Skep to the version that wrote it.',
    ],
    ['a change of members', () => decodeConfChange(new Uint8Array([9])), Error, 'has format 9, wanted 1'],
    [
      'a snapshot',
      () => new StateReader().push(Buffer.from('{"format":9,"members":[]}\n')),
      SnapshotFormatError,
      'The snapshot has format 9, and this program reads format 1. Upgrade Skep to the version that wrote it.',
    ],
    [
      "a snapshot's objects",
      () => new StateReader().push(Buffer.from('{"format":1,"members":[]}\n{"format":9}\n')),
      StoreFormatError,
      'The snapshot has format 9, but this version reads formats 1 to 4',
    ],
  ])('of a later format is refused with a sentence: %s', (_what, read, type, message) => {
    expect(read).toThrow(type);
    expect(read).toThrow(message);
  });

  it('in a directory of a later format is refused with a sentence', async () => {
    const directory = await copyOf(join(TESTDATA, 'level-2'));
    await writeFile(join(directory, 'format.json'), '{"format":"skep-raft","version":9}\n');
    const reading = replayRecorded(directory);
    await expect(reading).rejects.toThrow(LogStoreError);
    await expect(reading).rejects.toThrow('names format 9, this program reads up to');
  });
});

describe('two processes that apply the same log', () => {
  it('come to the same bytes in another language, time zone and time', async () => {
    const log = makeLog(7, 1_500);
    const directory = join(scratch, 'log');
    await recordLog(directory, log);
    const inFuture = 'data:text/javascript,const n=Date.now;Date.now=()=>n()+1e11';
    const [first, second] = await Promise.all([
      replay(await copyOf(directory), { LC_ALL: 'C', LANG: 'C', TZ: 'UTC' }),
      replay(await copyOf(directory), { LC_ALL: 'tr_TR.UTF-8', LANG: 'tr_TR.UTF-8', TZ: 'Asia/Kolkata' }, inFuture),
    ]);
    expect(second.differences).not.toEqual(first.differences);
    expect(second.bytes.equals(first.bytes)).toBe(true);
    // One that has applied every entry itself holds the same as those that began with a snapshot.
    const whole = applyAll(new AppliedState(), log);
    expect((await snapshotBytes(whole)).equals(first.bytes)).toBe(true);
    expect(whole.store.changes.floor).toBeLessThan(10);
  });
});

async function replay(
  directory: string,
  environment: Readonly<Record<string, string>>,
  ...imports: readonly string[]
): Promise<{ readonly bytes: Buffer; readonly differences: string }> {
  const flags = ['--conditions=@skep/source', ...imports.flatMap((url) => ['--import', url])];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [...flags, REPLAY, directory], {
    env: { PATH: process.env['PATH'], ...environment },
    encoding: 'buffer',
    maxBuffer: 64 * 1024 * 1024,
  });
  return { bytes: stdout, differences: stderr.toString() };
}
