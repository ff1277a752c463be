import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, link, mkdir, readdir, rename, rm, statfs } from 'node:fs/promises';
import path from 'node:path';
import { messageOf } from '@skep/base';
import { RpcError } from '@skep/ports';
import {
  readIfPresent,
  readJson,
  StateError,
  syncDirectory,
  writeFileAtomic,
  writeFileSynced,
  writeJson,
} from './atomic-file.ts';
import { CertificateFiles, type NodeCertificates } from './certificate-files.ts';
import { DiskLock } from './disk-lock.ts';
import { DiskReserve } from './disk-reserve.ts';
import { isEnvelope } from './key-envelope.ts';
import { type AddressChoice, computeSuccessor, type InterfaceAddress, withAddress } from './node-address.ts';
import { isNodeSettings, type NodeSettings } from './node-settings.ts';

const DIRECTORY_MODE = 0o700;
const SECRET_MODE = 0o600;
const DATA_KEY_BYTES = 32;
const JOIN_KEY_BYTES = 32;

/** A node's whole identity on disk. */
export interface NodeState {
  readonly settings: NodeSettings;
  readonly certificates: NodeCertificates;
}

/** The node that a machine was in a cluster it has left. */
export interface FormerNode {
  readonly nodeId: string;
  readonly clusterId: string;
}

/** Its file lies with what the worker knows, since that is what is still to be cleared away. */
const FORMER_NODE_FILE = 'former-node.json';

/**
 * The directory in which a node's identity outlives its processes, shared by the manager and the worker process of one
 * machine. Only root can read it: directories 0700, secrets 0600. Each file is replaced as a whole; when both processes
 * change node.json in the same instant, the later one wins.
 *
 *   certificates/{root.crt, node.crt, node.key}   node.json   lock.json   raft/   reserve/   worker/
 */
export class StateDirectory {
  readonly path: string;
  /** Of the log store. */
  readonly raftPath: string;
  /** Where a recovery makes the log that is to take the place of that one; mostly not there. */
  readonly newRaftPath: string;
  /** Of the worker: what it knows of its tasks. */
  readonly workerPath: string;
  readonly lock: DiskLock;
  readonly reserve: DiskReserve;
  private readonly certificateFiles: CertificateFiles;
  private readonly settingsFile: string;
  private readonly joinKeyFile: string;
  private lastChange: Promise<unknown> = Promise.resolve();

  private constructor(directory: string) {
    this.path = directory;
    this.raftPath = path.join(directory, 'raft');
    this.newRaftPath = `${this.raftPath}.new`;
    this.workerPath = path.join(directory, 'worker');
    this.settingsFile = path.join(directory, 'node.json');
    this.joinKeyFile = path.join(directory, 'join.key');
    this.lock = new DiskLock(directory);
    this.reserve = new DiskReserve(path.join(directory, 'reserve'), () => this.space());
    this.certificateFiles = new CertificateFiles(path.join(directory, 'certificates'), this.lock);
  }

  /** Makes the directory where it is missing, and takes others' rights to it away. */
  static async open(directory: string): Promise<StateDirectory> {
    const state = new StateDirectory(path.resolve(directory));
    try {
      await mkdir(state.path, { recursive: true, mode: DIRECTORY_MODE });
      await chmod(state.path, DIRECTORY_MODE);
      for (const name of ['certificates', 'raft', 'worker']) {
        await mkdir(path.join(state.path, name), { recursive: true, mode: DIRECTORY_MODE });
      }
    } catch (error) {
      const reason = messageOf(error);
      throw new StateError('unusable', `Cannot use ${state.path} as state directory: ${reason}.`, { cause: error });
    }
    return state;
  }

  /** For a process without the unlock key: how to get the node's key from the one that has it. */
  borrowKeyFrom(source: () => Promise<string | undefined>): void {
    this.certificateFiles.borrowKey = source;
  }

  /** The node's identity; undefined when it belongs to no cluster. Rejects with StateError `corrupt` or `locked`. */
  async loadIdentity(): Promise<NodeState | undefined> {
    const settings = await this.loadSettings();
    // A join cut off before node.json leaves the certificates of a node that nobody misses; the next one replaces them.
    if (settings === undefined) return undefined;
    const certificates = await this.certificateFiles.load();
    if (certificates !== undefined) return { settings, certificates };
    throw new StateError(
      'corrupt',
      `${this.path} belongs to node ${settings.nodeId} but contains no certificates. ` +
        'Restore them from a backup, or remove the directory and join again.',
    );
  }

