import { rmSync } from 'node:fs';
import { RpcChannel } from '@skep/adapter-grpc';
import { FEATURE_LEVEL_SUPPORTED } from '@skep/store';
import { buildTestImage, type ClusterNode, CURRENT_RELEASE, eventually, LabCluster, type Load } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ClusterFixture, containerOf } from '../cluster-fixture.ts';
import { build, importBase } from '../layered-images.ts';
import { expectNoLostRequest } from '../losses.ts';
import { cachedRelease, needsHistory, PREVIOUS_RELEASE } from '@skep/testing/releases';
import {
  BACKUP_ENVIRONMENT,
  CONFIG,
  createWorkload,
  describeNodes,
  describeWorkload,
  EARLY_SNAPSHOTS,
  filesInContainer,
  PUBLISHED_PORT,
  runningTasks,
  SECRET,
  type Swarmctl,
  TIMEOUT_MS,
} from './workload.ts';

const SETUP_TIMEOUT_MS = 20 * 60_000;
const fixture = new ClusterFixture();
const until = <T>(what: string, check: () => Promise<T>) => eventually(check, { timeoutMs: TIMEOUT_MS, what });

/** The swarmctl of a release, talking to one manager. */
function swarmctlOf(release: string, manager: ClusterNode): Swarmctl {
  return (...args) => {
    fixture.cluster.swarmctlRelease = release;
    return fixture.cluster.mustSwarmctl(args, manager, BACKUP_ENVIRONMENT);
  };
}

/** Restarts a node with the programs of a release, and waits until it takes part again. */
async function restart(node: ClusterNode, release: string) {
  await node.stop();
  node.release = release;
  await node.start(EARLY_SNAPSHOTS);
  await until(`${node.name} is back`, async () => {
    if (node.kind === 'manager') return await swarmctlOf(release, node)('node', 'ls');
    const { body } = await fixture.cluster.client.probe().get(`http://${node.metricsAddress}/metrics`);
    return expect(body).toMatch(/^skep_worker_session_connected\{.*\} 1$/m);
  });
}

/** The containers of the workload, as the engines see them. A restart changes the process ID. */
async function containers() {
  const tasks = (await Promise.all(['web', 'agent', 'db'].map((name) => fixture.running(name, 2)))).flat();
  const inspected = tasks.map(async (task) => {
    const { State } = await (await fixture.workerOf(task)).host.engine.inspect(containerOf(task));
    return `${task.id} ${containerOf(task)} ${State.Pid}`;
  });
  return (await Promise.all(inspected)).sort();
}

/** Creates and updates a service with a task on each worker, and checks that every manager has applied that. */
async function write(swarmctl: Swarmctl, name: string) {
  const files = ['--secret', 'password', '--config', 'settings'];
  await swarmctl('service', 'create', '--name', name, '--mode', 'global', ...files, 'skep/web:1');
  await swarmctl('service', 'update', '--label-add', `written=${name}`, name);
  for (const task of await runningTasks(swarmctl, name, 2)) {
    expect(await filesInContainer(await fixture.workerOf(task), task)).toBe(SECRET + CONFIG);
  }
  const request = { references: [name], labels: {}, pageSize: 0, pageToken: '', stale: true };
  for (const manager of fixture.cluster.managers) {
    await until(`${manager.name} has applied ${name}`, async () => {
      const { services } = await fixture.control(manager).listServices(request, { deadlineMs: 10_000 });
      expect(services.map(({ spec }) => spec.annotations.labels)).toEqual([{ written: name }]);
    });
  }
  await swarmctl('service', 'rm', name);
}

/** Between a current worker and one of the release. */
async function copyImagesBothWays(swarmctl: Swarmctl) {
  for (const { name, host } of fixture.cluster.workers) {
    const image = await build(host, await importBase(host), name);
    await swarmctl(
      'service',
      'create',
      '--name',
      'copied',
      '--mode',
      'global',
      '--stop-grace-period',
      '0s',
      image,
      '/busybox',
      'sleep',
      '1000',
    );
    for (const task of await fixture.running('copied', 2)) {
      const { engine } = (await fixture.workerOf(task)).host;
      expect((await engine.exec(containerOf(task), ['/busybox', 'cat', '/line'])).output).toBe(name);
    }
    await swarmctl('service', 'rm', 'copied');
  }
}

