// A node's sent files. Each stack has its own, so that knowing a digest gives no other stack a file:
//
//   STACK/blobs/DIGEST        a file's content
//   STACK/sets/ID             a FileSet, written after all of its blobs
//   STACK/trees/ID-UID-GID    the set unpacked for a container's user, which shares unchanged files with other trees
//   STACK/grants/ID-VOLUME    the paths of an --overwrite that no task has used yet
import { randomUUID } from 'node:crypto';
import { constants, existsSync } from 'node:fs';
import * as fs from 'node:fs/promises';
import { idOfSet, requireRoom } from '@skep/adapter-docker/transfer';
import {
  ancestorsOf,
  type FileSet,
  filesIn,
  filesKeyOf,
  isDigest,
  type SentEntry,
  type SentFile,
  type SentFilesKey,
} from '@skep/objects';
import type { FileOwner } from '@skep/ports';

/** Unused files are kept this long, since a deploy may wait for another between sending and using its files. */
const GRACE_MS = 60 * 60_000;
const PARALLEL_FILES = 3;
const PARTS = ['blobs', 'sets', 'trees', 'grants'] as const;

export interface Grant {
  readonly stack: string;
  readonly overwriteId: string;
  readonly volume: string;
}

export class FileStore {
  private readonly directory: string;
  private readonly unpacking = new Map<string, Promise<string>>();
  private writers = 0;
  private sweeping: Promise<unknown> = Promise.resolve();

  constructor(directory: string) {
    this.directory = directory;
  }

  async keys(): Promise<readonly string[]> {
    const keys: string[] = [];
    for (const stack of await namesIn(this.directory)) {
      for (const filesId of await namesIn(this.pathOf(stack, 'sets')))
        if (isDigest(filesId)) keys.push(filesKeyOf({ stack, filesId }));
    }
    return keys;
  }

  has({ stack, filesId }: SentFilesKey): boolean {
    return existsSync(this.pathOf(stack, 'sets', filesId));
  }

  async read({ stack, filesId }: SentFilesKey): Promise<FileSet> {
    return JSON.parse(await fs.readFile(this.pathOf(stack, 'sets', filesId), 'utf8')) as FileSet;
  }

  blobOf(stack: string, { digest }: SentFile): string {
    return this.pathOf(stack, 'blobs', digest);
  }

  /**
   * Stores a valid set, and resolves with its ID. `request` is called with the files that the store lacks, and returns
   * a function that reads them in that order.
   */
  add(
    stack: string,
    set: FileSet,
    request: (lacking: readonly SentFile[]) => Promise<(file: SentFile) => AsyncIterable<Uint8Array>>,
  ): Promise<string> {
    return this.writing(stack, async () => {
      const lacking = new Set<SentFile>();
      await forEach(filesIn(set), async (file) => {
        const found = await fs.stat(this.blobOf(stack, file)).catch(() => undefined);
        if (found?.size !== file.size) lacking.add(file);
      });
      // In the order of the set, because a backup can only be read from its start.
      const ordered = filesIn(set).filter((file) => lacking.has(file));
      const files = [...new Map(ordered.map((file) => [`${file.digest} ${file.size}`, file])).values()];
      await this.requireRoom(files);
      const contentOf = await request(files);
      for (const file of files) await writeWhole(this.blobOf(stack, file), contentOf(file));
      await flush(this.pathOf(stack, 'blobs'));
      const id = idOfSet(set);
      await writeWhole(this.pathOf(stack, 'sets', id), JSON.stringify(set));
      await flush(this.pathOf(stack, 'sets'));
      return id;
    });
  }

  /** The folder with the set's files. They belong to `owner`, who can thus read the private ones. */
  unpack(files: SentFilesKey, owner: FileOwner): Promise<string> {
    const tree = this.pathOf(files.stack, 'trees', `${files.filesId}-${owner.uid}-${owner.gid}`);
    const work = async (): Promise<string> => {
      if (!existsSync(tree)) await this.createTree(files, owner, tree);
      return tree;
    };
    const unpacked =
      this.unpacking.get(tree) ?? this.writing(files.stack, work).finally(() => this.unpacking.delete(tree));
    this.unpacking.set(tree, unpacked);
    return unpacked;
  }

