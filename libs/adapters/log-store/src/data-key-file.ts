import { join } from 'node:path';
import { LogStoreError } from '@skep/ports';
import { type FileSystem, readWholeFile, replaceFile, unlessMissing } from './file-system.ts';
import { DATA_KEY_BYTES } from './sealing.ts';

/**
 * The file of a manager's data keys. Its first form is the 32 bytes of a single key. With the first rotation it becomes
 * a line of JSON, which programs that know only the first form refuse:
 *
 *   {"format":"skep-data-keys","version":1,"sealedWith":"nothing","keys":["<hex>", ...]}     newest first
 *
 * With autolock, a KeyFileLock encrypts the file as a whole.
 */
export const DATA_KEY_FILE = 'data.key';

const FORMAT = 'skep-data-keys';
const VERSION = 1;
const PLAIN = 'nothing';
/** One for each rotation whose files are not all gone; more means that snapshots are never taken. */
const DATA_KEYS_MAX = 64;

interface WrittenKeys {
  readonly format?: unknown;
  readonly version?: unknown;
  readonly sealedWith?: unknown;
  readonly keys?: unknown;
}

/** Encrypts and decrypts the file of the data keys. Without autolock, both return their input. */
export interface KeyFileLock {
  seal(plain: Uint8Array): Promise<Uint8Array>;
  open(bytes: Uint8Array, path: string): Promise<Uint8Array>;
}

/** The data keys of a raft directory, newest first; undefined when there are none yet. Rejects with LogStoreError. */
export async function readDataKeys(
  fileSystem: FileSystem,
  raftDirectory: string,
  lock?: KeyFileLock,
): Promise<readonly [Uint8Array, ...Uint8Array[]] | undefined> {
  const path = join(raftDirectory, DATA_KEY_FILE);
  const stored = await unlessMissing(() => readWholeFile(fileSystem, path));
  if (stored === undefined) return undefined;
  const bytes = (await lock?.open(stored, path)) ?? stored;
  if (bytes.length === DATA_KEY_BYTES) return [Uint8Array.from(bytes)];
  return parseKeys(Buffer.from(bytes).toString(), path);
}

/** Replaces the keys as a whole; durable when it resolves. */
export async function writeDataKeys(
  fileSystem: FileSystem,
  raftDirectory: string,
  dataKeys: readonly Uint8Array[],
  lock?: KeyFileLock,
): Promise<void> {
  if (dataKeys.length > DATA_KEYS_MAX) {
    const problem = `${dataKeys.length} are needed to open its files, at most ${DATA_KEYS_MAX} are kept`;
    throw new LogStoreError('failed', `Cannot keep the data keys of ${raftDirectory}: ${problem}`);
  }
  const keys = dataKeys.map((key) => Buffer.from(key).toString('hex'));
  const text = JSON.stringify({ format: FORMAT, version: VERSION, sealedWith: PLAIN, keys });
  const plain = Buffer.from(`${text}\n`);
  await replaceFile(fileSystem, join(raftDirectory, DATA_KEY_FILE), (await lock?.seal(plain)) ?? plain);
}

function parseKeys(text: string, path: string): readonly [Uint8Array, ...Uint8Array[]] {
  let written: WrittenKeys;
  try {
    written = JSON.parse(text) as WrittenKeys;
  } catch {
    throw damaged(path);
  }
  if (written === null || written.format !== FORMAT || !Array.isArray(written.keys)) throw damaged(path);
  if (written.version !== VERSION || written.sealedWith !== PLAIN) {
    throw new LogStoreError(
      'unsupported-version',
      `${path} has version ${String(written.version)} and is sealed with ${String(written.sealedWith)}; this program ` +
        `reads only unsealed files of version ${VERSION}`,
    );
  }
  const [first, ...others] = (written.keys as unknown[]).map((key) => Buffer.from(String(key), 'hex'));
  if (first === undefined || [first, ...others].some((key) => key.length !== DATA_KEY_BYTES)) throw damaged(path);
  return [new Uint8Array(first), ...others.map((key) => new Uint8Array(key))];
}

function damaged(path: string): LogStoreError {
  return new LogStoreError(
    'corrupt',
    `${path} is neither a key of ${DATA_KEY_BYTES} bytes nor a list of such keys: restore it from a backup`,
  );
}
