import { RpcServer } from '@skep/adapter-grpc';
import { createJoinToken, SECRET_BYTES } from '@skep/adapter-x509';
import type {
  CaMethods,
  DispatcherMethods,
  HealthMethods,
  ImageCopiesMethods,
  Node,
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
import { type CallContext, ownCall, RpcError, type RpcHandlers } from '@skep/ports';
import { AccessGuard } from '../api/operator/access.ts';
import { toRpcError } from '../api/operator/base/errors.ts';
import { StoreAccess } from '../api/operator/base/store-access.ts';
import { OPERATOR_METHODS } from '../api/operator/methods.ts';
import { loadAcme } from '../routes/load-acme.ts';
import { createOperatorApi, type OperatorApi } from '../api/operator/operator-api.ts';
import { withRequestLimits } from '../api/operator/request-limits.ts';
import { AuditLog } from '../api/audit/audit-log.ts';
import { auditedAuthorise, withAuditedDenials } from '../api/audit/audited-denials.ts';
import { withAuditedJoins } from '../api/audit/audited-joins.ts';
import { createCaHandlers } from '../cluster/ca/ca-handlers.ts';
import { createRotation } from '../cluster/ca/root-rotator.ts';
import { memberRefusal } from '../cluster/recovery/removed-nodes.ts';
import { createDispatcherHandlers } from '../orchestration/dispatcher/dispatcher-handlers.ts';
import type { Dispatcher } from '../orchestration/dispatcher/dispatcher.ts';
import { ArchiveHolder } from '../monitoring/history/archive-holder.ts';
import { History } from '../monitoring/history/history.ts';
import { findRedisProblem } from '../monitoring/history/redis-follower.ts';
import type { LogBroker } from '../monitoring/logs/log-broker.ts';
import { createLogBrokerHandlers, logSubscriber } from '../monitoring/logs/log-handlers.ts';
import { listEngineVolumes } from '../engines/pool/engine-access.ts';
import { EngineObserver } from '../engines/pool/engine-observer.ts';
import { EnginePool } from '../engines/pool/engine-pool.ts';
import { imageFetchHandlers } from '../engines/images/image-fetch-handlers.ts';
import type { RelayDependencies } from '../engines/images/image-relay.ts';
import { neededImageIds } from '../engines/images/image-retention.ts';
import { ImageSupply } from '../engines/images/image-supply.ts';
import { NodeArrivals } from '../engines/pool/node-arrivals.ts';
import type { GrpcRaftTransport } from '../cluster/raft/grpc-transport.ts';
import { membershipHandlers, removeMember } from '../cluster/raft/membership.ts';
import type { RaftNode } from '../cluster/raft/raft-node.ts';
import { dockerApiDialer, taskApiHandlers } from '../api/tunnels/api-connections.ts';
import { dialAsCaller } from '../api/tunnels/tunnel-access.ts';
import { TunnelBroker } from '../engines/pool/tunnel-broker.ts';
import type { TrafficMonitor } from '../monitoring/traffic/traffic-monitor.ts';
import type { UsageMonitor } from '../monitoring/usage/usage-monitor.ts';
import { ArtifactRestorer } from '../volumes/backups/artifacts/artifact-restorer.ts';
import type { RepositoryUpkeep } from '../volumes/backups/repository-upkeep.ts';
import { OperationProgress } from '../volumes/local-volumes/operation-progress.ts';
import type { TermTimeline } from '../state/reconcile/term-timeline.ts';
import type { TimestampClock } from '../state/reconcile/timestamp-clock.ts';
import { createHealthHandlers } from './health.ts';
import { LeaderLink } from './leader-link.ts';
import type { ClusterRuntimeOptions } from './runtime-options.ts';
import { TlsPort } from './tls-port.ts';
import { WhileLeading } from './while-leading.ts';

/** Connects the handlers that a member serves to operators, workers and other managers. Starts nothing. */
export class ApiWiring {
  readonly store: RaftNode;
  /** For stored times. Certificates use the machine's clock instead, because TLS checks them against that. */
  readonly clock: TimestampClock;
  /** For the edges that the process serves itself: the local socket. */
  readonly api: OperatorApi;
  readonly pool: EnginePool;
  readonly images: ImageSupply;
  readonly nodeId: string;
  /** The TCP ports in this manager's settings. */
  readonly ownPorts: readonly number[];
  readonly guard: AccessGuard;
  readonly audit: AuditLog;
  readonly archives = new ArchiveHolder();
  readonly server: RpcServer;
  readonly leaderLink: LeaderLink;
  readonly history: History;
  readonly volumeProgress = new OperationProgress();
  readonly ports: Readonly<Record<'dockerApi' | 'dashboard', TlsPort>>;
  readonly leading = {
    timeline: new WhileLeading<TermTimeline>(),
    dispatcher: new WhileLeading<Dispatcher>(),
    logBroker: new WhileLeading<LogBroker>(),
    trafficMonitor: new WhileLeading<TrafficMonitor>(),
    usageMonitor: new WhileLeading<UsageMonitor>(),
    repositoryUpkeep: new WhileLeading<RepositoryUpkeep>(),
  };
  private readonly options: ClusterRuntimeOptions;

  constructor(
    options: ClusterRuntimeOptions,
    store: RaftNode,
    transport: GrpcRaftTransport,
    timestamps: TimestampClock,
  ) {
    this.clock = timestamps;
    this.options = options;
    this.store = store;
    this.leaderLink = new LeaderLink(store, options.credentials);
    const { clock, random, signer, logger } = options;
    const askNode: Dispatcher['ask'] = async (nodeId, inquiry, deadlineMs, signal) => {
      const dispatcher = this.leading.dispatcher.current();
      if (dispatcher === undefined) throw new RpcError('unavailable', 'This manager is not the leader. Try again.');
      return dispatcher.ask(nodeId, inquiry, deadlineMs, signal);
    };
    const logBroker = this.leading.logBroker.current;
    this.nodeId = options.state.settings.nodeId;
    const addresses = [options.dockerApiAddress, options.dashboardAddress, options.metricsAddress];
    this.ownPorts = addresses.flatMap((address) => Number(address.split(':').at(-1)) || []);
    this.audit = new AuditLog({
      ...options,
      store,
      selfNodeId: this.nodeId,
      append: (records, signal) => this.api.Audit.appendAuditRecords({ records }, ownCall(signal)),
    });
    const { archives } = this;
    this.history = new History({ ...options, store, archives, selfNodeId: this.nodeId, observer: options.metrics });
    this.guard = new AccessGuard({ store, clock, audit: this.audit });
    const arrivals = new NodeArrivals(store, clock);
    // A tunnel is this manager's own; whoever uses it was authorised before.
    const tunnels = new TunnelBroker({
      random,
      clock,
      isExpected: (nodeId) => arrivals.isExpected(nodeId),
      requestTunnel: (request, signal) => this.api.Engines.requestTunnel(request, ownCall(signal)),
      authorised: (...call) => dialAsCaller(this, ...call),
    });
    this.pool = new EnginePool({
      selfNodeId: this.nodeId,
      nodes: () => store.view.list('node'),
      arrivals,
      dial: (target, signal) => tunnels.dial(target, signal),
    });
    this.ports = createTlsPorts(options, store);
    this.server = new RpcServer({ logger, mapError: toRpcError });
    this.images = this.serveImages((target, signal) => tunnels.dial(target, signal));
    const api = createOperatorApi({
      images: this.images,
      dashboardPort: Number(options.dashboardAddress.split(':').at(-1)) || undefined,
      loadAcme,
      logger,
      openDashboardPort: () => this.ports.dashboard.open(),
      replaceSession: (request, signal) => this.api.Dashboard.replaceSession(request, ownCall(signal)),
      guard: this.guard,
      audit: this.audit,
      signer,
      leaderClient: (service) => this.leaderLink.client(service),
      connectToLeader: (signal) => this.leaderLink.whenConnected(signal),
      subscribeLogs: logSubscriber(logBroker, store, this.history, clock),
      history: this.history,
      trafficHandlers: this.trafficHandlers(),
      withAnswersWarnings: (states) => this.leading.trafficMonitor.current()?.withAnswersWarnings(states) ?? states,
      routeChecks: () => this.leading.trafficMonitor.current()?.routeChecks,
      timeline: this.leading.timeline.current,
      watchUsage: (...call) => this.watchUsage(...call),
      repositoryUpkeep: this.leading.repositoryUpkeep.current,
      dialNode: tunnels.dialNode,
      dialDockerApi: dockerApiDialer(options.dockerApi),
      findRedisProblem: (settings, signal) => findRedisProblem(store.view, settings, signal),
      listEngineVolumes: (signal) => listEngineVolumes(this.pool, signal),
      ownPorts: this.ownPorts,
      engines: new EngineObserver(this.pool),
      pool: this.pool,
      volumeProgress: this.volumeProgress,
      proxyIndexes: () => this.leading.dispatcher.current()?.proxyIndexes(),
      isNetworkApplied: () => this.leading.dispatcher.current()?.isNetworkApplied ?? true,
      store,
      clock: timestamps,
      random,
      selfNodeId: this.nodeId,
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
    this.api = withRequestLimits(api, store);
    const ca = createCaHandlers({
      store,
      signer,
      clock,
      random,
      leaderClient: () => this.leaderLink.client<CaMethods>('Ca'),
    });
    const clientOf = (raftId: string): ReturnType<GrpcRaftTransport['membershipOf']> => transport.membershipOf(raftId);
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
    this.serve<CaMethods>('Ca', withAuditedJoins(ca, this.audit));
    const dispatcher = createDispatcherHandlers(store, this.leading.dispatcher.current);
    this.serve<DispatcherMethods>('Dispatcher', dispatcher);
    this.serve<LogBrokerMethods>('LogBroker', createLogBrokerHandlers(logBroker));
    this.serve<TaskOutputMethods>('TaskOutput', this.history.intake.handlers());
    this.serve<OutputCopiesMethods>('OutputCopies', this.history.copies.handlers());
    const health = createHealthHandlers(() => store);
    this.serve<HealthMethods>('Health', health);
  }

  private trafficHandlers(): OperatorApi['Traffic'] {
    const monitor = (): TrafficMonitor => whenReady(this.leading.trafficMonitor.current());
    return {
      watchTraffic: async (request, context, out) =>
        monitor().watch(request, { principal: this.guard.principalOf(context), signal: context.signal, out }),
      listFailedRequests: async (request, context) => monitor().listFailures(request, this.guard.principalOf(context)),
    };
  }

  private async watchUsage(...[request, context, out]: Parameters<OperatorApi['Usage']['watchUsage']>): Promise<void> {
    const monitor = whenReady(this.leading.usageMonitor.current());
    await monitor.watch(request, { principal: this.guard.principalOf(context), signal: context.signal, out });
  }

  private serveImages(dial: RelayDependencies['dial']): ImageSupply {
    const { pool } = this;
    const { clock, logger } = this.options;
    const backups = new ArtifactRestorer({ ...this.options, pool, store: this.store });
    const images = new ImageSupply({
      backups,
      pool,
      clock,
      logger,
      dial,
      neededIds: () => neededImageIds(this.store.view),
      listNames: async (names, signal) => (await this.api.Images.listImageNames({ names }, ownCall(signal))).names,
    });
    const access = new StoreAccess(this.store, clock);
    const taskOf = async (id: string, context: CallContext): Promise<Task | undefined> =>
      (await access.read(context)).get('task', id);
    const serviceOf = (id: string): Service | undefined => this.store.view.get('service', id);
    const tasksOf = (id: string): readonly Task[] => this.store.view.tasksOfService(id);
    const nodeOf = (id: string): Node | undefined => this.store.view.get('node', id);
    const handlers = imageFetchHandlers({ pool, images, backups, taskOf, serviceOf, tasksOf, nodeOf, clock });
    this.serve<ImageCopiesMethods>('ImageCopies', handlers);
    return images;
  }

  /** The server authorises before it decodes a request, so that a refused caller costs no decoding. */
  private serve<Methods>(service: string, handlers: RpcHandlers<Methods>): void {
    const authorise = this.guard.authorise(service);
    // The operator API records its own denials, and so do the CA's handlers.
    if (service in OPERATOR_METHODS) return this.server.addService<Methods>(service, handlers, authorise);
    const audited = service === 'Ca' ? handlers : withAuditedDenials(handlers, this.audit);
    this.server.addService<Methods>(service, audited, auditedAuthorise(authorise, this.audit));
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

function whenReady<Component>(component: Component | undefined): Component {
  if (component === undefined) throw new RpcError('unavailable', 'The leader is not ready yet. Try again.');
  return component;
}
