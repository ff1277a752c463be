import { withIsolation } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { membersOf } from '@skep/orchestration';
import { server, StackWorld } from '../../../../testing/stack-world.ts';
import { verifiedServiceOf } from '../../../volumes/backups/staging/data-checks.ts';

function aWorld() {
  const world = new StackWorld();
  for (const node of world.store.view.list('node').filter(({ description }) => description)) {
    const names = node.description.hostname === 'wb' ? ['kata', 'runc'] : ['runc'];
    const description = { ...node.description, engine: { ...node.description.engine, runtimes: { names } } };
    world.store.seed({ action: 'update', kind: 'node', object: { ...node, description } });
  }
  return world;
}

/** The services that have started a task since the last call. */
const starts = (world) => world.started.splice(0).map(({ serviceName }) => serviceName.replace('shop_', ''));
const taskSpec = (world, name = 'web') => world.service(`shop_${name}`).spec.task;
const SETTLED = { seconds: 40 };

async function update(world, name, change) {
  const { id, meta, spec } = world.service(name);
  await world.control.updateService({ serviceId: id, versionIndex: meta.versionIndex, spec: change(spec) });
  await world.pass(30);
}

describe('pre_start', () => {
  const file = (version, steps = ['a', 'b']) => ({
    db: { image: 'pg:16' },
    web: {
      ...{ image: 'app:1', environment: { VERSION: version }, depends_on: ['db'], deploy: { replicas: 2 } },
      pre_start: steps.map((command) => ({ image: 'once:1', command })),
    },
  });

  it('may run the images that its service may', async () => {
    const world = aWorld();
    const labels = { 'com.skep.any-platform': 'true', 'com.skep.image-from': 'staging' };
    await world.release({ ...file('1'), web: { ...file('1').web, deploy: { labels } } }, SETTLED);
    expect(world.service('shop_web-pre-start-1').spec.annotations.labels).toMatchObject(labels);
  });

  it('runs once for each version, in order, and not for a rollback', async () => {
    const world = aWorld();
    await world.release(file('1'), SETTLED);
    expect(starts(world)).toEqual(['db', 'web-pre-start-1', 'web-pre-start-2', 'web', 'web']);
    await world.release(file('1'), SETTLED);
    expect(starts(world)).toEqual([]);
    await world.release(file('2'), SETTLED);
    expect(starts(world)).toEqual(['web-pre-start-1', 'web-pre-start-2', 'web', 'web']);
    await world.rollBack();
    expect(starts(world)).toEqual(['web', 'web']);
  });

  it('keeps the old version when a step fails, and forgets a dropped step without --prune', async () => {
    const world = aWorld();
    await world.release(file('1'), SETTLED);
    starts(world);
    world.outcome = 'failed';
    await world.release(file('2'), SETTLED);
    expect([starts(world), world.stopped, world.revisions[0].state]).toEqual([['web-pre-start-1'], [], 'failed']);
    await world.release(file('2', []), SETTLED);
    expect([starts(world), world.store.view.count('service')]).toEqual([['web', 'web'], 2]);
  });

  it("is not the volume's server", async () => {
    const world = aWorld();
    await world.release({
      db: server('once:1', 'data:/d', { restart: 'on-failure', pre_start: [{ command: 'chown' }] }),
    });
    expect(verifiedServiceOf(world.store.view, 'shop_data').spec.annotations.name).toBe('shop_db');
  });

  it.each([
    [{}, 'volume adopt shop_data'],
    [{ 'x-pin': true }, 'volume adopt shop_data'],
    [{ 'x-pin': false }, 'accepted'],
    [{ driver_opts: { type: 'nfs', device: ':/data' } }, 'accepted'],
  ])('is not run on one of several copies unasked: %j', async (data, outcome) => {
    const world = aWorld();
    const web = server('app:1', 'data:/d', { scale: 3 });
    await world.docker({ web });
    const release = world.release({ web: { ...web, pre_start: [{ image: 'once:1' }] } }, { data });
    expect(await release.then(() => 'accepted', String)).toContain(outcome);
    expect(starts(world).includes('web-pre-start-1')).toBe(outcome === 'accepted');
  });

  it('is not repeated after a release without replicas, or a failed one without the step', async () => {
    const world = aWorld();
    const web = { image: 'app:1', scale: 1, pre_start: [{ image: 'once:1' }] };
    for (const one of [web, { ...web, scale: 0 }, web, { image: 'bad:1' }, web])
      await world.release({ web: one }, SETTLED);
    expect(starts(world).filter((name) => name !== 'web')).toEqual(['web-pre-start-1']);
  });

  it('holds up no backup after its failure or its rollback', async () => {
    const world = aWorld();
    const awaited = () => membersOf(world.store.view, ['shop_data']).map(({ serviceId }) => serviceId);
    for (const image of ['once:1', 'bad:1'])
      await world.release({ web: server('app:1', 'data:/d', { pre_start: [{ image }] }) });
    expect(awaited()).toEqual([world.service('shop_web').id]);
    await world.rollBack();
    expect(awaited()).toEqual([world.service('shop_web').id]);
  });

  it("has the service's surroundings, but nothing that brings requests", async () => {
    const world = aWorld();
    const web = {
      ...{ image: 'app:1', entrypoint: 'serve', user: 'app', working_dir: '/app', environment: { A: '1', B: '1' } },
      ...{ labels: { 'traefik.enable': 'true' }, hostname: 'www', networks: { default: { aliases: ['www'] } } },
      ...{ cap_drop: ['ALL'], volumes: ['data:/data'], ports: ['80:80'] },
      pre_start: [{ command: 'migrate --all', environment: ['B=2'] }, { image: 'tools:1' }],
    };
    await world.release({ web });
    const { task, endpoint } = world.service('shop_web-pre-start-1').spec;
    expect(task.container).toMatchObject({
      ...{ image: 'app:1', command: [], args: ['migrate', '--all'], env: ['A=1', 'B=2'], user: 'app', dir: '/app' },
      ...{ hostname: '', capabilityDrop: [], mounts: [{ source: 'shop_data' }], health: { test: ['NONE'] } },
    });
    expect([task.container.labels['traefik.enable'], task.networks[0].aliases, endpoint.ports]).toEqual([
      undefined,
      [],
      [],
    ]);
    expect(taskSpec(world, 'web-pre-start-2').container).toMatchObject({ image: 'tools:1', user: '', args: [] });
  });
});

