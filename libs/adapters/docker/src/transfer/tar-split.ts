// The classic store keeps a layer as unpacked files, and as a record of the rest of its tar archive. The record, from
// the library tar-split, is a line of JSON for each run of raw bytes and for each file.
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { LineSplitter } from '@skep/base';
import { PIECE_BYTES } from './channel.ts';
import type { FileTree } from './file-tree.ts';

const TYPE_FILE = 1;
/** Node has four threads for files, which the rest of the process needs too. */
const PARALLEL_READS = 3;

interface Entry {
  readonly type: number;
  /** Absent if it is not UTF-8. */
  readonly name?: string;
  readonly size?: number;
  /** Raw bytes in base64. For a file it is a checksum, which the layer's digest makes unnecessary. */
  readonly payload?: string | null;
}

/** A part of a piece that is yet to be read. */
type Gap = Parameters<FileTree['readInto']>;

/** The layer's original archive, in pieces. `record` is compressed with gzip. */
export async function* assembleLayer(record: AsyncIterable<Buffer>, files: FileTree): AsyncGenerator<Buffer> {
  let piece = Buffer.allocUnsafe(PIECE_BYTES);
  let usedBytes = 0;
  let gaps: Gap[] = [];
  const splitter = new LineSplitter();
  const text = pipeline(Readable.from(record), createGunzip({ chunkSize: 256 * 1024 }), () => undefined);
  for await (const chunk of text as AsyncIterable<Buffer>) {
    for (const line of splitter.push(chunk)) {
      const { type, name = '', size = 0, payload } = JSON.parse(line) as Entry;
      const raw = type === TYPE_FILE ? undefined : Buffer.from(payload ?? '', 'base64');
      const sizeBytes = raw?.length ?? size;
      for (let position = 0; position < sizeBytes; ) {
        const into = piece.subarray(usedBytes, usedBytes + sizeBytes - position);
        if (raw === undefined) gaps.push([name, into, position]);
        else raw.copy(into, 0, position);
        position += into.length;
        usedBytes += into.length;
        if (usedBytes < PIECE_BYTES) continue;
        await fill(gaps, files);
        yield piece;
        [piece, usedBytes, gaps] = [Buffer.allocUnsafe(PIECE_BYTES), 0, []];
      }
    }
  }
  await fill(gaps, files);
  yield piece.subarray(0, usedBytes);
}

async function fill(gaps: readonly Gap[], files: FileTree): Promise<void> {
  const queue = gaps.values();
  const work = async (): Promise<void> => {
    for (const gap of queue) await files.readInto(...gap);
  };
  await Promise.all(Array.from({ length: PARALLEL_READS }, work));
}
