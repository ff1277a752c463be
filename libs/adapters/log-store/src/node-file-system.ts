import { spawn } from 'node:child_process';
import { constants, writeSync } from 'node:fs';
import { type FileHandle, mkdir, open, readdir, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { FileSystem, OpenFile, Unlock } from './file-system.ts';
import { LogStoreError } from '@skep/ports';

/** The log and its snapshots are sealed, but only root has business with them. */
const DIRECTORY_MODE = 0o700;
const FILE_MODE = 0o600;

/**
 * A write of up to this length is a copy into the page cache and takes microseconds, a trip through the thread pool
 * (two context switches and a turn of the event loop) ten times as long: so it is done where it stands. Waiting for the
 * disk is what `syncData` does, and that never happens in the event loop.
 */
const WRITE_AT_ONCE_BYTES_MAX = 64 * 1024;

/** The exit status that tells flock(1)'s "somebody else has it" from its failures. */
const LOCK_CONFLICT_STATUS = 75;

/** From macOS's <sys/fcntl.h>. Node.js passes it on to open(2), but has no name for it. */
const DARWIN_O_EXLOCK = 0x20;

/** Told of a failed write. Resolves with true if it has freed space, so that the write is worth repeating. */
type MakeRoom = (error: unknown) => Promise<boolean>;

/** Never for a sync: after a failed one, the kernel may have dropped the data and still report success. */
async function withRoom<T>(makeRoom: MakeRoom, write: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await write();
    } catch (error) {
      if (!(await makeRoom(error))) throw error;
    }
  }
}

/** The machine's files. */
export class NodeFileSystem implements FileSystem {
  private readonly makeRoom: MakeRoom;

  constructor(makeRoom: MakeRoom = () => Promise.resolve(false)) {
    this.makeRoom = makeRoom;
  }

  async makeDirectory(path: string): Promise<void> {
    const firstMade = await mkdir(path, { recursive: true, mode: DIRECTORY_MODE });
    if (firstMade === undefined) return;
    // A new name is durable when the directory that holds it is synced: up to the parent of the first one made.
    for (let made = path; made.length >= firstMade.length; made = dirname(made))
      await this.syncDirectory(dirname(made));
  }

  list(directory: string): Promise<readonly string[]> {
    return readdir(directory);
  }

  async create(path: string): Promise<OpenFile> {
    const flags = constants.O_RDWR | constants.O_CREAT | constants.O_EXCL;
    return new NodeFile(await withRoom(this.makeRoom, () => open(path, flags, FILE_MODE)), this.makeRoom);
  }

  async openForRead(path: string): Promise<OpenFile> {
    return new NodeFile(await open(path, constants.O_RDONLY), this.makeRoom);
  }

  async openForWrite(path: string): Promise<OpenFile> {
    return new NodeFile(await open(path, constants.O_RDWR), this.makeRoom);
  }

  rename(from: string, to: string): Promise<void> {
    return rename(from, to);
  }

  remove(path: string): Promise<void> {
    return rm(path, { force: true });
  }

  async syncDirectory(directory: string): Promise<void> {
    const handle = await open(directory, constants.O_RDONLY | constants.O_DIRECTORY);
    try {
      await handle.sync();
    } finally {
      await handle.close();
    }
  }

  /**
   * A flock(2) on the open file, which the kernel drops when the process ends, however it ends, and which holds between
   * containers that share the directory. Node has no call for it, so flock(1) (util-linux, busybox) takes it on the
   * descriptor it inherits: the lock belongs to the open file, which this process keeps. A pid in a file would need a
   * liveness check that pid reuse and pid namespaces defeat.
   */
  async lock(path: string): Promise<Unlock | undefined> {
    if (process.platform === 'darwin') return await lockWhileOpening(path);
    const handle = await open(path, constants.O_RDWR | constants.O_CREAT, FILE_MODE);
    try {
      if (await lockDescriptor(handle.fd)) return () => handle.close();
      await handle.close();
      return undefined;
    } catch (error) {
      await handle.close();
      throw error;
    }
  }
}

/** macOS runs managers in the demo and the tests. It has no flock(1), but its open(2) takes the same lock. */
async function lockWhileOpening(path: string): Promise<Unlock | undefined> {
  try {
    const handle = await open(
      path,
      constants.O_RDWR | constants.O_CREAT | constants.O_NONBLOCK | DARWIN_O_EXLOCK,
      FILE_MODE,
    );
    return () => handle.close();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return undefined;
    throw error;
  }
}

function lockDescriptor(descriptor: number): Promise<boolean> {
  const { promise, resolve, reject } = Promise.withResolvers<boolean>();
  const child = spawn('flock', ['-x', '-n', '-E', String(LOCK_CONFLICT_STATUS), '3'], {
    stdio: ['ignore', 'ignore', 'ignore', descriptor],
  });
  child.once('error', (cause: NodeJS.ErrnoException) => reject(cannotLock(cause)));
  child.once('exit', (status) => {
    if (status === 0) resolve(true);
    else if (status === LOCK_CONFLICT_STATUS) resolve(false);
    else reject(new Error(`flock(1) exited with status ${status}; expected 0 or ${LOCK_CONFLICT_STATUS}`));
  });
  return promise;
}

function cannotLock(cause: NodeJS.ErrnoException): LogStoreError {
  const reason = cause.code === 'ENOENT' ? 'there is no flock(1) on the PATH' : cause.message;
  const message = `Cannot lock the raft directory: ${reason}. Install flock from util-linux or busybox.`;
  return new LogStoreError('failed', message, { cause });
}

class NodeFile implements OpenFile {
  private readonly handle: FileHandle;
  private readonly makeRoom: MakeRoom;

  constructor(handle: FileHandle, makeRoom: MakeRoom) {
    this.handle = handle;
    this.makeRoom = makeRoom;
  }

  async sizeBytes(): Promise<number> {
    return (await this.handle.stat()).size;
  }

  async read(position: number, length: number): Promise<Uint8Array> {
    const buffer = Buffer.allocUnsafe(length);
    let filled = 0;
    while (filled < length) {
      const { bytesRead } = await this.handle.read(buffer, filled, length - filled, position + filled);
      if (bytesRead === 0) break;
      filled += bytesRead;
    }
    return buffer.subarray(0, filled);
  }

  write(position: number, data: Uint8Array): Promise<void> {
    return withRoom(this.makeRoom, () => this.writeOnce(position, data));
  }

  private async writeOnce(position: number, data: Uint8Array): Promise<void> {
    let written =
      data.length <= WRITE_AT_ONCE_BYTES_MAX ? writeSync(this.handle.fd, data, 0, data.length, position) : 0;
    while (written < data.length) {
      // A short write is legal (POSIX write(2)); the next one tells why, if there is a reason.
      const { bytesWritten } = await this.handle.write(data, written, data.length - written, position + written);
      written += bytesWritten;
    }
  }

  truncate(sizeBytes: number): Promise<void> {
    return this.handle.truncate(sizeBytes);
  }

  syncData(): Promise<void> {
    return this.handle.datasync();
  }

  close(): Promise<void> {
    return this.handle.close();
  }
}
