import { aCluster, anId, aService, VirtualClock } from '@skep/testing';
import { afterEach, describe, expect, it } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { computeProblems } from '../../monitoring/problems/problems.ts';
import { ReplicationError } from '../replicated-store.ts';
import { ControllerFailures } from './controller-failures.ts';
import { KeyedController } from './keyed-controller.ts';
import { KeyedJobs } from './keyed-jobs.ts';

class Jobs extends KeyedJobs {
  name = 'jobs';
  starts = [];

  constructor(dependencies, work, options) {
    super(dependencies, options);
    this.work = work;
  }

  initialKeys() {
    return ['a', 'b', 'c'];
  }

  follow({ kind, object }) {
    if (kind === 'service' && object.spec.annotations.name === 'unreadable') throw new Error('a bug');
    if (kind === 'service') this.mark(object.spec.annotations.name);
  }

  async runJob(key, signal) {
    this.starts.push(`${key}@${this.dependencies.clock.monotonicMs() - this.dependencies.zeroMs}`);
    return this.work(key, signal);
  }
}

const terms = [];
const endTerm = () => Promise.all(terms.splice(0).map((end) => end()));
afterEach(endTerm);

function world() {
  const clock = new VirtualClock();
  const store = new MemoryReplicatedStore(clock);
  store.seed({ action: 'create', kind: 'cluster', object: aCluster() });
  const errors = [];
  const lead = (create) => {
    const base = { store, clock, logger: silentLogger(), zeroMs: clock.monotonicMs() };
    const failures = new ControllerFailures({ ...base, observer: { observeControllerError: (n) => errors.push(n) } });
    const controller = create({ ...base, failures });
    const term = new AbortController();
    const running = Promise.all([failures, controller].map((one) => one.run(term.signal)));
    terms.push(() => (term.abort(), running));
    return controller;
  };
  return {
    clock,
    store,
    errors,
    lead,
    run: (work, options) => lead((dependencies) => new Jobs(dependencies, work, options)),
    touch: (name) => {
      const object = aService({ id: anId(name), spec: { annotations: { name } } });
      store.seed({ action: store.view.get('service', object.id) ? 'update' : 'create', kind: 'service', object });
    },
    problems: () =>
      computeProblems(store.view, { hasLeader: true, members: [] }, clock.wallTimeMs()).filter(({ id }) =>
        id.includes('controller'),
      ),
  };
}

const startsOf = ({ starts }, key) => starts.filter((one) => one.startsWith(key));
const failsFor = (bad) => (key) => {
  if (bad.has(key)) throw new Error('a bug');
};

describe('keyed jobs', () => {
  it('run one job for a key at a time, and once more for all events that came meanwhile', async () => {
    const { clock, run, touch } = world();
    const jobs = run((_key, signal) => clock.sleep(1_000, signal));
    await clock.advance(500);
    for (let count = 0; count < 5; count += 1) touch('a');
    await clock.advance(10_000);
    expect(jobs.starts).toEqual(['a@0', 'b@0', 'c@0', 'a@1000']);
  });

  it('keep to the limit, and run a job again when it asks', async () => {
    const { clock, run } = world();
    const work = (key, signal) => clock.sleep(1_000, signal).then(() => (key === 'a' ? 5_000 : undefined));
    const jobs = run(work, { parallelMax: 2 });
    await clock.advance(6_500);
    expect(jobs.starts).toEqual(['a@0', 'b@0', 'c@1000', 'a@6000']);
  });

  it('abort a job for a restart and at the end of the term, and count neither as an error', async () => {
    const { clock, run, errors, store } = world();
    const signals = [];
    const jobs = run(async (_key, signal) => {
      signals.push(signal);
      await clock.sleep(1e9, signal);
      signal.throwIfAborted();
    });
    await clock.advance(100);
    jobs.restart('b');
    await clock.advance(100);
    expect(signals.map(({ aborted }) => aborted)).toEqual([false, true, false, false]);
    await endTerm();
    expect(signals.every(({ aborted }) => aborted)).toBe(true);
    expect([errors, store.subscriberCount]).toEqual([[], 0]);
  });

  it('back off from a failing key despite its events, and serve the others', async () => {
    const { clock, run, touch, errors } = world();
    const jobs = run(failsFor(new Set(['a'])), { parallelMax: 1 });
    await clock.advance(4_000);
    touch('a');
    touch('b');
    await clock.advance(90_000);
    expect(startsOf(jobs, 'a')).toEqual([0, 1, 3, 7, 15, 31, 61, 91].map((seconds) => `a@${seconds * 1_000}`));
    expect(startsOf(jobs, 'b')).toEqual(['b@0', 'b@4000']);
    expect(errors).toEqual(Array(8).fill('jobs'));
  });

  it('start all keys again after an event that they cannot follow, and let the store go on', async () => {
    const { clock, run, touch, errors, problems } = world();
    const jobs = run(() => undefined);
    await clock.advance(1_000);
    touch('unreadable');
    await clock.advance(60_000);
    expect([startsOf(jobs, 'c'), errors, problems()]).toEqual([['c@0', 'c@1000'], ['jobs'], []]);
  });

  it('keep a long pause for errors of their own, which are a problem at once', async () => {
    const { clock, run, problems } = world();
    const errors = { a: new Error('a bug'), b: new ReplicationError('not-leader', 'transferring leadership') };
    const work = (key) => {
      if (key in errors) throw errors[key];
    };
    const jobs = run(work, { retryMsMin: 900_000 });
    await clock.advance(1_500);
    expect([jobs.starts, problems().length]).toEqual([['a@0', 'b@0', 'c@0', 'b@1000'], 1]);
  });
});

