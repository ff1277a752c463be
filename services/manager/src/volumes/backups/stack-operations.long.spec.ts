import { afterEach, describe, expect, it, vi } from 'vitest';
import { aReleasedWorld, aWorld, expectServing } from '../../../testing/stack-backup-world.ts';
import { failAtEveryStep } from '../../../testing/volume-world.ts';

afterEach(() => vi.restoreAllMocks());

describe("a stack's backup", () => {
  it('survives a change of leader at any step', async () => {
    const check = (world) => {
      expect(world.backups().at(-1).id).toBe(world.operation.parameters.backup);
      expectServing(world, 1);
    };
    const start = () => aWorld({ data: { method: 'stop' } }).backUp();
    expect(await failAtEveryStep(start, (world) => world.changeLeader(), check)).toEqual(['succeeded']);
  });
});

describe("a stack's restore", () => {
  const started = async () => (await aReleasedWorld()).restore();

  it('survives a change of leader at any step', async () => {
    const states = await failAtEveryStep(
      started,
      (world) => world.changeLeader(),
      (world) => expectServing(world, 1),
    );
    expect(states).toEqual(['succeeded']);
  });

  it('swaps all or none if a node is away for minutes, from any step', async () => {
    const check = (world) => expectServing(world, world.operation.state === 'succeeded' ? 1 : 2);
    expect(await failAtEveryStep(started, (world) => world.target.stall(200_000), check)).toEqual([
      'failed',
      'succeeded',
    ]);
  });
});
