import { affectsAssignments } from '@skep/assignments';
import { mustExist } from '@skep/base';
import type {
  NodeAnswer,
  NodeInquiry,
  Register,
  SessionRequest,
  SessionResponse,
  VolumeAttachment,
  TrafficReport,
} from '@skep/contracts';
import { deepEqual, resolveDependencies } from '@skep/objects';
import { type CallContext, type Random, RpcError, type Runnable } from '@skep/ports';
import type { Change, ChangeEvent, CommitEvent, EventOf, StoreView } from '@skep/store';
import { removalError } from '../../cluster/recovery/removed-nodes.ts';
import type { UsageBoard } from '../autoscaling/usage-board.ts';
import { DirtyKeys } from '../../state/reconcile/dirty-keys.ts';
import { timeSliced } from '../../state/reconcile/time-slice.ts';
import { PROPOSAL_DEADLINE_MS, proposeOrReport } from '../../state/reconcile/propose-changes.ts';
import { NodeRefusals } from '../../state/node-refusals.ts';
import type { LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { Admission } from '../../state/admission.ts';
import { ExposureTracker } from './exposure-tracker.ts';
import { computeLiveness, computeTakeover } from './node-liveness.ts';
import { graceStartMs } from './heartbeat-period.ts';
import { NetworkUpdates } from './network-updates.ts';
import { NodeRequests } from './node-requests.ts';
import { NodeSession, type SessionTopic } from './node-session.ts';
import { type ProxyIndexes, ProxyTracker } from './proxy-tracker.ts';
import { registrationOf, reportOf } from './registration.ts';
import { RegistrationPace } from './registration-pace.ts';
import { StatusCollector } from './status-collector.ts';
import { WaitingNodes } from './waiting-nodes.ts';

/** The limit on a node's standalone containers in cluster networks. It is more than an engine can sensibly run. */
const CONTAINER_ATTACHMENTS_MAX = 1_000;
/** The most usage samples in one report; the contract's limit. */
const USAGES_MAX = 1_000;
/** The most task statuses in one batch; the contract's limit. */
const TASK_STATUSES_MAX = 10_000;
/** The most draining tasks in a proxy's acknowledgement; the contract's limit. */
const DRAINING_TASKS_MAX = 10_000;
/** The most tasks that a worker may report as retained; the contract's limit. */
const RETAINED_TASKS_MAX = 10_000;
/** The most secrets and configs that a worker may report as retained; the contract's limit. */
const RETAINED_FILES_MAX = 10_000;
/** The most networks that a worker may report as retained; the contract's limit. */
const RETAINED_NETWORKS_MAX = 10_000;

/** A worker that sends more than the contract allows loses its session. */
function checkLimit(what: string, count: number, max: number): void {
  if (count > max) throw new RpcError('invalid-argument', `The message has ${count} ${what}; the limit is ${max}.`);
}

/** The interval between liveness checks. It is negligible compared with the grace period. */
const LIVENESS_PERIOD_MS = 200;
/** The longest interval, while all nodes are heard from. It bounds the error in the measure of a stall. */
const CALM_PERIOD_MS_MAX = 1_000;
/**
 * The limit on concurrent proposals for registrations and node reports. When a thousand nodes connect at once, this
 * keeps the Raft log busy without starving other writers.
 */
const NODE_CHANGES_IN_FLIGHT_MAX = 32;
/** A pause of this process counts as a stall from this length, which garbage collection does not explain. */
const STALL_MS = 300;
/** How often a node update is attempted when it conflicts with other writes to the node. */
const UPDATE_ATTEMPTS_MAX = 5;

export interface DispatcherDependencies extends LoopDependencies {
  readonly random: Random;
  /** The TCP ports in this manager's settings. */
  readonly ownPorts?: readonly number[];
  /** Receives the containers' resource usage samples. */
  readonly usages: Pick<UsageBoard, 'note' | 'periodMs' | 'onPeriodChange'>;
  /** Receives what the proxies have answered. */
  readonly traffic?: { note(nodeId: string, report: TrafficReport): void };
}

interface LiveSession {
  readonly session: NodeSession;
  lastHeardAtMs: number;
}

/**
 * Sends nodes their assignments and stores what they report. It runs only on the leader. When leadership is lost it
 * closes all sessions, and the nodes connect to the next leader.
 */
export class Dispatcher implements Runnable {
  readonly name = 'dispatcher';
  private readonly dependencies: DispatcherDependencies;
  private readonly statuses: StatusCollector;
  private readonly sessions = new Map<string, LiveSession>();
  private readonly exposures: ExposureTracker;
  private readonly questions: NodeRequests;
  private readonly network: NetworkUpdates;
  private readonly proxies: ProxyTracker;
  private readonly refusals: NodeRefusals;
  private readonly admission = new Admission(NODE_CHANGES_IN_FLIGHT_MAX);
  private readonly pace: RegistrationPace;
  private readonly waiting: WaitingNodes;
  /** By node ID, since when a node has had no session and no pending registration. */
  private missedSinceMs = new Map<string, number>();
  /** The nodes whose sessions have closed since the last liveness check. */
  private readonly closed = new DirtyKeys();
  private running = false;
  /**
   * The initial sync of the network model. New sessions wait for it, because rejecting thousands of retrying nodes
   * would only slow it down.
   */
  private initialSync: Promise<void> | undefined;

  constructor(dependencies: DispatcherDependencies) {
    this.dependencies = dependencies;
    this.refusals = new NodeRefusals(dependencies);
    this.statuses = new StatusCollector(dependencies);
    this.pace = new RegistrationPace(dependencies.clock);
    this.waiting = new WaitingNodes(dependencies.clock);
    this.questions = new NodeRequests(dependencies);
    this.network = new NetworkUpdates({
      ...dependencies,
      exposures: () => this.exposures.exposures,
      sessionOf: (nodeId) => this.sessions.get(nodeId)?.session,
      connectedNodeIds: () => this.sessions.keys(),
      onRefreshed: () => this.exposures.wake(),
    });
    this.proxies = new ProxyTracker({ ...dependencies, indexes: () => this.network.proxyIndexes() });
    this.exposures = new ExposureTracker({
      ...dependencies,
      carriers: () => this.network.carriers(),
      proxies: () => this.network.proxies(),
      onChange: (steps, nodeIds) => {
        this.network.followExposures(steps);
        this.network.refreshSoon();
        for (const nodeId of nodeIds) this.network.notifySoon(nodeId, 'assignments');
      },
    });
  }

  /** The number of open sessions. */
  get sessionCount(): number {
    return this.sessions.size;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store, clock } = this.dependencies;
    await proposeOrReport(this.dependencies, this.name, computeTakeover(store.view, clock.wallTimeMs()));
    const unsubscribe = store.subscribe((commit) => this.follow(commit));
    this.dependencies.usages.onPeriodChange(() => {
      for (const nodeId of this.sessions.keys()) this.network.notifySoon(nodeId, 'directives');
    });
    try {
      this.exposures.begin();
      this.initialSync = timeSliced(this.network.initialSync(), { clock, signal });
      await this.initialSync;
      this.running = !signal.aborted;
      const loops = [this.statuses, this.exposures, this.network, this.proxies];
      await Promise.all([...loops.map((loop) => loop.run(signal)), this.watchLiveness(signal)]);
    } finally {
      this.running = false;
      unsubscribe();
      for (const { session } of this.sessions.values()) session.end();
      this.sessions.clear();
    }
  }

  /**
   * Sends a request to a node over its session. Throws `unavailable` if there is no session or it ends before the
   * response, `deadline-exceeded` on a timeout, and `resource-exhausted` if the node has too many pending requests.
   */
  ask(nodeId: string, inquiry: NodeInquiry, deadlineMs: number, signal: AbortSignal): Promise<NodeAnswer> {
    const session = this.sessions.get(nodeId)?.session;
    if (session === undefined) throw new RpcError('unavailable', `Node ${nodeId} has no session with the leader.`);
    return this.questions.ask(session, inquiry, deadlineMs, signal);
  }

  /** Whether every node with a session has applied the current network state. */
  get isNetworkApplied(): boolean {
    return !this.network.isStale && [...this.sessions.values()].every(({ session }) => session.isNetworkApplied);
  }

  proxyIndexes(): ProxyIndexes {
    return this.network.proxyIndexes();
  }

  /** Nodes with a session. */
  get connectedNodeIds(): readonly string[] {
    return [...this.sessions.keys()];
  }

  /** Serves one Session stream until it ends. */
  async serve(
    requests: AsyncIterable<SessionRequest>,
    context: CallContext,
    out: { write(response: SessionResponse): Promise<void> },
  ): Promise<void> {
    await this.initialSync;
    if (context.signal.aborted) return;
    if (!this.running) throw new RpcError('unavailable', 'This manager has only just become the leader. Try again.');
    const nodeId = callerNode(context);
    const iterator = requests[Symbol.asyncIterator]();
    const first = await iterator.next();
    if (first.done === true || first.value.kind !== 'register') {
      throw new RpcError('invalid-argument', 'The first message of a session must be "register".');
    }
    const { value: register } = first;
    checkLimit('retained tasks', register.heldAssignments?.tasks.length ?? 0, RETAINED_TASKS_MAX);
    checkLimit('retained files', register.heldFiles?.fileIds.length ?? 0, RETAINED_FILES_MAX);
    checkLimit('retained networks', register.heldNetworkState?.networks.length ?? 0, RETAINED_NETWORKS_MAX);
    const session = await this.waiting.during(nodeId, () => this.admit(nodeId, register, context.signal));
    if (session === undefined) return;
    try {
      await out.write({
        kind: 'registered',
        sessionId: session.sessionId,
        nodeId,
        heartbeatPeriodMs: session.nextHeartbeatMs(),
        managerAddresses: this.managerAddresses(),
      });
      const stop = (): void => session.end();
      context.signal.addEventListener('abort', stop, { once: true });
      await Promise.race([
        session.run((response) => out.write(response)),
        this.listen(session, iterator),
        this.writeReports(session),
      ]);
      this.refuseRemoved(nodeId);
    } finally {
      session.end();
      this.close(session);
    }
  }

  /** Registers the node, subject to rate limiting, and opens its session. Undefined if it disconnects first. */
  private async admit(nodeId: string, register: Register, signal: AbortSignal): Promise<NodeSession | undefined> {
    const { store, clock } = this.dependencies;
    await this.pace.turn(nodeId, signal);
    const compute = (): Change => registrationOf(store.view, nodeId, register, clock.wallTimeMs());
    if (!(await this.refusals.recording(() => this.updateNode(nodeId, compute, signal)))) return undefined;
    if (!this.running) throw new RpcError('unavailable', 'This manager is no longer the leader. Try again.');
    return this.open(nodeId, register);
  }

  /** Throws an error that tells the worker if its session ended because its node was removed. */
  private refuseRemoved(nodeId: string): void {
    if (!this.running || this.dependencies.store.view.get('node', nodeId) !== undefined) return;
    throw removalError(nodeId);
  }

  private open(nodeId: string, register: Register): NodeSession {
    const { heldAssignments, heldNetworkState: held, heldFiles } = register;
    const { store, clock, random } = this.dependencies;
    this.sessions.get(nodeId)?.session.end();
    const session = new NodeSession({
      sessionId: random.objectId(),
      nodeId,
      view: store.view,
      networkSelection: (id, isFirst) => this.network.selectionOf(id, isFirst),
      sendAssignmentsSoon: () => this.network.notifySoon(nodeId, 'assignments'),
      networkGeneration: () => this.network.modelGeneration,
      networkDifferences: this.network.differences,
      retainedAssignments: heldAssignments,
      retainedFileIds: heldFiles?.fileIds ?? [],
      networkChangeFromCache: (selection) =>
        held === undefined ? undefined : this.network.digests.changeFrom(held, selection),
      usagePeriodMs: () => this.dependencies.usages.periodMs,
      withheldStops: () => this.exposures.withheldStops,
      onApplied: () => this.exposures.wake(),
      random,
      managerAddresses: () => this.managerAddresses(),
    });
    this.sessions.set(nodeId, { session, lastHeardAtMs: clock.monotonicMs() });
    this.dependencies.logger.info('session-opened', { nodeId, sessionId: session.sessionId });
    return session;
  }

  private close(session: NodeSession): void {
    const { store, clock, logger } = this.dependencies;
    const live = this.sessions.get(session.nodeId);
    if (live?.session !== session) return;
    // The next liveness check updates the node's state.
    this.sessions.delete(session.nodeId);
    this.closed.mark(session.nodeId);
    this.missedSinceMs.set(session.nodeId, graceStartMs(store.view, live.lastHeardAtMs, clock.monotonicMs()));
    this.exposures.wake();
    logger.info('session-closed', { nodeId: session.nodeId, sessionId: session.sessionId });
  }

  private async listen(session: NodeSession, requests: AsyncIterator<SessionRequest>): Promise<void> {
    while (!session.signal.aborted) {
      const next = await requests.next();
      if (next.done === true || session.signal.aborted) return;
      const live = this.sessions.get(session.nodeId);
      if (live?.session !== session) return;
      live.lastHeardAtMs = this.dependencies.clock.monotonicMs();
      // The fast path: nearly all of the thousands of messages per second are heartbeats.
      if (next.value.kind === 'heartbeat') session.answerHeartbeat();
      else this.receive(session, next.value);
    }
  }

  private receive(session: NodeSession, request: Exclude<SessionRequest, { readonly kind: 'heartbeat' }>): void {
    switch (request.kind) {
      case 'task-statuses':
        checkLimit('task statuses', request.updates.length, TASK_STATUSES_MAX);
        for (const update of request.updates) this.statuses.report(session.nodeId, update.taskId, update.status);
        return;
      case 'network-acknowledgement':
        session.acknowledgeNetwork(request.version);
        return;
      case 'proxy-acknowledgement':
        checkLimit('draining tasks', request.drainingTaskIds.length, DRAINING_TASKS_MAX);
        session.acknowledgeProxy(request);
        return;
      case 'description-changed':
        session.reports.put(request);
        return;
      case 'container-attachments':
        checkLimit('container attachments', request.attachments.length, CONTAINER_ATTACHMENTS_MAX);
        session.reports.put(request);
        return;
      case 'node-answer':
        this.questions.answer(session, request);
        return;
      case 'resource-usage':
        checkLimit('measures', request.usages.length, USAGES_MAX);
        this.dependencies.usages.note(session.nodeId, request.usages, request.machine);
        if (request.traffic !== undefined) this.dependencies.traffic?.note(session.nodeId, request.traffic);
        return;
      case 'register':
        throw new RpcError('invalid-argument', 'Only the first message of a session may be "register".');
    }
  }

  private writeReports({ nodeId, reports, signal }: NodeSession): Promise<void> {
    const { view } = this.dependencies.store;
    return reports.run((report) => this.updateNode(nodeId, () => reportOf(view, nodeId, report), signal), signal);
  }

  /**
   * Proposes a node update under the concurrency limit, retrying on conflicts. `compute` returns undefined if nothing
   * needs to change. Returns false if the signal aborts while waiting.
   */
  private updateNode(nodeId: string, compute: () => Change | undefined, signal: AbortSignal): Promise<boolean> {
    return this.admission.run(async () => {
      for (let attempt = 0; attempt < UPDATE_ATTEMPTS_MAX; attempt += 1) {
        const change = compute();
        if (change === undefined) return;
        const outcome = await this.dependencies.store.propose(change, { deadlineMs: PROPOSAL_DEADLINE_MS });
        if (outcome.kind === 'applied') return;
      }
      throw new RpcError(
        'aborted',
        `Cannot store the report of node ${nodeId}: it conflicts with other changes. Try again.`,
      );
    }, signal);
  }

  private async watchLiveness(signal: AbortSignal): Promise<void> {
    const { store, clock, logger } = this.dependencies;
    while (!signal.aborted) {
      const graceMs = mustExist(store.view.cluster(), 'the cluster object').spec.nodeDownGraceMs;
      const observations = {
        sessions: this.sessions,
        waiting: this.waiting.nodeIds,
        missedSinceMs: this.missedSinceMs,
        nowMs: clock.monotonicMs(),
        wallTimeMs: clock.wallTimeMs(),
      };
      this.closed.take();
      const plan = computeLiveness(store.view, observations, graceMs);
      this.missedSinceMs = plan.missedSinceMs;
      for (const nodeId of plan.expired) {
        this.sessions.get(nodeId)?.session.end();
        this.sessions.delete(nodeId);
        logger.warn('session-expired', { nodeId });
      }
      await proposeOrReport(this.dependencies, this.name, plan.changes);
      const periodMs = Math.max(LIVENESS_PERIOD_MS, Math.min(plan.calmMs, CALM_PERIOD_MS_MAX));
      if (periodMs === LIVENESS_PERIOD_MS) await clock.sleep(periodMs, signal);
      else await this.closed.wait({ clock, durationMs: periodMs }, signal);
      this.discountStall(clock.monotonicMs() - observations.nowMs - periodMs);
    }
  }

  /** Excludes a stall of this process from the nodes' silence, so that it cannot mark the whole cluster down. */
  private discountStall(stalledMs: number): void {
    if (stalledMs < STALL_MS) return;
    const { clock, logger } = this.dependencies;
    logger.warn('leader-stalled', { stalledMs: Math.round(stalledMs) });
    const nowMs = clock.monotonicMs();
    const discount = (sinceMs: number): number => Math.min(nowMs, sinceMs + stalledMs);
    for (const live of this.sessions.values()) live.lastHeardAtMs = discount(live.lastHeardAtMs);
    this.missedSinceMs = new Map([...this.missedSinceMs].map(([nodeId, sinceMs]) => [nodeId, discount(sinceMs)]));
  }

  private follow(commit: CommitEvent): void {
    for (const event of commit.events) {
      this.network.follow(event);
      this.proxies.follow(event);
    }
    this.exposures.note(commit);
    if (commit.events.some((event) => event.kind === 'node')) this.exposures.wake();
    for (const event of commit.events) {
      // A removed node must receive nothing more. It cannot reconnect, because its certificate is now rejected.
      if (event.kind === 'node' && event.action === 'removed') this.sessions.get(event.object.id)?.session.end();
      if (event.kind === 'task') {
        for (const nodeId of nodesOfTaskEvent(event)) this.network.notifySoon(nodeId, 'assignments');
      }
    }
    for (const nodeId of this.nodesToDirect(commit.events)) this.network.notifySoon(nodeId, 'directives');
    if (commit.events.some((event) => event.kind === 'node' && membershipChanged(event))) this.markAll('managers');
    this.network.refreshSoon();
  }

  private markAll(topic: SessionTopic): void {
    for (const { session } of this.sessions.values()) session.mark(topic);
  }

  /** The nodes whose directives may be affected by these events. Task events are handled separately. */
  private nodesToDirect(events: readonly ChangeEvent[]): ReadonlySet<string> {
    const { view } = this.dependencies.store;
    const nodes = new Set<string>();
    for (const event of events) {
      if (event.kind === 'node') nodes.add(event.object.id);
      if (event.kind === 'service') {
        const serviceIds = [event.object.id, ...changedDependencyIds(view, event)];
        for (const task of serviceIds.flatMap((id) => view.tasksOfService(id))) nodes.add(task.nodeId);
      }
      if (event.kind === 'cluster' || event.kind === 'image') for (const id of this.sessions.keys()) nodes.add(id);
      if (event.kind === 'volume') for (const { nodeId } of attachmentsIn(event)) nodes.add(nodeId);
    }
    return nodes;
  }

  private managerAddresses(): readonly string[] {
    return this.dependencies.store.members().map((member) => member.address);
  }
}

