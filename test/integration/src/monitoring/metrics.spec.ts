import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import type { Service } from '@skep/contracts';
import { ensureDebianPackages, eventually, type HttpAnswer } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, DEADLINE_MS, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

const fixture = clusterForFile('it-metrics', { managers: 3, workers: 1 });

const MANAGER_SERIES = [
  'skep_manager_leader',
  'skep_raft_term',
  'skep_raft_commit_index',
  'skep_raft_applied_index',
  'skep_raft_proposal_duration_seconds_count',
  'skep_scheduler_task_duration_seconds_count',
  'skep_nodes',
  'skep_tasks',
  'skep_services',
  'process_resident_memory_bytes',
  'nodejs_eventloop_lag_p99_seconds',
];
const WORKER_SERIES = [
  'skep_worker_tasks',
  'skep_worker_container_operations_total',
  'skep_worker_virtual_ips',
  'process_resident_memory_bytes',
];

interface QueryAnswer {
  readonly data: {
    readonly result: readonly { readonly metric: Record<string, string>; readonly value: [number, string] }[];
  };
}

let prometheus = '';

async function query(expression: string): Promise<QueryAnswer['data']['result']> {
  const url = `http://${prometheus}/api/v1/query?query=${encodeURIComponent(expression)}`;
  const answer: HttpAnswer = await fixture.cluster.client.probe().get(url);
  return (JSON.parse(answer.body) as QueryAnswer).data.result;
}

describe('a real Prometheus', () => {
  beforeAll(async () => {
    await ensureDebianPackages(['prometheus']);
    const { client, managers, workers } = fixture.cluster;
    const directory = `${client.directory}/prometheus`;
    mkdirSync(directory, { recursive: true });
    const targets = (nodes: readonly { metricsAddress: string }[]): string =>
      `[${nodes.map((node) => `'${node.metricsAddress}'`).join(', ')}]`;
    writeFileSync(
      `${directory}/prometheus.yml`,
      [
        'global: { scrape_interval: 1s }',
        'scrape_configs:',
        `  - { job_name: manager, static_configs: [{ targets: ${targets(managers)} }] }`,
        `  - { job_name: worker, static_configs: [{ targets: ${targets(workers)} }] }`,
        '',
      ].join('\n'),
    );
    prometheus = `${client.address}:9090`;
    await client.spawn([
      'prometheus',
      `--config.file=${directory}/prometheus.yml`,
      `--storage.tsdb.path=${directory}/data`,
      `--web.listen-address=${prometheus}`,
    ]);
  });

  it('scrapes every process', async () => {
    await eventually(
      async () => {
        const up = await query('up == 1');
        expect(up).toHaveLength(4);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'four targets are up' },
    );
  });

  it.each(MANAGER_SERIES)('has %s from every manager', async (series) => {
    await eventually(
      async () => expect(await query(`count by (instance) (${series}{job="manager"})`)).toHaveLength(3),
      {
        timeoutMs: SETTLE_TIMEOUT_MS,
        what: `${series} from three managers`,
      },
    );
  });

  it.each(WORKER_SERIES)('has %s from the worker', async (series) => {
    await eventually(async () => expect(await query(`count by (instance) (${series}{job="worker"})`)).toHaveLength(1), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: `${series} from the worker`,
    });
  });

  it('sees one leader, equal commit indexes at rest, and the tasks of a service', async () => {
    await fixture.cluster.mustSwarmctl(['service', 'create', '--name', 'web', '--replicas', '3', 'skep/web:1']);
    await eventually(
      async () => {
        const value = async (expression: string): Promise<number> => Number((await query(expression))[0]?.value[1]);
        expect(await value('sum(skep_manager_leader)')).toBe(1);
        expect(await value('max(skep_raft_applied_index) - min(skep_raft_applied_index)')).toBe(0);
        expect(await value('max(skep_tasks{state="running"})')).toBe(3);
        expect(await value('max(skep_nodes{state="ready"})')).toBe(1);
        expect(await value('sum(skep_worker_tasks{state="running"})')).toBe(3);
        expect(await value('max(skep_worker_virtual_ip_backends)')).toBeGreaterThan(0);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'Prometheus sees the service' },
    );
  });

  it('counts what a worker finds broken within a minute, and puts back', async () => {
    const [worker] = fixture.cluster.workers;
    const table = ['table', 'ip', 'skep_guard'];
    expect(await worker?.host.exec(['nft', 'delete', ...table])).toMatchObject({ code: 0 });
    await eventually(
      async () => {
        const [found] = await query('skep_worker_network_drift_total{what="host-table"}');
        expect(Number(found?.value[1])).toBe(1);
      },
      { timeoutMs: 60_000, what: 'the drift counted' },
    );
    expect(await worker?.host.exec(['nft', 'list', ...table])).toMatchObject({ code: 0 });
  });
});

