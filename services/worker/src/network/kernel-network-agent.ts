import type { BpfHost, IprouteHost, WireguardHost } from '@skep/adapter-iproute';
import type { EncryptionProgress, NetworkState, PublishFinding, Task } from '@skep/contracts';
import type { ReservedRanges } from '@skep/objects';
import type { Clock, CommandRunner, ContainerEngine, ContainerInspection, Logger, PacketFilter } from '@skep/ports';
import type { NodeProxy } from '../proxy/proxy-plan.ts';
import { AttachedContainers } from './attached-containers.ts';
import { NodeNames } from './dns/node-names.ts';
import { ResolvConfFiles } from './dns/resolv-conf-files.ts';
import { ContainerDoctor } from './doctor/container-doctor.ts';
import { NetworkDoctor } from './doctor/network-doctor.ts';
import { EncryptionPlane } from './encryption/encryption-plane.ts';
import { FilterPlane } from './filter/filter-plane.ts';
import { HostPlane } from './host/host-plane.ts';
import { bindHostPorts, describeHostPortConflict } from './mesh/host-port-holders.ts';
import type { PortConflict } from './mesh/published-ports.ts';
import { createRelays, type RelaysByFamily } from './mesh/relays-by-family.ts';
import { engineNetworkOf, HELPER_LINK_PORT, meshAddress } from './model/data-plane-names.ts';
import { NETWORK_AGENT_DEFAULTS } from './model/defaults.ts';
import type { DriftKind } from './model/drift.ts';
import type { HostPortPlan } from './model/host-ports.ts';
import type { NetworkAgent, TaskNetworking } from './model/network-agent.ts';
import type { NetworkParts } from './network-parts.ts';
import { NetworkReconciler } from './network-reconciler.ts';
import { NetworkStatus } from './network-status.ts';
import { type PortProbes, probePort, probeTargetsOf } from './routing/port-probe.ts';
import { ProxyDriver } from './routing/proxy-driver.ts';
import { RoutePaths } from './routing/route-paths.ts';
import type { RoutingInput } from './routing/routing-input.ts';
import { TaskNetworks } from './task-networks.ts';

/** The network agent's dependencies. */
export interface KernelNetworkAgentDependencies {
  readonly engine: ContainerEngine;
  readonly filter: PacketFilter;
  readonly host: IprouteHost;
  readonly wireguard: WireguardHost;
  /** For the probes of a diagnosis. */
  readonly commands: CommandRunner;
  /** Absent if this node has never had an accelerator. */
  readonly bpf?: BpfHost;
  /** The DNS server, if it was started before the agent was loaded. Otherwise the agent creates it. */
  readonly names?: NodeNames | undefined;
  /** Absent if this node serves no routes. */
  readonly proxy?: NodeProxy;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called for every drift that is found and repaired. */
  readonly onDrift?: (what: DriftKind) => void;
}

export interface KernelNetworkAgentOptions {
  /** The IPv4 address, on one of the node's interfaces, from which its tunnels send. */
  readonly nodeAddress: string;
  /** The address by which other nodes know it, if a NAT translates `nodeAddress`. */
  readonly translatedAddress?: string | undefined;
  /** Where the worker keeps its state, for example /var/lib/skep/worker. */
  readonly directory: string;
  /** The cluster's reserved address ranges, if they are not the default. */
  readonly ranges?: ReservedRanges;
  /** This node's id, by which it knows its own block of addresses in attachable networks. */
  readonly nodeId?: string;
  /** Directory of the accelerator's program; absent when it is disabled. */
  readonly accelerator?: string | undefined;
  /** The period of the resync that detects drift in the kernel. */
  readonly resyncPeriodMs?: number;
}

/**
 * The network agent that uses nftables, VXLAN and the container engine's bridge networks. It connects the agent's
 * parts, and passes each call to the one that handles it.
 */
export class KernelNetworkAgent implements NetworkAgent {
  /** Standalone containers on attachable networks. */
  readonly attached: AttachedContainers;
  readonly encryption: EncryptionPlane;
  readonly proxy: ProxyDriver | undefined;
  readonly probes: PortProbes;
  readonly status: NetworkStatus;
  readonly doctor: NetworkDoctor;
  private readonly nodeNames: NodeNames;
  private readonly relays: RelaysByFamily;
  private readonly parts: NetworkParts;
  private readonly reconciler: NetworkReconciler;
  private readonly tasks: TaskNetworks;

