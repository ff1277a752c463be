import { existsSync } from 'node:fs';
import { hostname, networkInterfaces } from 'node:os';
import type { Duplex } from 'node:stream';
import { pruneBuildCache, resolveImage } from '@skep/adapter-docker';
import { NodeCredentials, RpcChannel, taskSocketBeside } from '@skep/adapter-grpc';
import { IprouteHost, ProcessCommandRunner, ShellCommandRunner } from '@skep/adapter-iproute';
import type { NodeState, StateDirectory } from '@skep/adapter-state-dir';
import { RunnableGroup, systemAddresses, SystemBootClock, systemNetworks } from '@skep/adapter-system';
import { type Validity, validityOf } from '@skep/adapter-x509';
import type { ImageCopiesMethods, LogBrokerMethods, NetworkState, TaskOutputMethods } from '@skep/contracts';
import { type ReservedRanges, toReservedRanges, IMAGE_DISK_REMEDY } from '@skep/objects';
import type { Clock, ContainerEngine, EngineDiagnostics, Logger, Random, Runnable, Signer } from '@skep/ports';
import { ACCELERATOR_DIRECTORY } from '../../accelerator-directory.ts';
import { createNodeAgent, type NodeAgent, type NodeAgentDependencies } from '../agent/node-agent.ts';
import { diagnoseNode } from '../../monitoring/doctor/node-doctor.ts';
import { ContactFile } from '../../tasks/fencing/contact-file.ts';
import { BUILDS_BLOCKED, findBuildFirewall, watchBuildFirewall } from '../../monitoring/health/build-firewall.ts';
import { tryWriting, watchSpace } from '../../monitoring/health/disk-faults.ts';
import { NodeHealth } from '../../monitoring/health/node-health.ts';
import { ipv6AddressBeside, lookUpIpv4, sourceAddressTowards } from '../../network/host/advertise-address.ts';
import { addressFault, overlapFault } from '../../cluster/identity/address-faults.ts';
import {
  AddressGuard,
  type AddressGuardDependencies,
  type NodeAddress,
  toDialAddress,
  withOwnManager,
} from '../../cluster/identity/address-guard.ts';
import { CertificateRenewal } from '../../cluster/identity/certificate-renewal.ts';
import { noticingLeader } from '../../cluster/session/leader-notice.ts';
import { LogAgent } from '../../monitoring/logs/log-agent.ts';
import { OutputShipper } from '../../monitoring/logs/output-shipper.ts';
import { ImageCollector } from '../../images/image-collector.ts';
import { ImageFetcher } from '../../images/image-fetcher.ts';
import { ImageRecord } from '../../images/image-record.ts';
import { LocalManager } from '../../cluster/manager-process/local-manager.ts';
import { ManagerControl } from '../../cluster/manager-process/manager-control.ts';
import { RoleController } from '../../cluster/manager-process/role-controller.ts';
import { PathWatch } from '../../network/doctor/path-watch.ts';
import { findSilentTunnels } from '../../network/encryption/tunnel-probe.ts';
import { KernelNetworkAgent, type KernelNetworkAgentOptions } from '../../network/kernel-network-agent.ts';
import { kernelTools } from '../../network/kernel-tools.ts';
import type { NetworkAgent } from '../../network/model/network-agent.ts';
import type { NodeNames } from '../../network/dns/node-names.ts';
import { ownRoutes } from '../../network/host/own-routes.ts';
import { describeUnderlay } from '../../network/host/underlay.ts';
import { createNodeProxy } from '../../proxy/node-proxy.ts';
import type { NodeProxyOptions } from '../../proxy/proxy-options.ts';
import type { NodeProxy } from '../../proxy/proxy-plan.ts';
import { NodeRequestHandler } from '../agent/node-requests.ts';
import { LayerTransfers } from '../../images/layer-transfers.ts';
import { GrpcDispatcherConnector } from '../../cluster/session/grpc-connector.ts';
import { ManagerList } from '../../cluster/session/manager-list.ts';
import type { DispatcherConnector, NetworkSink } from '../../cluster/session/session-ports.ts';
import type { WorkerSettings } from '../../settings.ts';
import { VERSION } from '../../version.ts';
import { TaskApiDialer } from '../../cluster/session/task-api-dialer.ts';
import { ApiSockets } from '../../tasks/sockets/api-sockets.ts';
import { AssignmentFile } from '../../tasks/assignment-file.ts';
import { MemoryDirectory } from '../../tasks/files/memory-directory.ts';
import { TaskFiles } from '../../tasks/files/task-files.ts';
import { hasContainerProcess, signalContainerProcess } from '../../tasks/container-process.ts';
import { DockerSocket } from '../../tasks/sockets/docker-socket.ts';
import { AttachGate } from '../../cluster/tunnels/attach-gate.ts';
import { TunnelAgent } from '../../cluster/tunnels/tunnel-agent.ts';
import { readMachineCounters } from '../../monitoring/usage/machine-counters.ts';
import { MachineMeter } from '../../monitoring/usage/machine-meter.ts';
import { VolumeMounts } from '../../volumes/cluster-volumes/volume-mounts.ts';
import { VolumePlugins } from '../../volumes/cluster-volumes/volume-plugins.ts';
import { WakeSignal } from '../../base/wake-signal.ts';
import type { WorkerMetrics } from '../../monitoring/metrics/worker-metrics.ts';
import { LocalEngine } from '../../volumes/projects/local-engine.ts';
import { ProjectMounts } from '../../volumes/projects/project-mounts.ts';
import { TaskObserver } from '../../tasks/task-observer.ts';

