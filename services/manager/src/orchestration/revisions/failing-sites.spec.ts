// Whole releases under traffic, from the proxy's reports to the stack's history.
import { describe, expect, it } from 'vitest';
import { aCall } from '../../../testing/control-fixture.ts';
import { behind, DATA, front, ROLLBACK, Site, updating } from '../../../testing/site-world.ts';
import { failingRoutesRecorder } from '../../monitoring/problems/failing-routes.ts';
import { computeProblems } from '../../monitoring/problems/problems.ts';
import { TrafficMonitor } from '../../monitoring/traffic/traffic-monitor.ts';
import { RouteChecks } from './route-checks.ts';

describe('a backend with data', () => {
  it.each([1, 2])('fails its release beside front:%d, and only a user rolls it back', async (frontTag) => {
    const site = await Site.serving(behind(1, DATA));
    await site.release(behind(500, DATA, frontTag), { rollbackOnFailure: true });
    expect(site.history).toEqual(['deploy succeeded', 'deploy failed']);
    expect(site.revisions[0].error).toMatch(/^Service shop_web .*5xx.*no automatic rollback/);
    expect(site.images).toBe(`front:${frontTag} web:500`);
    await site.rollBack();
    expect(site.images).toBe('front:1 web:1');
  });

  it('may take half a minute to recover', async () => {
    const site = await Site.serving(behind(1, DATA));
    const readyAtMs = site.fixture.clock.nowMs + 30_000;
    site.failedShare = () => Number(site.fixture.clock.nowMs < readyAtMs);
    await site.release(behind(2, DATA));
    expect(site.history).toEqual(['deploy succeeded', 'deploy succeeded']);
  });

  it('does not hold back a fix in the service that depends on it', async () => {
    const site = await Site.serving(behind(1, DATA));
    site.failedShare = () => Number(site.images === 'front:1 web:2');
    await site.release(behind(2, DATA));
    await site.release(behind(2, DATA));
    expect(site.stateOf('web')).toBe('paused');
    await site.release(behind(2, DATA, 2));
    expect(site.history).toEqual(['deploy succeeded', 'deploy failed', 'deploy succeeded']);
  });

  it.each([
    [[500, 1, 1], 'db:500 front:1 web:1'],
    [[500, 2, 1], 'db:500 front:1 web:2'],
    [[500, 2, 2], 'db:500 front:2 web:2'],
    [[2, 500, 1], 'db:2 front:1 web:1'],
    [[2, 500, 2], 'db:2 front:1 web:1'],
    [[2, 1, 500], 'db:2 front:1 web:1'],
  ])('in a failed release of db, web and front as %j leaves %s', async (tags, images) => {
    const file = (db, web, frontTag) => ({
      db: { image: `db:${db}`, ...DATA },
      ...behind(web, { depends_on: ['db'], ...ROLLBACK }, frontTag),
    });
    const site = await Site.serving(file(1, 1, 1));
    await site.release(file(...tags), { rollbackOnFailure: true });
    expect([site.history[1], site.images]).toEqual(['deploy failed', images]);
  });
});

describe('the answers before an update', () => {
  it.each([
    [500, 'rollback-completed'],
    [2, 'completed'],
  ])('outlast a slow rollout of web:%d, which ends as %s, and are then dropped', async (tag, state) => {
    const slow = updating({ failure_action: 'rollback', delay: '7m' }, 2);
    const site = await Site.serving(behind(1, slow));
    await site.release(behind(tag, slow), { seconds: 500 });
    expect(site.stateOf('web')).toBe(state);
    expect(site.traffic.baselineOf(site.service('shop_front').id)).toEqual([]);
  });

  it("outlast a canary's wait for promotion", async () => {
    const canary = updating({ failure_action: 'rollback', 'x-canary': 1 }, 3);
    const site = await Site.serving(behind(1, canary));
    await site.release(behind(500, canary), { seconds: 500 });
    await site.api.Control.steerUpdate({ reference: 'shop_web', steering: 'promote' }, aCall());
    await site.pass(60);
    expect(site.images).toBe('front:1 web:1');
    await site.release(behind(1, canary), { seconds: 1 });
    expect(site.revisions.slice(0, 2)).toMatchObject([
      { cause: 'found', origin: { message: 'after the automatic rollback of shop_web' } },
      { state: 'failed', error: expect.stringContaining('5xx') },
    ]);
  });
});

