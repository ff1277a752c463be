import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type {
  BackupsMethods,
  ControlMethods,
  ImageName,
  ImagesMethods,
  JoinRequest,
  JudgeServicesRequest,
  JudgeServicesResponse,
  LocalNodeMethods,
  LogsMethods,
  Node,
  RecoveryMethods,
  Service,
  ServiceSpec,
  SubscribeLogsRequest,
  SubscribeLogsResponse,
  StackBackupsMethods,
  UpgradesMethods,
  Activity,
  ProblemsMethods,
  StacksMethods,
  UsageMethods,
  Task,
  UpdateServiceRequest,
  VolumeOperationsMethods,
  VolumePinsMethods,
  WatchResponse,
} from '@skep/contracts';
import { deepEqual, normaliseServiceSpec, resolveReplicas, sameTasksServe } from '@skep/objects';
import { aCluster, anId, aNetwork, aNode, aTask, type DeepPartial } from '@skep/objects/testing';
import { judgeChanges } from '@skep/orchestration';
import { type Logger, RpcError, type RpcHandlers } from '@skep/ports';
import { FEATURE_LEVEL_SUPPORTED, Store } from '@skep/store';

// Imported dynamically, as in swarmctl itself, which loads it only for commands that need it.
const { RpcServer } = await import('@skep/adapter-grpc');

const silent: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  child: () => silent,
};

type RareMethod =
  | 'createNetwork'
  | 'getNetwork'
  | 'listNetworks'
  | 'updateNetwork'
  | 'removeNetwork'
  | 'connectNetwork'
  | 'disconnectNetwork'
  | 'diagnoseNetwork'
  | 'rotateNetworkKeys'
  | 'createSecret'
  | 'getSecret'
  | 'listSecrets'
  | 'updateSecret'
  | 'removeSecret'
  | 'createConfig'
  | 'getConfig'
  | 'listConfigs'
  | 'updateConfig'
  | 'removeConfig'
  | 'createVolume'
  | 'getVolume'
  | 'listVolumes'
  | 'updateVolume'
  | 'removeVolume'
  | 'getCluster'
  | 'updateCluster'
  | 'rebalanceCluster'
  | 'promoteNode'
  | 'demoteNode'
  | 'removeNode'
  | 'backUpCluster'
  | 'rollBackService'
  | 'steerUpdate'
  | 'runJob'
  | 'watch'
  | 'explainTask'
  | 'planChanges';

const NO_USE = { services: [], tasks: 0, containers: [], addresses: 0, addressesUsed: 0, warnings: [] };

/** A manager that keeps its objects in memory, behind a real socket. `taskOf` decides the state of its tasks. */
export class FakeManager {
  readonly services = new Map<string, Service>();
  readonly nodes: Node[] = [aNode({ id: anId('worker1') })];
  nodeWarnings: readonly string[] = [];
  /** Replaced as a whole when a service is written. */
  tasks: Task[] = [];
  readonly joins: JoinRequest[] = [];
  isInCluster = true;
  /** One by default, so that readers have to turn pages. */
  servicesPerPage = 1;
  /** What a test needs of the local node's methods. */
  localNode: Partial<Pick<RpcHandlers<LocalNodeMethods>, 'init' | 'join' | 'getLocalStatus'>> = {};
  /** What a test needs of the rarer methods. */
  operations: Partial<Pick<RpcHandlers<ControlMethods>, RareMethod>> = {};
  recovery: Partial<RpcHandlers<RecoveryMethods>> = {};
  volumePins: Partial<RpcHandlers<VolumePinsMethods>> = {};
  volumeOperations: Partial<RpcHandlers<VolumeOperationsMethods>> = {};
  backups: Partial<RpcHandlers<BackupsMethods>> = {};
  stackBackups: Partial<RpcHandlers<StackBackupsMethods>> = {};
  activities: readonly Activity[] = [];
  upgrades: Partial<RpcHandlers<UpgradesMethods>> = {};
  /** Sent with each write of a service. */
  serviceWarnings: readonly string[] = [];
  /** Added to the status of every service in a list. */
  extraStatus: { readonly completed?: boolean } = {};
  /** The responses to a log subscription. One that follows then stays open. */
  logResponses: readonly SubscribeLogsResponse[] = [];
  watchUsage: RpcHandlers<UsageMethods>['watchUsage'] = async () => undefined;
  readonly logRequests: SubscribeLogsRequest[] = [];
  /** Without a digest, a tag stays as it is. */
  resolveImage: RpcHandlers<ImagesMethods>['resolveImage'] = async () => ({ digest: '', platforms: [] });
  /** How the tasks of a service turn out. */
  taskOf: (service: Service, slot: number) => DeepPartial<Task> = () => ({ status: { state: 'running' } });
  /** Called before each verdict. */
  onJudge = (): void => undefined;
  /** Called before each update, so that a test can get in between. */
  beforeUpdate: () => void = () => undefined;
  /** What Images.ListImageNames answers. */
  imageNames: readonly ImageName[] = [];
  readonly address: string;
  private readonly directory: string;
  private readonly server = new RpcServer({ logger: silent });
  private readonly watchers = new Set<(response: WatchResponse) => void>();
  private versionIndex = 10;
  private firstVerdictAtMs: number | undefined;
  private skippedMs = 0;

