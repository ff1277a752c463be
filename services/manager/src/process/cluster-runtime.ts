import { type NodeCredentials, RpcChannel, RpcServer } from '@skep/adapter-grpc';
import type { NodeState, StateDirectory } from '@skep/adapter-state-dir';
import { RunnableGroup } from '@skep/adapter-system';
import { createJoinToken, SECRET_BYTES } from '@skep/adapter-x509';
import { mustExist } from '@skep/base';
import type {
  CaMethods,
  DispatcherMethods,
  HealthMethods,
  ImageCopiesMethods,
  LogBrokerMethods,
  OutputCopiesMethods,
  RaftMembershipMethods,
  RaftMethods,
  Service,
  Task,
  TaskApiMethods,
  TaskOutputMethods,
  TunnelsMethods,
} from '@skep/contracts';
import {
  type CallContext,
  type Clock,
  type Logger,
  type RaftTransportEvents,
  type Random,
  RpcError,
  type RpcHandlers,
  type Runnable,
  type Signer,
} from '@skep/ports';
import { type Change, FEATURE_LEVEL_SUPPORTED } from '@skep/store';
import { AccessGuard } from '../api/access.ts';
import { AuditLog } from '../audit/audit-log.ts';
import { withAuditedJoins } from '../audit/audited-joins.ts';
import { createOperatorApi, type OperatorApi } from '../api/operator-api.ts';
import { Autoscaler } from '../controllers/autoscaling/autoscaler.ts';
import { queryPrometheus } from '../controllers/autoscaling/prometheus-query.ts';
import { UsageBoard } from '../controllers/autoscaling/usage-board.ts';
import { LockFollower } from '../autolock/lock-follower.ts';
import { createBackupComponents } from '../backups/backup-components.ts';
import { createCaHandlers } from '../ca/ca-handlers.ts';
import { OwnCertificate } from '../ca/own-certificate.ts';
import { createRotation, RootRotator } from '../ca/root-rotator.ts';
import { isMemberRefusal } from '../cluster-operations/ask-to-join.ts';
import { rememberManagers } from '../cluster-operations/known-managers.ts';
import { refuseLostLog } from '../cluster-operations/lost-log.ts';
import { finishReplacement } from '../cluster-operations/raft-directory.ts';
import { memberRefusal } from '../cluster-operations/removed-nodes.ts';
import { toRpcError } from '../api/base/errors.ts';
import { StoreAccess } from '../api/base/store-access.ts';
import { Dispatcher } from '../dispatcher/dispatcher.ts';
import { createDispatcherHandlers } from '../dispatcher/dispatcher-handlers.ts';
import { ContainerController } from '../controllers/container-controller.ts';
import { createControllers } from '../controllers/controllers.ts';
import { EngineObserver } from '../pool/engine-observer.ts';
import { EnginePool } from '../pool/engine-pool.ts';
import { imageFetchHandlers } from '../pool/image-fetch-handlers.ts';
import { ImageSupply } from '../pool/image-supply.ts';
import { StaleNameSweeper } from '../pool/stale-name-sweeper.ts';
import type { DashboardServer } from '../dashboard/dashboard-server.ts';
import type { DockerServer } from '../http/docker-server.ts';
import { TlsPort } from './tls-port.ts';
import { findServiceVolumeDenial } from '../pool/engine-access.ts';
import { dockerApiDialer, taskApiHandlers } from '../tunnels/api-connections.ts';
import { authoriseTunnel } from '../tunnels/tunnel-access.ts';
import { TunnelBroker } from '../tunnels/tunnel-broker.ts';
import { LeaderDuties } from './leader-duties.ts';
import { PROPOSAL_DEADLINE_MS } from '../reconcile/propose-changes.ts';
import { DEFAULT_LISTEN_ADDRESS } from '../local-node/addresses.ts';
import { ArchiveHolder } from '../history/archive-holder.ts';
import { findRedisProblem, RedisFollower } from '../history/redis-follower.ts';
import { History } from '../history/history.ts';
import { LogBroker } from '../logs/log-broker.ts';
import { createLogBrokerHandlers, logSubscriber } from '../logs/log-handlers.ts';
import { GrpcRaftTransport } from '../raft-node/grpc-transport.ts';
import { JOIN_DEADLINE_MS, type Joined, membershipHandlers, removeMember } from '../raft-node/membership.ts';
import type { MemberDirectory, RaftNodeOptions, SnapshotSettings } from '../raft-node/options.ts';
import { RaftNode } from '../raft-node/raft-node.ts';
import { SteadyClock } from '../reconcile/steady-clock.ts';
import { TimeRepairer } from '../reconcile/time-repairer.ts';
import type { ManagerMetrics } from '../telemetry/manager-metrics.ts';
import { VolumeController } from '../controllers/volume-controller.ts';
import { UsageMonitor } from '../usage/usage-monitor.ts';
import { createMoveComponents } from '../volume-data/move-components.ts';
import { OperationProgress } from '../volume-data/operation-progress.ts';
import { createHealthHandlers, managerHealth } from './health.ts';
import { LeaderLink } from './leader-link.ts';