/** Below the worker's part of the state directory. */
export const ASSIGNMENT_FILE = 'assignments.json';

/** A worker's dependencies besides its membership. */
export interface WorkerNodeDependencies {
  readonly settings: WorkerSettings;
  readonly state: StateDirectory;
  readonly engine: ContainerEngine;
  /** Yields when the engine's named volumes may have changed. */
  readonly volumeChanges: (signal: AbortSignal) => AsyncIterable<void>;
  readonly diagnostics: EngineDiagnostics;
  readonly signer: Signer;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: WorkerMetrics;
}

/** What a node's parts run with, until its address changes. */
interface NodePlace {
  readonly address: NodeAddress;
  readonly credentials: NodeCredentials;
  readonly guard: AddressGuard;
}

/**
 * A worker as a member of a cluster: everything that runs from the moment the node has an identity. Its parts stand and
 * fall together; the containers and the kernel's data plane outlive it.
 */
export class WorkerNode implements Runnable {
  readonly name = 'worker-node';
  private readonly parts: WorkerNodeDependencies;
  private readonly member: NodeState;
  private readonly managers: ManagerList;
  /** Its shells outlive a change of the address. */
  private readonly commands = new ShellCommandRunner();
  /** For the first network agent. */
  private names: NodeNames | undefined;
  /** Undefined until the node's parts are put together. */
  stops: NodeAgent['stops'] | undefined;
  private findProblems: () => readonly string[] = () => [];

  constructor(parts: WorkerNodeDependencies, member: NodeState, names?: NodeNames) {
    const { nodeId } = member.settings;
    this.parts = { ...parts, logger: parts.logger.child({ nodeId }) };
    this.member = member;
    this.names = names;
    this.managers = new ManagerList(member.settings.managerAddresses);
  }

  /** What is wrong with this node, one message each. */
  get problems(): readonly string[] {
    return this.findProblems();
  }

  /** Sets the managers to contact from the next session attempt on. */
  setManagers(addresses: readonly string[]): void {
    this.managers.replace(addresses);
  }

