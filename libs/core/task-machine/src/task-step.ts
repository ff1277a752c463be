import { assertNever } from '@skep/base';
import type { TaskState } from '@skep/contracts';
import { compareTaskStates, isTerminal } from '@skep/objects';
import { type ContainerFacts, phaseOf } from './container-facts.ts';

/**
 * - prepare: have the image and the container. May be repeated.
 * - start: start the container unless it runs, and program its network. May be repeated.
 * - wait: nothing to do but look; for the end, or for health.
 * - stop: stop the container if it runs.
 * - remove: remove the container.
 * - none: nothing until the order or the container changes.
 */
export type TaskStep = 'prepare' | 'start' | 'wait' | 'stop' | 'remove' | 'none';

/** The order and the report: all that the machine needs of a task. */
export interface TaskPosition {
  readonly desired: TaskState;
  readonly observed: TaskState;
}

/** True for an order under which nothing of the task may run. `complete` is an order to run to the end. */
export function mustStop(desired: TaskState): boolean {
  return compareTaskStates(desired, 'shutdown') >= 0;
}

/**
 * What to do next for a task whose container looks like this. Level-based: it asks only what is so, never what
 * happened, so it gives the same answer after a crash at any line.
 *
 * ```
 *           no container        created            runs                ended
 *   < ready   prepare           prepare            start               wait
 *   ready     prepare           start (or none)    start               wait
 *   starting  wait (lost)       start              start, then wait    wait
 *   running   wait (lost)       wait (lost)        wait                wait
 *   ended     none              none               stop                none
 * ```
 * An order to stop turns every row but the last into `stop`; an order to remove adds `remove` to the last.
 */
export function nextStep(task: TaskPosition, container: ContainerFacts | undefined): TaskStep {
  const phase = phaseOf(container);
  if (isTerminal(task.observed)) {
    if (phase === 'live') return 'stop';
    return task.desired === 'remove' && phase !== 'absent' ? 'remove' : 'none';
  }
  if (mustStop(task.desired)) return 'stop';
  switch (phase) {
    case 'absent':
      return hasBegunToStart(task) ? 'wait' : 'prepare';
    case 'created':
      return stepOfCreated(task);
    case 'live':
      return stepOfLive(task, container);
    case 'ended':
      return 'wait';
    default:
      return assertNever(phase, 'container phase');
  }
}

function stepOfCreated(task: TaskPosition): TaskStep {
  if (compareTaskStates(task.observed, 'ready') < 0) return 'prepare';
  if (compareTaskStates(task.observed, 'running') >= 0) return 'wait';
  return task.desired === 'ready' ? 'none' : 'start';
}

function stepOfLive(task: TaskPosition, container: ContainerFacts | undefined): TaskStep {
  // A program that is stopped while it initialises a volume may take what it has written for complete.
  const mayInitialise = container?.newVolume !== undefined && task.observed !== 'running';
  if (container?.health === 'unhealthy' && !mayInitialise) return 'stop';
  return container?.attached === true && hasBegunToStart(task) ? 'wait' : 'start';
}

/** From here on a missing container was lost, not yet to be made; and an error is a failure, not a rejection. */
export function hasBegunToStart(task: TaskPosition): boolean {
  return compareTaskStates(task.observed, 'starting') >= 0;
}
