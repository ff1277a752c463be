import { AssertionError, messageOf } from '@skep/base';
import type { EncryptionProgress, NetworkState } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { EngineError } from '@skep/ports';
import { WakeSignal } from '../base/wake-signal.ts';
import { EndedTasks, withoutDeparted } from './departures.ts';
import type { FilterPass } from './filter/filter-plane.ts';
import type { StaleConnections } from './filter/stale-connections.ts';
import { interruptible } from './interruptible.ts';
import { hasReached } from './model/encryption-stage.ts';
import { nameAddressesOf, needsIpv6Mesh, withoutIpv6 } from './model/gateways.ts';
import { findRunningTasks } from './model/local-containers.ts';
import { findStateProblems } from './model/network-state-check.ts';
import { isUpToDate, type SavedNetworkState } from './model/state-file.ts';
import type { NetworkParts } from './network-parts.ts';
import { NetworkProblems, WHOLE_NODE } from './network-problems.ts';
import { PassLoop } from './pass-loop.ts';
import { type RoutingInput, taskAddresses } from './routing/routing-input.ts';

/** Bounds the report, which is stored. */
const UNREACHED_NODES_MAX = 16;

/**
 * Applies the newest network state to the kernel, in a single loop, one pass at a time. Calls from outside only record
 * what changed and wake the loop. Every step is idempotent and based on what the kernel reports, so a pass can be
 * interrupted anywhere and the next one completes it.
 */
export class NetworkReconciler {
  private readonly parts: NetworkParts;
  private readonly acknowledgeListeners: ((version: number) => void)[] = [];
  /** The newest state received. `applied` is the state that this process has applied to the kernel. */
  desired: NetworkState | undefined;
  applied: NetworkState | undefined;
  /** The serialised inputs that devices and forwarding were last configured from. Undefined forces a reconcile. */
  private structure: string | undefined;
  /** Like `structure`, but kept when a resync fails, so that the next one still reports its repairs as drift. */
  private madeStructure: string | undefined;
  areContainersKnown = false;
  private readonly ended = new EndedTasks();
  /** Conntrack entries of ended containers, which the next pass deletes. */
  private readonly staleConnections: StaleConnections[] = [];
  /** Raised when a backend may have been removed but is still in the tables. */
  private readonly departure: WakeSignal;
  readonly passes: PassLoop;
  readonly problems: NetworkProblems;
  /** Why the newest state was refused; undefined when it was not. */
  private refusal: string | undefined;
  /** Why the last pass could not set up the tunnels of encrypted networks. */
  encryptionFailure: string | undefined;
  private progress: EncryptionProgress = { unreachedNodeIds: [], problem: '' };
  private onProgress: () => void = () => {};

  constructor(parts: NetworkParts, resyncPeriodMs: number) {
    const { clock, logger } = parts;
    this.parts = parts;
    this.passes = new PassLoop({
      clock,
      logger,
      resyncPeriodMs,
      pass: (isResync, signal) => this.passAndNote(isResync, signal),
      isIncomplete: () => this.parts.hostPlane.failedNetworks.size > 0 || this.encryptionFailure !== undefined,
      onIdle: (signal) => this.parts.filterPlane.noteContents(signal),
    });
    this.problems = new NetworkProblems(clock);
    this.departure = new WakeSignal(clock);
  }

  /** Whether devices and engine networks are set up. False while a pass changes them, and after that has failed. */
  get hasStructure(): boolean {
    return this.structure !== undefined;
  }

  /** How far the kernel has followed the cluster's encryption. */
  get encryptionProgress(): EncryptionProgress {
    return this.progress;
  }

