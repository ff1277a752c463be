import { type NodeCredentials, RpcChannel } from '@skep/adapter-grpc';
import { NodeFileSystem } from '@skep/adapter-log-store';
import { isDiskFull } from '@skep/adapter-state-dir';
import { RunnableGroup, until } from '@skep/adapter-system';
import { mustExist } from '@skep/base';
import type { CaMethods, RaftMembershipMethods } from '@skep/contracts';
import type { RaftTransportEvents, Runnable } from '@skep/ports';
import { type Change, FEATURE_LEVEL_SUPPORTED } from '@skep/store';
import { LockFollower } from '../cluster/autolock/lock-follower.ts';
import { OwnCertificate } from '../cluster/ca/own-certificate.ts';
import { isMemberRefusal } from '../cluster/recovery/ask-to-join.ts';
import { rememberManagers } from '../cluster/recovery/known-managers.ts';
import { refuseLostLog } from '../cluster/recovery/lost-log.ts';
import { finishReplacement } from '../cluster/recovery/raft-directory.ts';
import { RedisFollower } from '../monitoring/history/redis-follower.ts';
import { DEFAULT_LISTEN_ADDRESS } from '../cluster/local-node/addresses.ts';
import { GrpcRaftTransport } from '../cluster/raft/grpc-transport.ts';
import { JOIN_DEADLINE_MS, type Joined } from '../cluster/raft/membership.ts';
import type { MemberDirectory, RaftNodeOptions } from '../cluster/raft/options.ts';
import { RaftNode } from '../cluster/raft/raft-node.ts';
import { PROPOSAL_DEADLINE_MS } from '../state/reconcile/propose-changes.ts';
import { ApiWiring } from './api-wiring.ts';
import { managerHealth } from './health.ts';
import { TimestampClock } from '../state/reconcile/timestamp-clock.ts';
import { createLeaderComponents } from './leader-components.ts';
import { LeaderDuties, untilLeading } from './leader-duties.ts';
import type { ClusterRuntimeOptions } from './runtime-options.ts';

/** Calls that are under way when the process stops may finish within this time. */
const STOP_GRACE_MS = 2_000;
/** Between attempts to become a raft member, while the cluster has no leader to ask. */
const JOIN_RETRY_MS = 1_000;

/**
 * The lifecycle of a manager as a member of a cluster: opens Raft, serves the API, and runs the leader's components
 * while it leads. Lives from `init`, `join` or the start of the process until it stops.
 */
export class ClusterRuntime implements Runnable {
  readonly name = 'cluster';
  readonly store: RaftNode;
  readonly wiring: ApiWiring;
  private readonly options: ClusterRuntimeOptions;

  private constructor(options: ClusterRuntimeOptions, wiring: ApiWiring) {
    this.options = options;
    this.store = wiring.store;
    this.wiring = wiring;
  }

  /** As they are now: the certificate is renewed while this manager runs. */
  get credentials(): NodeCredentials {
    return this.options.credentials;
  }

  /** Begins a new cluster with this manager as its only member. `initialise` writes its first objects. */
  static async bootstrap(options: ClusterRuntimeOptions): Promise<ClusterRuntime> {
    return ClusterRuntime.create(options, (raft) => RaftNode.bootstrap(raft));
  }

  /** Goes on as the member the machine is, or becomes one: what a cut-off join or recovery left is made up for. */
  static async join(options: ClusterRuntimeOptions, signal: AbortSignal): Promise<ClusterRuntime> {
    const { stateDirectory, logger } = options;
    if (await finishReplacement(stateDirectory)) logger.warn('cut-off-recovery-finished');
    if (await RaftNode.isMember(stateDirectory.path)) {
      await refuseLostLog(stateDirectory.raftPath);
      return ClusterRuntime.create(options, (raft) => RaftNode.open(raft));
    }
    const joined = await askToJoin(options, signal);
    return ClusterRuntime.create(options, (raft) => RaftNode.join(raft, joined));
  }

  /** Takes part for the first time, as the member that a leader has added. */
  static async joined(options: ClusterRuntimeOptions, joined: Joined): Promise<ClusterRuntime> {
    return ClusterRuntime.create(options, (raft) => RaftNode.join(raft, joined));
  }

  private static async create(
    options: ClusterRuntimeOptions,
    open: (raft: RaftNodeOptions) => Promise<RaftNode>,
  ): Promise<ClusterRuntime> {
    const { stateDirectory, state, credentials, random, logger, metrics } = options;
    const clock = new TimestampClock(options);
    let transport: GrpcRaftTransport | undefined;
    await stateDirectory.ensureDataKey();
    const store = await open({
      stateDirectory: stateDirectory.path,
      lock: stateDirectory.lock,
      fileSystem: new NodeFileSystem(async (error) => {
        const isReleased = isDiskFull(error) && (await stateDirectory.reserve.release());
        if (isReleased) logger.warn('disk-reserve-used');
        return isReleased;
      }),
      self: { nodeId: state.settings.nodeId, address: state.settings.advertiseAddress },
      createTransport: (events: RaftTransportEvents, directory: MemberDirectory) => {
        transport = new GrpcRaftTransport({ events, directory, credentials, logger });
        return transport;
      },
      clock,
      random,
      logger,
      observer: metrics,
      ...options.snapshots,
    });
    const followLeadership = (): void => clock.steady.setLeading(store.leadership().isReadyLeader);
    followLeadership();
    store.onLeadershipChange(followLeadership);
    return new ClusterRuntime(options, new ApiWiring(options, store, mustExist(transport, "raft's transport"), clock));
  }

