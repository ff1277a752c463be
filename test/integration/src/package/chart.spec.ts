import { readFileSync } from 'node:fs';
import { condaForgeProgram, needsPrograms } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { schemaProblem, typeProblems } from './kubernetes-types.ts';
import { CHART, lintChart, type Manifest, type Rendered, renderChart, type Values } from './render-chart.ts';

const helm = (await condaForgeProgram('helm', 'kubernetes-helm')) ?? '';

const image = { registry: 'registry.example:5000' };
const existingCluster = { managerAddresses: ['10.0.0.1:2377', 'm2.example:2377'], tokenSecret: 'skep-token' };
const redis = { enabled: true, passwordSecret: 'redis-password' };

/** Values that people give, by what they want. */
const GIVEN = {
  'the defaults': { image },
  'every value': {
    image: { ...image, tag: '1', pullPolicy: 'Always', pullSecrets: ['registry'] },
    managers: {
      replicas: 5,
      storage: { size: '1Gi', className: 'fast' },
      resources: { limits: { memory: '1Gi' } },
      nodeSelector: { disk: 'ssd' },
      tolerations: [{ key: 'dedicated', operator: 'Exists' }],
    },
    workers: {
      nodeSelector: { 'skep-worker': null, pool: 'skep' },
      tolerations: [{ operator: 'Exists' }],
      dockerSocket: '/run/docker.sock',
      dockerDirectory: '/srv/docker',
      stateDirectory: '/srv/skep',
      resources: {},
    },
    cluster: { addressPools: ['10.200.0.0/16', 'fd00:7::/56'] },
    redis: { ...redis, image: 'valkey:9', storage: { size: '2Gi', className: 'fast' }, resources: {} },
    logLevel: 'debug',
    monitoring: { serviceMonitor: true, prometheusRule: true, labels: { release: 'prometheus' } },
  },
  'managers alone': { image, workers: { enabled: false }, cluster: { addressPools: [] } },
  'workers alone': { image, existingCluster },
  'no registry': {},
  'Redis without its password': { image, redis: { enabled: true } },
  'Redis without managers': { image, redis, existingCluster },
  'a cluster without its token': { image, existingCluster: { ...existingCluster, tokenSecret: '' } },
} satisfies Record<string, Values>;
type Wish = keyof typeof GIVEN;

const read = (name: string): string => readFileSync(`${CHART}/${name}`, 'utf8');
const defaults = parse(read('values.yaml')) as Values;

