import { digestOf } from '@skep/adapter-grpc';
import { NetworkDigests } from '@skep/assignments';
import { messageOf } from '@skep/base';
import type { NodeDescription, PlannedStop } from '@skep/contracts';
import type { Clock, Logger, Random, Runnable } from '@skep/ports';
import type { Contact } from '../../tasks/fencing/contact.ts';
import type { Reporter } from '../../tasks/reporter.ts';
import type { WakeSignal } from '../../base/wake-signal.ts';
import { AssignmentTracker } from './assignment-tracker.ts';
import { BackOff } from '../../base/back-off.ts';
import type { ManagerList } from './manager-list.ts';
import { NetworkVersions } from './network-versions.ts';
import { Session, type SessionDependencies } from './session.ts';
import type {
  AssignmentSink,
  ContainerSource,
  DescribeNode,
  DispatcherConnector,
  DispatcherStream,
  NetworkSink,
  NodeRequestSink,
  ProxySink,
  SessionEnd,
  UsageSource,
} from './session-ports.ts';

/** While a leader is being elected it is worth asking often: that takes a second or two. */
const NO_LEADER_WAIT_MAX_MS = 500;
/** After this many redirects in a row the node backs off, to let the managers agree on a leader. */
const REDIRECTS_MAX = 3;
/** Without a single manager's address there is nothing to do but wait for one. */
const NO_MANAGERS_WAIT_MS = 1_000;

/** A session that lasts this long ends a run of failures. */
const STABLE_SESSION_MS = 1_000;

/** Is told when sessions start and end, for metrics. */
interface SessionObserver {
  connected(): void;
  disconnected(cause: 'redirected' | 'refused' | 'lost'): void;
}

export interface SessionLoopDependencies {
  readonly connector: DispatcherConnector;
  readonly managers: ManagerList;
  readonly tasks: AssignmentSink;
  readonly network: NetworkSink;
  /** Absent on a node that cannot run a proxy. */
  readonly proxy?: ProxySink | undefined;
  readonly reporter: Reporter;
  readonly nodeRequests: NodeRequestSink;
  readonly containers: ContainerSource;
  readonly usage: UsageSource;
  readonly describe: DescribeNode;
  /** Raised when a change of the node's description must be reported before the next periodic check. */
  readonly descriptionChanged: WakeSignal;
  /** The node's address on the cluster network. */
  readonly advertiseAddress: string;
  /** Finds the current IPv6 address of the device that has `advertiseAddress`, if there is one. */
  readonly findIpv6Address: () => string | undefined;
  /** The managers' addresses have changed; to be remembered over restarts. */
  readonly onManagersChanged: (addresses: readonly string[]) => void;
  readonly observer: SessionObserver;
  readonly contact: Contact;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/**
 * Keeps one session open with whoever leads: follows redirections, tries the managers in turn when it is lost, and
 * backs off while nobody answers. What the node runs does not depend on it.
 */
export class SessionLoop implements Runnable {
  readonly name = 'session';
  private readonly parts: SessionLoopDependencies;
  private readonly backOff: BackOff;
  private readonly versions: NetworkVersions;
  private readonly tracker = new AssignmentTracker();
  private readonly digests = new NetworkDigests(digestOf);
  private session: Session | undefined;
  private description: NodeDescription | undefined;
  private plannedStop: PlannedStop | undefined;
  private redirects = 0;
  private hasRegistered = false;

  constructor(parts: SessionLoopDependencies) {
    this.parts = parts;
    this.backOff = new BackOff(parts.random);
    this.versions = new NetworkVersions(Math.floor(parts.clock.wallTimeMs()));
    parts.network.onAcknowledge((own) => {
      const version = this.versions.acknowledged(own);
      if (version !== undefined) this.session?.acknowledge(version);
    });
    parts.proxy?.onAcknowledge(({ version: own, ...details }) => {
      const version = this.versions.sentAs(own);
      if (version !== undefined) this.session?.acknowledgeProxy({ ...details, version });
    });
  }

  /** Whether the leader has this node registered. */
  get isRegistered(): boolean {
    return this.hasRegistered;
  }

  /** Adds a planned stop to the node's description, without waiting for the engine to describe the rest. */
  announce(plannedStop: PlannedStop): void {
    this.plannedStop = plannedStop;
    if (this.description === undefined) return;
    this.description = { ...this.description, plannedStop };
    this.session?.describeAs(this.description);
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const waitMs = await this.attempt(signal);
      if (waitMs > 0 && !signal.aborted) await this.parts.clock.sleep(waitMs, signal);
    }
  }

