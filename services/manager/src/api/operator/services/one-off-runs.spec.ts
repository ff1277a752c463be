import { describe, expect, it } from 'vitest';
import { server, StackWorld } from '../../../../testing/stack-world.ts';
import { suitabilityRefusal } from '../../../volumes/local-volumes/moves/move-refusals.ts';
import { repeatsCommand } from './one-off-runs.ts';

async function run(world, name, ...args) {
  const request = { reference: `shop_${name}`, entrypoint: [], args, env: [], user: '', dir: '', tty: false };
  const { service } = await world.control.runOneOff(request);
  await world.pass(2);
  return service;
}

const tasksOf = (world, { id }) => world.store.view.tasksOfService(id);
const statesOf = (world, service) => tasksOf(world, service).map(({ status }) => status.state);
const scaled = (replicas) => ({ db: server('pg:16', 'data:/data', { deploy: { replicas } }) });

function setAvailability(world, nodeId, availability) {
  const node = world.store.view.get('node', nodeId);
  world.store.seed({ action: 'update', kind: 'node', object: { ...node, spec: { ...node.spec, availability } } });
}

describe('a one-off run', () => {
  it('outlives a pruning deploy and a rollback, and is in no revision', async () => {
    const world = new StackWorld();
    await world.release({ web: server('app:1') });
    const job = await run(world, 'web', 'report');
    await world.release({ web: server('app:2'), worker: server('app:2') }, { prune: true });
    await world.rollBack();
    expect(statesOf(world, job)).toEqual(['running']);
    expect(world.revisions.map(({ state, images }) => `${state} ${images.join()}`)).toEqual([
      'succeeded app:1',
      'succeeded app:2',
      'succeeded app:1',
    ]);
  });

  it('has the version that runs, not one that waits for its failed migration', async () => {
    const world = new StackWorld();
    await world.release({ web: { image: 'app:1' } });
    await world.release({ web: { image: 'app:2', pre_start: [{ image: 'bad:1' }] } });
    expect((await run(world, 'web', 'report')).spec.task.container.image).toBe('app:1');
  });

  it.each([
    ['a copy on each node', { 'x-pin': false }, 'shop_data'],
    ['a volume for each slot', { name: '{{.Service.Name}}-{{.Task.Slot}}' }, 'shop_db-1'],
  ])("uses the first replica's data with %s, and pins nothing", async (_, data, volume) => {
    const world = new StackWorld();
    await world.release(scaled(2), { data });
    const pins = world.store.view.count('pin');
    const [task] = tasksOf(world, await run(world, 'db', 'report'));
    const first = tasksOf(world, world.service('shop_db')).find(({ slot }) => slot === 1);
    expect([task.nodeId, task.spec.container.mounts[0].source]).toEqual([first.nodeId, volume]);
    expect(world.store.view.count('pin')).toBe(pins);
  });

  it('is never a second server, whichever starts first', async () => {
    const world = new StackWorld();
    await world.release(scaled(1));
    await expect(run(world, 'db')).rejects.toThrow('swarmctl service scale shop_db=0');
    await world.release(scaled(0));
    const job = await run(world, 'db', '--single');
    await expect(run(world, 'db')).rejects.toThrow('Wait for the one-off run shop_db-run');
    await world.release(scaled(1));
    await world.remove(job.id);
    await world.pass(5);
    expect([world.peak, statesOf(world, world.service('shop_db'))]).toEqual([1, ['running']]);
  });

  it('keeps a renamed server waiting too', async () => {
    const world = new StackWorld();
    await world.release(scaled(0));
    const job = await run(world, 'db');
    await world.release({ pg: server() }, { prune: true });
    await world.remove(job.id);
    await world.pass(5);
    expect([world.peak, statesOf(world, world.service('shop_pg'))]).toEqual([1, ['running']]);
  });

  it('does not overlap a scheduled run of the same command', async () => {
    const world = new StackWorld();
    await world.release({ nightly: { image: 'app:1', 'x-schedule': '0 3 1 1 *' } });
    const job = await run(world, 'nightly');
    await world.control.runJob({ reference: 'shop_nightly' });
    await world.pass(5);
    expect(statesOf(world, world.service('shop_nightly'))).toEqual([]);
    await world.remove(job.id);
    expect(world.peak).toBe(1);
    await expect(run(world, 'nightly')).rejects.toThrow('wait until shop_nightly has ended');
  });

  it('is not repeated after a drain or on request, and goes without its client', async () => {
    const world = new StackWorld();
    await world.release({ web: { image: 'app:1' } });
    const job = await run(world, 'web', 'report');
    setAvailability(world, tasksOf(world, job)[0].nodeId, 'drain');
    await world.pass(30);
    expect(statesOf(world, job)).toEqual(['shutdown']);
    await expect(world.control.runJob({ reference: job.id })).rejects.toThrow('cannot be changed');
    const spec = { ...job.spec, annotations: { name: 'copy', labels: {} } };
    await expect(world.control.createService({ spec })).rejects.toThrow('cannot be changed');
    await world.run(11 * 60_000);
    expect(world.store.view.get('service', job.id)).toBeUndefined();
  });

  it('does not tie a restore to its lost node', async () => {
    const world = new StackWorld();
    await world.release(scaled(1));
    const [{ nodeId }] = tasksOf(world, await run(world, 'db', 'report'));
    world.setNodeState(nodeId, 'down');
    const { view } = world.store;
    expect(
      suitabilityRefusal(
        view,
        ['shop_data'],
        view.list('node').find(({ id }) => id !== nodeId),
      ),
    ).toBeUndefined();
  });

  it('gives up on a node that takes no tasks', async () => {
    const world = new StackWorld();
    await world.release(scaled(1));
    setAvailability(world, world.started[0].nodeId, 'pause');
    const job = await run(world, 'db', 'report');
    expect(statesOf(world, job)).toEqual(['pending']);
    await world.run(11 * 60_000);
    expect(world.store.view.get('service', job.id)).toBeUndefined();
  });
});

it.each([
  ['', 'postgres', '-c fsync=off', true],
  ['-c a=1', 'postgres', 'postgres --single', true],
  ['postgres -c a=1', 'postgres', 'postgres', true],
  ['', '/bin/store serve', 'store serve --debug', true],
  ['python manage.py runserver', '', 'python manage.py runserver', true],
  ['', 'postgres', 'postgres --version', false],
  ['', 'postgres', 'psql -h db -U postgres', false],
  ['', 'store', 'store admin', false],
  ['python app.py', 'python', 'python', false],
  ['sh -c serve', 'sh', 'sh', false],
  ['python manage.py runserver', '', 'python manage.py shell', false],
  ['sh -c migrate && serve', '', 'sh -c ls', false],
])('with the command "%s" and the image\'s "%s", "%s" is its own program: %s', (own, image, given, expected) => {
  const program = (line) => ({ command: [], args: line.split(' ').filter(Boolean) });
  const isAlone = image === 'postgres';
  expect(repeatsCommand(program(given), program(own), program(image).args, isAlone)).toBe(expected);
});
