import { describe, expect, it } from 'vitest';
import { failAtEveryStep as failEverywhere, VolumeWorld } from '../../../../testing/volume-world.ts';
import { Interruption } from '../operation-errors.ts';
import { writePins } from '../operations/operation-records.ts';
import { isCancellable } from '../operations/phases.ts';
import { stagingNameOf } from '../operations/staging.ts';
import { INTERRUPTIONS_MAX } from '../operations/supervision.ts';
import { LIVE_PASSES_MAX, MoveRunner, SHORT_PASS_MS } from './move-runner.ts';

const VOLUMES = ['data', 'wal'];
const describePass = ({ mode, since }) => `${mode} ${since}`;

/** A move onto a stale copy of "data". The volumes' task writes once more when it is stopped. */
function aMove(around = (_pass, copy) => copy()) {
  const passes = [];
  const copy = async (run, pass) => {
    const staged = VOLUMES.map((name) => [name, stagingNameOf(run.operation, name)]);
    for (const [name, staging] of staged) {
      await world.source.step(run.signal);
      await world.target.step(run.signal);
      const data = world.source.volumes.get(name);
      if (pass.mode === 'compare' && world.target.volumes.get(staging) !== data) return { difference: name };
      if (pass.mode === 'compare') continue;
      world.target.volumes.set(staging, 'partial');
      await world.source.step(run.signal);
      await world.target.step(run.signal);
      world.target.volumes.set(staging, data);
    }
    return { mark: 100 + passes.length };
  };
  const world = new VolumeWorld(
    new MoveRunner((run, pass) => {
      passes.push(describePass(pass));
      return around(pass, () => copy(run, pass), run);
    }),
  );
  world.target.volumes.set('data', 'stale');
  const task = { Id: 'task', volume: 'data', Labels: { 'com.docker.swarm.task.id': 't' }, isRunning: true };
  world.source.containers.push(task);
  world.store.subscribe(() => {
    if (!world.operation?.stopsUsers || !task.isRunning) return;
    void world.clock.sleep(300, new AbortController().signal).then(() => {
      for (const name of VOLUMES) world.source.volumes.set(name, `${name} 2`);
      task.isRunning = false;
    });
  });
  return { world, passes };
}

/** Both pins are on one node, which has the last write. No other data was lost, and nothing temporary is left. */
function expectOneCompleteCopy({ operation, pins, source, target }) {
  const holder = operation.state === 'succeeded' ? target : source;
  expect(operation).toMatchObject({ stopsUsers: false, needsCleanup: false });
  expect(pins.map(({ nodeId, operation }) => [nodeId, operation])).toEqual(
    VOLUMES.map(() => [holder.nodeId, undefined]),
  );
  for (const name of VOLUMES) {
    expect(source.volumes.get(name)).toBe(`${name} ${source.containers[0].isRunning ? 1 : 2}`);
    expect(holder.volumes.get(name)).toBe(source.volumes.get(name));
  }
  expect([...target.volumes.values()]).toContain('stale');
  expect([...target.volumes.values()]).not.toContain('partial');
  expect([...target.volumes.keys()].filter((name) => name.includes('staging'))).toEqual([]);
}

function failAtEveryStep(fail) {
  const start = () => {
    const { world } = aMove();
    world.start();
    return world;
  };
  return failEverywhere(start, fail, expectOneCompleteCopy);
}

describe('at every step, a move survives', { timeout: 120_000 }, () => {
  it('a change of leader', async () => {
    expect(await failAtEveryStep((world) => world.changeLeader())).toEqual(['succeeded']);
  });

  it.each(['source', 'target'])('a stall of the %s node', async (node) => {
    expect(await failAtEveryStep((world) => world[node].stall(65_000))).toEqual(['succeeded']);
  });

  it.each(['source', 'target'])('the loss of the %s node', async (node) => {
    expect(await failAtEveryStep((world) => (world[node].isUp = false))).toEqual(['failed', 'succeeded']);
  });

  it('a cancellation, which is never ignored', async () => {
    const cancelled = [];
    const cancel = (world) => {
      if (world.operation.state !== 'running' || !isCancellable(world.operation)) return;
      const operation = { ...world.operation, cancelRequested: true };
      world.store.seed(...writePins(world.pins.map((pin) => ({ ...pin, operation }))).actions);
      cancelled.push(world);
    };
    await failAtEveryStep(cancel);
    expect(new Set(cancelled.map(({ operation }) => operation.state))).toEqual(new Set(['cancelled']));
  });
});

it('copies once while the users run, and then checks the contents of what has changed since', async () => {
  const { world, passes } = aMove();
  world.start();
  await world.finish();
  expect(passes).toEqual(['live 0', 'final 101', 'compare 101']);
  expect(world.operation.notes).toEqual([
    expect.stringContaining('had in "data" is kept there as the volume "data.before-'),
    expect.stringContaining('"swarmctl volume rm --node source data wal"'),
  ]);
});

it('checks the contents of every file after an interrupted first copy', async () => {
  const { world, passes } = aMove((_pass, copy) => (passes.length === 1 ? Promise.reject(new Interruption()) : copy()));
  world.start();
  await world.finish();
  expect(passes).toEqual(['live 0', 'live 0', 'final 102', 'compare 102']);
});

it('repeats a slow copy a limited number of times before it stops the users', async () => {
  const { world, passes } = aMove(async (_pass, copy, { signal }) => {
    await world.clock.sleep(SHORT_PASS_MS + 1, signal);
    return copy();
  });
  world.start();
  await world.finish();
  expect(passes.filter((pass) => pass.startsWith('live'))).toHaveLength(LIVE_PASSES_MAX);
  expect(world.operation.state).toBe('succeeded');
});

