import { type FileSystem, MEMBER_FILE } from '@skep/adapter-log-store';
import { AssertionError, type SeededRandom } from '@skep/base';
import {
  createLogStore,
  type Joined,
  type MemberDirectory,
  type RaftLoop,
  RaftNode,
  type RaftNodeOptions,
} from '@skep/manager/raft-node';
import { type Logger, type LogStore, LogStoreError } from '@skep/ports';
import type { MemoryLog, RaftId } from '@skep/raft';
import { FEATURE_LEVEL_SUPPORTED, FeatureLevelError } from '@skep/store';
import {
  type Findings,
  type ObservedCore,
  type RaftChecker,
  SimMachineClock,
  type SimNetwork,
  SimProcess,
  SimRandom,
  type SimScheduler,
  type StoreChecker,
  type Trace,
} from '@skep/testing/simulation';
import { SimDisk } from './sim-disk.ts';

const DATA_KEY = new Uint8Array(32).fill(7);
/** More than most entries come to, and more of them than are under way at once. */
const ENTRY_BYTES = 800;
const ENTRIES_UNCOMMITTED = 5;
const STATE_DIRECTORY = '/state';
const RAFT_DIRECTORY = '/state/raft';

/** Sizes small enough that a short run sees many segments and snapshots. */
export interface ManagerSizes {
  readonly segmentBytes: number;
  readonly preallocationBytes: number;
  readonly snapshotEntries: number;
  readonly tailEntries: number;
  /** Of the entries in one message; the driver's own is too large to ever part them here. */
  readonly appendBytes: number;
  /** Messages with entries on their way to one follower. */
  readonly inflightAppends: number;
}

/** What all managers of a run share. */
export interface SimWorld {
  readonly scheduler: SimScheduler;
  readonly random: SeededRandom;
  readonly network: SimNetwork;
  readonly trace: Trace;
  readonly findings: Findings;
  readonly raftChecker: RaftChecker;
  readonly storeChecker: StoreChecker;
  readonly sizes: ManagerSizes;
  /** Deliberate bugs, put around the parts from the outside. */
  readonly spoilFileSystem?: (fileSystem: FileSystem) => FileSystem;
  readonly spoilLogStore?: (logStore: LogStore) => LogStore;
}

/** What the checkers need of the driver's inside. */
interface DriverInside {
  readonly loop: RaftLoop;
}

interface LoopInside {
  readonly log: MemoryLog;
}

interface CoreInside {
  readonly raft: ObservedCore & { readonly config: object };
}

/** How a manager's process came to its end. */
export type ManagerEnd = 'stopped' | 'disk-failed' | 'damaged' | 'outdated' | 'crashed';

type Make = (options: RaftNodeOptions) => Promise<RaftNode>;

/**
 * One machine with a manager on it: the real driver, log store and store on a simulated disk, clock and network. It can
 * be started, stopped, killed, paused and cut off from power at any event; checkers look at it after each.
 */
export class SimManager {
  readonly nodeId: string;
  /** Where it is reached; another one after it has moved. */
  address: string;
  /** What its program supports. */
  featureLevel: number;
  readonly disk: SimDisk;
  readonly clock: SimMachineClock;
  node: RaftNode | undefined;
  process: SimProcess | undefined;
  /** Why the last process is gone; undefined while one runs. */
  end: ManagerEnd | undefined = 'stopped';
  /** The disk was given reason to fail, or to be damaged, since it was last empty. */
  hadDiskFault = false;
  hadFlip = false;
  private core: ObservedCore | undefined;
  private abort: AbortController | undefined;
  private readonly world: SimWorld;
  private begin: Make | undefined;

  constructor(world: SimWorld, nodeId: string, featureLevel: number) {
    this.world = world;
    this.nodeId = nodeId;
    this.address = `${nodeId}:2377`;
    this.featureLevel = featureLevel;
    this.clock = new SimMachineClock(world.scheduler);
    this.disk = new SimDisk(world.scheduler, world.random, {
      onPowerCut: () => {
        this.mark('power-failed-in-operation');
        this.powerCut('at an operation of the disk');
      },
      onSyncFailure: () => this.noteDiskFault('sync-failed'),
      onNameSyncFailure: () => this.noteDiskFault('name-sync-failed'),
      onFull: () => this.noteDiskFault('disk-full'),
      onFlip: () => {
        this.hadFlip = true;
        this.mark('flipped');
      },
    });
  }

  get isRunning(): boolean {
    return this.node !== undefined && this.process?.isAlive === true;
  }

  get raftId(): RaftId | undefined {
    return this.node?.raftId;
  }

