import { createReadStream } from 'node:fs';
import { join, posix } from 'node:path';
import { Parser } from 'tar';
import { PIECE_BYTES } from './channel.ts';
import { appenderTo, openUnnamedFile } from './disk-room.ts';
import type { FileReader, Gap } from './file-reader.ts';

/** Regular files, by their relative paths. */
export interface FileTree {
  /** One of the engine's own files. */
  read(name: string): AsyncIterable<Buffer>;
  /** Returns the piece, with its gaps filled from the files of a layer in this directory. */
  fill(directory: string, piece: Buffer<ArrayBuffer>, gaps: readonly Gap[]): Promise<Buffer>;
  close(): Promise<void>;
}

export interface ArchiveTree extends FileTree {
  /** Undefined if there is no such file. */
  sizeOf(name: string): number | undefined;
}

export function directoryTree(root: string, reader: FileReader): FileTree {
  return {
    read: (name) => createReadStream(join(root, name)),
    fill: (directory, piece, gaps) => reader.fill(join(root, directory), piece, gaps),
    close: () => Promise.resolve(),
  };
}

/** The files of a tar archive. It is kept in a temporary file. */
export async function archiveTree(archive: AsyncIterable<Uint8Array>, directory: string): Promise<ArchiveTree> {
  const file = await openUnnamedFile(directory);
  const places = new Map<string, { readonly offset: number; readonly size: number }>();
  const links = new Map<string, string>();
  try {
    const [parser, append] = [new Parser({ strict: true }), appenderTo(file, directory)];
    for await (const chunk of inPieces(archive)) {
      parser.push(chunk);
      for (let event = parser.next(); event !== undefined; event = parser.next()) {
        if (event.type !== 'entry') continue;
        const { type, size, linkpath = '' } = event.entry;
        const name = absolute(event.entry.path);
        if (type === 'File') places.set(name, { offset: parser.offset, size });
        else if (type === 'Link') links.set(name, absolute(linkpath));
        else if (type === 'SymbolicLink') links.set(name, posix.join(posix.dirname(name), linkpath));
      }
      await append(chunk);
    }
  } catch (error) {
    await file.close();
    throw error;
  }
  const find = (name: string): ReturnType<typeof places.get> => places.get(links.get(absolute(name)) ?? absolute(name));
  const readInto = async (piece: Buffer, { name, position, offset, length }: Gap): Promise<void> => {
    const place = find(name);
    if (place === undefined || place.size < position + length) throw missing(name);
    if ((await file.read(piece, offset, length, place.offset + position)).bytesRead < length) throw missing(name);
  };
  return {
    sizeOf: (name) => find(name)?.size,
    async *read(name) {
      const size = find(name)?.size;
      if (size === undefined) throw missing(name);
      for (let position = 0; position < size; position += PIECE_BYTES) {
        const piece = Buffer.allocUnsafe(Math.min(PIECE_BYTES, size - position));
        await readInto(piece, { name, position, offset: 0, length: piece.length });
        yield piece;
      }
    },
    async fill(layer, piece, gaps) {
      const nameOf = ({ name }: Gap): string => `${layer}${absolute(Buffer.from(name, 'latin1').toString())}`;
      await Promise.all(gaps.map((gap) => readInto(piece, { ...gap, name: nameOf(gap) })));
      return piece;
    },
    close: () => file.close(),
  };
}

/** Joins small chunks, because each piece costs a system call or a message. */
export async function* inPieces(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let held: Uint8Array[] = [];
  let heldBytes = 0;
  for await (const chunk of chunks) {
    held.push(chunk);
    heldBytes += chunk.length;
    if (heldBytes < PIECE_BYTES) continue;
    yield held.length === 1 ? chunk : Buffer.concat(held);
    [held, heldBytes] = [[], 0];
  }
  if (heldBytes > 0) yield Buffer.concat(held);
}

/** No ".." leads above the root. */
function absolute(name: string): string {
  return posix.normalize(`/${name}`);
}

function missing(name: string): Error {
  return new Error(`the file "${name}" is missing or incomplete`);
}
