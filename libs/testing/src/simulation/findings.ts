/** What checkers look after; the name in reports. */
export type CheckerName =
  | 'election-safety'
  | 'single-vote'
  | 'durability'
  | 'log-matching'
  | 'leader-completeness'
  | 'state-machine-safety'
  | 'monotonic-progress'
  | 'watch-completeness'
  | 'linearizability'
  | 'liveness'
  | 'membership'
  | 'cluster-state'
  | 'containers'
  | 'volumes'
  | 'volume-operations'
  | 'stack-backups'
  | 'stack-restores'
  | 'releases'
  | 'outages'
  | 'stalls'
  | 'task-reports'
  | 'dependencies'
  | 'schedules'
  | 'product-assertion'
  | 'unexpected-stop'
  | 'harness';

export interface Finding {
  readonly checker: CheckerName;
  readonly text: string;
}

/**
 * What went wrong in a run. Checkers note it here and do not throw: they are called from within the simulated code,
 * which must not get to handle their errors.
 */
export class Findings {
  private readonly all: Finding[] = [];

  get first(): Finding | undefined {
    return this.all[0];
  }

  report(checker: CheckerName, text: string): void {
    this.all.push({ checker, text });
  }

  /** Notes a finding unless `holds`. `text` is only made when needed. */
  expect(holds: boolean, checker: CheckerName, text: () => string): boolean {
    if (!holds) this.report(checker, text());
    return holds;
  }
}
