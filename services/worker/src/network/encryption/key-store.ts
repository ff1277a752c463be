import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { mustExist } from '@skep/base';
import type { KeySlot } from '../model/data-plane-names.ts';

/** A WireGuard key of this node. Its private half is in the file and nowhere else. */
export interface OwnKey {
  readonly slot: KeySlot;
  readonly createdAtMs: number;
  /** Base64. */
  readonly publicKey: string;
  readonly file: string;
}

/** SLOT-TIME.key */
const FILE_NAME = /^([01])-(\d{1,15})\.key$/;

/** What precedes the 32 bytes of an X25519 key in PKCS #8 (RFC 8410). */
const PKCS8_PREFIX = Buffer.from('302e020100300506032b656e04220420', 'hex');

/** The node's WireGuard keys, one file for each, readable by their owner alone. They never leave the directory. */
export class KeyStore {
  private readonly directory: string;

  constructor(directory: string) {
    this.directory = directory;
  }

  /** Loads the keys, newest first. A file without a valid key is skipped, and a new key replaces it. */
  async load(): Promise<OwnKey[]> {
    const keys: OwnKey[] = [];
    for (const name of await this.names()) {
      const [, slot, createdAt] = FILE_NAME.exec(name) ?? [];
      const file = `${this.directory}/${name}`;
      const publicKey = publicKeyOf(await readFile(file, 'utf8'));
      if (slot === undefined || publicKey === undefined) continue;
      keys.push({ slot: slot === '0' ? 0 : 1, createdAtMs: Number(createdAt), publicKey, file });
    }
    keys.sort((a, b) => b.createdAtMs - a.createdAtMs || a.slot - b.slot);
    return keys.filter(({ slot }, index) => keys.findIndex((other) => other.slot === slot) === index);
  }

  async generate(slot: KeySlot, nowMs: number): Promise<OwnKey> {
    await mkdir(this.directory, { recursive: true, mode: 0o700 });
    const { privateKey } = generateKeyPairSync('x25519');
    const raw = privateKey.export({ type: 'pkcs8', format: 'der' }).subarray(PKCS8_PREFIX.length);
    const file = `${this.directory}/${slot}-${nowMs}.key`;
    await writeFile(`${file}.new`, `${raw.toString('base64')}\n`, { mode: 0o600 });
    await rename(`${file}.new`, file);
    return { slot, createdAtMs: nowMs, publicKey: encodePublic(privateKey), file };
  }

  async remove(key: OwnKey): Promise<void> {
    await rm(key.file, { force: true });
  }

  async removeAll(): Promise<void> {
    await rm(this.directory, { recursive: true, force: true });
  }

  private async names(): Promise<string[]> {
    try {
      return (await readdir(this.directory)).filter((name) => FILE_NAME.test(name));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
      throw error;
    }
  }
}

function publicKeyOf(text: string): string | undefined {
  const raw = Buffer.from(text.trim(), 'base64');
  if (raw.length !== 32) return undefined;
  return encodePublic(createPrivateKey({ key: Buffer.concat([PKCS8_PREFIX, raw]), type: 'pkcs8', format: 'der' }));
}

function encodePublic(privateKey: KeyObject): string {
  const { x } = createPublicKey(privateKey).export({ format: 'jwk' });
  return Buffer.from(mustExist(x, 'the public half of a key'), 'base64url').toString('base64');
}