/** Uses all the CPU that it may while its file is there. */
const WORK = 'while true; do while [ -e /load/on ]; do :; done; sleep 1; done';
/** A short cooldown, and measures every second, for a test that does not last minutes. */
const FAST = ['--autoscale-period', '1s', '--autoscale-down-cooldown', '2s'];

async function inspect(name: string): Promise<Service> {
  const control = fixture.control(await fixture.leader());
  return (await control.getService({ reference: name }, { deadlineMs: DEADLINE_MS })).service;
}

async function becomes(name: string, replicas: number, reason: RegExp): Promise<void> {
  await eventually(
    async () => {
      const service = await inspect(name);
      expect(service.spec.mode).toEqual({ kind: 'replicated', replicas });
      expect(service.autoscaleStatus?.lastChange?.reason).toMatch(reason);
    },
    { timeoutMs: SETTLE_TIMEOUT_MS, what: `${name} is scaled to ${replicas}` },
  );
}

describe('an autoscaled service', () => {
  it('grows while its containers are busy and shrinks when they no longer are', async () => {
    const { cluster } = fixture;
    const load = `${cluster.client.directory}/load`;
    mkdirSync(load, { recursive: true });
    writeFileSync(`${load}/on`, '');
    const bounds = ['--autoscale-max', '3', '--autoscale-cpu', '50', ...FAST];
    const limits = ['--limit-cpu', '0.1', '--stop-grace-period', '0s'];
    const mount = ['--mount', `type=bind,source=${load},target=/load`];
    const image = ['skep/web:1', 'sh', '-c', WORK];
    await cluster.mustSwarmctl(['service', 'create', '--name', 'busy', ...bounds, ...limits, ...mount, ...image]);
    await becomes('busy', 3, /^CPU is at \d+% with a target of 50%: \d replicas are needed/);
    const refused = await cluster.swarmctl(['service', 'scale', 'busy=4']);
    expect([refused.code, refused.stderr]).toEqual([1, expect.stringContaining('autoscaling range of 1 to 3')]);
    rmSync(`${load}/on`);
    await becomes('busy', 1, /: [01] replicas? (is|are) needed$/);
    const { history, updateStatus } = await inspect('busy');
    expect([history, updateStatus]).toEqual([undefined, undefined]);
    await cluster.mustSwarmctl(['service', 'rm', 'busy']);
  });

  it('follows a query of a real Prometheus, and stays as it is while there is no answer', async () => {
    const { cluster } = fixture;
    await cluster.mustSwarmctl(['cluster', 'update', '--prometheus-url', `http://${prometheus}`]);
    const target = ['--autoscale-max', '4', '--autoscale-query', 'vector(250)', '--autoscale-query-target', '100'];
    await cluster.mustSwarmctl(['service', 'create', '--name', 'asked', ...target, ...FAST, 'skep/web:1']);
    await becomes('asked', 3, /^the query value is 250 with a target of 100 per replica: 3 replicas are needed$/);
    await cluster.mustSwarmctl(['service', 'update', '--detach', '--autoscale-query', 'no_such_series', 'asked']);
    await eventually(
      async () => {
        expect(await cluster.mustSwarmctl(['why', 'asked'])).toMatch(
          /^asked \(3 replicas\): unmeasured .*because it returned no series\.$/m,
        );
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the missing answer is told' },
    );
    await cluster.mustSwarmctl(['service', 'update', '--detach', '--autoscale-query', 'vector(80)', 'asked']);
    await becomes('asked', 1, /^the query value is 80/);
  });
});
