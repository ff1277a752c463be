import { expect, it } from 'vitest';
import { VolumeWorld } from '../../../../testing/volume-world.ts';
import { OperationFailure } from '../operation-errors.ts';
import { awaitStopped, resumeUsers } from './volume-users.ts';

it.each(['succeeded', 'failed'])(
  'starts the containers that it stopped, whenever the leader changes: %s',
  async (state) => {
    for (let failing = 1, steps = 1; steps >= failing - 1; failing += 1) {
      const container = { Id: 'tool', volume: 'data', Labels: {}, isRunning: true };
      const seen = new Set();
      const world = new VolumeWorld({
        kind: 'backup',
        run: async (group) => {
          const { lead: run } = group;
          await run.save({ stopsUsers: true });
          await awaitStopped(run, 'stop');
          seen.add(container.isRunning);
          if (state === 'failed') throw new OperationFailure('It failed.');
          await resumeUsers(group);
        },
      });
      world.source.containers.push(container, { Id: 'idle', volume: 'data', Labels: {}, isRunning: false });
      steps = 0;
      world.onStep = () => void ((steps += 1) === failing && world.changeLeader());
      world.start();
      await world.clock.advance(1_000);
      await world.stop();
      expect([...seen]).toEqual([false]);
      expect(world.operation).toMatchObject({ state, needsCleanup: false });
      expect(world.source.containers.map(({ isRunning }) => isRunning)).toEqual([true, false]);
    }
  },
);
