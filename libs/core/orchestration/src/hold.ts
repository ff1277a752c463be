import type { Task } from '@skep/contracts';

/**
 * Why a task is blocked from starting. A `holdReason` is one of these stable codes followed by a sentence.
 * - answers: set only on an update, which does not end while its new tasks' 5xx answers may yet fail it.
 * - crash-loop: its predecessors exited repeatedly, so it waits longer than the restart delay.
 * - dependency: a service that its service depends on does not meet the required condition yet.
 * - max-attempts: set on an ended task whose restart policy allows no further attempt.
 * - outcome-unknown: set on a task that was failed because its work may still be running on a lost node.
 * - volume: set only on an update, whose new task could not run on the node that has the volume.
 */
export type HoldCode = 'answers' | 'crash-loop' | 'dependency' | 'max-attempts' | 'outcome-unknown' | 'volume';

export function holdReason(code: HoldCode, sentence: string): string {
  return `${code}: ${sentence}`;
}

export function hasHoldCode(code: HoldCode, reason: string | undefined): boolean {
  return reason?.startsWith(`${code}: `) === true;
}

/** Whether the task was failed because its node, or its predecessor's, never reported how it ended. */
export function hasUnknownOutcome(task: Task | undefined): boolean {
  return hasHoldCode('outcome-unknown', task?.holdReason);
}
