import type { ServiceSpec } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { validateServiceSpec } from './service-spec-check.ts';
import { describeProblems } from './spec-problem.ts';
import { aService, type DeepPartial } from '../testing/builders.ts';

const port = { name: '', targetPort: 80, publishedPort: 8080 };
const mount = { type: 'bind', source: '/srv', target: '/data', readOnly: false, tmpfsSizeBytes: 0 } as const;
const volume = { noCopy: true, labels: { a: 'b' }, driver: 'local', driverOptions: { o: 'size=1m' }, subpath: 'x/y' };
const gpu = { driver: '', count: 0, deviceIds: [], capabilities: ['gpu'], options: {} };
const health = { test: [], intervalMs: 0, timeoutMs: 0, startPeriodMs: 0, startIntervalMs: 0, retries: 0 };
const update = { delayMs: 0, maxFailureRatio: 0 };
const amounts = { nanoCpus: 0, memoryBytes: 0, pids: 0 };

function aSchedule(timeZone = 'Europe/Berlin') {
  return { cron: '0 3 * * *', timeZone, suspend: false };
}

function pathsOf(spec: DeepPartial<ServiceSpec>): readonly string[] {
  return validateServiceSpec(aService({ spec }).spec).map((problem) => problem.path);
}

describe('validateServiceSpec', () => {
  it('finds nothing wrong with a plain service', () => {
    expect(pathsOf({})).toEqual([]);
  });

  it.each<[string, DeepPartial<ServiceSpec>]>([
    ['a name as stacks make them', { annotations: { name: 'my_stack-web' } }],
    ['no replicas', { mode: { kind: 'replicated', replicas: 0 } }],
    ['a global service', { mode: { kind: 'global' } }],
    ['a job', { mode: { kind: 'replicated-job', totalCompletions: 5, maxConcurrent: 2 } }],
    ['a job that is removed after its end', { mode: { kind: 'global-job' }, removeAfterMs: 60_000 }],
    ['a job on every node at night', { mode: { kind: 'global-job' }, schedule: aSchedule() }],
    ['the same port for tcp and udp', { endpoint: { ports: [port, { ...port, protocol: 'udp' }] } }],
    [
      'several ports left to be chosen',
      {
        endpoint: {
          ports: [
            { ...port, publishedPort: 0 },
            { ...port, publishedPort: 0 },
          ],
        },
      },
    ],
    [
      'a host port without a virtual address',
      { endpoint: { mode: 'dnsrr', ports: [{ ...port, publishMode: 'host' }] } },
    ],
    [
      'a port on one address, with a header',
      { endpoint: { ports: [{ ...port, hostAddress: '10.0.0.5', proxyProtocol: 'v2' }], canaryPercent: 5 } },
    ],
    ['a host port by IPv6', { endpoint: { ports: [{ ...port, hostAddress: 'fd00::5', publishMode: 'host' }] } }],
    ['a health check by shell', { task: { container: { health: { ...health, test: ['CMD-SHELL', 'true'] } } } }],
    ['a value with a second equals sign', { task: { container: { env: ['A=b=c', 'EMPTY='] } } }],
    [
      'every kind of mount with its options',
      {
        task: {
          container: {
            mounts: [
              { ...mount, target: '/b', propagation: 'rslave', nonRecursive: true, createSource: true },
              { ...mount, type: 'tmpfs', source: '', target: '/t', tmpfsMode: 0o1770, tmpfsOptions: 'exec,uid=7' },
              { ...mount, type: 'volume', source: 'v-{{.Task.Slot}}', target: '/v', volume },
            ],
          },
        },
      },
    ],
    [
      'devices, confinement and a log driver',
      {
        task: {
          logDriver: { name: 'local', options: { 'max-size': '1m' } },
          container: {
            shmSizeBytes: 1 << 20,
            devices: {
              mappings: [{ source: '/dev/fuse', target: '', permissions: 'rw' }],
              requests: [
                { ...gpu, count: -1 },
                { ...gpu, deviceIds: ['0'] },
              ],
              cgroupRules: ['c 189:* rmw'],
            },
            security: {
              noNewPrivileges: true,
              seccomp: { mode: 'custom', profile: '{}' },
              appArmor: { mode: 'unconfined', profile: '' },
              labelOptions: ['type:x_t'],
            },
          },
        },
      },
    ],
    [
      'placeholders in the host name and in a variable',
      { task: { container: { hostname: '{{.Service.Name}}-{{.Task.Slot}}', env: ['NODE={{.Node.Hostname}}'] } } },
    ],
    [
      'swap beside a memory limit',
      { task: { resources: { limits: { ...amounts, memoryBytes: 8 << 20 }, swapBytes: -1 } } },
    ],
    [
      'the smallest reservation',
      { task: { resources: { reservations: { nanoCpus: 1e6, memoryBytes: 6 << 20, pids: 0 } } } },
    ],
  ])('accepts %s', (_name, spec) => {
    expect(pathsOf(spec)).toEqual([]);
  });

  it.each<[string, DeepPartial<ServiceSpec>, readonly string[]]>([
    ['a global service that is to be rebalanced', { mode: { kind: 'global' }, rebalance: 'on-join' }, ['rebalance']],
    [
      'a delay for what is never replaced, and a limit that an election would exceed',
      { onNodeDown: { action: 'keep', delayMs: 1 }, task: { fenceAfterMs: 1_000 } },
      ['onNodeDown.delayMs', 'task.fenceAfterMs'],
    ],
    ['an empty name', { annotations: { name: '' } }, ['annotations.name']],
    [
      'two kinds of place',
      { endpoint: { ports: [{ ...port, hostAddress: '10.0.0.5', hostInterface: 'eth0' }] } },
      ['endpoint.ports[0].hostInterface'],
    ],
    ...['0.0.0.0', '::', '::1', 'fe80::1', 'ff02::1'].map(
      (hostAddress): [string, DeepPartial<ServiceSpec>, string[]] => [
        `${hostAddress} for what is not open there`,
        { endpoint: { ports: [{ ...port, hostAddress }] } },
        ['endpoint.ports[0].hostAddress'],
      ],
    ),
    [
      'a device that is none',
      { endpoint: { ports: [{ ...port, hostInterface: 'a b' }] } },
      ['endpoint.ports[0].hostInterface'],
    ],
    [
      'a header for datagrams',
      { endpoint: { ports: [{ ...port, protocol: 'udp', proxyProtocol: 'v1' }] } },
      ['endpoint.ports[0].proxyProtocol'],
    ],
    ['everything for the canary', { endpoint: { ports: [], canaryPercent: 100 } }, ['endpoint.canaryPercent']],
    [
      'balancing without an address',
      { endpoint: { mode: 'dnsrr', ports: [], sessionAffinity: 'client-address', weightLabel: 'w' } },
      ['endpoint.sessionAffinity', 'endpoint.weightLabel'],
    ],
    [
      'line breaks in DNS settings',
      { task: { container: { dns: { nameservers: [], search: ['a\rb'], options: ['ndots:2 rotate\n', 'a\nb'] } } } },
      ['task.container.dns.search[0]', 'task.container.dns.options[1]'],
    ],
    ['a name with a dot', { annotations: { name: 'a.b' } }, ['annotations.name']],
    ['a name of 64 characters', { annotations: { name: 'a'.repeat(64) } }, ['annotations.name']],
    ['a label without a name', { annotations: { labels: { '': 'x' } } }, ['annotations.labels']],
    ['an image that is none', { task: { container: { image: 'A B' } } }, ['task.container.image']],
    [
      'a job that is updated and restarted like a service',
      {
        mode: { kind: 'replicated-job', totalCompletions: -1, maxConcurrent: 0.5 },
        task: { restart: { condition: 'any', maxAttempts: 0, windowMs: 0 } },
        update: { delayMs: 0, maxFailureRatio: 0 },
      },
      ['mode.totalCompletions', 'mode.maxConcurrent', 'task.restart.condition', 'update'],
    ],
    [
      'a schedule that says nothing',
      {
        mode: { kind: 'global-job' },
        schedule: { ...aSchedule(), cron: 'daily', history: { succeeded: 101, failed: -1 }, missedRunWindowMs: -5 },
      },
      ['schedule.cron', 'schedule.missedRunWindowMs', 'schedule.history.succeeded', 'schedule.history.failed'],
    ],
    ['a schedule nowhere', { mode: { kind: 'global-job' }, schedule: aSchedule('Mars/Base') }, ['schedule.timeZone']],
    ['a schedule for a service', { schedule: aSchedule() }, ['schedule']],
    ['too many replicas', { mode: { kind: 'replicated', replicas: 100_001 } }, ['mode.replicas']],
    ['half a replica', { mode: { kind: 'replicated', replicas: 1.5 } }, ['mode.replicas']],
    ['a target port of 0', { endpoint: { ports: [{ ...port, targetPort: 0 }] } }, ['endpoint.ports[0].targetPort']],
    [
      'a published port over 65535',
      { endpoint: { ports: [{ ...port, publishedPort: 65_536 }] } },
      ['endpoint.ports[0].publishedPort'],
    ],
    [
      'a port published twice',
      { endpoint: { ports: [port, { ...port, protocol: 'tcp' }] } },
      ['endpoint.ports[1].publishedPort'],
    ],
    [
      'the routing mesh without a virtual address',
      { endpoint: { mode: 'dnsrr', ports: [port] } },
      ['endpoint.ports[0].publishMode'],
    ],
    [
      'a placeholder that means nothing',
      {
        task: {
          container: { hostname: '{{.Node.Name}}', env: ['A={{.X}}'], mounts: [{ ...mount, source: '/{{x}}' }] },
        },
      },
      ['task.container.env[0]', 'task.container.hostname', 'task.container.mounts[0].source'],
    ],
    [
      "options of another mount's kind",
      {
        task: {
          container: {
            mounts: [
              { ...mount, target: '/a', volume },
              { ...mount, target: '/b', tmpfsMode: 0o700 },
              { ...mount, type: 'tmpfs', source: '', target: '/c', propagation: 'shared', tmpfsMode: 0o10000 },
              { ...mount, type: 'volume', source: '', target: '/d', volume: { ...volume, subpath: '../x' } },
              { ...mount, type: 'tmpfs', source: '', target: '/e', tmpfsOptions: 'exec,size=1m' },
            ],
          },
        },
      },
      [
        'task.container.mounts[0].volume',
        'task.container.mounts[1].tmpfsMode',
        'task.container.mounts[2].tmpfsMode',
        'task.container.mounts[2].propagation',
        'task.container.mounts[3].volume.subpath',
        'task.container.mounts[3].source',
        'task.container.mounts[4].tmpfsOptions',
      ],
    ],
    [
      'devices that are none',
      {
        task: {
          container: {
            shmSizeBytes: 0,
            devices: {
              mappings: [{ source: 'fuse', target: 'x', permissions: 'rr' }],
              requests: [{ ...gpu, count: 1, deviceIds: ['0'], capabilities: [] }],
              cgroupRules: ['x 1:1 r'],
            },
          },
        },
      },
      [
        'task.container.shmSizeBytes',
        'task.container.devices.mappings[0].source',
        'task.container.devices.mappings[0].target',
        'task.container.devices.mappings[0].permissions',
        'task.container.devices.requests[0].count',
        'task.container.devices.requests[0].capabilities',
        'task.container.devices.cgroupRules[0]',
      ],
    ],
    [
      'profiles that are none',
      {
        task: {
          container: {
            security: {
              noNewPrivileges: false,
              seccomp: { mode: 'custom', profile: '[]' },
              appArmor: { mode: 'default', profile: 'x' },
              labelOptions: ['x'],
            },
          },
        },
      },
      [
        'task.container.security.seccomp.profile',
        'task.container.security.appArmor.profile',
        'task.container.security.labelOptions[0]',
      ],
    ],
    [
      'swap without a memory limit, and a swappiness over 100',
      { task: { resources: { swapBytes: -2, swappiness: 101 } } },
      ['task.resources.swapBytes', 'task.resources.swapBytes', 'task.resources.swappiness'],
    ],
    [
      'a relative mount target',
      { task: { container: { mounts: [{ ...mount, target: 'data' }] } } },
      ['task.container.mounts[0].target'],
    ],
    [
      'one mount target twice',
      { task: { container: { mounts: [mount, { ...mount, target: '/data/' }] } } },
      ['task.container.mounts[1].target'],
    ],
    [
      'a bind from a relative path',
      { task: { container: { mounts: [{ ...mount, source: 'srv' }] } } },
      ['task.container.mounts[0].source'],
    ],
    [
      'tmpfs with a source',
      { task: { container: { mounts: [{ ...mount, type: 'tmpfs' }] } } },
      ['task.container.mounts[0].source'],
    ],
    ['a variable without a value', { task: { container: { env: ['NAME'] } } }, ['task.container.env[0]']],
    ['a variable without a name', { task: { container: { env: ['=x'] } } }, ['task.container.env[0]']],
    [
      'too little CPU',
      { task: { resources: { limits: { ...amounts, nanoCpus: 999_999 } } } },
      ['task.resources.limits.nanoCpus'],
    ],
    [
      'too little memory',
      { task: { resources: { reservations: { ...amounts, memoryBytes: 1024 } } } },
      ['task.resources.reservations.memoryBytes'],
    ],
    [
      'a negative restart delay',
      { task: { restart: { delayMs: -1, maxAttempts: 0, windowMs: 0 } } },
      ['task.restart.delayMs'],
    ],
    ['a failure ratio over 1', { update: { ...update, maxFailureRatio: 1.1 } }, ['update.maxFailureRatio']],
    [
      'a failure ratio that is no number',
      { update: { ...update, maxFailureRatio: Number.NaN } },
      ['update.maxFailureRatio'],
    ],
    ['a canary of a rollback', { rollback: { ...update, canary: 1 } }, ['rollback.canary']],
    ['a negative deadline', { update: { ...update, progressDeadlineMs: -1 } }, ['update.progressDeadlineMs']],
    [
      'a dependency on itself, an empty one, and one twice',
      { dependsOn: { services: [{ service: 'web' }, { service: '' }, { service: 'db' }, { service: 'db' }] } },
      ['dependsOn.services[0].service', 'dependsOn.services[1].service', 'dependsOn.services[3].service'],
    ],
    ['a rollback of a rollback', { rollback: { ...update, failureAction: 'rollback' } }, ['rollback.failureAction']],
    [
      'a constraint with one equals sign',
      { task: { placement: { constraints: ['node.id=x'] } } },
      ['task.placement.constraints[0]'],
    ],
    [
      'a spread over hostnames',
      { task: { placement: { preferences: [{ spreadDescriptor: 'node.hostname' }] } } },
      ['task.placement.preferences[0].spreadDescriptor'],
    ],
    [
      'a health check of an unknown kind',
      { task: { container: { health: { ...health, test: ['RUN', 'x'] } } } },
      ['task.container.health.test'],
    ],
    [
      'half a millisecond between checks',
      { task: { container: { health: { ...health, intervalMs: 0.5 } } } },
      ['task.container.health.intervalMs'],
    ],
    [
      'one network twice',
      {
        task: {
          networks: [
            { target: 'n', aliases: [] },
            { target: 'n', aliases: [] },
          ],
        },
      },
      ['task.networks[1].target'],
    ],
    [
      'a hosts line with its parts swapped',
      { task: { container: { hosts: ['name 10.0.0.1'] } } },
      ['task.container.hosts[0]'],
    ],
    [
      'a soft limit over the hard one',
      { task: { container: { ulimits: [{ name: 'nofile', soft: 2, hard: 1 }] } } },
      ['task.container.ulimits[0].soft'],
    ],
  ])('refuses %s and says where', (_name, spec, paths) => {
    // A partial placement misses what the contract always fills in.
    const filled = spec.task?.placement
      ? {
          ...spec,
          task: {
            ...spec.task,
            placement: {
              constraints: [],
              preferences: [],
              maxReplicasPerNode: 0,
              affinities: [],
              platforms: [],
              ...spec.task.placement,
            },
          },
        }
      : spec;
    expect(pathsOf(filled)).toEqual(paths);
  });

  it('reports all problems at once, in sentences, without the value of a variable', () => {
    const { spec } = aService({
      spec: { annotations: { name: '-' }, task: { container: { image: 'x y', env: [' TOKEN=hunter2'] } } },
    });
    const text = describeProblems(validateServiceSpec(spec));
    expect(text).toContain('annotations.name: invalid value "-". Expected 1 to 63 letters');
    expect(text).toContain('task.container.image: invalid value "x y". Expected an image reference');
    expect(text).not.toContain('hunter2');
  });
});
