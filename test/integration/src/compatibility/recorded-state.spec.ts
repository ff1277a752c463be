import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { type ClusterNode, CURRENT_RELEASE, eventually, mustRunCommand, releasedProgram } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ADDRESSES, createRecordedCluster, type RecordedCluster } from './recorded-cluster.ts';
import { recordingsOf, RELEASES } from './releases.ts';
import {
  CONFIG,
  describeNodes,
  describeWorkload,
  filesInContainer,
  PUBLISHED_PORT,
  runningTasks,
  SECRET,
  TIMEOUT_MS,
} from './workload.ts';

let cluster: RecordedCluster;
const swarmctl = (...args: string[]) => cluster.swarmctlOn(cluster.manager)(...args);
const until = <T>(what: string, check: () => Promise<T>) => eventually(check, { timeoutMs: TIMEOUT_MS, what });

/** The sum of a metric over its labels. */
async function metric(node: ClusterNode, name: string) {
  const { body } = await cluster.lab.host('client').probe().get(`http://${node.metricsAddress}/metrics`);
  const samples = body.split('\n').filter((line) => line.startsWith(`${name}{`));
  return samples.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

/** The secret's value is in no output of swarmctl, so only a container can show that it is intact. */
async function expectWebToServe(version: string) {
  await until('web serves its files and its port', async () => {
    for (const task of await runningTasks(swarmctl, 'web', 2)) {
      expect(await filesInContainer(cluster.worker, task)).toBe(SECRET + CONFIG);
    }
    const url = `http://${cluster.worker.host.address}:${PUBLISHED_PORT}/`;
    expect(await cluster.lab.host('client').probe().getJson(url)).toMatchObject({ version });
  });
}

describe.each(RELEASES)('release $name', (release) => {
  const RECORDED = recordingsOf(release);
  const expected = JSON.parse(readFileSync(`${RECORDED}/expected.json`, 'utf8')) as {
    workload: object;
    nodes: object[];
  };

  beforeAll(async () => {
    cluster = await createRecordedCluster('it-recorded', CURRENT_RELEASE);
    for (const { kind, stateDirectory } of [cluster.manager, cluster.worker]) {
      mkdirSync(stateDirectory, { recursive: true });
      await mustRunCommand(['tar', '-xzf', `${RECORDED}/${kind}-state.tar.gz`, '-C', stateDirectory]);
    }
  });
  afterAll(() => cluster?.lab.destroy());

  describe('state that the release wrote', () => {
    it('passes skep-inspect verify', async () => {
      const inspect = (command: string) =>
        mustRunCommand([releasedProgram('skep-inspect'), command, '--state-dir', cluster.manager.stateDirectory]);
      await inspect('verify');
      const files = await inspect('files');
      expect(files).toContain('.segment');
      expect(files).toContain('.snapshot');
    });

    it('gives a worker its tasks and its network state while no manager runs', async () => {
      const { worker } = cluster;
      const saved = (file: string) => JSON.parse(readFileSync(`${worker.stateDirectory}/worker/${file}`, 'utf8'));
      const { tasks } = saved('assignments.json');
      const { state } = saved('network-state.json');
      expect(state.networks).toContainEqual(expect.objectContaining({ name: 'backend' }));
      expect(tasks.length).toBeGreaterThanOrEqual(3);
      await worker.start();
      await until('the worker has loaded its state', async () => {
        expect(await metric(worker, 'skep_worker_tasks')).toBe(tasks.length);
        const { stdout } = await worker.host.exec(['ip', '-oneline', 'address']);
        for (const { gateway } of state.networks) expect(stdout).toContain(` ${gateway}/`);
      });
    });

    it('gives a manager every object, from its snapshot and its log', async () => {
      await cluster.manager.start();
      await until('the manager leads', () => swarmctl('node', 'ls'));
      expect(await describeWorkload(swarmctl)).toMatchObject(expected.workload);
      expect(await describeNodes(swarmctl)).toMatchObject(expected.nodes);
    });

    it('lets the worker reconnect with its recorded identity and run the services again', async () => {
      await expectWebToServe('2');
      expect(await describeNodes(swarmctl)).toMatchObject(expected.nodes);
    });
  });

  describe('a backup that the release wrote', () => {
    it('restores every object on an empty manager', async () => {
      const { manager } = cluster;
      await manager.stop();
      rmSync(manager.stateDirectory, { recursive: true });
      await manager.start();
      await swarmctl('cluster', 'backup', 'verify', `${RECORDED}/cluster.backup`);
      await swarmctl('cluster', 'restore', '--yes', '--advertise-addr', ADDRESSES.m1, `${RECORDED}/cluster.backup`);
      expect(await describeWorkload(swarmctl)).toMatchObject(expected.workload);
    });

    it('keeps a version history that a service can be rolled back to', async () => {
      await swarmctl('service', 'rollback', '--to', '1', 'web');
      await expectWebToServe('1');
    });
  });
});
