// Releases under traffic end the same way, whenever and however far the leader's clock steps.
import { atOnce } from '@skep/base';
import { computeTimeRepairs } from '@skep/orchestration';
import { describe, expect, it, onTestFinished } from 'vitest';
import { aCall, operatorApiOf } from '../../../testing/control-fixture.ts';
import { behind, DATA, front, ROLLBACK, Site, updating } from '../../../testing/site-world.ts';
import { TimestampClock } from '../../state/reconcile/timestamp-clock.ts';
import { protectedMigrations } from './protected-migrations.ts';
import { RevisionHistory } from './revision-history.ts';

const HOUR = 3_600;

/** A site whose leader has the real clocks, and repairs future times every ten seconds. */
class SteppingSite extends Site {
  error = { fromMs: 0, toMs: 0, stepMs: 0 };

  constructor() {
    super();
    const { clock } = this.fixture;
    // A step back must not lead to a negative time.
    clock.nowMs += 2_000 * HOUR;
    const isWrong = () => clock.nowMs >= this.error.fromMs && clock.nowMs < this.error.toMs;
    const wallTimeMs = () => clock.nowMs + (isWrong() ? this.error.stepMs : 0);
    this.clock = new TimestampClock({ clock: { monotonicMs: () => clock.nowMs, wallTimeMs }, logger: this.logger });
    clock.wallTimeMs = () => this.clock.wallTimeMs();
    this.controllerClock = this.clock.steady;
    const stop = new AbortController();
    const running = this.timeline.run(stop.signal);
    onTestFinished(() => (stop.abort(), running));
  }

  /** In seconds. A negative `at` lets that much time pass after the step. */
  async step({ by, at, lasts = Infinity }) {
    const fromMs = this.fixture.clock.nowMs + Math.max(0, at) * 1_000;
    this.error = { fromMs, toMs: fromMs + lasts * 1_000, stepMs: by * 1_000 };
    await this.pass(-at);
  }

  async run(forMs) {
    await super.run(forMs);
    const nowMs = this.clock.steady.undisputedTimeMs();
    if (nowMs === undefined || this.sequence % 10 !== 0) return;
    for (const change of atOnce(computeTimeRepairs(this.store.view, nowMs))) await this.store.propose(change);
  }
}

const STEPS = [
  // Followed at once.
  { by: -4, at: 0.02 },
  { by: 4, at: 2 },
  // Followed after a minute: just before the update, during it, or after it.
  { by: -HOUR, at: -62 },
  { by: -59, at: -56 },
  { by: -HOUR, at: -59 },
  { by: HOUR, at: -58 },
  { by: HOUR, at: 0 },
  // Corrected during the update.
  { by: HOUR, at: -1, lasts: 3 },
];
const SLOW = updating({ failure_action: 'rollback', delay: '3s' }, 3);

describe.each([
  ['a routed service', (tag) => ({ front: front(tag, ROLLBACK) })],
  ['a backend', (tag) => behind(tag, ROLLBACK)],
  [
    'replicas with a database',
    (tag) => ({ db: { image: 'db:1', ...DATA }, ...behind(tag, { depends_on: ['db'], ...SLOW }) }),
  ],
])('a release of %s', (_, file) => {
  it.each(STEPS)('is rolled back for its errors after a step by $by s at $at s', async (step) => {
    const site = await SteppingSite.serving(file(1));
    const { images } = site;
    await site.step(step);
    await site.release(file(500));
    expect(site.images).toBe(images);
    expect(site.revisions[0]).toMatchObject({ state: 'failed', error: expect.stringContaining('5xx') });
  });

  it.each(STEPS)('succeeds without errors after a step by $by s at $at s', async (step) => {
    const site = await SteppingSite.serving(file(1));
    await site.step(step);
    await site.release(file(2));
    expect(site.history).toEqual(['deploy succeeded', 'deploy succeeded']);
  });
});

it.each([HOUR, -HOUR])('monitors an update for its whole period across a step by %d s', async (by) => {
  const site = await SteppingSite.serving(behind(1));
  await site.step({ by, at: 5 });
  await site.release(behind(2, updating({ monitor: '2m' })), { seconds: 119 });
  expect(site.stateOf('web')).toBe('updating');
  await site.pass(3);
  expect(site.stateOf('web')).toBe('completed');
});

it.each([HOUR, -HOUR])('checks that a new service is stable for its whole period across a step by %d s', async (by) => {
  const site = await SteppingSite.serving(behind(1));
  await site.step({ by, at: 5 });
  await site.release({ ...behind(1), added: { image: 'added:1', ...updating({ monitor: '2m' }) } }, { seconds: 119 });
  const { id: serviceId, specVersion } = site.service('shop_added');
  const request = { changes: [{ serviceId, specVersion }], timeoutMs: 0, sinceAtMs: 0 };
  const api = operatorApiOf({ ...site.dependencies, clock: site.clock });
  const verdicts = async () => [
    site.revisions[0].state,
    (await api.Control.judgeServices(request, aCall())).states[0].verdict,
  ];
  expect(await verdicts()).toEqual(['converging', 'progressing']);
  await site.pass(5);
  expect(await verdicts()).toEqual(['succeeded', 'succeeded']);
});

it('fails a fix that does not help, with a step back since the site broke', async () => {
  const site = await SteppingSite.serving(behind(1));
  await site.step({ by: -HOUR, at: 5 });
  for (const tag of [500, '500a']) await site.release(behind(tag));
  expect(site.history).toEqual(['deploy succeeded', 'deploy failed', 'deploy failed']);
});

it("keeps the stored times of a database that another update's verdict blames", async () => {
  const site = await SteppingSite.serving(behind(1, DATA));
  await site.step({ by: HOUR, at: -70 });
  const startMs = site.clock.wallTimeMs();
  await site.release(behind(500, DATA, 2));
  const { state, startedAtMs } = site.service('shop_web').updateStatus;
  expect([state, startedAtMs]).toEqual(['paused', startMs]);
});

it('protects a running migration across a step forward', async () => {
  const site = await SteppingSite.serving(behind(1));
  const awaiting = { depends_on: { mig: { condition: 'service_completed_successfully' } } };
  await site.release({ mig: { image: 'mig:1', restart: 'no' }, ...behind(2, awaiting) }, { seconds: 5 });
  await site.step({ by: HOUR, at: -70 });
  const history = new RevisionHistory(site.store.view, 'shop', site.clock.wallTimeMs(), site.timeline);
  expect(protectedMigrations(history)).toEqual([site.service('shop_mig')]);
});

it('names an automatic rollback that follows a step forward', async () => {
  const site = await SteppingSite.serving(behind(1, ROLLBACK));
  await site.step({ by: HOUR, at: -3 });
  for (const tag of [500, 2]) await site.release(behind(tag, ROLLBACK));
  expect(site.revisions[1].origin).toEqual({ message: 'after the automatic rollback of shop_web' });
});
