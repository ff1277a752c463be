import type { HeldAssignments, Task } from '@skep/contracts';
import { compareTaskStates, deepEqual, isTerminal } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { awaitsFiles } from './node-files.ts';
import { diffOrdered } from './ordered-lists.ts';

/**
 * The tasks assigned to a node, ordered by id. A task is in the set from the moment it is assigned to the node until it
 * leaves the store. An ended one stays in it as part of the history, so that its container and log can still be looked
 * at; the worker sees from `status.state` that there is nothing left to run. What leaves the set is stopped, if need
 * be, and its container removed.
 *
 * Two kinds of ended tasks leave at once, before the store forgets them: those that are to be forgotten, and those
 * given up as `orphaned`, which must not run on should their node come back.
 *
 * A task in `withheldStops` is shown as if it were to run on: somebody may still send it connections.
 */
export function computeAssignments(
  view: StoreView,
  nodeId: string,
  withheldStops: ReadonlySet<string> = new Set(),
): readonly Task[] {
  return view
    .tasksOnNode(nodeId)
    .filter(isHeld)
    .map(withHostname)
    .map((task) => {
      return task.desiredState !== 'running' && withheldStops.has(task.id)
        ? { ...task, desiredState: 'running' }
        : task;
    });
}

/** Copies the host name that the managers have chosen into the spec, which is where a worker reads it. */
function withHostname(task: Task): Task {
  const { hostname, spec } = task;
  return hostname === undefined ? task : { ...task, spec: { ...spec, container: { ...spec.container, hostname } } };
}

/**
 * Whether a task change may alter its node's assignments or directives. Most status reports alter neither, so no
 * assignment set is computed for them.
 */
export function affectsAssignments(before: Task, after: Task): boolean {
  return (
    before.nodeId !== after.nodeId ||
    isHeld(before) !== isHeld(after) ||
    isToBePrepared(before) !== isToBePrepared(after) ||
    awaitsFiles(before) !== awaitsFiles(after) ||
    !isSameOrder(before, after)
  );
}

/** Whether what a task needs to be made, such as credentials, is still needed. */
export function isToBePrepared(task: Task): boolean {
  const { state } = task.status;
  return (
    !isTerminal(state) && compareTaskStates(state, 'ready') < 0 && compareTaskStates(task.desiredState, 'shutdown') < 0
  );
}

function isHeld(task: Task): boolean {
  const { state } = task.status;
  if (compareTaskStates(state, 'assigned') < 0 || state === 'orphaned') return false;
  return !(isTerminal(state) && task.desiredState === 'remove');
}

export interface AssignmentDifference {
  readonly updated: readonly Task[];
  readonly removedTaskIds: readonly string[];
}

/** Whether the node holds exactly what it should. */
export function isEmptyDifference(difference: AssignmentDifference): boolean {
  return difference.updated.length === 0 && difference.removedTaskIds.length === 0;
}

/**
 * What turns one set into the other; both are ordered by id, and so is the result. A task whose status alone has
 * changed is left out: it is the node's own report, coming back.
 */
export function diffAssignments(previous: readonly Task[], next: readonly Task[]): AssignmentDifference {
  const { updated, removed } = diffOrdered(previous, next, ({ id }) => id, isSameOrder);
  return { updated, removedTaskIds: removed };
}

/**
 * The changes that turn the assignments a worker has retained into the current set. A task is omitted when it has not
 * changed since the worker was last known to be up to date. An order to stop is always repeated, because it may have
 * been withheld.
 * Contract: the worker's assignments may come from a session with another leader. A log that has lost its end (a
 * restored backup) issues indexes above all lost ones, so a task at a lost version counts as older here.
 */
export function diffRetainedAssignments(held: HeldAssignments, next: readonly Task[]): AssignmentDifference {
  const versions = new Map(held.tasks.map(({ taskId, versionIndex }) => [taskId, versionIndex]));
  const updated: Task[] = [];
  for (const task of next) {
    const heldVersion = versions.get(task.id);
    versions.delete(task.id);
    const { versionIndex } = task.meta;
    const isSame =
      heldVersion !== undefined &&
      heldVersion <= versionIndex &&
      versionIndex <= Math.max(heldVersion, held.asOfIndex) &&
      compareTaskStates(task.desiredState, 'shutdown') < 0;
    if (!isSame) updated.push(task);
  }
  return { updated, removedTaskIds: [...versions.keys()] };
}

/** Whether two versions of a task ask the same of a worker. A task's spec never changes, so it is not compared. */
function isSameOrder(a: Task, b: Task): boolean {
  // Compared before the version, because a withheld stop changes the desired state without changing the version.
  if (a.desiredState !== b.desiredState) return false;
  if (a === b || a.meta.versionIndex === b.meta.versionIndex) return true;
  return a.startNotBeforeMs === b.startNotBeforeMs && deepEqual(a.networks, b.networks) && deepEqual(a.ports, b.ports);
}
