import { resolveRestartPolicy } from '@skep/objects';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { RESTART_HISTORY_MAX } from './back-off.ts';
import { BROKEN_IMAGE, ServiceWorld } from '../../testing/service-world.ts';

const aPolicy = fc.record({
  delayMs: fc.constantFrom(0, 500, 5_000),
  maxAttempts: fc.constantFrom(0, 0, 3, 4_000_000_000),
  windowMs: fc.constantFrom(0, 0, 60_000),
});

/** The cluster keeps five ended tasks per slot, or more if a restart window needs them. */
const KEPT_MAX = 5;
/** Half an hour. */
const TICKS = 3_600;

describe('a service that always crashes', () => {
  it('is restarted with backoff and a bounded history, and recovers promptly when its spec is fixed', {
    timeout: 60_000,
  }, () => {
    fc.assert(
      fc.property(fc.integer(), aPolicy, (seed, restart) => {
        const world = new ServiceWorld(seed, 3);
        const id = world.addService({
          spec: { mode: { kind: 'replicated', replicas: 2 }, task: { container: { image: BROKEN_IMAGE }, restart } },
        });
        const seen = new Set<string>();
        for (let tick = 0; tick < TICKS; tick += 1) {
          world.tick();
          for (const task of world.tasks(id)) seen.add(task.id);
          const policy = resolveRestartPolicy(world.service(id).spec.task);
          const kept = policy.windowMs > 0 && policy.maxAttempts > 0 ? 101 : KEPT_MAX;
          expect(world.tasks(id).length).toBeLessThanOrEqual(2 * (kept + 2));
        }
        const isLimitedByWindow = restart.maxAttempts > 0 && restart.windowMs > 0;
        const atOwnPace = isLimitedByWindow ? Math.min(restart.maxAttempts, RESTART_HISTORY_MAX) : 1;
        // Doubling from one second reaches five minutes after nine restarts; twelve more fill half an hour.
        expect(seen.size).toBeLessThanOrEqual(2 * (atOwnPace + 20));
        if (restart.maxAttempts === 3) expect(seen.size).toBeLessThanOrEqual(2 * 4);
        if (restart.maxAttempts === 0) {
          expect(world.tasks(id).filter(({ holdReason }) => holdReason?.startsWith('crash-loop: '))).not.toHaveLength(
            0,
          );
        }
        world.updateService(id, (spec) => {
          return { ...spec, task: { ...spec.task, container: { ...spec.task.container, image: 'app:1' } } };
        });
        world.run(120);
        expect(world.running(id)).toHaveLength(2);
      }),
      { numRuns: 6 },
    );
  });

  it('backs off when its restart window is too short for the limit to be reached', () => {
    const world = new ServiceWorld(1, 3);
    const restart = { delayMs: 5_000, maxAttempts: 3, windowMs: 10_000 };
    const id = world.addService({ spec: { task: { container: { image: BROKEN_IMAGE }, restart } } });
    world.run(TICKS);
    const [newest] = world.tasks(id).toSorted((a, b) => b.meta.createdAtMs - a.meta.createdAtMs);
    expect(newest?.holdReason).toMatch(/^crash-loop: exited \d+ times in a row; backing off for 4m/);
  });
});