  /** Begins the cluster. A start that is cut short is repeated by `startAgain`. */
  bootstrap(): void {
    this.begin = (options) => RaftNode.bootstrap(options);
    this.startAgain();
  }

  join(joined: Joined): void {
    this.begin = (options) => RaftNode.join(options, joined);
    this.startAgain();
  }

  /** Goes on as the member it is, or begins to be one. */
  startAgain(): void {
    if (this.process !== undefined) return;
    if (this.disk.has(`${RAFT_DIRECTORY}/${MEMBER_FILE}`)) this.start('open', (options) => RaftNode.open(options));
    else if (this.begin !== undefined) this.start('begin', this.begin);
  }

  /** Nothing of the member it was is left: it can only join anew. */
  wipe(): void {
    this.powerCut('to be wiped');
    this.begin = undefined;
    this.disk.wipe();
    this.hadDiskFault = false;
    this.hadFlip = false;
  }

  /** The machine gets another address and name. Its process ends, and is started again at the new one. */
  move(): void {
    const [, count = '0'] = /-at(\d+):/.exec(this.address) ?? [];
    this.mark('move');
    this.kill('to move');
    this.address = `${this.nodeId}-at${Number(count) + 1}:2377`;
  }

  /** Its program is replaced by the next one. */
  upgrade(featureLevel: number): void {
    if (this.featureLevel >= featureLevel) return;
    this.mark('upgrade');
    this.featureLevel = featureLevel;
    this.stop();
  }

  /** Its log and snapshots get another key. */
  rotateDataKey(): void {
    const { process, node } = this;
    if (process === undefined || node === undefined) return;
    this.world.scheduler.schedule(0, process, () => {
      node.rotateDataKey().then(
        () => this.mark('rotated'),
        () => {},
      );
    });
  }

  /** Asks it to stop as a supervisor would: it hands leadership over first. */
  stop(): void {
    const { process, abort } = this;
    this.mark('stop');
    if (process !== undefined && abort !== undefined) {
      this.world.scheduler.schedule(0, process, () => abort.abort());
    }
  }

  /** The process dies; the machine goes on. */
  kill(why: string): void {
    if (this.process === undefined) return;
    this.mark('kill', why);
    this.process.kill();
    this.ended('crashed');
  }

  /** The whole machine goes down. */
  powerCut(why: string): void {
    this.mark('power-cut', why);
    const { process } = this;
    this.ended('crashed');
    process?.kill();
    this.disk.powerCut();
  }

  pause(): void {
    this.mark('pause');
    this.process?.pause();
  }

  resume(): void {
    if (this.process?.isPaused !== true) return;
    this.mark('resume');
    this.world.scheduler.resume(this.process);
  }

  /** Looked at after each event of its process. */
  observe(): void {
    if (this.core !== undefined && this.isRunning) this.world.raftChecker.observe(this.core);
  }

  private start(how: string, make: Make): void {
    const { world } = this;
    this.end = undefined;
    const process = new SimProcess(this.nodeId);
    this.process = process;
    this.mark('start', how);
    world.scheduler.schedule(0, process, () => void this.run(process, make));
  }

  private async run(process: SimProcess, make: Make): Promise<void> {
    const abort = new AbortController();
    this.abort = abort;
    try {
      const node = await make(await this.options(process));
      if (!process.isAlive) return;
      this.node = node;
      this.watch(node);
      this.mark('running', node.raftId);
      await node.run(abort.signal);
      if (process.isAlive) this.leave(process, 'stopped');
    } catch (error) {
      if (process.isAlive) this.leave(process, this.judge(error));
    }
  }

  private leave(process: SimProcess, end: ManagerEnd): void {
    this.mark(`ended-${end}`);
    this.ended(end);
    process.kill();
  }

  private ended(end: ManagerEnd): void {
    this.end = end;
    this.node = undefined;
    this.core = undefined;
    this.process = undefined;
  }

  /** A manager may stop for a disk that fails, refuse one that is damaged, and give up as too old; for nothing else. */
  private judge(error: unknown): ManagerEnd {
    const { findings } = this.world;
    const text = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
    if (error instanceof AssertionError) {
      findings.report('product-assertion', `${this.nodeId} stopped itself: ${text}`);
      return 'crashed';
    }
    if (error instanceof FeatureLevelError && this.featureLevel < FEATURE_LEVEL_SUPPORTED) return 'outdated';
    const code = error instanceof LogStoreError ? error.code : undefined;
    const diskCode = error instanceof Error && 'code' in error ? error.code : undefined;
    const isDiskError = code === 'failed' || diskCode === 'EIO' || diskCode === 'ENOSPC';
    if (isDiskError && this.hadDiskFault) return 'disk-failed';
    if (code === 'corrupt' && this.hadFlip) return 'damaged';
    findings.report('unexpected-stop', `${this.nodeId} stopped without a reason that was given to it: ${text}`);
    return 'crashed';
  }

