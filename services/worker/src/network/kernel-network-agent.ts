import type { BpfHost, IprouteHost, WireguardHost } from '@skep/adapter-iproute';
import { AssertionError, messageOf } from '@skep/base';
import type { EncryptionProgress, NetworkState, PublishFinding, Task } from '@skep/contracts';
import { deepEqual, type ReservedRanges } from '@skep/objects';
import {
  type Clock,
  type CommandRunner,
  type ContainerEngine,
  type ContainerInspection,
  EngineError,
  type Logger,
  type PacketFilter,
} from '@skep/ports';
import type { NodeProxy } from '../proxy/proxy-plan.ts';
import { WakeSignal } from '../base/wake-signal.ts';
import { AttachedContainers } from './attached-containers.ts';
import { ContainerDoctor } from './doctor/container-doctor.ts';
import { type ContainerNames, readHostResolvConf } from './dns/container-names.ts';
import { encryptedNetworks } from './encryption/tunnel-plan.ts';
import { engineNetworkOf } from './model/data-plane-names.ts';
import { EndedTasks, hasBackend, withoutDeparted } from './departures.ts';
import { NETWORK_AGENT_DEFAULTS } from './model/defaults.ts';
import type { DriftKind } from './model/drift.ts';
import { hasReached } from './model/encryption-stage.ts';
import { type FilterPass, FilterPlane } from './filter/filter-plane.ts';
import { EncryptionPlane } from './encryption/encryption-plane.ts';
import {
  dualGateway,
  formerNeighbour,
  nameAddressesOf,
  needsIpv6Mesh,
  plainGateway,
  withoutIpv6,
} from './model/gateways.ts';
import { meshMtuOf } from './host/host-plan.ts';
import { HostPlane } from './host/host-plane.ts';
import { bindHostPorts, describeHostPortConflict } from './mesh/host-port-holders.ts';
import { nameOfNetwork } from './model/data-plane-names.ts';
import type { HostPortPlan } from './model/host-ports.ts';
import { interruptible } from './interruptible.ts';
import { findRunningTasks, type LocalContainers, toLocalContainer } from './model/local-containers.ts';
import type { NetworkAgent, TaskNetworking } from './model/network-agent.ts';
import { NetworkAgentError } from './model/network-agent-error.ts';
import { NetworkDoctor, type NetworkDoctorDependencies } from './doctor/network-doctor.ts';
import { NetworkProblems, WHOLE_NODE } from './network-problems.ts';
import { findStateProblems } from './model/network-state-check.ts';
import { NodeNames } from './dns/node-names.ts';
import { PassLoop } from './pass-loop.ts';
import type { PortConflict } from './mesh/published-ports.ts';
import { createRelays, type RelaysByFamily } from './mesh/relays-by-family.ts';
import { type PortProbes, probePort, probeTargetsOf } from './routing/port-probe.ts';
import { ProxyDriver } from './routing/proxy-driver.ts';
import { RoutePaths } from './routing/route-paths.ts';
import { type RoutingInput, taskAddresses } from './routing/routing-input.ts';
import { ResolvConfFiles } from './dns/resolv-conf-files.ts';
import { type StaleConnections, staleOfEnded } from './filter/stale-connections.ts';
import { isUpToDate, type SavedNetworkState, type StateFile } from './model/state-file.ts';
import { containerNetworks, nameserverFor, namingOf, locateTask, taskResolvConf } from './model/task-networking.ts';
import { whenListening, whenAcceptQueuesEmpty } from './filter/waiting-connections.ts';

/** Bounds the report, which is stored. */
const UNREACHED_NODES_MAX = 16;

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
 * The network agent that uses nftables, VXLAN and the container engine's bridge networks.
 *
 * A single loop applies the newest state to the kernel, one pass at a time. Other methods only record what changed and
 * wake the loop. Every step is idempotent and based on what the kernel reports, so a pass can be interrupted anywhere
 * and the next one completes it.
 */
