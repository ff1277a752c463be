import {
  computeAssignments,
  computeDirectives,
  computeNodeFiles,
  credentialsMessages,
  diffAssignments,
  diffRetainedAssignments,
  isEmptyDifference,
  type NetworkDifferences,
  type NetworkSelection,
  NO_CREDENTIALS,
  nodeFilesMessages,
  type ProxyProgress,
  sameDirectives,
  isSameSelection,
  toNetworkState,
  type UnversionedNetworkChange,
} from '@skep/assignments';
import { mustExist } from '@skep/base';
import type {
  HeldAssignments,
  NodeDirectives,
  NodeQuestion,
  ProxyAcknowledgement,
  SessionResponse,
  Task,
} from '@skep/contracts';
import type { Random } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { DirtyKeys } from '../../state/reconcile/dirty-keys.ts';
import { type AssignmentMessage, changeMessages, setMessages, withoutKnownSpecs } from './assignment-messages.ts';
import { AppliedGeneration } from './applied-generation.ts';
import { nextHeartbeatMs, patienceMs } from './heartbeat-period.ts';
import { NodeReports } from './node-reports.ts';

/** The kinds of message that can be pending for a node. */
export type SessionTopic = 'assignments' | 'directives' | 'network' | 'heartbeat' | 'managers' | 'questions';

/** The version of the assignments and network state that a worker registers with. A session counts up from it. */
const INITIAL_VERSION = 0;

export interface NodeSessionOptions {
  readonly sessionId: string;
  readonly nodeId: string;
  readonly view: StoreView;
  /** The node's part of the shared model. `isFirst`: the node has received none yet. */
  readonly networkSelection: (nodeId: string, isFirst: boolean) => VersionedSelection;
  /** Makes the session send its assignments in the next round. */
  readonly sendAssignmentsSoon: () => void;
  /** The generation of the shared model. A session that is not marked for a network update is unaffected by it. */
  readonly networkGeneration: () => number;
  /** The assignments that the node reports from an earlier session. */
  readonly retainedAssignments: HeldAssignments | undefined;
  /** Secrets and configs whose contents the node has. */
  readonly retainedFileIds: readonly string[];
  /** The change from the node's cached network state to `selection`. Undefined if it needs the full state. */
  readonly networkChangeFromCache: (selection: NetworkSelection) => UnversionedNetworkChange | undefined;
  /** The IDs of the tasks whose stop order must not be sent to the node yet. */
  readonly withheldStops: () => ReadonlySet<string>;
  /** How often the node should report the usage of its tasks. */
  readonly usagePeriodMs: () => number;
  /** Called when the node has applied a newer generation of the network model. */
  readonly onApplied: () => void;
  readonly networkDifferences: NetworkDifferences;
  readonly random: Random;
  readonly managerAddresses: () => readonly string[];
}

/** A node's part of the network model, with its version. */
export interface VersionedSelection {
  readonly selection: NetworkSelection;
  /** The generation of the exposures that the selection reflects. */
  readonly generation: number;
  /** The store version that the selection reflects. */
  readonly asOfIndex: number;
}

/**
 * One registration of a node: what it has been sent, and what it must be sent next. There is no queue. Topics are
 * marked dirty, and each message is built from the store when the stream can take it. A slow node therefore gets fewer,
 * larger changes, and its backlog is bounded.
 */
export class NodeSession {
  readonly sessionId: string;
  readonly nodeId: string;
  /** The node's reports that are not written to the store yet. */
  readonly reports = new NodeReports();
  /** As of the proxy's last acknowledgement. */
  hasUnsavedMaintenance = false;
  private readonly options: NodeSessionOptions;
  private readonly topics = new DirtyKeys();
  /** The topics to send in the next round. */
  private readonly nextRound = new Set<SessionTopic>();
  private readonly ended = new AbortController();
  private sent: { readonly tasks: readonly Task[]; readonly results: number } | undefined;
  private sentDirectives: NodeDirectives | undefined;
  private heldFileIds: ReadonlySet<string>;
  private sentNetwork: { readonly selection: NetworkSelection; readonly version: number } | undefined;
  /** The store version that the network state sent to the node reflects. */
  private networksAsOfIndex = 0;
  /** Whether the node's part of the model may have changed since it was last checked. */
  private isNetworkDue = true;
  private readonly applied = new AppliedGeneration();
  private readonly appliedByProxy = new AppliedGeneration();
  /** What the proxy has applied, by store version, which also rises when only a task's ports change. */
  private readonly indexOfProxy = new AppliedGeneration();
  private drainingTaskIds: ReadonlySet<string> = new Set();
  private readonly questions: NodeQuestion[] = [];
  private heartbeatsOwed = 0;
  /** Assumed true until the node's assignments have been computed. */
  private hasFencedTasks = true;

