import { basename } from 'node:path';
import { LogStoreError } from '@skep/ports';
import { type FileSystem, readWholeFile, replaceFile, unlessMissing } from './file-system.ts';
import type { DataKey, KeyRing } from './key-ring.ts';
import { FileSeal, newSalt, SALT_BYTES, SEAL_OVERHEAD_BYTES } from './sealing.ts';

/**
 * A small value in a file of its own, sealed like the log that it lies beside. A line of JSON:
 *
 *   {"format":"skep-sealed","version":1,"keyCheck":"<hex>","salt":"<hex>","sealed":"<base64>"}
 *
 * Each write has a new salt, and with it a key of its own; the file's name is part of that key, so that one file can't
 * stand in for another.
 */
const FORMAT = 'skep-sealed';
const VERSION = 1;

interface WrittenJson {
  readonly format?: unknown;
  readonly version?: unknown;
  readonly keyCheck?: unknown;
  readonly salt?: unknown;
  readonly sealed?: unknown;
}

/** What such a file holds. */
export interface OpenedJson<T> {
  readonly value: T;
  /** False when an earlier key seals it, or none: programs before this format left such files plain. */
  readonly isSealedWithCurrent: boolean;
}

/** Undefined when there is no such file. Rejects with LogStoreError `corrupt` or `unsupported-version`. */
export async function readSealedJson<T>(
  fileSystem: FileSystem,
  path: string,
  keys: KeyRing,
): Promise<OpenedJson<T> | undefined> {
  const bytes = await unlessMissing(() => readWholeFile(fileSystem, path));
  if (bytes === undefined) return undefined;
  const written = parse(bytes, path) as WrittenJson;
  // The first release wrote the value plain. Any field of a sealed file shows that this is not such a file.
  const isPlain = !Array.isArray(written) && !['format', 'keyCheck', 'sealed'].some((field) => field in written);
  if (isPlain) return { value: written as T, isSealedWithCurrent: false };
  if (written.format !== FORMAT) throw new LogStoreError('corrupt', `${path} is damaged: its format is unknown`);
  if (written.version !== VERSION) {
    const problem = `${path} has version ${String(written.version)}, this program reads version ${VERSION}`;
    throw new LogStoreError('unsupported-version', problem);
  }
  const key = keys.find(Buffer.from(String(written.keyCheck), 'hex'));
  if (key === undefined) {
    throw new LogStoreError('corrupt', `${path} is encrypted with a different data key`);
  }
  const salt = Buffer.from(String(written.salt), 'hex');
  const sealed = Buffer.from(String(written.sealed), 'base64');
  const plain = salt.length === SALT_BYTES ? sealOf(key, salt, path).open(0, sealed, NOTHING) : undefined;
  if (plain === undefined) throw new LogStoreError('corrupt', `${path} is damaged: its integrity check failed`);
  return { value: parse(plain, path) as T, isSealedWithCurrent: key === keys.current };
}

/** Replaces the file as a whole; durable when it resolves. */
export async function writeSealedJson(
  fileSystem: FileSystem,
  path: string,
  key: DataKey,
  value: unknown,
): Promise<void> {
  const plain = Buffer.from(JSON.stringify(value));
  const salt = newSalt();
  const sealed = Buffer.alloc(plain.length + SEAL_OVERHEAD_BYTES);
  sealOf(key, salt, path).seal(0, plain, NOTHING, sealed);
  const written = {
    format: FORMAT,
    version: VERSION,
    keyCheck: Buffer.from(key.keyCheck).toString('hex'),
    salt: Buffer.from(salt).toString('hex'),
    sealed: sealed.toString('base64'),
  } satisfies WrittenJson;
  await replaceFile(fileSystem, path, `${JSON.stringify(written)}\n`);
}

const NOTHING = new Uint8Array(0);

function sealOf({ dataKey }: DataKey, salt: Uint8Array, path: string): FileSeal {
  return new FileSeal(dataKey, salt, `file ${basename(path)}`);
}

function parse(bytes: Uint8Array, path: string): object {
  try {
    const value: unknown = JSON.parse(Buffer.from(bytes).toString());
    if (typeof value === 'object' && value !== null) return value;
  } catch {
    // Said below.
  }
  throw new LogStoreError('corrupt', `${path} is damaged: it holds no JSON object`);
}
