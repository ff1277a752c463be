import type { JobSchedule, JobStatus, Service } from '@skep/contracts';
import { aService } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { repairJobSchedule } from '../time-repair/schedule-times.ts';
import { LATENESS_MS, nextRunAtMs, stepSchedule } from './due-run.ts';
import { activeRuns, endRun, pruneRuns, RUNS_AT_ONCE_MAX } from './job-status.ts';

const MINUTE_MS = 60_000;
const NOON = Date.parse('2026-05-01T12:00:00Z');

function aJob(schedule: Partial<JobSchedule> = {}, jobStatus?: JobStatus, createdAtMs = NOON): Service {
  return aService({
    meta: { createdAtMs },
    spec: {
      mode: { kind: 'replicated-job', totalCompletions: 1, maxConcurrent: 1 },
      schedule: { cron: '* * * * *', timeZone: 'UTC', suspend: false, ...schedule },
    },
    jobStatus,
  });
}

/** Runs a job's schedule at given times, and records the scheduled times of the runs that start. */
class ScheduledJob {
  service: Service;
  readonly started: number[] = [];

  constructor(service: Service) {
    this.service = service;
  }

  evaluate(nowMs: number): number | undefined {
    const { schedule } = this.service.spec;
    if (schedule === undefined) throw new Error('the job has a schedule');
    const before = this.service.jobStatus?.iteration ?? 0;
    const { status, nextAtMs } = stepSchedule(this.service, schedule, nowMs);
    this.service = { ...this.service, jobStatus: pruneRuns(status, this.service) };
    const run = status.runs.at(-1);
    if (status.iteration > before && run?.scheduledAtMs !== undefined) this.started.push(run.scheduledAtMs);
    return nextAtMs;
  }

  endAll(nowMs: number): void {
    const end = { state: 'succeeded', message: '', completedTasks: 1, desiredTasks: 1 } as const;
    let status = this.service.jobStatus;
    if (status === undefined) return;
    for (const run of activeRuns(status)) status = endRun(status, run.iteration, end, nowMs);
    this.service = { ...this.service, jobStatus: status };
  }

  change(schedule: Partial<JobSchedule>): void {
    const { spec } = this.service;
    if (spec.schedule === undefined) throw new Error('the job has a schedule');
    this.service = { ...this.service, spec: { ...spec, schedule: { ...spec.schedule, ...schedule } } };
  }

  get states(): string[] {
    return (this.service.jobStatus?.runs ?? []).map((run) => `${run.iteration} ${run.state}`);
  }
}

