import type { Task, TaskState } from '@skep/contracts';

/**
 * The order of task states. The numbers are those of the wire enum: they leave room between neighbours and are never
 * reused (design of the reference implementation, SWARM task model).
 */
export const TASK_STATE_RANK: Readonly<Record<TaskState, number>> = {
  new: 32,
  pending: 64,
  assigned: 192,
  accepted: 256,
  preparing: 320,
  ready: 384,
  starting: 448,
  running: 512,
  complete: 576,
  shutdown: 640,
  failed: 704,
  rejected: 768,
  remove: 800,
  orphaned: 832,
};

/** All states, lowest first. */
export const TASK_STATES: readonly TaskState[] = [
  'new',
  'pending',
  'assigned',
  'accepted',
  'preparing',
  'ready',
  'starting',
  'running',
  'complete',
  'shutdown',
  'failed',
  'rejected',
  'remove',
  'orphaned',
];

/** Negative, zero or positive as `a` comes before, is, or comes after `b` in the life of a task. */
export function compareTaskStates(a: TaskState, b: TaskState): number {
  return TASK_STATE_RANK[a] - TASK_STATE_RANK[b];
}

/** True when the attempt is over: nothing of it runs, or nothing is known to. As a desired state: it must not run. */
export function isTerminal(state: TaskState): boolean {
  return TASK_STATE_RANK[state] >= TASK_STATE_RANK.complete;
}

/** `remove` is an order, never something observed. */
function isObservable(state: TaskState): boolean {
  return state !== 'remove';
}

/**
 * May the observed state of a task go from `from` to `to`? Observed state only rises, and an ended attempt stays as it
 * ended. States may be skipped: a worker reports the last of several quick steps. False when both are the same;
 * whether a new message may be noted in the same state is up to the caller.
 */
export function canAdvance(from: TaskState, to: TaskState): boolean {
  return isObservable(to) && !isTerminal(from) && TASK_STATE_RANK[to] > TASK_STATE_RANK[from];
}

/** What the worker may report of its tasks; anything else it says is refused. */
export function agentMayWrite(state: TaskState): boolean {
  return isObservable(state) && compareTaskStates(state, 'accepted') >= 0 && compareTaskStates(state, 'rejected') <= 0;
}

/** The orders a manager gives: prepare and wait, run, run to the end, stop, stop and forget. */
type DesiredTaskState = 'ready' | 'running' | 'complete' | 'shutdown' | 'remove';

const DESIRED_STATES: ReadonlySet<TaskState> = new Set<DesiredTaskState>([
  'ready',
  'running',
  'complete',
  'shutdown',
  'remove',
]);

/** True for the states that a manager may order. */
function isDesirable(state: TaskState): state is DesiredTaskState {
  return DESIRED_STATES.has(state);
}

/** The desired state only rises: a task once told to stop is never told to run. False when both are the same. */
export function canRaiseDesired(from: TaskState, to: TaskState): boolean {
  return isDesirable(to) && TASK_STATE_RANK[to] > TASK_STATE_RANK[from];
}

/**
 * The desired state for filters and for Docker's clients. Proxies and scripts take the tasks that are to run as a
 * service's replicas, which a stranded task is not.
 */
export function listedDesiredState({ desiredState, stranded }: Task): TaskState {
  return stranded === true ? 'shutdown' : desiredState;
}

/** The message of a job's task that has exited with 0 after it was stopped outside Skep. */
export const FINISHED_AFTER_STOP = 'finished after a stop';