it.each([
  ['500a', 'front:1 web:1'],
  [2, 'front:1 web:2'],
])('compares web:%s with the good version, and not with the bad canary that it replaces', async (tag, images) => {
  const canary = updating({ failure_action: 'rollback', 'x-canary': 1 }, 3);
  const site = await Site.serving(behind(1, canary));
  for (const one of [500, tag]) await site.release(behind(one, canary));
  await site.api.Control.steerUpdate({ reference: 'shop_web', steering: 'promote' }, aCall());
  await site.pass(60);
  expect(site.images).toBe(images);
});

it("warns of a backend's errors once, and not while their fix is under way", async () => {
  const site = await Site.serving(behind(1));
  site.failedShare = () => 1;
  await site.pass(10);
  const monitor = new TrafficMonitor({ ...site.fixture, traffic: site.traffic, routeChecks: site.routeChecks });
  const warningsOf = (verdicts) =>
    monitor
      .withAnswersWarnings(
        Object.entries(verdicts).map(([name, verdict]) => ({ serviceId: site.service(`shop_${name}`).id, verdict })),
      )
      .flatMap(({ answersWarning }) => answersWarning?.split(' answered')[0] ?? []);
  expect(warningsOf({ web: 'succeeded' })).toEqual(['shop_front in front of it']);
  expect(warningsOf({ web: 'succeeded', front: 'succeeded' })).toEqual(['its tasks']);
  expect(warningsOf({ web: 'progressing', front: 'succeeded' })).toEqual([]);
});

it('rolls back every changed service, also if one of them hands over a backup policy', async () => {
  const file = (tag, frontTag, volumes) => ({
    db: { image: 'db:1' },
    web: { image: `web:${tag}`, depends_on: ['db'], ...ROLLBACK },
    front: front(frontTag, { depends_on: ['web'], volumes, ...ROLLBACK }),
    worker: { image: 'worker:1', volumes: ['data:/data'] },
  });
  const heldBy = (service) => ({ data: { 'x-backup': { schedule: '0 3 * * *', service } } });
  const site = await Site.serving(file(1, 1, []), heldBy('worker'));
  await site.release(file(500, 2, ['data:/data']), { ...heldBy('front'), seconds: 1 });
  expect(site.policy()).toContain('shop_front');
  await site.pass(90);
  expect(site.policy()).toContain('shop_worker');
  expect(site.images).toBe('db:1 front:1 web:1 worker:1');
});

describe.each([
  ['a routed service', (tag, more) => ({ front: front(tag, more) })],
  ['a backend', behind],
])('after %s has broken the site', (_, file) => {
  async function aBrokenSite() {
    const site = await Site.serving(file(1));
    await site.release(file(500));
    return site;
  }

  it('a fix that does not help stays deployed, fails, and is no rollback target', async () => {
    const site = await aBrokenSite();
    for (const tag of ['500a', '500a', '500b']) await site.release(file(tag), { rollbackOnFailure: true });
    expect(site.images).toContain(':500b');
    expect(site.revisions[0]).toMatchObject({ error: expect.stringContaining('500'), failedPaths: { items: ['/'] } });
    await site.release(file(2), { seconds: 8 });
    expect(site.history.slice(1)).toEqual(['deploy failed', 'deploy failed', 'deploy failed', 'deploy succeeded']);
    await site.rollBack();
    expect(site.revisions[0].restoredNumber).toBe(1);
  });

  it.each([
    [1, [3]],
    [0, []],
  ])('an unchanged deploy with a share of %d errors blames %j', async (share, numbers) => {
    const site = await aBrokenSite();
    await site.release(file('500a'));
    site.failedShare = () => share;
    await site.pass(20);
    await site.release(file('500a'), { seconds: 0 });
    expect(site.revisions.slice(0, 1).flatMap(({ number, failedPaths }) => (failedPaths ? number : []))).toEqual(
      numbers,
    );
  });

  it('a fix that works only later becomes a rollback target', async () => {
    const site = await aBrokenSite();
    await site.release(file('500a'));
    site.failedShare = () => 0;
    await site.pass(20);
    await site.release(file(2));
    expect(site.history.slice(2)).toEqual(['deploy failed', 'found succeeded', 'deploy succeeded']);
  });

  it.each([3, 8])('a fix that does not help also fails if it comes after %d s, before the verdict', async (seconds) => {
    const site = await Site.serving(file(1));
    await site.release(file(500), { seconds });
    await site.release(file('500a'));
    expect(site.history).toEqual(['deploy succeeded', 'deploy superseded', 'deploy failed']);
  });

  it.each([
    [1, 'paused'],
    [0, 'completed'],
  ])('an update that is resumed with a share of %d errors is %s', async (share, state) => {
    const site = await aBrokenSite();
    const [name] = Object.keys(file(1));
    site.failedShare = () => share;
    await site.api.Control.steerUpdate({ reference: `shop_${name}`, steering: 'resume' }, aCall());
    await site.pass(30);
    expect(site.stateOf(name)).toBe(state);
  });

  it('a fix succeeds if it allows any share of errors', async () => {
    const site = await aBrokenSite();
    await site.release(file('500a', updating({ 'x-max-error-ratio': 1 })));
    expect(site.history.at(-1)).toBe('deploy succeeded');
  });
});