export class KernelNetworkAgent implements NetworkAgent {
  private readonly engine: ContainerEngine;
  private readonly host: IprouteHost;
  private readonly clock: Clock;
  private readonly logger: Logger;
  private readonly options: Required<KernelNetworkAgentOptions>;
  private readonly containers: LocalContainers;
  private readonly hostPlane: HostPlane;
  private readonly filterPlane: FilterPlane;
  private readonly names: ContainerNames;
  /** Standalone containers on attachable networks. */
  readonly attached: AttachedContainers;
  readonly doctor: NetworkDoctor;
  private readonly relays: RelaysByFamily;
  readonly encryption: EncryptionPlane;
  private readonly paths: RoutePaths;
  readonly proxy: ProxyDriver | undefined;
  readonly probes: PortProbes = {
    // Paths that are built without knowing the local containers would cut those containers off.
    targets: () => probeTargetsOf(this.areContainersKnown ? this.routingInput() : undefined),
    connect: probePort,
    listeners: (pid) => this.host.listeningAddresses(pid),
    openPaths: (signal) => this.paths.reconcile(false, signal),
  };
  private readonly file: StateFile<SavedNetworkState>;
  private readonly nodeNames: NodeNames;
  private readonly resolvConfs: ResolvConfFiles;
  private readonly acknowledgeListeners: ((version: number) => void)[] = [];
  /** The newest state received. `applied` is the state that this process has applied to the kernel. */
  private desired: NetworkState | undefined;
  private applied: NetworkState | undefined;
  /** The serialised inputs that devices and forwarding were last configured from. Undefined forces a reconcile. */
  private structure: string | undefined;
  /** Like `structure`, but kept when a resync fails, so that the next one still reports its repairs as drift. */
  private madeStructure: string | undefined;
  private areContainersKnown = false;
  private readonly ended = new EndedTasks();
  /** Conntrack entries of ended containers, which the next pass deletes. */
  private readonly staleConnections: StaleConnections[] = [];
  /** Raised when a backend may have been removed but is still in the tables. */
  private readonly departure: WakeSignal;
  private readonly passes: PassLoop;
  private readonly problems: NetworkProblems;
  /** Why the newest state was refused; undefined when it was not. */
  private refusal: string | undefined;
  /** Why the last pass could not set up the tunnels of encrypted networks. */
  private encryptionFailure: string | undefined;
  private progress: EncryptionProgress = { unreachedNodeIds: [], problem: '' };
  private onProgress: () => void = () => {};

  constructor(dependencies: KernelNetworkAgentDependencies, options: KernelNetworkAgentOptions) {
    this.options = { ...NETWORK_AGENT_DEFAULTS, ...options };
    this.engine = dependencies.engine;
    this.host = dependencies.host;
    this.clock = dependencies.clock;
    this.logger = dependencies.logger;
    this.passes = new PassLoop({
      ...dependencies,
      resyncPeriodMs: this.options.resyncPeriodMs,
      pass: (isResync, signal) => this.passAndNote(isResync, signal),
      isIncomplete: () => this.hostPlane.failedNetworks.size > 0 || this.encryptionFailure !== undefined,
      onIdle: (signal) => this.filterPlane.noteContents(signal),
    });
    this.problems = new NetworkProblems(dependencies.clock);
    this.departure = new WakeSignal(dependencies.clock);
    this.nodeNames = dependencies.names ?? new NodeNames(dependencies, this.options.directory, this.options.ranges);
    ({ containers: this.containers, server: this.names, file: this.file } = this.nodeNames);
    const onDrift = (what: DriftKind): void => {
      this.logger.warn('network.drift', { what });
      dependencies.onDrift?.(what);
    };
    const shared = { ...dependencies, containers: this.containers, onDrift };
    this.hostPlane = new HostPlane(shared, this.options);
    this.encryption = new EncryptionPlane(shared, this.options);
    this.relays = createRelays(dependencies.logger, this.options);
    this.filterPlane = new FilterPlane({ ...shared, relays: this.relays }, this.options);
    this.attached = new AttachedContainers({ ...shared, names: this.names }, this.options.ranges.gateway);
    const input = (): RoutingInput | undefined => this.routingInput();
    this.paths = new RoutePaths({ ...shared, input }, this.options.ranges);
    const saved = (): NetworkState | undefined => this.file.latest?.state;
    this.proxy = dependencies.proxy && new ProxyDriver({ ...shared, proxy: dependencies.proxy, input, saved });
    const { encryption, filterPlane } = this;
    const containerDoctor = new ContainerDoctor({
      ...shared,
      state: () => this.applied,
      ranges: this.options.ranges,
      hasOwnResolvConf: (container) => this.attached.hasOwnResolvConf(container),
    });
    this.doctor = new NetworkDoctor({
      ...dependencies,
      encryption,
      filterPlane,
      containerDoctor,
      facts: () => this.facts(),
    });
    this.resolvConfs = new ResolvConfFiles(`${this.options.directory}/resolv`);
  }

