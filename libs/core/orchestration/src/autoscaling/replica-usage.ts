import type { Service, Task } from '@skep/contracts';
import { compareTaskStates, isTerminal } from '@skep/objects';

/** What one task's container uses, as its worker measured it. */
export interface UsageSample {
  /** Billionths of a core, on average since the measure before. */
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  /** When the leader received the sample, by its clock. */
  readonly receivedAtMs: number;
}

/** The tasks that stand for a service's replicas, one for each slot. */
export interface ReplicaGroups {
  readonly measured: readonly { readonly task: Task; readonly usage: UsageSample }[];
  /** Not running yet, or for so short a time that nothing can have been heard of it. */
  readonly unready: readonly Task[];
  /** Should have been measured, and were not. */
  readonly missing: readonly Task[];
}

/** Periods without a measure until it counts as missing: one may be late, and one lost. */
const FRESH_PERIODS = 3;

/** Which replicas of a service have been measured lately. Ended tasks, and those that are to stop, are not counted. */
export function groupReplicas(
  tasks: readonly Task[],
  usageOf: (taskId: string) => UsageSample | undefined,
  at: { readonly nowMs: number; readonly periodMs: number },
): ReplicaGroups {
  const freshSinceMs = at.nowMs - FRESH_PERIODS * at.periodMs;
  const measured: { task: Task; usage: UsageSample }[] = [];
  const unready: Task[] = [];
  const missing: Task[] = [];
  for (const task of onePerSlot(tasks)) {
    const usage = usageOf(task.id);
    if (task.status.state !== 'running') unready.push(task);
    else if (usage !== undefined && usage.receivedAtMs >= freshSinceMs) measured.push({ task, usage });
    else if (usage === undefined && (task.status.runningSinceMs ?? at.nowMs) > freshSinceMs) unready.push(task);
    else missing.push(task);
  }
  return { measured, unready, missing };
}

/** While a slot changes its task, the one that runs. */
function onePerSlot(tasks: readonly Task[]): readonly Task[] {
  const slots = new Map<number, Task>();
  for (const task of tasks) {
    if (compareTaskStates(task.desiredState, 'running') > 0 || isTerminal(task.status.state)) continue;
    const other = slots.get(task.slot);
    if (other?.status.state !== 'running') slots.set(task.slot, task);
  }
  return [...slots.values()];
}

/** How many replicas the user or the autoscaler has asked for. */
export function replicasOf(service: Service): number {
  const { mode } = service.spec;
  return mode.kind === 'replicated' ? (mode.replicas ?? 1) : 0;
}
