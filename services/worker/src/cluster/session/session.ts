import { applyCredentialsChange, applyNetworkChange, NO_CREDENTIALS, type SentTasks } from '@skep/assignments';
import { assertNever, messageOf } from '@skep/base';
import type {
  AssignmentChange,
  AssignmentSet,
  HeldAssignments,
  HeldFiles,
  HeldNetworkState,
  NetworkChange,
  NetworkState,
  NodeAnswer,
  NodeDescription,
  NodeQuestion,
  ProxyAcknowledgement,
  Registered,
  SessionResponse,
  Task,
} from '@skep/contracts';
import { type Clock, type Logger, RpcError, timeoutSignal } from '@skep/ports';
import type { Reporter } from '../../tasks/reporter.ts';
import type { Contact, ContactMark } from '../../tasks/fencing/contact.ts';
import { WakeSignal } from '../../base/wake-signal.ts';
import type { AssignmentTracker } from './assignment-tracker.ts';
import type { NetworkVersions } from './network-versions.ts';
import {
  type AssignmentSink,
  type ContainerSource,
  type DescribeNode,
  type DispatcherStream,
  type NetworkSink,
  type NodeRequestSink,
  type ProxySink,
  type SessionEnd,
  SessionError,
  type UsageSource,
} from './session-ports.ts';

/** How long a manager may take to answer a registration. */
const REGISTRATION_PATIENCE_MS = 5_000;
/** How much longer than a heartbeat period the manager may be silent, unless it sends another limit. */
const DEFAULT_PATIENCE_MS = 3_000;
/** The share of its period by which a heartbeat is sent early, so that a short delay does not make it late. */
const HEARTBEAT_LEAD = 0.1;
/** Statuses are collected for at most this long, to be sent together. The first after a pause is sent at once. */
const REPORT_PERIOD_MS = 100;
/** How often the node checks its description for changes, such as a stopped engine, more memory or new labels. */
const DESCRIBE_PERIOD_MS = 10_000;
/** The period while the engine is unusable. It is short because the node gets no tasks until it reports recovery. */
const DESCRIBE_UNUSABLE_PERIOD_MS = 1_000;

/** The session ends when this many heartbeats are unanswered. */
const UNANSWERED_MAX = 100;

/** The version by which the leader's first change refers to the network state that the node registered with. */
const REGISTERED_VERSION = 0;

/** The most requests from the leader that run at a time. The leader does not send more. */
const QUESTIONS_MAX = 16;

export interface SessionDependencies {
  readonly tasks: AssignmentSink;
  readonly network: NetworkSink;
  readonly proxy?: ProxySink | undefined;
  readonly versions: NetworkVersions;
  readonly tracker: AssignmentTracker;
  readonly reporter: Reporter;
  readonly nodeRequests: NodeRequestSink;
  readonly containers: ContainerSource;
  readonly usage: UsageSource;
  readonly describe: DescribeNode;
  /** Raised when a change of the node's description must be reported before the next periodic check. */
  readonly descriptionChanged: WakeSignal;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onRegistered: (registered: Registered) => void;
  readonly onManagers: (addresses: readonly string[]) => void;
  /** Records when a manager last heard from this node, for fencing. */
  readonly contact: Contact;
}

export interface Registration {
  readonly description: NodeDescription;
  readonly advertiseAddress: string;
  /** IPv6 address of the same device, if it has one. */
  readonly ipv6Address?: string;
  /** From an earlier session; absent when the node needs the full set. */
  readonly heldAssignments?: HeldAssignments;
  /** Describes the network state from an earlier session, so that the leader can send only differences. */
  readonly heldNetworkState?: HeldNetworkState;
  /** Secrets and configs whose contents need not be sent again. */
  readonly heldFiles?: HeldFiles;
}

/**
 * One session with the leader, from registration to its end. Separate loops read, write, watch for silence and refresh
 * the node's description; when one ends, all do. The writing loop builds each message from the current state just
 * before sending it, so nothing queues up behind a slow stream.
 */
