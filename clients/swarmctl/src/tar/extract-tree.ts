import type { PathLike } from 'node:fs';
import { mkdir, open, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { damaged, readTar } from './tar-reader.ts';

/**
 * The mode bits that are kept. Set-user-ID and the like are dropped, since the files belong to whoever fetches them.
 */
const PERMISSIONS = 0o777;
/** The owner must be able to fill a directory, and to remove it after a failure. */
const OWNER_PERMISSIONS = 0o700;

/** Whether the name means an entry of a directory, and nothing above or below it. */
export function isPlainName(name: string): boolean {
  return !['', '.', '..'].includes(name) && !['/', path.sep, '\0'].some((sign) => name.includes(sign));
}

/**
 * Creates the directory `target` from an archive whose names start with `root.path`. Every entry is a new one, in a
 * directory that this call has created, so nothing is written through a link. Returns the number of special files,
 * which it leaves out.
 */
export async function extractTree(
  archive: AsyncIterable<Uint8Array>,
  root: { readonly path: string; readonly mode: number },
  target: string,
): Promise<number> {
  const prefix = `${Buffer.from(root.path).toString('latin1')}/`;
  const directories = new Set(['']);
  let skippedCount = 0;
  await mkdir(target, (root.mode & PERMISSIONS) | OWNER_PERMISSIONS);
  for await (const entry of readTar(archive)) {
    const name = `${entry.name.replace(/^\/|\/$/g, '')}/`;
    if (name === prefix) continue;
    const parts = name.slice(prefix.length, -1).split('/');
    if (!name.startsWith(prefix) || !parts.every(isPlainName) || !directories.has(parts.slice(0, -1).join('/'))) {
      throw damaged();
    }
    const place = Buffer.concat([Buffer.from(`${target}${path.sep}`), Buffer.from(parts.join(path.sep), 'latin1')]);
    if (entry.kind === 'file') await writeNewFile(place, entry.contents, entry);
    else if (entry.kind === 'symlink') await symlink(Buffer.from(entry.linkTarget, 'latin1'), place);
    else if (entry.kind === 'special') skippedCount += 1;
    else {
      await mkdir(place, (entry.mode & PERMISSIONS) | OWNER_PERMISSIONS);
      directories.add(parts.join('/'));
    }
  }
  return skippedCount;
}

/** Fails if the name is taken. Returns the file's size. */
export async function writeNewFile(
  place: PathLike,
  contents: AsyncIterable<Uint8Array>,
  { mode, modifiedAtMs }: { readonly mode: number; readonly modifiedAtMs: number },
): Promise<number> {
  const file = await open(place, 'wx', mode & PERMISSIONS);
  try {
    await writeFile(file, contents);
    await file.utimes(new Date(modifiedAtMs), new Date(modifiedAtMs));
    return (await file.stat()).size;
  } finally {
    await file.close();
  }
}