  /** Lends an empty folder, and a function that puts entries there. Their files are the blobs: only read them. */
  lend<T>(
    stack: string,
    use: (folder: string, put: (entries: readonly SentEntry[]) => Promise<void>) => Promise<T>,
  ): Promise<T> {
    return this.writing(stack, async () => {
      const folder = draftOf(this.pathOf(stack, 'trees', 'lent'));
      await fs.mkdir(folder);
      const put = async (entries: readonly SentEntry[]): Promise<void> => {
        await layOut(folder, entries, (file, path) => fs.link(this.blobOf(stack, file), path));
      };
      return use(folder, put).finally(() => fs.rm(folder, { recursive: true }));
    });
  }

  grant(grant: Grant, paths: readonly string[]): Promise<void> {
    return this.writing(grant.stack, () => writeWhole(this.grantPath(grant), JSON.stringify(paths)));
  }

  async granted(grant: Grant): Promise<readonly string[]> {
    const path = this.grantPath(grant);
    return existsSync(path) ? (JSON.parse(await fs.readFile(path, 'utf8')) as string[]) : [];
  }

  revoke(grant: Grant): Promise<void> {
    return fs.rm(this.grantPath(grant), { force: true });
  }

  /** Deletes what neither the cluster (`keep`) nor a live task (`mounted`) needs, unless something is being written. */
  sweep(keep: readonly string[], mounted: () => readonly string[], nowMs: number): Promise<unknown> {
    return this.deleting(async () => {
      for (const stack of await namesIn(this.directory)) await this.sweepStack(stack, keep, mounted(), nowMs);
    });
  }

  /** Deletes the trees of the sets whose keys are unused, unless something is being written. */
  dropTrees(stack: string, isUnused: (key: string) => boolean): Promise<unknown> {
    return this.deleting(async () => {
      for (const name of await namesIn(this.pathOf(stack, 'trees'))) {
        if (isUnused(keyOfName(stack, name))) await removeWhole(this.pathOf(stack, 'trees', name));
      }
    });
  }

  private deleting(work: () => Promise<void>): Promise<unknown> {
    const deleted = this.sweeping.then(() => (this.writers > 0 ? undefined : work()));
    this.sweeping = deleted.catch(() => undefined);
    return deleted;
  }

  private async sweepStack(
    stack: string,
    keep: readonly string[],
    mounted: readonly string[],
    nowMs: number,
  ): Promise<void> {
    const clear = async (part: (typeof PARTS)[number], isNeeded: (name: string) => boolean): Promise<void> => {
      for (const name of (await namesIn(this.pathOf(stack, part))).filter((one) => !isNeeded(one))) {
        const path = this.pathOf(stack, part, name);
        if (part === 'trees' || nowMs - (await fs.lstat(path)).mtimeMs >= GRACE_MS) await removeWhole(path);
      }
    };
    const keyOf = (name: string): string => keyOfName(stack, name);
    await clear('grants', () => false);
    await clear('trees', (name) => mounted.includes(keyOf(name)));
    await clear('sets', (name) => mounted.includes(keyOf(name)) || keep.includes(keyOf(name)));
    const digests = new Set<string>();
    for (const filesId of (await namesIn(this.pathOf(stack, 'sets'))).filter(isDigest)) {
      for (const { digest } of filesIn(await this.read({ stack, filesId }))) digests.add(digest);
    }
    await clear('blobs', (name) => digests.has(name));
  }

  private async createTree(files: SentFilesKey, { uid, gid }: FileOwner, tree: string): Promise<void> {
    const twins = await this.unpackedFiles(files.stack, `${uid}-${gid}`);
    const draft = draftOf(tree);
    const fresh: SentFile[] = [];
    const folders = await layOut(draft, (await this.read(files)).entries, async (file, path) => {
      const twin = twins.get(identityOf(file));
      // A link to another user's file needs CAP_FOWNER.
      if (twin === undefined) fresh.push(file);
      else await fs.link(twin, path).catch(() => fresh.push(file));
    });
    await this.requireRoom(fresh);
    await forEach(fresh, async (file) => {
      const path = `${draft}/${file.path}`;
      await fs.copyFile(this.blobOf(files.stack, file), path, constants.COPYFILE_FICLONE);
      await fs.chmod(path, file.mode);
      await flush(path);
      await fs.chown(path, uid, gid);
    });
    await forEach(folders, flush);
    await fs.rename(draft, tree);
  }

