import { VirtualClock } from '@skep/testing';
import { expect, it, onTestFinished } from 'vitest';
import { PauseGuard } from './pause-guard.ts';

it('resumes paused tasks only when the node has lost its leader, and tries again after an error', async () => {
  const [clock, stop] = [new VirtualClock(), new AbortController()];
  const statuses = { web: 'running', db: 'paused' };
  const node = { cutOffMs: 0, isEngineDown: false };
  const engine = {
    inspectContainer: async (id) => ({ status: statuses[id] }),
    unpauseContainer: async (id) => {
      if (node.isEngineDown) throw new Error('no answer');
      statuses[id] = 'resumed';
    },
  };
  const runningTasks = () => Object.keys(statuses).map((containerId) => ({ containerId }));
  const logger = { debug: () => {}, warn: () => {} };
  const guard = new PauseGuard({ engine, cutOffMs: () => node.cutOffMs, runningTasks, clock, logger });
  const running = guard.run(stop.signal);
  onTestFinished(() => (stop.abort(), running));
  const statusesWith = async (change) => {
    Object.assign(node, change);
    await clock.advance(10_000);
    return Object.values(statuses);
  };

  expect(await statusesWith({ cutOffMs: 19_000 })).toEqual(['running', 'paused']);
  expect(await statusesWith({ cutOffMs: 29_000, isEngineDown: true })).toEqual(['running', 'paused']);
  expect(await statusesWith({ isEngineDown: false })).toEqual(['running', 'resumed']);
});
