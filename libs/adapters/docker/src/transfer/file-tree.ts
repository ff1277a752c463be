import { randomUUID } from 'node:crypto';
import { lstat, mkdir, open, rm } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { Parser } from 'tar';
import { PIECE_BYTES } from './channel.ts';
import { appenderTo } from './disk-room.ts';

/** Regular files, by their relative paths. */
export interface FileTree {
  /** Undefined if there is no such file. */
  sizeOf(name: string): Promise<number | undefined>;
  /** Fills `into` from the file. */
  readInto(name: string, into: Buffer, position: number): Promise<void>;
  close(): Promise<void>;
}

/** The files below a directory. A layer's files are untrusted, so it follows no link, and opens no device or pipe. */
export function directoryTree(root: string): FileTree {
  const directories = new Map<string, Promise<boolean>>();
  const isDirectory = (name: string): Promise<boolean> => {
    if (name === '/') return Promise.resolve(true);
    const check = async (): Promise<boolean> =>
      (await isDirectory(posix.dirname(name))) && (await lstat(join(root, name))).isDirectory();
    const result = directories.get(name) ?? check();
    directories.set(name, result);
    return result;
  };
  const sizeOf = async (name: string): Promise<number | undefined> => {
    const path = absolute(name);
    const stats = (await isDirectory(posix.dirname(path))) ? await lstat(join(root, path)) : undefined;
    return stats?.isFile() === true ? stats.size : undefined;
  };
  return {
    sizeOf,
    readInto: async (name, into, position) => {
      if (((await sizeOf(name)) ?? -1) < position + into.length) throw missing(name);
      await using file = await open(join(root, absolute(name)));
      if ((await file.read(into, 0, into.length, position)).bytesRead < into.length) throw missing(name);
    },
    close: () => Promise.resolve(),
  };
}

/** The files of a tar archive. It is kept in a file without a name, which is gone when the process is. */
export async function archiveTree(archive: AsyncIterable<Uint8Array>, directory: string): Promise<FileTree> {
  const path = join(directory, `skep-${randomUUID()}.part`);
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const file = await open(path, 'ax+', 0o600);
  const places = new Map<string, { readonly offset: number; readonly size: number }>();
  const links = new Map<string, string>();
  try {
    await rm(path, { force: true });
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
  return {
    sizeOf: (name) => Promise.resolve(find(name)?.size),
    readInto: async (name, into, position) => {
      const place = find(name);
      if (place === undefined || place.size < position + into.length) throw missing(name);
      if ((await file.read(into, 0, into.length, place.offset + position)).bytesRead < into.length) throw missing(name);
    },
    close: () => file.close(),
  };
}

export async function* readPieces(tree: FileTree, name: string): AsyncGenerator<Buffer> {
  const size = await tree.sizeOf(name);
  if (size === undefined) throw missing(name);
  for (let position = 0; position < size; position += PIECE_BYTES) {
    const piece = Buffer.allocUnsafe(Math.min(PIECE_BYTES, size - position));
    await tree.readInto(name, piece, position);
    yield piece;
  }
}

export function readWhole(tree: FileTree, name: string): Promise<Buffer> {
  return buffer(readPieces(tree, name));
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
