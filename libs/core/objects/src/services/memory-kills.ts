import type { MemoryKills, Task } from '@skep/contracts';

/** So many kills for lack of memory are no accident. A task keeps the times of that many. */
export const MEMORY_KILLS_REPEATED = 3;

/** What the leader stores when a worker reports a task's count. The count never falls. */
export function withKillTimes(stored: MemoryKills | undefined, count: number, nowMs: number): MemoryKills | undefined {
  const added = Math.min(count - (stored?.count ?? 0), MEMORY_KILLS_REPEATED);
  if (added <= 0) return stored;
  const timesMs = [...(stored?.timesMs ?? []), ...Array.from({ length: added }, () => nowMs)];
  return { count, timesMs: timesMs.slice(-MEMORY_KILLS_REPEATED) };
}

/** The kills in these tasks, and the remedy. */
export function describeMemoryKills(tasks: readonly Task[]): string {
  const count = tasks.reduce((sum, { status }) => sum + (status.memoryKills?.count ?? 0), 0);
  const remedy = tasks.some(({ spec }) => (spec.resources?.limits?.memoryBytes ?? 0) > 0)
    ? 'Raise the memory limit (mem_limit, --limit-memory), or make the program use less.'
    : 'Free memory on the node, or reserve what the service needs (mem_reservation, --reserve-memory).';
  return `The kernel has killed ${count === 1 ? 'a process' : `${count} processes`} for lack of memory. ${remedy}`;
}