  /** The node's parts start again when its address changes, as they do after a restart of the process. */
  async run(signal: AbortSignal): Promise<void> {
    const credentials = new NodeCredentials(this.member.certificates);
    const guard = this.createAddressGuard();
    let address = await guard.locate(signal);
    while (!signal.aborted) {
      this.managers.replace(withOwnManager(guard.settings.managerAddresses, guard.settings));
      const over = new AbortController();
      const within = AbortSignal.any([signal, over.signal]);
      const changed = guard.untilChanged(address, within).finally(() => over.abort());
      const at = address;
      await this.runAt({ address, credentials, guard }, within).finally(() => over.abort());
      address = await changed;
      if (address === at) return;
      this.parts.logger.warn('address-changed', { from: at, to: address });
      this.names = undefined;
    }
  }

  private async runAt({ address, credentials, guard }: NodePlace, signal: AbortSignal): Promise<void> {
    const { settings, state, engine, signer, clock, random, logger, metrics } = this.parts;
    const { nodeId, clusterId, reservedRange } = this.member.settings;
    const ranges = toReservedRanges(reservedRange);
    const { managers } = this;
    const dial = (manager: string): string => toDialAddress(manager, guard.settings, address);
    const dialled = {
      get all(): readonly string[] {
        return managers.all.map(dial);
      },
    };
    const certificate = (): Validity => validityOf(credentials.identity.certificatePem);
    metrics.followHealth(
      () => certificate().untilMs,
      () => this.problems.length,
    );
    // Without an address, other nodes pass no connections to this one.
    const advertiseAddress = address.problem === undefined || address.runsAlone ? address.advertised : '';
    const translatedAddress = address.advertised === address.local ? undefined : address.advertised;
    const place = { nodeAddress: address.local, translatedAddress, nodeId, ranges };
    const descriptionChanged = new WakeSignal(clock);
    const onProblemChange = (): void => descriptionChanged.raise();
    const onTraffic: NodeProxyOptions['onTraffic'] = (report) => agent.usage.noteTraffic(report);
    const proxy = createProxy(this.parts, { registry: metrics.registry, onProblemChange, onTraffic, signal });
    const network = createNetworkAgent({ ...this.parts, proxy }, place, this.names, this.commands);
    network.encryption.onDescription(() => descriptionChanged.raise());
    network.onEncryptionProgress(() => descriptionChanged.raise());
    network.proxy?.onDescription(() => descriptionChanged.raise());
    const images = new ImageRecord(`${state.workerPath}/images.json`);
    await images.load();
    const fetcher = createImageFetcher(images, credentials);
    const { plugins, volumes } = createVolumeMounts(this.parts);
    const outputs = new OutputShipper({ engine, clock, logger, observer: metrics });
    const logs = this.createLogAgent(credentials, outputs);
    const gate = new AttachGate(clock);
    const { dockerSocketPath } = settings;
    const directory = `${state.workerPath}/layers`;
    const transfers = new LayerTransfers({ socketPath: dockerSocketPath, directory, clock, logger });
    const projects: ProjectMounts = new ProjectMounts({
      ...{ engine, clusterId, clock, logger, directory: `${state.workerPath}/projects` },
      local: new LocalEngine(dockerSocketPath, settings.hostname || hostname()),
      tasks: () => agent.tasks.allTasks(),
      fetchFiles: (request, within) => fetcher.fetchFiles(request, within),
      onChanged: () => descriptionChanged.raise(),
    });
    const tunnels = new TunnelAgent({ credentials, engine, gate, transfers, projects, dockerSocketPath });
    const dockerSocket = this.createDockerSocket(credentials, address.advertised, network);
    const files = createTaskFiles(this.parts, nodeId);
    const apiSockets = this.createApiSockets(credentials, files, dialled);
    const renewal = new CertificateRenewal({ credentials, state, managers: dialled, signer, clock, random, logger });
    const role = this.createRoleController(renewal);
    const grpc = new GrpcDispatcherConnector(credentials, () => renewal.noteSessionRefused());
    const connector: DispatcherConnector = { connect: (manager) => grpc.connect(dial(manager)) };
    const { commands } = this;
    const host = new IprouteHost(commands);
    const doctor = { ...this.parts, commands, network: network.doctor, certificates: () => credentials.identity };
    const describeMachine = machineDescriber({ host, network, plugins, localAddress: address.local });
    const agent = await createNodeAgent({
      engine,
      diagnostics: this.parts.diagnostics,
      network,
      networkSink: this.metered(network),
      proxy: network.proxy,
      probes: network.probes,
      assignmentFile: new AssignmentFile(`${state.workerPath}/${ASSIGNMENT_FILE}`),
      contactFile: new ContactFile(`${state.workerPath}/contact.json`),
      identity: { nodeId, clusterId },
      images,
      fetcher,
      files,
      volumes,
      outputs,
      hooks: {
        mounts: projects,
        beforeCreate: async (creation, task) => apiSockets.beforeCreate(await dockerSocket.redirect(creation, task)),
        beforeStart: async (task, containerId, within) => {
          await dockerSocket.beforeStart(task);
          await apiSockets.beforeStart(task, containerId, within);
          await gate.beforeStart(task, containerId, within);
        },
      },
      hasProcess: hasContainerProcess,
      signalProcess: signalContainerProcess,
      hostname: settings.hostname,
      genericResources: settings.genericResources,
      sysctl: (path) => host.sysctl(path),
      connector: noticingLeader(connector, (leader) => {
        logs.followLeader(leader && dial(leader));
        fetcher.followLeader(leader && dial(leader));
      }),
      managers,
      nodeRequests: new NodeRequestHandler({
        engine,
        networkName: (networkId) => network.engineNetwork(networkId),
        rotateKeys: () => network.askForRotation(),
        probe: (request, within) =>
          diagnoseNode(doctor, { ...request, managerAddresses: request.managerAddresses.map(dial) }, within),
        findImage: (request, within) =>
          resolveImage({ ...request, socketPath: settings.dockerSocketPath, signal: within }),
        openTunnel: (request, within) =>
          tunnels.open({ ...request, managerAddress: dial(request.managerAddress) }, within),
        volumes,
      }),
      containers: network.attached,
      describeMachine: async (within) => ({
        ...(await describeMachine(within)),
        ...(health.faults.length === 0 ? {} : { faults: { items: health.faults } }),
        ...(paths.silent.length === 0 ? {} : { silentPaths: { items: paths.silent } }),
        ...(await projects.describe()),
        ...(await new LocalManager(settings.managerSocketPath).describe()),
        knownManagers: { addresses: managers.all },
        certificateExpiresAtMs: certificate().untilMs,
        rootDigest: renewal.rootDigest,
        ...(reservedRange === undefined ? {} : { reservedRange }),
      }),
      descriptionChanged,
      onDirectives: (directives) => {
        role.follow(directives.role);
        renewal.follow(directives.rootDigest);
        // The session that follows a renewal registers with the description from before it.
        if (directives.rootDigest !== undefined) descriptionChanged.raise();
        fetcher.follow(directives.poolImages?.items ?? []);
        // Other marks, or fewer images to keep.
        collector.wake();
      },
      advertiseAddress,
      findIpv6Address: () => ipv6AddressBeside(address.local, networkInterfaces()),
      onManagersChanged: (addresses) => this.rememberManagers(withOwnManager(addresses, guard.settings)),
      observer: metrics,
      clock,
      machine: new MachineMeter({ readCounters: readMachineCounters, engine, logger }),
      bootClock: new SystemBootClock(),
      random,
      logger,
    });
    const { tasks, runnables } = agent;
    this.stops = agent.stops;
    const health = this.watchHealth({ address, ranges, agent, network, certificate, renewal, descriptionChanged });
    const paths = this.watchPaths({ ranges, agent, network, descriptionChanged });
    const collector = new ImageCollector({
      engine,
      findImage: (request, within) =>
        resolveImage({ ...request, socketPath: settings.dockerSocketPath, signal: within }),
      pruneBuildCache: (unusedMs, within) => pruneBuildCache(settings.dockerSocketPath, unusedMs, within),
      record: images,
      order: () => tasks.collectionOrder(),
      observer: metrics,
      clock,
      logger,
    });
    metrics.followTasks(() => tasks.countByState(), agent.usage);
    const dataPlane: Runnable = { name: 'network-agent', run: (within) => network.run(within) };
    // The scheduler must know of a volume before a task that mounts it is created.
    const volumeWatch: Runnable = {
      name: 'volume-watch',
      run: async (within) => {
        for await (const _ of this.parts.volumeChanges(within)) descriptionChanged.raise();
      },
    };
    logger.info('worker-started', { advertiseAddress, managers: managers.all });
    const parts = [health, dataPlane, ...runnables, collector, renewal, role, logs, tunnels, dockerSocket, apiSockets];
    const observer = new TaskObserver({ tasks, clock, logger });
    await new RunnableGroup('worker', [...parts, paths, volumeWatch, transfers, projects, observer], logger).run(
      signal,
    );
  }