  /** The state that the kernel has. Undefined until the first pass has succeeded. */
  get appliedState(): NetworkState | undefined {
    return this.applied;
  }

  /** How far the kernel has followed the cluster's encryption. */
  get encryptionProgress(): EncryptionProgress {
    return this.progress;
  }

  /** Called whenever `encryptionProgress` has changed. There is one listener. */
  onEncryptionProgress(listener: () => void): void {
    this.onProgress = listener;
  }

  /** Published ports that are not open because a process on this node listens on them. */
  get portConflicts(): readonly PortConflict[] {
    return this.filterPlane.portConflicts;
  }

  /** What is wrong with the data plane of this node, one sentence each. */
  get faults(): readonly string[] {
    const { engineConflicts, isolationProblem } = this.hostPlane;
    const failed = new Set(this.hostPlane.failedNetworks.values());
    const conflicts = [...engineConflicts.values()].filter((conflict) => !failed.has(conflict));
    return [
      ...this.problems.lasting(),
      ...this.encryptionFaults(),
      ...[isolationProblem, this.paths.problem].filter((problem) => problem !== undefined),
      ...conflicts.map((conflict) => `The engine ${conflict}.`),
      ...[...this.names.failures].map(([address, error]) => `The DNS server cannot listen on ${address}: ${error}.`),
    ];
  }

  /** Those of `faults` that keep every new task from starting. */
  get blockingFaults(): readonly string[] {
    const { isolationProblem } = this.hostPlane;
    return [
      ...this.problems.blocking(),
      ...this.encryptionFaults(),
      ...(isolationProblem === undefined ? [] : [isolationProblem]),
    ];
  }

  /** Why this node has no tunnels, if all its traffic needs them. */
  private encryptionFaults(): string[] {
    const hasNone = this.encryption.destinations === undefined;
    const why = this.encryption.problem ?? (hasNone ? this.encryptionFailure : undefined);
    if (why === undefined || !hasReached(this.desired, 'sending')) return [];
    return [`The cluster encrypts all traffic between nodes, and this node cannot. ${why}`];
  }

  get publishFindings(): readonly PublishFinding[] {
    return this.filterPlane.publishFindings;
  }

  /**
   * Sets the desired state. States arrive in the order in which they were sent, so the last is the newest, even when a
   * new leader restarts the version numbers. An invalid state is rejected as a whole, and the kernel keeps what it has.
   */
  applyState(state: NetworkState): void {
    const problems = findStateProblems(state);
    this.refusal = problems[0] && `the managers sent an invalid network state (${problems[0]})`;
    if (problems.length > 0) {
      this.passes.request();
      return this.logger.error('network.state-refused', { version: state.version, problems });
    }
    this.desired = this.host.hasIpv6 ? state : withoutIpv6(state);
    this.ended.keepIn(state);
    this.proxy?.wake();
    this.departure.raise();
    this.passes.request();
  }

