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

/** Goes through looks of the orchestrator at these times; a run ends as soon as it is asked to. */
class Chronicle {
  service: Service;
  readonly started: number[] = [];

  constructor(service: Service) {
    this.service = service;
  }

  look(nowMs: number): number | undefined {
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

describe('the runs that a schedule begins', () => {
  it('come at their times, and not before the first of them', () => {
    const chronicle = new Chronicle(aJob());
    expect(chronicle.look(NOON + 10)).toBe(NOON + MINUTE_MS);
    expect(chronicle.started).toEqual([]);
    expect(chronicle.look(NOON + MINUTE_MS)).toBe(NOON + 2 * MINUTE_MS);
    expect(chronicle.look(NOON + MINUTE_MS + 5)).toBe(NOON + 2 * MINUTE_MS);
    expect(chronicle.started).toEqual([NOON + MINUTE_MS]);
  });

  it('include the first one of a job that was made just before it, though the leader came late', () => {
    const chronicle = new Chronicle(aJob({}, undefined, NOON - 1));
    chronicle.look(NOON + 3_000);
    expect(chronicle.started).toEqual([NOON]);
  });

  it('are made up for once, for the latest time that was missed', () => {
    const chronicle = new Chronicle(aJob());
    chronicle.look(NOON);
    chronicle.look(NOON + 30 * MINUTE_MS + 7);
    chronicle.endAll(NOON + 30 * MINUTE_MS + 9);
    expect(chronicle.look(NOON + 30 * MINUTE_MS + 11)).toBe(NOON + 31 * MINUTE_MS);
    expect(chronicle.started).toEqual([NOON + 30 * MINUTE_MS]);
  });

  it('are passed over when even the latest was missed for longer than the window', () => {
    const chronicle = new Chronicle(aJob({ cron: '0 12 * * *', missedRunWindowMs: 10 * MINUTE_MS }));
    chronicle.look(NOON);
    const day = NOON + 24 * 60 * MINUTE_MS;
    chronicle.look(day + 11 * MINUTE_MS);
    expect(chronicle.started).toEqual([]);
    expect(chronicle.service.jobStatus?.schedule).toMatchObject({ settledUntilMs: day, skippedAtMs: day });
  });

  it('are not missed by the moment that a change of leaders takes, whatever the window', () => {
    const chronicle = new Chronicle(aJob({ missedRunWindowMs: 0 }));
    chronicle.look(NOON);
    chronicle.look(NOON + MINUTE_MS + LATENESS_MS);
    expect(chronicle.started).toEqual([NOON + MINUTE_MS]);
  });

  it('are not begun again by a leader whose clock is behind', () => {
    const chronicle = new Chronicle(aJob());
    chronicle.look(NOON);
    chronicle.look(NOON + MINUTE_MS + 1);
    chronicle.endAll(NOON + MINUTE_MS + 2);
    expect(chronicle.look(NOON + MINUTE_MS - 2_000)).toBe(NOON + 2 * MINUTE_MS);
    chronicle.look(NOON + MINUTE_MS + 1);
    expect(chronicle.started).toEqual([NOON + MINUTE_MS]);
  });

  it('wait until the clock is past what it has once shown', () => {
    const chronicle = new Chronicle(aJob());
    chronicle.look(NOON);
    chronicle.look(NOON + 60 * MINUTE_MS);
    chronicle.endAll(NOON + 60 * MINUTE_MS);
    for (let minute = 1; minute <= 61; minute += 1) chronicle.look(NOON + minute * MINUTE_MS);
    expect(chronicle.started).toEqual([NOON + 60 * MINUTE_MS, NOON + 61 * MINUTE_MS]);
  });

  it('leave out what passes while the schedule is suspended, and are none meanwhile', () => {
    const chronicle = new Chronicle(aJob());
    chronicle.look(NOON);
    chronicle.change({ suspend: true });
    expect(chronicle.look(NOON + 1_000)).toBeUndefined();
    chronicle.look(NOON + 5 * MINUTE_MS);
    expect(nextRunAtMs(chronicle.service, NOON + 5 * MINUTE_MS)).toBeUndefined();
    chronicle.change({ suspend: false });
    chronicle.look(NOON + 5 * MINUTE_MS + 1_000);
    expect(chronicle.started).toEqual([]);
    expect(nextRunAtMs(chronicle.service, NOON + 5 * MINUTE_MS + 1_000)).toBe(NOON + 6 * MINUTE_MS);
  });

  it('count from now on when the schedule is changed', () => {
    const chronicle = new Chronicle(aJob({ cron: '0 0 1 1 *' }));
    chronicle.look(NOON);
    chronicle.change({ cron: '* * * * *' });
    chronicle.look(NOON + 90_000);
    expect(chronicle.started).toEqual([]);
    chronicle.look(NOON + 2 * MINUTE_MS);
    expect(chronicle.started).toEqual([NOON + 2 * MINUTE_MS]);
  });

  it.each([
    ['forbid', ['1 running'], [1]],
    ['allow', ['1 running', '2 running', '3 running'], [1, 2, 3]],
    ['replace', ['2 replaced', '3 running'], [1, 2, 3]],
  ] as const)('meet one under way by %s', (concurrency, states, minutes) => {
    const chronicle = new Chronicle(aJob({ concurrency }));
    chronicle.look(NOON);
    for (const minute of [1, 2, 3]) chronicle.look(NOON + minute * MINUTE_MS);
    expect(chronicle.states).toEqual(states);
    expect(chronicle.started).toEqual(minutes.map((minute) => NOON + minute * MINUTE_MS));
  });

  it('are none while the leader does not know the time zone that another manager knew', () => {
    const chronicle = new Chronicle(aJob({ timeZone: 'Mars/Base' }));
    expect(chronicle.look(NOON + MINUTE_MS)).toBeUndefined();
    expect(chronicle.started).toEqual([]);
    expect(chronicle.service.jobStatus?.schedule?.skipReason).toContain('time zone');
    expect(nextRunAtMs(chronicle.service, NOON)).toBeUndefined();
  });

  it('say which time was passed over, and for which run', () => {
    const chronicle = new Chronicle(aJob({ concurrency: 'forbid' }));
    for (const minute of [0, 1, 2]) chronicle.look(NOON + minute * MINUTE_MS);
    expect(chronicle.service.jobStatus?.schedule).toMatchObject({
      skippedAtMs: NOON + 2 * MINUTE_MS,
      skipReason: 'run 1 is in progress',
    });
  });

  it('are no more at once than the limit', () => {
    const chronicle = new Chronicle(aJob({ concurrency: 'allow' }));
    for (let minute = 0; minute < 2 * RUNS_AT_ONCE_MAX; minute += 1) chronicle.look(NOON + minute * MINUTE_MS);
    expect(chronicle.states).toHaveLength(RUNS_AT_ONCE_MAX);
  });

  it('come at most once for each scheduled time, in order, whatever clocks and leaders do', () => {
    const aLook = fc.record({
      // Leaders' clocks differ, jump, and are looked at seldom.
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
      fc.property(concurrency, fc.array(aLook, { maxLength: 80 }), (policy, looks) => {
        const chronicle = new Chronicle(aJob({ cron: '*/3 * * * *', concurrency: policy }));
        let nowMs = NOON;
        for (const { stepMs, ends, isLost } of looks) {
          nowMs += stepMs;
          const before = chronicle.service;
          const started = chronicle.started.length;
          chronicle.look(nowMs);
          if (isLost) {
            // The proposal did not get through: nothing of it has happened, and the next leader starts from the store.
            chronicle.service = before;
            chronicle.started.length = started;
          } else if (ends) chronicle.endAll(nowMs);
        }
        const times = chronicle.started;
        expect(times).toEqual([...new Set(times)].toSorted((a, b) => a - b));
        for (const time of times) expect(time % (3 * MINUTE_MS)).toBe(0);
        // None is lost: once there is a leader with a steady clock, the next time has its run.
        chronicle.endAll(nowMs);
        chronicle.look(nowMs);
        chronicle.endAll(nowMs);
        const next = nextRunAtMs(chronicle.service, nowMs);
        if (next === undefined) throw new Error('there is always another time');
        chronicle.look(next + 3);
        expect(chronicle.started.at(-1)).toBe(next);
      }),
      { numRuns: 300 },
    );
  });
});

describe('a schedule that is ahead of the clock', () => {
  const HOUR_MS = 60 * MINUTE_MS;

  /** The times that run, in minutes after noon, when the leader repairs the schedule and looks at these times. */
  function runsAt(cron: string, ...times: number[]): number[] {
    const chronicle = new Chronicle(aJob({ cron }));
    chronicle.look(NOON);
    for (const nowMs of times.map((ms) => NOON + ms)) {
      chronicle.service = { ...chronicle.service, jobStatus: repairJobSchedule(chronicle.service.jobStatus, nowMs) };
      chronicle.look(nowMs);
      chronicle.endAll(nowMs);
    }
    return chronicle.started.map((atMs) => (atMs - NOON) / MINUTE_MS);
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