  /** One session with one manager. Returns how long to wait before the next. */
  private async attempt(signal: AbortSignal): Promise<number> {
    const { managers, logger, clock } = this.parts;
    const address = managers.next();
    if (address === undefined) return NO_MANAGERS_WAIT_MS;
    const startedMs = clock.monotonicMs();
    let end: SessionEnd;
    try {
      end = await this.openSession(address, signal);
    } catch (error) {
      end = { kind: 'lost', registered: false, reason: messageOf(error) };
    }
    if (signal.aborted) return 0;
    // A session that breaks as soon as it is registered is one more failure: each registration is a write to the store.
    if (this.hasRegistered && clock.monotonicMs() - startedMs >= STABLE_SESSION_MS) this.backOff.reset();
    this.hasRegistered = false;
    if (end.kind === 'redirected') return this.afterRedirect(end.leaderAddress);
    this.parts.observer.disconnected(end.registered ? 'lost' : 'refused');
    logger.warn('session-lost', { manager: address, registered: end.registered, reason: end.reason });
    this.redirects = 0;
    // Time spent waiting for an answer counts towards the pause, so that a node notices a partition's end soon.
    const waitedMs = end.registered ? 0 : clock.monotonicMs() - startedMs;
    return Math.max(0, this.backOff.nextMs() - waitedMs);
  }

  private afterRedirect(leaderAddress: string): number {
    this.parts.observer.disconnected('redirected');
    this.parts.logger.debug('session-redirected', { leader: leaderAddress });
    this.redirects += 1;
    if (leaderAddress !== '') this.parts.managers.suggest(leaderAddress);
    if (leaderAddress !== '' && this.redirects <= REDIRECTS_MAX) return 0;
    return this.backOff.nextMs(NO_LEADER_WAIT_MAX_MS);
  }

  private async openSession(address: string, signal: AbortSignal): Promise<SessionEnd> {
    // Sessions keep the description up to date. Reuse it, so that a new session need not wait for a slow engine.
    const description = this.description ?? (await this.describe(signal));
    const stream: DispatcherStream = this.parts.connector.connect(address);
    this.versions.beginSession();
    const { advertiseAddress } = this.parts;
    const ipv6Address = this.parts.findIpv6Address();
    const heldAssignments = this.tracker.beginSession();
    const { newestState } = this.versions;
    const heldFileIds = this.parts.tasks.retainedFileIds();
    const registration = {
      description,
      advertiseAddress,
      ...(ipv6Address === undefined ? {} : { ipv6Address }),
      ...(heldAssignments === undefined ? {} : { heldAssignments }),
      ...(newestState === undefined ? {} : { heldNetworkState: this.digests.describe(newestState) }),
      ...(heldFileIds.length === 0 ? {} : { heldFiles: { fileIds: heldFileIds } }),
    };
    const session = new Session(this.sessionParts(address), stream, registration);
    this.session = session;
    const end = await session.run(signal);
    this.session = undefined;
    return end;
  }

  private sessionParts(address: string): SessionDependencies {
    const { tasks, network, reporter, nodeRequests, containers, contact, usage, clock, logger, observer } = this.parts;
    return {
      tasks,
      network,
      proxy: this.parts.proxy,
      reporter,
      nodeRequests,
      containers,
      contact,
      usage,
      clock,
      logger,
      versions: this.versions,
      tracker: this.tracker,
      describe: async (signal) => await this.describe(signal),
      descriptionChanged: this.parts.descriptionChanged,
      onRegistered: (registered) => {
        this.redirects = 0;
        this.hasRegistered = true;
        observer.connected();
        logger.info('session-opened', { manager: address, sessionId: registered.sessionId });
        this.takeManagers(registered.managerAddresses);
      },
      onManagers: (addresses) => this.takeManagers(addresses),
    };
  }

  private takeManagers(addresses: readonly string[]): void {
    if (this.parts.managers.replace(addresses)) this.parts.onManagersChanged(this.parts.managers.all);
  }

  private async describe(signal: AbortSignal): Promise<NodeDescription> {
    const description = await this.parts.describe(signal);
    const { plannedStop } = this;
    this.description = plannedStop === undefined ? description : { ...description, plannedStop };
    return this.description;
  }
}
