import { EMPTY_META, STACK_LABEL } from '@skep/objects';
import { anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { wallTimeline } from '../time-repair/timeline.ts';
import { ServiceWorld } from '../../testing/service-world.ts';
import { isRolledOut } from '../updates/rolled-out.ts';
import { rollbackTarget } from '../updates/service-versions.ts';
import { judgeChanges } from './judge-service.ts';

const PATHS = ['/', '/cart', '/search', '/login', '/news'];
const ROUTE = { host: 'shop.test', path: '', stripPrefix: false, allowedAddresses: [] };
const withTask = (fields) => (spec) => ({ ...spec, task: { ...spec.task, ...fields } });
const withImage = (image) => (spec) => withTask({ container: { ...spec.task.container, image } })(spec);
const isNew = (task) => task.spec.container.image === 'web:2';
const BROKEN = (task) => Number(isNew(task));

const needing = (service) => ({ dependsOn: { services: [{ service, condition: 'started' }] } });

/**
 * A service with visitors and a database. `failing` gives the chance that a task fails a request. With `nginx`, another
 * service with those fields has the route, and passes the requests on.
 */
class Site extends ServiceWorld {
  samples = [];
  paths = new Map();
  workedAtMs = new Map();
  failureStatus = 500;
  nextPath = () => this.random.pick(PATHS);
  hammeredPath = () => '/broken';
  failing = () => 0;
  /** Requests a second for a path that always fails. */
  hammering = () => 0;
  answers = {
    timeline: wallTimeline(() => this.now),
    answersOf: (id) => (id === this.front ? this.samples : []),
    baselineOf: () => [],
    failedPathsOf: (id, version) => (id === this.front ? [...(this.paths.get(version)?.values() ?? [])] : []),
  };

  constructor({ seed = 1, replicas = 1, rate = 10, noise = 0, nginx, ...update } = {}) {
    super(seed, 2);
    Object.assign(this, { rate, noise });
    const mounts = [{ type: 'volume', source: 'data', target: '/data', readOnly: false }];
    this.db = this.add('db', 'even', { mounts });
    this.web = this.add(
      'web',
      'odd',
      {},
      {
        mode: { kind: 'replicated', replicas },
        routes: { items: nginx ? [] : [ROUTE] },
        update: { failureAction: 'rollback', ...update },
      },
    );
    this.front = nginx ? this.add('nginx', 'odd', {}, { routes: { items: [ROUTE] }, ...nginx }) : this.web;
    this.run(nginx ? 32 : 16);
    this.now += 600_000;
    for (let second = 0; second < 30; second += 1, this.now += 1_000) this.visit();
  }

  add(name, zone, container = {}, rest = {}) {
    const task = {
      container: { image: `${name}:1`, ...container },
      networks: [{ target: 'net', aliases: [] }],
      placement: { constraints: [`node.labels.zone==${zone}`], preferences: [], platforms: [] },
    };
    const annotations = { name, labels: { [STACK_LABEL]: 'shop' } };
    return this.addService({ id: anId(name), spec: { annotations, task, ...rest } });
  }

  pin(id, serviceId) {
    const object = { id, meta: EMPTY_META, nodeId: this.running(serviceId)[0].nodeId };
    this.apply([{ action: 'create', kind: 'pin', object }]);
  }

  get status() {
    return this.service(this.web).updateStatus;
  }

  visit() {
    const tasks = this.running(this.web);
    const some = (rate) => Math.floor((2 * this.random.nextFloat() * rate) / tasks.length + this.random.nextFloat());
    const [front] = this.running(this.front);
    if (front === undefined) return;
    if (tasks.length === 0) {
      const { id: taskId, specVersion } = front;
      const count = Math.ceil(this.rate);
      for (const path of Array.from({ length: count }, this.nextPath)) this.fail(specVersion, path, 502);
      this.samples.push({ atMs: this.now, taskId, specVersion, count, failedCount: count });
    }
    for (const task of tasks) {
      const { id: taskId, specVersion } = this.front === this.web ? task : front;
      const [visits, hits] = [some(this.rate), some(this.hammering(task))];
      const chance = this.noise + this.failing(task, this.now - task.status.runningSinceMs);
      const failed = Array.from({ length: hits }, this.hammeredPath);
      for (const path of Array.from({ length: visits }, this.nextPath)) {
        if (this.random.chance(chance)) failed.push(path);
        else this.workedAtMs.set(path, this.now);
      }
      for (const path of failed) this.fail(specVersion, path);
      this.samples.push({ atMs: this.now, taskId, specVersion, count: visits + hits, failedCount: failed.length });
    }
  }

  fail(specVersion, path, status = this.failureStatus) {
    const paths = this.paths.get(specVersion) ?? new Map();
    const before = paths.get(path + status);
    const [count, workedAtMs] = [(before?.count ?? 0) + 1, this.workedAtMs.get(path) ?? 0];
    const failingSinceMs = before?.failingSinceMs >= workedAtMs ? before.failingSinceMs : this.now;
    paths.set(path + status, { method: 'GET', path, status, count, lastAtMs: this.now, failingSinceMs, workedAtMs });
    this.paths.set(specVersion, paths);
  }

  pass(seconds) {
    for (let second = 0; second < seconds; second += 1) {
      this.run(2);
      this.visit();
    }
  }

  /** Returns the state in which the update ends. `onStart` is called when the first new task runs. */
  release({ change = withImage('web:2'), onStart, each } = {}) {
    this.updateService(this.web, change);
    for (let second = 0; second < 300; second += 1) {
      this.pass(1);
      if (this.firstAtMs === undefined && this.running(this.web).some(isNew)) {
        this.firstAtMs = this.now;
        onStart?.(this);
      }
      each?.();
      if (this.status.state !== 'updating') break;
    }
    return this.status.state;
  }

  judge(timeoutMs = 0) {
    const changes = [{ serviceId: this.web, specVersion: 2 }];
    return judgeChanges(this.store, { changes, sinceAtMs: 0, timeoutMs }, this.now).states[0];
  }

  create(kind, object) {
    this.apply([{ action: 'create', kind, object: { meta: EMPTY_META, ...object } }]);
  }
}

const lose = (site) => (node) => ({
  ...node,
  status: { ...node.status, state: 'disconnected', sinceAtMs: site.now },
});
const broken = (options) => Object.assign(new Site(options), { failing: BROKEN });

describe('a release that answers 5xx', () => {
  it.each([
    ['rollback', 'rolled-back'],
    ['pause', 'paused'],
  ])('takes the action %s, and reports the counts apart from the paths', (failureAction, failure) => {
    const site = broken({ failureAction });
    site.release();
    expect(site.now - site.firstAtMs).toBeLessThan(15_000);
    site.pass(30);
    const state = site.judge();
    expect(state).toMatchObject({ verdict: 'failed', failure, failedPaths: { items: { length: 3 } } });
    expect(state.message).toMatch(/^[^/]*5xx answers to (\d+) of \1 requests, against 0 of \d+ for[^/]*$/);
    expect(isNew(site.store.get('task', state.suspectTaskId))).toBe(true);
  });

  it('neither succeeds, times out nor becomes a rollback target while it is suspect', () => {
    const site = broken({ rate: 3 });
    const seen = new Set();
    const note = () => seen.add(`${site.judge(1_000).verdict} ${isRolledOut(site.store, site.service(site.web))}`);
    expect(site.release({ each: () => site.status.holdReason && note() })).toBe('rollback-started');
    expect([...seen]).toEqual(['progressing false']);
  });

  it('fails as a canary that waits for promotion, unless the old tasks fail too', () => {
    for (const [failing, state] of [
      [BROKEN, 'paused'],
      [() => 1, 'canary'],
    ]) {
      const site = new Site({ replicas: 3, canary: 1, rate: 30, failureAction: 'pause' });
      expect(site.release()).toBe('canary');
      site.failing = failing;
      site.pass(30);
      expect(site.status.state).toBe(state);
    }
  });

  it('fails as a canary that follows another bad one', () => {
    const site = new Site({ replicas: 3, canary: 1, rate: 30, failureAction: 'pause' });
    site.failing = (task) => Number(task.specVersion > 1);
    expect(site.release()).toBe('paused');
    site.pass(60);
    site.release({ change: withImage('web:3') });
    site.pass(30);
    expect(site.status.state).toBe('paused');
  });

  // This seed has no chance surge of requests, which would excuse the failures.
  it('fails at a smaller share only with a stricter ratio', () => {
    const outcome = (maxErrorRatio) =>
      Object.assign(new Site({ seed: 3, rate: 50, maxErrorRatio }), { failing: (task) => BROKEN(task) / 4 }).release();
    expect([outcome(undefined), outcome(0.05)]).toEqual(['completed', 'rollback-started']);
  });

  it.each([10, 100])("fails although the site's only path has failed before, at %d requests a second", (rate) => {
    const site = Object.assign(broken(), { nextPath: () => '/' });
    site.fail(1, '/');
    expect(site.release({ onStart: () => Object.assign(site, { rate }) })).toBe('rollback-started');
  });

  it('fails on paths that are each requested once', () => {
    const site = Object.assign(broken(), { nextPath: () => `/orders/${site.random.nextFloat()}` });
    expect(site.release()).toBe('rollback-started');
  });

  it('fails for 502s only if a health check has passed, or the tasks have had two minutes to start', () => {
    const outcome = (options, health) => {
      const change = (spec) => withTask({ container: { ...spec.task.container, image: 'web:2', health } })(spec);
      return Object.assign(broken(options), { failureStatus: 502 }).release({ change });
    };
    expect(outcome({ monitorMs: 100_000 })).toBe('completed');
    expect(outcome({ monitorMs: 130_000 })).toBe('rollback-started');
    expect(outcome({}, { test: ['CMD', 'true'] })).toBe('rollback-started');
  });

  it('fails although a node was lost just before, if the old version has answered well since', () => {
    const site = broken();
    site.setNode(anId('n2'), lose(site));
    site.pass(8);
    expect(site.release()).toBe('rollback-started');
  });

  it('fails although the only old task took long to exit', () => {
    const site = broken({ order: 'stop-first' });
    site.updateService(site.web, withImage('web:2'));
    while (site.store.tasksOfService(site.web).every((task) => !isNew(task))) site.pass(1);
    site.now += 10_000;
    site.pass(40);
    expect(site.status.state).toBe('rollback-completed');
  });

  it('fails again right after its rollback', () => {
    const site = broken();
    site.release();
    site.pass(30);
    expect(site.release()).toBe('rollback-started');
  });

  it('fails on a path that has failed before, shortly after another bad release', () => {
    const site = broken();
    site.nextPath = () => '/';
    site.fail(1, '/');
    for (const sample of site.samples.slice(-30, -10))
      Object.assign(sample, { specVersion: 0, failedCount: sample.count });
    expect(site.release()).toBe('rollback-started');
  });

  it('fails once a database that the same deploy restarted has had time to recover', () => {
    const site = broken();
    site.pin('data', site.db);
    site.updateService(site.db, withImage('db:2'));
    expect(site.release()).toBe('rollback-started');
    expect(site.now - site.running(site.db)[0].status.runningSinceMs).toBeGreaterThan(30_000);
  });

  it('is never blamed on a database that has changed with it and works', () => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const site = broken({ seed, replicas: 6, rate: 4, parallelism: 0 });
      site.updateService(site.db, withImage('db:2'));
      expect(site.release(), `seed ${seed}`).toBe('rollback-started');
      expect(site.service(site.db).updateStatus.state, `seed ${seed}`).toBe('completed');
    }
  });

  it('fails after its migration has completed', () => {
    const site = broken();
    const id = site.add('migrate', 'odd', {}, { mode: { kind: 'replicated-job' } });
    site.pass(10);
    expect(site.release({ onStart: () => site.end(site.running(id)[0], 'complete') })).toBe('rollback-started');
  });
});

