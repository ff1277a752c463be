// The classic store keeps a layer as unpacked files, and as a record of the rest of its tar archive. The record, from
// the library tar-split, is a line of JSON for each run of raw bytes and for each file.
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { LineSplitter } from '@skep/base';
import { PIECE_BYTES } from './channel.ts';
import type { Gap } from './file-reader.ts';

const TYPE_FILE = 1;

interface Entry {
  readonly type: number;
  readonly name?: string;
  /** In base64, instead of a name that is not UTF-8. */
  readonly name_raw?: string;
  readonly size?: number;
  /** Raw bytes in base64. For a file it is a checksum, which the layer's digest makes unnecessary. */
  readonly payload?: string | null;
}

/** The layer's original archive, in pieces. `record` is compressed with gzip. */
export async function* assembleLayer(
  record: AsyncIterable<Buffer>,
  fill: (piece: Buffer<ArrayBuffer>, gaps: readonly Gap[]) => Promise<Buffer>,
): AsyncGenerator<Buffer> {
  let piece = Buffer.allocUnsafeSlow(PIECE_BYTES);
  let usedBytes = 0;
  let gaps: Gap[] = [];
  const splitter = new LineSplitter();
  const text = pipeline(Readable.from(record), createGunzip({ chunkSize: 64 * 1024 }), () => undefined);
  for await (const chunk of text as AsyncIterable<Buffer>) {
    for (const line of splitter.push(chunk)) {
      const { type, size = 0, payload, ...entry } = JSON.parse(line) as Entry;
      const name = Buffer.from(entry.name ?? entry.name_raw ?? '', entry.name ? 'utf8' : 'base64').toString('latin1');
      const raw = type === TYPE_FILE ? undefined : Buffer.from(payload ?? '', 'base64');
      const sizeBytes = raw?.length ?? size;
      for (let position = 0; position < sizeBytes; ) {
        const length = Math.min(sizeBytes - position, PIECE_BYTES - usedBytes);
        if (raw === undefined) gaps.push({ name, position, offset: usedBytes, length });
        else raw.copy(piece, usedBytes, position);
        position += length;
        usedBytes += length;
        if (usedBytes < PIECE_BYTES) continue;
        yield await fill(piece, gaps);
        [piece, usedBytes, gaps] = [Buffer.allocUnsafeSlow(PIECE_BYTES), 0, []];
      }
    }
  }
  yield await fill(piece.subarray(0, usedBytes), gaps);
}