  private watchHealth(node: {
    readonly address: NodeAddress;
    readonly ranges: ReservedRanges;
    readonly agent: NodeAgent;
    readonly network: KernelNetworkAgent;
    readonly certificate: () => Validity;
    readonly renewal: CertificateRenewal;
    readonly descriptionChanged: WakeSignal;
  }): NodeHealth {
    const { state, diagnostics, clock, logger } = this.parts;
    const stateSpace = watchSpace("the worker's state directory", () => state.space());
    const health = new NodeHealth({
      checks: [
        async () => addressFault(node.address),
        async () => overlapFault(node.ranges, systemNetworks()),
        async (signal) => (await stateSpace(signal)) ?? (await tryWriting(state.path)),
        node.agent.checkEngine,
        watchSpace("the engine's images and containers", (signal) => diagnostics.freeSpace(signal), IMAGE_DISK_REMEDY),
        watchBuildFirewall((signal) => findBuildFirewall(this.commands, signal), clock),
      ],
      certificate: node.certificate,
      renewalRefusal: () => node.renewal.refusal,
      networkFaults: () => node.network.faults,
      blockingNetworkFaults: () => node.network.blockingFaults,
      onChange: () => node.descriptionChanged.raise(),
      clock,
      logger,
    });
    this.findProblems = () => {
      const engineProblem = node.agent.engineProblem();
      // A load balancer that asks /healthz must not drop a node that serves.
      const messages = health.faults.filter(({ kind }) => kind !== BUILDS_BLOCKED).map(({ message }) => message);
      return engineProblem === undefined ? messages : [`The engine is down: ${engineProblem}.`, ...messages];
    };
    return health;
  }

