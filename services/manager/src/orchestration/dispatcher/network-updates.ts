import { digestOf } from '@skep/adapter-grpc';
import { nextTurn } from '@skep/adapter-system';
import {
  affectedByStandby,
  type Carriers,
  type Exposures,
  type ExposureStep,
  NetworkDifferences,
  NetworkDigests,
  NetworkModelCache,
  type ProxyProgress,
  RoutingModel,
  selectForNode,
  standbyNetworkOf,
} from '@skep/assignments';
import { atOnce, type Steps } from '@skep/base';
import type { Node } from '@skep/contracts';
import type { Clock, Runnable } from '@skep/ports';
import type { ChangeEvent } from '@skep/store';
import { DirtyKeys } from '../../state/reconcile/dirty-keys.ts';
import { timeSliced } from '../../state/reconcile/time-slice.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import type { VersionedSelection, NodeSession, SessionTopic } from './node-session.ts';
import type { ProxyIndexes } from './proxy-tracker.ts';

/**
 * The pause between two rounds, per node updated in the first. It is about the cost of updating a node, which leaves
 * the leader time for other work. If the round took longer, the pause is as long as the round.
 */
const PAUSE_MS_PER_NODE = 0.1;
/** The longest pause. With thousands of nodes and tasks, twice as many rounds would make all tasks start later. */
const PAUSE_MS_MAX = 1_000;
/** How many nodes are updated before yielding to the event loop. That is roughly 10 ms of work. */
const NODES_PER_TURN = 100;
/** A key that wakes the loop to refresh the model, which then marks the affected nodes. */
const MODEL = 'model';

export interface NetworkUpdatesOptions {
  readonly store: ReplicatedStore;
  readonly clock: Clock;
  /** The TCP ports in this manager's settings. */
  readonly ownPorts?: readonly number[];
  readonly exposures: () => Exposures;
  /** The node's session, if it has one. */
  readonly sessionOf: (nodeId: string) => NodeSession | undefined;
  /** Nodes with a session. */
  readonly connectedNodeIds: () => Iterable<string>;
  /** Called after the model is refreshed. Nodes that it did not affect now count as having the newer generation. */
  readonly onRefreshed: () => void;
}

/**
 * Keeps the network model in sync with the store, and makes the sessions of affected nodes send their network state.
 */
export class NetworkUpdates implements Runnable {
  readonly name = 'network-news';
  /** A cache shared by all sessions, because the members of a network mostly receive the same change. */
  readonly differences = new NetworkDifferences();
  /** Computes what a reconnecting node lacks, from the digests of its cached state. */
  readonly digests = new NetworkDigests(digestOf);
  private readonly options: NetworkUpdatesOptions;
  private readonly due = new DirtyKeys();
  private readonly cache: NetworkModelCache;
  private readonly routing = new RoutingModel();
  /** The exposure generation and the store version that the model reflects. */
  private generation = 0;
  private asOfIndex = 0;

  constructor(options: NetworkUpdatesOptions) {
    this.options = options;
    this.cache = new NetworkModelCache(options.ownPorts);
  }

  /** The newest generation of the exposures that the model reflects. */
  get modelGeneration(): number {
    return this.generation;
  }

  /** Whether the model lags behind the store. */
  get isStale(): boolean {
    return this.cache.isDirty || this.routing.isDirty;
  }

  /** Loads the store, as a new leader does. Must finish before any node is notified or queried. */
  *initialSync(): Steps<void> {
    const { store, exposures } = this.options;
    yield* this.cache.initialSync(store.view, exposures());
    this.routing.update(store.view, exposures());
  }

  /** Call this for every store event, in order, and then call `refreshSoon`. */
  follow(event: ChangeEvent): void {
    const { store, connectedNodeIds } = this.options;
    this.cache.follow(event, store.view);
    this.routing.follow(event, store.view);
    const affected = affectedByStandby(event, store.view);
    for (const nodeId of affected === 'everyone' ? connectedNodeIds() : affected) this.notifySoon(nodeId, 'network');
  }

  followExposures(steps: readonly ExposureStep[]): void {
    this.cache.followExposures(steps, this.options.store.view);
    this.routing.followExposures(steps, this.options.store.view);
  }

  /** Schedules a round that refreshes the model and updates the affected nodes, if anything has changed. */
  refreshSoon(): void {
    if (this.isStale) this.due.mark(MODEL);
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
    const standby = standbyNetworkOf(this.options.store.view, nodeId);
    const selection = { ...selectForNode(this.cache.model, nodeId, standby), ...this.routing.select(nodeId) };
    return { selection, generation: this.generation, asOfIndex: this.asOfIndex };
  }

