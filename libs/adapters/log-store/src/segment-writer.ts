import { join } from 'node:path';
import { assert } from '@skep/base';
import { encodeFileHeader, FILE_HEADER_BYTES } from './file-header.ts';
import { segmentName, UNFINISHED_ENDING } from './file-names.ts';
import type { FileSystem, OpenFile } from './file-system.ts';
import { encodeItems, type LogItem } from './log-item.ts';
import { encodeRecord } from './record.ts';
import { FileSeal, newSalt } from './sealing.ts';
import { segmentPurpose } from './segment-reader.ts';

export interface NewSegment {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly sequence: number;
  readonly dataKey: Uint8Array;
  readonly keyCheck: Uint8Array;
  /**
   * The file is filled with zeros this far ahead of the records: writing into blocks that are there makes fdatasync
   * cheaper by a third than growing the file with each write, and zeros are how a reader knows what was never written.
   */
  readonly preallocationBytes: number;
}

/**
 * Appends records to one segment. Used by one caller at a time; the first rejection is final for it.
 *
 * Invariant: durableThrough <= position <= filledThrough.
 */
export class SegmentWriter {
  readonly sequence: number;
  readonly path: string;
  private readonly file: OpenFile;
  private readonly seal: FileSeal;
  private readonly preallocationBytes: number;
  private nextNumber = 0;
  private position = FILE_HEADER_BYTES;
  private filledThrough = 0;
  private durableThrough = 0;

  private constructor(segment: NewSegment, file: OpenFile, salt: Uint8Array) {
    this.sequence = segment.sequence;
    this.path = join(segment.directory, segmentName(segment.sequence));
    this.file = file;
    this.seal = new FileSeal(segment.dataKey, salt, segmentPurpose(segment.sequence));
    this.preallocationBytes = segment.preallocationBytes;
  }

  /**
   * Makes the next segment, with `origin` as its first record. It appears under its name complete and synced, so that
   * the rename is the moment at which its origin counts.
   */
  static async create(segment: NewSegment, origin: readonly LogItem[]): Promise<SegmentWriter> {
    const { fileSystem, directory } = segment;
    const path = join(directory, segmentName(segment.sequence));
    const file = await fileSystem.create(`${path}${UNFINISHED_ENDING}`);
    try {
      const salt = newSalt();
      const writer = new SegmentWriter(segment, file, salt);
      const header = { salt, keyCheck: segment.keyCheck, position: segment.sequence };
      await file.write(0, encodeFileHeader('skep-log', header));
      await writer.append([encodeItems(origin)]);
      await writer.sync();
      await fileSystem.rename(`${path}${UNFINISHED_ENDING}`, path);
      await fileSystem.syncDirectory(directory);
      return writer;
    } catch (error) {
      await file.close().catch(() => {});
      throw error;
    }
  }

  get sizeBytes(): number {
    return this.position;
  }

  /** Writes one record for each payload. Not durable before `sync`. */
  async append(payloads: readonly Uint8Array[]): Promise<void> {
    const records: Buffer[] = [];
    for (const payload of payloads) {
      records.push(encodeRecord(this.seal, { number: this.nextNumber, durableThrough: this.durableThrough }, payload));
      this.nextNumber += 1;
    }
    const bytes = records.length === 1 && records[0] !== undefined ? records[0] : Buffer.concat(records);
    if (this.position + bytes.length > this.filledThrough) await this.fill(this.position + bytes.length);
    await this.file.write(this.position, bytes);
    this.position += bytes.length;
  }

  async sync(): Promise<void> {
    const { position } = this;
    if (position === this.durableThrough) return;
    await this.file.syncData();
    this.durableThrough = position;
  }

  /** Ends the segment: synced, and without the zeros behind its records. */
  async finish(): Promise<void> {
    await this.file.truncate(this.position);
    await this.file.syncData();
    await this.file.close();
  }

  /** Lets go of the file as it is. */
  close(): Promise<void> {
    return this.file.close();
  }

  private async fill(wantedThrough: number): Promise<void> {
    const start = Math.max(this.filledThrough, this.position);
    const end = wantedThrough + this.preallocationBytes;
    assert(end > start, `cannot fill ${this.path} from ${start} to ${end}`);
    await this.file.write(start, Buffer.alloc(end - start));
    this.filledThrough = end;
  }
}
