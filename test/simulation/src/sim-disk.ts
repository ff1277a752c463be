import type { FileSystem, OpenFile, Unlock } from '@skep/adapter-log-store';
import type { SeededRandom } from '@skep/base';
import type { SimProcess, SimScheduler } from '@skep/testing/simulation';
import { SimFile } from './sim-file.ts';

/** How a disk behaves; changed as a run goes on. Times are milliseconds. */
export interface DiskConditions {
  readonly syncMsMin: number;
  readonly syncMsMax: number;
  /** For each sync: it fails, and what it was to write may never get there. */
  readonly syncFailChance: number;
  /** The same for each sync of a directory: whether its names are on the disk is not known then. */
  readonly nameSyncFailChance: number;
  /** Nothing more can be allocated. */
  readonly isFull: boolean;
  /** At a crash, an unsynced sector holds something else than what was written. */
  readonly flipChance: number;
}

export const CALM_DISK: DiskConditions = {
  syncMsMin: 0.3,
  syncMsMax: 2,
  syncFailChance: 0,
  nameSyncFailChance: 0,
  isFull: false,
  flipChance: 0,
};

export interface SimDiskEvents {
  /** The power fails at this very operation. */
  onPowerCut(): void;
  onSyncFailure(): void;
  onNameSyncFailure(): void;
  onFull(): void;
  onFlip(): void;
}

/** How a sync may fail, and what becomes of what it was to write. */
interface SyncFault {
  readonly failChance: number;
  failed(): void;
}

interface DirectoryChange {
  readonly number: number;
  readonly run: (names: Map<string, SimFile>) => void;
}

/**
 * The disk of a simulated machine: what is on it outlives processes, and what was synced outlives the power.
 *
 * - Contents become durable by syncData, names by syncDirectory. When the power goes, each unsynced sector is there,
 *   not there, or damaged, independently; of the unsynced changes of a directory a prefix is there, as with a journal.
 * - A process that dies alone loses nothing: the kernel has it.
 * - A sync that fails leaves pages that read well, count as clean, and are gone after the next power cut (as Linux
 *   does: see "fsyncgate", 2018).
 */
export class SimDisk {
  conditions: DiskConditions = CALM_DISK;
  private readonly scheduler: SimScheduler;
  private readonly random: SeededRandom;
  private readonly events: SimDiskEvents;
  private durableNames = new Map<string, SimFile>();
  private names = new Map<string, SimFile>();
  private unsyncedChanges: DirectoryChange[] = [];
  private changeCount = 0;
  private readonly locks = new Map<string, SimProcess>();
  private operationsLeft: number | undefined;

  constructor(scheduler: SimScheduler, random: SeededRandom, events: SimDiskEvents) {
    this.scheduler = scheduler;
    this.random = random;
    this.events = events;
  }

  has(path: string): boolean {
    return this.names.has(path);
  }

  /** Cuts the power at the operation after `count` more. */
  cutPowerAfter(count: number): void {
    this.operationsLeft = count;
  }

  /** The power is gone. */
  powerCut(): void {
    this.operationsLeft = undefined;
    const survivors = this.random.nextInt(0, this.unsyncedChanges.length + 1);
    const names = new Map(this.durableNames);
    for (const change of this.unsyncedChanges.slice(0, survivors)) change.run(names);
    for (const file of new Set([...names.values(), ...this.names.values()])) {
      if (file.tear(this.random, this.conditions.flipChance)) this.events.onFlip();
    }
    this.durableNames = names;
    this.names = new Map(names);
    this.unsyncedChanges = [];
    this.locks.clear();
  }

  /** An empty disk in its place. */
  wipe(): void {
    this.names = new Map();
    this.durableNames = new Map();
    this.unsyncedChanges = [];
    this.locks.clear();
    this.operationsLeft = undefined;
  }

