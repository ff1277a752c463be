import type { Task } from '@skep/contracts';
import type { CommitEvent, StoreView } from '@skep/store';
import type { Findings } from '@skep/testing/simulation';
import { isMeantToRun } from './placement-rules.ts';
import { slotOf } from './plane-checker.ts';

/**
 * For runs in which nodes only stall, and no user changes anything: no serving task is told to stop unless another task
 * of its slot serves, or for a job, has completed or is the one that it stood in for.
 */
export class StallChecker {
  private readonly findings: Findings;
  private readonly view: () => StoreView;
  private readonly mark: (what: string, detail: string) => void;

  constructor(findings: Findings, view: () => StoreView, mark: (what: string, detail: string) => void) {
    this.findings = findings;
    this.view = view;
    this.mark = mark;
  }

  committed({ events }: CommitEvent): void {
    for (const event of events) {
      if (event.kind === 'node' && event.object.status.evictionDelayMs !== undefined) {
        this.mark('eviction-delayed', event.object.id);
      }
      if (event.kind !== 'task' || event.action !== 'updated') continue;
      const { previous, object: task } = event;
      if (previous.stranded === true && task.stranded !== true) {
        this.mark(serves(task) ? 'stranded-kept' : 'stranded-given-up', task.id);
      }
      if (!serves(previous) || isMeantToRun(task) || this.hasOtherCause(task) || this.isRelieved(task)) continue;
      this.findings.report('stalls', `task ${task.id} is stopped, but nothing serves in its place`);
    }
  }

  /** What stops tasks without any fault: fencing, preemption, rebalancing, the autoscaler and a run's end. */
  private hasOtherCause({ spec, stopReason, relocation, serviceId, desiredState, jobIteration }: Task): boolean {
    const service = this.view().get('service', serviceId);
    if (spec.fenceAfterMs !== undefined || stopReason !== undefined || relocation !== undefined) return true;
    if (desiredState === 'remove' && service?.spec.autoscale !== undefined) return true;
    const run = service?.jobStatus?.runs.find(({ iteration }) => iteration === jobIteration);
    // A global job does not wait for a node that is down.
    const endsEarly = service?.spec.schedule !== undefined || service?.spec.mode.kind === 'global-job';
    return endsEarly && run?.state !== 'running';
  }

  private isRelieved(task: Task): boolean {
    return this.view()
      .tasksOfService(task.serviceId)
      .filter((other) => other.id !== task.id && slotOf(other) === slotOf(task))
      .some((other) => {
        if (task.jobIteration === undefined) return serves(other);
        return (
          other.status.state === 'complete' || (task.standsInFor !== undefined && other.desiredState === 'running')
        );
      });
  }
}

function serves({ status, desiredState }: Task): boolean {
  return status.state === 'running' && desiredState === 'running';
}
