import { compareText } from '@skep/base';
import type { Cluster, Node, RebalanceMode, Service, Task } from '@skep/contracts';
import { asPlacedNow, isTerminal, resolveRebalance, resolveReplicas, resolveUpdateConfig } from '@skep/objects';
import type { Change, StoreView } from '@skep/store';
import { BetterNodeFinder } from './better-nodes.ts';
import type { Filter } from './filters.ts';
import { VolumeNeeds } from './local-volumes/volume-needs.ts';
import { isDesired, type PlacementIndex } from './placement-index.ts';

/** How long after a node came tasks move to it in the mode on-join. */
export const JOIN_WINDOW_MS = 60 * 60 * 1000;
/** How often the whole is looked at where nothing says that it has changed, such as room that has become free. */
const LOOK_PERIOD_MS = 30_000;
/** The same while an operator waits for it. */
const REQUEST_LOOK_PERIOD_MS = 1_000;
/** How long a request waits for services that are busy otherwise. */
const REQUEST_PATIENCE_MS = 10 * 60 * 1000;

export interface Rebalancing {
  readonly changes: readonly Change[];
  readonly requeueAtMs?: number;
}

/**
 * Marks running tasks that would be better off elsewhere, by what tasks are placed by, for the orchestrator to move. At
 * most so many at a time as the cluster's settings allow, and of a service as its disruption policy does; services that
 * are being updated or miss tasks are left alone.
 *
 * It comes to rest: each move makes things better by the first term of the ranking in which the nodes differ, a task
 * that was moved stays for the cluster's stability window, and within a request each is moved once.
 *
 * `index` is kept up by its caller, and is as it was afterwards.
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

/** What is done with a service now: a request of an operator counts as continuous, unless the service says off. */
function modeOf({ spec, rebalanceRequestedAtMs }: Cluster, service: Service): RebalanceMode {
  const { mode, rebalance } = service.spec;
  if (mode.kind !== 'replicated' || rebalance === 'off') return 'off';
  return rebalanceRequestedAtMs === undefined ? (rebalance ?? resolveRebalance(spec).mode) : 'continuous';
}

/** One service, as far as it may be moved. */
interface Ward {
  readonly service: Service;
  readonly mode: RebalanceMode;
  /** Of each node one after the other; the highest slots first, which are the first to go. */
  readonly movable: readonly Task[];
  /** How many more may move at the same time. */
  allowance: number;
}

class RebalanceRun {
  private readonly view: StoreView;
  private readonly now: number;
  private readonly index: PlacementIndex;
  private readonly cluster: Cluster;
  private readonly changes: Change[] = [];
  private readonly moved = new Set<string>();
  private underWay = 0;
  private unsettled = 0;

  constructor(given: { view: StoreView; now: number; index: PlacementIndex; cluster: Cluster }) {
    this.view = given.view;
    this.now = given.now;
    this.index = given.index;
    this.cluster = given.cluster;
  }

  rebalance(services: readonly Service[]): void {
    const wards = services.flatMap((service) => this.survey(service) ?? []);
    let left = resolveRebalance(this.cluster.spec).maxMoves - this.underWay;
    const undo: (() => void)[] = [];
    for (let before = -1; left > 0 && this.moved.size > before; ) {
      before = this.moved.size;
      for (const ward of wards) {
        if (left <= 0) break;
        const restore = this.moveOne(ward);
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
      const looksOn =
        services.some((service) => modeOf(this.cluster, service) === 'continuous') ||
        (services.length > 0 && this.view.list('node').some((node) => this.isFresh(node)));
      return looksOn ? { changes: this.changes, requeueAtMs: this.now + LOOK_PERIOD_MS } : { changes: this.changes };
    }
    const waits = this.unsettled > 0 && this.now < requestedAtMs + REQUEST_PATIENCE_MS;
    if (this.moved.size > 0 || this.underWay > 0 || waits) {
      return { changes: this.changes, requeueAtMs: this.now + REQUEST_LOOK_PERIOD_MS };
    }
    const { rebalanceRequestedAtMs: _, ...done } = this.cluster;
    const { id, meta } = this.cluster;
    return {
      changes: [
        {
          preconditions: [{ kind: 'cluster', id, versionIndex: meta.versionIndex }],
          actions: [{ action: 'update', kind: 'cluster', object: done }],
        },
      ],
    };
  }

  /** Undefined for a service of which nothing may move now. Counts the moves that are under way. */
  private survey(service: Service): Ward | undefined {
    const tasks = this.view.tasksOfService(service.id);
    const live = tasks.filter((task) => isDesired(task) && !isTerminal(task.status.state));
    const running = live.filter(({ status, desiredState }) => status.state === 'running' && desiredState === 'running');
    const moving = live.filter(({ relocation, nodeId, status }) => {
      return relocation !== undefined && (relocation.nodeId !== nodeId || status.state !== 'running');
    });
    this.underWay += new Set(moving.map(({ slot }) => slot)).size;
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
   * A node that is paused keeps what it has, and from one that is drained tasks go anyway. A cluster volume may be with
   * one task alone, whose successor could not start before it has ended. A local volume keeps its task on its node.
   */
  private mayLeave(task: Task): boolean {
    if (task.volumes !== undefined || VolumeNeeds.for(task, this.view)?.isFree === false) return false;
    const node = this.view.get('node', task.nodeId);
    return node?.status.state === 'ready' && node.spec.availability === 'active';
  }

  /**
   * Marks the first task of the service that would be better off elsewhere. Returns how to take it out of the index.
   */
  private moveOne(ward: Ward): (() => void) | undefined {
    if (ward.allowance <= 0) return undefined;
    // All tasks of the service on one node are in the same position, if they are made from the same spec.
    const seen = new Set<string>();
    const places = new Map<number, BetterNodeFinder>();
    for (const task of ward.movable) {
      const key = `${task.nodeId} ${task.specVersion}`;
      if (this.moved.has(task.id) || seen.has(key)) continue;
      seen.add(key);
      const own = this.index.candidate(task.nodeId);
      if (own === undefined) continue;
      const ofSpec = places.get(task.specVersion) ?? this.placesFor(ward, task);
      places.set(task.specVersion, ofSpec);
      const found = ofSpec.find(task, own);
      if (found === undefined) continue;
      this.index.place(own, task, -1);
      this.index.place(found.candidate, task, 1);
      ward.allowance -= 1;
      this.moved.add(task.id);
      this.mark(task, found.candidate.node, found.reason);
      return () => {
        this.index.place(found.candidate, task, -1);
        this.index.place(own, task, 1);
      };
    }
    return undefined;
  }

  private placesFor({ service, mode }: Ward, task: Task): BetterNodeFinder {
    const { view, index, now } = this;
    const also = mode === 'on-join' ? [this.freshNodes()] : [];
    return new BetterNodeFinder(asPlacedNow(task, service), { view, index, now, also });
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
    this.changes.push({
      preconditions: [
        { kind: 'task', id: task.id, versionIndex: task.meta.versionIndex },
        { kind: 'node', id: node.id, versionIndex: node.meta.versionIndex },
      ],
      actions: [{ action: 'update', kind: 'task', object: { ...task, relocation } }],
    });
  }
}

/** How many tasks of a service, all of whose tasks run, may move at the same time. */
function allowanceOf({ spec }: Service): number {
  const isStartFirst = resolveUpdateConfig(spec.update).order === 'start-first' && spec.task.fenceAfterMs === undefined;
  return isStartFirst ? Number.POSITIVE_INFINITY : (spec.disruption?.maxUnavailable ?? Number.POSITIVE_INFINITY);
}