describe('depends_on.restart', () => {
  const after = { db: { condition: 'service_healthy', restart: true } };
  const file = (db, web = 'app:1') => ({
    db: { image: db },
    migrate: { image: 'once:1', depends_on: after },
    web: { image: web, depends_on: { ...after, migrate: { condition: 'service_completed_successfully' } } },
    other: { image: 'app:1', depends_on: ['db'] },
  });

  it.each([
    ['a deploy', (world) => world.release(file('pg:17'), SETTLED)],
    ['a deploy that changes both', (world) => world.release(file('pg:17', 'app:2'), SETTLED)],
    ['a rollback', (world) => world.rollBack().then(() => world.pass(30))],
    ['a restart', (world) => update(world, 'shop_db', (spec) => ({ ...spec, task: { ...spec.task, forceUpdate: 1 } }))],
  ])('restarts a server once after %s, and repeats no migration', async (_, change) => {
    const world = aWorld();
    for (const image of ['pg:15', 'pg:16']) await world.release(file(image), SETTLED);
    starts(world);
    await change(world);
    expect(starts(world)).toEqual(['db', 'web']);
    expect(world.revisions[0].state).toBe('succeeded');
    await world.release(file(taskSpec(world, 'db').container.image, taskSpec(world).container.image), SETTLED);
    expect(starts(world)).toEqual([]);
  });

  it.each([
    ['deploy', (world) => world.release(file('bad:1'), SETTLED), undefined],
    [
      'update',
      (world) =>
        update(world, 'shop_db', (spec) => ({
          ...spec,
          task: { ...spec.task, container: { ...spec.task.container, image: 'bad:1' } },
        })),
      'shop_db',
    ],
  ])('leaves nothing paused when a failed %s is rolled back late', async (_, fail, service) => {
    const world = aWorld();
    await world.release(file('pg:16'), SETTLED);
    await fail(world);
    await world.run(11 * 60_000);
    expect(world.stopped.map(({ serviceName }) => serviceName)).not.toContain('shop_web');
    await world.rollBack(service);
    await world.pass(30);
    expect([world.revisions[0].state, world.service('shop_web').updateStatus.state]).toEqual([
      'succeeded',
      'completed',
    ]);
  });
});

