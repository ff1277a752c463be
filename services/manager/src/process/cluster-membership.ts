import { NodeCredentials } from '@skep/adapter-grpc';
import { SnapshotFormatError } from '@skep/adapter-manager-state';
import { LOCKED_MESSAGE, type NodeState } from '@skep/adapter-state-dir';
import { LogStoreError } from '@skep/ports';
import { type Change, FeatureLevelError, StoreFormatError } from '@skep/store';
import { isMemberRefusal } from '../cluster/recovery/ask-to-join.ts';
import { becomeWorker, type FormerMemberOptions, joinAgain, untilRemoved } from '../cluster/recovery/former-member.ts';
import { describeLossOfManager } from '../cluster/recovery/loss-of-manager.ts';
import { chooseClusterPort, isAddressTaken } from '../cluster/local-node/cluster-port.ts';
import type { Joined } from '../cluster/raft/membership.ts';
import { RaftNode } from '../cluster/raft/raft-node.ts';
import { ClusterRuntime } from './cluster-runtime.ts';
import type { ClusterRuntimeOptions } from './runtime-options.ts';

/** Gives both remedies, because the list of members is in the log that cannot be read. */
function describeDamage(damage: Error, hostname: string): string {
  return (
    `This manager's Raft log is damaged: ${damage.message}. ` +
    `If the cluster has other managers, run "swarmctl cluster rejoin" on ${hostname} to get the log from them. ` +
    `If ${hostname} is the only manager, restore a backup of the cluster's state: see docs/runbooks/lost-managers.md.`
  );
}

interface MembershipOptions extends Omit<ClusterRuntimeOptions, 'state' | 'credentials'> {
  /** Called whenever `refusal` is set. */
  readonly onRefusal: (refusal: string) => void;
}

/** The machine's files, or its cluster, are of a later program than this one. */
function isTooNew(error: unknown): error is Error {
  if (error instanceof FeatureLevelError || error instanceof SnapshotFormatError) return true;
  if (error instanceof StoreFormatError) return error.code !== 'malformed';
  return error instanceof LogStoreError && error.code === 'unsupported-version';
}

/**
 * This process's part in a cluster: at most one runtime at a time. It ends with the process, when the cluster has
 * removed this manager, or for as long as a recovery works on its files; a log that can't be trusted does not even let
 * it begin. In these cases the process stays, so that the operator is told why and can act.
 */
export class ClusterMembership {
  private readonly options: MembershipOptions;
  private readonly stop: AbortSignal;
  private present:
    | {
        readonly runtime: ClusterRuntime;
        readonly end: AbortController;
        readonly running: Promise<void>;
        readonly address: string;
      }
    | undefined;
  private transition: { readonly end: AbortController; readonly done: Promise<void> } | undefined;
  private readonly failed = Promise.withResolvers<void>();
  private why = '';

  constructor(options: MembershipOptions, stop: AbortSignal) {
    this.options = options;
    this.stop = stop;
    // Looked at by `ended` alone.
    this.failed.promise.catch(() => undefined);
  }

  get runtime(): ClusterRuntime | undefined {
    return this.present?.runtime;
  }

  /** The host:port that the runtime announces. */
  get address(): string | undefined {
    return this.present?.address;
  }

  /** Why the machine takes no part although it has an identity; empty when it does, or has none. */
  get refusal(): string {
    return this.why;
  }

  /** True while the process waits for the unlock key. */
  get isLocked(): boolean {
    return this.why === LOCKED_MESSAGE;
  }

  /** What it means for the cluster when this manager goes. */
  describeLoss(): string {
    const { runtime } = this;
    if (runtime === undefined) return 'it is a manager, although not an active one';
    return describeLossOfManager(runtime.store.members(), runtime.store.raftId);
  }

  /** Rejects when a part of the runtime fails, which ends the process: whoever started it starts it again. */
  get failure(): Promise<void> {
    return this.failed.promise;
  }

  /** Begins a new cluster; resolves once `change` is applied. */
  async bootstrap(state: NodeState, change: Change): Promise<void> {
    const runtime = await ClusterRuntime.bootstrap(this.runtimeOptions(state));
    this.start(runtime, state);
    await runtime.initialise(change, this.stop);
  }

  /**
   * Goes on as the member the machine is, or becomes one. A log that can't be read and a cluster's no are noted. A
   * start of the process and a call on its socket may ask for it at the same time: it happens once.
   */
  async resume(state: NodeState): Promise<void> {
    if (this.present === undefined) await this.runTransition((signal) => this.resumeOnce(state, signal));
  }