  constructor(options: NodeSessionOptions) {
    this.options = options;
    this.sessionId = options.sessionId;
    this.nodeId = options.nodeId;
    this.heldFileIds = new Set(options.retainedFileIds);
    this.topics.mark('network');
    this.topics.mark('assignments');
  }

  /** Aborts when the session is over: replaced, expired, or the manager no longer leads. */
  get signal(): AbortSignal {
    return this.ended.signal;
  }

  /** The newest generation of the network model that the node is known to have applied; -1 for none. */
  get appliedGeneration(): number {
    return this.generationOf(this.applied);
  }

  /** What the node's proxy has acknowledged. Meaningful only for a proxy node. */
  get proxyProgress(): ProxyProgress {
    const { nodeId, drainingTaskIds } = this;
    return { nodeId, generation: this.generationOf(this.appliedByProxy), drainingTaskIds };
  }

  /** The store version whose routes the node's proxy follows; -1 for none. `modelIndex` is that of the model. */
  proxyIndex(modelIndex: number): number {
    return this.isNetworkDue || !this.indexOfProxy.isCurrent ? this.indexOfProxy.generation : modelIndex;
  }

  /** Whether the node has applied everything that the network model has for it. */
  get isNetworkApplied(): boolean {
    return !this.isNetworkDue && this.applied.isCurrent;
  }

  /** Records that the node has applied this version of its network state. */
  acknowledgeNetwork(version: number): void {
    this.applied.noteAcknowledged(version);
    this.options.onApplied();
  }

  acknowledgeProxy({ version, drainingTaskIds, maintenanceUnsaved = false }: ProxyAcknowledgement): void {
    this.hasUnsavedMaintenance = maintenanceUnsaved;
    this.appliedByProxy.noteAcknowledged(version);
    this.indexOfProxy.noteAcknowledged(version);
    this.drainingTaskIds = new Set(drainingTaskIds);
    this.options.onApplied();
  }

  /** Queues a request, which is sent as soon as the stream can take it. */
  ask(question: NodeQuestion): void {
    this.questions.push(question);
    this.mark('questions');
  }

  /** The time until the node's next heartbeat, with jitter. */
  nextHeartbeatMs(): number {
    return nextHeartbeatMs(this.options.view, this.options.random, this.hasFencedTasks);
  }

  /** Every heartbeat gets its own reply, in order, so that the node can tell which one the leader last received. */
  answerHeartbeat(): void {
    this.heartbeatsOwed += 1;
    this.mark('heartbeat');
  }

  mark(topic: SessionTopic): void {
    this.topics.mark(topic);
  }

  /** Defers the topic to the next round. */
  noteDue(topic: SessionTopic): void {
    // Until the update is sent, the node does not count as having the newest generation.
    if (topic === 'network') this.isNetworkDue = true;
    this.nextRound.add(topic);
  }

  /** Sends what is pending; called once per round. */
  sendDue(): void {
    for (const topic of this.nextRound) this.mark(topic);
    this.nextRound.clear();
  }

  end(): void {
    this.ended.abort();
  }

  /** Writes what is due until the session ends. `write` resolves when the stream can take more. */
  async run(write: (response: SessionResponse) => Promise<void>): Promise<void> {
    while (!this.signal.aborted) {
      await this.topics.wait(undefined, this.signal);
      if (this.signal.aborted) return;
      const due = this.topics.take();
      const isUpToDate = this.sent !== undefined && !due.has('assignments') && !this.nextRound.has('assignments');
      const asOf = isUpToDate ? { asOfIndex: this.options.view.versionIndex } : {};
      for (; this.heartbeatsOwed > 0; this.heartbeatsOwed -= 1) {
        await write({
          kind: 'heartbeat-acknowledgement',
          heartbeatPeriodMs: this.nextHeartbeatMs(),
          patienceMs: patienceMs(this.options.view, this.hasFencedTasks),
          ...asOf,
        });
      }
      if (due.has('managers')) {
        await write({ kind: 'managers-changed', managerAddresses: this.options.managerAddresses() });
      }
      if (due.has('questions')) {
        for (const question of this.questions.splice(0)) await write({ kind: 'node-question', ...question });
      }
      // Send networks first, because a task can start only on a node that knows its networks.
      if (due.has('network') || due.has('assignments')) await this.writeNetwork(write);
      // Directives and files also precede the tasks that need them.
      if (due.has('directives') || due.has('assignments')) await this.writeDirectives(write);
      if (due.has('assignments')) {
        await this.writeFiles(write);
        await this.writeAssignments(write);
      }
    }
  }