describe('a route that has failed a release, and has no visitors', () => {
  class WatchedSite extends Site {
    hasVisitors = false;
    requestedCount = 0;
    recorder = this.elect();

    /** A new leader knows only what is stored. */
    elect() {
      const ask = async (_, { probes }) => {
        this.requestedCount += probes.length;
        return { routeStatuses: { items: probes.map(() => this.statusOf()) } };
      };
      const checks = new RouteChecks({ store: this.store, answers: this.traffic, ask });
      return (this.recorder = failingRoutesRecorder(this.traffic, checks));
    }

    async run(forMs) {
      await super.run(forMs);
      const { changes } = this.recorder.compute(
        this.store.view,
        this.service('shop_front').id,
        this.fixture.clock.nowMs,
      );
      for (const change of changes) await this.store.propose(change);
    }

    get problems() {
      const all = computeProblems(this.store.view, { hasLeader: true, members: [] }, this.fixture.clock.nowMs);
      return all.filter(({ kind }) => kind === 'route').map(({ title }) => title);
    }
  }
  const PROBLEMS = ['shop_front answers 500 on shop.test'];

  async function broken({ featureLevel = 13, ...options } = {}) {
    const site = await WatchedSite.serving({ front: front(1) }, { seconds: 10 });
    site.store.seed({ action: 'update', kind: 'cluster', object: { ...site.store.view.cluster(), featureLevel } });
    await site.release({ front: front(500) }, { seconds: 45, ...options });
    return site;
  }

  it('is looked at when its release ends, and again as soon as the proxy can have answered', async () => {
    const site = await broken();
    const [{ view }, { nowMs }, { id }] = [site.store, site.fixture.clock, site.service('shop_front')];
    const recorder = site.elect();
    const [object] = view.list('revision').filter(({ state }) => state === 'failed');
    expect(recorder.keysOf({ kind: 'revision', object }, view)).toEqual([id]);
    expect(recorder.compute(view, id, nowMs).requeueAtMs - nowMs).toBeLessThan(1_000);
  });

  it('is a problem, and is requested once a minute, until it answers', async () => {
    const site = await broken();
    await site.pass(240);
    expect([site.problems, site.requestedCount]).toEqual([PROBLEMS, 5]);
    site.statusOf = () => 200;
    await site.pass(240);
    expect([site.problems, site.requestedCount]).toEqual([[], 6]);
  });

  it('stays a problem under a new leader that gets no answer', async () => {
    const site = Object.assign(await broken(), { statusOf: () => 0 });
    site.elect();
    await site.pass(240);
    expect(site.problems).toEqual(PROBLEMS);
  });

  it('is no problem as soon as a release has repaired it', async () => {
    const site = await broken();
    await site.release({ front: front(2) }, { seconds: 15 });
    expect(site.problems).toEqual([]);
  });

  it.each([
    ['its automatic rollback', { rollbackOnFailure: true }],
    ['a manager of the previous release', { featureLevel: 12 }],
  ])('is not requested with %s', async (_, options) => {
    const site = await broken(options);
    expect([site.problems, site.requestedCount]).toEqual([[], 0]);
  });
});