  onAcknowledge(listener: (version: number) => void): void {
    this.acknowledgeListeners.push(listener);
  }

  private routingInput(): RoutingInput | undefined {
    const state = this.desired;
    if (state?.routing === undefined) return state && { state, addresses: new Map() };
    const running = this.containers.running().filter(({ taskId }) => !this.ended.has(taskId));
    return { state, addresses: taskAddresses(running) };
  }

  private facts(): ReturnType<NetworkDoctorDependencies['facts']> {
    const { facts } = this.hostPlane;
    return {
      nodeId: this.options.nodeId,
      nodeAddress: this.options.nodeAddress,
      ranges: this.options.ranges,
      vxlanPort: this.desired?.vxlanPort ?? 0,
      meshIndex: this.applied?.meshIndex ?? 0,
      meshMtuBytes: meshMtuOf(this.applied, facts),
      underlayMtuBytes: facts.underlayMtuBytes,
      publishFindings: this.publishFindings,
      engineConflicts: this.hostPlane.engineConflicts,
      isolationProblem: this.hostPlane.isolationProblem,
      problems: [...this.problems.lasting(), ...this.encryptionFaults()],
      tunnelsToAll: hasReached(this.applied, 'tunnels'),
      macProblem: this.filterPlane.macProblem,
      nameFailures: this.names.failures,
      desiredVersion: this.desired?.version,
      appliedVersion: this.applied?.version,
    };
  }

  /** The engine's network for an attachable network of the newest state; undefined when the node has none. */
  engineNetwork(networkId: string): string | undefined {
    const found = this.desired?.networks.find((network) => network.networkId === networkId && network.attachable);
    return found === undefined ? undefined : engineNetworkOf(found);
  }

  /** Starts a rotation of the node's WireGuard key. Throws if that is not possible now. */
  askForRotation(): void {
    this.encryption.askForRotation();
    this.passes.request();
  }

  /** Requests a resync with the kernel, for example after the container engine has restarted. */
  resynchronise(): void {
    this.passes.requestResync();
  }

  async prepareTask(task: Task, signal: AbortSignal): Promise<TaskNetworking> {
    this.refuse(task);
    let placement = locateTask(task, this.applied);
    const networkIds = task.networks.map(({ networkId }) => networkId);
    const isHeldUp = (): boolean =>
      this.structure === undefined || networkIds.some((id) => this.failureOf(id) !== undefined);
    while (placement.kind === 'waiting' || isHeldUp()) {
      // The runner shows it as the task's error, and tries again.
      const [problem] = this.problems.lasting(networkIds);
      if (problem !== undefined) throw new NetworkAgentError('incomplete', problem);
      if (signal.aborted) {
        const missing = placement.kind === 'waiting' ? placement.missing : 'the gateway network';
        const message = `Task ${task.id} cannot be created: this node is still waiting for ${missing}.`;
        throw new NetworkAgentError('not-ready', message);
      }
      await this.passes.next(signal);
      this.refuse(task);
      placement = locateTask(task, this.applied);
    }
    const gateway = placement.hasIpv6 ? dualGateway(this.options.ranges) : plainGateway(this.options.ranges);
    const own = task.spec.container.dns;
    const host = await readHostResolvConf();
    const conf = taskResolvConf(own, nameserverFor(placement, gateway.address), host);
    this.names.addNaming(namingOf(task.id, own, host));
    const resolvConf = await this.resolvConfs.write(task.id, conf);
    return { networks: containerNetworks(task, placement, gateway.network), resolvConf };
  }

  private refuse(task: Task): void {
    refuseImpossible(task, this.desired, {
      hasIpv6: this.host.hasIpv6,
      encryptionProblem: this.encryption.problem,
      isolationProblem: this.hostPlane.isolationProblem,
    });
  }

  planHostPorts(task: Task, signal: AbortSignal): Promise<HostPortPlan> {
    return bindHostPorts(this.host, task, signal);
  }

