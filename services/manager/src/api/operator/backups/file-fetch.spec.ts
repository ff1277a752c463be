import { PassThrough, Readable } from 'node:stream';
import { anId } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { aCall, controlFixture, failureOf, OPEN_GUARD, operatorApiOf } from '../../../../testing/control-fixture.ts';
import { findPath, parseVolumePath, sendContents } from './file-fetch.ts';

const SNAPSHOT = { id: 'abcdef0123', volume: 'db', method: 'stop', takenAtMs: 1 };
const { signal } = new AbortController();

/** Without an exit code, its output is cut off. */
const resticPrinting = (text, exitCode) => ({
  start: async ({ command }) => {
    const trailer = exitCode === undefined ? '' : `${command[4]}00${exitCode}`;
    const stdout = Readable.from([...Buffer.from(text + trailer)].map((byte) => Buffer.of(byte)));
    return { stdin: new PassThrough(), stdout, exited: Promise.resolve({ exitCode: 0, stderr: '' }) };
  },
  failure: () => new Error('restic failed'),
});
const listing = (...entries) =>
  resticPrinting([{ paths: ['/data'] }, ...entries].map((one) => `${JSON.stringify(one)}\n`).join(''), 0);

it('keeps a path inside the volume', () => {
  expect(['/', '.', '/a//b/', './-a'].map(parseVolumePath)).toEqual(['', '', 'a/b', '-a']);
  for (const path of ['', '..', 'a/../../b', 'a\0']) expect(() => parseVolumePath(path)).toThrow('Invalid path');
});

it.each([
  ['stop', 'ü/f', { path: '/data/ü/f', type: 'file', size: 3 }, { name: 'f', directory: false, sizeBytes: 3 }],
  ['stop', '', { path: '/data', type: 'dir', mode: 2147484141 }, { name: 'db', directory: true, mode: 0o755 }],
  ['dump', '', { path: '/dump', type: 'file', size: 9 }, { name: 'dump', path: 'dump' }],
])('finds in a %s backup the path "%s"', async (method, path, entry, found) => {
  expect(await findPath(listing(entry), { ...SNAPSHOT, method }, path, signal)).toMatchObject(found);
});

it.each([
  [listing({ path: '/data/ab', type: 'file' }), 'The backup abcdef01 of volume "db" has no "a".'],
  [listing({ path: '/data/a', type: 'symlink' }), 'is a symbolic link'],
  [listing(null, 7), 'has no "a"'],
  [resticPrinting('', 1), 'restic failed'],
  [resticPrinting('', 0), 'was renamed or removed meanwhile'],
])('tells a missing path from other failures: %#', async (restic, message) => {
  await expect(findPath(restic, SNAPSHOT, 'a', signal)).rejects.toThrow(message);
});

it.each([0, 1, undefined])('marks the end only if restic has succeeded: exit code %s', async (exitCode) => {
  const sent = [];
  const out = { write: async (message) => void sent.push(message) };
  const sending = sendContents(resticPrinting('rows', exitCode), { snapshot: SNAPSHOT, path: 'data/a' }, out, signal);
  if (exitCode === 0) {
    await sending;
    expect(Buffer.concat(sent.map(({ data }) => data)).toString()).toBe('rows');
  } else await expect(sending).rejects.toThrow('restic failed');
  expect(sent.some(({ end }) => end)).toBe(exitCode === 0);
});

const BOUND = { driver: '', driverOptions: { type: 'none', o: 'bind', device: '/etc' }, labels: {} };
it.each([
  [{ role: 'viewer', stacks: [] }, {}, 'needs the operator role'],
  [{ role: 'operator', stacks: ['blog'] }, {}, 'another stack'],
  [{ role: 'operator', stacks: ['shop'] }, { definition: BOUND }, 'has driver options'],
])('denies a fetch to %j of %j', async (rights, facts, message) => {
  const { store, dependencies } = controlFixture();
  store.seed({ action: 'create', kind: 'pin', object: { id: 'db', nodeId: anId('w1'), stack: 'shop', ...facts } });
  const guard = { ...OPEN_GUARD, principalOf: () => ({ name: 'olga', ...rights }) };
  const call = aCall({ caller: { kind: 'user', userId: anId('u') } });
  const fetching = operatorApiOf(dependencies, { guard }).Backups.fetchBackupFiles(
    { name: 'db', snapshot: '', path: '/' },
    call,
    {},
  );
  expect(await failureOf(fetching)).toEqual({ code: 'permission-denied', message: expect.stringContaining(message) });
});
