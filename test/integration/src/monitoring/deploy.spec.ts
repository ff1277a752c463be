import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { ensureDebianPackages, eventually, runCommand } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

const repository = fileURLToPath(new URL('../../../../', import.meta.url));
const read = (path: string): string => readFileSync(`${repository}${path}`, 'utf8');
const rules = read('deploy/prometheus/rules.yml');
const alertNames = [...rules.matchAll(/- alert: (\w+)/g)].map((match) => match[1] ?? '');
/** These judge the machine: one slow write beside another test, and they stir for five minutes. promtool tests them. */
const TIMING_ALERTS = new Set(['SkepEventLoopSlow', 'SkepLogWritesSlow', 'SkepProposalsSlow']);

interface Metric {
  readonly type: string;
  readonly labels: readonly string[];
}

interface Panel {
  readonly title: string;
  readonly description?: string;
  readonly targets?: readonly { readonly expr: string }[];
}

const dashboard = JSON.parse(read('deploy/grafana/skep.json')) as { readonly panels: readonly Panel[] };
const queries = dashboard.panels.flatMap((panel) =>
  (panel.targets ?? []).map(({ expr }) => [panel.title, expr] as const),
);

/** What a process exposes: each metric with its type and its labels, but for those that belong to the format. */
function parseExposition(text: string): Map<string, Metric> {
  const metrics = new Map<string, { type: string; labels: Set<string> }>();
  for (const line of text.split('\n')) {
    const declared = /^# TYPE (\S+) (\S+)$/.exec(line);
    if (declared !== null) metrics.set(declared[1] ?? '', { type: declared[2] ?? '', labels: new Set() });
    const sample = /^([a-z_]\w*)\{(.*)\} /i.exec(line);
    if (sample === null) continue;
    const metric = metrics.get(metricOf(sample[1] ?? '', metrics));
    for (const [, label = ''] of (sample[2] ?? '').matchAll(/(\w+)="(?:[^"\\]|\\.)*"/g)) {
      if (label !== 'process' && label !== 'le') metric?.labels.add(label);
    }
  }
  return new Map([...metrics].map(([name, { type, labels }]) => [name, { type, labels: [...labels].sort() }]));
}

/** A histogram is exposed as three series, named after it. */
function metricOf(series: string, metrics: ReadonlyMap<string, unknown>): string {
  const histogram = series.replace(/_(bucket|sum|count)$/, '');
  return metrics.has(series) ? series : histogram;
}

