import { nextTurn } from '@skep/adapter-system';
import type { WatchUsageRequest, WatchUsageResponse } from '@skep/contracts';
import { STACK_LABEL } from '@skep/objects';
import { anId, aNode, aService, aTask, VirtualClock } from '@skep/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { memoryArchive } from '../../../testing/memory-archive.ts';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { UsageBoard } from '../../orchestration/autoscaling/usage-board.ts';
import { SeriesArchive } from '../series/series-archive.ts';
import { TermTimeline } from '../../state/reconcile/term-timeline.ts';
import { TrafficBoard } from '../traffic/traffic-board.ts';
import { UsageMonitor } from './usage-monitor.ts';

const [N1, N2, SHOP, BANK] = [anId('none'), anId('ntwo'), anId('shop'), anId('bank')];

/** Two stacks with a task each on N1, which reports, and one more task of shop on N2, which does not. */
function aWorld() {
  const clock = new VirtualClock();
  const store = new MemoryReplicatedStore(clock);
  const addTask = (name: string, serviceId: string, nodeId: string) => {
    const object = aTask({ id: anId(name), serviceId, nodeId, status: { state: 'running' } });
    store.seed({ action: 'create', kind: 'task', object });
  };
  for (const id of [N1, N2]) store.seed({ action: 'create', kind: 'node', object: aNode({ id }) });
  for (const name of ['shop', 'bank']) {
    const object = aService({ id: anId(name), spec: { annotations: { name, labels: { [STACK_LABEL]: name } } } });
    store.seed({ action: 'create', kind: 'service', object });
  }
  addTask('ta', SHOP, N1);
  addTask('tb', BANK, N1);
  addTask('tc', SHOP, N2);
  const usages = new UsageBoard({ store, clock });
  usages.note(N1, [
    { taskId: anId('ta'), nanoCpus: 10, memoryBytes: 100, sentBytesPerSecond: 7, forStats: true },
    { taskId: anId('tb'), nanoCpus: 20, memoryBytes: 200, forStats: true },
  ]);
  const series = new SeriesArchive({ embedded: memoryArchive(), archives: {}, clock });
  const traffic = new TrafficBoard({ store, clock, timeline: new TermTimeline({ store, clock }) });
  const monitor = new UsageMonitor({ store, clock, usages, traffic, series, selfNodeId: N1 });
  const leading = new AbortController();
  onTestFinished(() => leading.abort());
  void monitor.run(leading.signal);
  /** The messages up to the first live frame. */
  const watch = async (request: Partial<WatchUsageRequest>, stacks: string[] = []) => {
    const messages: WatchUsageResponse[] = [];
    const stop = new AbortController();
    const write = async (message: WatchUsageResponse) => {
      messages.push(message);
      if (message.past !== true && message.continues !== true) stop.abort();
    };
    const watcher = { principal: { name: 'u', role: 'viewer', stacks } as const, signal: stop.signal, out: { write } };
    const watching = monitor.watch({ grouping: 'service', services: [], nodes: [], ...request }, watcher);
    while (!stop.signal.aborted) await Promise.race([watching, clock.advance(100).then(nextTurn)]);
    await watching;
    return messages;
  };
  return { clock, store, usages, monitor, leading, addTask, watch };
}

const figures = (message?: WatchUsageResponse) =>
  Object.fromEntries(message?.rows.map((row) => [row.id, [row.taskCount, row.nanoCpus, row.sentBytesPerSecond]]) ?? []);

describe('watching usage', () => {
  it('sums what is known, and warns about a node that does not report', async () => {
    const { watch } = aWorld();
    const [nodes] = await watch({ grouping: 'node' });
    expect(figures(nodes)).toEqual({ [N1]: [2, 30, 7], [N2]: [1, undefined, undefined] });
    expect(nodes?.warnings).toEqual([expect.stringContaining('is unknown')]);
    expect(figures((await watch({}))[0])).toEqual({ [SHOP]: [2, 10, 7], [BANK]: [1, 20, undefined] });
    expect(figures((await watch({ services: ['shop'], nodes: [N1] }))[0])).toEqual({ [SHOP]: [1, 10, 7] });
  });

  it("keeps other stacks out of a user's rows and node sums", async () => {
    const { watch } = aWorld();
    const [nodes] = await watch({ grouping: 'node' }, ['bank']);
    expect([figures(nodes), nodes?.warnings]).toEqual([{ [N1]: [1, 20, undefined], [N2]: [0, 0, 0] }, []]);
    expect(Object.keys(figures((await watch({}, ['bank']))[0]))).toEqual([BANK]);
    expect(Object.keys(figures((await watch({ grouping: 'task' }, ['bank']))[0]))).toEqual([anId('tb')]);
  });

  it('replays the past within the stacks of the user, also of a removed service', async () => {
    const { clock, store, watch } = aWorld();
    await clock.advance(15_000);
    store.seed({ action: 'remove', kind: 'service', id: BANK });
    const [past, live] = await watch({ history: true }, ['bank']);
    expect([past?.past, figures(past), live?.rows]).toEqual([true, { [BANK]: [1, 20, undefined] }, []]);
    expect(figures((await watch({ grouping: 'node', history: true }))[0])).toMatchObject({ [N1]: [2, 30, 7] });
    const [first] = await watch({ grouping: 'node', history: true }, ['bank']);
    expect([first?.past, first?.warnings]).toEqual([undefined, [expect.stringContaining('no history')]]);
  });

  it('shows a whole machine, now and in the past, except to a user with stacks', async () => {
    const { clock, usages, watch } = aWorld();
    const machine = {
      nanoCpus: 90,
      totalNanoCpus: 100,
      memoryBytes: 500,
      totalMemoryBytes: 800,
      diskBytes: 1,
      totalDiskBytes: 2,
    };
    usages.note(N1, [], machine);
    usages.note(N2, [], { ...machine, nanoCpus: -1 });
    await clock.advance(15_000);
    const machines = async (stacks: string[]) =>
      (await watch({ grouping: 'node', history: true }, stacks)).map(({ rows }) =>
        rows.flatMap((row) => (row.machine ? [[row.id, row.machine]] : [])),
      );
    expect(await machines([])).toEqual([[[N1, machine]], [[N1, machine]]]);
    expect(await machines(['bank'])).toEqual([[]]);
    expect(usages.machineOf(N1)).toEqual(machine);
    await clock.advance(30_000);
    expect(usages.machineOf(N1)).toBeUndefined();
  });

  it('speeds workers up only for a watcher, and forgets samples that are not renewed', async () => {
    const { clock, usages, watch } = aWorld();
    expect(usages.periodMs).toBe(15_000);
    await watch({});
    expect(usages.periodMs).toBe(2_000);
    await clock.advance(30_000);
    expect(usages.periodMs).toBe(15_000);
    expect(figures((await watch({}))[0])).toMatchObject({ [SHOP]: [2, undefined, undefined] });
  });

  it('splits a large frame', async () => {
    const { addTask, watch } = aWorld();
    for (let at = 0; at < 1_000; at += 1) addTask(`many${at}x`, SHOP, N1);
    const parts = (await watch({ grouping: 'task' })).map(({ rows, continues }) => [rows.length, continues]);
    expect(parts).toEqual([
      [1_000, true],
      [3, undefined],
    ]);
  });

  it('ends when the manager stops leading', async () => {
    const { leading, watch } = aWorld();
    const watching = watch({});
    leading.abort();
    await expect(watching).rejects.toMatchObject({ code: 'unavailable' });
  });
});
