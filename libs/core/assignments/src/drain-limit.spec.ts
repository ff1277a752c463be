import { aCluster, anId, aService } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { N1, N2, NODES, WEB, World } from '../testing/exposure-world.ts';
import { aRoute, proxySettings } from '../testing/routing-world.ts';
import { LAST_TASK_DRAIN_MS } from './drain-limit.ts';
import { DRAIN_BOUND_MS, ExposureController, SETTLE_MAX_MS } from './exposure.ts';

const DRAIN_MS = 20_000;

function aWorld(enabled = true): World {
  const world = new World();
  const service = world.store.get('service', WEB);
  const spec = { ...service.spec, routes: { items: [aRoute('web.test')] } };
  const proxy = proxySettings({ enabled, drainTimeoutMs: DRAIN_MS });
  world.apply(
    { action: 'update', kind: 'cluster', object: { ...aCluster(), proxy } },
    { action: 'update', kind: 'service', object: { ...service, spec } },
  );
  world.proxies = [{ nodeId: N2, generation: 0, drainingTaskIds: new Set() }];
  world.open('a', N1);
  return world;
}

function acknowledgeKernels(world: World): void {
  for (let round = 0; round < 3; round += 1) {
    world.acknowledge(...NODES);
    world.advance();
  }
}

function stop(world: World, name: string): void {
  world.change(name, { desired: 'shutdown' });
  acknowledgeKernels(world);
}

function acknowledgeProxy(world: World, ...draining: string[]): void {
  const { generation } = world.exposures;
  world.proxies = [{ nodeId: N2, generation, drainingTaskIds: new Set(draining.map(anId)) }];
  world.advance();
}

describe('a task with routes that is told to stop', () => {
  it('waits for every proxy to drop it and to finish its requests, out of the published port meanwhile', () => {
    const world = aWorld();
    stop(world, 'a');
    expect([world.stage('a'), world.senders('a')]).toEqual(['draining', []]);
    acknowledgeProxy(world, 'a');
    world.advance(DRAIN_BOUND_MS);
    expect(world.isWithheld('a')).toBe(true);
    acknowledgeProxy(world);
    expect(world.isWithheld('a')).toBe(false);
  });

  it('waits no longer than the drain timeout, and names the busy proxy', () => {
    const world = aWorld();
    stop(world, 'a');
    expect([world.advance(DRAIN_MS - 1), world.isWithheld('a')]).toEqual([[], true]);
    expect([world.advance(1), world.isWithheld('a')]).toEqual([[N2], false]);
  });

  it('does not delay another task', () => {
    const world = aWorld();
    world.open('b', N1, 2);
    stop(world, 'a');
    stop(world, 'b');
    acknowledgeProxy(world, 'a');
    world.advance(SETTLE_MAX_MS);
    expect([world.stage('a'), world.stage('b')]).toEqual(['draining', 'closed']);
  });

  it('drains briefly if it is the last one, and its replacement waits', () => {
    const world = aWorld();
    world.create('next', N1, 2);
    stop(world, 'a');
    world.advance(LAST_TASK_DRAIN_MS + SETTLE_MAX_MS);
    expect(world.isWithheld('a')).toBe(false);
  });

  it.each([
    ['web.test', 'draining'],
    ['other.test', 'none'],
  ])('of a removed service, beside a service of %s, has the stage %s', (host, stage) => {
    const world = aWorld();
    const service = world.store.get('service', WEB);
    const next = aService({
      id: anId('next'),
      spec: { annotations: { name: 'next' }, routes: { items: [aRoute(host)] } },
    });
    world.apply({ action: 'create', kind: 'service', object: next }, { action: 'remove', kind: 'service', id: WEB });
    world.exposures.followRemoval(world.store, service);
    world.change('a', { desired: 'remove' });
    acknowledgeKernels(world);
    expect(world.stage('a')).toBe(stage);
  });

  it('does not drain while the proxy is disabled', () => {
    const world = aWorld(false);
    stop(world, 'a');
    expect(world.stage('a')).toBe('settling');
  });

  it('goes on draining under a new leader, until the same deadline', () => {
    const world = aWorld();
    stop(world, 'a');
    world.nowMs += 2 * DRAIN_BOUND_MS;
    world.exposures = new ExposureController();
    world.exposures.begin(world.store, world.nowMs, world.nowMs);
    world.advance();
    expect(world.stage('a')).toBe('draining');
    expect(world.exposures.nextStepMs).toBe(DRAIN_MS);
  });
});