  private async options(process: SimProcess): Promise<RaftNodeOptions> {
    const { world } = this;
    const { sizes } = world;
    const mounted = this.disk.mountedBy(process);
    const fileSystem = world.spoilFileSystem?.(mounted) ?? mounted;
    const { segmentBytes, preallocationBytes } = sizes;
    const dataKey = DATA_KEY;
    const logStore = await createLogStore(RAFT_DIRECTORY, { dataKey, fileSystem, segmentBytes, preallocationBytes });
    return {
      stateDirectory: STATE_DIRECTORY,
      dataKey,
      self: { nodeId: this.nodeId, address: this.address },
      featureLevel: this.featureLevel,
      createTransport: (events, directory: MemberDirectory) => world.network.attach(process, events, directory),
      clock: this.clock.of(process),
      random: new SimRandom(world.random.nextUint32()),
      logger: this.logger(),
      fileSystem,
      logStore: world.spoilLogStore?.(logStore) ?? logStore,
      snapshotEntries: sizes.snapshotEntries,
      tailEntries: sizes.tailEntries,
      // Small enough that followers miss what they need, and that a log is full while its snapshot is being saved.
      catchUpBytes: sizes.tailEntries * ENTRY_BYTES,
      logBytes: (2 * sizes.tailEntries + sizes.snapshotEntries + ENTRIES_UNCOMMITTED) * ENTRY_BYTES,
    };
  }

  /** Puts the checkers beside the driver's parts. Private parts, at run time: the program needs no doors for tests. */
  private watch(node: RaftNode): void {
    const { raftChecker, storeChecker } = this.world;
    const { loop } = node as unknown as DriverInside;
    const { log } = loop as unknown as LoopInside;
    const { state } = loop;
    const core = (loop.raw as unknown as CoreInside).raft;
    this.core = core;
    const { appendBytes, inflightAppends } = this.world.sizes;
    Object.assign(core.config, { maxEntriesBytesPerAppend: appendBytes, maxInflightAppends: inflightAppends });
    const termBefore = (index: number) => log.term(index - 1);
    const held = log.entries(log.firstIndex(), log.lastIndex() + 1, Number.POSITIVE_INFINITY);
    raftChecker.started(core, held, termBefore);
    storeChecker.started(this.nodeId, node.view, state.index);
    node.subscribe((commit) => storeChecker.told(this.nodeId, commit));

    // Not by assignment: V8 takes a function that is assigned to a property for one that lives long, and its whole run
    // would be copied by the collector until the next full collection.
    const append = log.append.bind(log);
    Object.assign<MemoryLog, Partial<MemoryLog>>(log, {
      append: (entries) => {
        append(entries);
        raftChecker.written(core.id, entries, termBefore);
      },
    });
    const apply = state.apply.bind(state);
    const replace = state.replace.bind(state);
    Object.assign<typeof state, Partial<typeof state>>(state, {
      apply: (entry, applyConfChange) => {
        const result = apply(entry, applyConfChange);
        raftChecker.applied(core.id, entry, core.term);
        const commit = result?.kind === 'applied' ? result.commit : undefined;
        storeChecker.applied(this.nodeId, entry.index, outcomeText(result), commit);
        this.world.trace.note(this.world.scheduler.nowMs, this.nodeId, 'apply', entry.index, entry.term);
        return result;
      },
      replace: (meta, content) => {
        replace(meta, content);
        this.mark('restored', `${meta.index}`);
        raftChecker.restored(core.id, meta.index, meta.term);
        storeChecker.restored(this.nodeId, node.view, meta.index);
      },
    });
  }

  private logger(): Logger {
    const note = (event: string): void => this.world.trace.note(this.world.scheduler.nowMs, this.nodeId, event);
    const logger: Logger = {
      debug: note,
      info: (event, fields) => this.mark(event, event === 'leadership' ? JSON.stringify(fields) : ''),
      warn: (event, fields) => this.mark(event, JSON.stringify(fields?.['repair'] ?? '')),
      error: (event) => this.mark(event),
      child: () => logger,
    };
    return logger;
  }

  private noteDiskFault(what: string): void {
    this.hadDiskFault = true;
    this.mark(what);
  }

  private mark(what: string, detail = ''): void {
    this.world.trace.mark(this.world.scheduler.nowMs, this.nodeId, what, detail);
  }
}

function outcomeText(result: { readonly kind: string } | undefined): string {
  if (result === undefined) return 'nothing';
  return result.kind === 'applied' ? 'applied' : JSON.stringify(result);
}
