import type { JobRun, Service } from '@skep/contracts';
import type { CommitEvent, StoreView } from '@skep/store';
import type { Findings } from '@skep/testing/simulation';

/** A leader that has led for so long has begun every run that was due before. */
const LATENESS_MS = 5_000;
const DEFAULT_WINDOW_MS = 3_600_000;

/**
 * Holds jobs to their schedules, by arithmetic of its own: runs have patterns of "every so many seconds" only. Every
 * scheduled time is settled once: by a run, or with a reason to leave it out that holds.
 */
export class ScheduleChecker {
  private readonly findings: Findings;
  private readonly view: () => StoreView;
  private readonly wallTimeMs: () => number;
  private readonly mark: (what: string, detail: string) => void;
  /** Service -> times for which a run was started. */
  private readonly started = new Map<string, Set<number>>();
  private ledSinceMs = Number.POSITIVE_INFINITY;

  constructor(parts: {
    readonly findings: Findings;
    readonly view: () => StoreView;
    readonly wallTimeMs: () => number;
    readonly mark: (what: string, detail: string) => void;
  }) {
    this.findings = parts.findings;
    this.view = parts.view;
    this.wallTimeMs = parts.wallTimeMs;
    this.mark = parts.mark;
  }

  /** Undefined: there is no leader now. */
  leaderChanged(name: string | undefined): void {
    this.ledSinceMs = name === undefined ? Number.POSITIVE_INFINITY : this.wallTimeMs();
  }

  committed({ events }: CommitEvent): void {
    for (const event of events) {
      if (event.kind === 'service' && event.action === 'updated') this.checkStep(event.previous, event.object);
    }
  }

  /** To be called now and then. */
  look(): void {
    const nowMs = this.wallTimeMs();
    if (nowMs - this.ledSinceMs < LATENESS_MS) return;
    for (const service of this.view().list('service')) {
      const periodMs = periodOf(service);
      const settledMs = service.jobStatus?.schedule?.settledUntilMs;
      if (periodMs === undefined || settledMs === undefined) continue;
      const dueMs = Math.floor((nowMs - LATENESS_MS) / periodMs) * periodMs;
      if (settledMs < dueMs)
        this.report(service, `has not been looked at for its time ${dueMs}, ${nowMs - dueMs} ms ago`);
    }
  }

  private checkStep(before: Service, after: Service): void {
    const periodMs = periodOf(after);
    const known = before.jobStatus?.schedule;
    const schedule = after.jobStatus?.schedule;
    if (periodMs === undefined || known === undefined || schedule === undefined) return;
    const newRuns = (after.jobStatus?.runs ?? []).filter((run) => run.iteration > (before.jobStatus?.iteration ?? 0));
    for (const run of newRuns) this.checkRun(after, run, periodMs);
    const atMs = schedule.settledUntilMs;
    if (atMs === known.settledUntilMs) return;
    if (atMs < known.settledUntilMs) this.report(after, `went back to ${atMs}`);
    if (newRuns.some((run) => run.scheduledAtMs === atMs)) return;
    const isUnderWay = before.jobStatus?.runs.some((run) => run.state === 'running') === true;
    const isTooLate = this.wallTimeMs() - atMs > (after.spec.schedule?.missedRunWindowMs ?? DEFAULT_WINDOW_MS);
    if (schedule.skippedAtMs === atMs && (isUnderWay || isTooLate)) this.mark('run-left-out', after.id);
    else this.report(after, `has no run for its time ${atMs}, and no reason`);
  }

  private checkRun(service: Service, { scheduledAtMs }: JobRun, periodMs: number): void {
    if (scheduledAtMs === undefined) return this.report(service, 'has a run that its schedule did not begin');
    const times = this.started.get(service.id) ?? new Set<number>();
    this.started.set(service.id, times);
    if (times.has(scheduledAtMs)) this.report(service, `runs twice for ${scheduledAtMs}`);
    if (scheduledAtMs % periodMs !== 0) this.report(service, `runs for ${scheduledAtMs}, which is none of its times`);
    times.add(scheduledAtMs);
    this.mark('run-scheduled', service.id);
  }

  private report({ id }: Service, text: string): void {
    this.findings.report('schedules', `scheduled job ${id} ${text}`);
  }
}

/** Of a pattern such as "every 20 seconds": the one kind that runs use. */
function periodOf({ spec }: Service): number | undefined {
  const seconds = /^\*\/(\d+) \* \* \* \* \*$/.exec(spec.schedule?.cron ?? '')?.[1];
  return seconds === undefined ? undefined : Number(seconds) * 1_000;
}
