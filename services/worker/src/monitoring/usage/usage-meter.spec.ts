import { EngineError, type ContainerUsage, type Logger } from '@skep/ports';
import { aTask, VirtualClock } from '@skep/testing';
import { afterEach, describe, expect, it } from 'vitest';
import { type RunningTask, USAGE_REPORT_MAX, UsageMeter } from './usage-meter.ts';

const silent: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => silent };
const MIB = 1024 ** 2;

let stop = new AbortController();
afterEach(() => {
  stop.abort();
  stop = new AbortController();
});

function aMeter(runningTasks: RunningTask[]) {
  const clock = new VirtualClock();
  const asked: string[] = [];
  const usages = new Map<string, ContainerUsage | EngineError>();
  const meter = new UsageMeter({
    engine: {
      measureContainer: async (id) => {
        asked.push(id);
        const usage = usages.get(id);
        if (usage instanceof EngineError) throw usage;
        return usage;
      },
    },
    runningTasks: () => runningTasks,
    clock,
    logger: silent,
  });
  void meter.run(stop.signal);
  return { clock, asked, usages, meter };
}

const task = (name: string, serviceId = 'web'): RunningTask => ({
  task: aTask({ id: name, serviceId }),
  containerId: `c-${name}`,
});

describe('the usage of containers', () => {
  it('is measured of followed services only, and told from the second look on', async () => {
    const { clock, asked, usages, meter } = aMeter([task('a'), task('b', 'other')]);
    usages.set('c-a', { cpuNanos: 1_000_000_000, memoryBytes: 8 * MIB });
    await clock.advance(60_000);
    expect(asked).toEqual([]);
    meter.follow([{ serviceId: 'web', periodMs: 10_000 }]);
    await clock.advance(1);
    expect([asked, meter.takeUnsent()]).toEqual([['c-a'], []]);
    usages.set('c-a', { cpuNanos: 6_000_000_000, memoryBytes: 9 * MIB });
    await clock.advance(10_000);
    expect(meter.takeUnsent()).toEqual([{ taskId: 'a', nanoCpus: 500_000_000, memoryBytes: 9 * MIB }]);
    expect(meter.takeUnsent()).toEqual([]);
    meter.follow([]);
    await clock.advance(60_000);
    expect(asked).toEqual(['c-a', 'c-a']);
  });

  it('is left out while the engine fails, and of a container that is another one now', async () => {
    const tasks = [task('a')];
    const { clock, usages, meter } = aMeter(tasks);
    meter.follow([{ serviceId: 'web', periodMs: 1_000 }]);
    usages.set('c-a', { cpuNanos: 5_000_000_000, memoryBytes: MIB });
    await clock.advance(1);
    usages.set('c-a', new EngineError('unavailable', 'the engine is away', 'temporary'));
    await clock.advance(1_000);
    expect(meter.takeUnsent()).toEqual([]);
    tasks[0] = { ...task('a'), containerId: 'c-new' };
    usages.set('c-new', { cpuNanos: 9_000_000_000, memoryBytes: MIB });
    await clock.advance(1_000);
    expect(meter.takeUnsent()).toEqual([]);
  });

  it('is sent in bounded reports, the newest of each task, and not to the next manager', async () => {
    const tasks = Array.from({ length: USAGE_REPORT_MAX + 1 }, (_, index) => task(String(index)));
    const { clock, usages, meter } = aMeter(tasks);
    for (const { containerId } of tasks) usages.set(containerId, { cpuNanos: 1, memoryBytes: MIB });
    meter.follow([{ serviceId: 'web', periodMs: 1_000 }]);
    await clock.advance(3_001);
    expect(meter.takeUnsent()).toHaveLength(USAGE_REPORT_MAX);
    expect(meter.takeUnsent()).toHaveLength(1);
    await clock.advance(1_000);
    meter.forgetUnsent();
    expect(meter.takeUnsent()).toEqual([]);
  });
});

describe('the usage of all tasks', () => {
  const after = (seconds: number) => ({
    cpuNanos: 1 + seconds * 250_000_000,
    memoryBytes: MIB,
    traffic: { receivedBytes: seconds * 100, sentBytes: seconds * 300 },
  });

  it("is sampled at the leader's period, and at once and a second later when that gets shorter", async () => {
    const { clock, asked, usages, meter } = aMeter([task('a')]);
    usages.set('c-a', after(0));
    meter.follow([], 15_000);
    await clock.advance(10_000);
    expect(asked).toHaveLength(2);
    meter.follow([], 2_000);
    await clock.settle();
    usages.set('c-a', after(1));
    await clock.advance(1_000);
    const rates = { nanoCpus: 250_000_000, receivedBytesPerSecond: 100, sentBytesPerSecond: 300 };
    expect(meter.takeUnsent()).toEqual([{ taskId: 'a', memoryBytes: MIB, forStats: true, ...rates }]);
    await clock.advance(4_000);
    expect(asked).toHaveLength(6);
    meter.follow([], 15_000);
    await clock.advance(16_000);
    expect(asked).toHaveLength(7);
  });

  it("does not shorten the autoscaler's average", async () => {
    const { clock, usages, meter } = aMeter([task('a')]);
    usages.set('c-a', after(0));
    meter.follow([{ serviceId: 'web', periodMs: 10_000 }], 2_000);
    await clock.advance(4_000);
    usages.set('c-a', after(4));
    await clock.advance(6_000);
    const sent = meter.takeUnsent().map(({ forStats, nanoCpus }) => [forStats, nanoCpus]);
    expect(sent).toEqual([
      [true, 0],
      [undefined, 100_000_000],
    ]);
  });

  it('has no traffic rate when the traffic is unknown or an interface is gone', async () => {
    const { clock, usages, meter } = aMeter([task('a'), task('b')]);
    usages.set('c-a', { cpuNanos: 1, memoryBytes: MIB }).set('c-b', after(5));
    meter.follow([], 2_000);
    await clock.advance(1);
    usages.set('c-b', { ...after(6), traffic: after(1).traffic });
    await clock.advance(1_000);
    expect(meter.takeUnsent().map((usage) => usage.sentBytesPerSecond)).toEqual([undefined, undefined]);
  });

  it('is sampled once for concurrent scrapes, and leaves out ended tasks', async () => {
    const tasks = [task('a')];
    const { asked, usages, meter } = aMeter(tasks);
    usages.set('c-a', after(2));
    const [first] = await Promise.all([meter.measureAll(), meter.measureAll()]);
    expect([first, asked]).toMatchObject([[{ task: { id: 'a' }, usage: after(2) }], ['c-a']]);
    tasks.pop();
    expect(await meter.measureAll()).toEqual([]);
  });
});
