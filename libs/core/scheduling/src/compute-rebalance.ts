import { compareText } from '@skep/base';
import type { Cluster, Node, RebalanceMode, Service, Task } from '@skep/contracts';
import {
  asPlacedNow,
  hostDataOn,
  isTerminal,
  resolveRebalance,
  resolveReplicas,
  resolveUpdateConfig,
  runsOnce,
} from '@skep/objects';
import { type Change, type StoreView, updateOf, versionOf } from '@skep/store';
import { BetterNodeFinder } from './better-nodes.ts';
import type { Filter } from './filters.ts';
import { VolumeNeeds } from './local-volumes/volume-needs.ts';
import { isDesired, type PlacementIndex } from './placement-index.ts';

/** How long after a node joins tasks may move to it in the mode on-join. */
export const JOIN_WINDOW_MS = 60 * 60 * 1000;
/** The resync period. It catches changes that trigger no run, such as freed resources. */
const RESYNC_PERIOD_MS = 30_000;
/** The resync period while a rebalance request is in progress. */
const REQUEST_RESYNC_PERIOD_MS = 1_000;
/** How long a rebalance request waits for services that are updating or have missing tasks. */
const REQUEST_WAIT_MS_MAX = 10 * 60 * 1000;

export interface Rebalancing {
  readonly changes: readonly Change[];
  readonly requeueAtMs?: number;
}

/**
 * Marks running tasks for which the scheduler's ranking finds a better node. The orchestrator then moves them.
 * Concurrent moves are limited by the cluster's settings and by each service's disruption policy. Services that are
 * updating or have missing tasks are skipped.
 *
 * Rebalancing converges: each move improves the first ranking term in which the two nodes differ, a moved task stays
 * for the cluster's stability window, and one request moves each task at most once.
 *
 * The caller keeps `index` up to date. It is unchanged on return.
 */
export function computeRebalance(view: StoreView, now: number, index: PlacementIndex): Rebalancing {
  const cluster = view.cluster();
  if (cluster === undefined) return { changes: [] };
  const services = view
    .list('service')
    .filter((service) => modeOf(cluster, service) !== 'off')
    .sort((a, b) => compareText(a.spec.annotations.name, b.spec.annotations.name));
  const run = new RebalanceRun({ view, now, index, cluster });
  run.rebalance(services);
  return run.outcome(services);
}

/** A service's effective mode. During a rebalance request it is continuous, unless the service's own mode is off. */
function modeOf({ spec, rebalanceRequestedAtMs }: Cluster, service: Service): RebalanceMode {
  const { mode, rebalance } = service.spec;
  if (mode.kind !== 'replicated' || rebalance === 'off') return 'off';
  return rebalanceRequestedAtMs === undefined ? (rebalance ?? resolveRebalance(spec).mode) : 'continuous';
}

/** A service whose tasks may be moved in this run. */
interface MovableService {
  readonly service: Service;
  readonly mode: RebalanceMode;
  /** The tasks that may move, in the order in which they are tried: highest slot first. */
  readonly movable: readonly Task[];
  /** How many more of its tasks may move concurrently. */
  allowance: number;
}

class RebalanceRun {
  private readonly view: StoreView;
  private readonly now: number;
  private readonly index: PlacementIndex;
  private readonly cluster: Cluster;
  private readonly changes: Change[] = [];
  private readonly moved = new Set<string>();
  private movesInProgress = 0;
  private unsettled = 0;

  constructor(given: { view: StoreView; now: number; index: PlacementIndex; cluster: Cluster }) {
    this.view = given.view;
    this.now = given.now;
    this.index = given.index;
    this.cluster = given.cluster;
  }

  rebalance(services: readonly Service[]): void {
    const entries = services.flatMap((service) => this.survey(service) ?? []);
    let left = resolveRebalance(this.cluster.spec).maxMoves - this.movesInProgress;
    const undo: (() => void)[] = [];
    for (let before = -1; left > 0 && this.moved.size > before; ) {
      before = this.moved.size;
      for (const entry of entries) {
        if (left <= 0) break;
        const restore = this.moveOne(entry);
        if (restore === undefined) continue;
        undo.push(restore);
        left -= 1;
      }
    }
    for (const restore of undo.reverse()) restore();
  }

  outcome(services: readonly Service[]): Rebalancing {
    const { rebalanceRequestedAtMs: requestedAtMs } = this.cluster;
    if (requestedAtMs === undefined) {
      const needsResync =
        services.some((service) => modeOf(this.cluster, service) === 'continuous') ||
        (services.length > 0 && this.view.list('node').some((node) => this.isFresh(node)));
      return needsResync
        ? { changes: this.changes, requeueAtMs: this.now + RESYNC_PERIOD_MS }
        : { changes: this.changes };
    }
    const waits = this.unsettled > 0 && this.now < requestedAtMs + REQUEST_WAIT_MS_MAX;
    if (this.moved.size > 0 || this.movesInProgress > 0 || waits) {
      return { changes: this.changes, requeueAtMs: this.now + REQUEST_RESYNC_PERIOD_MS };
    }
    const { rebalanceRequestedAtMs: _, ...done } = this.cluster;
    return { changes: [updateOf('cluster', done)] };
  }