  constructor(dependencies: KernelNetworkAgentDependencies, given: KernelNetworkAgentOptions) {
    const options: Required<KernelNetworkAgentOptions> = { ...NETWORK_AGENT_DEFAULTS, ...given };
    const { nodeId, nodeAddress, directory, ranges } = options;
    const { engine, host, clock, logger } = dependencies;
    this.nodeNames = dependencies.names ?? new NodeNames(dependencies, directory, ranges);
    const { containers, server: names, file } = this.nodeNames;
    const onDrift = (what: DriftKind): void => {
      logger.warn('network.drift', { what });
      dependencies.onDrift?.(what);
    };
    const shared = { ...dependencies, containers, onDrift };
    const input = (): RoutingInput | undefined => this.reconciler.routingInput();
    const saved = (): NetworkState | undefined => file.latest?.state;
    this.relays = createRelays(logger, options);
    this.parts = {
      ...{ nodeId, nodeAddress, ranges, engine, host, clock, logger, containers, names, file },
      hostPlane: new HostPlane(shared, options),
      encryption: new EncryptionPlane(shared, options),
      filterPlane: new FilterPlane({ ...shared, relays: this.relays }, options),
      attached: new AttachedContainers({ ...shared, names }, ranges.gateway),
      paths: new RoutePaths({ ...shared, input }, ranges),
      proxy: dependencies.proxy && new ProxyDriver({ ...shared, proxy: dependencies.proxy, input, saved }),
      resolvConfs: new ResolvConfFiles(`${directory}/resolv`),
    };
    const { attached, encryption, proxy, filterPlane, paths } = this.parts;
    this.attached = attached;
    this.encryption = encryption;
    this.proxy = proxy;
    this.reconciler = new NetworkReconciler(this.parts, options.resyncPeriodMs);
    this.tasks = new TaskNetworks(this.parts, this.reconciler);
    this.status = new NetworkStatus(this.parts, this.reconciler);
    this.probes = {
      // Paths that are built without knowing the local containers would cut those containers off.
      targets: () => probeTargetsOf(this.reconciler.areContainersKnown ? input() : undefined),
      connect: probePort,
      listeners: (pid) => host.listeningAddresses(pid),
      openPaths: (signal) => paths.reconcile(false, signal),
    };
    const containerDoctor = new ContainerDoctor({
      ...shared,
      state: () => this.reconciler.applied,
      ranges,
      hasOwnResolvConf: (container) => attached.hasOwnResolvConf(container),
    });
    this.doctor = new NetworkDoctor({
      ...dependencies,
      encryption,
      filterPlane,
      containerDoctor,
      facts: () => this.status.facts(),
    });
  }

  /** The state that the kernel has. Undefined until the first pass has succeeded. */
  get appliedState(): NetworkState | undefined {
    return this.reconciler.applied;
  }

  get encryptionProgress(): EncryptionProgress {
    return this.reconciler.encryptionProgress;
  }

  onEncryptionProgress(listener: () => void): void {
    this.reconciler.onEncryptionProgress(listener);
  }

  /** Published ports that are not open because a process on this node listens on them. */
  get portConflicts(): readonly PortConflict[] {
    return this.parts.filterPlane.portConflicts;
  }

  get publishFindings(): readonly PublishFinding[] {
    return this.parts.filterPlane.publishFindings;
  }

  applyState(state: NetworkState): void {
    this.reconciler.applyState(state);
  }

  onAcknowledge(listener: (version: number) => void): void {
    this.reconciler.onAcknowledge(listener);
  }

  /** The engine's network for an attachable network of the newest state; undefined when the node has none. */
  engineNetwork(networkId: string): string | undefined {
    const found = this.reconciler.desired?.networks.find(
      (network) => network.networkId === networkId && network.attachable,
    );
    return found === undefined ? undefined : engineNetworkOf(found);
  }

  /** Where a node, by default this one, listens for links between helpers. Undefined if it is not in the mesh. */
  linkAddressOf(nodeId?: string): { readonly host: string; readonly port: number } | undefined {
    const state = this.reconciler.applied;
    const node = nodeId === undefined ? state : state?.peers.find((peer) => peer.nodeId === nodeId);
    if (state === undefined || node === undefined || node.meshIndex === 0) return undefined;
    return { host: meshAddress(node.meshIndex, this.parts.ranges), port: HELPER_LINK_PORT };
  }

  /** Starts a rotation of the node's WireGuard key. Throws if that is not possible now. */
  askForRotation(): void {
    this.encryption.askForRotation();
    this.reconciler.passes.request();
  }

  /** Requests a resync with the kernel, for example after the container engine has restarted. */
  resynchronise(): void {
    this.reconciler.passes.requestResync();
  }

  planHostPorts(task: Task, signal: AbortSignal): Promise<HostPortPlan> {
    return bindHostPorts(this.parts.host, task, signal);
  }

  findHostPortConflict(task: Task, signal: AbortSignal): Promise<string | undefined> {
    return describeHostPortConflict(this.parts.host, task, signal);
  }

  prepareTask(task: Task, signal: AbortSignal): Promise<TaskNetworking> {
    return this.tasks.prepareTask(task, signal);
  }

  taskStarted(task: Task, container: ContainerInspection, signal: AbortSignal): Promise<void> {
    return this.tasks.taskStarted(task, container, signal);
  }

  settle(taskId: string, container: ContainerInspection, signal: AbortSignal): Promise<void> {
    return this.tasks.settle(taskId, container, signal);
  }

  taskStopped(taskId: string): void {
    this.tasks.taskStopped(taskId);
  }

  async run(signal: AbortSignal): Promise<void> {
    const saved = await this.nodeNames.resume();
    try {
      await this.reconciler.run(saved, signal);
    } finally {
      for (const relays of Object.values(this.relays)) relays.close();
      this.parts.filterPlane.close();
      await this.parts.names.close();
    }
  }

  async removeAll(signal: AbortSignal): Promise<void> {
    await this.parts.names.close();
    await Promise.all([this.attached.releaseAll(signal), this.parts.resolvConfs.removeAll()]);
    await this.proxy?.stop();
    await this.parts.paths.removeAll(signal);
    await this.parts.filterPlane.removeAll(signal);
    await this.parts.hostPlane.removeAll(signal);
    await this.encryption.removeAll(signal);
    await this.parts.file.remove();
  }
}