  /** The disk as one process has it. Operations of a process that is dead never settle. */
  mountedBy(process: SimProcess): FileSystem {
    return {
      makeDirectory: () => this.operate(process, () => {}),
      list: (directory) =>
        this.operate(process, () => {
          const prefix = `${directory}/`;
          const paths = [...this.names.keys()].filter((path) => path.startsWith(prefix));
          return paths.map((path) => path.slice(prefix.length)).filter((name) => !name.includes('/'));
        }),
      create: (path) =>
        this.operate(process, () => {
          if (this.names.has(path)) throw diskError('EEXIST', path);
          if (this.conditions.isFull) throw this.full(path);
          const file = new SimFile();
          this.change((names) => names.set(path, file));
          return this.open(process, path, file);
        }),
      openForRead: (path) => this.operate(process, () => this.open(process, path, this.find(path))),
      openForWrite: (path) => this.operate(process, () => this.open(process, path, this.find(path))),
      rename: (from, to) =>
        this.operate(process, () => {
          const file = this.find(from);
          this.change((names) => {
            names.delete(from);
            names.set(to, file);
          });
        }),
      remove: (path) => this.operate(process, () => void (this.names.has(path) && this.change((n) => n.delete(path)))),
      syncDirectory: () => {
        const through = this.changeCount;
        const { nameSyncFailChance: failChance } = this.conditions;
        // Of what it was to make durable, the first changes are: as after a power cut.
        const someNames = (): void =>
          this.syncNames(this.random.nextInt(this.changeCount - this.unsyncedChanges.length, through + 1));
        return this.sync(process, () => this.syncNames(through), {
          failChance,
          failed: () => {
            someNames();
            this.events.onNameSyncFailure();
          },
        });
      },
      lock: (path) => this.operate(process, () => this.lock(process, path)),
    };
  }

  private open(process: SimProcess, path: string, file: SimFile): OpenFile {
    return {
      sizeBytes: () => this.operate(process, () => file.sizeBytes),
      read: (position, length) => this.operate(process, () => file.read(position, length)),
      write: (position, data) =>
        this.operate(process, () => {
          const grows = position + data.length > file.sizeBytes;
          if (!this.conditions.isFull || !grows) return file.write(position, data);
          // What fitted is there.
          const room = Math.max(0, file.sizeBytes - position);
          if (room > 0) file.write(position, data.subarray(0, this.random.nextInt(0, room + 1)));
          throw this.full(path);
        }),
      truncate: (size) => this.operate(process, () => file.truncate(size)),
      syncData: () => {
        const written = file.beginSync();
        return this.sync(process, () => file.endSync(written), {
          failChance: this.conditions.syncFailChance,
          failed: () => {
            file.loseSync(written, this.random);
            this.events.onSyncFailure();
          },
        });
      },
      close: () => this.operate(process, () => {}),
    };
  }

  /** The kernel does it in its memory: at once, as far as anybody can tell. */
  private operate<T>(process: SimProcess, run: () => T): Promise<T> {
    if (!this.mayGoOn(process)) return new Promise(() => {});
    try {
      return Promise.resolve(run());
    } catch (error) {
      return Promise.reject(error instanceof Error ? error : new Error(String(error)));
    }
  }

  private sync(process: SimProcess, done: () => void, fault: SyncFault): Promise<void> {
    if (!this.mayGoOn(process)) return new Promise(() => {});
    const { syncMsMin, syncMsMax } = this.conditions;
    const draw = this.random.nextFloat();
    const delayMs = syncMsMin + draw * draw * (syncMsMax - syncMsMin);
    const fails = fault.failChance > 0 && this.random.chance(fault.failChance);
    return new Promise((resolve, reject) => {
      this.scheduler.schedule(delayMs, process, () => {
        if (!fails) {
          done();
          resolve();
          return;
        }
        fault.failed();
        reject(diskError('EIO', 'fdatasync'));
      });
    });
  }

  private mayGoOn(process: SimProcess): boolean {
    if (!process.isAlive) return false;
    if (this.operationsLeft === undefined) return true;
    this.operationsLeft -= 1;
    if (this.operationsLeft >= 0) return true;
    this.operationsLeft = undefined;
    this.events.onPowerCut();
    return process.isAlive;
  }

  private lock(process: SimProcess, path: string): Unlock | undefined {
    const holder = this.locks.get(path);
    if (holder?.isAlive) return undefined;
    this.locks.set(path, process);
    return async () => {
      if (this.locks.get(path) === process) this.locks.delete(path);
    };
  }

  private change(run: DirectoryChange['run']): void {
    run(this.names);
    this.changeCount += 1;
    this.unsyncedChanges.push({ number: this.changeCount, run });
  }

  private syncNames(through: number): void {
    for (const change of this.unsyncedChanges) if (change.number <= through) change.run(this.durableNames);
    this.unsyncedChanges = this.unsyncedChanges.filter((change) => change.number > through);
  }

  private find(path: string): SimFile {
    const file = this.names.get(path);
    if (file === undefined) throw diskError('ENOENT', path);
    return file;
  }

  private full(path: string): Error {
    this.events.onFull();
    return diskError('ENOSPC', path);
  }
}

function diskError(code: string, what: string): Error {
  return Object.assign(new Error(`${code}: ${what}`), { code });
}