  private constructor(directory: string) {
    this.directory = directory;
    this.address = `unix://${directory}/manager.sock`;
  }

  static async start(): Promise<FakeManager> {
    const manager = new FakeManager(await mkdtemp(path.join(tmpdir(), 'swarmctl-')));
    const allow = () => undefined;
    manager.server.addService<ControlMethods>('Control', manager.controlHandlers(), allow);
    manager.server.addService<LocalNodeMethods>('LocalNode', manager.localHandlers(), allow);
    manager.server.addService<ImagesMethods>(
      'Images',
      {
        resolveImage: (...call) => manager.resolveImage(...call),
        listImageNames: async () => ({ names: manager.imageNames }),
        setImageName: async () => ({}),
        removeImageName: async () => ({}),
      },
      allow,
    );
    manager.server.addService<LogsMethods>('Logs', manager.logsHandlers(), allow);
    manager.server.addService<UsageMethods>('Usage', { watchUsage: (...call) => manager.watchUsage(...call) }, allow);
    manager.server.addService<RecoveryMethods>('Recovery', manager.recoveryHandlers(), allow);
    manager.server.addService<VolumePinsMethods>('VolumePins', manager.volumePinHandlers(), allow);
    manager.server.addService<VolumeOperationsMethods>('VolumeOperations', manager.operationHandlers(), allow);
    manager.server.addService<BackupsMethods>('Backups', manager.backupHandlers(), allow);
    manager.server.addService<StackBackupsMethods>('StackBackups', manager.stackBackupHandlers(), allow);
    manager.server.addService<UpgradesMethods>('Upgrades', manager.upgradeHandlers(), allow);
    const listProblems = async () => ({ problems: [], activities: { items: manager.activities } });
    manager.server.addService<ProblemsMethods>('Problems', { listProblems }, allow);
    await manager.server.listenUnix(`${manager.directory}/manager.sock`);
    return manager;
  }

  /** Another process of the same machine. */
  async listenAsWorker(): Promise<void> {
    await this.server.listenUnix(`${this.directory}/worker.sock`);
  }

  /** As on a machine without a manager process. */
  async removeSockets(): Promise<void> {
    for (const name of ['manager.sock', 'manager-calls.sock']) await rm(`${this.directory}/${name}`);
  }

  /** Until this is called, the manager does not serve Stacks. */
  serveStacks(handlers: RpcHandlers<StacksMethods>): void {
    this.server.addService<StacksMethods>('Stacks', handlers, () => undefined);
  }

  async stop(): Promise<void> {
    await this.server.stop(0);
    await rm(this.directory, { recursive: true, force: true });
  }

  /** The service of that name, which must be there. */
  service(name: string): Service {
    const found = [...this.services.values()].find((service) => service.spec.annotations.name === name);
    if (found === undefined) throw new RpcError('not-found', `There is no service "${name}".`);
    return found;
  }

  /** Stores a service as it is, and tells those who watch. */
  announce(service: Service): void {
    this.versionIndex += 1;
    this.services.set(service.id, service);
    const events = [{ action: 'updated', object: { kind: 'service', object: service } }] as const;
    for (const tell of this.watchers) tell({ events, versionIndex: this.versionIndex });
  }