export class Session {
  private readonly parts: SessionDependencies;
  private readonly stream: DispatcherStream;
  private readonly registration: Registration;
  private readonly outbox: WakeSignal;
  private readonly over = new AbortController();
  /** The last network state received, to which the next change applies. */
  private network: NetworkState | undefined;
  private credentials = NO_CREDENTIALS;
  private readonly setParts: AssignmentSet['tasks'][] = [];
  private redirect: string | undefined;
  private registered = false;
  private receivedAtMs: number;
  private heartbeatPeriodMs = 0;
  private patienceMs = REGISTRATION_PATIENCE_MS;
  /** When each message was sent that is yet to be answered, the oldest first; the registration, then heartbeats. */
  private readonly marks: ContactMark[] = [];
  private heartbeatDueMs = Number.POSITIVE_INFINITY;
  private reportDueMs = 0;
  private acknowledgement: number | undefined;
  private proxyAcknowledgement: ProxyAcknowledgement | undefined;
  private readonly answers: NodeAnswer[] = [];
  private openQuestions = 0;
  private areContainersNews = false;
  private description: { readonly value: NodeDescription; readonly isUnsent: boolean };

  constructor(parts: SessionDependencies, stream: DispatcherStream, registration: Registration) {
    this.parts = parts;
    this.stream = stream;
    this.registration = registration;
    this.outbox = new WakeSignal(parts.clock);
    const held = registration.heldNetworkState === undefined ? undefined : parts.versions.newestState;
    this.network = held === undefined ? undefined : { ...held, version: REGISTERED_VERSION };
    this.receivedAtMs = parts.clock.monotonicMs();
    this.description = { value: registration.description, isUnsent: false };
  }

  /** Tells the leader that the kernel now has this version of the network state. */
  acknowledge(version: number): void {
    this.acknowledgement = version;
    this.outbox.raise();
  }

  acknowledgeProxy(acknowledgement: ProxyAcknowledgement): void {
    this.proxyAcknowledgement = acknowledgement;
    this.outbox.raise();
  }

  /** Reports the node's description, unless the leader already has it. */
  describeAs(value: NodeDescription): void {
    if (JSON.stringify(value) === JSON.stringify(this.description.value)) return;
    this.description = { value, isUnsent: true };
    this.outbox.raise();
  }

  /** Runs the session, and returns how it ended. A failure is returned too, since the caller always opens another. */
  async run(signal: AbortSignal): Promise<SessionEnd> {
    const stop = (): void => this.over.abort();
    signal.addEventListener('abort', stop, { once: true });
    let reason = 'the worker is stopping';
    try {
      await Promise.race([this.read(), this.write(), this.watch(), this.followDescription()]);
    } catch (error) {
      reason = messageOf(error);
      if (error instanceof RpcError && error.isNodeRemoved) this.parts.tasks.takeRemoval();
    } finally {
      signal.removeEventListener('abort', stop);
      this.over.abort();
      this.parts.reporter.onReport(() => {});
      this.parts.containers.onChange(() => {});
      this.parts.usage.onReport(() => {});
      this.stream.cancel();
    }
    if (this.redirect !== undefined) return { kind: 'redirected', leaderAddress: this.redirect };
    return { kind: 'lost', registered: this.registered, reason };
  }

  private async read(): Promise<void> {
    for await (const response of this.stream.responses) {
      if (this.over.signal.aborted) return;
      this.receivedAtMs = this.parts.clock.monotonicMs();
      this.receive(response);
      if (this.redirect !== undefined) return;
    }
    throw new SessionError('ended', 'the manager has ended the session');
  }

  private receive(response: SessionResponse): void {
    switch (response.kind) {
      case 'redirect':
        this.redirect = response.leaderAddress;
        return;
      case 'registered':
        this.confirmContact();
        this.begin(response);
        return;
      case 'heartbeat-acknowledgement':
        this.confirmContact();
        this.parts.tracker.confirm(response.asOfIndex);
        this.patienceMs = response.patienceMs ?? DEFAULT_PATIENCE_MS;
        this.planHeartbeat(response.heartbeatPeriodMs);
        return;
      case 'assignment-set':
        this.takeAssignmentSet(response);
        return;
      case 'assignment-change':
        this.takeAssignmentChange(response);
        return;
      case 'network-state':
        this.takeNetworkState(response);
        return;
      case 'proxy-credentials-change':
        this.credentials = applyCredentialsChange(this.credentials, response);
        return;
      case 'network-change':
        this.takeNetworkChange(response);
        return;
      case 'managers-changed':
        this.parts.onManagers(response.managerAddresses);
        return;
      case 'node-directives':
        this.parts.tasks.takeDirectives(response);
        return;
      case 'node-files':
        this.parts.tasks.takeFiles(response);
        return;
      case 'node-question':
        void this.answer(response);
        return;
      default:
        assertNever(response, 'session response');
    }
  }

