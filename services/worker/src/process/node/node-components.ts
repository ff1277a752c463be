import { hostname, networkInterfaces } from 'node:os';
import { pruneBuildCache, resolveImage } from '@skep/adapter-docker';
import { IprouteHost } from '@skep/adapter-iproute';
import { SystemBootClock } from '@skep/adapter-system';
import { type Validity, validityOf } from '@skep/adapter-x509';
import type { NetworkState } from '@skep/contracts';
import { toReservedRanges } from '@skep/objects';
import type { Runnable } from '@skep/ports';
import { WakeSignal } from '../../base/wake-signal.ts';
import { toDialAddress } from '../../cluster/identity/address-guard.ts';
import { CertificateRenewal } from '../../cluster/identity/certificate-renewal.ts';
import { LocalManager } from '../../cluster/manager-process/local-manager.ts';
import { GrpcDispatcherConnector } from '../../cluster/session/grpc-connector.ts';
import { noticingLeader } from '../../cluster/session/leader-notice.ts';
import type { DispatcherConnector, NetworkSink } from '../../cluster/session/session-ports.ts';
import { AttachGate } from '../../cluster/tunnels/attach-gate.ts';
import { TunnelAgent } from '../../cluster/tunnels/tunnel-agent.ts';
import { ImageCollector } from '../../images/image-collector.ts';
import { ImageRecord } from '../../images/image-record.ts';
import { LayerTransfers } from '../../images/layer-transfers.ts';
import { diagnoseNode } from '../../monitoring/doctor/node-doctor.ts';
import { OutputShipper } from '../../monitoring/logs/output-shipper.ts';
import type { WorkerMetrics } from '../../monitoring/metrics/worker-metrics.ts';
import { readMachineCounters } from '../../monitoring/usage/machine-counters.ts';
import { MachineMeter } from '../../monitoring/usage/machine-meter.ts';
import { ipv6AddressBeside } from '../../network/host/advertise-address.ts';
import type { NetworkAgent } from '../../network/model/network-agent.ts';
import type { NodeProxyOptions } from '../../proxy/proxy-options.ts';
import { AssignmentFile } from '../../tasks/assignment-file.ts';
import { hasContainerProcess, signalContainerProcess } from '../../tasks/container-process.ts';
import { ContactFile } from '../../tasks/fencing/contact-file.ts';
import { TaskObserver } from '../../tasks/task-observer.ts';
import { HelperLinks } from '../../volumes/local-volumes/helper-links.ts';
import { LocalEngine } from '../../volumes/projects/local-engine.ts';
import { ProjectMounts } from '../../volumes/projects/project-mounts.ts';
import { createNodeAgent, type NodeAgent } from '../agent/node-agent.ts';
import { NodeRequestHandler } from '../agent/node-requests.ts';
import { machineDescriber } from './machine-description.ts';
import {
  ASSIGNMENT_FILE,
  createNetworkAgent,
  createProxy,
  createTaskFiles,
  createVolumeMounts,
} from './machine-resources.ts';
import { createImageFetcher, createLogAgent, createRoleController } from './manager-clients.ts';
import type { NodeContext } from './node-context.ts';
import { problemsOf, watchHealth, watchPaths } from './node-watchers.ts';
import { createApiSockets, createDockerSocket } from './task-sockets.ts';

export interface NodeComponents {
  readonly runnables: readonly Runnable[];
  readonly stops: NodeAgent['stops'];
  /** What is wrong with the node, one message each. */
  readonly problems: () => readonly string[];
  readonly advertiseAddress: string;
}