describe('errors fail no update', () => {
  it.each([{ maxErrorRatio: 1 }, { failureAction: 'continue' }, { rate: 0 }, { rate: 0.7 }, { noise: 0.2 }])(
    'with %j',
    (options) => {
      expect(broken(options).release()).toBe('completed');
    },
  );

  const operate = (site, operation) => site.create('pin', { id: 'data', nodeId: anId('n2'), operation });
  it.each([
    ['the leader changes', (site) => site.samples.splice(0)],
    ['maintenance begins', (site) => site.create('maintenance', { id: 'shop' })],
    ['the database keeps crashing', (site) => site.updateService(site.db, withImage('broken:1'))],
    ["the database's node is lost", (site) => site.setNode(anId('n2'), lose(site))],
    ['a backup pauses the database', (site) => operate(site, { kind: 'backup', endedAtMs: 0, stoppedAtMs: site.now })],
    ['the database is restored', (site) => operate(site, { kind: 'restore', endedAtMs: site.now })],
    ['a migration runs', (site) => site.add('migrate', 'odd', {}, { mode: { kind: 'replicated-job' } })],
  ])('if %s just as the only new task starts', (_, onStart) => {
    const site = broken();
    expect(site.release({ onStart })).toBe('completed');
    expect(site.now - site.firstAtMs).toBeLessThanOrEqual(21_000);
  });

  it.each([
    ['a forced restart', withTask({ forceUpdate: 1 })],
    ['a move', withTask({ placement: { constraints: ['node.labels.zone==even'], preferences: [], platforms: [] } })],
  ])('that is only %s', (_, change) => {
    const site = Object.assign(new Site(), { failing: (task) => task.specVersion - 1 });
    expect(site.release({ change })).toBe('completed');
  });

  it('that is a rollback', () => {
    const site = new Site();
    site.release();
    site.failing = (task) => 1 - BROKEN(task);
    site.rollBack(site.web, 0);
    site.pass(40);
    expect(site.status.state).toBe('rollback-completed');
  });

  it('that tries to fix a paused one', () => {
    const site = broken({ failureAction: 'pause' });
    expect(site.release()).toBe('paused');
    site.failing = () => 1;
    expect(site.release({ change: withImage('web:3') })).toBe('completed');
  });

  it.each(['stop-first', 'start-first'])(
    'if the visitors left before a %s, and another finds a broken path',
    (order) => {
      const site = Object.assign(new Site({ rate: 3, order }), { rate: 0, hammering: (task) => 5 * BROKEN(task) });
      site.pass(2);
      expect(site.release()).toBe('completed');
    },
  );

  it('if a migration that only the new version needs began before', () => {
    const site = broken();
    site.add('migrate', 'odd', {}, { mode: { kind: 'replicated-job' } });
    site.pass(20);
    expect(site.release()).toBe('completed');
  });

  it.each([
    ['a broken path that nobody has requested', 10, () => {}],
    ['a path that worked long ago', 10, (site) => site.workedAtMs.set('/broken', site.now - 400_000)],
    [
      'a path that broke under the old version',
      10,
      (site) => {
        site.workedAtMs.set('/broken', site.now - 20_000);
        site.fail(1, '/broken');
      },
    ],
    ['crawling broken paths', 50, (site) => Object.assign(site, { hammeredPath: () => `/${site.random.nextFloat()}` })],
  ])('if the only client turns to %s', (_, rate, prepare) => {
    const site = new Site();
    prepare(site);
    expect(site.release({ onStart: () => Object.assign(site, { rate: 0, hammering: () => rate }) })).toBe('completed');
  });
});