  /** Called whenever `encryptionProgress` has changed. There is one listener. */
  onEncryptionProgress(listener: () => void): void {
    this.onProgress = listener;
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
      return this.parts.logger.error('network.state-refused', { version: state.version, problems });
    }
    this.desired = this.parts.host.hasIpv6 ? state : withoutIpv6(state);
    this.ended.keepIn(state);
    this.parts.proxy?.wake();
    this.departure.raise();
    this.passes.request();
  }

  onAcknowledge(listener: (version: number) => void): void {
    this.acknowledgeListeners.push(listener);
  }

  routingInput(): RoutingInput | undefined {
    const state = this.desired;
    if (state?.routing === undefined) return state && { state, addresses: new Map() };
    const running = this.parts.containers.running().filter(({ taskId }) => !this.ended.has(taskId));
    return { state, addresses: taskAddresses(running) };
  }

  /** Takes a task out of the tables and the proxy, without waiting for a state that lacks it. */
  removeBackend(taskId: string, stale: readonly StaleConnections[] = []): void {
    this.ended.add(taskId);
    this.staleConnections.push(...stale);
    this.parts.proxy?.wake();
    this.departure.raise();
    this.passes.request();
  }

  /** Undoes `removeBackend` for a task whose container has started again. */
  restoreBackend(taskId: string): void {
    this.ended.delete(taskId);
  }

  /** Continues from the state that the previous process saved, and runs passes until the signal aborts. */
  async run(saved: SavedNetworkState | undefined, signal: AbortSignal): Promise<void> {
    // The managers may already have sent a newer state.
    this.desired ??= saved?.state;
    this.parts.filterPlane.precedence.recall(saved?.precedence ?? {});
    const over = new AbortController();
    const until = AbortSignal.any([signal, over.signal]);
    const following = [this.followAttachments(until), this.parts.encryption.watch(until, () => this.passes.request())];
    if (this.parts.proxy !== undefined) following.push(this.parts.proxy.run(until));
    try {
      await this.parts.resolvConfs.repairModes();
      await this.resume(signal);
      await this.passes.run(signal);
    } finally {
      over.abort();
      await Promise.all(following);
    }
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
    if (this.progress.problem !== '' && this.parts.encryption.destinations !== undefined) {
      problems.set('wireguard', `The node cannot update its WireGuard tunnels: ${this.progress.problem}`);
    }
    this.problems.replace(problems);
  }

  /** Why a network could not be set up. Undefined if no failure is known. */
  failureOf(networkId: string): string | undefined {
    const isEncrypted = this.desired?.networks.some((one) => one.networkId === networkId && one.encrypted) === true;
    return this.parts.hostPlane.failedNetworks.get(networkId) ?? (isEncrypted ? this.encryptionFailure : undefined);
  }

  /** A failure here blocks only the tasks of encrypted networks. */
  private async passEncryption(state: NetworkState | undefined, isResync: boolean, signal: AbortSignal): Promise<void> {
    try {
      await this.parts.encryption.reconcile(state, isResync || this.encryptionFailure !== undefined, signal);
      this.encryptionFailure = undefined;
    } catch (error) {
      if (error instanceof AssertionError || signal.aborted) throw error;
      const failure = messageOf(error);
      if (failure !== this.encryptionFailure) this.parts.logger.warn('network.encryption-failed', { error: failure });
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
    await attemptSlow(() => this.parts.hostPlane.detachOrphanedPorts(signal));
    // Clean up last, so that it delays no task. Anything that conflicted with the new state is already gone.
    if (hadStructure !== this.structure || checksDrift) {
      await interruptible(this.parts.hostPlane.removeObsolete(state, checksDrift, signal), removeDeparted);
      await interruptible(this.parts.encryption.removeObsolete(state, signal), removeDeparted);
    }
    if (failures.length > 0) throw failures[0];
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
    const { destinations } = this.parts.encryption;
    const structure = structureOf(state, destinations);
    const isComplete = this.parts.hostPlane.failedNetworks.size === 0;
    if (!isResync && isComplete && structure === this.structure) return;
    const isKnown = isComplete && structure === this.madeStructure;
    if (!isKnown) this.madeStructure = undefined;
    this.structure = undefined;
    const apply = (): Promise<void> =>
      isResync
        ? this.parts.hostPlane.reconcile(state, destinations, isKnown, signal)
        : this.parts.hostPlane.follow(state, destinations, signal);
    let isDone = false;
    try {
      await apply();
      isDone = this.parts.hostPlane.failedNetworks.size === 0;
    } catch (error) {
      const isEngineUnavailable = error instanceof EngineError && error.code === 'unavailable';
      if (state === undefined || isEngineUnavailable || error instanceof AssertionError || signal.aborted) throw error;
    }
    if (!isDone) {
      // A removed network may still hold the subnet or the name of a new one.
      await this.parts.hostPlane.removeObsolete(state, true, signal);
      await apply();
    }
    await this.parts.names.listenOn(nameAddressesOf(state, this.parts.ranges));
    this.structure = structure;
    this.madeStructure = structure;
  }

  private async passAttached(state: NetworkState, checksDrift: boolean, signal: AbortSignal): Promise<void> {
    this.staleConnections.push(...(await this.parts.attached.reconcile(state, checksDrift, signal)));
  }

  private async followAttachments(signal: AbortSignal): Promise<void> {
    for await (const { removed } of this.parts.engine.networkChanges(signal)) {
      this.parts.attached.noteChange();
      // `docker network prune` removes unused networks, and the next task would not find its network.
      if (removed.some((name) => this.parts.hostPlane.needsEngineNetwork(name))) this.passes.requestResync();
      else this.passes.request();
    }
  }

  private async passFilters(state: NetworkState | undefined, checksDrift: boolean, signal: AbortSignal): Promise<void> {
    // Tables built without knowing the local containers would cut those containers off.
    if (!this.areContainersKnown) await this.learnContainers(signal);
    if (state === undefined) return;
    await this.filter(state, checksDrift, signal);
    await this.parts.hostPlane.reconcilePorts(signal);
  }

  private async filter(state: NetworkState, checksDrift: boolean, signal: AbortSignal): Promise<void> {
    await this.parts.paths.reconcile(checksDrift, signal);
    await this.parts.filterPlane.reconcile(this.toFilterPass(state, checksDrift), signal);
    const stale = this.staleConnections.slice();
    await this.parts.filterPlane.forget(stale, signal);
    this.staleConnections.splice(0, stale.length);
  }

  private toFilterPass(state: NetworkState, checksDrift: boolean): FilterPass {
    const { facts } = this.parts.hostPlane;
    // After a restart, the kernel still has the saved state.
    const before = this.applied ?? this.parts.file.latest?.state;
    return { state, before, facts, ownListeners: this.parts.names.listeners, checksDrift };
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
      await this.parts.filterPlane.reconcileContainers(this.toFilterPass(state, true), signal);
      this.parts.logger.debug('network.resumed', { containers: this.parts.containers.running().length });
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      if (!signal.aborted) this.parts.logger.warn('network.resume-failed', { error: String(error) });
    }
  }

  /** At startup, finds the containers that kept running while the agent was down. */
  private async learnContainers(signal: AbortSignal): Promise<void> {
    for (const container of await findRunningTasks(this.parts.engine, this.parts.host, signal))
      this.parts.containers.put(container);
    this.areContainersKnown = true;
    this.parts.proxy?.wake();
  }

  private noteProgress(state: NetworkState): void {
    const isOn = hasReached(state, 'tunnels');
    const progress = {
      stage: state.encryptionStage ?? 0,
      unreachedNodeIds: isOn ? this.parts.encryption.unreachedNodeIds.slice(0, UNREACHED_NODES_MAX) : [],
      problem: (isOn ? this.encryptionFailure : undefined) ?? '',
    };
    if (deepEqual(progress, this.progress)) return;
    this.progress = progress;
    this.onProgress();
  }

  private async noteApplied(state: NetworkState): Promise<void> {
    const isChanged = this.applied !== state;
    this.applied = state;
    this.parts.names.setState(state);
    if (isChanged) {
      this.parts.logger.debug('network.applied', { version: state.version });
      for (const listener of this.acknowledgeListeners) listener(state.version);
    }
    const containers = this.parts.containers.programmed();
    const { saved: precedence } = this.parts.filterPlane.precedence;
    const present = { format: 1, state, tasks: this.parts.names.knownNamings, containers, precedence } as const;
    if (isUpToDate(this.parts.file.latest, present)) return;
    // The kernel has the state, so a full disk does not fail the pass. The next one tries again.
    await this.parts.file.save(present).catch((error: unknown) => {
      this.parts.logger.error('network.state-not-saved', { error: String(error) });
    });
  }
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
