import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { KeyStore } from './key-store.ts';

let directory = '';
beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/skep-keys-`);
});
afterEach(() => rmSync(directory, { recursive: true }));

describe('the keys of a node', () => {
  it('are stored in files that only their owner can read, and are loaded newest first', async () => {
    const store = new KeyStore(`${directory}/wireguard`);
    expect(await store.load()).toEqual([]);
    const first = await store.generate(0, 1_000);
    const second = await store.generate(1, 2_000);
    expect(await new KeyStore(`${directory}/wireguard`).load()).toEqual([second, first]);
    expect(first.publicKey).not.toBe(second.publicKey);
    for (const { file } of [first, second]) expect(statSync(file).mode & 0o777).toBe(0o600);
    await store.remove(first);
    expect(await store.load()).toEqual([second]);
  });

  it('have the public key that wg derives from them', { tags: 'wg' }, async () => {
    const { file, publicKey } = await new KeyStore(directory).generate(0, 1);
    expect(
      execFileSync('wg', ['pubkey'], { input: readFileSync(file) })
        .toString()
        .trim(),
    ).toBe(publicKey);
  });

  it('exclude files that hold no valid key', async () => {
    writeFileSync(`${directory}/0-1.key`, 'cut off');
    writeFileSync(`${directory}/notes.txt`, '');
    const store = new KeyStore(directory);
    expect(await store.load()).toEqual([]);
    await store.removeAll();
    expect(() => readdirSync(directory)).toThrow('ENOENT');
    await store.generate(0, 1);
  });
});