  findHostPortConflict(task: Task, signal: AbortSignal): Promise<string | undefined> {
    return describeHostPortConflict(this.host, task, signal);
  }

  async taskStarted(task: Task, container: ContainerInspection, signal: AbortSignal): Promise<void> {
    const namespace = await this.host.networkNamespace(container.pid);
    // The container has already ended. There is nothing to program, and its task runner will report the exit.
    if (namespace === undefined) return;
    const { dns } = task.spec.container;
    if (!this.names.hasNaming(task.id)) this.names.addNaming(namingOf(task.id, dns, await readHostResolvConf()));
    await this.host.runIpBatch(formerNeighbour(container.addresses, this.desired), signal);
    this.ended.delete(task.id);
    if (this.containers.put(toLocalContainer(task.id, container, namespace))) this.passes.request();
    this.proxy?.wake();
    await this.containers.whenSettled(task.id, signal);
    // Proxies send requests as soon as the task is reported to run.
    const isRouted = this.desired?.routing?.ports.some(({ taskId }) => taskId === task.id) === true;
    if (isRouted) await this.paths.reconcile(false, signal);
    const isPublished = this.desired?.ports.some(({ serviceId }) => serviceId === task.serviceId);
    if (isPublished || isRouted || container.exposedPorts)
      await whenListening(this.host, this.clock, container, signal);
  }

  settle(taskId: string, { pid }: ContainerInspection, signal: AbortSignal): Promise<void> {
    this.ended.add(taskId);
    this.proxy?.wake();
    this.departure.raise();
    this.passes.request();
    // Until the first pass after a restart, the kernel has the previous process's tables, which may include the task.
    const isBackend = (): boolean => this.applied === undefined || hasBackend(this.applied, taskId);
    return whenAcceptQueuesEmpty(this.host, this.clock, { pid, isBackend }, signal);
  }

  taskStopped(taskId: string): void {
    const container = this.containers.remove(taskId);
    this.names.removeNaming(taskId);
    if (container !== undefined) {
      this.ended.add(taskId);
      this.staleConnections.push(...staleOfEnded(container));
      this.proxy?.wake();
      this.departure.raise();
      this.passes.request();
    }
    // Last, because it can fail.
    this.resolvConfs.remove(taskId);
  }

  async run(signal: AbortSignal): Promise<void> {
    const saved = await this.nodeNames.resume();
    // The managers may already have sent a newer state.
    this.desired ??= saved?.state;
    this.filterPlane.precedence.recall(saved?.precedence ?? {});
    const over = new AbortController();
    const until = AbortSignal.any([signal, over.signal]);
    const following = [this.followAttachments(until), this.encryption.watch(until, () => this.passes.request())];
    if (this.proxy !== undefined) following.push(this.proxy.run(until));
    try {
      await this.resolvConfs.repairModes();
      await this.resume(signal);
      await this.passes.run(signal);
    } finally {
      over.abort();
      await Promise.all(following);
      for (const relays of Object.values(this.relays)) relays.close();
      this.filterPlane.close();
      await this.names.close();
    }
  }

  async removeAll(signal: AbortSignal): Promise<void> {
    await this.names.close();
    await Promise.all([this.attached.releaseAll(signal), this.resolvConfs.removeAll()]);
    await this.proxy?.stop();
    await this.paths.removeAll(signal);
    await this.filterPlane.removeAll(signal);
    await this.hostPlane.removeAll(signal);
    await this.encryption.removeAll(signal);
    await this.file.remove();
  }

  private async passAndNote(checksDrift: boolean, signal: AbortSignal): Promise<void> {
    const state = this.desired;
    let failure: string | undefined;
    try {
      await this.pass(checksDrift, signal);
    } catch (error) {
      failure = messageOf(error);
      throw error;
    } finally {
      this.noteProblems(state, this.refusal ?? failure);
    }
  }