  /** Finds a service's movable tasks, and counts its moves in progress. Undefined if it must be skipped for now. */
  private survey(service: Service): MovableService | undefined {
    if (runsOnce(service, this.view.list('service'))) return undefined;
    const tasks = this.view.tasksOfService(service.id);
    const live = tasks.filter((task) => isDesired(task) && !isTerminal(task.status.state));
    const running = live.filter(({ status, desiredState }) => status.state === 'running' && desiredState === 'running');
    const moving = live.filter(({ relocation, nodeId, status }) => {
      return relocation !== undefined && (relocation.nodeId !== nodeId || status.state !== 'running');
    });
    this.movesInProgress += new Set(moving.map(({ slot }) => slot)).size;
    const updateState = service.updateStatus?.state ?? 'completed';
    const isUpdated = updateState === 'completed' || updateState === 'rollback-completed';
    if (!isUpdated || live.length !== running.length || running.length !== resolveReplicas(service.spec.mode)) {
      this.unsettled += 1;
      return undefined;
    }
    if (moving.length > 0) return undefined;
    const movedSinceMs =
      this.cluster.rebalanceRequestedAtMs ?? this.now - resolveRebalance(this.cluster.spec).stabilityWindowMs;
    const stable = new Set(
      tasks.filter(({ relocation }) => relocation !== undefined && relocation.atMs >= movedSinceMs).map((t) => t.slot),
    );
    const movable = running.filter((task) => !stable.has(task.slot) && this.mayLeave(task));
    movable.sort((a, b) => b.slot - a.slot);
    return { service, mode: modeOf(this.cluster, service), movable, allowance: allowanceOf(service) };
  }

  /**
   * Whether a task may move off its node. A paused node keeps its tasks, and a drained node loses them anyway. A
   * cluster volume may be exclusive, so that the replacement could not start before the task ends. A pinned local
   * volume keeps its task on its node, and so does data in a bind mount.
   */
  private mayLeave(task: Task): boolean {
    const needs = VolumeNeeds.for(task, this.view);
    if (task.volumes !== undefined || needs?.isFree === false || needs?.sharedFiles.length) return false;
    const node = this.view.get('node', task.nodeId);
    if (node && hostDataOn(node, task.serviceName)) return false;
    return node?.status.state === 'ready' && node.spec.availability === 'active' && node.evacuation === undefined;
  }

  /**
   * Marks the service's first task that has a better node, and moves it in the index. Returns a function that undoes
   * the index change.
   */
  private moveOne(entry: MovableService): (() => void) | undefined {
    if (entry.allowance <= 0) return undefined;
    // Tasks with the same node and spec version get the same result, so only one of them is checked.
    const seen = new Set<string>();
    const finders = new Map<number, BetterNodeFinder>();
    for (const task of entry.movable) {
      const key = `${task.nodeId} ${task.specVersion}`;
      if (this.moved.has(task.id) || seen.has(key)) continue;
      seen.add(key);
      const own = this.index.candidate(task.nodeId);
      if (own === undefined) continue;
      const finder = finders.get(task.specVersion) ?? this.finderFor(entry, task);
      finders.set(task.specVersion, finder);
      const found = finder.find(task, own);
      if (found === undefined) continue;
      this.index.place(own, task, -1);
      this.index.place(found.candidate, task, 1);
      entry.allowance -= 1;
      this.moved.add(task.id);
      this.mark(task, found.candidate.node, found.reason);
      return () => {
        this.index.place(found.candidate, task, -1);
        this.index.place(own, task, 1);
      };
    }
    return undefined;
  }

  private finderFor({ service, mode }: MovableService, task: Task): BetterNodeFinder {
    const { view, index, now } = this;
    const extraFilters = mode === 'on-join' ? [this.freshNodes()] : [];
    return new BetterNodeFinder(asPlacedNow(task, service), { view, index, now, extraFilters });
  }

  private freshNodes(): Filter {
    return {
      code: 'not-ready',
      accepts: ({ node }) => this.isFresh(node),
      explain: (count) => `${count} nodes not recently joined`,
      detail: () => 'not recently joined',
    };
  }

  private isFresh({ usableSinceAtMs }: Node): boolean {
    return usableSinceAtMs !== undefined && usableSinceAtMs > this.now - JOIN_WINDOW_MS;
  }

  private mark(task: Task, node: Node, reason: string): void {
    const relocation = { nodeId: node.id, atMs: this.now, reason: `a better node: ${reason}` };
    this.changes.push(updateOf('task', { ...task, relocation }, [versionOf('node', node)]));
  }
}

/** How many tasks of a fully running service may move concurrently. */
function allowanceOf({ spec }: Service): number {
  const isStartFirst = resolveUpdateConfig(spec.update).order === 'start-first' && spec.task.fenceAfterMs === undefined;
  return isStartFirst ? Number.POSITIVE_INFINITY : (spec.disruption?.maxUnavailable ?? Number.POSITIVE_INFINITY);
}