/** Creates everything that runs on a member of a cluster, and connects the components with each other. */
export async function createNodeComponents(context: NodeContext, signal: AbortSignal): Promise<NodeComponents> {
  const { settings, state, engine, signer, clock, random, logger, metrics } = context;
  const { nodeId, clusterId, reservedRange, address, guard, credentials, managers, commands } = context;
  const ranges = toReservedRanges(reservedRange);
  const dial = (manager: string): string => toDialAddress(manager, guard.settings, address);
  const dialled = {
    get all(): readonly string[] {
      return managers.all.map(dial);
    },
  };
  const certificate = (): Validity => validityOf(credentials.identity.certificatePem);
  // An unusable address is not advertised, so that other nodes forward no connections to this one.
  const advertiseAddress = address.problem === undefined || address.runsAlone ? address.advertised : '';
  const translatedAddress = address.advertised === address.local ? undefined : address.advertised;
  const place = { nodeAddress: address.local, translatedAddress, nodeId, ranges };
  const descriptionChanged = new WakeSignal(clock);
  const onProblemChange = (): void => descriptionChanged.raise();
  const onTraffic: NodeProxyOptions['onTraffic'] = (report) => agent.usage.noteTraffic(report);
  const proxy = createProxy(context, { registry: metrics.registry, onProblemChange, onTraffic, signal });
  const network = createNetworkAgent({ ...context, proxy }, place, context.names, commands);
  network.encryption.onDescription(() => descriptionChanged.raise());
  network.onEncryptionProgress(() => descriptionChanged.raise());
  network.proxy?.onDescription(() => descriptionChanged.raise());
  const images = new ImageRecord(`${state.workerPath}/images.json`);
  await images.load();
  const fetcher = createImageFetcher(context, images);
  const { plugins, volumes } = createVolumeMounts(context);
  const outputs = new OutputShipper({ engine, clock, logger, observer: metrics });
  const logs = createLogAgent(context, outputs);
  const gate = new AttachGate(clock);
  const { dockerSocketPath } = settings;
  const directory = `${state.workerPath}/layers`;
  const transfers = new LayerTransfers({ socketPath: dockerSocketPath, directory, clock, logger });
  const projects: ProjectMounts = new ProjectMounts({
    ...{ engine, clusterId, clock, logger, directory: `${state.workerPath}/projects` },
    local: new LocalEngine(dockerSocketPath, settings.hostname || hostname()),
    tasks: () => agent.tasks.allTasks(),
    callManager: (ask) => fetcher.call(ask),
    onChanged: () => descriptionChanged.raise(),
  });
  const tunnels = new TunnelAgent({ credentials, engine, gate, transfers, projects, dockerSocketPath });
  const links = new HelperLinks({
    engine,
    addressOf: (id) => network.linkAddressOf(id),
    rootOf: (pid) => `/proc/${pid}/root`,
  });
  const dockerSocket = createDockerSocket(context, network);
  const files = createTaskFiles(context, nodeId);
  const apiSockets = createApiSockets(context, files, dialled);
  const renewal = new CertificateRenewal({ credentials, state, managers: dialled, signer, clock, random, logger });
  const role = createRoleController(context, renewal);
  const grpc = new GrpcDispatcherConnector(credentials, () => renewal.noteSessionRefused());
  const connector: DispatcherConnector = { connect: (manager) => grpc.connect(dial(manager)) };
  const host = new IprouteHost(commands);
  const doctor = { ...context, commands, network: network.doctor, certificates: () => credentials.identity };
  const describeMachine = machineDescriber({ host, network, plugins, localAddress: address.local });
  const agent = await createNodeAgent({
    engine,
    diagnostics: context.diagnostics,
    network,
    networkSink: metered(network, metrics),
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
      links,
      volumes,
      proxy,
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
      // After a renewal, the new session registers with a description that still names the old root.
      if (directives.rootDigest !== undefined) descriptionChanged.raise();
      fetcher.follow(directives.poolImages?.items ?? []);
      // The disk thresholds or the list of images to keep may have changed.
      collector.wake();
    },
    advertiseAddress,
    findIpv6Address: () => ipv6AddressBeside(address.local, networkInterfaces()),
    onManagersChanged: context.onManagersChanged,
    observer: metrics,
    clock,
    machine: new MachineMeter({ readCounters: readMachineCounters, engine, logger }),
    bootClock: new SystemBootClock(),
    random,
    logger,
  });
  const { tasks, runnables } = agent;
  const watched = { ranges, agent, network, certificate, renewal, descriptionChanged };
  const health = watchHealth(context, watched);
  const paths = watchPaths(context, watched);
  const collector = new ImageCollector({
    engine,
    findImage: (request, within) => resolveImage({ ...request, socketPath: settings.dockerSocketPath, signal: within }),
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
      for await (const _ of context.volumeChanges(within)) descriptionChanged.raise();
    },
  };
  const parts = [health, dataPlane, ...runnables, collector, renewal, role, logs, tunnels, dockerSocket, apiSockets];
  const observer = new TaskObserver({ tasks, clock, logger });
  agent.reporter.onStatus = () => observer.wake();
  return {
    runnables: [...parts, paths, volumeWatch, transfers, links, projects, observer],
    stops: agent.stops,
    problems: () => problemsOf(agent, health),
    advertiseAddress,
  };
}

/** Passes network states to the agent, and records each in the metrics once the kernel has it. */
function metered(network: NetworkAgent, metrics: WorkerMetrics): NetworkSink {
  let newest: NetworkState | undefined;
  network.onAcknowledge((version) => {
    if (newest?.version === version) metrics.noteNetworkState(newest);
  });
  return {
    applyState: (state) => {
      newest = state;
      network.applyState(state);
    },
    onAcknowledge: (listener) => network.onAcknowledge(listener),
  };
}
