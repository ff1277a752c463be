import { AppliedState, Proposals, ReadBarriers } from '@skep/manager/raft-node';
import { type LogIndex, type Message, RawNode, type Ready } from '@skep/raft';
import { type CommitEvent, Store, type Transaction } from '@skep/store';
import {
  type CoreLog,
  coreOf,
  logClass,
  membersClass,
  type Mutation,
  replaceMethod,
  withFiles,
  withLogStore,
} from './mutation-tools.ts';
import { DEPOSED_UNAWARES, FAILING_SYNCS, LOST_ELECTIONS, RESTLESS, RIVALS } from './storms.ts';

interface StoreIndex {
  index: number;
}

interface Checker {
  checkPreconditions(preconditions: unknown): unknown;
}

interface Publisher {
  publish(commit: CommitEvent): void;
}

interface WaitingProposals {
  readonly waiting: ReadonlyMap<
    LogIndex,
    { readonly entry: { readonly kind: string }; readonly settle: { resolve(result: unknown): void } }
  >;
  readonly errors: { outcomeUnknown(why: string): Error; notLeader(): Error };
}

const ELECTION: readonly Mutation[] = [
  {
    name: 'votes twice in a term',
    foundBy: { checker: 'single-vote', seed: 2 },
    profile: RIVALS,
    install: () =>
      replaceMethod(RawNode.prototype, 'step', (step) => {
        return function spoiled(this: RawNode, message: Message): void {
          const core = coreOf(this);
          if (message.kind === 'vote' && message.term === core.term && core.role !== 'leader') {
            core.vote = '';
            core.leader = '';
          }
          step.call(this, message);
        };
      }),
  },
  {
    name: 'forgets its vote on disk',
    foundBy: { checker: 'single-vote', seed: 1 },
    profile: RIVALS,
    spoilLogStore: (logStore) =>
      withLogStore(logStore, {
        append: ({ hardState, ...write }) =>
          logStore.append({ ...write, ...(hardState && { hardState: { ...hardState, vote: '' } }) }),
      }),
  },
  {
    name: 'forgets its term at a restart',
    foundBy: { checker: 'durability', seed: 2 },
    spoilLogStore: (logStore) =>
      withLogStore(logStore, {
        recover: async () => {
          const found = await logStore.recover();
          return { ...found, hardState: { ...found.hardState, term: 0, vote: '' } };
        },
      }),
  },
  {
    name: 'votes for a shorter log',
    foundBy: { checker: 'leader-completeness', seed: 3 },
    install: () => replaceMethod(logClass(), 'isUpToDate', () => () => true),
  },
];

const MEMBERS: readonly Mutation[] = [
  {
    name: 'keeps a change of members that a new leader has replaced',
    foundBy: { checker: 'product-assertion', seed: 6, text: /is not the change in the log/ },
    profile: RESTLESS,
    install: () => replaceMethod(membersClass(), 'truncateFrom', () => () => {}),
  },
];

const REPLICATION: readonly Mutation[] = [
  {
    name: 'commits an entry of an old term by counting',
    foundBy: { checker: 'leader-completeness', seed: 23 },
    profile: LOST_ELECTIONS,
    install: () =>
      replaceMethod(RawNode.prototype, 'step', (step) => {
        return function spoiled(this: RawNode, message: Message): void {
          step.call(this, message);
          const core = coreOf(this);
          if (core.role !== 'leader' || message.kind !== 'append-response') return;
          const { voters } = core.confState;
          const held = voters.map((voter) => core.progress.get(voter)?.match ?? 0).sort((a, b) => b - a);
          core.log.commitTo(held[Math.floor(voters.length / 2)] ?? 0);
        };
      }),
  },
  {
    name: 'appends without matching the entry before',
    foundBy: { checker: 'log-matching', seed: 1 },
    profile: LOST_ELECTIONS,
    install: () =>
      replaceMethod(logClass(), 'maybeAppend', (maybeAppend) => {
        return function spoiled(this: CoreLog, prevIndex, prevTerm, entries) {
          return maybeAppend.call(this, prevIndex, this.term(prevIndex) ?? prevTerm, entries);
        };
      }),
  },
  {
    name: 'goes on before its log store is done',
    foundBy: { checker: 'durability', seed: 2 },
    spoilLogStore: (logStore) =>
      withLogStore(logStore, {
        append: async (write) => {
          logStore.append(write).catch(() => {});
        },
      }),
  },
  {
    name: 'sends promises before they are on disk',
    foundBy: { checker: 'durability', seed: 3 },
    install: () =>
      replaceMethod(RawNode.prototype, 'ready', (ready) => {
        return function spoiled(this: RawNode): Ready {
          const made = ready.call(this);
          return { ...made, messages: [...made.messages, ...made.messagesAfterDurable], messagesAfterDurable: [] };
        };
      }),
  },
];

