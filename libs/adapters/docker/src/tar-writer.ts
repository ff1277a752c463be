// The parts of a tar archive, for archives that are built in memory or streamed an entry at a time.
import { Header, type HeaderData } from 'tar';

const BLOCK_BYTES = 512;

/** By default a regular file with a fixed time, so that equal content gives an equal archive. */
export function tarHeader(entry: HeaderData): Buffer {
  const block = Buffer.alloc(BLOCK_BYTES);
  new Header({ type: 'File', mode: 0o644, mtime: new Date(0), ...entry }).encode(block);
  return block;
}

/** Fills the last block of an entry's content. */
export function tarPadding(sizeBytes: number): Buffer {
  return Buffer.alloc((BLOCK_BYTES - (sizeBytes % BLOCK_BYTES)) % BLOCK_BYTES);
}

/** A whole entry: header, content and padding. */
export function tarFile(entry: HeaderData, content: Uint8Array): Buffer {
  return Buffer.concat([tarHeader({ ...entry, size: content.length }), content, tarPadding(content.length)]);
}

/** The two empty blocks that end an archive. */
export function tarEnd(): Buffer {
  return Buffer.alloc(2 * BLOCK_BYTES);
}
