// Releases that only the probe of their routes can judge, and what their automatic rollback touches.
import { describe, expect, it } from 'vitest';
import { behind, front, Site, updating } from '../../../testing/site-world.ts';

const UNDO = { rollbackOnFailure: true };
const DATA = { volumes: ['data:/data'] };

async function aQuietSite(file) {
  const site = Object.assign(await Site.serving(file, { seconds: 10 }), { hasVisitors: false });
  await site.pass(70);
  return site;
}

describe('a site without visitors', () => {
  it.each([
    ['its routed service', (tag) => ({ front: front(tag) }), 'front:1'],
    ['a service behind that', behind, 'front:1 web:1'],
  ])('is rolled back if %s keeps answering 500', async (_, file, images) => {
    const site = await aQuietSite(file(1));
    await site.release(file(500), UNDO);
    expect(site.history).toEqual(['deploy succeeded', 'deploy failed', 'rollback succeeded']);
    expect(site.revisions[1].error).toBe(
      'Route shop.test of shop_front keeps answering 500. It answered before this release.',
    );
    expect(site.images).toBe(images);
  });

  it('is rolled back if it hangs until the proxy answers 504 after a minute', async () => {
    const site = await aQuietSite(behind(1));
    site.statusOf = (_, deadlineMs) => (site.failedShare() === 0 ? 200 : deadlineMs > 60_000 ? 504 : 0);
    await site.release(behind(500), UNDO);
    expect(site.history).toEqual(['deploy succeeded', 'deploy failed', 'rollback succeeded']);
  });

  it('stays as deployed if the route was failing before, whichever service changes', async () => {
    const file = (tag) => ({ front: front(1), worker: { image: `worker:${tag}` } });
    const site = Object.assign(await aQuietSite(file(1)), { statusOf: () => 500 });
    await site.release(file(2), UNDO);
    expect([site.history.at(-1), site.images]).toEqual(['deploy failed', 'front:1 worker:2']);
  });

  it.each([200, 302, 401, 404, 0])('passes with status %d, as early as without a probe', async (status) => {
    const secondsOf = async (proxy) => {
      const site = Object.assign(await aQuietSite(behind(1)), { statusOf: () => status });
      site.describeProxy(proxy);
      await site.release(behind(2), { seconds: 0 });
      for (let seconds = 0; seconds < 20; seconds += 1, await site.pass(1)) {
        if (site.revisions[0].state === 'succeeded') return seconds;
      }
      throw new Error('It has not succeeded.');
    };
    expect(await secondsOf({ serving: true })).toBe(await secondsOf({ serving: false }));
  });

  it('is asked once before and once after, for the path of its check, and not for a redirect', async () => {
    const routes = [
      'shop.test/a:80,tls=off',
      'shop.test:80,tls=off,check=/up',
      'host=www.test,tls=off,redirect=shop.test',
    ];
    const file = (tag) => ({ front: front(tag, { 'x-routes': routes }) });
    const [site, paths] = [await aQuietSite(file(1)), []];
    site.statusOf = ({ path }) => paths.push(path) && 200;
    await site.release(file(2));
    expect(paths).toEqual(['/a', '/up', '/a', '/up']);
  });

  it.each([
    ['allows any share of errors', { serving: true }, updating({ 'x-max-error-ratio': 1 })],
    ['has no proxy that serves yet', { serving: false }, {}],
  ])('passes if it %s', async (_, proxy, more) => {
    const site = await aQuietSite(behind(1));
    site.describeProxy(proxy);
    await site.release(behind(500, more));
    expect(site.history.at(-1)).toBe('deploy succeeded');
  });

  it.each([
    [[2, 500], 'db:2 front:1 web:1', 'rollback succeeded'],
    [[500, 1], 'db:500 front:1 web:1', 'deploy failed'],
  ])('keeps its pinned service after a release of %j', async (tags, images, last) => {
    const file = (db, web) => ({ db: { image: `db:${db}`, ...DATA }, ...behind(web, { depends_on: ['db'] }) });
    const site = await aQuietSite(file(1, 1));
    await site.release(file(...tags), UNDO);
    expect([site.images, site.history.at(-1)]).toEqual([images, last]);
  });
});

describe('a rollback', () => {
  it.each([
    ['a stack', undefined],
    ['one service', 'shop_front'],
  ])('of %s fails if its route keeps answering 500', async (_, service) => {
    const site = await aQuietSite({ front: front(1) });
    await site.release({ front: front(2) }, { seconds: 15 });
    site.statusOf = () => 500;
    await site.rollBack(service);
    expect(site.revisions[0].state).toBe('converging');
    await site.pass(130);
    expect(site.revisions[0]).toMatchObject({
      state: 'failed',
      error: expect.stringContaining('Route shop.test of shop_front keeps answering 500.'),
    });
  });
});