  private noteProblems(state: NetworkState | undefined, failure: string | undefined): void {
    const problems = new Map<string, string>();
    if (failure !== undefined) problems.set(WHOLE_NODE, `The node cannot set up its networks: ${failure}`);
    for (const { networkId, name } of state?.networks ?? []) {
      const why = this.failureOf(networkId);
      if (why !== undefined) problems.set(networkId, `The node cannot set up network "${name}": ${why}`);
    }
    // Tunnels that were set up before may still work, so this blocks no task.
    if (this.progress.problem !== '' && this.encryption.destinations !== undefined) {
      problems.set('wireguard', `The node cannot update its WireGuard tunnels: ${this.progress.problem}`);
    }
    this.problems.replace(problems);
  }

  /** Why a network could not be set up. Undefined if no failure is known. */
  private failureOf(networkId: string): string | undefined {
    const isEncrypted = this.desired?.networks.some((one) => one.networkId === networkId && one.encrypted) === true;
    return this.hostPlane.failedNetworks.get(networkId) ?? (isEncrypted ? this.encryptionFailure : undefined);
  }

  /** A failure here blocks only the tasks of encrypted networks. */
  private async passEncryption(state: NetworkState | undefined, isResync: boolean, signal: AbortSignal): Promise<void> {
    try {
      await this.encryption.reconcile(state, isResync || this.encryptionFailure !== undefined, signal);
      this.encryptionFailure = undefined;
    } catch (error) {
      if (error instanceof AssertionError || signal.aborted) throw error;
      const failure = messageOf(error);
      if (failure !== this.encryptionFailure) this.logger.warn('network.encryption-failed', { error: failure });
      this.encryptionFailure = failure;
    }
  }

  /**
   * Applies the newest state to the kernel. A failed step does not prevent later ones. Removed backends are taken out
   * of the tables first, and also immediately during the steps for devices and the engine, which can take seconds.
   */
  private async pass(checksDrift: boolean, signal: AbortSignal): Promise<void> {
    const state = this.desired;
    const failures: unknown[] = [];
    const attempt = async (work: () => Promise<void>): Promise<void> => {
      try {
        await work();
      } catch (error) {
        if (error instanceof AssertionError || signal.aborted) throw error;
        failures.push(error);
      }
    };
    const removeDeparted = { wake: this.departure, act: () => this.passDepartures(signal) };
    const attemptSlow = (work: () => Promise<void>): Promise<void> =>
      attempt(() => interruptible(work(), removeDeparted));
    const hadStructure = this.structure;
    await attempt(removeDeparted.act);
    await attemptSlow(() => this.passEncryption(state, checksDrift, signal));
    await attemptSlow(() => this.passStructure(state, checksDrift, signal));
    if (state !== undefined) await attemptSlow(() => this.passAttached(state, checksDrift, signal));
    const remaining = state && this.remainingOf(state);
    await attempt(() => this.passFilters(remaining, checksDrift, signal));
    this.problems.noteFailures(failures);
    if (failures.length > 0) throw failures[0];
    if (remaining !== undefined) {
      await this.noteApplied(remaining);
      this.noteProgress(remaining);
    }
    // Clean up last, so that it delays no task. Anything that conflicted with the new state is already gone.
    if (hadStructure === this.structure && !checksDrift) return;
    await interruptible(this.hostPlane.removeObsolete(state, checksDrift, signal), removeDeparted);
    await interruptible(this.encryption.removeObsolete(state, signal), removeDeparted);
  }

  /** Takes backends out of the tables that were removed since the tables were loaded. */
  private async passDepartures(signal: AbortSignal): Promise<void> {
    const { applied } = this;
    if (applied === undefined) return;
    const remaining = this.remainingOf(applied);
    if (remaining === applied && this.staleConnections.length === 0) return;
    await this.filter(remaining, false, signal);
    this.applied = remaining;
  }