const DISK: readonly Mutation[] = [
  {
    name: 'skips fsync',
    foundBy: { checker: 'unexpected-stop', seed: 19, text: /LogStoreError: .*\.segment/ },
    spoilFileSystem: (fileSystem) =>
      withFiles(fileSystem, (file, path) => (path.includes('/log/') ? { ...file, syncData: async () => {} } : file)),
  },
  {
    name: 'repeats an fsync that failed',
    foundBy: { checker: 'unexpected-stop', seed: 1, text: /\.segment is damaged/ },
    profile: FAILING_SYNCS,
    spoilFileSystem: (fileSystem) =>
      withFiles(fileSystem, (file) => ({
        ...file,
        syncData: async () => {
          for (let tries = 0; tries < 20; tries++) {
            try {
              return await file.syncData();
            } catch {}
          }
        },
      })),
  },
  {
    name: 'ignores a torn tail',
    foundBy: { checker: 'unexpected-stop', seed: 13, text: /\.segment is damaged/ },
    spoilFileSystem: (fileSystem) => ({
      ...fileSystem,
      openForWrite: async (path) => ({ ...(await fileSystem.openForWrite(path)), truncate: async () => {} }),
    }),
  },
  {
    name: 'trusts pages that a failed sync left behind',
    foundBy: { checker: 'unexpected-stop', seed: 1, text: /\.segment is damaged/ },
    profile: FAILING_SYNCS,
    spoilFileSystem: (fileSystem) => ({
      ...fileSystem,
      openForWrite: async (path) => ({ ...(await fileSystem.openForWrite(path)), write: async () => {} }),
    }),
  },
];

const SNAPSHOTS: readonly Mutation[] = [
  {
    name: "forgets a snapshot's members",
    foundBy: { checker: 'state-machine-safety', seed: 1 },
    install: () =>
      replaceMethod(AppliedState.prototype, 'capture', (capture) => {
        return function spoiled(this: AppliedState) {
          const { meta, state } = capture.call(this);
          const confState = { voters: meta.confState.voters.slice(0, 1), learners: [] };
          return { meta: { ...meta, confState }, state };
        };
      }),
  },
  {
    name: 'names a snapshot one entry too late',
    foundBy: { checker: 'state-machine-safety', seed: 1 },
    spoilLogStore: (logStore) =>
      withLogStore(logStore, {
        saveSnapshot: (meta, data) => logStore.saveSnapshot({ ...meta, index: meta.index + 1 }, data),
      }),
  },
  {
    name: 'keeps its old objects when it installs a snapshot',
    foundBy: { checker: 'state-machine-safety', seed: 1 },
    install: () =>
      replaceMethod(Store.prototype, 'become', () => {
        return function spoiled(this: Store, other: Store): void {
          (this as unknown as StoreIndex).index = other.versionIndex;
        };
      }),
  },
];

interface Remembering {
  history: unknown;
}