  private generationOf(applied: AppliedGeneration): number {
    return this.isNetworkDue || !applied.isCurrent ? applied.generation : this.options.networkGeneration();
  }

  private async writeNetwork(write: (response: SessionResponse) => Promise<void>): Promise<void> {
    const isFirst = this.sentNetwork === undefined;
    const { selection, generation, asOfIndex } = this.options.networkSelection(this.nodeId, isFirst);
    this.isNetworkDue = false;
    this.networksAsOfIndex = asOfIndex;
    if (this.sentNetwork !== undefined && isSameSelection(this.sentNetwork.selection, selection)) {
      // Keep the newer lists, because the next check compares them by identity.
      this.sentNetwork = { selection, version: this.sentNetwork.version };
      this.applied.noteUnchanged(generation);
      this.appliedByProxy.noteUnchanged(generation);
      this.indexOfProxy.noteUnchanged(asOfIndex);
      this.options.onApplied();
      return;
    }
    const previous = this.sentNetwork;
    const version = (previous?.version ?? 0) + 1;
    this.sentNetwork = { selection, version };
    this.applied.noteSent(version, generation);
    this.appliedByProxy.noteSent(version, generation);
    this.indexOfProxy.noteSent(version, asOfIndex);
    const sentCredentials = previous?.selection.credentials ?? NO_CREDENTIALS;
    for (const message of credentialsMessages(sentCredentials, selection.credentials ?? NO_CREDENTIALS)) {
      await write({ kind: 'proxy-credentials-change', ...message });
    }
    const change =
      previous === undefined
        ? this.options.networkChangeFromCache(selection)
        : this.options.networkDifferences.between(previous.selection, selection);
    if (change === undefined) await write({ kind: 'network-state', ...toNetworkState(selection), version });
    else await write({ kind: 'network-change', ...change, appliesTo: previous?.version ?? INITIAL_VERSION, version });
  }

  private async writeDirectives(write: (response: SessionResponse) => Promise<void>): Promise<void> {
    const directives = {
      ...computeDirectives(this.options.view, this.nodeId),
      usagePeriodMs: this.options.usagePeriodMs(),
    };
    if (this.sentDirectives !== undefined && sameDirectives(this.sentDirectives, directives)) return;
    this.sentDirectives = directives;
    await write({ kind: 'node-directives', ...directives });
  }

  private async writeFiles(write: (response: SessionResponse) => Promise<void>): Promise<void> {
    const wanted = computeNodeFiles(this.options.view, this.nodeId);
    const messages = nodeFilesMessages(this.heldFileIds, wanted);
    this.heldFileIds = new Set(wanted.map(({ id }) => id));
    for (const message of messages) await write({ kind: 'node-files', ...message });
  }

  private async writeAssignments(write: (response: SessionResponse) => Promise<void>): Promise<void> {
    const { view, retainedAssignments: held } = this.options;
    const all = computeAssignments(view, this.nodeId, this.options.withheldStops());
    this.hasFencedTasks = all.some(({ spec }) => spec.fenceAfterMs !== undefined);
    const previous = this.sent;
    let messages: readonly AssignmentMessage[];
    let tasks = all;
    // Tasks that the worker holds before and after these messages.
    let kept: readonly Task[] = [];
    if (previous !== undefined) {
      tasks = this.withKnownNetworks(previous.tasks, all);
      const asOfIndex = tasks.length < all.length ? this.networksAsOfIndex : view.versionIndex;
      const difference = diffAssignments(previous.tasks, tasks);
      if (isEmptyDifference(difference)) return;
      messages = changeMessages(difference, previous.results, asOfIndex);
      const removed = new Set(difference.removedTaskIds);
      kept = previous.tasks.filter(({ id }) => !removed.has(id));
    } else if (held !== undefined) {
      messages = changeMessages(diffRetainedAssignments(held, all), INITIAL_VERSION, view.versionIndex);
    } else {
      messages = setMessages({ tasks: all, resultsIn: INITIAL_VERSION + 1, asOfIndex: view.versionIndex });
    }
    this.sent = { tasks, results: mustExist(messages.at(-1), 'the last message').resultsIn };
    for (const message of messages) await write(withoutKnownSpecs(message, kept));
  }

  /** Defers new tasks that are newer than the node's network state, because it may not know their networks yet. */
  private withKnownNetworks(previous: readonly Task[], next: readonly Task[]): readonly Task[] {
    const isOld = ({ meta }: Task): boolean => meta.versionIndex <= this.networksAsOfIndex;
    if (next.every(isOld)) return next;
    const known = new Set(previous.map(({ id }) => id));
    const sendable = next.filter((task) => known.has(task.id) || isOld(task));
    if (sendable.length < next.length) this.options.sendAssignmentsSoon();
    return sendable;
  }
}
