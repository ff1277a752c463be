import { STACK_LABEL } from '@skep/objects';
import { aCluster, anId, aNode, aService, aTask, VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { recordStack } from '../../state/revision-content.ts';
import { RecentGroups } from './recent-groups.ts';
import { revisionFinder } from './task-revisions.ts';
import { RouteChecks } from '../../orchestration/revisions/route-checks.ts';
import { TermTimeline } from '../../state/reconcile/term-timeline.ts';
import { TrafficBoard } from './traffic-board.ts';
import { TrafficMonitor } from './traffic-monitor.ts';

const SHOP = anId('shop');
const routeOf = (host) => ({ host, path: '', stripPrefix: false, allowedAddresses: [] });
const viewerOf = (...stacks) => ({ name: 'u', role: 'viewer', stacks });
const failing = (path, rest) => ({ failures: [{ method: 'GET', path, status: 500, count: 1, ...rest }] });
const OF_BANK = { route: '*.bank.test', serviceName: 'bank', taskId: anId('tbank') };

/** Two stacks with a route and a task each, the dashboard's route, and three nodes, of which nc runs no proxy. */
function aWorld() {
  const clock = new VirtualClock();
  const store = new MemoryReplicatedStore(clock);
  const add = (kind, object) => store.seed({ action: 'create', kind, object });
  const proxy = { enabled: true, constraints: ['node.hostname!=nc'], dashboard: routeOf('admin.test') };
  add('cluster', { ...aCluster(), proxy });
  for (const hostname of ['na', 'nb', 'nc']) {
    add('node', aNode({ id: anId(hostname), description: { hostname }, status: { address: '10.0.0.1' } }));
  }
  for (const [name, host] of Object.entries({ shop: 'shop.test', bank: '*.bank.test' })) {
    const spec = { annotations: { name, labels: { [STACK_LABEL]: name } }, routes: { items: [routeOf(host)] } };
    add('service', aService({ id: anId(name), spec }));
    add('task', aTask({ id: anId(`t${name}`), serviceId: anId(name), serviceName: name, specVersion: 3 }));
  }
  const traffic = new TrafficBoard({ store, clock, timeline: new TermTimeline({ store, clock }) });
  const monitor = new TrafficMonitor({
    store,
    clock,
    traffic,
    routeChecks: new RouteChecks({ store, answers: traffic }),
  });
  const sequences = { na: 0, nb: 0, nc: 0 };
  const report = (node, ...samples) => {
    const source = { route: 'shop.test', serviceName: 'shop', taskId: anId('tshop') };
    const counts = { requestCount: 1, clientErrorCount: 0, serverErrorCount: 0, timeCounts: [], failures: [] };
    traffic.note(anId(node), {
      spanMs: 1_000,
      sequence: (sequences[node] += 1),
      samples: samples.map((one) => ({ ...source, ...counts, ...one })),
    });
  };
  const frame = async () => {
    const stop = new AbortController();
    const frames = [];
    const out = { write: async (message) => stop.abort(frames.push(message)) };
    await monitor.watch({ services: [] }, { principal: viewerOf('shop'), signal: stop.signal, out });
    return frames[0];
  };
  const paths = (principal, request) =>
    monitor.listFailures({ services: [], ...request }, principal).requests.map(({ path }) => path);
  return { clock, store, traffic, monitor, report, frame, paths, sequences };
}

it('warns of a success while the current version mostly answers 5xx', async () => {
  const { clock, store, monitor, report } = aWorld();
  const warning = (verdict = 'succeeded') =>
    monitor.withAnswersWarnings([{ serviceId: SHOP, verdict }])[0].answersWarning;
  report('na', { requestCount: 9, serverErrorCount: 8, ...failing('/') });
  expect(warning()).toBeUndefined();
  store.seed({ action: 'update', kind: 'service', object: { ...store.view.get('service', SHOP), specVersion: 3 } });
  expect([warning(), warning('progressing')]).toEqual([expect.stringContaining('8 of the last 9'), undefined]);
  await clock.advance(1_000);
  report('na', { requestCount: 5 });
  expect(warning()).toBeUndefined();
});

it('warns of an unchanged service whose errors began with the release behind it', async () => {
  const { clock, store, monitor, report } = aWorld();
  store.seed({ action: 'update', kind: 'service', object: { ...store.view.get('service', SHOP), specVersion: 3 } });
  report('na', { requestCount: 20 });
  await clock.advance(6_000);
  report('na', { requestCount: 8, serverErrorCount: 8, ...failing('/') });
  const [{ answersWarning }] = monitor.withAnswersWarnings([{ serviceId: SHOP, verdict: 'succeeded' }]);
  expect(answersWarning).toContain('8 of the last 8');
});

it('lists a 504 with the timeout that caused it', () => {
  const { monitor, report } = aWorld();
  const expired = { status: 504, timeout: { durationMs: 5_000, isIdleTimeout: false } };
  report('na', failing('/', expired));
  expect(monitor.listFailures({ services: [] }, viewerOf('shop')).requests).toMatchObject([expired]);
});

describe('the figures of a route', () => {
  it('have the percentiles of all nodes together', async () => {
    const { report, frame } = aWorld();
    report('na', { requestCount: 90, clientErrorCount: 2, timeCounts: [0, 90] });
    report('nb', { requestCount: 10, serverErrorCount: 1, timeCounts: [...Array(12).fill(0), 10] });
    expect(await frame()).toMatchObject({
      rows: [{ spanMs: 1_000, requestCount: 100, clientErrorCount: 2, serverErrorCount: 1, medianMs: 2, p95Ms: 125 }],
      warnings: [],
    });
  });

  it('are unknown without reports, and name a silent node', async () => {
    const { clock, traffic, report, frame } = aWorld();
    expect((await frame()).rows[0]).not.toHaveProperty('requestCount');
    report('na');
    expect(await frame()).toMatchObject({
      rows: [{ requestCount: 0 }],
      warnings: [expect.stringMatching('at nb are')],
    });
    await clock.advance(13_000);
    expect((await frame()).rows[0]).not.toHaveProperty('requestCount');
    expect(traffic.takeIncrements()).toMatchObject({ spanMs: 1_000, isPartial: true });
  });

  it('are partial in each step in which a node was silent, also if it is back at the end', async () => {
    const { clock, traffic, report } = aWorld();
    const isPartialAfter = async (...reports) => {
      for (const nodes of reports) {
        await clock.advance(5_000);
        for (const node of nodes) report(node);
      }
      return traffic.takeIncrements().isPartial;
    };
    const [one, both] = [['na'], ['na', 'nb']];
    await isPartialAfter(both);
    expect(await isPartialAfter(one, one, one)).toBe(true);
    expect(await isPartialAfter(one, one, both)).toBe(true);
    expect(await isPartialAfter(both, one, both)).toBe(false);
  });

  it('name a node for a minute after one of its reports was lost', async () => {
    const { clock, traffic, report, frame, sequences } = aWorld();
    const pass = async (seconds) => {
      for (let second = 0; second < seconds; second += 1) {
        for (const node of ['na', 'nb']) report(node);
        await clock.advance(1_000);
      }
      return [traffic.takeIncrements().isPartial, ...(await frame()).warnings];
    };
    await pass(1);
    sequences.nb += 1;
    expect(await pass(55)).toEqual([true, expect.stringContaining('at nb are missing')]);
    expect(await pass(10)).toEqual([false]);
  });

  it('count the measured time once for all nodes, and leave out a silence', async () => {
    const { clock, traffic, report } = aWorld();
    for (const pauseMs of [5_000, 60_000, 0]) {
      for (const node of ['na', 'nb']) report(node);
      await clock.advance(pauseMs);
    }
    expect([traffic.takeIncrements().spanMs, traffic.takeIncrements().spanMs]).toEqual([7_000, 0]);
  });

  it('cover the last minute, and reach the history once', async () => {
    const { clock, traffic, report, frame } = aWorld();
    for (let second = 0; second < 400; second += 1) {
      await clock.advance(1_000);
      report('na', { requestCount: second < 330 ? 1 : 10 });
    }
    const [{ requestCount, spanMs }] = (await frame()).rows;
    expect((requestCount * 1000) / spanMs).toBeCloseTo(10, 0);
    const take = () => traffic.takeIncrements().routes.find(({ serviceId }) => serviceId === SHOP).requestCount;
    expect([take(), take()]).toEqual([1_030, 0]);
  });

  it.each([
    ['a node without a proxy', 'nc', [{}]],
    ["another service's route", 'na', [{ route: OF_BANK.route }]],
    ['more errors than requests', 'na', [{ serverErrorCount: 2 }]],
    ['too many buckets', 'na', [{ timeCounts: Array(29).fill(1) }]],
    ['too many samples', 'na', Array(1_001).fill({})],
    ['too many failures', 'na', Array(501).fill(failing('/'))],
    ['a control character', 'na', [failing('/\u001b')]],
    ['a query', 'na', [failing('/?token')]],
    ['a long method', 'na', [failing('/', { method: 'M'.repeat(17) })]],
  ])('ignore a report with %s', (_, node, samples) => {
    const { traffic, report } = aWorld();
    report(node, ...samples);
    expect(traffic.takeIncrements().routes.filter(({ requestCount }) => requestCount > 0)).toEqual([]);
    expect(traffic.answersOf(SHOP)).toEqual([]);
  });
});

it("keeps the answers of a service's own tasks for five minutes, also when they are gone", async () => {
  const { clock, store, traffic, report } = aWorld();
  report('na', {}, { taskId: '' }, { taskId: OF_BANK.taskId });
  store.seed({ action: 'remove', kind: 'task', id: anId('tshop') });
  report('nb', { serverErrorCount: 1 });
  await clock.advance(290_000);
  traffic.dropStale();
  expect(traffic.answersOf(SHOP)).toMatchObject([{ specVersion: 3, count: 2, failedCount: 1 }]);
  await clock.advance(20_000);
  expect(traffic.answersOf(SHOP)).toEqual([]);
});

describe('failed requests', () => {
  it("are shown for the caller's stacks, and the dashboard's only to admins", () => {
    const { report, paths } = aWorld();
    const dashboard = { route: 'admin.test', serviceName: '', ...failing('/admin') };
    report('na', failing('/shop'), { ...OF_BANK, ...failing('/bank') }, dashboard);
    expect(paths(viewerOf('shop'))).toEqual(['/shop']);
    expect(paths(viewerOf('shop'), { stack: 'bank' })).toEqual([]);
    expect(() => paths(viewerOf('shop'), { host: 'my.bank.test' })).toThrow('No route has the host');
    expect(paths(viewerOf(), { host: 'My.Bank.test' })).toEqual(['/bank']);
    expect(paths(viewerOf()).sort()).toEqual(['/bank', '/shop']);
    expect(paths({ ...viewerOf(), role: 'admin' })).toContain('/admin');
  });

  it('are not pushed out by a flood on one path, or on another route', () => {
    const { traffic, report, paths } = aWorld();
    report('na', failing('/rare'));
    for (let at = 0; at < 300; at += 1) report('na', failing('/often'), { ...OF_BANK, ...failing(`/${at}`) });
    expect(paths(viewerOf('shop')).sort()).toEqual(['/often', '/rare']);
    expect(traffic.failedPathsOf(SHOP, 3).map(({ count }) => count)).toEqual([1, 300]);
    expect(traffic.failuresOf({ route: OF_BANK.route, serviceId: anId('bank') })).toHaveLength(100);
  });

  it('keep the time since which their path has not worked', async () => {
    const { clock, traffic, report } = aWorld();
    const startMs = clock.wallTimeMs();
    report('na', failing('/broken'), failing('/fixed'));
    await clock.advance(5_000);
    report('na', failing('/broken', { workedAgoMs: 9_000 }), failing('/fixed', { workedAgoMs: 2_000 }));
    expect(traffic.failedPathsOf(SHOP, 3).map((one) => one.failingSinceMs)).toEqual([startMs, startMs + 5_000]);
  });

  it('keep the latest time at which any proxy saw their method and path work', () => {
    const { clock, traffic, report } = aWorld();
    report('na', failing('/', { workedAgoMs: 3_000 }));
    report('nb', failing('/'), failing('/', { method: 'POST' }));
    expect(traffic.failedPathsOf(SHOP, 3).map((one) => one.workedAtMs)).toEqual([clock.wallTimeMs() - 3_000, 0]);
  });

  it('share their total limit', () => {
    const groups = new RecentGroups({ group: 3, total: 4 });
    for (const entry of ['a1', 'a2', 'a3', 'b1', 'b2', 'b3']) groups.update(entry[0], entry, () => entry);
    groups.keepOnly(() => true);
    expect(['a', 'b'].flatMap((group) => groups.entriesOf(group))).toEqual(['a2', 'a3', 'b2', 'b3']);
  });

  it('name the revision that their task came from, and none after a change by hand', () => {
    const { view } = aWorld().store;
    const recorded = { ...recordStack(view, 'shop', ''), stack: 'shop' };
    const revisions = [1, 2, 3].map((number) => ({ ...recorded, id: number, number, meta: { createdAtMs: number } }));
    const revisionOf = (spec) =>
      revisionFinder({ list: () => revisions })('shop', { serviceName: 'shop', spec, meta: { createdAtMs: 2 } });
    const { task } = view.get('service', SHOP).spec;
    expect(revisionOf(task)).toBe(2);
    expect(revisionOf({ ...task, container: { ...task.container, image: 'other' } })).toBeUndefined();
  });
});
