import { cpSync, globSync, readFileSync } from 'node:fs';
import {
  buildTestImage,
  type ClusterNode,
  ensureDebianPackages,
  eventually,
  LabCluster,
  needsPrograms,
  releasedProgram,
} from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { DOCKER, DockerPool } from '../docker-pool.ts';
import { expectNoLostRequest } from '../losses.ts';

const pool = new DockerPool();
const until = <T>(what: string, check: () => Promise<T> | T) =>
  eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });
/** Through w1's manager, which is never the one that is killed. */
const swarmctl = (words: string) => pool.cluster.swarmctl(words.split(' '), pool.entry.promoted);
const must = (words: string) => pool.cluster.mustSwarmctl(words.split(' '), pool.entry.promoted);
const fileOf = (node: ClusterNode, name: string) => readFileSync(`${node.stateDirectory}/certificates/${name}`, 'utf8');
const healthOf = async (node: ClusterNode) =>
  (await pool.cluster.client.probe().get(`http://${node.metricsAddress}/healthz`)).body;
/** As a user on a machine outside the cluster. */
const asUser = (words: string) =>
  pool.cluster.client.exec([releasedProgram('swarmctl'), ...words.split(' ')], {
    env: { SKEP_CONFIG: `${pool.cluster.client.directory}/skep` },
  });
const bundle = () => `${pool.cluster.client.directory}/alice.bundle`;
const taskIds = async () => (await pool.running('web', 2)).map(({ id }) => id).sort();
const isConnected = async (node: ClusterNode) => {
  const { body } = await pool.cluster.client.probe().get(`http://${node.metricsAddress}/metrics`);
  expect(body).toMatch(/^skep_worker_session_connected\{.*\} 1$/m);
};