describe('the chart', needsPrograms({ helm }), () => {
  const rendered = new Map<string, Rendered>();
  const of = (wish: Wish): Rendered => rendered.get(wish) ?? { manifests: [], error: 'not rendered' };
  const kinds = (wish: Wish): string[] => [...new Set(of(wish).manifests.map(({ kind }) => kind))].sort();
  const find = (wish: Wish, kind: string): Manifest | undefined =>
    of(wish).manifests.find((manifest) => manifest.kind === kind);

  beforeAll(async () => {
    for (const [wish, values] of Object.entries(GIVEN)) rendered.set(wish, await renderChart(helm, values));
  });

  it.each(['the defaults', 'every value', 'managers alone', 'workers alone'] as const)(
    'passes helm lint with %s',
    async (wish) => {
      const { code, stdout, stderr } = await lintChart(helm, GIVEN[wish]);
      expect(code, stdout + stderr).toBe(0);
    },
  );

  it('makes objects that Kubernetes knows', async () => {
    const all = [...rendered.values()].flatMap(({ manifests }) => manifests);
    expect(all.length).toBeGreaterThan(30);
    expect((await Promise.all(all.map(schemaProblem))).filter(Boolean)).toEqual([]);
    expect(await typeProblems(all)).toBe('');
  });

  it('makes what is wanted, and no more', () => {
    const managers = [
      'PodDisruptionBudget',
      'Role',
      'RoleBinding',
      'Secret',
      'Service',
      'ServiceAccount',
      'StatefulSet',
    ];
    expect(kinds('managers alone')).toEqual(['ConfigMap', ...managers]);
    expect(kinds('workers alone')).toEqual(['ConfigMap', 'DaemonSet', 'Service']);
    expect(kinds('the defaults')).toEqual(['ConfigMap', 'DaemonSet', ...managers]);
    expect(kinds('every value')).toEqual([...kinds('the defaults'), 'PrometheusRule', 'ServiceMonitor'].sort());
  });

  it.each([
    ['Redis without its password', /redis\.passwordSecret is not set/],
    ['Redis without managers', /redis\.enabled needs the chart's own managers/],
    ['no registry', /image\.registry is not set/],
    ['a cluster without its token', /existingCluster\.tokenSecret is not set/],
  ] as const)('says what is missing: %s', (wish, message) => expect(of(wish).error).toMatch(message));

  it("gives the worker the machine's processes and the capabilities to reach files through them", () => {
    const pod = { hostPID: true, containers: [{ name: 'worker', securityContext: { privileged: true } }, {}] };
    expect(find('the defaults', 'DaemonSet')?.spec).toMatchObject({ template: { spec: pod } });
  });

  it('starts Redis only on request, with its password from the Secret', () => {
    const ofRedis = (wish: Wish) => of(wish).manifests.filter((one) => JSON.stringify(one).includes('-redis"'));
    expect(ofRedis('the defaults')).toEqual([]);
    const env = [{ name: 'REDIS_PASSWORD', valueFrom: { secretKeyRef: { name: 'redis-password', key: 'password' } } }];
    const command = expect.arrayContaining(['--requirepass', '$(REDIS_PASSWORD)']);
    expect(ofRedis('every value')).toMatchObject([
      { kind: 'Service', spec: { selector: { 'app.kubernetes.io/component': 'redis' }, ports: [{ port: 6379 }] } },
      { kind: 'StatefulSet', spec: { template: { spec: { containers: [{ image: 'valkey:9', command, env }] } } } },
    ]);
  });

  it('puts workers on every machine when their node selector is null', async () => {
    const { manifests } = await renderChart(helm, { image }, '--set', 'workers.nodeSelector=null');
    const workers = manifests.find(({ kind }) => kind === 'DaemonSet');
    expect(workers).toHaveProperty('spec.template.spec.nodeSelector', { 'kubernetes.io/arch': 'amd64' });
  });

  it('renders complete objects with any one value set to null, or names the value that is required', async () => {
    const values = { image, redis, monitoring: { serviceMonitor: true, prometheusRule: true } };
    const refused: Record<string, string> = {};
    for (const path of pathsOf(defaults)) {
      const { manifests, error } = await renderChart(helm, values, '--set', `${path}=null`);
      if (error !== '') refused[path] = /([\w.]+) is not set\./.exec(error)?.[1] ?? error;
      expect(JSON.stringify(manifests), path).not.toMatch(/[:,[]null\b/);
    }
    expect(refused).toEqual({
      image: 'image.registry',
      'image.registry': 'image.registry',
      managers: 'managers.storage.size',
      'managers.storage': 'managers.storage.size',
      'managers.storage.size': 'managers.storage.size',
      'redis.image': 'redis.image',
      'redis.passwordSecret': 'redis.passwordSecret',
      'redis.storage': 'redis.storage.size',
      'redis.storage.size': 'redis.storage.size',
      'workers.dockerSocket': 'workers.dockerSocket',
      'workers.stateDirectory': 'workers.stateDirectory',
    });
  });

  it.each([
    ['replica', { managers: { replica: 3 } }],
    ['replicas', { managers: { replicas: '3' } }],
    ['dockerSocket', { workers: { dockerSocket: 'docker.sock' } }],
    ['managerAddresses', { existingCluster: { managerAddresses: ['10.0.0.1'] } }],
    ['logLevel', { logLevel: 'loud' }],
  ])('refuses a wrong %s by its schema', async (name, values) => {
    expect((await renderChart(helm, { image, ...values })).error).toMatch(new RegExp(`schema[^]*${name}`));
  });

  it('keeps the alerts as they are', () => {
    const rules = parse(readFileSync(`${CHART}/../../deploy/prometheus/rules.yml`, 'utf8')) as unknown;
    expect(find('every value', 'PrometheusRule')?.spec).toEqual(rules);
  });
});

/** Each value with its place; what templates take as a whole is one value. */
function leaves(values: Values, path = ''): (readonly [string, unknown])[] {
  return Object.entries(values).flatMap(([key, value]) => {
    const isWhole = typeof value !== 'object' || Array.isArray(value) || /^(resources|nodeSelector|labels)$/.test(key);
    return isWhole ? [[`${path}${key}`, value] as const] : leaves(value as Values, `${path}${key}.`);
  });
}

/** Every value's place, and every section's. */
function pathsOf(values: Values): Set<string> {
  const names = leaves(values).map(([path]) => path.split('.'));
  return new Set(names.flatMap((parts) => parts.map((_, index) => parts.slice(0, index + 1).join('.'))));
}

describe('the values', () => {
  it('stand in the README with their defaults', () => {
    const rows = [...read('README.md').matchAll(/^\| `([\w.]+)` \| `(.*?)` \|/gm)].map(([, name, value]) => [
      name,
      value,
    ]);
    const show = (value: unknown): string => (typeof value === 'string' ? value || "''" : JSON.stringify(value));
    expect(rows).toEqual(leaves(defaults).map(([name, value]) => [name, show(value)]));
  });
});
