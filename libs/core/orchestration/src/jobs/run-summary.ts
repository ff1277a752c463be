import { mapInSteps, pauseAfter, type Steps } from '@skep/base';
import type { JobRun, Task } from '@skep/contracts';
import { isOneOff, resolveReplicatedJob } from '@skep/objects';
import { hasReturned } from '@skep/scheduling';
import { purposeOf } from '../slots/global.ts';
import type { Slot } from '../slots/slot.ts';
import { computeRestart, type RestartVerdict } from '../slots/restart.ts';
import { hasUnknownOutcome } from '../hold.ts';
import { isUnresolved } from '../node-loss/unknown-outcome.ts';
import { compareByProgress, compareNewestFirst, endedByItself, type ServiceContext } from '../task-condition.ts';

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
  readonly slot: Slot;
  readonly state: SlotState;
  /** The slot's live task, if it has one that should keep running. */
  readonly live: Task | undefined;
}

/** The state of a job run, derived from its tasks. */
export interface RunSummary {
  readonly run: JobRun;
  /** Ordered by slot number or by node. */
  readonly slots: readonly RunSlot[];
  readonly completedTasks: number;
  readonly desiredTasks: number;
  /** The number of tasks that are starting, running, or told to stop but possibly still running. */
  readonly busyTasks: number;
  /** The limit on `busyTasks`. */
  readonly maxConcurrent: number;
  /** Whether no task of the run is running or still to be started. */
  readonly isOver: boolean;
  /** The last task of the first slot that has failed permanently. */
  readonly failed: Task | undefined;
  /** A global job's task that had started, and is not retried because its node no longer gets any. */
  readonly cutOff: Task | undefined;
}

/** Summarises a run from its tasks alone, so that every leader gets the same result. */
export function* summariseRun(context: ServiceContext, run: JobRun, slotMax = Infinity): Steps<RunSummary> {
  const tasks = context.view
    .tasksOfService(context.service.id)
    .filter((task) => task.jobIteration === run.iteration)
    .sort(compareNewestFirst);
  const job = resolveReplicatedJob(context.service.spec.mode);
  yield* pauseAfter(tasks);
  const all =
    job === undefined ? nodeSlots(context, tasks) : numberedSlots(tasks, Math.min(job.totalCompletions, slotMax));
  const slots = yield* mapInSteps(all, (slot) => classifySlot(context, slot));
  const count = (kind: SlotState['kind']): number => slots.filter(({ state }) => state.kind === kind).length;
  const failed = slots.flatMap(({ state }) => (state.kind === 'failed' ? [state.task] : []));
  const busyTasks = tasks.filter((task) => mayRun(context, task)).length;
  return {
    run,
    slots,
    completedTasks: count('completed'),
    desiredTasks: count('completed') + count('busy') + count('open') + failed.length,
    busyTasks,
    maxConcurrent: job?.maxConcurrent ?? Number.POSITIVE_INFINITY,
    isOver: busyTasks === 0 && count('open') === 0 && count('busy') === 0,
    failed: failed[0],
    cutOff: slots
      .flatMap(({ slot, state }) => (slot.purpose === 'stop' && state.kind === 'idle' ? slot.tasks : []))
      .find(({ status }) => status.runningSinceMs !== undefined),
  };
}

function numberedSlots(tasks: readonly Task[], count: number): Slot[] {
  const bySlot = Map.groupBy(tasks, (task) => task.slot);
  const slots: Slot[] = [];
  for (let number = 1; number <= count; number += 1) {
    const own = bySlot.get(number) ?? [];
    bySlot.delete(number);
    slots.push({ number, nodeId: '', tasks: own, purpose: 'fill', reason: '', updatable: false });
  }
  for (const [number, own] of bySlot) {
    const reason = 'the job was scaled down';
    slots.push({ number, nodeId: '', tasks: own, purpose: 'forget', reason, updatable: false });
  }
  return slots;
}

function nodeSlots(context: ServiceContext, tasks: readonly Task[]): Slot[] {
  const byNode = Map.groupBy(tasks, (task) => task.nodeId);
  const slots = context.view.list('node').map((node): Slot => {
    const own = byNode.get(node.id) ?? [];
    byNode.delete(node.id);
    return { number: 0, nodeId: node.id, tasks: own, ...purposeOf(context, node) };
  });
  for (const [nodeId, own] of byNode) {
    const reason = 'its node was removed';
    slots.push({ number: 0, nodeId, tasks: own, purpose: 'forget', reason, updatable: false });
  }
  return slots;
}

function classifySlot(context: ServiceContext, slot: Slot): RunSlot {
  const known = slot.tasks.filter((task) => task.desiredState !== 'remove');
  const [newest] = known;
  // A global job otherwise succeeds without its lost nodes.
  if (slot.number === 0 && newest !== undefined && hasUnknownOutcome(newest)) {
    return { slot, state: { kind: 'failed', task: newest }, live: undefined };
  }
  if (slot.purpose === 'forget') return { slot, state: { kind: 'surplus' }, live: undefined };
  // This includes a task that a scale-down has marked for removal.
  const unresolved = slot.tasks.find((task) => isUnresolved(context.view, task));
  if (unresolved !== undefined) return { slot, state: { kind: 'failed', task: unresolved }, live: undefined };
  if (known.some((task) => task.status.state === 'complete')) {
    return { slot, state: { kind: 'completed' }, live: undefined };
  }
  const [live] = known.filter((task) => context.isLive(task)).sort(compareByProgress);
  if (slot.purpose !== 'stop' && live !== undefined) return { slot, state: { kind: 'busy' }, live };
  // Check all tasks, including those marked for removal, which take just as long to stop.
  if (slot.tasks.some((task) => mayRun(context, task) || hasReturned(context.view, task))) {
    return { slot, state: { kind: 'busy' }, live: undefined };
  }
  // A drain does not make up for a failure.
  if (slot.purpose === 'stop' && newest?.status.state !== 'failed')
    return { slot, state: { kind: 'idle' }, live: undefined };
  if (newest === undefined && slot.purpose === 'keep') return { slot, state: { kind: 'idle' }, live: undefined };
  // Whatever has ended a one-off command, only its user may repeat it.
  if (newest !== undefined && isOneOff(context.service)) {
    return { slot, state: { kind: 'failed', task: newest }, live: undefined };
  }
  const verdict = computeRestart(context, known, newest?.specVersion ?? context.service.specVersion);
  if (verdict.kind === 'rest' && newest !== undefined && endedByItself(newest)) {
    // A stand-in may have failed only because the task that it replaces still works, and holds a lock.
    if (known.some((task) => mayBeStalled(context, task))) return { slot, state: { kind: 'busy' }, live: undefined };
    return { slot, state: { kind: 'failed', task: newest }, live: undefined };
  }
  if (slot.purpose !== 'fill' || verdict.kind === 'rest') return { slot, state: { kind: 'idle' }, live: undefined };
  return { slot, state: { kind: 'open', verdict }, live: undefined };
}

/** Whether the task has or may get a running container: it is live, or is still stopping on a reachable node. */
export function mayRun(context: ServiceContext, task: Task): boolean {
  // A global job's task has no stand-in, so its run would end without it.
  return context.isLive(task) || context.isStopping(task) || (task.slot === 0 && mayBeStalled(context, task));
}

function mayBeStalled(context: ServiceContext, task: Task): boolean {
  return context.nodeOf(task)?.status.mayBeStalled === true && context.mayBeStranded(task);
}
