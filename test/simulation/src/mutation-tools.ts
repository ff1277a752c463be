import type { FileSystem, OpenFile } from '@skep/adapter-log-store';
import type { LogStore } from '@skep/ports';
import { type Entry, type LogIndex, MemoryLog, type RaftId, type RaftRole, RawNode, type Term } from '@skep/raft';
import type { CheckerName, Finding } from '@skep/testing/simulation';
import type { Scenario } from './control-plane/scenarios.ts';
import type { Profile } from './profile.ts';

/** A deliberate bug, put into the program from the outside while a seed runs. */
export interface Mutation {
  readonly name: string;
  readonly foundBy: {
    readonly checker: Exclude<CheckerName, 'harness'>;
    /** A seed that shows the bug. If a change of the product shifts what it does, `--mutations` finds another. */
    readonly seed: number;
    /** What the finding must say, for a checker that also reports unrelated failures. */
    readonly text?: RegExp;
  };
  /**
   * What of a seed's profile is fixed: some bugs show only in a rare order of events, which a storm makes less rare.
   */
  readonly profile?: Partial<Profile>;
  /** The same for the control plane: the scenario of every seed. */
  readonly scenario?: Scenario;
  /** Changes classes of the program; returns the way back. */
  readonly install?: () => () => void;
  readonly spoilFileSystem?: (fileSystem: FileSystem) => FileSystem;
  readonly spoilLogStore?: (logStore: LogStore) => LogStore;
}

/** Whether a finding is the one that the bug must cause. */
export function isFindingOf({ foundBy }: Mutation, { checker, text }: Finding): boolean {
  return checker === foundBy.checker && (foundBy.text?.test(text) ?? true);
}

/** The parts of the core that bugs are put into. */
export interface Core {
  readonly id: RaftId;
  readonly role: RaftRole;
  readonly term: Term;
  vote: RaftId;
  leader: RaftId;
  readonly confState: { readonly voters: readonly RaftId[] };
  readonly progress: ReadonlyMap<RaftId, { readonly match: LogIndex }>;
  readonly readStates: { readonly readContext: string; readonly index: LogIndex }[];
  readonly log: CoreLog;
}

export interface CoreLog {
  readonly members: Members;
  readonly commit: LogIndex;
  lastIndex(): LogIndex;
  term(index: LogIndex): Term | undefined;
  commitTo(index: LogIndex): boolean;
  isUpToDate(lastIndex: LogIndex, lastTerm: Term): boolean;
  maybeAppend(prevIndex: LogIndex, prevTerm: Term, entries: readonly Entry[]): LogIndex | undefined;
}

/** Puts another method in the place of one; returns the way back. */
export function replaceMethod<T extends object, K extends keyof T>(
  owner: T,
  name: K,
  make: (original: T[K]) => T[K],
): () => void {
  const original = owner[name];
  owner[name] = make(original);
  return () => {
    owner[name] = original;
  };
}

export function coreOf(raw: RawNode): Core {
  return (raw as unknown as { readonly raft: Core }).raft;
}

/** The core's classes are not exported: they are found through instances. */
export function membersClass(): Members {
  return Object.getPrototypeOf(aLog().members) as Members;
}

export function logClass(): CoreLog {
  return Object.getPrototypeOf(aLog()) as CoreLog;
}

function aLog(): CoreLog {
  return coreOf(aNode()).log;
}

function aNode(): RawNode {
  const config = {
    id: 'a',
    electionTimeoutTicks: 10,
    heartbeatTicks: 1,
    maxEntriesBytesPerAppend: 1,
    maxInflightAppends: 1,
    maxUncommittedBytes: 1,
    preVote: true,
    checkQuorum: true,
    random: { nextInt: (low: number) => low },
  };
  return new RawNode(config, new MemoryLog(), 0);
}

/** A file system whose open files are changed. */
export function withFiles(fileSystem: FileSystem, change: (file: OpenFile, path: string) => OpenFile): FileSystem {
  return {
    ...fileSystem,
    create: async (path) => change(await fileSystem.create(path), path),
    openForWrite: async (path) => change(await fileSystem.openForWrite(path), path),
  };
}

/** A log store with some methods replaced. Its own are on its class. */
export function withLogStore(logStore: LogStore, change: Partial<LogStore>): LogStore {
  return {
    recover: () => logStore.recover(),
    append: (write) => logStore.append(write),
    saveSnapshot: (meta, data) => logStore.saveSnapshot(meta, data),
    openSnapshot: () => logStore.openSnapshot(),
    stageSnapshot: (meta, data) => logStore.stageSnapshot(meta, data),
    installSnapshot: (staged, hardState) => logStore.installSnapshot(staged, hardState),
    rotateDataKey: (dataKey) => logStore.rotateDataKey(dataKey),
    filesOfEarlierKeys: () => logStore.filesOfEarlierKeys(),
    compact: (index) => logStore.compact(index),
    close: () => logStore.close(),
    ...change,
  };
}

/** The members as a log tells them; not exported either. */
export interface Members {
  truncateFrom(index: LogIndex): void;
}