describe('pid, ipc, runtime and platform', () => {
  const web = { image: 'app:1', pid: 'host', ipc: 'host', runtime: 'kata', deploy: { replicas: 2 } };

  it('survive an update without them, and end with their keys', async () => {
    const world = aWorld();
    await world.release({ web });
    expect(world.started.map(({ nodeId }) => world.store.view.get('node', nodeId).description.hostname)).toEqual([
      'wb',
      'wb',
    ]);
    await update(world, 'shop_web', (spec) => withIsolation(spec, undefined));
    expect(taskSpec(world).container.isolation).toEqual({ hostPid: true, hostIpc: true, runtime: 'kata' });
    await world.release({ web: { image: 'app:1' } });
    expect(taskSpec(world).container.isolation).toBeUndefined();
  });

  it('refuse a runtime that no node has', async () => {
    await expect(aWorld().release({ web: { ...web, runtime: 'nvidia' } })).rejects.toThrow('has the runtime "nvidia"');
  });

  it('neither repeat a job nor strand data for a platform', async () => {
    const world = aWorld();
    const file = (more) => ({
      db: server('pg:16', 'data:/d', more),
      job: { image: 'once:1', deploy: { mode: 'replicated-job' }, ...more },
    });
    await world.release(file({}));
    const node = world.store.view.get('node', world.store.view.get('pin', 'shop_data').nodeId);
    const description = { ...node.description, platform: { os: 'linux', architecture: 'arm64' } };
    world.store.seed({ action: 'update', kind: 'node', object: { ...node, description } });
    expect(String(await world.release(file({ platform: 'linux/amd64' })))).toMatch(
      /its data is on node.*run the job again/,
    );
    expect([world.started.length, world.revisions[0].state]).toEqual([2, 'succeeded']);
  });

  it('stop nothing for a platform, whether or not the nodes have it', async () => {
    const world = aWorld();
    await world.release({ web: { image: 'app:1' } });
    expect(await world.release({ web: { image: 'app:1', platform: 'linux/x86_64' } })).toEqual([]);
    expect(taskSpec(world).placement.constraints).toEqual(['node.platform.arch == amd64']);
    expect(String(await world.release({ web: { image: 'app:1', platform: 'linux/arm64/v8' } }))).toContain(
      'no node that it may use is arm64',
    );
    expect([starts(world), world.stopped]).toEqual([['web'], []]);
  });
});

it('leaves a container name to the service that had it first', async () => {
  const world = aWorld();
  await world.release({ db: { image: 'pg:16' } });
  const { spec } = world.service('shop_db');
  await world.control.createService({
    spec: { ...spec, annotations: { name: 'first', labels: { 'com.skep.container-name': 'PG' } } },
  });
  const warnings = await world.release({ db: { image: 'pg:16', container_name: 'pg' } });
  expect(warnings).toEqual([expect.stringContaining('still leads to service "first"')]);
  await update(world, 'first', (same) => same);
  expect(['first', 'shop_db'].map((name) => world.service(name).privateContainerName)).toEqual([undefined, true]);
  expect(world.stopped).toEqual([]);
});
