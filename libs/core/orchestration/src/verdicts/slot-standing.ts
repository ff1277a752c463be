import type { Task } from '@skep/contracts';
import { isTerminal } from '@skep/objects';
import { hasHoldCode, hasUnknownOutcome } from '../hold.ts';
import { closedPortsOf, describeClosedPorts, isRouted } from '../serving.ts';
import {
  endedByItself,
  isOrderedToStop,
  isRunning,
  isUp,
  type ServiceContext,
  wasInterrupted,
} from '../task-condition.ts';

const NONE: readonly never[] = [];

/** What is the same for every slot of a service. */
export interface SlotRules {
  readonly context: ServiceContext;
  /** Whether a task is of the version that its slot is to have. */
  readonly isCurrent: (task: Task) => boolean;
  /** Whether an exit with 0 settles a slot. */
  readonly mayComplete: boolean;
  /** Whether only that does. */
  readonly mustComplete: boolean;
  readonly restartsFailures: boolean;
}

export interface SlotStanding {
  /** The slot's number, or the node's ID. */
  readonly key: number | string;
  /** Newest first. */
  readonly tasks: readonly Task[];
  /** The live task of the current version, and that of an earlier one. */
  readonly current: Task | undefined;
  readonly previous: Task | undefined;
  /** The task that ended last, if it has the version that the slot is trying to run. */
  readonly ended: Task | undefined;
  /** The tasks of that version that ended by themselves and should not have, newest first. */
  readonly exits: readonly Task[];
  readonly closedPorts: readonly number[];
  readonly isServing: boolean;
  readonly isCompleted: boolean;
  readonly isSettled: boolean;
  readonly isGivenUp: boolean;
}

export function isWanted(task: Task): boolean {
  return !isOrderedToStop(task) && !isTerminal(task.status.state);
}

/** Whether the task ended by itself, and should not have. */
export function isExit({ mayComplete }: SlotRules, task: Task): boolean {
  return endedByItself(task) && !(mayComplete && task.status.state === 'complete');
}

export function standingOf(rules: SlotRules, key: number | string, tasks: readonly Task[]): SlotStanding {
  const { context, isCurrent, mayComplete, mustComplete, restartsFailures } = rules;
  const { view, service } = context;
  let current: Task | undefined;
  let previous: Task | undefined;
  let isReady = false;
  let isServing = false;
  // This runs for each of up to 100,000 slots, most of which have one live task and no history.
  for (const task of tasks) {
    if (!isWanted(task)) continue;
    const serves = isUp(view, task) && isRouted(view, service, task);
    // It may still serve a route on that route's former port.
    isServing ||= serves || (isUp(view, task) && context.worthOf(task) > 0);
    if (!isCurrent(task)) previous ??= task;
    else if (current === undefined || (serves && !isReady)) {
      current = task;
      isReady = serves;
    }
  }
  const tried = current ?? tasks.find(isCurrent) ?? previous;
  const isFirst = tasks.length === 1 && current !== undefined;
  const history = isFirst
    ? NONE
    : tasks.filter((task) => isTerminal(task.status.state) && task.specVersion === tried?.specVersion);
  const exits = isFirst ? NONE : history.filter((task) => isExit(rules, task));
  const [ended] = history;
  const last = current === undefined && ended !== undefined && isCurrent(ended) ? ended : undefined;
  const isCompleted = mayComplete && last?.status.state === 'complete';
  return {
    key,
    tasks,
    current,
    previous,
    ended,
    exits,
    closedPorts: !isReady && current && isUp(view, current) ? closedPortsOf(view, service, current) : NONE,
    isServing,
    isCompleted,
    isSettled: isCompleted || (isReady && !mustComplete),
    isGivenUp:
      last !== undefined &&
      last === exits[0] &&
      (!restartsFailures ||
        hasUnknownOutcome(last) ||
        wasInterrupted(last) ||
        hasHoldCode('max-attempts', last.holdReason)),
  };
}

/** Why the slot is not settled. Empty if nothing is known to be wrong. */
export function errorOf({ current, ended, closedPorts, isSettled }: SlotStanding): string {
  if (current !== undefined && closedPorts.length > 0) return describeClosedPorts(closedPorts, current);
  if (isSettled || (current !== undefined && isRunning(current))) return '';
  return current?.status.error || current?.holdReason || (ended?.status.error ?? '');
}
