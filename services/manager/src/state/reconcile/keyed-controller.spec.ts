import type { Logger } from '@skep/ports';
import { type ChangeEvent, OBJECT_BYTES_MAX, type StoreAction, type StoreView } from '@skep/store';
import { anId, aService, eventually, LoopClock, VirtualClock } from '@skep/testing';
import { describe, expect, it, vi } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { SLICE_MS } from './time-slice.ts';
import { KeyedController, type KeyedDecision, type KeyedPlan } from './keyed-controller.ts';

const logger: Logger = silentLogger();

/** Gives every service the label `seen`; counts how often each was looked at. */
class Labeller implements KeyedDecision {
  readonly name = 'labeller';
  readonly looks = new Map<string, number>();

  keysOf(event: ChangeEvent): readonly string[] {
    return event.kind === 'service' ? [event.object.id] : [];
  }

  allKeys(view: StoreView): readonly string[] {
    return view.list('service').map((service) => service.id);
  }

  compute(view: StoreView, key: string): KeyedPlan {
    this.looks.set(key, (this.looks.get(key) ?? 0) + 1);
    const service = view.get('service', key);
    if (service === undefined || service.spec.annotations.labels['seen'] === 'yes') return { changes: [] };
    const annotations = { ...service.spec.annotations, labels: { seen: 'yes' } };
    const object = { ...service, spec: { ...service.spec, annotations } };
    const preconditions = [{ kind: 'service', id: key, versionIndex: service.meta.versionIndex }] as const;
    return { changes: [{ preconditions, actions: [{ action: 'update', kind: 'service', object }] }] };
  }
}

async function whileRunning(controller: KeyedController, act: () => Promise<void>): Promise<void> {
  const stop = new AbortController();
  const running = controller.run(stop.signal);
  await act();
  stop.abort();
  await running;
}

function setUp(): { store: MemoryReplicatedStore; decision: Labeller; controller: KeyedController } {
  const store = new MemoryReplicatedStore();
  const decision = new Labeller();
  return {
    store,
    decision,
    controller: new KeyedController({ failures: NO_FAILURES, store, decision, clock: LoopClock.inMemory(), logger }),
  };
}

const seen = (store: MemoryReplicatedStore, id: string): boolean =>
  store.view.get('service', id)?.spec.annotations.labels['seen'] === 'yes';
const create = (name: string): StoreAction => ({
  action: 'create',
  kind: 'service',
  object: aService({ id: anId(name), spec: { annotations: { name } } }),
});

