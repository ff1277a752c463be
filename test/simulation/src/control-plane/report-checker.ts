import type { SessionRequest, TaskState } from '@skep/contracts';
import { compareTaskStates } from '@skep/objects';
import type { Findings, SimProcess } from '@skep/testing/simulation';

/**
 * Judges what workers report. Managers drop a state that would take a task back, which hides the worker's mistake from
 * all who look at the store. A new process may know less than the one before it said, until the managers have told it.
 */
export class ReportChecker {
  private readonly findings: Findings;
  private readonly statesSaid = new WeakMap<SimProcess, Map<string, TaskState>>();

  constructor(findings: Findings) {
    this.findings = findings;
  }

  told(process: SimProcess, request: SessionRequest): void {
    if (request.kind !== 'task-statuses') return;
    const states = this.statesSaid.get(process) ?? new Map<string, TaskState>();
    this.statesSaid.set(process, states);
    for (const { taskId, status } of request.updates) {
      const before = states.get(taskId);
      states.set(taskId, status.state);
      if (before === undefined || compareTaskStates(status.state, before) >= 0) continue;
      this.findings.report('task-reports', `${process.name} reports ${taskId} as ${status.state} after ${before}`);
    }
  }
}