  private watchPaths(node: {
    readonly ranges: ReservedRanges;
    readonly agent: NodeAgent;
    readonly network: KernelNetworkAgent;
    readonly descriptionChanged: WakeSignal;
  }): PathWatch {
    const { clock, logger } = this.parts;
    return new PathWatch({
      nodeId: this.member.settings.nodeId,
      ranges: node.ranges,
      state: () => node.network.appliedState,
      encryption: node.network.encryption,
      hasSession: node.agent.hasSession,
      probe: (probe, signal) => findSilentTunnels(probe, clock, signal),
      onChange: () => node.descriptionChanged.raise(),
      clock,
      logger,
    });
  }

  private createAddressGuard(): AddressGuard {
    const { settings, state, clock, logger } = this.parts;
    const host = new IprouteHost(new ProcessCommandRunner());
    const parts: AddressGuardDependencies = {
      state,
      fixedAddress: settings.advertiseAddress,
      localAddresses: systemAddresses,
      isConfigured: async (address, signal) => (await host.addresses(signal)).some((one) => one.address === address),
      sourceTowards: sourceAddressTowards,
      lookUp: lookUpIpv4,
      clock,
      logger,
    };
    return new AddressGuard(parts, this.member.settings);
  }

  private createRoleController(certificates: CertificateRenewal): RoleController {
    const { settings, state, clock, logger } = this.parts;
    const control = new ManagerControl(settings.managerProcess, new ProcessCommandRunner());
    const manager = new LocalManager(settings.managerSocketPath);
    return new RoleController({ state, certificates, control, manager, clock, logger });
  }

