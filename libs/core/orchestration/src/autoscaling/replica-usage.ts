import type { Service, Task } from '@skep/contracts';
import { compareTaskStates, isTerminal } from '@skep/objects';

/** What one task's container uses, as its worker measured it. */
export interface UsageSample {
  /** The average since the previous sample, in billionths of a core. */
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  /** When the leader received the sample, by its clock. */
  readonly receivedAtMs: number;
}

/** A service's replicas, one task per slot, grouped by whether they have a recent sample. */
export interface ReplicaGroups {
  readonly measured: readonly { readonly task: Task; readonly usage: UsageSample }[];
  /** Not running yet, or started too recently to have a sample. */
  readonly unready: readonly Task[];
  /** Should have a recent sample, but have none. */
  readonly missing: readonly Task[];
}

/** After this many periods without a sample, it counts as missing. This allows for one late and one lost sample. */
const FRESH_PERIODS = 3;

/** Groups a service's replicas by whether they have a recent sample. Ended and stopping tasks are ignored. */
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

/** Chooses one task per slot. While a task is being replaced, the running one is preferred. */
function onePerSlot(tasks: readonly Task[]): readonly Task[] {
  const slots = new Map<number, Task>();
  for (const task of tasks) {
    if (compareTaskStates(task.desiredState, 'running') > 0 || isTerminal(task.status.state)) continue;
    if (task.stranded === true) continue;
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