/** The tables of docs/reference/metrics.md, by heading. */
function documented(): Map<string, Map<string, Metric>> {
  const sections = read('docs/reference/metrics.md').split(/^## /m).slice(1);
  return new Map(
    sections.map((section) => {
      const rows = [...section.matchAll(/^\| `(\w+)` \| (\w+) \|([^|]*)\| [^|]+ \|$/gm)];
      const labelsIn = (cell: string): string[] => [...cell.matchAll(/`(\w+)`/g)].map((match) => match[1] ?? '').sort();
      return [
        section.slice(0, section.indexOf('\n')),
        new Map(rows.map(([, name = '', type = '', labels = '']) => [name, { type, labels: labelsIn(labels) }])),
      ];
    }),
  );
}

describe('the alerts', () => {
  beforeAll(() => ensureDebianPackages(['prometheus']), 600_000);

  it.each([
    ['rules', 'rules.yml'],
    ['config', 'prometheus.yml'],
  ])('hold what promtool checks of %s', async (what, file) => {
    const path = `${repository}deploy/prometheus/${file}`;
    const { code, stderr } = await runCommand(['promtool', 'check', what, path]);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  });

  it('fire when they should, and only then', async () => {
    const tests = `${repository}deploy/prometheus/rules.test.yml`;
    const result = await runCommand(['promtool', 'test', 'rules', tests], { timeoutMs: 120_000 });
    expect(result).toMatchObject({ code: 0, stderr: '' });
  });

  it.each(alertNames)('%s has a test', (name) => {
    expect(read('deploy/prometheus/rules.test.yml')).toContain(`alertname="${name}"`);
  });
});

describe('a running cluster', () => {
  const fixture = clusterForFile('it-deploy', { managers: 3, workers: 1 });
  const exposed = { Managers: new Map<string, Metric>(), Workers: new Map<string, Metric>() };
  let prometheus = '';

  const get = async (url: string): Promise<string> => (await fixture.cluster.client.probe().get(url)).body;

  async function ask<T>(path: string): Promise<T> {
    const answer = JSON.parse(await get(`http://${prometheus}/api/v1/${path}`)) as { status: string; data: T };
    if (answer.status !== 'success') throw new Error(`${path}: ${JSON.stringify(answer)}`);
    return answer.data;
  }

  async function query(
    expression: string,
  ): Promise<readonly { metric: Record<string, string>; value: [number, string] }[]> {
    const path = `query?query=${encodeURIComponent(expression)}`;
    return (await ask<{ result: readonly { metric: Record<string, string>; value: [number, string] }[] }>(path)).result;
  }

  /** Names of the alerts that fire or soon would, but for those about timing. */
  async function stirring(): Promise<string[]> {
    const { alerts } = await ask<{ alerts: readonly { labels: Record<string, string> }[] }>('alerts');
    const names = new Set(alerts.map(({ labels }) => labels['alertname'] ?? ''));
    return [...names].filter((name) => !TIMING_ALERTS.has(name)).sort();
  }

  /** Prometheus as an operator would set it up, but for the targets, and for intervals that a test can wait for. */
  async function startPrometheus(): Promise<void> {
    const { client, managers, workers } = fixture.cluster;
    const directory = `${client.directory}/prometheus`;
    cpSync(`${repository}deploy/prometheus`, directory, { recursive: true });
    const config = read('deploy/prometheus/prometheus.yml').replaceAll('_interval: 15s', '_interval: 1s');
    writeFileSync(`${directory}/prometheus.yml`, config);
    for (const [name, nodes] of Object.entries({ managers, workers })) {
      const targets = nodes.map((node) => node.metricsAddress);
      writeFileSync(`${directory}/targets/${name}.yml`, JSON.stringify([{ targets }]));
    }
    prometheus = `${client.address}:9090`;
    mkdirSync(`${directory}/data`);
    const place = [`--config.file=${directory}/prometheus.yml`, `--storage.tsdb.path=${directory}/data`];
    await client.spawn(['prometheus', ...place, `--web.listen-address=${prometheus}`]);
  }

  beforeAll(async () => {
    await ensureDebianPackages(['prometheus']);
    const { cluster } = fixture;
    await startPrometheus();
    // From its first scrape on: a rate takes two, and counters that grew before it are not seen to grow.
    await eventually(async () => expect(await query('up == 1')).toHaveLength(4), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'every process is scraped',
    });
    // Labels show only on samples, and some metrics have none without a job.
    const job = ['--name', 'once', '--mode', 'replicated-job', 'skep/web:1', 'true'];
    await cluster.mustSwarmctl(['service', 'create', '--quiet', ...job]);
    const web = ['--name', 'web', '--replicas', '2', '--limit-memory', '64m'];
    await cluster.mustSwarmctl(['service', 'create', '--quiet', ...web, 'skep/web:1']);
    await fixture.running('web', 2);
    for (const [kind, nodes] of [
      ['Managers', cluster.managers],
      ['Workers', cluster.workers],
    ] as const) {
      const scraped = parseExposition(await get(`http://${nodes[0]?.metricsAddress}/metrics`));
      for (const [name, metric] of scraped) exposed[kind].set(name, metric);
    }
  }, 240_000);

  it.each(['Managers', 'Workers'] as const)('exposes just what docs/reference/metrics.md says of %s', (kind) => {
    const own = [...exposed[kind]].filter(([name]) => name.startsWith('skep_'));
    // This cluster has no backups or certificates, so their metrics have no samples to show labels on.
    const expected = [...(documented().get(kind) ?? [])].map(([name, metric]) => [
      name,
      /^skep_((volume|state)_backup|route_certificate)_/.test(name) ? { ...metric, labels: [] } : metric,
    ]);
    expect(Object.fromEntries(own)).toEqual(Object.fromEntries(expected));
  });

  it.each(['Managers', 'Workers'] as const)('has what docs/reference/metrics.md says of both for %s', (kind) => {
    const runtime = [...(documented().get('Both') ?? [])];
    expect(runtime).not.toHaveLength(0);
    expect(Object.fromEntries(runtime.map(([name]) => [name, exposed[kind].get(name)]))).toEqual(
      Object.fromEntries(runtime),
    );
  });

  it.each([
    ['alerts', rules],
    ['dashboard', JSON.stringify(queries)],
  ])('exposes every series that the %s speak of', (_, text) => {
    const all = new Map([...exposed.Managers, ...exposed.Workers]);
    const named = new Set([...text.matchAll(/(?<![\w:.])(?:skep|process|nodejs)_\w+/g)].map((match) => match[0]));
    expect(named.size).toBeGreaterThan(10);
    expect([...named].filter((series) => !all.has(metricOf(series, all)))).toEqual([]);
  });

  it('has metrics that pass promtool, but for the documented exceptions', async () => {
    const exceptions =
      read('docs/reference/metrics.md')
        .split('## Exceptions to the naming rules')[1]
        ?.match(/nodejs_\w+/g) ?? [];
    expect(exceptions).toHaveLength(3);
    for (const node of [await fixture.leader(), ...fixture.cluster.workers]) {
      const input = await get(`http://${node.metricsAddress}/metrics`);
      const { stdout, stderr } = await runCommand(['promtool', 'check', 'metrics'], { input });
      const findings = `${stdout}${stderr}`.trim().split('\n');
      expect(findings.map((line) => line.split(' ', 1)[0]).sort()).toEqual(exceptions);
    }
  });

  it('raises no alert while all is well', async () => {
    await eventually(
      async () => {
        expect(await query('skep:service_tasks_running:count == 2')).toHaveLength(1);
        expect(await stirring()).toEqual([]);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'Prometheus knows the cluster and has nothing to say' },
    );
    const { groups } = await ask<{ groups: { rules: { name: string; health: string; lastError?: string }[] }[] }>(
      'rules',
    );
    const unwell = groups.flatMap((group) => group.rules).filter((rule) => rule.health !== 'ok');
    expect(unwell).toEqual([]);
  });

  it.each(queries)('has an answer for the panel "%s": %s', async (_, expression) => {
    await eventually(
      async () => expect(await query(expression.replaceAll('$__rate_interval', '30s'))).not.toHaveLength(0),
      { timeoutMs: SETTLE_TIMEOUT_MS, what: expression },
    );
  });

  it('raises the alerts that belong to the loss of a manager, and calms down when it is back', async () => {
    const [follower] = await fixture.followers();
    await follower?.kill();
    await eventually(
      async () => expect(await stirring()).toEqual(['SkepManagerUnreachable', 'SkepProcessDown', 'SkepQuorumAtRisk']),
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'alerts about the lost manager' },
    );
    await follower?.start();
    await eventually(async () => expect(await stirring()).toEqual([]), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'no alert is left',
    });
  });
});
