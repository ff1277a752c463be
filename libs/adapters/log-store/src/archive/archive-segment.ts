import type { ArchiveEntry } from '@skep/ports';
import { type FileSystem, readWholeFile, replaceFile } from '../file-system.ts';
import type { DataKey, KeyRing } from '../key-ring.ts';
import type { FileSeal } from '../sealing.ts';
import {
  type ChunkSummary,
  createHeader,
  decodeEntries,
  encodeEntries,
  type Frame,
  framesOf,
  HEADER_BYTES,
  openFrame,
  parseHeader,
  sealFrame,
} from './archive-format.ts';

/** Consecutive entries of one stream. */
export interface Chunk extends ChunkSummary {
  readonly segment: ArchiveSegment;
  readonly frame: Frame;
}

/** One file of the archive. Only the process that created it appends to it, so no nonce is used twice. */
export class ArchiveSegment {
  readonly chunks: Chunk[] = [];
  sizeBytes = HEADER_BYTES;
  newestAtMs = 0;
  key: DataKey;
  private readonly fileSystem: FileSystem;
  private readonly path: string;
  private seal: FileSeal;

  private constructor(fileSystem: FileSystem, path: string, { key, seal }: { key: DataKey; seal: FileSeal }) {
    this.fileSystem = fileSystem;
    this.path = path;
    this.key = key;
    this.seal = seal;
  }

  static async create(fileSystem: FileSystem, path: string, key: DataKey): Promise<ArchiveSegment> {
    const { header, seal } = createHeader(key);
    await replaceFile(fileSystem, path, header);
    return new ArchiveSegment(fileSystem, path, { key, seal });
  }

  /** With the chunks before the first damage. Undefined when the header is unreadable. */
  static async load(fileSystem: FileSystem, path: string, keys: KeyRing): Promise<ArchiveSegment | undefined> {
    const bytes = Buffer.from(await readWholeFile(fileSystem, path));
    const header = parseHeader(bytes, keys, path);
    if (header === undefined) return undefined;
    const segment = new ArchiveSegment(fileSystem, path, header);
    // The summary follows the entries, but a torn write can still damage only the entries. Both are checked.
    let entries: Frame | undefined;
    for (const frame of framesOf(bytes)) {
      const plain = openFrame(header.seal, frame.number, bytes.subarray(frame.offset, frame.offset + frame.sizeBytes));
      if (plain === undefined) break;
      if (entries !== undefined) segment.add(JSON.parse(plain.toString()) as ChunkSummary, entries);
      entries = entries === undefined ? frame : undefined;
    }
    segment.sizeBytes = bytes.length;
    return segment;
  }

  /** Durable when it resolves. After a rejection, nothing more may be appended. */
  async append(summary: ChunkSummary, entries: readonly ArchiveEntry[]): Promise<Chunk> {
    const number = 2 * this.chunks.length;
    const offset = this.sizeBytes;
    const content = sealFrame(this.seal, number, await encodeEntries(entries));
    const bytes = Buffer.concat([content, sealFrame(this.seal, number + 1, Buffer.from(JSON.stringify(summary)))]);
    const file = await this.fileSystem.openForWrite(this.path);
    try {
      this.sizeBytes += bytes.length;
      await file.write(offset, bytes);
      await file.syncData();
    } finally {
      await file.close();
    }
    return this.add(summary, { number, offset, sizeBytes: content.length });
  }

  /** Empty when the chunk was damaged after it was loaded. */
  async read({ frame }: Chunk): Promise<readonly ArchiveEntry[]> {
    const file = await this.fileSystem.openForRead(this.path);
    const bytes = await file.read(frame.offset, frame.sizeBytes).finally(() => file.close());
    const plain = openFrame(this.seal, frame.number, bytes);
    return plain === undefined ? [] : decodeEntries(plain);
  }

  /** Encrypts the file with another key. Every frame keeps its place. */
  async reseal(key: DataKey): Promise<void> {
    const bytes = Buffer.from(await readWholeFile(this.fileSystem, this.path));
    const { header, seal } = createHeader(key);
    const pieces = [header];
    for (const { number, offset, sizeBytes } of framesOf(bytes)) {
      const plain = openFrame(this.seal, number, bytes.subarray(offset, offset + sizeBytes));
      if (plain === undefined) break;
      pieces.push(sealFrame(seal, number, plain));
    }
    await replaceFile(this.fileSystem, this.path, Buffer.concat(pieces));
    this.key = key;
    this.seal = seal;
  }

  remove(): Promise<void> {
    return this.fileSystem.remove(this.path);
  }

  private add(summary: ChunkSummary, frame: Frame): Chunk {
    const chunk = { ...summary, segment: this, frame };
    this.chunks.push(chunk);
    this.newestAtMs = Math.max(this.newestAtMs, summary.newestAtMs);
    return chunk;
  }
}