  /** Collects the parts of a full set, and applies them together. One part alone would stop the tasks it lacks. */
  private takeAssignmentSet(part: AssignmentSet): void {
    this.setParts.push(this.withSpecs(part));
    if (part.continues === true) return;
    const tasks = this.setParts.splice(0).flat();
    this.parts.tracker.takeSet({ ...part, tasks });
    this.parts.tasks.takeSet(tasks);
  }

  private takeAssignmentChange(change: AssignmentChange): void {
    const updated = this.withSpecs({ tasks: change.updated, specSources: change.specSources });
    if (!this.parts.tracker.takeChange({ ...change, updated })) {
      throw new SessionError('out-of-step', "an assignment change does not apply to this node's assignments");
    }
    this.parts.tasks.takeChange(updated, change.removedTaskIds);
  }

  private withSpecs(sent: SentTasks): readonly Task[] {
    const tasks = this.parts.tracker.withSpecs(sent);
    if (tasks !== undefined) return tasks;
    throw new SessionError('out-of-step', 'an assignment refers to the spec of a task that this node does not hold');
  }

  private takeNetworkChange(change: NetworkChange): void {
    if (this.network === undefined || this.network.version !== change.appliesTo) {
      throw new SessionError('out-of-step', "a network change does not apply to this node's network state");
    }
    this.takeNetworkState(applyNetworkChange(this.network, change));
  }

  private takeNetworkState(state: NetworkState): void {
    this.network = state;
    this.parts.proxy?.takeCredentials(this.credentials);
    this.parts.network.applyState(this.parts.versions.take(state));
  }

  private begin(registered: Registered): void {
    this.registered = true;
    this.parts.onRegistered(registered);
    this.planHeartbeat(registered.heartbeatPeriodMs);
    this.parts.reporter.resendAll();
    this.parts.reporter.onReport(() => this.outbox.raise());
    // Report attached containers even if there are none, because the leader may remember some from before.
    this.areContainersNews = true;
    this.parts.containers.onChange(() => {
      this.areContainersNews = true;
      this.outbox.raise();
    });
    this.parts.usage.forgetUnsent();
    this.parts.usage.onReport(() => this.outbox.raise());
    this.outbox.raise();
  }

  /**
   * Matches an answer with the oldest unanswered message. If a manager skips answers, the last contact seems older than
   * it is, which is the safe direction for fencing.
   */
  private confirmContact(): void {
    const mark = this.marks.shift();
    if (mark !== undefined) this.parts.contact.confirm(mark);
  }

  /** Handles a request from the leader. Never rejects: a failure is sent as the answer. */
  private async answer({ questionId, inquiry, deadlineMs }: NodeQuestion): Promise<void> {
    const say = (answer: Omit<NodeAnswer, 'questionId'>): void => {
      this.answers.push({ questionId, ...answer });
      this.outbox.raise();
    };
    if (this.openQuestions >= QUESTIONS_MAX)
      return say({ error: `the node already has ${QUESTIONS_MAX} pending requests` });
    this.openQuestions += 1;
    try {
      const within = AbortSignal.any([this.over.signal, timeoutSignal(deadlineMs)]);
      say(await this.parts.nodeRequests.answer({ questionId, inquiry, deadlineMs }, within));
    } catch (error) {
      say({ error: messageOf(error) });
    } finally {
      this.openQuestions -= 1;
    }
  }

  private planHeartbeat(periodMs: number): void {
    this.heartbeatPeriodMs = periodMs;
    this.heartbeatDueMs = this.parts.clock.monotonicMs() + periodMs * (1 - HEARTBEAT_LEAD);
    this.outbox.raise();
  }