  /** A state without the backends that have since been removed or have ended. */
  private remainingOf(state: NetworkState): NetworkState {
    return this.ended.without(withoutDeparted(state, this.desired ?? state));
  }

  private async passStructure(state: NetworkState | undefined, isResync: boolean, signal: AbortSignal): Promise<void> {
    const { destinations } = this.encryption;
    const structure = structureOf(state, destinations);
    const isComplete = this.hostPlane.failedNetworks.size === 0;
    if (!isResync && isComplete && structure === this.structure) return;
    const isKnown = isComplete && structure === this.madeStructure;
    if (!isKnown) this.madeStructure = undefined;
    this.structure = undefined;
    const apply = (): Promise<void> =>
      isResync
        ? this.hostPlane.reconcile(state, destinations, isKnown, signal)
        : this.hostPlane.follow(state, destinations, signal);
    let isDone = false;
    try {
      await apply();
      isDone = this.hostPlane.failedNetworks.size === 0;
    } catch (error) {
      const isEngineUnavailable = error instanceof EngineError && error.code === 'unavailable';
      if (state === undefined || isEngineUnavailable || error instanceof AssertionError || signal.aborted) throw error;
    }
    if (!isDone) {
      // A removed network may still hold the subnet or the name of a new one.
      await this.hostPlane.removeObsolete(state, true, signal);
      await apply();
    }
    await this.names.listenOn(nameAddressesOf(state, this.options.ranges));
    this.structure = structure;
    this.madeStructure = structure;
  }

  private async passAttached(state: NetworkState, checksDrift: boolean, signal: AbortSignal): Promise<void> {
    this.staleConnections.push(...(await this.attached.reconcile(state, checksDrift, signal)));
  }

  private async followAttachments(signal: AbortSignal): Promise<void> {
    for await (const { removed } of this.engine.networkChanges(signal)) {
      this.attached.noteChange();
      // `docker network prune` removes unused networks, and the next task would not find its network.
      if (removed.some((name) => this.hostPlane.needsEngineNetwork(name))) this.resynchronise();
      else this.passes.request();
    }
  }

  private async passFilters(state: NetworkState | undefined, checksDrift: boolean, signal: AbortSignal): Promise<void> {
    // Tables built without knowing the local containers would cut those containers off.
    if (!this.areContainersKnown) await this.learnContainers(signal);
    if (state === undefined) return;
    await this.filter(state, checksDrift, signal);
    await this.hostPlane.reconcilePorts(signal);
  }

  private async filter(state: NetworkState, checksDrift: boolean, signal: AbortSignal): Promise<void> {
    await this.paths.reconcile(checksDrift, signal);
    await this.filterPlane.reconcile(this.toFilterPass(state, checksDrift), signal);
    const stale = this.staleConnections.slice();
    await this.filterPlane.forget(stale, signal);
    this.staleConnections.splice(0, stale.length);
  }

  private toFilterPass(state: NetworkState, checksDrift: boolean): FilterPass {
    const { facts } = this.hostPlane;
    // After a restart, the kernel still has the saved state.
    const before = this.applied ?? this.file.latest?.state;
    return { state, before, facts, ownListeners: this.names.listeners, checksDrift };
  }

  /**
   * At startup, programs the containers before anything else, because they may have started while the agent was down.
   * Later passes retry whatever fails here.
   */
  private async resume(signal: AbortSignal): Promise<void> {
    const state = this.desired;
    if (state === undefined) return;
    try {
      await this.learnContainers(signal);
      await this.filterPlane.reconcileContainers(this.toFilterPass(state, true), signal);
      this.logger.debug('network.resumed', { containers: this.containers.running().length });
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      if (!signal.aborted) this.logger.warn('network.resume-failed', { error: String(error) });
    }
  }

  /** At startup, finds the containers that kept running while the agent was down. */
  private async learnContainers(signal: AbortSignal): Promise<void> {
    for (const container of await findRunningTasks(this.engine, this.host, signal)) this.containers.put(container);
    this.areContainersKnown = true;
    this.proxy?.wake();
  }