describe('scheduled runs', () => {
  it('start at their scheduled times, and not before', () => {
    const job = new ScheduledJob(aJob());
    expect(job.evaluate(NOON + 10)).toBe(NOON + MINUTE_MS);
    expect(job.started).toEqual([]);
    expect(job.evaluate(NOON + MINUTE_MS)).toBe(NOON + 2 * MINUTE_MS);
    expect(job.evaluate(NOON + MINUTE_MS + 5)).toBe(NOON + 2 * MINUTE_MS);
    expect(job.started).toEqual([NOON + MINUTE_MS]);
  });

  it('include a time just after the job was created, even if the leader evaluates it late', () => {
    const job = new ScheduledJob(aJob({}, undefined, NOON - 1));
    job.evaluate(NOON + 3_000);
    expect(job.started).toEqual([NOON]);
  });

  it('catch up only on the latest missed time', () => {
    const job = new ScheduledJob(aJob());
    job.evaluate(NOON);
    job.evaluate(NOON + 30 * MINUTE_MS + 7);
    job.endAll(NOON + 30 * MINUTE_MS + 9);
    expect(job.evaluate(NOON + 30 * MINUTE_MS + 11)).toBe(NOON + 31 * MINUTE_MS);
    expect(job.started).toEqual([NOON + 30 * MINUTE_MS]);
  });

  it('are skipped when even the latest time is older than the missed run window', () => {
    const job = new ScheduledJob(aJob({ cron: '0 12 * * *', missedRunWindowMs: 10 * MINUTE_MS }));
    job.evaluate(NOON);
    const day = NOON + 24 * 60 * MINUTE_MS;
    job.evaluate(day + 11 * MINUTE_MS);
    expect(job.started).toEqual([]);
    expect(job.service.jobStatus?.schedule).toMatchObject({ settledUntilMs: day, skippedAtMs: day });
  });

  it('tolerate the delay of a leader change, even with a window of 0', () => {
    const job = new ScheduledJob(aJob({ missedRunWindowMs: 0 }));
    job.evaluate(NOON);
    job.evaluate(NOON + MINUTE_MS + LATENESS_MS);
    expect(job.started).toEqual([NOON + MINUTE_MS]);
  });

  it('are not repeated by a leader whose clock is behind', () => {
    const job = new ScheduledJob(aJob());
    job.evaluate(NOON);
    job.evaluate(NOON + MINUTE_MS + 1);
    job.endAll(NOON + MINUTE_MS + 2);
    expect(job.evaluate(NOON + MINUTE_MS - 2_000)).toBe(NOON + 2 * MINUTE_MS);
    job.evaluate(NOON + MINUTE_MS + 1);
    expect(job.started).toEqual([NOON + MINUTE_MS]);
  });

  it('resume only after the clock passes the latest time already evaluated', () => {
    const job = new ScheduledJob(aJob());
    job.evaluate(NOON);
    job.evaluate(NOON + 60 * MINUTE_MS);
    job.endAll(NOON + 60 * MINUTE_MS);
    for (let minute = 1; minute <= 61; minute += 1) job.evaluate(NOON + minute * MINUTE_MS);
    expect(job.started).toEqual([NOON + 60 * MINUTE_MS, NOON + 61 * MINUTE_MS]);
  });

  it('do not start while the schedule is suspended, and do not catch up afterwards', () => {
    const job = new ScheduledJob(aJob());
    job.evaluate(NOON);
    job.change({ suspend: true });
    expect(job.evaluate(NOON + 1_000)).toBeUndefined();
    job.evaluate(NOON + 5 * MINUTE_MS);
    expect(nextRunAtMs(job.service, NOON + 5 * MINUTE_MS)).toBeUndefined();
    job.change({ suspend: false });
    job.evaluate(NOON + 5 * MINUTE_MS + 1_000);
    expect(job.started).toEqual([]);
    expect(nextRunAtMs(job.service, NOON + 5 * MINUTE_MS + 1_000)).toBe(NOON + 6 * MINUTE_MS);
  });

  it('do not catch up on times before a change of the schedule', () => {
    const job = new ScheduledJob(aJob({ cron: '0 0 1 1 *' }));
    job.evaluate(NOON);
    job.change({ cron: '* * * * *' });
    job.evaluate(NOON + 90_000);
    expect(job.started).toEqual([]);
    job.evaluate(NOON + 2 * MINUTE_MS);
    expect(job.started).toEqual([NOON + 2 * MINUTE_MS]);
  });

  it.each([
    ['forbid', ['1 running'], [1]],
    ['allow', ['1 running', '2 running', '3 running'], [1, 2, 3]],
    ['replace', ['2 replaced', '3 running'], [1, 2, 3]],
  ] as const)('follow the concurrency policy %s when a run is active', (concurrency, states, minutes) => {
    const job = new ScheduledJob(aJob({ concurrency }));
    job.evaluate(NOON);
    for (const minute of [1, 2, 3]) job.evaluate(NOON + minute * MINUTE_MS);
    expect(job.states).toEqual(states);
    expect(job.started).toEqual(minutes.map((minute) => NOON + minute * MINUTE_MS));
  });

  it("do not start while the leader does not know the schedule's time zone", () => {
    const job = new ScheduledJob(aJob({ timeZone: 'Mars/Base' }));
    expect(job.evaluate(NOON + MINUTE_MS)).toBeUndefined();
    expect(job.started).toEqual([]);
    expect(job.service.jobStatus?.schedule?.skipReason).toContain('time zone');
    expect(nextRunAtMs(job.service, NOON)).toBeUndefined();
  });

  it('record a skipped time, and the active run that caused it', () => {
    const job = new ScheduledJob(aJob({ concurrency: 'forbid' }));
    for (const minute of [0, 1, 2]) job.evaluate(NOON + minute * MINUTE_MS);
    expect(job.service.jobStatus?.schedule).toMatchObject({
      skippedAtMs: NOON + 2 * MINUTE_MS,
      skipReason: 'run 1 is in progress',
    });
  });

  it('never exceed the limit of concurrent runs', () => {
    const job = new ScheduledJob(aJob({ concurrency: 'allow' }));
    for (let minute = 0; minute < 2 * RUNS_AT_ONCE_MAX; minute += 1) job.evaluate(NOON + minute * MINUTE_MS);
    expect(job.states).toHaveLength(RUNS_AT_ONCE_MAX);
  });

  it('start at most once per scheduled time and in order, despite clock jumps and lost proposals', () => {
    const anEvaluation = fc.record({
      // Leaders' clocks differ and jump, and evaluations may be far apart.
      stepMs: fc.oneof(
        fc.integer({ min: 0, max: 20_000 }),
        fc.integer({ min: -300_000, max: 300_000 }),
        fc.integer({ min: -7_200_000, max: 7_200_000 }),
      ),
      ends: fc.boolean(),
      isLost: fc.boolean(),
    });
    const concurrency = fc.constantFrom('allow' as const, 'forbid' as const, 'replace' as const);
    fc.assert(
      fc.property(concurrency, fc.array(anEvaluation, { maxLength: 80 }), (policy, evaluations) => {
        const job = new ScheduledJob(aJob({ cron: '*/3 * * * *', concurrency: policy }));
        let nowMs = NOON;
        for (const { stepMs, ends, isLost } of evaluations) {
          nowMs += stepMs;
          const before = job.service;
          const started = job.started.length;
          job.evaluate(nowMs);
          if (isLost) {
            // The proposal was lost, so it has no effect, and the next leader starts from the store.
            job.service = before;
            job.started.length = started;
          } else if (ends) job.endAll(nowMs);
        }
        const times = job.started;
        expect(times).toEqual([...new Set(times)].toSorted((a, b) => a - b));
        for (const time of times) expect(time % (3 * MINUTE_MS)).toBe(0);
        // Liveness: once a leader has a steady clock, the next scheduled time gets its run.
        job.endAll(nowMs);
        job.evaluate(nowMs);
        job.endAll(nowMs);
        const next = nextRunAtMs(job.service, nowMs);
        if (next === undefined) throw new Error('there is always another time');
        job.evaluate(next + 3);
        expect(job.started.at(-1)).toBe(next);
      }),
      { numRuns: 300 },
    );
  });
});