  /** For a process that serves no cluster: what to say instead of suggesting a new one. Undefined without state. */
  describeUnusedState(): string | undefined {
    if (existsSync(this.settingsFile)) {
      return 'This machine belongs to a cluster, but does not act as a manager now. Use another manager, or try again.';
    }
    // An interrupted init, restore or leave can leave a log behind, but without the node's key.
    if (![path.join(this.raftPath, 'log'), this.certificateFiles.keyFile].every(existsSync)) return undefined;
    return (
      `${this.raftPath} holds a cluster's state, but ${this.settingsFile} is missing. Restore that file, and restart ` +
      `skep-manager and skep-worker. To start afresh instead, move ${this.raftPath} elsewhere.`
    );
  }

  /** Before the machine gets a new identity, which replaces its log. Throws RpcError `failed-precondition`. */
  refuseUnusedState(): void {
    const problem = this.describeUnusedState();
    if (problem !== undefined) throw new RpcError('failed-precondition', problem);
  }

  /** Removes the log and lock that an interrupted init or restore has left. A new manager would take them over. */
  async removeUnfinishedCluster(): Promise<void> {
    if (!existsSync(path.join(this.raftPath, 'log')) && !(await this.lock.isLocked())) return;
    this.refuseUnusedState();
    await this.removeIdentity();
  }

  /** Makes the node a member of a cluster, or replaces what it is. node.json comes last: it is what counts. */
  async saveIdentity(state: NodeState): Promise<void> {
    await this.saveCertificates(state.certificates);
    await this.saveSettings(state.settings);
    await rm(this.joinKeyFile, { force: true });
  }

  /** A random secret that stays the same until an identity is saved. The cluster knows a repeated join by it. */
  async joinKey(): Promise<string> {
    const present = await readIfPresent(this.joinKeyFile);
    if (present !== undefined) return present;
    const key = randomBytes(JOIN_KEY_BYTES).toString('hex');
    await writeFileAtomic(this.joinKeyFile, key, SECRET_MODE);
    return key;
  }

  /** After a renewal: key and certificate change together even if the machine stops in the middle. */
  async saveCertificates(certificates: NodeCertificates): Promise<void> {
    await this.certificateFiles.save(certificates);
  }

  /** Of the file system that holds the directory. Blocks that are reserved for root are neither used nor available. */
  async space(): Promise<{ readonly usedBytes: number; readonly availableBytes: number; readonly totalBytes: number }> {
    const { bavail, bfree, blocks, bsize } = await statfs(this.path);
    return { usedBytes: (blocks - bfree) * bsize, availableBytes: bavail * bsize, totalBytes: blocks * bsize };
  }

  async loadSettings(): Promise<NodeSettings | undefined> {
    return readJson(this.settingsFile, isNodeSettings);
  }

  async saveSettings(settings: NodeSettings): Promise<void> {
    await writeJson(this.settingsFile, settings, SECRET_MODE);
  }

  /**
   * Changes some of the settings; within this process, one change after the other. Rejects with StateError `corrupt`
   * when there are none.
   */
  async updateSettings(change: Partial<NodeSettings>): Promise<NodeSettings> {
    return await this.inTurn(() => this.changeSettings((present) => ({ ...present, ...change })));
  }

  /** Stores another advertised address. Rejects as `updateSettings` does. */
  async saveAddress(choice: AddressChoice): Promise<NodeSettings> {
    return await this.inTurn(() => this.changeSettings((present) => withAddress(present, choice)));
  }

  /** The settings, after storing the successor of a detected address that the machine no longer has. */
  async followAddress(local: readonly InterfaceAddress[]): Promise<NodeSettings | undefined> {
    const settings = await this.loadSettings();
    const successor = settings && computeSuccessor(settings, local);
    return successor === undefined ? settings : await this.saveAddress(successor);
  }

  private async changeSettings(change: (present: NodeSettings) => NodeSettings): Promise<NodeSettings> {
    const present = await this.loadSettings();
    if (present === undefined) throw new StateError('corrupt', `${this.settingsFile} is missing.`);
    const next = change(present);
    await this.saveSettings(next);
    return next;
  }

