import type { JobRun, Service, Task } from '@skep/contracts';
import { isTerminal, resolveReplicatedJob } from '@skep/objects';
import { slotKey, type SlotProgress, type ServiceProgress, type ServiceSnapshot, desiredNodes } from './convergence.ts';

/**
 * The run that a command has to wait for: the one it has started itself, or that of the spec it has given. Undefined
 * when there is none yet.
 */
export function awaitedRun(
  service: Service,
  wanted: { readonly specVersion: number; readonly iteration?: number },
): JobRun | undefined {
  const runs = service.jobStatus?.runs ?? [];
  if (wanted.iteration !== undefined) return runs.find((run) => run.iteration === wanted.iteration);
  return runs.findLast((run) => run.specVersion >= wanted.specVersion);
}

/** The progress of a job run. */
export function measureJobProgress(snapshot: ServiceSnapshot, run: JobRun | undefined): ServiceProgress {
  const tasks = run === undefined ? [] : snapshot.tasks.filter((task) => task.jobIteration === run.iteration);
  const job = resolveReplicatedJob(snapshot.service.spec.mode);
  const wanted =
    job === undefined
      ? desiredNodes({ ...snapshot, tasks })
      : Array.from({ length: job.totalCompletions }, (_, index) => {
          return { key: String(index + 1), label: `${index + 1}/${job.totalCompletions}` };
        });
  const slots = wanted.map((slot) => ({
    ...slot,
    ...standingOf(tasks.filter((task) => slotKey(task) === slot.key)),
  }));
  const isOver = run !== undefined && run.state !== 'running';
  const settledCount = isOver ? run.completedTasks : slots.filter((slot) => slot.isSettled).length;
  const desiredCount = isOver ? run.desiredTasks : slots.length;
  const isConverged = run?.state === 'succeeded';
  // What a run that goes on says of itself is what it waits for.
  const remark = isOver ? '' : (run?.message ?? '');
  return { kind: 'job', slots, settledCount, desiredCount, surplusCount: 0, isConverged, remark };
}

function standingOf(tasks: readonly Task[]): Omit<SlotProgress, 'key' | 'label'> {
  const completed = tasks.find((task) => task.status.state === 'complete');
  if (completed !== undefined) return { state: 'complete', error: '', isSettled: true };
  const youngest = tasks.toSorted((a, b) => b.meta.createdAtMs - a.meta.createdAtMs);
  const live = youngest.find((task) => !isTerminal(task.status.state) && !isTerminal(task.desiredState));
  const ended = youngest.find((task) => isTerminal(task.status.state));
  if (live === undefined) {
    return { state: ended?.status.state ?? 'new', error: ended?.status.error ?? '', isSettled: false };
  }
  const isRunning = live.status.state === 'running';
  return { state: live.status.state, error: isRunning ? '' : live.status.error, isSettled: false };
}
