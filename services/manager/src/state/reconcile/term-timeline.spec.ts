import { atOnce } from '@skep/base';
import { aCluster, aNode, aTask } from '@skep/objects/testing';
import { computeTimeRepairs } from '@skep/orchestration';
import { VirtualClock } from '@skep/testing';
import { expect, it } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { TermTimeline } from './term-timeline.ts';

function setUp() {
  const clock = new VirtualClock();
  const store = new MemoryReplicatedStore(clock);
  const timeline = new TermTimeline({ clock });
  store.subscribe((commit) => timeline.follow(commit));
  const task = aTask();
  /** Stores a status with the present time, and lets a second pass. */
  const report = async (state) => {
    const object = { ...task, status: { ...task.status, state, appliedAtMs: clock.wallTimeMs() } };
    store.seed({ action: state === 'new' ? 'create' : 'update', kind: 'task', object });
    await clock.advance(1_000);
    return store.view.get('task', task.id);
  };
  const ageOf = (one) => timeline.nowMs() - timeline.convert(one).status.appliedAtMs;
  return { clock, store, timeline, report, ageOf };
}

it('copies nothing until the clock steps', async () => {
  const { store, timeline, report } = setUp();
  const task = await report('new');
  expect(timeline.convert(task)).toBe(task);
  expect(timeline.convertView(store.view)).toBe(store.view);
});

it('gives the true ages across steps, also for versions that have been replaced', async () => {
  const { clock, report, ageOf } = setUp();
  const versions = [];
  for (const [state, stepMs] of Object.entries({ new: 0, ready: 3_600_000, running: -7_200_000, failed: 3_600_000 })) {
    clock.jump(stepMs);
    versions.push(await report(state));
  }
  expect(versions.map(ageOf)).toEqual([4_000, 3_000, 2_000, 1_000]);
});

it('keeps the age of a timestamp that is repaired', async () => {
  const { clock, report, ageOf } = setUp();
  await report('new');
  await report('running');
  clock.jump(-60_000);
  expect(ageOf(await report('running'))).toBe(2_000);
});

it("keeps the time since a node's return when its times are repaired", async () => {
  const { clock, store, timeline } = setUp();
  const atMs = clock.wallTimeMs();
  const node = aNode({ status: { sinceAtMs: atMs }, usableSinceAtMs: atMs, drainStartedAtMs: atMs });
  store.seed({ action: 'create', kind: 'cluster', object: aCluster() });
  store.seed({ action: 'create', kind: 'node', object: node });
  await clock.advance(5_000);
  clock.jump(-60_000);
  for (const { actions } of atOnce(computeTimeRepairs(store.view, clock.wallTimeMs()))) store.seed(...actions);
  const repaired = store.view.get('node', node.id);
  expect(repaired.status.sinceAtMs).toBe(clock.wallTimeMs());
  expect(timeline.nowMs() - timeline.convert(repaired).status.sinceAtMs).toBe(5_000);
});