  /** Runs `work`, unless a transition is in progress: then it only waits for that one. `halt` aborts either. */
  private async runTransition(work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    if (this.transition === undefined) {
      const end = new AbortController();
      this.transition = { end, done: work(AbortSignal.any([this.stop, end.signal])) };
    }
    const { transition } = this;
    try {
      await transition.done;
    } finally {
      if (this.transition === transition) this.transition = undefined;
    }
  }

  private async resumeOnce(stored: NodeState, signal: AbortSignal): Promise<void> {
    try {
      const state = await this.withFreePort(stored);
      this.start(await ClusterRuntime.join(this.runtimeOptions(state), signal), state);
    } catch (error) {
      // Halted while it still asked to be taken in.
      if (signal.aborted && !this.stop.aborted) return;
      const isDamaged = error instanceof LogStoreError && error.code === 'corrupt';
      if (!isDamaged && !isMemberRefusal(error) && !isTooNew(error)) throw error;
      this.setRefusal(isDamaged ? describeDamage(error, this.options.hostname) : error.message);
      this.options.logger.error('not-taking-part', { error });
    }
  }

  /** The port is chosen and stored before the cluster learns of it. A member keeps the port that it has. */
  private async withFreePort(state: NodeState): Promise<NodeState> {
    const { stateDirectory, logger } = this.options;
    if (await RaftNode.isMember(stateDirectory.path)) return state;
    const addresses = await chooseClusterPort(state.settings, isAddressTaken);
    if (addresses.advertiseAddress === state.settings.advertiseAddress) return state;
    logger.warn('cluster-port-changed', { taken: state.settings.advertiseAddress, ...addresses });
    return { ...state, settings: await stateDirectory.updateSettings(addresses) };
  }

  /** Takes part for the first time, as the member that a leader has added. */
  async startJoined(state: NodeState, joined: Joined): Promise<void> {
    this.start(await ClusterRuntime.joined(this.runtimeOptions(state), joined), state);
  }

  /** Ends the part in the cluster; resolves when nothing of it runs. */
  async halt(why: string): Promise<void> {
    this.transition?.end.abort();
    await this.transition?.done.catch(() => undefined);
    await this.stopRuntime(why);
  }

  private async stopRuntime(why: string): Promise<void> {
    this.setRefusal(why);
    const halted = this.present;
    this.present = undefined;
    halted?.end.abort();
    await halted?.running.catch((error: unknown) => this.options.logger.warn('halted-with-error', { error }));
  }

  /** With the process: what is under way has ended when it resolves. */
  async ended(): Promise<void> {
    await this.present?.running;
  }

  private setRefusal(why: string): void {
    this.why = why;
    this.options.onRefusal(why);
  }

  private start(runtime: ClusterRuntime, state: NodeState): void {
    this.setRefusal('');
    const end = new AbortController();
    const signal = AbortSignal.any([this.stop, end.signal]);
    const running = runtime.run(signal);
    this.present = { runtime, end, running, address: state.settings.advertiseAddress };
    running.catch((error: unknown) => {
      if (!signal.aborted) this.failed.reject(error);
    });
    this.leaveWhenRemoved(runtime, state, signal).catch((error: unknown) => this.failed.reject(error));
  }

  private async leaveWhenRemoved(runtime: ClusterRuntime, state: NodeState, signal: AbortSignal): Promise<void> {
    const { stateDirectory, signer, clock, logger } = this.options;
    const { nodeId, advertiseAddress } = state.settings;
    const former: FormerMemberOptions = {
      store: runtime.store,
      nodeId,
      raftId: runtime.store.raftId,
      advertiseAddress,
      credentials: runtime.credentials,
      stateDirectory,
      signer,
      clock,
      logger,
    };
    const reason = await untilRemoved(former, signal);
    if (reason === undefined || signal.aborted) return;
    logger.warn('removed-from-raft', { reason });
    await this.runTransition(async (leaving) => {
      await this.stopRuntime(`This manager is no longer a member of its cluster: ${reason}`);
      // Only a demotion gives up the log. After a recovery it may hold changes that the cluster has lost.
      if (runtime.store.view.get('node', nodeId)?.spec.role !== 'worker') return;
      if ((await becomeWorker(former, leaving)) || leaving.aborted) return;
      const joined = await joinAgain(former, leaving);
      if (joined === undefined || leaving.aborted) return;
      await this.startJoined({ ...state, certificates: runtime.credentials.identity }, joined);
    });
  }

  private runtimeOptions(state: NodeState): ClusterRuntimeOptions {
    return { ...this.options, state, credentials: new NodeCredentials(state.certificates) };
  }
}
