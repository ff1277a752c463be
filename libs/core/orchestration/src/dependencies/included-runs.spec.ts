import { expect, it } from 'vitest';
import { ServiceWorld } from '../../testing/service-world.ts';
import { forced } from '../updates/retry.ts';
import { completedRunsOf } from './included-runs.ts';

it.each([{ kind: 'replicated', replicas: 1 }, { kind: 'replicated-job' }])(
  "remembers a migration's last success through more failures than its history keeps, in the mode $kind",
  (mode) => {
    const world = new ServiceWorld(1, 1);
    world.hazards = { crash: 0, lostChange: 0, finish: 1 };
    const id = world.addService({ spec: { mode, task: { restart: { condition: 'none' } } } });
    const release = (image) => {
      world.updateService(id, ({ task, ...spec }) =>
        forced({ ...spec, task: { ...task, container: { ...task.container, image } } }),
      );
      world.run(40);
      return completedRunsOf(world.store, world.service(id)).at(-1);
    };
    const first = release('app:1');
    world.hazards = { crash: 0.5, lostChange: 0 };
    for (let count = 0; count < 8; count += 1) expect(release('app:2')).toEqual(first);
    world.hazards = { crash: 0, lostChange: 0, finish: 1 };
    expect(release('app:3').number).toBeGreaterThan(first.number);
  },
);
