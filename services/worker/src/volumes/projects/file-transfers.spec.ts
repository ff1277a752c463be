import { createHash } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { Readable } from 'node:stream';
import {
  FileChannel,
  idOfSet,
  recordFiles,
  relayTransfer,
  replayRecording,
  sendFiles,
} from '@skep/adapter-docker/transfer';
import { expect, it, onTestFinished } from 'vitest';
import { FileStore } from './file-store.ts';
import { openFileTransfer } from './file-transfers.ts';

/** Its content is its name. */
const file = (path) => ({
  path,
  kind: 'file',
  digest: createHash('sha256').update(path).digest('hex'),
  size: path.length,
  mode: 0o644,
});
const setOf = (...entries) => ({ version: 1, entries });
const [FIRST, SECOND] = [setOf(file('a'), file('b')), setOf(file('a'), file('c'))];

function aNode() {
  const top = mkdtempSync(`${tmpdir()}/skep-files-`);
  onTestFinished(() => rmSync(top, { recursive: true }));
  const store = new FileStore(`${top}/store`);
  const open = (end) => openFileTransfer({ store, onStored() {} }, end);
  const locate = ({ path }) => (writeFileSync(`${top}/source`, path), `${top}/source`);
  const send = async (set, stack = 'shop') =>
    (await sendFiles(new FileChannel(open({ stack })), set, locate)).map(({ path }) => path).sort();
  return { top, store, open, send };
}

it('takes only the files that the stack lacks', async () => {
  const { send } = aNode();
  expect([await send(FIRST), await send(SECOND), await send(SECOND, 'blog')]).toEqual([['a', 'b'], ['c'], ['a', 'c']]);
});

it('restores a recorded set in one reading, to a node that has some of its files', async () => {
  const [source, target] = [aNode(), aNode()];
  const files = Array.from({ length: 40 }, (_, index) => file(`f${index}`));
  const set = setOf(file('a'), ...files, { ...file(''), path: 'empty' });
  await Promise.all([source.send(set), target.send(FIRST)]);
  const recording = await Array.fromAsync(
    recordFiles(source.open({ stack: 'shop', sentFilesId: idOfSet(set) }), idOfSet(set)),
  );
  const filesId = await replayRecording(target.open({ stack: 'shop' }), () => Readable.from(recording.splice(0)));
  expect(readFileSync(`${await target.store.unpack({ stack: 'shop', filesId }, userInfo())}/f39`, 'utf8')).toBe('f39');
});

it('shares no file between trees in which its mode differs', async () => {
  const { send, store } = aNode();
  const modes = [];
  for (const set of [setOf(file('a')), setOf({ ...file('a'), mode: 0o700 })]) {
    await send(set);
    modes.push(statSync(`${await store.unpack({ stack: 'shop', filesId: idOfSet(set) }, userInfo())}/a`).mode & 0o777);
  }
  expect(modes).toEqual([0o644, 0o700]);
});

it('copies a set to another node', async () => {
  const [source, target] = [aNode(), aNode()];
  await source.send(FIRST);
  const filesId = await relayTransfer(
    source.open({ stack: 'shop', sentFilesId: idOfSet(FIRST) }),
    target.open({ stack: 'shop' }),
  );
  expect(readFileSync(`${await target.store.unpack({ stack: 'shop', filesId }, userInfo())}/b`, 'utf8')).toBe('b');
});

it.each([
  [setOf({ path: '..', kind: 'folder' }), 'shop', 'is invalid'],
  [setOf(file('/a')), 'shop', 'is invalid'],
  [setOf({ path: 'l', kind: 'link', target: 'x' }, file('l/a')), 'shop', 'is invalid'],
  [setOf({ ...file('a'), mode: 0o4755 }), 'shop', 'is invalid'],
  [setOf(file('a'), file('a')), 'shop', 'is invalid'],
  [setOf({ path: 'a', kind: 'device' }), 'shop', 'is invalid'],
  [setOf({ ...file('a'), size: 2 ** 30 }), 'shop', 'too large'],
  [setOf({ ...file('a'), path: 'b' }), 'shop', 'has changed'],
  [FIRST, '..', 'is invalid'],
])('refuses bad input %#', async (set, stack, reason) => {
  const { send, store } = aNode();
  await expect(send(set, stack)).rejects.toThrow(reason);
  expect(await store.keys()).toEqual([]);
});

it('deletes a set when it is old, and neither kept nor mounted', async () => {
  const { top, send, store } = aNode();
  for (const set of [FIRST, SECOND]) await send(set);
  const [first, second] = [FIRST, SECOND].map((set) => `shop/${idOfSet(set)}`);
  const later = Date.now() + 2 * 3_600_000;
  await store.sweep([], () => [], Date.now());
  await store.sweep([first], () => [second], later);
  expect(await store.keys()).toHaveLength(2);
  await store.sweep([second], () => [], later);
  expect(await store.keys()).toEqual([second]);
  expect(readdirSync(`${top}/store/shop/blobs`).sort()).toEqual(SECOND.entries.map(({ digest }) => digest).sort());
});
