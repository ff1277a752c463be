import { defaultClusterSpec } from '@skep/objects';
import { aCluster, aConfig, aNetwork, aNode, aService, aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { parseFilters } from '../query.ts';
import { formatCluster, parseClusterUpdate, parseSwarmInit } from './cluster.ts';
import { fileFilter, formatFile, parseFileSpec } from './file.ts';
import { sumEngineInfo } from './info.ts';
import { formatLogLines, parseLogOptions } from './logs.ts';
import { formatNetwork, NetworkIndex, networkFilter, parseNetworkSpec, pruneFilter } from './network.ts';
import { formatNode, nodeFilter, parseNodeUpdate } from './node.ts';
import { awaitsEndpoint, formatService, parseRegistryAuth } from './service.ts';
import { parseServiceSpec } from './service-spec.ts';
import { formatTask, taskFilter } from './task.ts';

const RAFT = { SnapshotInterval: 10_000, KeepOldSnapshots: 1, ElectionTick: 10, HeartbeatTick: 1 };
const filters = (given: object) => parseFilters(JSON.stringify(given));
const json = (value: object) => JSON.parse(JSON.stringify(value));

const network = aNetwork({
  spec: { annotations: { name: 'shop_front', labels: { a: 'b' } }, ipv6: {}, driverOptions: { mtu: '1300' } },
  ipv6: { subnet: 'fd00:1::/64', gateway: 'fd00:1::1' },
});
const networks = new NetworkIndex([network]);
const port = { name: '', targetPort: 80, publishedPort: 8080 };
const service = aService({
  spec: { annotations: { labels: { stack: 'shop' } }, task: { networks: [{ target: network.id, aliases: ['web'] }] } },
  endpoint: { ports: [port], virtualIps: [{ networkId: network.id, address: '10.64.0.2' }] },
  updateStatus: { state: 'rollback-completed', startedAtMs: 1_000, completedAtMs: 2_000, message: 'done' },
  history: {
    version: 2,
    sinceAtMs: 0,
    former: [
      {
        version: 1,
        sinceAtMs: 0,
        specVersion: 1,
        changes: [{ path: ['task', 'container', 'image'], value: '"old:1"' }],
      },
    ],
  },
});
const task = aTask({
  serviceId: service.id,
  spec: service.spec.task,
  networks: [{ networkId: network.id, address: '10.64.0.3', ipv6Address: 'fd00:1::3', aliases: [] }],
  status: {
    state: 'running',
    container: { containerId: 'c0ffee', pid: 7 },
    hostPorts: { ports: [{ ...port, publishMode: 'host' }] },
  },
});
const node = aNode({
  spec: { labels: { zone: 'a' }, imageCollection: { highPercent: 90 } },
  description: { engine: { labels: { rack: '1' }, plugins: { volume: ['local'], network: [], log: ['journald'] } } },
  manager: { raftId: '1', address: '192.0.2.1:2377', leader: true, reachability: 'reachable' },
});

it.each(
  Object.entries({
    service: formatService(service, networks, { serviceId: service.id, runningTasks: 1, desiredTasks: 2 }),
    task: formatTask(task, networks),
    node: formatNode(node, 'PEM'),
    network: formatNetwork(network),
    config: formatFile(aConfig({ spec: { templateDriver: 'golang' } })),
    cluster: formatCluster(aCluster(), RAFT),
  }),
)('formats a %s as its golden file has it', async (kind, formatted) => {
  await expect(`${JSON.stringify(formatted, null, 2)}\n`).toMatchFileSnapshot(`golden/${kind}.golden`);
});

it.each([
  ['no port', [], [], 0],
  ['a host port', [], [{ ...port, publishMode: 'host' }], 0],
  ['an ingress port', [], [port], 1],
  ['an alias', ['web'], [], 1],
])('shows addresses on the default network as Swarm would for a service with %s', (_name, aliases, ports, count) => {
  const index = new NetworkIndex([aNetwork({ id: network.id, spec: { annotations: { name: 'default' } } })]);
  const taskSpec = { ...task.spec, networks: [{ target: network.id, aliases }] };
  const spec = { ...service.spec, task: taskSpec, endpoint: { ports } };
  expect(formatTask({ ...task, spec: taskSpec, ports }, index).NetworksAttachments ?? []).toHaveLength(count);
  expect(formatService({ ...service, spec }, index).Endpoint.VirtualIPs ?? []).toHaveLength(count);
});

it('leaves out a placement preference that Swarm ignores, with a warning', () => {
  const Preferences = ['node.id', 'node.labels.zone'].map((SpreadDescriptor) => ({ Spread: { SpreadDescriptor } }));
  const { value, warnings } = parseServiceSpec({ TaskTemplate: { Placement: { Preferences } } });
  expect(value.task.placement?.preferences).toEqual([{ spreadDescriptor: 'node.labels.zone' }]);
  expect(warnings).toEqual([expect.stringContaining('Placement.Preferences[0] was ignored')]);
});

describe('jobs', () => {
  it.each([
    [{ kind: 'replicated-job', totalCompletions: 3, maxConcurrent: 2 }, 2],
    [{ kind: 'replicated-job', totalCompletions: 3, maxConcurrent: 5 }, 5],
    [{ kind: 'global-job' }, 0],
  ])("have Swarm's desired count when they are done: %j", (mode, desired) => {
    const status = { serviceId: service.id, runningTasks: 0, desiredTasks: 3, completedTasks: 3 };
    const job = { ...service, spec: { ...service.spec, mode } };
    expect(formatService(job, networks, status).ServiceStatus.DesiredTasks).toBe(desired);
  });

  it('announce the run that the orchestrator is about to start', () => {
    const run = { iteration: 4, specVersion: 1, startedAtMs: 0 };
    const iterationOf = (overrides: object) =>
      json(formatService(aService({ spec: { mode: { kind: 'global-job' } }, ...overrides }), networks)).JobStatus
        .JobIteration.Index;
    expect(iterationOf({})).toBe(1);
    expect(iterationOf({ specVersion: 1, jobStatus: { iteration: 4, runs: [run] } })).toBe(4);
    expect(iterationOf({ specVersion: 2, jobStatus: { iteration: 4, runs: [run] } })).toBe(5);
  });

  it('number their slots from 0, and desire completion', () => {
    const formatted = json(formatTask(aTask({ slot: 3, jobIteration: 1, desiredState: 'running' }), networks));
    expect(formatted).toMatchObject({ Slot: 2, DesiredState: 'complete', JobIteration: { Index: 1 } });
  });
});

describe('filters', () => {
  it('select tasks by the labels and the spec of their service', () => {
    const count = (given: object, services = [service]) =>
      [task].filter(taskFilter([task], filters(given), { services, nodes: [] })).length;
    expect([count({ label: ['stack=shop'] }), count({ label: ['stack=other'] })]).toEqual([1, 0]);
    expect([count({ name: [`${task.serviceName}.1`] }), count({ name: [`${task.serviceName}.2`] })]).toEqual([1, 0]);
    const changed = aService({ specVersion: 2, spec: { task: { forceUpdate: 1 } } });
    expect([count({ '_up-to-date': ['true'] }), count({ '_up-to-date': ['true'] }, [changed])]).toEqual([1, 0]);
    expect(() => count({ 'desired-state': ['asleep'] })).toThrow("invalid filter 'desired-state=asleep'");
  });

  it("tell a node's labels from its engine's", () => {
    const given = [{ label: ['rack'] }, { label: ['zone'] }, { 'node.label': ['zone=a'] }, { membership: ['pending'] }];
    expect(given.map((one) => nodeFilter(filters(one))(node))).toEqual([true, false, true, false]);
  });

  it('match a config by prefix with name, and exactly with names', () => {
    const config = aConfig({ spec: { annotations: { name: 'page' } } });
    const given = [{ name: ['pa'] }, { names: ['pa'] }, { names: ['x', 'page'] }];
    expect(given.map((one) => fileFilter(filters(one))(config))).toEqual([true, false, true]);
  });

  it.each([
    ['front', true],
    ['^front', false],
    ['^shop_front$', true],
    ['^s.op.*t$', true],
    ['shop\\.front', false],
    ['front.', false],
    ['^a$|_f', true],
  ])('match a network name with %s', (pattern, expected) => {
    expect(networkFilter(filters({ name: [pattern] }))(formatNetwork(network))).toBe(expected);
  });

  it('refuse a pattern that could backtrack', () => {
    expect(() => networkFilter(filters({ name: ['(.*)*x'] }))(formatNetwork(network))).toThrow('invalid filter');
  });

  it('prune networks by age and labels', () => {
    const nowMs = network.meta.createdAtMs + 3_600_000;
    const given = [{}, { until: ['59m30s'] }, { until: ['1h1s'] }, { label: ['a=b'] }, { 'label!': ['a'] }];
    expect(given.map((one) => pruneFilter(filters(one), nowMs)(network))).toEqual([true, true, false, true, false]);
  });
});

describe('creating a network', () => {
  it.each([
    ['', false, 'bridge', true],
    ['bridge', false, 'bridge', true],
    ['overlay', false, 'overlay', false],
    ['overlay', true, 'overlay', true],
  ])('with the driver "%s" and Attachable %s', (Driver, Attachable, driver, attachable) => {
    const { value } = parseNetworkSpec({ Name: 'a', Driver, Attachable, Labels: { empty: '' } });
    const formatted = formatNetwork({ ...network, spec: value });
    expect([formatted.Driver, formatted['Attachable'], formatted.Labels]).toEqual([driver, attachable, { empty: '' }]);
  });

  it.each([
    { Driver: 'macvlan' },
    { Ingress: true },
    { Options: { 'com.docker.network.bridge.enable_icc': 'false' } },
    { IPAM: { Config: [{ Subnet: '10.1.0.0/24' }, { Subnet: '10.2.0.0/24' }] } },
  ])('refuses %j', (body) => {
    expect(() => parseNetworkSpec({ Name: 'a', ...body })).toThrow('is not supported');
  });

  it('warns about an option without effect', () => {
    expect(parseNetworkSpec({ Name: 'a', Options: { foo: 'bar' } }).warnings).toEqual([expect.stringContaining('foo')]);
  });
});

describe('updates', () => {
  it("keep a node's own settings", () => {
    const { value } = parseNodeUpdate({ Role: 'worker', Availability: 'Drain' }, node);
    expect(value).toEqual({ labels: {}, role: 'worker', availability: 'drain', imageCollection: { highPercent: 90 } });
  });

  it("keep the cluster's own settings", () => {
    const spec = { ...defaultClusterSpec(), allowPrivileged: true, defaultLogDriver: { name: 'local', options: {} } };
    const { Spec } = json(formatCluster({ ...aCluster(), spec }, RAFT));
    expect(parseClusterUpdate(Spec, RAFT).value.change(spec)).toEqual(spec);
    const slower = parseClusterUpdate({ Dispatcher: { HeartbeatPeriod: 5e9 } }, RAFT).value.change(spec);
    expect(slower).toEqual({ ...spec, heartbeatPeriodMs: 5_000, nodeDownGraceMs: 20_000 });
  });
});

it("does not take the CLI's default subnet size for a choice", () => {
  const sizeOf = (body: object) => parseSwarmInit(body, RAFT).value.request.subnetPrefixLength;
  expect([sizeOf({ SubnetSize: 24 }), sizeOf({ SubnetSize: 24, DefaultAddrPool: ['10.9.0.0/16'] })]).toEqual([0, 24]);
});

it('refuses a secret with a driver, or with data that is not base64', () => {
  expect(() => parseFileSpec({ Name: 'a', Driver: { Name: 'vault' } })).toThrow('Driver is not supported');
  expect(() => parseFileSpec({ Name: 'a', Data: 'plain text' })).toThrow('invalid Data: expected base64');
});

it('stores registry credentials with their registry, unless they are empty', () => {
  const header = Buffer.from('{"username":"u?>"}').toString('base64url');
  expect(parseRegistryAuth(header, 'r.example/app')).toEqual({ registry: 'r.example', registryAuth: header });
  expect(parseRegistryAuth('e30=', 'app')).toBeUndefined();
  expect(() => parseRegistryAuth('nonsense', 'app')).toThrow('invalid X-Registry-Auth');
});

it('frames the log lines of the chosen streams', () => {
  const line = {
    serviceId: 's',
    taskId: 't',
    nodeId: 'n',
    timestampMs: 1_500,
    data: Buffer.from('hi\n'),
    details: 'a=b',
  };
  const lines = [
    { ...line, stream: 'stdout' },
    { ...line, stream: 'stderr' },
  ] as const;
  const options = parseLogOptions(new URLSearchParams('stderr=1&timestamps=1&details=1&tail=-1&since=1.25'), 0);
  const ids = 'com.docker.swarm.node.id=n,com.docker.swarm.service.id=s,com.docker.swarm.task.id=t';
  const payload = `1970-01-01T00:00:01.500000000Z a=b,${ids} hi\n`;
  expect(options.request).toEqual({ follow: false, details: true, sinceAtMs: 1_250 });
  expect(formatLogLines(lines, options, true).toString()).toBe(payload);
  expect([...formatLogLines(lines, options, false).subarray(0, 8)]).toEqual([2, 0, 0, 0, 0, 0, 0, payload.length]);
});

it("sums the engines' info, and names the nodes of a warning that not all have", () => {
  const engines = [
    { name: 'a', info: { NCPU: 2, Driver: 'overlay2', Warnings: ['all', 'one'] } },
    { name: 'b', info: { NCPU: 4, Driver: 'zfs', Warnings: ['all'] } },
  ];
  expect(sumEngineInfo(engines)).toMatchObject({
    NCPU: 6,
    Images: 0,
    Driver: 'overlay2',
    Warnings: ['all', 'one (a)'],
  });
});

describe('awaitsEndpoint', () => {
  const onNetwork = { task: { networks: [{ target: network.id, aliases: [] }] } };
  const onHost = { task: { networks: [{ target: 'host', aliases: [] }] } };
  const virtualIps = [{ networkId: network.id, address: '10.64.0.2' }];

  it.each([
    ['without its virtual IP', { spec: onNetwork }, true],
    ['with its virtual IP', { spec: onNetwork, endpoint: { virtualIps } }, false],
    ['with DNS round robin', { spec: { ...onNetwork, endpoint: { mode: 'dnsrr' as const, ports: [] } } }, false],
    ['on the host network', { spec: onHost }, false],
    ['without its ingress port', { spec: { ...onHost, endpoint: { ports: [port] } } }, true],
  ])('judges a service %s', (_, given, expected) => {
    expect(awaitsEndpoint(aService(given))).toBe(expected);
  });
});

it('shows a stranded task as shut down, so that proxies that list tasks send it nothing', () => {
  const task = aTask({ stranded: true, desiredState: 'running', status: { state: 'running' } });
  expect(json(formatTask(task, networks)).DesiredState).toBe('shutdown');
  expect(taskFilter([task], filters({ 'desired-state': ['running'] }), { services: [], nodes: [] })(task)).toBe(false);
});
