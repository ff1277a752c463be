import type { RandomSource } from '@skep/raft';
import type { FileSystem, OpenFile, Unlock } from '../file-system.ts';

/** A disk writes sectors as a whole; between two syncs it writes them in any order. */
const SECTOR_BYTES = 512;

/** What goes wrong next: the operation after `after` more of its kind rejects with `code`. */
export interface DiskFault {
  readonly operation: 'write' | 'sync';
  readonly code: 'EIO' | 'ENOSPC';
  readonly after: number;
}

interface Inode {
  /** What a crash leaves for certain. */
  durable: Buffer;
  /** What a reader sees. */
  current: Buffer;
}

type DirectoryChange = (names: Map<string, Inode>) => void;

/**
 * A disk in memory that forgets what was not synced, as badly as a real one may. For tests of whatever stands on a
 * FileSystem.
 *
 * The model: file contents become durable by `syncData`, names by `syncDirectory`. At a crash each unsynced sector is
 * either there or not, independently; of the unsynced directory changes a prefix is there, as on a journalling file
 * system. Truncation counts as writing zeros.
 */
export class SimulatedDisk implements FileSystem {
  private readonly random: RandomSource;
  private durableNames = new Map<string, Inode>();
  private names = new Map<string, Inode>();
  private unsyncedChanges: DirectoryChange[] = [];
  private locks = new Set<string>();
  private faults: DiskFault[] = [];
  private crashCountdown: number | undefined;
  private isDown = false;
  /** Open files of an earlier boot are dead. */
  private boot = 0;

  constructor(random: RandomSource) {
    this.random = random;
  }

  /** Lets the power fail at the operation after `operationCount` more; it and all later ones reject. */
  crashAfter(operationCount: number): void {
    this.crashCountdown = operationCount;
  }

  inject(fault: DiskFault): void {
    this.faults.push(fault);
  }

  get crashed(): boolean {
    return this.isDown;
  }

  /** Cuts the power, if it is not off yet, and brings the disk back with what survived. Locks are gone. */
  restart(): void {
    const survivors = this.random.nextInt(0, this.unsyncedChanges.length + 1);
    const names = new Map(this.durableNames);
    for (const change of this.unsyncedChanges.slice(0, survivors)) change(names);
    for (const inode of new Set([...names.values(), ...this.names.values()])) this.tear(inode);
    this.durableNames = names;
    this.names = new Map(names);
    this.unsyncedChanges = [];
    this.locks = new Set();
    this.faults = [];
    this.crashCountdown = undefined;
    this.isDown = false;
    this.boot += 1;
  }

  /** Changes bytes in place, as decay would. */
  damage(path: string, change: (bytes: Buffer) => Buffer): void {
    const inode = this.find(path);
    inode.current = change(Buffer.from(inode.current));
    inode.durable = Buffer.from(inode.current);
  }

  paths(): readonly string[] {
    return [...this.names.keys()].sort();
  }

  async makeDirectory(): Promise<void> {
    this.operate();
  }

  async list(directory: string): Promise<readonly string[]> {
    this.operate();
    const prefix = `${directory}/`;
    return [...this.names.keys()].filter((path) => path.startsWith(prefix)).map((path) => path.slice(prefix.length));
  }

  async create(path: string): Promise<OpenFile> {
    this.operate();
    if (this.names.has(path)) throw diskError('EEXIST', path);
    const inode: Inode = { durable: Buffer.alloc(0), current: Buffer.alloc(0) };
    this.changeNames((names) => names.set(path, inode));
    return this.open(inode);
  }

  async openForRead(path: string): Promise<OpenFile> {
    this.operate();
    return this.open(this.find(path));
  }

  openForWrite(path: string): Promise<OpenFile> {
    return this.openForRead(path);
  }

  async rename(from: string, to: string): Promise<void> {
    this.operate();
    const inode = this.find(from);
    this.changeNames((names) => {
      names.delete(from);
      names.set(to, inode);
    });
  }

  async remove(path: string): Promise<void> {
    this.operate();
    this.changeNames((names) => names.delete(path));
  }

  async syncDirectory(): Promise<void> {
    this.operate();
    this.durableNames = new Map(this.names);
    this.unsyncedChanges = [];
  }

  async lock(path: string): Promise<Unlock | undefined> {
    this.operate();
    if (this.locks.has(path)) return undefined;
    this.locks.add(path);
    const { boot } = this;
    return async () => {
      if (this.boot === boot) this.locks.delete(path);
    };
  }

  private changeNames(change: DirectoryChange): void {
    change(this.names);
    this.unsyncedChanges.push(change);
  }

  private find(path: string): Inode {
    const inode = this.names.get(path);
    if (inode === undefined) throw diskError('ENOENT', path);
    return inode;
  }

  private tear(inode: Inode): void {
    const size = this.random.nextInt(0, 2) === 0 ? inode.durable.length : inode.current.length;
    const torn = Buffer.alloc(size);
    for (let at = 0; at < size; at += SECTOR_BYTES) {
      const from = this.random.nextInt(0, 2) === 0 ? inode.durable : inode.current;
      torn.set(from.subarray(at, Math.min(at + SECTOR_BYTES, size)), at);
    }
    inode.durable = torn;
    inode.current = Buffer.from(torn);
  }

  private operate(kind?: DiskFault['operation']): void {
    if (this.crashCountdown !== undefined && this.crashCountdown-- <= 0) this.isDown = true;
    if (this.isDown) throw diskError('ENXIO', 'the power is off');
    if (kind === undefined) return;
    const index = this.faults.findIndex((fault) => fault.operation === kind);
    const fault = this.faults[index];
    if (fault === undefined) return;
    this.faults[index] = { ...fault, after: fault.after - 1 };
    if (fault.after > 0) return;
    this.faults.splice(index, 1);
    throw diskError(fault.code, kind);
  }

  private open(inode: Inode): OpenFile {
    const { boot } = this;
    const operate = (kind?: DiskFault['operation']) => {
      if (this.boot !== boot) throw diskError('EBADF', 'the file was opened before the crash');
      this.operate(kind);
    };
    return {
      sizeBytes: async () => inode.current.length,
      read: async (position, length) => Buffer.from(inode.current.subarray(position, position + length)),
      write: async (position, data) => {
        if (this.boot === boot && !this.isDown) {
          // Also when it then fails: any part of a failed write may be there, which the tearing at a crash covers.
          const size = Math.max(inode.current.length, position + data.length);
          inode.current = resized(inode.current, size);
          inode.current.set(data, position);
        }
        operate('write');
      },
      truncate: async (size) => {
        operate();
        inode.current = resized(inode.current, size);
      },
      syncData: async () => {
        operate('sync');
        inode.durable = Buffer.from(inode.current);
      },
      close: async () => {},
    };
  }
}

function resized(bytes: Buffer, size: number): Buffer {
  const changed = Buffer.alloc(size);
  changed.set(bytes.subarray(0, size));
  return changed;
}

function diskError(code: string, what: string): Error {
  return Object.assign(new Error(`${code}: ${what}`), { code });
}