it.each([
  ['keeps differing', (pass, copy) => (pass.mode === 'compare' ? { difference: 'x' } : copy()), /still differs/],
  ['keeps breaking', () => Promise.reject(new Interruption('it broke')), `${INTERRUPTIONS_MAX + 1} times`],
])('leaves the pins where they are when the copy %s', async (_what, around, error) => {
  const { world } = aMove(around);
  world.start();
  await world.finish();
  expect(world.operation.error).toMatch(error);
  expectOneCompleteCopy(world);
});

it.each(['source', 'target'])('fails without downtime if a standalone container runs on the %s', async (node) => {
  const { world } = aMove();
  world[node].containers.push({ Id: 'tool', volume: 'wal', Labels: {}, isRunning: true });
  world.start();
  await world.finish();
  expect(world.operation.error).toContain(`The container tool on node ${node} uses the volume`);
  expect(world.source.containers.every(({ isRunning }) => isRunning)).toBe(true);
  expectOneCompleteCopy(world);
});

it("fails without downtime if a Swarm's task uses the volume", async () => {
  const { world } = aMove();
  const Labels = { 'com.docker.swarm.task.id': 't', 'com.docker.swarm.node.id': 'n' };
  world.source.containers.push({ Id: 'old', volume: 'wal', Labels, isRunning: true });
  world.start();
  await world.finish();
  expect(world.operation.error).toContain('Stop its service in Docker Swarm');
  expect(world.source.containers.every(({ isRunning }) => isRunning)).toBe(true);
});

it('does not take the users of an unreachable source node for stopped', async () => {
  const { world } = aMove((pass, copy) => {
    world.source.isUp = true;
    return pass.mode === 'final' && world.source.containers[0].isRunning ? Promise.reject(new Error('in use')) : copy();
  });
  const unsubscribe = world.store.subscribe(() => {
    if (!world.operation?.stopsUsers) return;
    unsubscribe();
    world.source.isUp = false;
    void world.clock.sleep(500, new AbortController().signal).then(() => (world.source.isUp = true));
  });
  world.start();
  await world.finish();
  expect(world.operation).toMatchObject({ state: 'succeeded', error: '' });
});

it('lets the service run while the target is away, and then moves what it wrote', async () => {
  const { world } = aMove();
  world.addService('db', VOLUMES);
  world.onStep = () => {
    if (world.operation.phase !== 'verifying') return;
    world.onStep = () => undefined;
    world.target.stall(60_000);
  };
  world.start();
  await world.settle(30_000);
  expect(world.running.map(({ nodeId }) => nodeId)).toEqual([world.source.nodeId]);
  world.source.volumes.set('data', 'data 3');
  await world.finish();
  expect([world.operation.state, world.target.volumes.get('data')]).toEqual(['succeeded', 'data 3']);
});

describe('a move whose service does not work on the target', () => {
  function aFailingMove() {
    const { world } = aMove();
    world.addService('db', VOLUMES);
    world.worksWith = (_data, node) => node === 'source';
    world.start();
    return world;
  }

  it('is taken back', async () => {
    const world = aFailingMove();
    await world.finish();
    expect(world.operation.error).toMatch(/did not work on node target.*back on its node/);
    expect([world.running.map(({ nodeId }) => nodeId), [...world.target.volumes]]).toEqual([
      [world.source.nodeId],
      [['data', 'stale']],
    ]);
  });

  it('is taken back although the service had not recovered from an earlier stop', async () => {
    const world = aFailingMove();
    world.onStep = () => {
      if (world.operation.phase !== 'verifying') return;
      world.onStep = () => undefined;
      world.worksWith = () => false;
      world.target.stall(60_000);
    };
    await world.finish();
    expect(world.operation.error).toContain('back on its node');
  });

  it('ends if the source is lost after the volume has returned', async () => {
    const world = aFailingMove();
    world.store.subscribe(() => void (world.operation.phase === 'reverted' && (world.source.isUp = false)));
    await world.settle();
    expect(world.operation.error).toMatch(/back on its node. It is not known whether/);
    await world.stop();
  });

  it("returns to the source's copy and keeps the target's, if the service wrote but never served", async () => {
    const world = aFailingMove();
    world.target.written.add('data');
    await world.finish();
    expect(world.running.map(({ nodeId }) => nodeId)).toEqual([world.source.nodeId]);
    expect([world.pins[0].history.items.length, world.target.volumes.has('wal')]).toEqual([1, true]);
  });

  it('is followed by a move back if the service has served and written there', async () => {
    const world = aFailingMove();
    world.target.written.add('data');
    world.store.subscribe(({ events }) => {
      for (const { kind, object } of events) {
        if (kind !== 'task' || object.status.state !== 'failed' || 'runningSinceMs' in object.status) continue;
        const status = { ...object.status, runningSinceMs: object.status.timestampMs - 2_000 };
        queueMicrotask(() => world.put('task', { ...object, status }));
      }
    });
    await world.finish();
    const [back, failed] = world.pins[0].history.items;
    expect(failed.error).toContain('is being moved back');
    expect(back).toMatchObject({
      volumes: VOLUMES,
      sourceNodeId: world.target.nodeId,
      targetNodeId: world.source.nodeId,
    });
  });
});

it('stops and copies nothing if the target lacks the space', async () => {
  const { world, passes } = aMove();
  world.target.roomBytes = 5;
  world.start();
  await world.finish();
  expect([world.operation.error, world.operation.stoppedAtMs, passes]).toEqual([
    expect.stringContaining('to spare'),
    undefined,
    [],
  ]);
});