describe('a schedule that is ahead of the clock', () => {
  const HOUR_MS = 60 * MINUTE_MS;

  /** Repairs and evaluates the schedule at these times. Returns the times that ran, in minutes after noon. */
  function runsAt(cron: string, ...times: number[]): number[] {
    const job = new ScheduledJob(aJob({ cron }));
    job.evaluate(NOON);
    for (const nowMs of times.map((ms) => NOON + ms)) {
      job.service = { ...job.service, jobStatus: repairJobSchedule(job.service.jobStatus, nowMs) };
      job.evaluate(nowMs);
      job.endAll(nowMs);
    }
    return job.started.map((atMs) => (atMs - NOON) / MINUTE_MS);
  }

  it('continues from the present after the clock was hours ahead', () => {
    expect(runsAt('* * * * *', 8 * HOUR_MS, 30_000, MINUTE_MS, 2 * MINUTE_MS)).toEqual([480, 1, 2]);
  });

  it('runs a time that the wrong clock skipped as too late', () => {
    expect(runsAt('2 12 * * *', 8 * HOUR_MS, MINUTE_MS, 2 * MINUTE_MS)).toEqual([2]);
  });

  it('runs a time that the wrong clock ran hours early again when it comes', () => {
    expect(runsAt('0 20 * * *', 8 * HOUR_MS, MINUTE_MS, 8 * HOUR_MS + 1_000)).toEqual([480, 480]);
  });

  it('repeats no time after a small step back', () => {
    expect(runsAt('* * * * *', ...[3, 4, 2, 3, 4, 5].map((minute) => minute * MINUTE_MS))).toEqual([3, 4, 5]);
  });

  it('repeats no time when the clock was hours behind and returns', () => {
    expect(runsAt('5 12 * * *', 5 * MINUTE_MS, -8 * HOUR_MS, 7 * MINUTE_MS)).toEqual([5]);
  });
});