const APPLYING: readonly Mutation[] = [
  {
    name: 'applies an entry twice',
    foundBy: { checker: 'watch-completeness', seed: 2 },
    install: () =>
      replaceMethod(AppliedState.prototype, 'apply', (apply) => {
        return function spoiled(this: AppliedState, entry, applyConfChange) {
          const result = apply.call(this, entry, applyConfChange);
          if (entry.kind !== 'normal' || entry.index % 10 !== 0) return result;
          (this.store as unknown as StoreIndex).index = entry.index - 1;
          return apply.call(this, entry, applyConfChange);
        };
      }),
  },
  {
    name: 'skips preconditions',
    foundBy: { checker: 'linearizability', seed: 1 },
    install: () => replaceMethod(Store.prototype as unknown as Checker, 'checkPreconditions', () => () => undefined),
  },
  {
    name: 'applies with a time of its own',
    foundBy: { checker: 'state-machine-safety', seed: 1 },
    install: () =>
      replaceMethod(Store.prototype, 'apply', (apply) => {
        return function spoiled(this: Store, index: number, transaction: Transaction) {
          return apply.call(this, index, { ...transaction, atMs: transaction.atMs + Math.floor(Math.random() * 2) });
        };
      }),
  },
  {
    name: 'keeps its own newest changes when it installs a snapshot',
    foundBy: { checker: 'watch-completeness', seed: 1 },
    install: () =>
      replaceMethod(Store.prototype, 'become', (become) => {
        return function spoiled(this: Store, other: Store): void {
          const { history } = this as unknown as Remembering;
          become.call(this, other);
          (this as unknown as Remembering).history = history;
        };
      }),
  },
  {
    name: 'leaves out a commit event',
    foundBy: { checker: 'watch-completeness', seed: 1 },
    install: () =>
      replaceMethod(AppliedState.prototype as unknown as Publisher, 'publish', (publish) => {
        return function spoiled(this: Publisher, commit: CommitEvent): void {
          if (commit.versionIndex % 10 !== 0) publish.call(this, commit);
        };
      }),
  },
];

const ANSWERS: readonly Mutation[] = [
  {
    name: 'acknowledges before the commit',
    foundBy: { checker: 'durability', seed: 1 },
    install: () =>
      replaceMethod(Proposals.prototype, 'submit', (submit) => {
        return function spoiled(this: Proposals, raw, nowMs): void {
          submit.call(this, raw, nowMs);
          for (const [versionIndex, { entry, settle }] of (this as unknown as WaitingProposals).waiting) {
            if (entry.kind === 'transaction') settle.resolve({ kind: 'applied', commit: { versionIndex, events: [] } });
          }
        };
      }),
  },
  {
    name: 'calls an unknown outcome a failure',
    foundBy: { checker: 'linearizability', seed: 4 },
    install: () =>
      replaceMethod(Proposals.prototype, 'keepOnly', (keepOnly) => {
        return function spoiled(this: Proposals, term): void {
          const { errors } = this as unknown as WaitingProposals;
          errors.outcomeUnknown = () => errors.notLeader();
          keepOnly.call(this, term);
        };
      }),
  },
  {
    name: 'serves a read without asking the others',
    foundBy: { checker: 'linearizability', seed: 24 },
    profile: DEPOSED_UNAWARES,
    install: () =>
      replaceMethod(RawNode.prototype, 'readIndex', (readIndex) => {
        return function spoiled(this: RawNode, readContext: string) {
          const core = coreOf(this);
          if (core.role !== 'leader') return readIndex.call(this, readContext);
          core.readStates.push({ readContext, index: core.log.commit });
          return 'accepted';
        };
      }),
  },
  {
    name: 'serves a read before it has applied that far',
    foundBy: { checker: 'linearizability', seed: 4 },
    install: () =>
      replaceMethod(ReadBarriers.prototype, 'applied', (applied) => {
        return function spoiled(this: ReadBarriers): void {
          applied.call(this, Number.POSITIVE_INFINITY);
        };
      }),
  },
];

/** Each of them must be found by its checker within a bounded number of seeds. */
export const MUTATIONS: readonly Mutation[] = [
  ...ELECTION,
  ...MEMBERS,
  ...REPLICATION,
  ...DISK,
  ...SNAPSHOTS,
  ...APPLYING,
  ...ANSWERS,
];
