import { createHash } from 'node:crypto';
import { type FileHandle, open, rename, rm, stat } from 'node:fs/promises';
import {
  BackupFileError,
  BackupSeal,
  CHUNK_HEADER_BYTES,
  CHUNK_KINDS,
  decodeFileHeader,
  FILE_HEADER_BYTES,
  type SealedBackup,
  sealBackup,
} from '@skep/adapter-manager-state/backup';
import type { BackUpClusterResponse } from '@skep/contracts';
import { CliError } from '../cli/cli-error.ts';
import type { Connection } from '../client/connection.ts';

/** A backup holds the keys of its cluster: for its owner alone, even sealed. */
const FILE_MODE = 0o600;

/** The largest store a manager holds, over a slow disk. */
const BACKUP_DEADLINE_MS = 30 * 60_000;

/** The metadata of a backup. */
export type BackupHeader = SealedBackup['header'];

/** Takes a backup, and writes it as `writeBackup` does. */
export function saveBackup({ control }: Connection, path: string, passphrase: string): Promise<SealedBackup> {
  return writeBackup(path, passphrase, control.backUpCluster({}, { signal: AbortSignal.timeout(BACKUP_DEADLINE_MS) }));
}

/**
 * Writes a manager's backup stream to an encrypted file, which gets its name once it is complete, checked and synced.
 * Never replaces an existing file. Returns the backup's header and size.
 */
export async function writeBackup(
  path: string,
  passphrase: string,
  messages: AsyncIterable<BackUpClusterResponse>,
): Promise<SealedBackup> {
  if (await exists(path))
    throw new CliError('failed', `Cannot write ${path}: the file already exists. Choose another file name.`);
  const unfinished = `${path}.unfinished`;
  await rm(unfinished, { force: true });
  const file = await open(unfinished, 'wx', FILE_MODE);
  try {
    const written = await writeSealed(file, passphrase, messages);
    await file.sync();
    await file.close();
    await rename(unfinished, path);
    return written;
  } catch (error) {
    await file.close().catch(() => undefined);
    await rm(unfinished, { force: true });
    throw toCliError(error);
  }
}

async function writeSealed(
  file: FileHandle,
  passphrase: string,
  messages: AsyncIterable<BackUpClusterResponse>,
): Promise<SealedBackup> {
  const chunks = sealBackup(messages, passphrase);
  for (let next = await chunks.next(); ; next = await chunks.next()) {
    if (next.done === true) return next.value;
    await file.appendFile(next.value);
  }
}

/** Yields the messages of a backup file as the manager sent them. Throws CliError if an integrity check fails. */
export async function* readBackup(path: string, passphrase: string): AsyncGenerator<BackUpClusterResponse> {
  const file = await open(path, 'r').catch((error: NodeJS.ErrnoException) => {
    throw new CliError('failed', `Cannot read ${path}: ${error.message}.`);
  });
  try {
    const head = await readFully(file, 0, FILE_HEADER_BYTES);
    const parameters = decodeFileHeader(head, path);
    const seal = await BackupSeal.open(passphrase, parameters, path);
    const hash = createHash('sha256');
    let sizeBytes = 0;
    let offset = FILE_HEADER_BYTES;
    for (let isLast = false; !isLast; ) {
      const place = { path, offset };
      const length = seal.sealedLength(await readFully(file, offset, CHUNK_HEADER_BYTES), place);
      const chunk = await readFully(file, offset, CHUNK_HEADER_BYTES + length);
      const opened = seal.open(chunk, place);
      offset += chunk.length;
      isLast = opened.isLast;
      const message = messageOf(opened.plain, place);
      if (isLast !== (message.kind === 'end')) throw damaged(place, 'the end marker is in the wrong position');
      if (message.kind === 'data') {
        hash.update(message.data);
        sizeBytes += message.data.length;
      }
      if (message.kind === 'end' && (message.sizeBytes !== sizeBytes || !hash.digest().equals(message.digest))) {
        throw damaged(place, 'the data does not match the size and checksum in the end marker');
      }
      yield message;
    }
    const { size } = await file.stat();
    if (size !== offset) throw damaged({ path, offset }, 'there is data after the end marker');
  } catch (error) {
    throw toCliError(error);
  } finally {
    await file.close();
  }
}

function messageOf(plain: Buffer, place: { readonly path: string; readonly offset: number }): BackUpClusterResponse {
  const data = plain.subarray(1);
  const kind = plain[0];
  if (kind === CHUNK_KINDS.data) return { kind: 'data', data };
  if (kind === CHUNK_KINDS.header) return JSON.parse(data.toString()) as BackupHeader;
  if (kind !== CHUNK_KINDS.end) throw damaged(place, `a chunk has the unknown type ${kind}`);
  const end = JSON.parse(data.toString()) as { readonly sizeBytes: number; readonly digest: string };
  return { kind: 'end', sizeBytes: end.sizeBytes, digest: Buffer.from(end.digest, 'hex') };
}

function toCliError(error: unknown): unknown {
  return error instanceof BackupFileError ? new CliError('failed', error.message) : error;
}

async function readFully(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const buffer = Buffer.alloc(length);
  let filled = 0;
  while (filled < length) {
    const { bytesRead } = await file.read(buffer, filled, length - filled, position + filled);
    if (bytesRead === 0) break;
    filled += bytesRead;
  }
  return buffer.subarray(0, filled);
}

function damaged({ path, offset }: { readonly path: string; readonly offset: number }, why: string): CliError {
  return new CliError('failed', `${path} is corrupt at offset ${offset}: ${why}. Use another copy of the backup.`);
}

async function exists(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    () => false,
  );
}