  /** Writes a service as a manager does, and makes its tasks. */
  put(spec: ServiceSpec, before?: Service): Service {
    this.versionIndex += 1;
    const normal = normaliseServiceSpec(spec);
    const name = normal.annotations.name;
    const service: Service = {
      id: before?.id ?? anId(name),
      meta: { versionIndex: this.versionIndex, createdAtMs: 1_000, updatedAtMs: 1_000 },
      spec: normal,
      specVersion: before === undefined ? 1 : before.specVersion + (sameTasksServe(before.spec, normal) ? 0 : 1),
      endpoint: { ports: normal.endpoint?.ports ?? [], virtualIps: [] },
    };
    this.services.set(service.id, service);
    this.tasks = [...this.tasks.filter((task) => task.serviceId !== service.id), ...this.tasksFor(service)];
    for (const tell of this.watchers) tell({ events: [], versionIndex: this.versionIndex });
    return service;
  }

  /**
   * The clock starts at the captured terminal's time with the first verdict. It skips a second after each verdict that
   * only waits for tasks to stay stable, since every change is monitored for that long.
   */
  private judge(request: JudgeServicesRequest): JudgeServicesResponse {
    this.firstVerdictAtMs ??= performance.now();
    this.onJudge();
    const view = Store.of(this.versionIndex, [
      ...[...this.services.values()].map((object) => ({ kind: 'service', object }) as const),
      ...this.tasks.map((object) => ({ kind: 'task', object }) as const),
      ...this.nodes.map((object) => ({ kind: 'node', object }) as const),
    ]);
    const nowMs = 61_000 + this.skippedMs + Math.floor(performance.now() - this.firstVerdictAtMs);
    const response = judgeChanges(view, request, nowMs);
    const open = response.states.filter(({ verdict }) => verdict === 'progressing');
    if (open.length > 0 && open.every(({ wait }) => wait?.cause === 'monitoring')) this.skippedMs += 1_000;
    return response;
  }

  private tasksFor(service: Service): Task[] {
    return Array.from({ length: resolveReplicas(service.spec.mode) ?? 1 }, (_, index) =>
      aTask({
        id: anId(`${service.spec.annotations.name}${index + 1}v${service.specVersion}`),
        serviceId: service.id,
        serviceName: service.spec.annotations.name,
        slot: service.spec.mode.kind === 'global' ? 0 : index + 1,
        nodeId: anId('worker1'),
        spec: service.spec.task,
        specVersion: service.specVersion,
        ...this.taskOf(service, index + 1),
      }),
    );
  }

  private update({ serviceId, versionIndex, spec }: UpdateServiceRequest): { service: Service } {
    this.beforeUpdate();
    const before = this.services.get(serviceId);
    if (before === undefined) throw new RpcError('not-found', `There is no service with the id "${serviceId}".`);
    if (before.meta.versionIndex !== versionIndex) throw new RpcError('aborted', 'The service has changed meanwhile.');
    if (deepEqual(normaliseServiceSpec(spec), before.spec)) return { service: before };
    return { service: this.put(spec, before) };
  }