  /** Forgets the cluster: identity and log are removed; what the worker knows of its containers stays with it. */
  async removeIdentity(): Promise<void> {
    // node.json first: without it the rest counts for nothing.
    await rm(this.settingsFile, { force: true });
    await syncDirectory(this.path);
    await this.reserve.remove();
    await this.lock.remove();
    await rm(this.newRaftPath, { recursive: true, force: true });
    for (const name of ['certificates', 'raft']) {
      await rm(path.join(this.path, name), { recursive: true, force: true });
      await mkdir(path.join(this.path, name), { mode: DIRECTORY_MODE });
    }
    await syncDirectory(this.path);
  }

  /**
   * Ends the machine's membership. Which node it was is noted first, so that the worker can remove what it made for it
   * whenever that is possible, also after a crash. Idempotent.
   */
  async leaveCluster(): Promise<void> {
    await this.inTurn(async () => {
      const settings = await this.loadSettings();
      if (settings !== undefined) {
        const { nodeId, clusterId } = settings;
        await writeJson(path.join(this.workerPath, FORMER_NODE_FILE), { nodeId, clusterId }, SECRET_MODE);
      }
      await this.removeIdentity();
    });
  }

  /** Runs changes of node.json that read it first one after the other, so that none undoes another. */
  private async inTurn<T>(change: () => Promise<T>): Promise<T> {
    const turn = this.lastChange.then(change);
    this.lastChange = turn.catch(() => undefined);
    return await turn;
  }

  /** The node that the machine was, while things of it may be left; else undefined. */
  async loadFormerNode(): Promise<FormerNode | undefined> {
    return readJson(path.join(this.workerPath, FORMER_NODE_FILE), isFormerNode);
  }

  /** Nothing of the former node is left on the machine: what the worker knew of it goes too, the note last. */
  async forgetFormerNode(): Promise<void> {
    const names = await readdir(this.workerPath);
    for (const name of [...names.filter((each) => each !== FORMER_NODE_FILE), FORMER_NODE_FILE]) {
      await rm(path.join(this.workerPath, name), { recursive: true, force: true });
    }
    await syncDirectory(this.workerPath);
  }

  /**
   * Removes the log with its key: a node that manages no more must not keep the cluster's secrets. No process may have
   * it open. At any moment the log is whole or gone.
   */
  async removeLog(): Promise<void> {
    const removed = `${this.raftPath}.removed`;
    // First: beside an empty directory it would be taken for the log to go on with.
    await rm(this.newRaftPath, { recursive: true, force: true });
    await rm(removed, { recursive: true, force: true });
    await rename(this.raftPath, removed);
    await mkdir(this.raftPath, { mode: DIRECTORY_MODE });
    await syncDirectory(this.path);
    await rm(removed, { recursive: true, force: true });
    await this.reserve.remove();
    const nodeKey = await readIfPresent(this.certificateFiles.keyFile);
    if (!isEnvelope(Buffer.from(nodeKey ?? ''))) await this.lock.remove();
  }

  /**
   * Makes the key that seals the log and its snapshots, if there is none: 32 random bytes in raft/data.key. Without
   * autolock they are stored plain, which protects only a log that was copied without its key. Later changes of the
   * file are the log store's.
   */
  async ensureDataKey(): Promise<void> {
    const file = path.join(this.raftPath, 'data.key');
    if ((await readIfPresent(file)) !== undefined) return;
    const temporary = `${file}.${randomBytes(4).toString('hex')}`;
    try {
      await writeFileSynced(temporary, await this.lock.seal(randomBytes(DATA_KEY_BYTES)), SECRET_MODE);
      // Unlike a rename, a link never replaces a key that another process made meanwhile.
      await link(temporary, file).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'EEXIST') throw error;
      });
    } finally {
      await rm(temporary, { force: true });
    }
    await syncDirectory(this.raftPath);
  }
}

function isFormerNode(value: unknown): value is FormerNode {
  if (typeof value !== 'object' || value === null) return false;
  const { nodeId, clusterId } = value as Record<string, unknown>;
  return typeof nodeId === 'string' && typeof clusterId === 'string';
}