  private noteProgress(state: NetworkState): void {
    const isOn = hasReached(state, 'tunnels');
    const progress = {
      stage: state.encryptionStage ?? 0,
      unreachedNodeIds: isOn ? this.encryption.unreachedNodeIds.slice(0, UNREACHED_NODES_MAX) : [],
      problem: (isOn ? this.encryptionFailure : undefined) ?? '',
    };
    if (deepEqual(progress, this.progress)) return;
    this.progress = progress;
    this.onProgress();
  }

  private async noteApplied(state: NetworkState): Promise<void> {
    const isChanged = this.applied !== state;
    this.applied = state;
    this.names.setState(state);
    if (isChanged) {
      this.logger.debug('network.applied', { version: state.version });
      for (const listener of this.acknowledgeListeners) listener(state.version);
    }
    const containers = this.containers.programmed();
    const { saved: precedence } = this.filterPlane.precedence;
    const present = { format: 1, state, tasks: this.names.knownNamings, containers, precedence } as const;
    if (isUpToDate(this.file.latest, present)) return;
    // The kernel has the state, so a full disk does not fail the pass. The next one tries again.
    await this.file.save(present).catch((error: unknown) => {
      this.logger.error('network.state-not-saved', { error: String(error) });
    });
  }
}

/** The network features that this node lacks. */
interface NodeLimits {
  readonly hasIpv6: boolean;
  /** Why it can't encrypt, in one sentence; undefined when it can. */
  readonly encryptionProblem: string | undefined;
  /** Why it can't isolate networks from each other, with the remedy; undefined when it can. */
  readonly isolationProblem: string | undefined;
}

/** Throws if a task's networks need a feature that this node lacks, instead of running it degraded or unencrypted. */
function refuseImpossible(task: Task, state: NetworkState | undefined, limits: NodeLimits): void {
  const cannot = `Task ${task.id} cannot be created`;
  if (limits.isolationProblem !== undefined) {
    throw new NetworkAgentError('no-isolation', `${cannot}. ${limits.isolationProblem}`);
  }
  if (!limits.hasIpv6 && task.networks.some(({ ipv6Address }) => ipv6Address !== undefined)) {
    const message = `${cannot}: its network uses IPv6, which the kernel of this node does not support.`;
    throw new NetworkAgentError('no-ipv6', message);
  }
  if (limits.encryptionProblem === undefined) return;
  if (hasReached(state, 'sending')) {
    const message = `${cannot}: the cluster encrypts all traffic between nodes. ${limits.encryptionProblem}`;
    throw new NetworkAgentError('no-encryption', message);
  }
  const ids = new Set(task.networks.map(({ networkId }) => networkId));
  const network = encryptedNetworks(state).find(({ networkId }) => ids.has(networkId));
  if (network === undefined) return;
  const message = `${cannot}: its network "${nameOfNetwork(network)}" is encrypted. ${limits.encryptionProblem}`;
  throw new NetworkAgentError('no-encryption', message);
}

/**
 * Serialises the inputs of devices, forwarding and engine networks. Services and ports do not affect them.
 * `destinations` are the WireGuard addresses for encrypted networks.
 */
function structureOf(state: NetworkState | undefined, destinations: ReadonlyMap<string, string> | undefined): string {
  if (state === undefined) return 'gateway only';
  const networks = state.networks.map((network) => ({ ...network, services: [] }));
  const peers = state.peers.map(({ encryption: _keys, ...peer }) => peer);
  const { vxlanPort, meshIndex, encryptionStage } = state;
  const tunnels = destinations === undefined ? null : [...destinations];
  const runsProxy = state.routing && state.routing.proxy !== undefined;
  const hasIpv6Mesh = needsIpv6Mesh(state);
  return JSON.stringify({ vxlanPort, meshIndex, encryptionStage, peers, networks, tunnels, hasIpv6Mesh, runsProxy });
}
