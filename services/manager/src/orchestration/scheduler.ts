import { computeAllocations, NetworkUsers, TASKS_PER_ALLOCATION_MAX } from '@skep/allocation';
import { mustExist, type Steps } from '@skep/base';
import type { Service } from '@skep/contracts';
import { deepEqual, guardedPathsOf, isLocalVolume } from '@skep/objects';
import {
  computePlacements,
  computeRebalance,
  DEFAULT_PLACEMENT_OPTIONS,
  placeAllocated,
  PlacementIndex,
} from '@skep/scheduling';
import { type ChangeEvent, type EventOf, followKinds, type StoreView } from '@skep/store';
import { affectsAllocation } from './allocation-triggers.ts';
import type { KeyedDecision, KeyedPlan } from '../state/reconcile/keyed-controller.ts';

/** Everything that lacks addresses or ports. */
const UNALLOCATED = 'unallocated';
/** There is one scheduler, and it looks at everything that waits. */
const WAITING_TASKS = 'waiting-tasks';
/** What runs and would be better off elsewhere. */
const RUNNING_TASKS = 'running-tasks';
/** Of these only one plans at one instant: they speak of the same tasks and nodes. The next follows after this. */
const TURN_MS = 20;

/**
 * Gives new tasks their addresses, and waiting ones their nodes; both at once where it can (decision 15). Keeps the
 * indexes of both between its runs: built by the initial sync, then updated by every event, so that it must be asked
 * for the keys of each.
 */
export class SchedulerDecision implements KeyedDecision {
  readonly name = 'scheduler';
  private indexes: { readonly users: NetworkUsers; readonly index: PlacementIndex } | undefined;
  private lastTurn = { key: '', atMs: 0 };

  *initialSync(view: StoreView): Steps<readonly string[]> {
    // Both of the same version, though the second is made later.
    const users = NetworkUsers.build(view.list('service'), view.capture('task'));
    const index = PlacementIndex.build(view.list('node'), view.capture('task'), view.list('container'));
    this.indexes = { users: yield* users, index: yield* index };
    return [];
  }

  keysOf(event: ChangeEvent): readonly string[] {
    this.indexes?.users.follow(event);
    this.indexes?.index.follow(event);
    return [
      ...(affectsAllocation(event) ? [UNALLOCATED] : []),
      ...(concernsWaitingTasks(event) ? [WAITING_TASKS] : []),
      ...(concernsRunningTasks(event) ? [RUNNING_TASKS] : []),
    ];
  }

  allKeys(): readonly string[] {
    return [UNALLOCATED, WAITING_TASKS, RUNNING_TASKS];
  }

  compute(view: StoreView, key: string, nowMs: number): KeyedPlan {
    if (this.lastTurn.atMs === nowMs && this.lastTurn.key !== key) return { changes: [], requeueAtMs: nowMs + TURN_MS };
    const plan = this.plan(view, key, nowMs);
    if (plan.changes.length > 0) this.lastTurn = { key, atMs: nowMs };
    return plan;
  }

  private plan(view: StoreView, key: string, nowMs: number): KeyedPlan {
    const { users, index } = mustExist(this.indexes, "the scheduler's initial sync");
    if (key === RUNNING_TASKS) return computeRebalance(view, nowMs, index);
    if (key === WAITING_TASKS) return computePlacements(view, nowMs, DEFAULT_PLACEMENT_OPTIONS, index);
    const allocations = computeAllocations(view, nowMs, users);
    const changes = placeAllocated(view, nowMs, allocations, index);
    return allocations.length < TASKS_PER_ALLOCATION_MAX ? { changes } : { changes, requeueAtMs: nowMs };
  }
}

/**
 * Whether a task may have come to be better off elsewhere, or a move under way may have ended. Room that tasks leave is
 * found at the next resync.
 */
const concernsRunningTasks = followKinds<boolean>(
  {
    task: (event) => event.action === 'updated' && event.object.relocation !== undefined && taskMoved(event),
    node: (event) => event.action !== 'updated' || nodeChanged(event),
    service: (event) => event.action !== 'updated' || serviceChanged(event),
    cluster: () => true,
  },
  false,
);

/** Whether it may give a task a node, or make one wait that would not have waited. */
const concernsWaitingTasks = followKinds<boolean>(
  {
    task: (event) => event.action !== 'updated' || taskMoved(event),
    node: (event) => event.action !== 'updated' || nodeChanged(event),
    service: (event) => (event.action === 'updated' && mayGiveWay(event)) || mayChangePinning(event),
    volume: (event) => event.action !== 'updated' || volumeChanged(event),
    container: (event) => event.action !== 'updated' || containerChanged(event),
    pin: () => true,
    revision: (event) => event.action !== 'updated' || event.object.state !== event.previous.state,
  },
  false,
);

/** Whether its running tasks may now have to make room where they did not have to before. */
function mayGiveWay({ object, previous }: Extract<ChangeEvent, { kind: 'service'; action: 'updated' }>): boolean {
  const priorityOf = ({ spec }: Service): number => spec.task.placement?.priority ?? 0;
  return priorityOf(object) < priorityOf(previous) || !deepEqual(object.spec.disruption, previous.spec.disruption);
}

/** Whether a task follows a pin depends on every service that mounts the volume. */
function mayChangePinning(event: EventOf<'service'>): boolean {
  if (event.action === 'updated' && event.object.spec === event.previous.spec)
    return event.object.sharing !== event.previous.sharing;
  const versions = event.action === 'updated' ? [event.object, event.previous] : [event.object];
  return versions.some(({ spec }) => spec.task.container.mounts.some(isLocalVolume) || guardedPathsOf(spec).length > 0);
}

/** Its own name and labels move no task, and evaluating all running tasks is expensive. */
function serviceChanged({ object, previous }: Extract<ChangeEvent, { kind: 'service'; action: 'updated' }>): boolean {
  if (object.updateStatus?.state !== previous.updateStatus?.state) return true;
  return !deepEqual({ ...object.spec, annotations: previous.spec.annotations }, previous.spec);
}

/** Which nodes have it is the tasks' doing. */
function volumeChanged({ object, previous }: Extract<ChangeEvent, { kind: 'volume'; action: 'updated' }>): boolean {
  return (
    object.spec !== previous.spec ||
    object.pluginVolume !== previous.pluginVolume ||
    object.removing !== previous.removing ||
    object.problem !== previous.problem
  );
}

function containerChanged({
  object,
  previous,
}: Extract<ChangeEvent, { kind: 'container'; action: 'updated' }>): boolean {
  return object.state !== previous.state || !deepEqual(object.spec, previous.spec);
}

function taskMoved({ object, previous }: Extract<ChangeEvent, { kind: 'task'; action: 'updated' }>): boolean {
  return (
    object.status.state !== previous.status.state ||
    object.desiredState !== previous.desiredState ||
    object.stranded !== previous.stranded
  );
}

/** False for what no placement depends on: when it was last heard of, which part it has in consensus. */
function nodeChanged({ object, previous }: Extract<ChangeEvent, { kind: 'node'; action: 'updated' }>): boolean {
  return (
    object.status.state !== previous.status.state ||
    object.status.address !== previous.status.address ||
    object.spec !== previous.spec ||
    object.description !== previous.description ||
    object.evacuation !== previous.evacuation ||
    object.role !== previous.role
  );
}
