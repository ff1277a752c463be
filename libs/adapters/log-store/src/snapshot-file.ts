import { createHash } from 'node:crypto';
import { dirname, join } from 'node:path';
import { assert } from '@skep/base';
import { LogStoreError, type SnapshotContent } from '@skep/ports';
import type { SnapshotMeta } from '@skep/raft';
import { decodeFileHeader, encodeFileHeader, FILE_HEADER_BYTES } from './file-header.ts';
import { snapshotName, UNFINISHED_ENDING } from './file-names.ts';
import type { FileSystem, OpenFile } from './file-system.ts';
import type { DataKey, KeyRing } from './key-ring.ts';
import { encodeRecord, openRecord, RECORD_HEADER_BYTES, readRecordHeader, recordBytes } from './record.ts';
import { FileSeal, newSalt, SEAL_OVERHEAD_BYTES } from './sealing.ts';

/** Data goes into sealed pieces of at most this size, so that neither writing nor reading holds a large state twice. */
const SNAPSHOT_CHUNK_BYTES = 256 * 1024;

/** First byte of a record's payload. */
const PIECE_META = 1;
const PIECE_DATA = 2;
const PIECE_END = 3;

/**
 * Where a snapshot came from. `saved` ones stand for entries that this log held, so the log must know them; an
 * `installed` one counts only once the log's origin names it.
 */
export type SnapshotSource = 'saved' | 'installed';

export interface SnapshotFile extends SnapshotContent {
  readonly path: string;
  readonly meta: SnapshotMeta;
  readonly source: SnapshotSource;
}

/** Binds the key of a snapshot to what it stands for. */
function purposeOf(index: number): string {
  return `snapshot ${index}`;
}

export interface NewSnapshot {
  readonly meta: SnapshotMeta;
  readonly source: SnapshotSource;
  readonly data: AsyncIterable<Uint8Array>;
}

/** A snapshot that is complete and synced, under a name that does not count. */
export interface UnfinishedSnapshot {
  readonly path: string;
  readonly file: SnapshotFile;
}

/** Writes a snapshot beside the log and renames it into place. Rejects with whatever `data` or the disk gave. */
export async function writeSnapshot(
  fileSystem: FileSystem,
  directory: string,
  key: DataKey,
  snapshot: NewSnapshot,
): Promise<SnapshotFile> {
  const path = join(directory, `${snapshotName(snapshot.meta)}${UNFINISHED_ENDING}`);
  return finishSnapshot(fileSystem, directory, await writeUnfinished(fileSystem, path, key, snapshot));
}

/** Gives a snapshot the name under which it counts; durable when it resolves. */
export async function finishSnapshot(
  fileSystem: FileSystem,
  directory: string,
  { path, file }: UnfinishedSnapshot,
): Promise<SnapshotFile> {
  await fileSystem.rename(path, file.path);
  await fileSystem.syncDirectory(directory);
  return file;
}

/** Writes and syncs a snapshot under `path`. Nothing is left there when it rejects, as far as the disk allows. */
export async function writeUnfinished(
  fileSystem: FileSystem,
  path: string,
  key: DataKey,
  { meta, source, data }: NewSnapshot,
): Promise<UnfinishedSnapshot> {
  const file = await fileSystem.create(path);
  let sizeBytes = 0;
  const hash = createHash('sha256');
  let digest: Uint8Array;
  try {
    const salt = newSalt();
    await file.write(0, encodeFileHeader('skep-snp', { salt, keyCheck: key.keyCheck, position: meta.index }));
    const writer = new PieceWriter(file, new FileSeal(key.dataKey, salt, purposeOf(meta.index)));
    await writer.write(PIECE_META, Buffer.from(JSON.stringify({ ...meta, source })));
    for await (const part of data) {
      for (let at = 0; at < part.length; at += SNAPSHOT_CHUNK_BYTES) {
        await writer.write(PIECE_DATA, part.subarray(at, at + SNAPSHOT_CHUNK_BYTES));
      }
      sizeBytes += part.length;
      hash.update(part);
    }
    digest = hash.digest();
    await writer.write(PIECE_END, Buffer.from(JSON.stringify({ sizeBytes })));
    await file.syncData();
    await file.close();
  } catch (error) {
    await file.close().catch(() => {});
    await fileSystem.remove(path).catch(() => {});
    throw error;
  }
  const finalPath = join(dirname(path), snapshotName(meta));
  return { path, file: { path: finalPath, meta, source, sizeBytes, digest } };
}

/**
 * Writes one piece after the other from the same memory. Buffers count against the collector's patience: with new ones
 * for each piece, a large state's snapshot had the whole heap collected several times a second.
 */
class PieceWriter {
  private readonly file: OpenFile;
  private readonly seal: FileSeal;
  private payload = Buffer.alloc(0);
  private record = Buffer.alloc(0);
  private position = FILE_HEADER_BYTES;
  private nextNumber = 0;

  constructor(file: OpenFile, seal: FileSeal) {
    this.file = file;
    this.seal = seal;
  }

