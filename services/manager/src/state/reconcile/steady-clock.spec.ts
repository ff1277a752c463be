import { aCluster, aNode } from '@skep/objects/testing';
import { VirtualClock } from '@skep/testing';
import { expect, it, onTestFinished } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { KeyedController } from './keyed-controller.ts';
import { SteadyClock } from './steady-clock.ts';
import { TimeRepairer } from './future-timestamps.ts';
import { TimestampClock } from './timestamp-clock.ts';

const HOURS_MS = 8 * 3_600_000;
const logger = silentLogger();

function start(part) {
  const stop = new AbortController();
  const running = part.run(stop.signal);
  onTestFinished(() => (stop.abort(), running));
}

it.each([HOURS_MS, -HOURS_MS])('ignores a step of %i ms until it has lasted for a minute', async (stepMs) => {
  const clock = new VirtualClock();
  const steady = new SteadyClock({ clock, logger });
  const startMs = clock.wallTimeMs();
  const errors: number[] = [];
  for (const [jumpMs, waitMs] of [
    [stepMs, 59_000],
    [-stepMs, 5_000],
    [stepMs, 59_000],
    [0, 1_000],
    [2_000, 0],
  ]) {
    clock.jump(jumpMs);
    steady.wallTimeMs();
    await clock.advance(waitMs);
    errors.push(steady.wallTimeMs() - startMs - clock.monotonicMs());
  }
  expect(errors).toEqual([0, 0, 0, stepMs, stepMs + 2_000]);
});

it('computes a wait again that began with a clock that was behind', async () => {
  const clock = new VirtualClock();
  const dueAtMs = clock.wallTimeMs() + 5_000;
  let isDone = false;
  const compute = (_view, _key, nowMs) => {
    isDone = nowMs >= dueAtMs;
    return isDone ? { changes: [] } : { changes: [], requeueAtMs: dueAtMs };
  };
  const decision = { name: 'waiting', keysOf: () => [], allKeys: () => ['k'], compute };
  clock.jump(-HOURS_MS);
  start(
    new KeyedController({ failures: NO_FAILURES, store: new MemoryReplicatedStore(clock), decision, clock, logger }),
  );
  await clock.advance(1_000);
  clock.jump(HOURS_MS);
  await clock.advance(60_000);
  expect(isDone).toBe(true);
});

it.each([
  { bootsWith: HOURS_MS, storedMs: HOURS_MS, wantMs: 120_000 },
  { bootsWith: -HOURS_MS, storedMs: 0, wantMs: 0 },
])('repairs only by the right time if a leader boots $bootsWith ms off', async ({ bootsWith, storedMs, wantMs }) => {
  const clock = new VirtualClock();
  const startMs = clock.wallTimeMs();
  const store = new MemoryReplicatedStore(clock);
  const node = aNode({ drainStartedAtMs: startMs + storedMs });
  store.seed(
    { action: 'create', kind: 'cluster', object: aCluster() },
    { action: 'create', kind: 'node', object: node },
  );
  clock.jump(bootsWith);
  start(new TimeRepairer({ failures: NO_FAILURES, store, clock: new SteadyClock({ clock, logger }), logger }));
  await clock.advance(30_000);
  clock.jump(-bootsWith);
  await clock.advance(120_000);
  expect(store.view.get('node', node.id).drainStartedAtMs - startMs).toBe(wantMs);
});

it('ignores only the steps of its own term as leader', () => {
  const clock = new VirtualClock();
  const steady = new SteadyClock({ clock, logger });
  const lags = [false, true, true, false].map((isLeading) => {
    clock.jump(HOURS_MS);
    steady.setLeading(isLeading);
    return clock.wallTimeMs() - steady.wallTimeMs();
  });
  expect(lags).toEqual([0, 0, HOURS_MS, 0]);
});

it.each([HOURS_MS, -HOURS_MS])("never overstates a timestamp's age after a step of %i ms", async (stepMs) => {
  const clock = new VirtualClock();
  const timestamps = new TimestampClock({ clock, logger });
  clock.jump(stepMs);
  const atMs = timestamps.wallTimeMs();
  expect(timestamps.steady.wallTimeMs() - atMs).toBe(Math.min(0, -stepMs));
  await clock.advance(60_000);
  expect(timestamps.steady.wallTimeMs() - atMs).toBe(60_000 + Math.min(0, stepMs));
});