/** Calls that are under way when the process stops may finish within this time. */
const STOP_GRACE_MS = 2_000;
/** Between attempts to become a raft member, while the cluster has no leader to ask. */
const JOIN_RETRY_MS = 1_000;

export interface ClusterRuntimeOptions {
  readonly stateDirectory: StateDirectory;
  readonly state: NodeState;
  readonly credentials: NodeCredentials;
  readonly signer: Signer;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: ManagerMetrics;
  readonly productVersion: string;
  readonly snapshots: SnapshotSettings;
  readonly hostname: string;
  readonly dockerApi: () => DockerServer;
  /** host:port for the Docker API over TLS; empty for none. */
  readonly dockerApiAddress: string;
  readonly dashboard: () => Pick<DashboardServer, 'listenTls'>;
  readonly dashboardAddress: string;
  /** Called when this manager begins or ceases to serve. */
  readonly onHealthChange?: (isServing: boolean) => void;
}

/**
 * Everything a manager does as a member of a cluster: consensus, its API towards operators, workers and other managers,
 * and, while it leads, the leader's duties. Lives from `init`, `join` or the start of the process until it stops.
 */
export class ClusterRuntime implements Runnable {
  readonly name = 'cluster';
  readonly store: RaftNode;
  /** For the edges that the process serves itself: the local socket. */
  readonly api: OperatorApi;
  readonly pool: EnginePool;
  readonly images: ImageSupply;
  readonly nodeId: string;
  readonly guard: AccessGuard;
  readonly audit: AuditLog;
  readonly archives = new ArchiveHolder();
  private readonly options: ClusterRuntimeOptions;
  private readonly server: RpcServer;
  private readonly leaderLink: LeaderLink;
  private readonly history: History;
  private readonly volumeProgress = new OperationProgress();
  private readonly ports: Readonly<Record<'dockerApi' | 'dashboard', TlsPort>>;
  private dispatcher: Dispatcher | undefined;
  private logBroker: LogBroker | undefined;
  private usageMonitor: UsageMonitor | undefined;

