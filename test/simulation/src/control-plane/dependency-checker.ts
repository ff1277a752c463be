import type { DependencyCondition, Service, Task } from '@skep/contracts';
import { compareTaskStates, isTerminal } from '@skep/objects';
import type { CommitEvent, StoreView } from '@skep/store';
import type { Findings } from '@skep/testing/simulation';

/**
 * Checks that no task is allowed to start before its service's dependencies have been met. Any time in the past counts:
 * a service whose dependency was met once, and is not now, may restart its tasks.
 */
export class DependencyChecker {
  private readonly findings: Findings;
  private readonly view: () => StoreView;
  private readonly mark: (what: string, detail: string) => void;
  /** By condition, the names of the services that have met it at some time. */
  private readonly met: Readonly<Record<DependencyCondition, Set<string>>> = {
    started: new Set(),
    healthy: new Set(),
    completed: new Set(),
  };

  constructor(findings: Findings, view: () => StoreView, mark: (what: string, detail: string) => void) {
    this.findings = findings;
    this.view = view;
    this.mark = mark;
  }

  committed({ events }: CommitEvent): void {
    for (const event of events) {
      if (event.kind !== 'task' || event.action === 'removed') continue;
      const before = event.action === 'updated' ? event.previous : undefined;
      if (mayRun(event.object) && !(before !== undefined && mayRun(before))) this.checkStart(event.object);
      if (event.object.holdReason?.startsWith('dependency: ') === true)
        this.mark('held-for-dependency', event.object.id);
    }
    for (const event of events) {
      if (event.action === 'removed') continue;
      if (event.kind === 'task') this.noteTask(event.object);
      if (event.kind === 'service') this.noteRuns(event.object);
    }
  }

  private checkStart({ id, serviceId }: Task): void {
    const service = this.view().get('service', serviceId);
    for (const { service: name, condition = 'started' } of service?.spec.dependsOn?.services ?? []) {
      if (this.met[condition].has(name)) continue;
      this.findings.report('dependencies', `task ${id} may start before service ${name} has ever been ${condition}`);
    }
  }

  private noteTask({ serviceName, status, jobIteration }: Task): void {
    if (compareTaskStates(status.state, 'starting') >= 0 && !isTerminal(status.state))
      this.met.started.add(serviceName);
    if (status.state === 'complete') this.met.started.add(serviceName);
    if (status.state === 'complete' && jobIteration === undefined) this.met.completed.add(serviceName);
    if (status.state === 'running') this.met.healthy.add(serviceName);
  }

  private noteRuns({ spec, jobStatus, skippedSpecVersion }: Service): void {
    // A rollback counts a migration as completed.
    if (skippedSpecVersion === undefined && jobStatus?.runs.some((run) => run.state === 'succeeded') !== true) return;
    for (const names of Object.values(this.met)) names.add(spec.annotations.name);
  }
}

function mayRun({ desiredState }: Task): boolean {
  return desiredState === 'running' || desiredState === 'complete';
}