describe("a release behind the user's own proxy", () => {
  const nginx = needing('web');
  const withContainer = (fields) => (spec) =>
    withTask({ container: { ...spec.task.container, image: 'web:2', ...fields } })(spec);
  const stateOf = (site, id) => site.service(id).updateStatus.state;

  it.each([{ nginx }, { nginx, replicas: 2, order: 'start-first' }, { nginx, replicas: 5 }])(
    'is rolled back each time that it answers 5xx, with %j',
    (options) => {
      const site = broken(options);
      expect(site.release()).toBe('rollback-started');
      while (site.status.state === 'rollback-started') site.pass(1);
      expect(site.judge().message).toMatch(/against 0 of \d+ .*on the routes of nginx/);
      expect(site.release()).toBe('rollback-started');
    },
  );

  it('is rolled back together with a worker of the same release', () => {
    const site = broken({ nginx, replicas: 2 });
    const worker = site.add('worker', 'odd', {}, { update: { failureAction: 'rollback', monitorMs: 60_000 } });
    const services = ['web', 'worker'].map((service) => ({ service, condition: 'started' }));
    site.updateService(site.front, (spec) => ({ ...spec, dependsOn: { services } }));
    site.pass(20);
    site.updateService(worker, withImage('worker:2'));
    expect(site.release()).toBe('rollback-started');
    site.pass(30);
    expect(stateOf(site, worker)).toBe('rollback-completed');
  });

  it('is rolled back although a path has long been broken', () => {
    const site = Object.assign(broken({ nginx, rate: 20 }), { hammering: () => 1 });
    site.fail(1, '/broken');
    Object.assign(site.paths.get(1).get('/broken500'), { count: 1_600, failingSinceMs: 0 });
    expect(site.release()).toBe('rollback-started');
  });

  const FAULTS = {
    'web alone': (isWebNew) => isWebNew,
    'the proxy alone': (_, isProxyNew) => isProxyNew,
    'a mix of versions': (isWebNew, isProxyNew) => isWebNew !== isProxyNew,
  };
  it.each([
    ['a mix of versions', ['rollback', 'rollback'], ['completed', 'completed']],
    ['web alone', ['rollback', 'pause'], ['rollback-completed', 'completed']],
    ['web alone', ['rollback', 'rollback'], ['rollback-completed', 'rollback-completed']],
    ['web alone', ['pause', 'pause'], ['paused', 'completed']],
    ['web alone', ['continue', 'pause'], ['completed', 'completed']],
    ['the proxy alone', ['rollback', 'pause'], ['completed', 'paused']],
  ])('that changes the proxy too, where %s fails and the actions are %j, ends as %j', (fault, actions, states) => {
    const [own, update] = actions.map((failureAction) => ({ failureAction }));
    const site = new Site({ nginx: { ...nginx, update }, monitorMs: 20_000, ...own });
    const isProxyNew = () => site.running(site.front)[0].spec.container.image === 'nginx:2';
    site.failing = (task) => Number(FAULTS[fault](isNew(task), isProxyNew()));
    site.updateService(site.front, withImage('nginx:2'));
    expect(site.release()).toBe('completed');
    site.pass(60);
    expect([stateOf(site, site.web), stateOf(site, site.front)]).toEqual(states);
    expect(site.judge().verdict).toBe(states[0] === 'completed' ? 'succeeded' : 'failed');
    expect(rollbackTarget(site.service(site.web))?.spec.task.container.image).not.toBe('web:2');
  });

  it.each([
    [25_000, 'completed'],
    [Infinity, 'rollback-started'],
  ])('that the proxy avoids for %d ms is %s', (forMs, state) => {
    const failing = (task, ageMs) => Number(isNew(task) && ageMs < forMs);
    const site = Object.assign(new Site({ nginx }), { failureStatus: 502, failing });
    expect(site.release({ change: withContainer({ health: { test: ['CMD', 'true'] } }) })).toBe(state);
  });

  it.each([
    ['files', 'paused'],
    ['other', 'rollback-started'],
  ])('with the volume "files", if %s is pinned, is %s', (pinned, state) => {
    const mounts = [{ type: 'volume', source: 'files', target: '/files', readOnly: false }];
    const site = broken({ nginx });
    expect(site.release({ change: withContainer({ mounts }), onStart: () => site.pin(pinned, site.web) })).toBe(state);
  });

  it.each([
    ['only shares a network with it', {}],
    ['depends on other services only', needing('db')],
    ['is of another stack', { ...nginx, annotations: { name: 'nginx', labels: { [STACK_LABEL]: 'edge' } } }],
  ])('is not judged if the proxy %s', (_, fields) => {
    expect(broken({ nginx: fields }).release()).toBe('completed');
  });

  it('is not blamed for more errors than its canary can cause', () => {
    const site = new Site({ nginx, replicas: 3, canary: 1 });
    site.release({ onStart: () => Object.assign(site, { failing: () => 1 }) });
    site.pass(30);
    expect(site.status.state).toBe('canary');
  });

  it('is not blamed for a path that broke before it', () => {
    const site = new Site({ nginx });
    site.workedAtMs.set('/broken', site.now - 20_000);
    site.fail(1, '/broken');
    site.pass(1);
    expect(site.release({ onStart: () => Object.assign(site, { rate: 0, hammering: () => 10 }) })).toBe('completed');
  });
});