  private constructor(options: ClusterRuntimeOptions, store: RaftNode, transport: GrpcRaftTransport) {
    this.options = options;
    this.store = store;
    this.leaderLink = new LeaderLink(store, options.credentials);
    const { clock, random, signer, logger } = options;
    const askNode: Dispatcher['ask'] = async (nodeId, inquiry, deadlineMs, signal) => {
      if (this.dispatcher === undefined)
        throw new RpcError('unavailable', 'This manager is not the leader. Try again.');
      return this.dispatcher.ask(nodeId, inquiry, deadlineMs, signal);
    };
    const logBroker = (): LogBroker | undefined => this.logBroker;
    this.nodeId = options.state.settings.nodeId;
    this.audit = new AuditLog({
      ...options,
      store,
      selfNodeId: this.nodeId,
      append: (records, signal) => this.api.Audit.appendAuditRecords({ records }, ownCall(signal)),
    });
    const { archives } = this;
    this.history = new History({ ...options, store, archives, selfNodeId: this.nodeId, observer: options.metrics });
    this.guard = new AccessGuard({ store, clock, audit: this.audit });
    // A tunnel is this manager's own; whoever uses it was authorised before.
    const tunnels = new TunnelBroker({
      random,
      requestTunnel: (request, signal) => this.api.Engines.requestTunnel(request, ownCall(signal)),
      authorise: (target, context) => authoriseTunnel(this, target, context),
    });
    this.pool = new EnginePool({
      selfNodeId: this.nodeId,
      nodes: () => store.view.list('node'),
      dial: (target, signal) => tunnels.dial(target, signal),
    });
    this.ports = createTlsPorts(options, store);
    this.api = createOperatorApi({
      openDashboardPort: () => this.ports.dashboard.open(),
      replaceSession: (request, signal) => this.api.Dashboard.replaceSession(request, ownCall(signal)),
      guard: this.guard,
      audit: this.audit,
      signer,
      leaderClient: (service) => this.leaderLink.client(service),
      subscribeLogs: logSubscriber(logBroker, store, this.history),
      history: this.history,
      watchUsage: (...call) => this.watchUsage(...call),
      dialNode: tunnels.dialNode,
      dialDockerApi: dockerApiDialer(options.dockerApi),
      findRedisProblem: (settings, signal) => findRedisProblem(store.view, settings, signal),
      volumeDenial: (...question) => findServiceVolumeDenial({ view: store.view, pool: this.pool }, ...question),
      engines: new EngineObserver(this.pool),
      pool: this.pool,
      volumeProgress: this.volumeProgress,
      isNetworkApplied: () => this.dispatcher?.isNetworkApplied ?? true,
      store,
      clock,
      random,
      selfNodeId: options.state.settings.nodeId,
      productVersion: options.productVersion,
      askNode,
      createJoinToken: (rootPem) => createJoinToken(rootPem, random.bytes(SECRET_BYTES)),
      createRotation: (cluster) => createRotation(signer, cluster, clock.wallTimeMs()),
      raft: {
        removeMember: (raftId, within) => removeMember(store, raftId, within),
        giveUpLeadership: () => store.giveUpLeadership(),
        captureState: () => store.captureState(),
      },
    });
    const ca = createCaHandlers({
      store,
      signer,
      clock,
      random,
      leaderClient: () => this.leaderLink.client<CaMethods>('Ca'),
    });
    const clientOf = (raftId: string): ReturnType<GrpcRaftTransport['membershipOf']> => transport.membershipOf(raftId);
    this.server = new RpcServer({ logger, mapError: toRpcError });
    this.guard.onRightsChanged((isAffected) => this.server.reauthorise(isAffected));
    this.serve<RaftMethods>('Raft', transport.handlers());
    this.serve<RaftMembershipMethods>(
      'RaftMembership',
      membershipHandlers({
        node: store,
        random,
        clientOf,
        refusalOf: (nodeId, level) => memberRefusal(store.view, nodeId, level),
      }),
    );
    for (const [service, handlers] of Object.entries(this.api)) this.serve<unknown>(service, handlers);
    this.serve<TunnelsMethods>('Tunnels', tunnels.handlers);
    this.serve<TaskApiMethods>('TaskApi', taskApiHandlers(this, options.dockerApi));
    this.images = this.serveImages();
    this.serve<CaMethods>('Ca', withAuditedJoins(ca, this.audit));
    const dispatcher = createDispatcherHandlers(store, () => this.dispatcher);
    this.serve<DispatcherMethods>('Dispatcher', dispatcher);
    this.serve<LogBrokerMethods>('LogBroker', createLogBrokerHandlers(logBroker));
    this.serve<TaskOutputMethods>('TaskOutput', this.history.intake.handlers());
    this.serve<OutputCopiesMethods>('OutputCopies', this.history.copies.handlers());
    const health = createHealthHandlers(() => store);
    this.serve<HealthMethods>('Health', health);
  }

  private async watchUsage(...[request, context, out]: Parameters<OperatorApi['Usage']['watchUsage']>): Promise<void> {
    if (this.usageMonitor === undefined) throw new RpcError('unavailable', 'The leader is not ready yet. Try again.');
    await this.usageMonitor.watch(request, { principal: this.guard.principalOf(context), signal: context.signal, out });
  }

