import { EMPTY_META } from '@skep/objects';
import { expect, it } from 'vitest';
import { StackWorld } from '../../../testing/stack-world.ts';
import { unprovenRunWarnings } from '../../api/operator/backups/restored-revision.ts';
import { startOperation } from '../../volumes/local-volumes/operations/operation-records.ts';
import { RevisionReleases } from './stack-releases.ts';

const RESTORE = { id: 'restore', name: 'shop' };
const { signal } = new AbortController();

const version = (number) => ({
  db: { image: 'db' },
  migrate: { image: `once:${number}` },
  web: {
    image: `web:${number}`,
    depends_on: { db: { condition: 'service_healthy' }, migrate: { condition: 'service_completed_successfully' } },
  },
});

async function aWorld() {
  const world = new StackWorld();
  const { store, logger, timeline, fixture } = world;
  const { clock } = fixture;
  await world.release(version(1));
  await world.release({ ...version(2), added: { image: 'added' } });
  const pin = { id: 'shop_data', meta: EMPTY_META, nodeId: '', unused: false, stack: 'shop' };
  const { operation } = startOperation([pin], { id: 'part', kind: 'restore', nowMs: 0, stack: RESTORE });
  return Object.assign(world, {
    releases: new RevisionReleases({ store, logger, timeline, clock }),
    async during(work) {
      let isDone = false;
      const result = work.finally(() => (isDone = true));
      while (!isDone) await world.pass(1);
      return result;
    },
    enter(phase) {
      const object = { ...pin, operation: { ...operation, phase, stopsUsers: phase !== 'starting' } };
      store.seed({ action: store.view.get('pin', pin.id) ? 'update' : 'create', kind: 'pin', object });
    },
    running: () => store.view.list('task').filter(({ status }) => status.state === 'running'),
  });
}

it('keeps the stack stopped, and then starts the restored revision in the order of its dependencies', async () => {
  const world = await aWorld();
  world.enter('releasing');
  const count = world.started.length;
  await world.pass(20);
  const former = await world.during(
    world.releases.restore(RESTORE, { number: 1, backupId: 'b1', user: 'ann' }, signal),
  );
  await world.pass(200);
  expect([former.number, world.running(), world.started.length]).toEqual([2, [], count]);

  const nextState = world.nextState.bind(world);
  world.nextState = (task) =>
    task.serviceName === 'shop_db' && task.status.state === 'ready' ? undefined : nextState(task);
  world.enter('starting');
  await world.pass(10);
  expect(world.running()).toEqual([]);
  world.nextState = nextState;
  expect(await world.during(world.releases.awaitVerdict(RESTORE, signal))).toMatchObject({
    number: 3,
    state: 'succeeded',
  });
  const images = world.started.slice(count).map(({ spec }) => spec.container.image);
  expect([...new Set(images)]).toEqual([expect.stringContaining('db'), expect.stringContaining('web:1')]);
});

it('adds one revision however often a step is repeated, and one more to go back', async () => {
  const world = await aWorld();
  const release = { number: 1, backupId: 'b1', user: 'ann' };
  world.enter('releasing');
  for (const step of ['restore', 'restore', 'takeBack', 'takeBack'])
    await world.during(world.releases[step](RESTORE, release, signal));
  expect(world.revisions.map(({ restoredNumber }) => restoredNumber)).toEqual([2, 1, undefined, undefined]);
  expect(world.service('shop_added')).toBeDefined();
});

it('refuses deploys and rollbacks until the stack starts again', async () => {
  const world = await aWorld();
  world.enter('releasing');
  await expect(world.release(version(3))).rejects.toThrow('A restore of stack "shop" is in progress');
  await expect(world.rollBack()).rejects.toThrow('A restore of stack "shop" is in progress');
  world.enter('starting');
  await world.release(version(3));
  expect(world.revisions[0]).toMatchObject({ number: 3, state: 'succeeded' });
});

it('gives a backup the running revision, after recording changes by hand, and none during a release', async () => {
  const world = await aWorld();
  const running = () => world.releases.findRunning('shop', signal);
  expect((await running()).revision.number).toBe(2);
  await world.remove('shop_added');
  expect((await running()).revision).toMatchObject({ number: 3, cause: 'found' });
  await world.release(version(3), { seconds: 0 });
  expect(await running()).toBeUndefined();
});

it("fails a deploy's backup if a service changes meanwhile, because that deploy holds up any revision", async () => {
  const world = await aWorld();
  const request = { stack: 'shop', token: 'token', rollbackOnFailure: false, timeoutMs: 0 };
  await world.client('Stacks').beginDeploy(request, { deadlineMs: 1_000 });
  const running = (deployNumber) => world.releases.findRunning('shop', signal, deployNumber);
  expect((await running(3)).revision.number).toBe(2);
  await world.remove('shop_added');
  expect(await running(0)).toBeUndefined();
  await expect(running(3)).rejects.toThrow('was changed or rolled back while the deploy waited');
});

it('warns that a failed migration will count as completed', async () => {
  const world = await aWorld();
  expect(unprovenRunWarnings(world.store.view, 'shop')).toEqual([]);
  world.outcome = 'failed';
  await world.release(version(3));
  expect(unprovenRunWarnings(world.store.view, 'shop')).toEqual([expect.stringContaining('job run shop_migrate')]);
});
