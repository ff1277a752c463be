/**
 * Why a task is blocked from starting. A `holdReason` is one of these stable codes followed by a sentence.
 * - crash-loop: its predecessors exited repeatedly, so it waits longer than the restart delay.
 * - dependency: a service that its service depends on does not meet the required condition yet.
 * - max-attempts: set on an ended task whose restart policy allows no further attempt.
 * - volume: set only on an update, whose new task could not run on the node that has the volume.
 */
export type HoldCode = 'crash-loop' | 'dependency' | 'max-attempts' | 'volume';

export function holdReason(code: HoldCode, sentence: string): string {
  return `${code}: ${sentence}`;
}

export function hasHoldCode(code: HoldCode, reason: string | undefined): boolean {
  return reason?.startsWith(`${code}: `) === true;
}