// Each test changes the cluster for the next.
describe('the certificates of a cluster', () => {
  beforeAll(async () => {
    await ensureDebianPackages(['libfaketime']);
    const size = { managerCount: 2, workerCount: 2, spareWorkerCount: 1 };
    pool.cluster = await LabCluster.create({ name: 'it-certs', ...size, images: [await buildTestImage()] });
    await pool.cluster.mustSwarmctl(['node', 'promote', 'w1']);
    await until('three voters', async () => {
      const { members } = await pool.status(await pool.leader());
      expect(members.filter(({ voter }) => voter)).toHaveLength(3);
    });
    await must('cluster update --node-down-grace 5m');
    await must('service create --name web --replicas 2 --publish 8080:80 skep/web:1');
    await must(`user create alice --role admin --output ${bundle()}`);
    expect(await asUser(`context import lab ${bundle()}`)).toMatchObject({ code: 0 });
  });

  afterAll(async () => {
    pool.closeChannels();
    await pool.maybeCluster?.destroy();
  });

  it('are rotated across a stopped worker, a join and the death of the leader', async () => {
    const { cluster } = pool;
    const [w2, w3] = [cluster.node('w2'), cluster.node('w3')];
    const members = [...cluster.managers, ...cluster.workers];
    const tokens = () => Promise.all(['worker', 'manager'].map((role) => must(`join-token --quiet ${role}`)));
    const before = { root: await must('cluster ca'), tokens: await tokens(), tasks: await taskIds() };
    const keys = members.map((node) => fileOf(node, 'node.key'));
    const url = `http://${pool.entry.host.address}:8080/health`;
    await until('the service answers', () => cluster.client.probe().get(url));
    const load = await cluster.client.probe().startLoad(url, { concurrency: 1, intervalMs: 50 });

    await w2.stop();
    const rotation = swarmctl('cluster ca --rotate');
    await until('only w2 is left', async () => {
      expect((await swarmctl('swarm ca')).stderr).toMatch(/3 of 4 nodes done\n.*w2: the worker is not connected/);
    });
    expect((await swarmctl('cluster ca --rotate')).stderr).toContain('already in progress');
    const leader = await pool.leader();
    await cluster.mustSwarmctl(['join', '--token', before.tokens[0]?.trim() ?? '', leader.host.address], w3);
    await leader.kill();
    await w2.start();
    const { code, stdout: root, stderr } = await rotation;
    expect({ code, stderr }).toMatchObject({ code: 0, stderr: expect.stringContaining('The root was rotated') });
    await leader.start();

    expect(root).not.toBe(before.root);
    await until('every node trusts only the new root', () => {
      for (const node of [...members, w3]) expect(fileOf(node, 'root.crt')).toBe(root);
    });
    for (const node of members) expect(keys).not.toContain(fileOf(node, 'node.key'));
    for (const token of await tokens()) expect(before.tokens).not.toContain(token);
    expect(await taskIds()).toEqual(before.tasks);
    expectNoLostRequest(await load.stop({ atLeast: 20 }));
  });

  it('are rotated without an election, and then refused under the old root', async () => {
    const w3 = pool.cluster.node('w3');
    const [files, saved] = [`${w3.stateDirectory}/certificates`, `${w3.host.directory}/old-certificates`];
    cpSync(files, saved, { recursive: true });
    const { term } = await until('a stable cluster', async () => {
      for (const manager of pool.cluster.managers) await pool.nodes(manager);
      return pool.status(pool.cluster.node('m1'));
    });
    await must('cluster ca --rotate --quiet');
    await w3.stop();
    cpSync(saved, files, { recursive: true });
    await w3.start();
    await until('w3 names the fault', async () => expect(await healthOf(w3)).toMatch(/retired root.*swarmctl leave/));
    expect((await pool.status(pool.cluster.node('m1'))).term).toBe(term);
    await w3.stop();
    await must('node rm --force w3');
  });

  it('are rotated by the docker CLI', needsPrograms({ docker: DOCKER }), async () => {
    const before = await pool.mustDocker('swarm', 'ca');
    const output = await pool.mustDocker('swarm', 'ca', '--rotate');
    const root = await pool.mustDocker('swarm', 'ca');
    expect(root).not.toBe(before);
    expect(output).toContain('rotated TLS certificates');
    expect(output).toContain(root);
    await pool.mustDocker('swarm', 'update', '--task-history-limit', '4');
    expect(await pool.mustDocker('info', '--format', '{{.Swarm.Cluster.RootRotationInProgress}}')).toBe('false');
    const external = await pool.docker(['swarm', 'update', '--external-ca', 'protocol=cfssl,url=https://ca.invalid']);
    expect(external.stderr).toContain('Skep cannot use an external CA');
  });

  it('let a user with a bundle of the first root rotate them again', async () => {
    const before = await must('cluster ca');
    const { code, stdout, stderr } = await asUser('cluster ca --rotate --context lab');
    expect({ code, stderr }).toMatchObject({ code: 0 });
    expect(stdout).not.toBe(before);
    expect(await asUser('cluster ca --context lab')).toMatchObject({ code: 0, stdout });
  });

  it('let the docker CLI in with that bundle', needsPrograms({ docker: DOCKER }), async () => {
    const env = { DOCKER_CONFIG: pool.configDirectory };
    const docker = (...args: string[]) => pool.cluster.client.exec([DOCKER ?? 'docker', ...args], { env });
    expect(await docker('context', 'import', 'lab', bundle())).toMatchObject({ code: 0 });
    expect(await docker('--context', 'lab', 'swarm', 'ca')).toMatchObject({
      code: 0,
      stdout: await must('cluster ca'),
    });
  });

  it('are renewed after they have expired, within the grace period', async () => {
    const { cluster } = pool;
    const w2 = cluster.node('w2');
    await cluster.mustSwarmctl(['cluster', 'update', '--certificate-grace', '0']);
    await cluster.mustSwarmctl(['node', 'demote', 'w1']);
    await until('two managers', async () => expect((await pool.status(await pool.leader())).members).toHaveLength(2));
    const later = {
      LD_PRELOAD: globSync('/usr/lib/*/faketime/libfaketimeMT.so.1')[0] ?? '',
      FAKETIME: '+91d',
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
      FAKETIME_FORCE_MONOTONIC_FIX: '0',
    };
    await Promise.all([...cluster.workers, ...cluster.managers].map((node) => node.stop()));
    await Promise.all([...cluster.managers, w2].map((node) => node.start(later)));
    await until('w2 names the fault', async () => expect(await healthOf(w2)).toMatch(/expired at .*grace period/));
    await until('status names it', async () =>
      expect((await cluster.swarmctl(['status'])).stdout).toMatch(/w2 is refused.*\n.*expired certificate/),
    );

    await cluster.mustSwarmctl(['cluster', 'update', '--certificate-grace', '48h']);
    await w2.stop();
    await w2.start(later);
    await until('w2 is back', () => isConnected(w2));
    await until('status agrees', async () =>
      expect((await cluster.swarmctl(['status'])).stdout).not.toContain('refused'),
    );
  });
});