  private controlHandlers(): RpcHandlers<ControlMethods> {
    const unused = async () => {
      throw new RpcError('unimplemented', 'The test needs no such method.');
    };
    const byReference = (reference: string) => this.services.get(reference) ?? this.service(reference);
    const statusOf = (service: Service) => ({
      serviceId: service.id,
      runningTasks: this.tasks.filter(({ serviceId, status }) => serviceId === service.id && status.state === 'running')
        .length,
      desiredTasks: resolveReplicas(service.spec.mode) ?? 1,
    });
    return {
      createService: async ({ spec }) => {
        const { name } = spec.annotations;
        const isTaken = [...this.services.values()].some((service) => service.spec.annotations.name === name);
        if (isTaken) throw new RpcError('already-exists', `The name "${name}" is taken.`);
        return { service: this.put(spec), warnings: { items: this.serviceWarnings } };
      },
      getService: async ({ reference }) => {
        const service = byReference(reference);
        return { service, status: statusOf(service) };
      },
      listServices: async ({ labels, pageToken }) => {
        const all = [...this.services.values()].filter(({ spec }) =>
          Object.entries(labels).every(([name, value]) => spec.annotations.labels[name] === value),
        );
        const index = Number(pageToken || '0');
        const page = all.slice(index, index + this.servicesPerPage);
        const nextPageToken = index + page.length < all.length ? String(index + page.length) : '';
        const statuses = page.map((one) => ({ ...statusOf(one), ...this.extraStatus }));
        return { services: page, statuses, nextPageToken };
      },
      updateService: async (request) => ({ ...this.update(request), warnings: { items: this.serviceWarnings } }),
      removeService: async ({ reference }) => {
        const { id } = byReference(reference);
        this.services.delete(id);
        this.tasks = this.tasks.filter(({ serviceId }) => serviceId !== id);
        return { serviceId: id };
      },
      runOneOff: unused,
      runJob: (request, context) => this.operations.runJob?.(request, context) ?? unused(),
      getNode: async ({ reference }) => {
        const node = this.nodes.find(({ id, description }) => id === reference || description?.hostname === reference);
        if (node === undefined) throw new RpcError('not-found', `There is no node "${reference}".`);
        return { node, warnings: this.nodeWarnings };
      },
      listNodes: async ({ stale }) => ({
        nodes: this.nodes,
        nextPageToken: '',
        selfNodeId: this.nodes[0]?.id ?? '',
        ...(stale === true ? { staleRead: { appliedIndex: 7, nodeId: anId('manager1') } } : {}),
      }),
      updateNode: async ({ nodeId, spec }) => {
        const index = this.nodes.findIndex(({ id }) => id === nodeId);
        const node = { ...(this.nodes[index] ?? aNode()), spec };
        this.nodes[index] = node;
        return { node };
      },
      getTask: async ({ reference }) => {
        const task = this.tasks.find(({ id }) => id.startsWith(reference));
        if (task === undefined) throw new RpcError('not-found', `There is no task "${reference}".`);
        return { task };
      },
      listTasks: async ({ services, desiredStates }) => {
        return {
          tasks: this.tasks.filter(
            (task) =>
              (services.length === 0 || services.some((reference) => byReference(reference).id === task.serviceId)) &&
              (desiredStates.length === 0 || desiredStates.includes(task.desiredState)),
          ),
          nextPageToken: '',
        };
      },
      getNetwork: (request, context) =>
        this.operations.getNetwork?.(request, context) ??
        Promise.resolve({ network: aNetwork({ id: anId(request.reference) }), use: NO_USE }),
      listNetworks: (request, context) => this.operations.listNetworks?.(request, context) ?? unused(),
      createNetwork: (request, context) => this.operations.createNetwork?.(request, context) ?? unused(),
      updateNetwork: (request, context) => this.operations.updateNetwork?.(request, context) ?? unused(),
      removeNetwork: (request, context) => this.operations.removeNetwork?.(request, context) ?? unused(),
      connectNetwork: (request, context) => this.operations.connectNetwork?.(request, context) ?? unused(),
      disconnectNetwork: (request, context) => this.operations.disconnectNetwork?.(request, context) ?? unused(),
      rotateNetworkKeys: (request, context) => this.operations.rotateNetworkKeys?.(request, context) ?? unused(),
      diagnoseNetwork: (request, context) => this.operations.diagnoseNetwork?.(request, context) ?? unused(),
      createSecret: (request, context) => this.operations.createSecret?.(request, context) ?? unused(),
      getSecret: (request, context) => this.operations.getSecret?.(request, context) ?? unused(),
      listSecrets: (request, context) => this.operations.listSecrets?.(request, context) ?? unused(),
      updateSecret: (request, context) => this.operations.updateSecret?.(request, context) ?? unused(),
      removeSecret: (request, context) => this.operations.removeSecret?.(request, context) ?? unused(),
      createConfig: (request, context) => this.operations.createConfig?.(request, context) ?? unused(),
      getConfig: (request, context) => this.operations.getConfig?.(request, context) ?? unused(),
      listConfigs: (request, context) => this.operations.listConfigs?.(request, context) ?? unused(),
      updateConfig: (request, context) => this.operations.updateConfig?.(request, context) ?? unused(),
      removeConfig: (request, context) => this.operations.removeConfig?.(request, context) ?? unused(),
      createVolume: (request, context) => this.operations.createVolume?.(request, context) ?? unused(),
      getVolume: (request, context) => this.operations.getVolume?.(request, context) ?? unused(),
      listVolumes: (request, context) => this.operations.listVolumes?.(request, context) ?? unused(),
      updateVolume: (request, context) => this.operations.updateVolume?.(request, context) ?? unused(),
      removeVolume: (request, context) => this.operations.removeVolume?.(request, context) ?? unused(),
      getCluster: (request, context) =>
        this.operations.getCluster?.(request, context) ?? Promise.resolve({ cluster: aCluster() }),
      updateCluster: (request, context) => this.operations.updateCluster?.(request, context) ?? unused(),
      explainTask: (request, context) => this.operations.explainTask?.(request, context) ?? unused(),
      rebalanceCluster: (request, context) => this.operations.rebalanceCluster?.(request, context) ?? unused(),
      planChanges: (request, context) => this.operations.planChanges?.(request, context) ?? unused(),
      rollBackService: (request, context) => this.operations.rollBackService?.(request, context) ?? unused(),
      steerUpdate: (request, context) => this.operations.steerUpdate?.(request, context) ?? unused(),
      promoteNode: (request, context) => this.operations.promoteNode?.(request, context) ?? unused(),
      demoteNode: (request, context) => this.operations.demoteNode?.(request, context) ?? unused(),
      removeNode: (request, context) => this.operations.removeNode?.(request, context) ?? unused(),
      judgeServices: async (request) => this.judge(request),
      evacuateNode: unused,
      updateAutolock: unused,
      getUnlockKey: unused,
      confirmUnlockKey: unused,
      backUpCluster: (request, context, out) => this.operations.backUpCluster?.(request, context, out) ?? unused(),
      getJoinTokens: async () => ({
        tokens: { worker: 'SWMTKN-1-worker', manager: 'SWMTKN-1-manager' },
        managerAddresses: ['10.0.0.1:2377', '10.0.0.2:2377'],
      }),
      rotateJoinToken: async () => ({ tokens: { worker: 'SWMTKN-1-new', manager: 'SWMTKN-1-new' } }),
      rotateRoot: unused,
      watch: (request, context, out) =>
        this.operations.watch?.(request, context, out) ??
        new Promise<void>((resolve) => {
          const tell = (response: WatchResponse) => void out.write(response).catch(() => undefined);
          this.watchers.add(tell);
          tell({ events: [], versionIndex: this.versionIndex });
          context.signal.addEventListener('abort', () => {
            this.watchers.delete(tell);
            resolve();
          });
        }),
      getManagerStatus: async () => ({
        nodeId: anId('manager1'),
        raftId: '0000000000000001',
        role: 'leader',
        leaderRaftId: '0000000000000001',
        term: 1,
        commitIndex: 1,
        appliedIndex: 1,
        members: [],
        featureLevel: FEATURE_LEVEL_SUPPORTED,
        version: '9.9.9',
      }),
    };
  }