  private async write(): Promise<void> {
    const { clock, reporter } = this.parts;
    this.marks.push(this.parts.contact.mark());
    await this.stream.write({ kind: 'register', ...this.registration });
    while (!this.over.signal.aborted) {
      if (this.registered) await this.writeDue();
      const nowMs = clock.monotonicMs();
      const nextMs = reporter.hasUnsent && this.registered ? this.reportDueMs : Number.POSITIVE_INFINITY;
      const waitMs = Math.min(this.heartbeatDueMs, nextMs) - nowMs;
      await this.outbox.wait(Math.max(0, Math.min(waitMs, DESCRIBE_PERIOD_MS)), this.over.signal);
    }
  }

  /** Sends every message that is due, the most urgent first. */
  private async writeDue(): Promise<void> {
    const { clock, reporter } = this.parts;
    if (clock.monotonicMs() >= this.heartbeatDueMs) {
      if (this.marks.length >= UNANSWERED_MAX) throw new SessionError('out-of-step', 'heartbeats are not answered');
      this.marks.push(this.parts.contact.mark());
      await this.stream.write({ kind: 'heartbeat' });
      // The answer sets the real time of the next heartbeat. This one applies if the answer is lost.
      this.heartbeatDueMs = clock.monotonicMs() + this.heartbeatPeriodMs * (1 - HEARTBEAT_LEAD);
    }
    const version = this.acknowledgement;
    if (version !== undefined) {
      this.acknowledgement = undefined;
      await this.stream.write({ kind: 'network-acknowledgement', version });
    }
    const proxy = this.proxyAcknowledgement;
    if (proxy !== undefined) {
      this.proxyAcknowledgement = undefined;
      await this.stream.write({ kind: 'proxy-acknowledgement', ...proxy });
    }
    if (reporter.hasUnsent && clock.monotonicMs() >= this.reportDueMs) {
      this.reportDueMs = clock.monotonicMs() + REPORT_PERIOD_MS;
      await reporter.flush((updates) => this.stream.write({ kind: 'task-statuses', updates }));
    }
    const { attachments } = this.parts.containers;
    if (this.areContainersNews && attachments !== undefined) {
      this.areContainersNews = false;
      await this.stream.write({ kind: 'container-attachments', attachments });
    }
    for (let usages = this.parts.usage.takeUnsent(); usages.length > 0; usages = this.parts.usage.takeUnsent()) {
      await this.stream.write({ kind: 'resource-usage', usages });
    }
    const machine = this.parts.usage.takeUnsentMachine();
    if (machine !== undefined) await this.stream.write({ kind: 'resource-usage', usages: [], machine });
    for (const traffic of this.parts.usage.takeUnsentTraffic()) {
      await this.stream.write({ kind: 'resource-usage', usages: [], traffic });
    }
    for (const answer of this.answers.splice(0)) await this.stream.write({ kind: 'node-answer', ...answer });
    if (this.description.isUnsent) {
      const description = this.description.value;
      this.description = { value: description, isUnsent: false };
      await this.stream.write({ kind: 'description-changed', description });
    }
  }

  /** Rejects when the manager is silent for too long. It is a separate loop, since a dead stream can block writes. */
  private async watch(): Promise<void> {
    const { clock } = this.parts;
    while (!this.over.signal.aborted) {
      const limitMs = this.heartbeatPeriodMs + this.patienceMs;
      const silentMs = clock.monotonicMs() - this.receivedAtMs;
      if (silentMs >= limitMs) {
        throw new SessionError('silent', `no message from the manager for ${Math.round(silentMs)} ms`);
      }
      // The leader may lower the limit meanwhile.
      await clock.sleep(Math.min(limitMs - silentMs, DEFAULT_PATIENCE_MS), this.over.signal);
    }
  }

  private async followDescription(): Promise<void> {
    const { describe, descriptionChanged, logger } = this.parts;
    while (!this.over.signal.aborted) {
      const isUsable = this.description.value.engine.problem === undefined;
      await descriptionChanged.wait(isUsable ? DESCRIBE_PERIOD_MS : DESCRIBE_UNUSABLE_PERIOD_MS, this.over.signal);
      if (this.over.signal.aborted) return;
      try {
        this.describeAs(await describe(this.over.signal));
      } catch (error) {
        logger.debug('description-failed', { error: String(error) });
      }
    }
  }
}