  async write(kind: number, data: Uint8Array): Promise<void> {
    if (this.payload.length <= data.length) this.makeRoom(data.length);
    this.payload[0] = kind;
    this.payload.set(data, 1);
    const payload = this.payload.subarray(0, 1 + data.length);
    const record = encodeRecord(this.seal, { number: this.nextNumber, durableThrough: 0 }, payload, this.record);
    await this.file.write(this.position, record);
    this.nextNumber += 1;
    this.position += record.length;
  }

  /** With as much to spare, so that it is needed a few times only; a small state never takes a whole piece's room. */
  private makeRoom(dataBytes: number): void {
    this.payload = Buffer.allocUnsafe(1 + Math.max(dataBytes, Math.min(2 * dataBytes, SNAPSHOT_CHUNK_BYTES)));
    this.record = Buffer.allocUnsafe(recordBytes(this.payload.length + SEAL_OVERHEAD_BYTES));
  }
}

/** Reads what a snapshot stands for, without its data. */
export async function readSnapshotMeta(
  fileSystem: FileSystem,
  path: string,
  keys: KeyRing,
): Promise<{ readonly meta: SnapshotMeta; readonly source: SnapshotSource }> {
  for await (const piece of readPieces(fileSystem, path, keys)) return piece.head;
  throw new LogStoreError('corrupt', `${path} ends at offset ${FILE_HEADER_BYTES}, before its metadata`);
}

/**
 * The data of a snapshot, piece by piece. Rejects with `corrupt` when anything does not check or the end is missing.
 */
export async function* readSnapshotData(
  fileSystem: FileSystem,
  path: string,
  keys: KeyRing,
): AsyncGenerator<Uint8Array> {
  for await (const piece of readPieces(fileSystem, path, keys)) {
    if (piece.data !== undefined) yield piece.data;
  }
}

/** Reads through all of a snapshot and checks it, for a restart. */
export async function checkSnapshot(fileSystem: FileSystem, path: string, keys: KeyRing): Promise<SnapshotFile> {
  const hash = createHash('sha256');
  let sizeBytes = 0;
  let head: Piece['head'] | undefined;
  for await (const piece of readPieces(fileSystem, path, keys)) {
    head = piece.head;
    if (piece.data === undefined) continue;
    hash.update(piece.data);
    sizeBytes += piece.data.length;
  }
  assert(head !== undefined, `${path} was read without its meta`);
  return { path, ...head, sizeBytes, digest: hash.digest() };
}

interface Piece {
  readonly head: { readonly meta: SnapshotMeta; readonly source: SnapshotSource };
  /** Undefined for the first piece. */
  readonly data?: Uint8Array;
}

/** A snapshot got its name only after it was complete and synced: whatever does not check in it is damage. */
async function* readPieces(fileSystem: FileSystem, path: string, keys: KeyRing): AsyncGenerator<Piece> {
  const file = await fileSystem.openForRead(path);
  try {
    const header = decodeFileHeader('skep-snp', Buffer.from(await file.read(0, FILE_HEADER_BYTES)), keys, path);
    const seal = new FileSeal(header.dataKey, header.salt, purposeOf(header.position));
    let head: Piece['head'] | undefined;
    let offset = FILE_HEADER_BYTES;
    let sizeBytes = 0;
    for (let number = 0; ; number++) {
      const { payload, end } = await readPiece(file, seal, { path, offset, number });
      offset = end;
      const data = payload.subarray(1);
      if (payload[0] === PIECE_END) {
        const said = JSON.parse(data.toString()) as { sizeBytes: number };
        if (said.sizeBytes === sizeBytes) return;
        throw new LogStoreError('corrupt', `${path} contains ${sizeBytes} bytes of data; expected ${said.sizeBytes}`);
      }
      if (payload[0] === PIECE_META && head === undefined) {
        head = toHead(data);
        yield { head };
      } else if (payload[0] === PIECE_DATA && head !== undefined) {
        sizeBytes += data.length;
        yield { head, data };
      } else {
        throw new LogStoreError(
          'unsupported-version',
          `${path} contains an unknown kind of chunk before offset ${offset}`,
        );
      }
    }
  } finally {
    await file.close();
  }
}

async function readPiece(
  file: OpenFile,
  seal: FileSeal,
  at: { readonly path: string; readonly offset: number; readonly number: number },
): Promise<{ payload: Buffer; end: number }> {
  const header = readRecordHeader(Buffer.from(await file.read(at.offset, RECORD_HEADER_BYTES)), 0);
  if (header !== undefined && header.number === at.number) {
    const { buffer, byteOffset, length } = await file.read(at.offset, RECORD_HEADER_BYTES + header.sealedBytes);
    const payload = openRecord(seal, Buffer.from(buffer, byteOffset, length), 0, header);
    if (payload !== undefined) return { payload, end: at.offset + recordBytes(header.sealedBytes) };
  }
  throw new LogStoreError(
    'corrupt',
    `${at.path} is damaged at offset ${at.offset}: a chunk of the snapshot is corrupt`,
  );
}

/** The seal vouches that this is what `writeSnapshot` wrote. */
function toHead(json: Buffer): Piece['head'] {
  const { index, term, confState, source } = JSON.parse(json.toString()) as SnapshotMeta & { source: SnapshotSource };
  return { meta: { index, term, confState }, source };
}
