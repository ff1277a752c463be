import { digestOf } from '@skep/adapter-grpc';
import { nextTurn } from '@skep/adapter-system';
import {
  type Carriers,
  type Exposures,
  type ExposureStep,
  NetworkDifferences,
  NetworkDigests,
  NetworkModelCache,
  selectForNode,
} from '@skep/assignments';
import { atOnce, type Steps } from '@skep/base';
import type { Node } from '@skep/contracts';
import type { Clock, Runnable } from '@skep/ports';
import type { ChangeEvent } from '@skep/store';
import { DirtyKeys } from '../reconcile/dirty-keys.ts';
import { timeSliced } from '../reconcile/time-slice.ts';
import type { ReplicatedStore } from '../replicated-store.ts';
import type { VersionedSelection, NodeSession, SessionTopic } from './node-session.ts';

/**
 * Between two rounds of news, for each node that was told in the first: about what it costs to tell it, so that a
 * leader with other things to do has time for them. Where a round took longer, as long as that.
 */
const PAUSE_MS_PER_NODE = 0.1;
/** When thousands of nodes get thousands of tasks, twice as many rounds would have all of them run later. */
const PAUSE_MS_MAX = 1_000;
/** Nodes that are told before others of the leader's tasks get their turn: some ten milliseconds of work. */
const TOLD_AT_ONCE = 100;
/** Has the loop look at the model, which says who has to be told. */
const MODEL = 'model';

export interface NetworkUpdatesOptions {
  readonly store: ReplicatedStore;
  readonly clock: Clock;
  readonly exposures: () => Exposures;
  /** The node's session, if it has one. */
  readonly sessionOf: (nodeId: string) => NodeSession | undefined;
  /** Nodes with a session. */
  readonly connectedNodeIds: () => Iterable<string>;
  /** The model has caught up: nodes for which it made no difference carry a newer generation. */
  readonly onRefreshed: () => void;
}

/**
 * Keeps the network model in sync with the store, and makes the sessions of affected nodes send their network state.
 */
export class NetworkUpdates implements Runnable {
  readonly name = 'network-news';
  /** Shared by all sessions: the members of a network are mostly told of the same step. */
  readonly differences = new NetworkDifferences();
  /** What those lack that come back. */
  readonly digests = new NetworkDigests(digestOf);
  private readonly options: NetworkUpdatesOptions;
  private readonly due = new DirtyKeys();
  private readonly keeper = new NetworkModelCache();
  /** Of the exposures, and version of the store, that the model is right for. */
  private generation = 0;
  private asOfIndex = 0;

  constructor(options: NetworkUpdatesOptions) {
    this.options = options;
  }

  /** The newest generation of the exposures that the model is right for. */
  get modelGeneration(): number {
    return this.generation;
  }

  /** Whether the model lags behind the store. */
  get isStale(): boolean {
    return this.keeper.isDirty;
  }

  /** Loads the store, as a new leader does. Must finish before any node is notified or queried. */
  initialSync(): Steps<void> {
    return this.keeper.initialSync(this.options.store.view, this.options.exposures());
  }

  /** To be called for every event of the store, in order; then `refreshSoon`. */
  follow(event: ChangeEvent): void {
    this.keeper.follow(event, this.options.store.view);
  }

  followExposures(steps: readonly ExposureStep[]): void {
    this.keeper.followExposures(steps, this.options.store.view);
  }

  /** Has those told in the next round for whom the changes that were followed make a difference. */
  refreshSoon(): void {
    if (this.keeper.isDirty) this.due.mark(MODEL);
  }

  /** Notifies the node in the next round, if it has a session. */
  notifySoon(nodeId: string, topic: SessionTopic): void {
    const session = this.options.sessionOf(nodeId);
    if (session === undefined) return;
    session.noteDue(topic);
    this.due.mark(nodeId);
  }

  /** A node's part of the current model. For a node that has received nothing yet, the model is updated first. */
  selectionOf(nodeId: string, isFirst: boolean): VersionedSelection {
    if (isFirst) atOnce(this.refresh());
    const { model } = this.keeper;
    return { selection: selectForNode(model, nodeId), generation: this.generation, asOfIndex: this.asOfIndex };
  }

  /**
   * Every node that may pass connections on. Of one without a session nothing is known, but while it is not down it may
   * be on its way back, or have lost no more than its worker process.
   */
  carriers(): Carriers {
    // Else the next round does it, once for all that has changed by then.
    if (!this.keeper.isDirty) atOnce(this.refresh());
    const { view } = this.options.store;
    const carriedBy = ({ id, status }: Node): number | undefined => {
      const session = this.options.sessionOf(id);
      if (session !== undefined) return session.appliedGeneration;
      return status.state !== 'down' && status.address !== '' ? -1 : undefined;
    };
    return {
      get: (nodeId) => {
        const node = view.get('node', nodeId);
        return node === undefined ? undefined : carriedBy(node);
      },
      *[Symbol.iterator](): MapIterator<[string, number]> {
        for (const node of view.list('node')) {
          const generation = carriedBy(node);
          if (generation !== undefined) yield [node.id, generation];
        }
        return undefined;
      },
    };
  }

  /**
   * Has nodes told: the first change at once, those that follow together, the later the more nodes there are to tell.
   * Else a rollout in a large network would send each step of each task to all members, and a large service a hundred
   * tasks one by one to each node.
   */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, sessionOf } = this.options;
    while (!signal.aborted) {
      await this.due.wait(undefined, signal);
      const startedAtMs = clock.monotonicMs();
      await timeSliced(this.refresh(), { clock, signal });
      const nodeIds = this.due.take();
      // For what has changed between the steps.
      this.refreshSoon();
      let told = 0;
      for (const nodeId of nodeIds) {
        sessionOf(nodeId)?.sendDue();
        told += 1;
        // Sessions write what their streams take in the turn in which they are told to.
        if (told % TOLD_AT_ONCE === 0 || told === nodeIds.size) await nextTurn();
        if (signal.aborted) return;
      }
      const tookMs = clock.monotonicMs() - startedAtMs;
      const pauseMs = Math.min(Math.max(nodeIds.size * PAUSE_MS_PER_NODE, tookMs), PAUSE_MS_MAX);
      if (pauseMs >= 1) await clock.sleep(pauseMs, signal);
    }
  }

  /** Brings the network model up to the store, and notes the nodes for which that may make a difference. */
  private *refresh(): Steps<void> {
    const { store, exposures, connectedNodeIds, onRefreshed } = this.options;
    const { generation } = exposures();
    const { versionIndex } = store.view;
    if (this.keeper.isDirty) {
      const { everyone, nodeIds } = yield* this.keeper.updateInSteps(store.view, exposures());
      for (const nodeId of everyone ? connectedNodeIds() : nodeIds) this.notifySoon(nodeId, 'network');
      onRefreshed();
    }
    // One for a node that registers may have overtaken this.
    this.generation = Math.max(this.generation, generation);
    this.asOfIndex = Math.max(this.asOfIndex, versionIndex);
  }
}