/** The services that the event may turn into migrations or servers, or back. */
function changedDependencyIds(view: StoreView, event: EventOf<'service'>): readonly string[] {
  const after = resolveDependencies(event.object.spec);
  const before = event.action === 'updated' ? resolveDependencies(event.previous.spec) : [];
  if (deepEqual(before, after)) return [];
  const names = new Set([...before, ...after].map(({ service }) => service));
  return view.list('service').flatMap(({ id, spec }) => (names.has(spec.annotations.name) ? id : []));
}

/** The volume's attachments both before and after the event. */
function attachmentsIn(event: EventOf<'volume'>): readonly VolumeAttachment[] {
  return [...event.object.attachments, ...(event.action === 'updated' ? event.previous.attachments : [])];
}

function callerNode(context: CallContext): string {
  if (context.caller.kind !== 'certificate') {
    throw new RpcError('permission-denied', 'A session needs a node certificate of this cluster.');
  }
  return context.caller.nodeId;
}

/** The nodes whose assignments a task event may affect. */
function nodesOfTaskEvent(event: EventOf<'task'>): readonly string[] {
  if (event.action !== 'updated') return event.object.nodeId === '' ? [] : [event.object.nodeId];
  if (!affectsAssignments(event.previous, event.object)) return [];
  return [...new Set([event.object.nodeId, event.previous.nodeId])].filter((nodeId) => nodeId !== '');
}

/** Whether a manager was added or removed, or changed its address. */
function membershipChanged(event: EventOf<'node'>): boolean {
  const before = event.action === 'updated' ? event.previous.manager?.address : undefined;
  return before !== event.object.manager?.address;
}
