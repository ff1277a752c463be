import { describe, expect, it } from 'vitest';
import { ServiceWorld } from '../../testing/service-world.ts';
import { hasCompleted } from '../dependencies/completion.ts';
import { forced } from '../updates/retry.ts';

describe.each([
  ['none', { kind: 'replicated', replicas: 1 }],
  ['on-failure', { kind: 'replicated', replicas: 1 }],
  ['none', { kind: 'global' }],
  ['none', { kind: 'replicated-job' }],
])('a migration with the restart condition %s and the mode %j', (condition, mode) => {
  it.each([-3_600_000, -40_000, 3_600_000])('runs once in each release, with steps of %i ms between', (stepMs) => {
    const world = new ServiceWorld(1, 1);
    world.now = 100_000_000;
    world.hazards = { crash: 0, lostChange: 0, finish: 1 };
    const id = world.addService({ spec: { mode, task: { restart: { condition } } } });
    const started = new Set();
    for (const release of [1, 2, 3]) {
      for (let tick = 0; tick < 40; tick += 1) {
        world.tick();
        for (const taskId of world.containers.keys()) started.add(taskId);
      }
      expect(started.size).toBe(release);
      expect(hasCompleted(world.store, world.service(id))).toBe(true);
      world.now += stepMs;
      world.updateService(id, forced);
    }
  });
});