  private logsHandlers(): RpcHandlers<LogsMethods> {
    return {
      subscribeLogs: async (request, { signal }, out) => {
        this.logRequests.push(request);
        for (const reference of request.services) if (!this.services.has(reference)) this.service(reference);
        for (const response of this.logResponses) await out.write(response);
        if (request.follow && !signal.aborted) {
          await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve()));
        }
      },
    };
  }

  private volumePinHandlers(): RpcHandlers<VolumePinsMethods> {
    const unused = () => Promise.reject(new RpcError('unimplemented', 'The test needs no such method.'));
    return {
      listLocalVolumes: (...call) =>
        this.volumePins.listLocalVolumes?.(...call) ?? Promise.resolve({ volumes: [], warnings: [] }),
      releaseVolume: (...call) => this.volumePins.releaseVolume?.(...call) ?? unused(),
      adoptVolume: (...call) => this.volumePins.adoptVolume?.(...call) ?? unused(),
      removeVolumeCopy: (...call) => this.volumePins.removeVolumeCopy?.(...call) ?? unused(),
      removeLocalVolume: (...call) => this.volumePins.removeLocalVolume?.(...call) ?? unused(),
    };
  }

  private backupHandlers(): RpcHandlers<BackupsMethods> {
    const unused = () => Promise.reject(new RpcError('unimplemented', 'The test needs no such method.'));
    return {
      updateBackupSettings: unused,
      backUpArtifacts: async (...call) => this.backups.backUpArtifacts?.(...call),
      backUpVolume: (...call) => this.backups.backUpVolume?.(...call) ?? unused(),
      listVolumeBackups: (...call) => this.backups.listVolumeBackups?.(...call) ?? unused(),
      restoreVolume: (...call) => this.backups.restoreVolume?.(...call) ?? unused(),
      undoVolumeRestore: (...call) => this.backups.undoVolumeRestore?.(...call) ?? unused(),
      verifyVolume: (...call) => this.backups.verifyVolume?.(...call) ?? unused(),
      fetchBackupFiles: (...call) => this.backups.fetchBackupFiles?.(...call) ?? unused(),
    };
  }

  private stackBackupHandlers(): RpcHandlers<StackBackupsMethods> {
    const unused = () => Promise.reject(new RpcError('unimplemented', 'The test needs no such method.'));
    return {
      backUpStack: (...call) => this.stackBackups.backUpStack?.(...call) ?? unused(),
      listStackBackups: (...call) => this.stackBackups.listStackBackups?.(...call) ?? unused(),
      verifyStack: (...call) => this.stackBackups.verifyStack?.(...call) ?? unused(),
      restoreStack: (...call) => this.stackBackups.restoreStack?.(...call) ?? unused(),
    };
  }

  private upgradeHandlers(): RpcHandlers<UpgradesMethods> {
    const unused = () => Promise.reject(new RpcError('unimplemented', 'The test needs no such method.'));
    return {
      listImageUpdates: (...call) => this.upgrades.listImageUpdates?.(...call) ?? unused(),
      checkImageUpdates: (...call) => this.upgrades.checkImageUpdates?.(...call) ?? unused(),
      upgradeStack: (...call) => this.upgrades.upgradeStack?.(...call) ?? unused(),
      getUpgrade: (...call) => this.upgrades.getUpgrade?.(...call) ?? unused(),
    };
  }

  private operationHandlers(): RpcHandlers<VolumeOperationsMethods> {
    const unused = () => Promise.reject(new RpcError('unimplemented', 'The test needs no such method.'));
    return {
      moveVolume: (...call) => this.volumeOperations.moveVolume?.(...call) ?? unused(),
      watchVolumeOperation: (...call) => this.volumeOperations.watchVolumeOperation?.(...call) ?? unused(),
      cancelVolumeOperation: (...call) => this.volumeOperations.cancelVolumeOperation?.(...call) ?? unused(),
    };
  }

  private recoveryHandlers(): RpcHandlers<RecoveryMethods> {
    const unused = async () => {
      throw new RpcError('unimplemented', 'The test needs no such method.');
    };
    return {
      getRecoveryStatus: (request, context) => this.recovery.getRecoveryStatus?.(request, context) ?? unused(),
      forceNewCluster: (request, context) => this.recovery.forceNewCluster?.(request, context) ?? unused(),
      rejoinCluster: (request, context) => this.recovery.rejoinCluster?.(request, context) ?? unused(),
      rotateDataKey: (request, context) => this.recovery.rotateDataKey?.(request, context) ?? unused(),
      restoreCluster: (requests, context) => this.recovery.restoreCluster?.(requests, context) ?? unused(),
    };
  }

  private localHandlers(): RpcHandlers<LocalNodeMethods> {
    return {
      init: async (request, context) =>
        this.localNode.init?.(request, context) ?? {
          nodeId: anId('manager1'),
          clusterId: anId('cluster'),
          advertiseAddress: `${request.advertiseAddress}:2377`,
          workerJoinToken: 'SWMTKN-1-worker',
          managerJoinToken: 'SWMTKN-1-manager',
          warnings: [],
        },
      join: async (request, context) => {
        this.joins.push(request);
        if (this.localNode.join !== undefined) return this.localNode.join(request, context);
        return { nodeId: anId('worker1'), clusterId: anId('cluster'), role: 'worker', warnings: [] };
      },
      rejoin: async ({ managerAddresses }) => ({
        nodeId: anId('worker1'),
        clusterId: anId('cluster'),
        managerAddresses: [...managerAddresses, '10.0.0.9:2377'],
      }),
      setAddress: async ({ address }) => ({
        nodeId: anId('manager1'),
        role: 'manager',
        advertiseAddress: `${address}:2377`,
        translated: false,
      }),
      leave: async ({ force }) => {
        if (!force) throw new RpcError('failed-precondition', 'Cannot leave: it is the only manager.');
        return { nodeId: anId('manager1'), clusterId: anId('cluster'), role: 'manager' };
      },
      startManager: async () => ({}),
      unlock: () => Promise.reject(new RpcError('failed-precondition', 'This manager is not locked.')),
      getNodeKey: async () => ({ privateKey: '' }),
      getLocalStatus: async (request, context) =>
        this.localNode.getLocalStatus?.(request, context) ?? {
          process: 'manager',
          nodeId: this.isInCluster ? anId('manager1') : '',
          clusterId: this.isInCluster ? anId('cluster') : '',
          version: '9.9.9',
        },
    };
  }
}
