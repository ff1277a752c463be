/**
 * Why a task is not to start yet, as it stands in `holdReason`: a stable word for programs, then a sentence for people.
 * - crash-loop: its predecessors ended one after the other; it waits longer than the restart delay.
 * - dependency: a service that its service needs is not as far as it must be.
 * - max-attempts: of an ended task; its restart policy allows no further attempt.
 * - volume: of an update alone; its new task could not run where the volume is.
 */
export type HoldCode = 'crash-loop' | 'dependency' | 'max-attempts' | 'volume';

export function holdReason(code: HoldCode, sentence: string): string {
  return `${code}: ${sentence}`;
}

export function hasHoldCode(code: HoldCode, reason: string | undefined): boolean {
  return reason?.startsWith(`${code}: `) === true;
}