  private createDockerSocket(credentials: NodeCredentials, address: string, network: KernelNetworkAgent): DockerSocket {
    const { settings, engine, clock, random, logger } = this.parts;
    return new DockerSocket({
      // The one directory of the worker's that the engine sees in every kind of installation.
      path: `${settings.secretsDirectory}/docker.sock`,
      engineSocketPath: settings.dockerSocketPath,
      managerSocketPath: taskSocketBeside(settings.managerSocketPath),
      isManager: () => credentials.subject.role === 'manager',
      node: { id: this.member.settings.nodeId, hostname: settings.hostname, address },
      networkName: (networkId) => network.engineNetwork(networkId),
      ownerId: random.objectId(),
      engine,
      clock,
      logger,
    });
  }

  private createApiSockets(
    credentials: NodeCredentials,
    files: TaskFiles,
    managers: Pick<ManagerList, 'all'>,
  ): ApiSockets {
    const { settings, logger } = this.parts;
    const dialer = new TaskApiDialer(credentials, managers);
    const dial = (taskId: string): Promise<Duplex> => dialer.dial(taskId);
    return new ApiSockets({ files, engineSocketPath: settings.dockerSocketPath, dial, logger });
  }

  private createLogAgent(credentials: NodeCredentials, outputs: OutputShipper): LogAgent {
    const { engine, clock, random, logger } = this.parts;
    return new LogAgent({
      engine,
      clock,
      random,
      logger,
      connect: (address) => {
        const channel = new RpcChannel({ address, credentials, keepConnected: false });
        return {
          client: channel.client<LogBrokerMethods>('LogBroker'),
          shipOutput: (signal) => outputs.serve(channel.client<TaskOutputMethods>('TaskOutput'), signal),
          close: () => channel.close(),
        };
      },
    });
  }

  /** The network agent as the session sees it, with the kernel's newest state told to the metrics. */
  private metered(network: NetworkAgent): NetworkSink {
    let newest: NetworkState | undefined;
    network.onAcknowledge((version) => {
      if (newest?.version === version) this.parts.metrics.noteNetworkState(newest);
    });
    return {
      applyState: (state) => {
        newest = state;
        network.applyState(state);
      },
      onAcknowledge: (listener) => network.onAcknowledge(listener),
    };
  }

  private rememberManagers(managerAddresses: readonly string[]): void {
    this.managers.replace(managerAddresses);
    this.parts.state.updateSettings({ managerAddresses }).catch((error: unknown) => {
      // Only the next start is the poorer for it, and the session tells again.
      this.parts.logger.error('managers-not-saved', { error: String(error) });
    });
  }
}

function createImageFetcher(record: ImageRecord, credentials: NodeCredentials): ImageFetcher {
  return new ImageFetcher({
    record,
    connect: (address) => {
      const channel = new RpcChannel({ address, credentials, keepConnected: false });
      return { client: channel.client<ImageCopiesMethods>('ImageCopies'), close: () => channel.close() };
    },
  });
}

/** Secrets and configs of the node's tasks. */
export function createTaskFiles(
  { settings, state }: Pick<WorkerNodeDependencies, 'settings' | 'state'>,
  nodeId: string,
): TaskFiles {
  const memory = new MemoryDirectory(settings.secretsDirectory, new ProcessCommandRunner());
  return new TaskFiles({ nodeId, memory, directory: `${state.workerPath}/configs` });
}