it('rolls back a broken route although work that runs once outlasts the timeout', async () => {
  const site = await aQuietSite({ front: front(1) });
  await site.release({ front: front(500), work: { image: 'work:1', restart: 'no' } }, UNDO);
  expect([site.revisions[1].error, site.images]).toEqual([expect.stringContaining('answering 500'), 'front:1 work:1']);
});

it.each([true, false])('a first start may answer 503 for a minute (visitors: %s)', async (hasVisitors) => {
  const site = Object.assign(await Site.serving({ worker: { image: 'worker:1' } }), { hasVisitors });
  const readyAtMs = site.fixture.clock.nowMs + 60_000;
  Object.assign(site, { failure: { status: 503 }, failedShare: () => Number(site.fixture.clock.nowMs < readyAtMs) });
  await site.release(behind(1), { seconds: 55, revision: { timeoutMs: 120_000 } });
  expect(site.routeChecks.describeErrors(site.service('shop_front'))).toContain('the release waits');
  await site.pass(10);
  expect(site.history.at(-1)).toBe('deploy succeeded');
});

it.each([
  ['a service that it changed', behind(2), 'deploy failed'],
  ['another service', { ...behind(1), worker: { image: 'worker:1' } }, 'deploy succeeded'],
])("visitors' errors on a path that is not probed, from %s, end a release as %s", async (_, file, last) => {
  const site = Object.assign(await Site.serving(behind(1)), { statusOf: () => 404, failedShare: () => 0.7 });
  await site.pass(70);
  await site.release(file, UNDO);
  expect(site.history.at(-1)).toBe(last);
});

it('fails a release that breaks a path with too few visitors for a comparison', async () => {
  const site = Object.assign(await Site.serving({ front: front(1) }), { statusOf: () => 404, requestCount: 1 });
  await site.pass(70);
  await site.release({ front: front(500) }, UNDO);
  expect(site.revisions[0]).toMatchObject({
    state: 'failed',
    error: expect.stringMatching(/of the last \d+ requests/),
  });
});

describe('after the failed update of a service that has since recovered', () => {
  const file = (db, web, worker = 'worker:1') => ({
    db: { image: db, ...DATA },
    web: { image: web, depends_on: ['db'] },
    worker: { image: worker },
  });

  /** The image "db:18" exits until its data is restored. */
  async function aRecoveredSite(worker) {
    const site = await Site.serving(file('db:15', 'web:1'), { seconds: 10 });
    const nextState = site.nextState.bind(site);
    site.nextState = (task) =>
      task.spec.container.image === 'db:18' && task.status.state === 'running' && task.desiredState === 'running'
        ? 'failed'
        : nextState(task);
    await site.release(file('db:18', 'web:1', worker), { seconds: 20 });
    site.nextState = nextState;
    await site.pass(90);
    expect([site.history.at(-1), site.stateOf('db')]).toEqual(['deploy failed', 'paused']);
    return site;
  }

  it.each(['web:1', 'web:2'])('a deploy with %s succeeds, and ends the pause', async (web) => {
    const site = await aRecoveredSite();
    await site.release(file('db:18', web), UNDO);
    expect([site.revisions[0].state, site.stateOf('db')]).toEqual(['succeeded', 'completed']);
    expect(site.images).toBe(`db:18 ${web} worker:1`);
  });

  it("a user's rollback that leaves it as it is succeeds", async () => {
    const site = await aRecoveredSite();
    await site.rollBack(undefined, { toNumber: 2 });
    expect(site.history.at(-1)).toBe('rollback succeeded');
  });

  it.each([
    ['worker:1', 'db:18', 'bad'],
    ['worker:1', 'bad', 'web:1'],
    ['bad:1', 'db:18', 'web:2'],
    ['bad:1', 'bad', 'web:1'],
  ])(
    'beside the worker %s, a failed release of %s and %s does not bring back its old version',
    async (worker, ...rest) => {
      const site = await aRecoveredSite(worker);
      await site.release(file(...rest, worker), UNDO);
      expect(site.revisions[0].cause).toBe('rollback');
      const imageOf = (name) => site.service(`shop_${name}`).spec.task.container.image;
      expect(['db', 'web', 'worker'].map(imageOf)).toEqual(['db:18', 'web:1', worker]);
    },
  );
});

it.each(['bad', 'web:2'])("the rollback of one service from %s becomes its stack's newest revision", async (image) => {
  const site = await Site.serving(behind(1), { seconds: 10 });
  await site.release(behind(1, { image }), { seconds: 30 });
  await site.rollBack('shop_web');
  expect(site.revisions).toMatchObject([
    { cause: 'found', state: 'succeeded', origin: { message: 'rollback of shop_web' } },
    { rolledBack: true },
    { rolledBack: false },
  ]);
});