  private monitorUsage(usages: UsageBoard): Runnable {
    const monitor = new UsageMonitor({ store: this.store, clock: this.options.clock, usages, selfNodeId: this.nodeId });
    return {
      name: monitor.name,
      run: async (signal) => {
        this.usageMonitor = monitor;
        try {
          await monitor.run(signal);
        } finally {
          this.usageMonitor = undefined;
        }
      },
    };
  }

  private serveImages(): ImageSupply {
    const { pool } = this;
    const { clock, logger } = this.options;
    const images = new ImageSupply({
      pool,
      clock,
      logger,
      listNames: async (names, signal) => (await this.api.Images.listImageNames({ names }, ownCall(signal))).names,
    });
    const access = new StoreAccess(this.store, clock);
    const taskOf = async (id: string, context: CallContext): Promise<Task | undefined> =>
      (await access.read(context)).get('task', id);
    const serviceOf = (id: string): Service | undefined => this.store.view.get('service', id);
    const tasksOf = (id: string): readonly Task[] => this.store.view.tasksOfService(id);
    const handlers = imageFetchHandlers({ pool, images, taskOf, serviceOf, tasksOf, clock });
    this.serve<ImageCopiesMethods>('ImageCopies', handlers);
    return images;
  }

  /** The server authorises before it decodes a request, so that a refused caller costs no decoding. */
  private serve<Methods>(service: string, handlers: RpcHandlers<Methods>): void {
    this.server.addService<Methods>(service, handlers, this.guard.authorise(service));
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
    const { stateDirectory, state, credentials, clock, random, logger, metrics } = options;
    let transport: GrpcRaftTransport | undefined;
    await stateDirectory.ensureDataKey();
    const store = await open({
      stateDirectory: stateDirectory.path,
      lock: stateDirectory.lock,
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
    return new ClusterRuntime(options, store, mustExist(transport, "raft's transport"));
  }

  /** Serves and takes part until the signal aborts. Rejects when a part fails; the process must end then. */
  async run(signal: AbortSignal): Promise<void> {
    const { logger, clock, credentials, state } = this.options;
    const forget = rememberManagers(this.store, this.options.stateDirectory, logger);
    const unfollow = this.options.metrics.follow(this.store, () => this.dispatcher?.sessionCount ?? 0);
    const address = state.settings.listenAddress || DEFAULT_LISTEN_ADDRESS;
    const standard = await this.server.addStandardServices();
    const reportHealth = (isServing = managerHealth(this.store) === ''): void => {
      standard.setServing(isServing);
      this.options.onHealthChange?.(isServing);
    };
    reportHealth();
    const unwatch = this.store.onLeadershipChange(() => reportHealth());
    const listener = await this.server.listenTls({ address, credentials });
    logger.info('cluster-api-listening', { address, port: listener.port });
    const duties = new LeaderDuties({
      store: this.store,
      clock,
      logger,
      createComponents: () => this.createLeaderParts(),
      giveUpLeadership: () => this.store.giveUpLeadership(),
    });
    const certificate = new OwnCertificate({
      ...this.options,
      store: this.store,
      leaderClient: () => this.leaderLink.client<CaMethods>('Ca'),
    });
    const autolock = new LockFollower({ store: this.store, lock: this.options.stateDirectory.lock, clock, logger });
    const redis = new RedisFollower(this.store, this.archives);
    try {
      const parts = [
        this.store,
        redis,
        this.onceInitialised(duties),
        this.history,
        autolock,
        certificate,
        ...Object.values(this.ports),
      ];
      await new RunnableGroup('cluster', parts, logger).run(signal);
    } finally {
      unfollow();
      unwatch();
      reportHealth(false);
      this.guard.stop();
      this.audit.stop();
      this.pool.close();
      forget();
      await this.server.stop(STOP_GRACE_MS);
      // Until then writes that came before the handover are on their way to the new leader.
      this.leaderLink.close();
    }
  }

  /** Writes the first objects of a new cluster, once this manager leads it. */
  async initialise(change: Change, signal: AbortSignal): Promise<void> {
    await this.readyToLead(signal);
    const outcome = await this.store.propose(change, { deadlineMs: PROPOSAL_DEADLINE_MS });
    if (outcome.kind !== 'applied') throw new Error(`the first change of a cluster was refused: ${outcome.kind}`);
  }

  private async readyToLead(signal: AbortSignal): Promise<void> {
    if (this.store.leadership().isReadyLeader || signal.aborted) return;
    await new Promise<void>((resolve) => {
      const unsubscribe = this.store.onLeadershipChange((leadership) => {
        if (!leadership.isReadyLeader) return;
        unsubscribe();
        resolve();
      });
      signal.addEventListener('abort', () => resolve(), { once: true });
    });
  }

  /**
   * Nothing on the leader can work before the cluster has its object: in a new cluster the first change is still to
   * come.
   */
  private onceInitialised(part: Runnable): Runnable {
    const { store } = this;
    return {
      name: part.name,
      run: async (signal) => {
        if (store.view.cluster() === undefined) {
          await new Promise<void>((resolve) => {
            const unsubscribe = store.subscribe(() => {
              if (store.view.cluster() === undefined) return;
              unsubscribe();
              resolve();
            });
            signal.addEventListener('abort', () => resolve(), { once: true });
          });
        }
        if (!signal.aborted) await part.run(signal);
      },
    };
  }

  private createLeaderParts(): readonly Runnable[] {
    const { clock, random, logger } = this.options;
    const dependencies = { store: this.store, clock, random, logger };
    const steady = { ...dependencies, clock: new SteadyClock(dependencies) };
    const usages = new UsageBoard(dependencies);
    const autoscaler = new Autoscaler({
      ...steady,
      usages,
      query: queryPrometheus,
      observer: this.options.metrics,
    });
    const dispatcher = new Dispatcher({ ...dependencies, usages });
    const serving: Runnable = {
      name: dispatcher.name,
      run: async (signal) => {
        this.dispatcher = dispatcher;
        try {
          await dispatcher.run(signal);
        } finally {
          this.dispatcher = undefined;
        }
      },
    };
    const volumes = new VolumeController({
      ...dependencies,
      ask: async (...question) => dispatcher.ask(...question),
      observer: this.options.metrics,
    });
    const staleNames = new StaleNameSweeper({ ...dependencies, pool: this.pool });
    const logBroker = new LogBroker(dependencies);
    const brokering: Runnable = {
      name: logBroker.name,
      run: async (signal) => {
        this.logBroker = logBroker;
        try {
          await logBroker.run(signal);
        } finally {
          this.logBroker = undefined;
        }
      },
    };
    const containers = new ContainerController({ ...dependencies, engines: new EngineObserver(this.pool) });
    const volumeData = { ...dependencies, pool: this.pool, progress: this.volumeProgress };
    const rotator = new RootRotator({ ...dependencies, signer: this.options.signer });
    return [
      ...createControllers(steady),
      new TimeRepairer(steady),
      rotator,
      autoscaler,
      this.monitorUsage(usages),
      volumes,
      containers,
      ...createMoveComponents(volumeData),
      ...createBackupComponents({ ...volumeData, ...steady, captureState: () => this.store.captureState() }),
      staleNames,
      serving,
      brokering,
    ];
  }
}

function createTlsPorts(options: ClusterRuntimeOptions, store: RaftNode): Record<'dockerApi' | 'dashboard', TlsPort> {
  return {
    dockerApi: new TlsPort({
      ...options,
      store,
      name: 'docker-api',
      address: options.dockerApiAddress,
      openedBy: 'user',
      listen: (address, clusterId, context) => options.dockerApi().listenTls(address, clusterId, context),
    }),
    dashboard: new TlsPort({
      ...options,
      store,
      name: 'dashboard',
      address: options.dashboardAddress,
      openedBy: 'session',
      listen: (address, _clusterId, context) => options.dashboard().listenTls(address, context),
    }),
  };
}

/** The context of a call that this manager makes for itself. */
function ownCall(signal: AbortSignal): CallContext {
  return { caller: { kind: 'internal' }, signal, remoteAddress: 'local' };
}

/** Asks the managers in turn to be made a member, until one of them has seen to it. */
async function askToJoin(
  options: ClusterRuntimeOptions,
  signal: AbortSignal,
): Promise<{
  readonly raftId: string;
  readonly members: Joined['members'];
}> {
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