/** The node's plugins for cluster volumes, and what is mounted through them. */
export function createVolumeMounts({
  state,
  settings,
  clock,
  logger,
}: Pick<WorkerNodeDependencies, 'state' | 'settings' | 'clock' | 'logger'>): {
  readonly plugins: VolumePlugins;
  readonly volumes: VolumeMounts;
} {
  const plugins = new VolumePlugins(settings.csiDirectory, logger);
  return { plugins, volumes: new VolumeMounts({ directory: `${state.workerPath}/volumes`, plugins, clock }) };
}

/** Debian's and Ubuntu's packages create this file when an update takes effect only after a reboot. */
const REBOOT_REQUIRED_PATH = '/run/reboot-required';

/** Describes what the kernel, the network agent and the plugins know of a node. */
function machineDescriber(parts: {
  readonly host: IprouteHost;
  readonly network: KernelNetworkAgent;
  readonly plugins: VolumePlugins;
  readonly localAddress: string;
}): NodeAgentDependencies['describeMachine'] {
  const { host, network, plugins, localAddress } = parts;
  const { bootId } = new SystemBootClock();
  return async (signal) => {
    const routes = await ownRoutes(host, signal);
    const underlay = await describeUnderlay(host, localAddress, signal);
    const volumePlugins = await plugins.describe(signal);
    const { publishFindings: findings } = network;
    const { description: encryption } = network.encryption;
    return {
      routes,
      resolvesImages: true,
      opensTunnels: true,
      servesApiSockets: true,
      prepullsImages: true,
      transfersLayers: true,
      mountsProjects: true,
      skepVersion: VERSION,
      bootId,
      rebootRequired: existsSync(REBOOT_REQUIRED_PATH),
      encryptionProgress: network.encryptionProgress,
      proxy: {
        problem: '',
        ...network.proxy?.description,
        probesPorts: true,
        extendedOptions: true,
        maintenancePages: true,
      },
      ...underlay,
      ...(findings.length === 0 ? {} : { publishFindings: { findings } }),
      ...(encryption === undefined ? {} : { encryption }),
      ...(volumePlugins.length === 0 ? {} : { volumePlugins: { items: volumePlugins } }),
    };
  };
}

/** The node's HAProxy. Its run directory is named after the worker's socket: by default /run/skep/worker-proxy. */
export function createProxy(
  { settings, state, clock, logger }: Pick<WorkerNodeDependencies, 'settings' | 'state' | 'clock' | 'logger'>,
  options: Pick<NodeProxyOptions, 'registry' | 'onProblemChange' | 'onTraffic' | 'signal'>,
): NodeProxy {
  const commands = new ProcessCommandRunner();
  return createNodeProxy({
    stateDirectory: `${state.workerPath}/proxy`,
    runDirectory: `${settings.socketPath.replace(/\.sock$/, '')}-proxy`,
    logDirectory: settings.logDirectory || undefined,
    host: new IprouteHost(commands),
    commands,
    clock,
    logger,
    ...options,
  });
}

/** The node's share of the data plane. */
export function createNetworkAgent(
  parts: Omit<WorkerNodeDependencies, 'signer' | 'random' | 'diagnostics'> & { readonly proxy: NodeProxy },
  node: Pick<KernelNetworkAgentOptions, 'nodeAddress' | 'translatedAddress' | 'nodeId' | 'ranges'>,
  names?: NodeNames,
  commands?: ShellCommandRunner,
): KernelNetworkAgent {
  const { engine, clock, logger, state, metrics, settings } = parts;
  return new KernelNetworkAgent(
    {
      engine,
      ...kernelTools(logger, commands),
      names,
      proxy: parts.proxy,
      clock,
      logger,
      onDrift: (what) => metrics.noteDrift(what),
    },
    { ...node, directory: state.workerPath, accelerator: settings.accelerates ? ACCELERATOR_DIRECTORY : undefined },
  );
}
