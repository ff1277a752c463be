import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { checkParser, malformedBytes, malformedJson, malformedText } from '@skep/testing/malformed';
import { afterAll, expect, it } from 'vitest';
import { StateError } from './atomic-file.ts';
import { DiskLock } from './disk-lock.ts';
import { StateDirectory } from './state-directory.ts';
import { formatUnlockKey, parseUnlockKey } from './unlock-key.ts';

const KEY = formatUnlockKey(new Uint8Array(32).fill(9));
const state = await StateDirectory.open(mkdtempSync(path.join(tmpdir(), 'skep-malformed-')));
await state.lock.follow(KEY, async () => {});
const envelope = await state.lock.seal(Buffer.from('a key'));
afterAll(() => rmSync(state.path, { recursive: true }));

function checkFile(name, sample, read) {
  const writeAndRead = (text) => {
    writeFileSync(path.join(state.path, name), text);
    return read();
  };
  return checkParser(malformedJson(sample), writeAndRead, StateError);
}

it('reads an unlock key only from its exact text', () =>
  checkParser(malformedText(KEY), (text) => {
    const secret = parseUnlockKey(text);
    if (secret !== undefined) expect(formatUnlockKey(secret)).toBe(text.replace(/\s/g, ''));
  }));

it('never decrypts a damaged key file to another key', () =>
  checkParser(
    malformedBytes(envelope),
    async (bytes) => expect(['a key', String(bytes)]).toContain(String(await state.lock.open(bytes, 'file'))),
    StateError,
  ));

it('refuses a damaged lock.json, or opens with it', () =>
  checkFile('lock.json', JSON.parse(readFileSync(path.join(state.path, 'lock.json'), 'utf8')), async () => {
    const lock = new DiskLock(state.path);
    await lock.unlock(KEY);
    await lock.seal(envelope);
    expect(String(await lock.open(envelope, 'file'))).toBe('a key');
  }));

it('refuses a damaged node.json or former-node.json, or reads its fields', async () => {
  const node = { nodeId: 'n', clusterId: 'c' };
  const settings = { ...node, role: 'worker', managerAddresses: ['a'], advertiseAddress: 'b', listenAddress: 'c' };
  await checkFile('node.json', settings, async () => {
    for (const address of (await state.loadSettings()).managerAddresses) expect(address).toBeTypeOf('string');
  });
  await checkFile('worker/former-node.json', node, async () => {
    expect((await state.loadFormerNode()).nodeId).toBeTypeOf('string');
  });
});