  /** Where the trees of this owner have each file, by its identity. */
  private async unpackedFiles(stack: string, owner: string): Promise<ReadonlyMap<string, string>> {
    const paths = new Map<string, string>();
    for (const name of await namesIn(this.pathOf(stack, 'trees'))) {
      const [filesId = ''] = name.split('-');
      if (name !== `${filesId}-${owner}` || !this.has({ stack, filesId })) continue;
      const tree = this.pathOf(stack, 'trees', name);
      for (const file of filesIn(await this.read({ stack, filesId })))
        paths.set(identityOf(file), `${tree}/${file.path}`);
    }
    return paths;
  }

  private async writing<T>(stack: string, write: () => Promise<T>): Promise<T> {
    this.writers += 1;
    try {
      await this.sweeping;
      for (const part of PARTS) await fs.mkdir(this.pathOf(stack, part), { recursive: true, mode: 0o700 });
      return await write();
    } finally {
      this.writers -= 1;
    }
  }

  private requireRoom(files: readonly SentFile[]): Promise<void> {
    return requireRoom(
      this.directory,
      files.reduce((sum, { size }) => sum + size, 0),
      "the project's files",
    );
  }

  private grantPath({ stack, overwriteId, volume }: Grant): string {
    return this.pathOf(stack, 'grants', `${overwriteId}-${volume}`);
  }

  private pathOf(...names: readonly string[]): string {
    const invalid = names.find((name) => !/^[\w-][\w.-]*$/.test(name));
    if (invalid !== undefined) throw new Error(`the name ${JSON.stringify(invalid)} is invalid`);
    return [this.directory, ...names].join('/');
  }
}

/** The key of the set to which a name in `sets` or `trees` belongs. */
function keyOfName(stack: string, name: string): string {
  return filesKeyOf({ stack, filesId: name.replace(/-\d+-\d+$/, '') });
}

/** The key under which trees share a file. It has the path, as web servers detect changes by size and time alone. */
function identityOf({ path, digest, mode }: SentFile): string {
  return `${digest} ${mode} ${path}`;
}

/** Creates the entries and their ancestors in `top`, each file through `place`. Resolves with all folders. */
async function layOut(
  top: string,
  entries: readonly SentEntry[],
  place: (file: SentFile, path: string) => Promise<void>,
): Promise<readonly string[]> {
  const names = entries.flatMap(({ kind, path }) => [...ancestorsOf(path), ...(kind === 'folder' ? [path] : [])]);
  const folders = [top, ...[...new Set(names)].map((name) => `${top}/${name}`)];
  for (const folder of folders) await fs.mkdir(folder, { recursive: true }).then(() => fs.chmod(folder, 0o755));
  await forEach(entries, async (entry) => {
    if (entry.kind === 'link') await fs.symlink(entry.target, `${top}/${entry.path}`);
    if (entry.kind === 'file') await place(entry, `${top}/${entry.path}`);
  });
  return folders;
}

async function namesIn(folder: string): Promise<readonly string[]> {
  return existsSync(folder) ? fs.readdir(folder) : [];
}

function draftOf(path: string): string {
  return path.replace(/[^/]+$/, `draft.${randomUUID()}`);
}

async function writeWhole(path: string, content: string | AsyncIterable<Uint8Array>): Promise<void> {
  const draft = draftOf(path);
  try {
    await fs.writeFile(draft, content, { mode: 0o600, flush: true });
  } catch (error) {
    await fs.rm(draft, { force: true });
    throw error;
  }
  await fs.rename(draft, path);
}

/** Renames before it deletes, so that a crash cannot leave a partial tree that looks complete. */
async function removeWhole(path: string): Promise<void> {
  const draft = draftOf(path);
  await fs.rename(path, draft);
  await fs.rm(draft, { recursive: true });
}

async function flush(path: string): Promise<void> {
  const file = await fs.open(path);
  await file.sync().finally(() => file.close());
}

/** Runs `act` on the items concurrently, but leaves one of Node's four file threads to the rest of the worker. */
async function forEach<T>(items: readonly T[], act: (item: T) => Promise<void>): Promise<void> {
  const queue = items.values();
  const work = async (): Promise<void> => {
    for (const item of queue) await act(item);
  };
  await Promise.all(Array.from({ length: PARALLEL_FILES }, work));
}