// Each step changes the cluster for the next.
describe(`a rolling upgrade from ${PREVIOUS_RELEASE.name}`, await needsHistory(PREVIOUS_RELEASE), () => {
  let released = '';
  let backup = '';
  /** Leads until the other managers are upgraded. */
  let last: ClusterNode;
  let before: { workload: object; nodes: object[]; containers: string[] };
  const loads: Load[] = [];

  beforeAll(async () => {
    released = await cachedRelease(PREVIOUS_RELEASE);
    fixture.cluster = await LabCluster.create({
      name: 'it-upgrade',
      managerCount: 3,
      workerCount: 2,
      images: await Promise.all([buildTestImage(), buildTestImage({ version: '2' })]),
      release: released,
      environment: EARLY_SNAPSHOTS,
    });
    last = await fixture.leader();
    const swarmctl = swarmctlOf(released, last);
    // Five nodes share the processors, so a heartbeat can be later than the default allows.
    await swarmctl('cluster', 'update', '--node-down-grace', '60s');
    await createWorkload(swarmctl, last);
    const mount = 'type=volume,source=db-{{.Task.Slot}},target=/data';
    await swarmctl('service', 'create', '--name', 'db', '--replicas', '2', '--mount', mount, 'skep/web:1');
    backup = `${fixture.cluster.client.directory}/cluster.backup`;
    await swarmctl('cluster', 'backup', backup);
    const [workload, nodes] = [await describeWorkload(swarmctl), await describeNodes(swarmctl)];
    before = { workload, nodes, containers: await containers() };
    await startLoads();
  }, SETUP_TIMEOUT_MS);

  afterAll(async () => {
    fixture.closeChannels();
    await fixture.maybeCluster?.destroy();
  });

  /** On each worker: from outside to the published port, and from a container to the virtual IP. */
  async function startLoads() {
    const control = fixture.control(last);
    const { service } = await control.getService({ reference: 'web' }, { deadlineMs: 10_000 });
    for (const task of await fixture.running('agent', 2)) {
      const { host } = await fixture.workerOf(task);
      const paths = [
        { probe: fixture.cluster.client.probe(), url: `http://${host.address}:${PUBLISHED_PORT}/health` },
        {
          probe: await host.containerProbe(containerOf(task)),
          url: `http://${service.endpoint.virtualIps.at(-1)?.address}/health`,
        },
      ];
      for (const { probe, url } of paths) {
        await until(`${url} answers`, () => probe.get(url));
        loads.push(await probe.startLoad(url, { concurrency: 1, intervalMs: 100 }));
      }
    }
  }

  it('serves the new swarmctl from old managers', async () => {
    const swarmctl = swarmctlOf(CURRENT_RELEASE, last);
    await write(swarmctl, 'new-client');
    expect(await describeWorkload(swarmctl)).toMatchObject(before.workload);
  });

  it("lets the new swarmctl take a route's last switch away under old managers", async () => {
    const swarmctl = swarmctlOf(CURRENT_RELEASE, last);
    const route = 'a.test:80,tls=internal';
    await swarmctl('service', 'create', '--name', 'site', '--replicas', '0', '--route', `${route},hsts`, 'skep/web:1');
    expect(await swarmctl('service', 'inspect', 'site')).toContain('hsts');
    await swarmctl('service', 'update', '--route-add', route, 'site');
    const [{ spec }] = JSON.parse(await swarmctl('service', 'inspect', '--format', 'json', 'site'));
    expect(spec.routes.items).toEqual([expect.not.objectContaining({ hsts: true })]);
    await swarmctl('service', 'rm', 'site');
  });

  it('takes writes under an old leader, through new followers and with a new worker', async () => {
    last = await fixture.leader();
    const followers = await fixture.followers();
    for (const follower of followers) {
      await restart(follower, CURRENT_RELEASE);
      if (follower === followers[1]) await restart(fixture.cluster.node('w1'), CURRENT_RELEASE);
      await write(swarmctlOf(CURRENT_RELEASE, follower), `through-${follower.name}`);
    }
    expect((await fixture.leader()).release).toBe(released);
  });

  it('takes writes under a new leader, through an old follower and with an old worker', async () => {
    await last.stop();
    await fixture.leader();
    await restart(last, released);
    await write(swarmctlOf(released, last), 'new-leader');
    expect((await fixture.leader()).release).toBe(CURRENT_RELEASE);
  });

  it('has every object once all nodes are upgraded', async () => {
    await restart(last, CURRENT_RELEASE);
    const swarmctl = swarmctlOf(CURRENT_RELEASE, last);
    await until('the new feature level, with w2 connected', async () => {
      expect(await swarmctl('cluster', 'inspect', '--format', '{{.featureLevel}}')).toBe(
        `${FEATURE_LEVEL_SUPPORTED}\n`,
      );
      expect((await fixture.nodes()).filter(({ status }) => status.state === 'ready')).toHaveLength(2);
    });
    await copyImagesBothWays(swarmctl);
    await write(swarmctl, 'new-level');
    await restart(fixture.cluster.node('w2'), CURRENT_RELEASE);
    expect(await describeWorkload(swarmctl)).toMatchObject(before.workload);
    expect(await describeNodes(swarmctl)).toMatchObject(before.nodes);
  });

  it('keeps the volumes pinned where their tasks run', async () => {
    const places = (await fixture.running('db', 2)).map(({ slot, nodeId }) => ({
      id: `db-${slot}`,
      nodeId,
      created: true,
    }));
    const channel = new RpcChannel({ address: `unix://${last.socketPath}` });
    await until('both pins', async () => {
      const { volumes } = await channel.client('Containers').listContainers({}, { deadlineMs: 10_000 });
      expect(volumes).toEqual(expect.arrayContaining(places.map((place) => expect.objectContaining(place))));
    }).finally(() => channel.close());
  });

  it('serves the old swarmctl from new managers', async () => {
    const swarmctl = swarmctlOf(released, last);
    await write(swarmctl, 'old-client');
    expect(await describeWorkload(swarmctl)).toEqual(before.workload);
  });

  it('has restarted no container and lost no request', async () => {
    expect(await containers()).toEqual(before.containers);
    expect(loads).toHaveLength(4);
    for (const load of loads) {
      const summary = await load.stop({ atLeast: 20 });
      expectNoLostRequest(summary);
    }
  });

  it("restores the release's backup after every manager is lost, and keeps the containers", async () => {
    for (const manager of fixture.cluster.managers) {
      await manager.stop();
      rmSync(manager.stateDirectory, { recursive: true });
    }
    await last.start();
    const swarmctl = swarmctlOf(CURRENT_RELEASE, last);
    await swarmctl('cluster', 'restore', '--yes', '--advertise-addr', last.host.address, backup);
    expect(await describeWorkload(swarmctl)).toMatchObject(before.workload);
    // It completes only on workers that have reconnected.
    await swarmctl('service', 'create', '--name', 'everywhere', '--mode', 'global', 'skep/web:1');
    await runningTasks(swarmctl, 'everywhere', 2);
    expect(await containers()).toEqual(before.containers);
  });
});