it.each([{}, { nginx: needing('web') }])(
  'takes no longer over a good release, even with a brief warm-up, with %j',
  (options) => {
    const site = new Site({ replicas: 2, noise: 0.02, ...options });
    site.failing = (_, ageMs) => Number(ageMs < 3_000);
    site.release();
    const lastStartMs = Math.max(...site.running(site.web).map(({ status }) => status.runningSinceMs));
    expect(site.status.completedAtMs).toBe(lastStartMs + 5_000);
  },
);

// The full suite runs these at a low priority, beside the lab.
describe.each([
  { nginx: undefined, withinMs: 30_000 },
  { nginx: needing('web'), withinMs: 45_000 },
])('under noisy traffic, with the proxy $nginx', { timeout: 1_800_000 }, ({ nginx, withinMs }) => {
  const variedSite = (seed, rates) =>
    new Site({
      seed,
      nginx,
      replicas: 1 + (seed % 3),
      order: seed % 2 === 0 ? 'stop-first' : 'start-first',
      rate: rates[seed % 5],
      noise: [0, 0, 0.001, 0.005, 0.01, 0.02, 0.04][seed % 7],
      monitorMs: seed % 11 < 3 ? 20_000 : 5_000,
    });
  const outage = (site, fromMs, forMs) => {
    site.failing = () => Number(site.now >= fromMs && site.now < fromMs + forMs);
  };
  const MISHAPS = {
    'warm-up': (site) => {
      const forMs = site.random.nextInt(0, 9_000);
      site.failing = (_, ageMs) => Number(ageMs < forMs);
    },
    burst: (site) => outage(site, site.now + site.random.nextInt(0, 20_000), 4_000),
    hammer: (site) => Object.assign(site, { hammering: (task) => 100 * BROKEN(task) }),
    'external database': (site) => {
      outage(site, site.now, Infinity);
      site.pass(3);
    },
    'database restart': (site) => {
      site.updateService(site.db, withImage('db:2'));
      site.failing = (task) =>
        Number(isNew(task) && !(site.now - site.running(site.db)[0]?.status.runningSinceMs > 9_000));
    },
    surge: (site) => Object.assign(site, { rate: site.rate * 3, noise: 0.3 }),
    'visitors give way to a hammer': (site) => {
      const { rate } = site;
      site.hammering = (task) => rate * BROKEN(task);
      site.failing = (task) => (isNew(task) ? (site.rate = 0) : 0);
    },
    lull: (site) => Object.assign(site, { rate: site.rate / 5, noise: 0.2 }),
  };

  it('none of 1,000 good releases is rolled back', () => {
    const undone = [];
    for (let seed = 1; seed <= 1_000; seed += 1) {
      const site = variedSite(seed, [0.5, 2, 5, 20, 100]);
      const name = site.random.pick(Object.keys(MISHAPS));
      MISHAPS[name](site);
      if (site.release() !== 'completed') undone.push(`seed ${seed}, ${name}: ${site.status.message}`);
    }
    expect(undone).toEqual([]);
  });

  it(`at least 95 of 100 bad ones are, within ${withinMs} ms`, () => {
    const missed = [];
    for (let seed = 1; seed <= 100; seed += 1) {
      const site = Object.assign(variedSite(seed, [3, 5, 10, 20, 100]), { failing: BROKEN });
      if (site.release() !== 'rollback-started' || site.now - site.firstAtMs > withinMs) missed.push(seed);
    }
    expect(missed.length, `seeds ${missed.join()}`).toBeLessThanOrEqual(5);
  });
});