describe('a controller', () => {
  it('starts from everything there is, and follows what changes', async () => {
    const { store, controller } = setUp();
    store.seed(create('before'));
    await whileRunning(controller, async () => {
      await eventually(() => seen(store, anId('before')), { timeoutMs: 60_000, what: 'the old one is seen' });
      store.seed(create('after'));
      await eventually(() => seen(store, anId('after')), { timeoutMs: 60_000, what: 'the new one is seen' });
    });
    expect(store.subscriberCount).toBe(0);
  });

  it.each(['create', 'update'])('loses no change when two keys %s one object', async (action) => {
    const store = new MemoryReplicatedStore();
    if (action === 'update') store.seed(create('shared'));
    const shared = () => store.view.get('service', anId('shared'));
    const labels = () => shared()?.spec.annotations.labels ?? {};
    const compute = (_, key) => {
      const { object } = create('shared');
      const spec = { ...object.spec, annotations: { name: 'shared', labels: { ...labels(), [key]: 'yes' } } };
      const actions = [{ action: shared() ? 'update' : 'create', kind: 'service', object: { ...object, spec } }];
      return { changes: [{ preconditions: [], actions }] };
    };
    const decision = { name: 'rivals', keysOf: () => [], allKeys: () => ['a', 'b'], compute };
    const clock = LoopClock.inMemory();
    await whileRunning(new KeyedController({ failures: NO_FAILURES, store, decision, clock, logger }), () =>
      eventually(() => 'b' in labels(), { timeoutMs: 20_000, what: 'the second key has written' }),
    );
    expect(labels()).toEqual({ a: 'yes', b: 'yes' });
  });

  it('lets others work during a long decision, and decides again if they change its object', async () => {
    const store = new MemoryReplicatedStore();
    const labeller = new Labeller();
    let nowMs = 0;
    const clock = Object.assign(LoopClock.inMemory(), { monotonicMs: () => (nowMs += SLICE_MS) });
    const touch = () => store.seed({ action: 'update', kind: 'service', object: store.view.get('service', anId('a')) });
    const decision: KeyedDecision = {
      name: 'long',
      keysOf: () => [],
      allKeys: (view) => labeller.allKeys(view),
      *compute(view, key) {
        const plan = labeller.compute(view, key);
        if (labeller.looks.get(key) === 1) setImmediate(touch);
        const { versionIndex } = view;
        while (labeller.looks.get(key) === 1 && view.versionIndex === versionIndex && nowMs < 1e6) yield;
        expect(nowMs).toBeLessThan(1e6);
        return plan;
      },
    };
    store.seed(create('a'));
    await whileRunning(new KeyedController({ failures: NO_FAILURES, store, decision, clock, logger }), () =>
      eventually(() => seen(store, anId('a')), { timeoutMs: 60_000, what: 'the service is seen' }),
    );
    expect(labeller.looks.get(anId('a'))).toBe(2);
  });

  it('lets others work during a long survey, and tells the decision afterwards what they did', async () => {
    const store = new MemoryReplicatedStore();
    const heard: string[] = [];
    let steps = 0;
    const clock = Object.assign(LoopClock.inMemory(), { monotonicMs: () => steps * SLICE_MS });
    const decision: KeyedDecision = {
      name: 'surveyor',
      *initialSync(view) {
        while (view.count('service') === 0) {
          steps += 1;
          yield;
        }
        heard.push('surveyed');
        return ['found'];
      },
      keysOf: (event) => {
        heard.push(event.action);
        return [];
      },
      allKeys: () => [],
      compute: (_view, key) => {
        heard.push(key);
        return { changes: [] };
      },
    };
    await whileRunning(new KeyedController({ failures: NO_FAILURES, store, decision, clock, logger }), async () => {
      store.seed(create('meanwhile'));
      await eventually(() => heard.includes('found'), { timeoutMs: 60_000, what: 'what was found is decided on' });
    });
    expect(heard).toEqual(['surveyed', 'created', 'found']);
  });

  it.each([
    { name: 'goes on to independent keys', hasIndependentKeys: true, lookCount: 3 },
    { name: 'leaves other keys alone', hasIndependentKeys: false, lookCount: 1 },
  ])('$name while the log has not answered', async ({ hasIndependentKeys, lookCount }) => {
    const { store, decision } = setUp();
    store.seed(create('a'), create('b'), create('c'));
    const answer = Promise.withResolvers<void>();
    const propose = store.propose.bind(store);
    store.propose = (...given) => answer.promise.then(() => propose(...given));
    // Each decision takes a whole slice.
    const clock = Object.assign(LoopClock.inMemory(), { monotonicMs: () => decision.looks.size * SLICE_MS });
    Object.assign(decision, { hasIndependentKeys });
    await whileRunning(new KeyedController({ failures: NO_FAILURES, store, decision, clock, logger }), async () => {
      await eventually(() => decision.looks.size > 0, { timeoutMs: 60_000, what: 'the first look' });
      for (let turn = 0; turn < 3; turn += 1) await new Promise((resolve) => setImmediate(resolve));
      expect(decision.looks.size).toBe(lookCount);
      answer.resolve();
      await eventually(() => seen(store, anId('c')), { timeoutMs: 60_000, what: 'the last one is seen' });
    });
  });

  it('reports a change that is too large as the failure of its key, and tries it again after a pause', async () => {
    const { store, decision } = setUp();
    store.seed(create('large'), create('small'));
    const compute = decision.compute.bind(decision);
    let padding = 'x'.repeat(OBJECT_BYTES_MAX);
    decision.compute = (view, key) => {
      const plan = compute(view, key);
      if (key === anId('large') && plan.changes[0])
        plan.changes[0].actions[0].object.spec.annotations.labels.x = padding;
      return plan;
    };
    const clock = new VirtualClock();
    const reports = [];
    const failures = {
      noteFailure: (_, key) => reports.push(key === anId('large') && 'failure') && 10_000,
      noteSuccess: (_, key) => key === anId('large') && reports.push('success'),
    };
    await whileRunning(new KeyedController({ failures, store, decision, clock, logger }), async () => {
      await clock.advance(15_000);
      expect([seen(store, anId('small')), reports]).toEqual([true, ['failure', 'failure']]);
      padding = '';
      await clock.advance(10_000);
      expect([seen(store, anId('large')), reports.at(-1)]).toEqual([true, 'success']);
    });
  });

  it('decides anew when somebody else was faster', async () => {
    const { store, controller, decision } = setUp();
    store.seed(create('raced'));
    store.interfere(() => {
      const service = store.view.get('service', anId('raced'));
      if (service !== undefined)
        store.seed({ action: 'update', kind: 'service', object: { ...service, specVersion: 7 } });
    });
    await whileRunning(controller, () =>
      eventually(() => seen(store, anId('raced')), { timeoutMs: 60_000, what: 'it is seen after all' }).then(
        () => undefined,
      ),
    );
    expect(store.view.get('service', anId('raced'))?.specVersion).toBe(7);
    expect(decision.looks.get(anId('raced'))).toBeGreaterThan(1);
  });

  it('looks again when a decision asked for it, although nothing has changed', async () => {
    const { store, decision } = setUp();
    let looks = 0;
    const impatient: KeyedDecision = {
      name: 'impatient',
      keysOf: () => [],
      allKeys: () => ['k'],
      compute: (_view, _key, nowMs) => {
        looks += 1;
        return { changes: [], requeueAtMs: nowMs + 1_000 };
      },
    };
    expect(decision.looks.size).toBe(0);
    const clock = new VirtualClock();
    await whileRunning(new KeyedController({ failures: NO_FAILURES, store, decision: impatient, clock, logger }), () =>
      clock.advance(2_500),
    );
    expect(looks).toBe(3);
  });

  it('looks again in time although the clock was set back meanwhile', async () => {
    const clock = new VirtualClock();
    let looks = 0;
    const regular: KeyedDecision = {
      name: 'regular',
      keysOf: () => [],
      allKeys: () => ['k'],
      compute: (_view, _key, nowMs) => {
        looks += 1;
        return { changes: [], requeueAtMs: nowMs + 500 };
      },
    };
    const controller = new KeyedController({
      failures: NO_FAILURES,
      store: new MemoryReplicatedStore(clock),
      decision: regular,
      clock,
      logger,
    });
    await whileRunning(controller, async () => {
      await clock.advance(100);
      expect(looks).toBe(1);
      clock.jump(-60 * 60 * 1000);
      await clock.advance(2_000);
    });
    expect(looks).toBeGreaterThan(2);
  });

  it('lets others do something while it decides on many keys', async () => {
    const clock = new VirtualClock();
    let looks = 0;
    let turn = 0;
    const turns = new Set<number>();
    const slow: KeyedDecision = {
      name: 'slow',
      keysOf: () => [],
      allKeys: () => Array.from({ length: 10 }, (_, at) => `k${at}`),
      compute: () => {
        clock.stall(15);
        looks += 1;
        turns.add(turn);
        return { changes: [] };
      },
    };
    const goOn = (): void => {
      turn += 1;
      if (turn < 1_000) setImmediate(goOn);
    };
    setImmediate(goOn);
    const store = new MemoryReplicatedStore(clock);
    const controller = new KeyedController({ failures: NO_FAILURES, store, decision: slow, clock, logger });
    await whileRunning(controller, async () => {
      for (await clock.advance(1_000); looks < 10; ) await clock.settle();
    });
    expect(turns.size).toBe(5);
  });

  it('waits for more to come together the longer a look takes', async () => {
    const clock = new VirtualClock();
    const store = new MemoryReplicatedStore(clock);
    const decision = new Labeller();
    let costMs = 0;
    const dear: KeyedDecision = {
      name: 'dear',
      keysOf: (event) => decision.keysOf(event),
      allKeys: (view) => decision.allKeys(view),
      compute: (view, key) => {
        clock.stall(costMs);
        return decision.compute(view, key);
      },
    };
    store.seed(create('a'));
    await whileRunning(
      new KeyedController({ failures: NO_FAILURES, store, decision: dear, clock, logger }),
      async () => {
        costMs = 60;
        await clock.advance(10);
        const before = decision.looks.get(anId('a')) ?? 0;
        store.seed(create('b'));
        await clock.advance(50);
        expect([before > 0, decision.looks.has(anId('b'))]).toEqual([true, false]);
        await clock.advance(500);
        expect(decision.looks.has(anId('b'))).toBe(true);
      },
    );
  });

  it('looks within a second, and once, at what is not urgent', async () => {
    const clock = new VirtualClock();
    const store = new MemoryReplicatedStore(clock);
    const decision = new Labeller();
    const patient: KeyedDecision = {
      name: 'patient',
      keysOf: () => ['k'],
      isUrgent: (event) => event.kind === 'service' && event.object.id === anId('urgent'),
      allKeys: () => [],
      compute: (view, key) => decision.compute(view, key),
    };
    await whileRunning(
      new KeyedController({ failures: NO_FAILURES, store, decision: patient, clock, logger }),
      async () => {
        await clock.advance(100);
        for (const name of ['a', 'b', 'c']) {
          store.seed(create(name));
          await clock.advance(200);
        }
        expect(decision.looks.get('k')).toBeUndefined();
        await clock.advance(500);
        expect(decision.looks.get('k')).toBe(1);
        store.seed(create('d'));
        store.seed(create('urgent'));
        await clock.advance(50);
        expect(decision.looks.get('k')).toBe(2);
        await clock.advance(5_000);
        expect(decision.looks.get('k')).toBe(2);
      },
    );
  });

  it('reports the error of its decision, and unsubscribes when its run ends', async () => {
    const { store } = setUp();
    const broken: KeyedDecision = {
      name: 'broken',
      keysOf: () => [],
      allKeys: () => ['k'],
      compute: () => {
        throw new Error('a bug');
      },
    };
    const controller = new KeyedController({
      failures: NO_FAILURES,
      store,
      decision: broken,
      clock: LoopClock.inMemory(),
      logger,
    });
    await expect(controller.run(new AbortController().signal)).rejects.toThrow('a bug');
    expect(store.subscriberCount).toBe(0);
  });
});

it.each([true, false])('looks again when the members change only if it follows them: %s', async (followsMembers) => {
  const [store, clock] = [new MemoryReplicatedStore(), new VirtualClock()];
  const compute = vi.fn(() => ({ changes: [] }));
  const decision = { name: 'members', followsMembers, keysOf: () => [], allKeys: () => ['all'], compute };
  await whileRunning(new KeyedController({ failures: NO_FAILURES, store, decision, clock, logger }), async () => {
    await clock.advance(60_000);
    store.setMembers([]);
    await clock.advance(60_000);
  });
  expect(compute).toHaveBeenCalledTimes(followsMembers ? 2 : 1);
});
