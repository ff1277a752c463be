import { RpcError } from '@skep/ports';
import { describe, expect, it } from 'vitest';
import { aCall } from '../../../../testing/control-fixture.ts';
import { silentLogger } from '../../../../testing/silent-logger.ts';
import { server, StackWorld } from '../../../../testing/stack-world.ts';
import { stackProblems } from '../../../monitoring/problems/stack-problems.ts';
import { StagedRelease } from './staged-release.ts';

/** Retries are immediate, and deadlines never pass. */
const clock = {
  monotonicMs: () => 0,
  sleep: (durationMs, signal) =>
    new Promise((resolve) => (durationMs < 1_000 ? resolve() : signal.addEventListener('abort', resolve))),
};

async function pruning(name, file) {
  const world = new StackWorld();
  await world.release(file);
  const prepareImage = async ({ spec }) => {
    if (spec.task.container.image === 'mistyped') throw new RpcError('failed-precondition', 'No such image.');
  };
  const api = { Control: { ...world.api.Control }, Stacks: { ...world.api.Stacks, prepareImage } };
  const process = { clock, logger: silentLogger() };
  const release = await StagedRelease.begin({ api, context: aCall(), process }, 'shop');
  await release.retire(world.service(`shop_${name}`), aCall());
  const stage = (service) => {
    const [{ spec }] = world.request(service, {}).desired.services;
    return release.stage({ spec, current: world.store.view.byName('service', spec.annotations.name)?.spec }, aCall());
  };
  const describeService = ({ spec }) => `${spec.annotations.name} ${spec.task.container.image}`;
  return { world, api, release, stage, stored: () => world.store.view.list('service').map(describeService).sort() };
}

const SHOP = { db: server(), web: { image: 'web:1' } };
const site = (image) => ({ image, 'x-routes': ['shop.test:80'] });

describe('a staged release', () => {
  it.each([
    ['the client', { postgres: server() }, { web: { image: 'mistyped' } }],
    ['the database', { web: { image: 'web:2' } }, { postgres: server('mistyped') }],
  ])('renames nothing if the last image, that of %s, is missing', async (_, first, last) => {
    const { world, release, stage, stored } = await pruning('db', SHOP);
    await stage(first);
    await expect(stage(last)).rejects.toThrow('keep running');
    await release.discard();
    await world.pass(60);
    expect(stored()).toEqual(['shop_db pg:16', 'shop_web web:1']);
  });

  it('renames a database through a lost answer, with one server at a time, and can be rolled back', async () => {
    const { world, api, release, stage, stored } = await pruning('db', { db: server() });
    api.Control.createService = async (...call) => {
      await world.api.Control.createService(...call);
      throw new RpcError('unknown', 'The leader has changed.');
    };
    await stage({ postgres: server() });
    await release.commit();
    expect(stored()).toEqual(['shop_postgres pg:16']);
    await world.pass(30);
    await world.rollBack();
    expect([stored(), world.peak]).toEqual([['shop_db pg:16'], 1]);
  });

  it('is a problem if a write fails after the command has ended, until the stack is deployed again', async () => {
    const { world, api, release, stage } = await pruning('db', SHOP);
    const problems = () => stackProblems(world.store.view, [], world.fixture.clock.nowMs).map(({ title }) => title);
    api.Control.createService = () => Promise.reject(new RpcError('failed-precondition', 'The port is taken.'));
    await stage({ postgres: server() });
    await release.commit();
    expect(problems()).toEqual(['The deploy of shop stopped halfway']);
    await world.release(SHOP);
    expect(problems()).toEqual([]);
  });

  it('keeps the former service of a route until the release has succeeded', async () => {
    const { world, release, stage, stored } = await pruning('web', { web: site('web:1') });
    expect((await stage({ front: site('web:2') })).join()).toContain('swarmctl proxy enable');
    await release.commit();
    expect(stored()).toEqual(['shop_front web:2', 'shop_web web:1']);
    await world.pass(30);
    expect(stored()).toEqual(['shop_front web:2']);
  });
});