  /** Serves and takes part until the signal aborts. Rejects when a part fails; the process must end then. */
  async run(signal: AbortSignal): Promise<void> {
    const { logger, clock, credentials, state } = this.options;
    const { wiring } = this;
    const forget = rememberManagers(this.store, this.options.stateDirectory, logger);
    const unfollow = this.options.metrics.follow(
      this.store,
      () => wiring.leading.dispatcher.current()?.sessionCount ?? 0,
    );
    const address = state.settings.listenAddress || DEFAULT_LISTEN_ADDRESS;
    const standard = await wiring.server.addStandardServices();
    const reportHealth = (isServing = managerHealth(this.store) === ''): void => {
      standard.setServing(isServing);
      this.options.onHealthChange?.(isServing);
    };
    reportHealth();
    const unwatch = this.store.onLeadershipChange(() => reportHealth());
    const listener = await wiring.server.listenTls({ address, credentials });
    logger.info('cluster-api-listening', { address, port: listener.port });
    const duties = new LeaderDuties({
      store: this.store,
      clock,
      logger,
      createComponents: () => createLeaderComponents(this.options, wiring),
      giveUpLeadership: () => this.store.giveUpLeadership(),
    });
    const certificate = new OwnCertificate({
      ...this.options,
      store: this.store,
      leaderClient: () => wiring.leaderLink.client<CaMethods>('Ca'),
    });
    const autolock = new LockFollower({ store: this.store, lock: this.options.stateDirectory.lock, clock, logger });
    const redis = new RedisFollower(this.store, wiring.archives);
    const reserve: Runnable = {
      name: 'disk-reserve',
      run: (within) => this.options.stateDirectory.reserve.maintain(this.options, within),
    };
    try {
      const parts = [
        this.store,
        redis,
        this.onceInitialised(duties),
        wiring.history,
        autolock,
        certificate,
        reserve,
        ...Object.values(wiring.ports),
      ];
      await new RunnableGroup('cluster', parts, logger).run(signal);
    } finally {
      unfollow();
      unwatch();
      reportHealth(false);
      wiring.guard.stop();
      wiring.audit.stop();
      wiring.pool.close();
      forget();
      await wiring.server.stop(STOP_GRACE_MS);
      // Until then writes that came before the handover are on their way to the new leader.
      wiring.leaderLink.close();
    }
  }

  /** Writes the first objects of a new cluster, once this manager leads it. */
  async initialise(change: Change, signal: AbortSignal): Promise<void> {
    await untilLeading(this.store, true, signal);
    const outcome = await this.store.propose(change, { deadlineMs: PROPOSAL_DEADLINE_MS });
    if (outcome.kind !== 'applied') throw new Error(`the first change of a cluster was refused: ${outcome.kind}`);
  }

  /** The leader's components need the cluster object, which a new cluster has yet to write. */
  private onceInitialised(part: Runnable): Runnable {
    const { store } = this;
    return {
      name: part.name,
      run: async (signal) => {
        const isInitialised = (): boolean => store.view.cluster() !== undefined;
        await until(isInitialised, (listener) => store.subscribe(listener), signal);
        if (!signal.aborted) await part.run(signal);
      },
    };
  }
}

/** Asks the managers in turn to be made a member, until one of them has seen to it. */
async function askToJoin(
  options: ClusterRuntimeOptions,
  signal: AbortSignal,
): Promise<Pick<Joined, 'raftId' | 'members'>> {
  const { state, credentials, clock, logger } = options;
  const { managerAddresses, advertiseAddress } = state.settings;
  for (let attempt = 0; !signal.aborted; attempt += 1) {
    const address = mustExist(managerAddresses[attempt % managerAddresses.length], "a manager's address");
    const channel = new RpcChannel({ address, credentials, keepConnected: false });
    try {
      const membership = channel.client<RaftMembershipMethods>('RaftMembership');
      return await membership.joinRaft(
        { address: advertiseAddress, raftId: '', featureLevel: FEATURE_LEVEL_SUPPORTED },
        { deadlineMs: JOIN_DEADLINE_MS, signal },
      );
    } catch (error) {
      if (isMemberRefusal(error)) throw error;
      logger.warn('raft-join-failed', { manager: address, error });
    } finally {
      channel.close();
    }
    await clock.sleep(JOIN_RETRY_MS, signal);
  }
  throw signal.reason;
}