describe('a key that keeps failing', () => {
  it('is a problem until it succeeds', async () => {
    const { clock, run, problems, store } = world();
    const bad = new Set(['a', 'b']);
    run(failsFor(bad));
    await clock.advance(14_000);
    expect(problems()).toEqual([]);
    await clock.advance(2_000);
    expect(problems()).toMatchObject([{ title: `The leader's controller "jobs" keeps failing` }]);
    expect(problems()[0].reason).toContain('2 items');
    bad.clear();
    await clock.advance(30_000);
    expect(store.view.cluster()).not.toHaveProperty('failingControllers');
  });

  it.each([
    ['meets it too', ['a'], 1],
    ['does not', [], 0],
  ])('stays a problem across an election, until the next leader %s', async (_, bad, count) => {
    const { clock, run, problems } = world();
    run(failsFor(new Set(['a'])));
    await clock.advance(20_000);
    await endTerm();
    run(failsFor(new Set(bad)));
    for (let second = 0; second < 60; second += 1) {
      await clock.advance(1_000);
      expect(problems()).toHaveLength(1);
    }
    await clock.advance(30_000);
    expect(problems()).toHaveLength(count);
  });

  it('is no error of the controller if replication failed', async () => {
    const { clock, run, problems, errors } = world();
    const jobs = run(() => Promise.reject(new ReplicationError('no-quorum', 'no quorum')));
    await clock.advance(20_000);
    expect([problems(), errors, startsOf(jobs, 'a').length]).toEqual([[], [], 21]);
  });

  it('holds back no other key of a decision, and does not end the term', async () => {
    const { clock, lead, problems, touch, errors } = world();
    const [bad, decided] = [new Set(['a']), []];
    const decision = {
      name: 'decision',
      keysOf: ({ kind }) => (kind === 'service' ? ['a', 'b'] : []),
      allKeys: () => ['a', 'b'],
      compute: (_view, key) => (failsFor(bad)(key), decided.push(key), { changes: [] }),
    };
    lead((dependencies) => new KeyedController({ ...dependencies, decision }));
    await clock.advance(17_000);
    touch('web');
    await clock.advance(1_000);
    expect([decided, errors.length, problems().length]).toEqual([['b', 'b'], 5, 1]);
    bad.clear();
    await clock.advance(30_000);
    expect([decided, problems()]).toEqual([['b', 'b', 'a'], []]);
  });
});

it.each(['keysOf', 'allKeys', 'initialSync'])('starts a decision again after an error in %s', async (step) => {
  const { clock, lead, touch, errors, problems } = world();
  const [bad, calls] = [new Set([step]), []];
  const call = (name, result) => (failsFor(bad)(name), calls.push(name), result);
  const decision = {
    name: 'decision',
    keysOf: ({ kind }) => (kind === 'service' ? call('keysOf', []) : []),
    allKeys: () => call('allKeys', ['a']),
    *initialSync() {
      yield;
      return call('initialSync', []);
    },
    compute: () => call('compute', { changes: [] }),
  };
  lead((dependencies) => new KeyedController({ ...dependencies, decision }));
  await clock.advance(20_000);
  expect(problems()).toHaveLength(step === 'keysOf' ? 0 : 1);
  touch('web');
  bad.clear();
  calls.length = 0;
  await clock.advance(30_000);
  expect([calls, errors.length > 0, problems()]).toEqual([['initialSync', 'allKeys', 'compute'], true, []]);
});
