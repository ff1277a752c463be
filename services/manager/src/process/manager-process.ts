import { RpcServer } from '@skep/adapter-grpc';
import { LOCKED_MESSAGE, type NodeState, type StateDirectory } from '@skep/adapter-state-dir';
import { systemAddresses, systemNetworks } from '@skep/adapter-system';
import type { HealthMethods, LocalNodeMethods, RecoveryMethods } from '@skep/contracts';
import { type Clock, type Logger, type Random, RpcError, type RpcHandlers, type Signer } from '@skep/ports';
import { authoriseWithoutStore } from '../api/operator/access.ts';
import { withAudit } from '../api/audit/audited-handlers.ts';
import { OPERATOR_METHODS, type OperatorServices } from '../api/operator/methods.ts';
import { toLockedRpcError } from '../cluster/autolock/unlock-handlers.ts';
import { createRecoveryHandlers } from '../cluster/recovery/recovery-handlers.ts';
import { toRpcError } from '../api/operator/base/errors.ts';
import { DashboardServer } from '../api/dashboard/dashboard-server.ts';
import { Backend } from '../api/docker/backend.ts';
import { DockerServer } from '../api/docker/docker-server.ts';
import { AddressGuard } from '../cluster/local-node/address-guard.ts';
import { isAddressTaken } from '../cluster/local-node/cluster-port.ts';
import { createLocalNodeHandlers } from '../cluster/local-node/local-node-handlers.ts';
import { ELECTION_TIMEOUT_TICKS, HEARTBEAT_TICKS } from '../cluster/raft/limits.ts';
import type { SnapshotSettings } from '../cluster/raft/options.ts';
import type { ManagerMetrics } from '../monitoring/metrics/manager-metrics.ts';
import { ClusterMembership } from './cluster-membership.ts';
import { createHealthHandlers, managerHealth } from './health.ts';
import { whenInCluster } from './in-cluster.ts';
import { readProblem, writeProblem } from './problem-file.ts';

/** Calls on the local socket that are under way when the process stops. */
const STOP_GRACE_MS = 1_000;
const NO_CLUSTER =
  'This node is not part of a cluster. Run "swarmctl init" to create one, or "swarmctl join" to join one.';

export interface ManagerProcessOptions {
  readonly socketPath: string;
  readonly dockerApiSocketPath: string;
  readonly dockerApiAddress: string;
  readonly dashboardAddress: string;
  readonly metricsAddress: string;
  readonly stateDirectory: StateDirectory;
  readonly signer: Signer;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: ManagerMetrics;
  readonly productVersion: string;
  readonly hostname: string;
  readonly snapshots: SnapshotSettings;
}

/**
 * A manager process: listens on its local socket from the start, and is a member of a cluster as soon as it has been
 * told to begin or join one, or was one when it was last stopped.
 */
export class ManagerProcess {
  private readonly options: ManagerProcessOptions;
  private readonly local: RpcServer;
  readonly dockerApi: DockerServer;
  /** Shown by `init` and `join`. */
  readonly startWarnings: string[] = [];
  private readonly dashboard: DashboardServer;
  private readonly stop = new AbortController();
  private readonly membership: ClusterMembership;
  private setServing: ((isServing: boolean) => void) | undefined;
  /** The socket of a member answers before its log has been read. */
  private isStarting = false;
  private readonly ended = Promise.withResolvers<void>();

  constructor(options: ManagerProcessOptions) {
    this.options = options;
    this.local = new RpcServer({
      logger: options.logger,
      mapError: (error) => toLockedRpcError(error) ?? toRpcError(error),
    });
    const membership = new ClusterMembership(
      {
        ...options,
        dockerApi: () => this.dockerApi,
        dashboard: () => this.dashboard,
        onRefusal: (refusal) => writeProblem(options.socketPath, refusal),
        onHealthChange: (isServing) => this.setServing?.(isServing),
      },
      this.stop.signal,
    );
    this.membership = membership;
    // A part that fails ends the process: whoever started it starts it again, from its disk.
    membership.failure.catch((error: unknown) => this.ended.reject(error));
    const audited = <Methods>(handlers: RpcHandlers<Methods>): RpcHandlers<Methods> =>
      withAudit(handlers, options.hostname, () => membership.runtime?.wiring.audit);
    const localNode = createLocalNodeHandlers({
      ...options,
      localAddresses: systemAddresses,
      machineNetworks: systemNetworks,
      isAddressTaken,
      startWarnings: () => this.startWarnings,
      startCluster: (state, change) => membership.bootstrap(state, change),
      joinRaft: (state) => membership.resume(state),
      isServing: () => membership.runtime !== undefined,
      describeLoss: () => membership.describeLoss(),
      halt: () => membership.halt(''),
      isLocked: () => membership.isLocked,
      onUnlocked: (state) => this.onUnlocked(state),
    });
    this.local.addService<LocalNodeMethods>(
      'LocalNode',
      audited<LocalNodeMethods>(localNode),
      authoriseWithoutStore('LocalNode'),
    );
    const refusal = (): string => membership.refusal;
    for (const service of Object.keys(OPERATOR_METHODS) as (keyof OperatorServices)[]) {
      const handlers = whenInCluster<unknown>(
        service,
        () => membership.runtime?.wiring.api[service],
        () => this.notServing(),
      );
      this.local.addService<unknown>(service, handlers, authoriseWithoutStore(service));
    }
    const recovery = createRecoveryHandlers({
      ...options,
      localAddresses: systemAddresses,
      store: () => membership.runtime?.store,
      refusal,
      halt: (why) => membership.halt(why),
      resume: (state) => membership.resume(state),
      startJoined: (state, joined) => membership.startJoined(state, joined),
    });
    const backend = new Backend({
      ...options,
      active: () => membership.runtime?.wiring,
      refusal,
      describeUnusedState: () => options.stateDirectory.describeUnusedState(),
      isLocked: () => membership.isLocked,
      localNode,
      recovery,
      localAddresses: systemAddresses,
      raft: {
        SnapshotInterval: options.snapshots.snapshotEntries,
        KeepOldSnapshots: options.snapshots.keepOldSnapshots,
        ElectionTick: ELECTION_TIMEOUT_TICKS,
        HeartbeatTick: HEARTBEAT_TICKS,
      },
    });
    this.dockerApi = new DockerServer(backend);
    this.dashboard = new DashboardServer(backend, this.dockerApi);
    const health = createHealthHandlers(() => membership.runtime?.store, refusal);
    this.local.addService<RecoveryMethods>(
      'Recovery',
      audited<RecoveryMethods>(recovery),
      authoriseWithoutStore('Recovery'),
    );
    this.local.addService<HealthMethods>('Health', health, authoriseWithoutStore('Health'));
  }