  /**
   * The applied generation of every node that may forward connections. A node without a session counts as -1 unless it
   * is down, because it may be reconnecting, or may have lost only its worker process.
   */
  carriers(): Carriers {
    // If the model is dirty, the next round refreshes it once for all changes. Otherwise this only advances versions.
    if (!this.isStale) atOnce(this.refresh());
    const { view } = this.options.store;
    const appliedBy = ({ id, status }: Node): number | undefined => {
      const session = this.options.sessionOf(id);
      if (session !== undefined) return session.appliedGeneration;
      return status.state !== 'down' && status.address !== '' ? -1 : undefined;
    };
    return {
      get: (nodeId) => {
        const node = view.get('node', nodeId);
        return node === undefined ? undefined : appliedBy(node);
      },
      *[Symbol.iterator](): MapIterator<[string, number]> {
        for (const node of view.list('node')) {
          const generation = appliedBy(node);
          if (generation !== undefined) yield [node.id, generation];
        }
        return undefined;
      },
    };
  }

  /** What each proxy node has acknowledged. */
  proxies(): readonly ProxyProgress[] {
    return this.liveProxyIds().map(
      (nodeId) =>
        this.options.sessionOf(nodeId)?.proxyProgress ?? { nodeId, generation: -1, drainingTaskIds: new Set() },
    );
  }

  /** The store versions whose routes the model has, and each proxy follows. */
  proxyIndexes(): ProxyIndexes {
    if (!this.isStale) atOnce(this.refresh());
    const { asOfIndex: model } = this;
    const indexOf = (nodeId: string): number => this.options.sessionOf(nodeId)?.proxyIndex(model) ?? -1;
    const nodeIds = this.liveProxyIds();
    const unsavedNodeIds = nodeIds.filter((nodeId) => this.options.sessionOf(nodeId)?.hasUnsavedMaintenance);
    const isDraining = (nodeId: string, taskId: string): boolean =>
      this.options.sessionOf(nodeId)?.proxyProgress.drainingTaskIds.has(taskId) === true;
    return { model, byNode: new Map(nodeIds.map((nodeId) => [nodeId, indexOf(nodeId)])), unsavedNodeIds, isDraining };
  }

  /** A proxy outlives its worker, so one counts until its node is down. */
  private liveProxyIds(): readonly string[] {
    const { store, sessionOf } = this.options;
    return this.routing.proxyNodeIds.filter(
      (nodeId) =>
        sessionOf(nodeId) !== undefined || (store.view.get('node', nodeId)?.status.state ?? 'down') !== 'down',
    );
  }

  /**
   * Sends updates in rounds. The first change goes out at once and later ones are batched, with pauses that grow with
   * the number of nodes. Otherwise a rollout would send every step of every task to all members of a large network, and
   * a large service would send a hundred tasks one by one to each node.
   */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, sessionOf } = this.options;
    while (!signal.aborted) {
      await this.due.wait(undefined, signal);
      const startedAtMs = clock.monotonicMs();
      await timeSliced(this.refresh(), { clock, signal });
      const nodeIds = this.due.take();
      // The store may have changed between the time slices of the refresh.
      this.refreshSoon();
      let sentCount = 0;
      for (const nodeId of nodeIds) {
        sessionOf(nodeId)?.sendDue();
        sentCount += 1;
        // Yield, because sessions do the work of writing in the turn in which they are woken.
        if (sentCount % NODES_PER_TURN === 0 || sentCount === nodeIds.size) await nextTurn();
        if (signal.aborted) return;
      }
      const tookMs = clock.monotonicMs() - startedAtMs;
      const pauseMs = Math.min(Math.max(nodeIds.size * PAUSE_MS_PER_NODE, tookMs), PAUSE_MS_MAX);
      if (pauseMs >= 1) await clock.sleep(pauseMs, signal);
    }
  }

  /** Updates the network model from the store, and marks the nodes that may be affected. */
  private *refresh(): Steps<void> {
    const { store, exposures, connectedNodeIds, onRefreshed } = this.options;
    const { generation } = exposures();
    const { versionIndex } = store.view;
    if (this.isStale) {
      const { everyone, nodeIds } = yield* this.cache.updateInSteps(store.view, exposures());
      for (const nodeId of everyone ? connectedNodeIds() : nodeIds) this.notifySoon(nodeId, 'network');
      for (const nodeId of this.routing.update(store.view, exposures())) this.notifySoon(nodeId, 'network');
      onRefreshed();
    }
    // A synchronous refresh for a registering node may have overtaken this one.
    this.generation = Math.max(this.generation, generation);
    this.asOfIndex = Math.max(this.asOfIndex, versionIndex);
  }
}
