import type { JobRun, Task } from '@skep/contracts';
import { resolveReplicatedJob } from '@skep/objects';
import { purposeOf } from '../global.ts';
import type { Slot } from '../slot.ts';
import { computeRestart, type RestartVerdict } from '../restart.ts';
import { compareByProgress, compareByYouth, endedByItself, type ServiceContext } from '../task-condition.ts';

/**
 * The state of one slot of a job run.
 * - completed: one of its tasks has completed; nothing more will run there.
 * - busy: a task is starting or running, or one that was ordered to stop may still be running.
 * - open: a task may be started when the restart verdict allows it.
 * - failed: its last task failed, and the restart policy allows no more attempts.
 * - idle: it has no task and none may be started (a paused or ineligible node).
 * - surplus: the run now has fewer slots.
 */
export type SlotState =
  | { readonly kind: 'completed' | 'busy' | 'idle' | 'surplus' }
  | { readonly kind: 'open'; readonly verdict: Extract<RestartVerdict, { kind: 'start' }> }
  | { readonly kind: 'failed'; readonly task: Task };

/** One slot of a job run: a number, or a node for a global job. */
export interface RunSlot {
  readonly place: Slot;
  readonly standing: SlotState;
  /** The task that is to run on; absent unless the place is busy with it. */
  readonly live: Task | undefined;
}

/** The state of a job run, derived from its tasks. */
export interface RunSummary {
  readonly run: JobRun;
  /** Ordered by slot number or by node. */
  readonly slots: readonly RunSlot[];
  readonly completedTasks: number;
  readonly desiredTasks: number;
  /** Tasks that run, are on their way, or were told to stop and may still run. */
  readonly busyTasks: number;
  /** Tasks that may be busy at the same time. */
  readonly maxConcurrent: number;
  /** Whether nothing of it runs or is to be started any more. */
  readonly isOver: boolean;
  /** The first place that has failed for good. */
  readonly failed: Task | undefined;
}

/** Summarises a run from its tasks alone, so that every leader gets the same result. */
export function summariseRun(context: ServiceContext, run: JobRun): RunSummary {
  const tasks = context.view
    .tasksOfService(context.service.id)
    .filter((task) => task.jobIteration === run.iteration)
    .sort(compareByYouth);
  const job = resolveReplicatedJob(context.service.spec.mode);
  const places = (job === undefined ? nodePlaces(context, tasks) : slotPlaces(tasks, job.totalCompletions)).map(
    (place) => standingOf(context, place),
  );
  const count = (kind: SlotState['kind']): number => places.filter(({ standing }) => standing.kind === kind).length;
  const failed = places.flatMap(({ standing }) => (standing.kind === 'failed' ? [standing.task] : []));
  const busyTasks = tasks.filter((task) => mayRun(context, task)).length;
  return {
    run,
    slots: places,
    completedTasks: count('completed'),
    desiredTasks: count('completed') + count('busy') + count('open') + failed.length,
    busyTasks,
    maxConcurrent: job?.maxConcurrent ?? Number.POSITIVE_INFINITY,
    isOver: busyTasks === 0 && count('open') === 0,
    failed: failed[0],
  };
}

function slotPlaces(tasks: readonly Task[], count: number): Slot[] {
  const bySlot = groupBy(tasks, (task) => task.slot);
  const places: Slot[] = [];
  for (let slot = 1; slot <= count; slot += 1) {
    const own = bySlot.get(slot) ?? [];
    bySlot.delete(slot);
    places.push({ slot, nodeId: '', tasks: own, purpose: 'fill', reason: '', updatable: false });
  }
  for (const [slot, own] of bySlot) {
    const reason = 'the job was scaled down';
    places.push({ slot, nodeId: '', tasks: own, purpose: 'forget', reason, updatable: false });
  }
  return places;
}

function nodePlaces(context: ServiceContext, tasks: readonly Task[]): Slot[] {
  const byNode = groupBy(tasks, (task) => task.nodeId);
  const places = context.view.list('node').map((node): Slot => {
    const own = byNode.get(node.id) ?? [];
    byNode.delete(node.id);
    return { slot: 0, nodeId: node.id, tasks: own, ...purposeOf(context, node) };
  });
  for (const [nodeId, own] of byNode) {
    const reason = 'its node was removed';
    places.push({ slot: 0, nodeId, tasks: own, purpose: 'forget', reason, updatable: false });
  }
  return places;
}

function groupBy<K>(tasks: readonly Task[], keyOf: (task: Task) => K): Map<K, Task[]> {
  const groups = new Map<K, Task[]>();
  for (const task of tasks) {
    const key = keyOf(task);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [task]);
    else group.push(task);
  }
  return groups;
}

function standingOf(context: ServiceContext, place: Slot): RunSlot {
  const known = place.tasks.filter((task) => task.desiredState !== 'remove');
  if (place.purpose === 'forget') return { place, standing: { kind: 'surplus' }, live: undefined };
  if (known.some((task) => task.status.state === 'complete')) {
    return { place, standing: { kind: 'completed' }, live: undefined };
  }
  const [live] = known.filter((task) => context.isLive(task)).sort(compareByProgress);
  if (place.purpose !== 'stop' && live !== undefined) return { place, standing: { kind: 'busy' }, live };
  // Asked of all of them: one that is to be forgotten takes as long to stop as any other.
  if (place.tasks.some((task) => mayRun(context, task))) {
    return { place, standing: { kind: 'busy' }, live: undefined };
  }
  if (place.purpose === 'stop') return { place, standing: { kind: 'idle' }, live: undefined };
  const [youngest] = known;
  if (youngest === undefined && place.purpose === 'keep') return { place, standing: { kind: 'idle' }, live: undefined };
  const verdict = computeRestart(context, known, youngest?.specVersion ?? context.service.specVersion);
  if (verdict.kind === 'rest' && youngest !== undefined && endedByItself(youngest)) {
    return { place, standing: { kind: 'failed', task: youngest }, live: undefined };
  }
  if (place.purpose === 'keep' || verdict.kind === 'rest')
    return { place, standing: { kind: 'idle' }, live: undefined };
  return { place, standing: { kind: 'open', verdict }, live: undefined };
}

/** Whether a container of the task runs or may come to, desired or not, on a reachable node. */
export function mayRun(context: ServiceContext, task: Task): boolean {
  return context.isLive(task) || context.isStopping(task);
}