  /** Empty when the manager can do its work, else why not. */
  get health(): string {
    return this.membership.refusal || managerHealth(this.membership.runtime?.store);
  }

  /** True while the process waits for the unlock key. */
  get isLocked(): boolean {
    return this.membership.isLocked;
  }

  /** Listens, and goes on as what the machine is. Then runs until `end` is called or a part fails. */
  async run(): Promise<void> {
    const { stateDirectory, socketPath, logger } = this.options;
    this.setServing = (await this.local.addStandardServices()).setServing;
    this.setServing(false);
    const settings = await stateDirectory.loadSettings();
    const isLocked = settings !== undefined && (await stateDirectory.lock.isLocked());
    this.isStarting = settings?.role === 'manager' && !isLocked;
    if (isLocked) {
      await this.membership.halt(LOCKED_MESSAGE);
      logger.warn('manager-locked', { remedy: LOCKED_MESSAGE });
    }
    await this.local.listenUnix(socketPath);
    logger.info('local-api-listening', { socketPath });
    const guarding = this.guardAddress().catch((error: unknown) => this.ended.reject(error));
    try {
      await stateDirectory.followAddress(systemAddresses());
      const state = isLocked ? undefined : await stateDirectory.loadIdentity();
      if (state?.settings.role === 'manager') await this.resume(state);
      this.isStarting = false;
      writeProblem(socketPath, this.membership.refusal);
      await this.ended.promise;
      await this.membership.ended();
    } finally {
      this.stop.abort();
      await guarding;
      await this.membership.ended().catch(() => undefined);
      await this.local.stop(STOP_GRACE_MS);
    }
  }

  /** While the manager starts, the error is one that waiting clients retry. */
  private notServing(): RpcError {
    const { socketPath, stateDirectory } = this.options;
    if (this.isStarting) {
      const earlier = readProblem(socketPath);
      return new RpcError('unavailable', `This manager is starting. Try again.${earlier && ` Last time: ${earlier}`}`);
    }
    const reason = this.membership.refusal || (stateDirectory.describeUnusedState() ?? NO_CLUSTER);
    return new RpcError('failed-precondition', reason);
  }

  private async guardAddress(): Promise<void> {
    const guard = new AddressGuard({
      ...this.options,
      localAddresses: systemAddresses,
      announced: () => this.membership.address,
      restart: async (state) => {
        await this.membership.halt('This manager is moving to a new address. Try again.');
        if (!this.stop.signal.aborted) await this.resume(state);
      },
    });
    await guard.run(this.stop.signal);
  }

  /** Does what the start of the process has left out. A failure ends the process, as it would have then. */
  private async onUnlocked(state: NodeState | undefined): Promise<void> {
    // Another call with the key was faster.
    if (!this.isLocked) return;
    await this.membership.halt('This manager was just unlocked and is starting. Try again.');
    if (state?.settings.role !== 'manager') return this.membership.halt('');
    await this.resume(state).catch((error: unknown) => {
      this.ended.reject(error);
      throw error;
    });
  }

  /** A manager that is stopped while it still asks to be taken in has not failed. */
  private async resume(state: NodeState): Promise<void> {
    try {
      await this.membership.resume(state);
    } catch (error) {
      if (!this.stop.signal.aborted) throw error;
    }
  }

  /** Ends `run` in order: leadership is handed over, what is under way may finish. */
  end(): void {
    this.stop.abort();
    this.ended.resolve();
  }
}
