// A move ends the same way and at the same moment, whenever the leader's clock steps. Restores share these steps.
import { describe, expect, it } from 'vitest';
import { VolumeWorld } from '../../../../testing/volume-world.ts';
import { MoveRunner } from '../moves/move-runner.ts';
import { stagingNameOf } from './staging.ts';

const HOUR_MS = 3_600_000;
const PASS_MS = 2_000;

/** Moves the volumes of a service, and lists each change of the operation with its time. The clock steps at `atMs`. */
async function move(arrange, { atMs, byMs } = { atMs: 0, byMs: 0 }) {
  const world = new VolumeWorld(
    new MoveRunner(async (run) => {
      await world.clock.sleep(PASS_MS, run.signal);
      for (const [name, data] of world.source.volumes)
        world.target.volumes.set(stagingNameOf(run.operation, name), data);
      return { isComplete: true, mark: 1 };
    }),
  );
  world.addService('db', ['data', 'wal']);
  arrange(world);
  const events = [];
  world.store.subscribe(() => {
    const { phase, state, stopsUsers, unhealthy } = world.operation;
    const errors = world.pins[0].history?.items.map(({ error }) => error);
    const what = [phase, state, stopsUsers, unhealthy, errors].join(' ');
    if (events.at(-1)?.what !== what && !events.at(-1)?.isLast)
      events.push({ what, atMs: world.clock.monotonicMs(), isLast: state !== 'running' });
  });
  world.start();
  await world.clock.advance(atMs);
  world.clock.jump(byMs);
  while (!events.at(-1).isLast && world.clock.monotonicMs() < 120_000) await world.clock.advance(1_000);
  await world.stop();
  return events;
}

function startsSlowly(world) {
  let startCount = 0;
  world.worksWith = (_data, node) => node === 'source' || (startCount += 1) > 2;
}

function failsOnTarget(world) {
  world.worksWith = (_data, node) => node === 'source';
}

function servesAndFails(world) {
  failsOnTarget(world);
  world.target.written.add('data');
  world.store.subscribe(({ events }) => {
    for (const { kind, object } of events) {
      if (kind !== 'task' || object.status.state !== 'failed' || 'runningSinceMs' in object.status) continue;
      const status = { ...object.status, runningSinceMs: object.status.timestampMs };
      queueMicrotask(() => world.put('task', { ...object, status }));
      void world.clock.sleep(2_000, new AbortController().signal).then(() => {
        const task = world.store.view.get('task', object.id);
        world.put('task', { ...task, status: { ...status, appliedAtMs: world.clock.wallTimeMs() } });
      });
    }
  });
}

function losesTarget(world) {
  world.onStep = () => {
    if (!world.operation.stopsUsers) return;
    world.onStep = () => undefined;
    world.target.stall(30_000);
  };
}

describe.each([
  ['starts slowly', startsSlowly, /succeeded/],
  ['fails on the target', failsOnTarget, /back on its node\.$/],
  ['serves on the target before it fails', servesAndFails, /is being moved back/],
  ['waits for a stalled target', losesTarget, /succeeded/],
])('the move of a service that %s', { timeout: 60_000 }, (_, arrange, outcome) => {
  it.each([HOUR_MS, -HOUR_MS])('is not affected by a step of %d ms', async (byMs) => {
    const expected = await move(arrange);
    expect(expected.at(-1).what).toMatch(outcome);
    for (let atMs = 100; atMs < expected.at(-1).atMs; atMs += 3_000) {
      expect(await move(arrange, { atMs, byMs }), `at ${atMs} ms`).toEqual(expected);
    }
  });
});
