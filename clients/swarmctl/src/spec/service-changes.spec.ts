import { emptyServiceSpec } from '@skep/objects';
import type { ServiceSpec } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { FlagReader } from './flag-reader.ts';
import { changeServiceSpec } from './service-changes.ts';

const outside = { environment: {}, envFileLines: [], networkIds: new Map([['front', 'front-id']]) };
const empty = emptyServiceSpec('web', 'nginx');

function created(flags: Readonly<Record<string, unknown>>): ServiceSpec {
  return changeServiceSpec(empty, new FlagReader(flags, 'create'), outside);
}

function updated(before: ServiceSpec, flags: Readonly<Record<string, unknown>>): ServiceSpec {
  return changeServiceSpec(before, new FlagReader(flags, 'update'), outside);
}

describe('flags of service create', () => {
  it('that are left out leave everything to defaults', () => {
    // What commander says when no flag is given.
    expect(created({ healthcheck: true })).toEqual(empty);
  });

  it.each([
    { name: 'mode', flags: { mode: 'global' }, want: { mode: { kind: 'global' } } },
    {
      name: 'a job',
      flags: { mode: 'replicated-job', replicas: '5', maxConcurrent: '2' },
      want: { mode: { kind: 'replicated-job', totalCompletions: 5, maxConcurrent: 2 } },
    },
    {
      name: 'a schedule',
      flags: { mode: 'global-job', schedule: '0 3 * * *', timeZone: 'Europe/Berlin', missedRunWindow: '10m' },
      want: {
        mode: { kind: 'global-job' },
        schedule: {
          cron: '0 3 * * *',
          timeZone: 'Europe/Berlin',
          missedRunWindowMs: 600_000,
          history: { succeeded: 3, failed: 1 },
          suspend: false,
        },
      },
    },
    { name: 'replicas', flags: { replicas: '0' }, want: { mode: { kind: 'replicated', replicas: 0 } } },
    {
      name: 'resources',
      flags: { limitCpu: '0.5', limitMemory: '64m', reserveMemory: '32m' },
      want: {
        task: {
          resources: {
            limits: { nanoCpus: 500_000_000, memoryBytes: 67_108_864, pids: 0 },
            reservations: { nanoCpus: 0, memoryBytes: 33_554_432, pids: 0 },
          },
        },
      },
    },
    {
      name: 'restart',
      flags: { restartCondition: 'on-failure', restartMaxAttempts: '3', restartWindow: '1m' },
      want: { task: { restart: { condition: 'on-failure', maxAttempts: 3, windowMs: 60_000 } } },
    },
    {
      name: 'placement',
      flags: {
        constraint: ['node.role == worker'],
        placementPref: ['spread=node.labels.zone'],
        replicasMaxPerNode: '2',
      },
      want: {
        task: {
          placement: {
            constraints: ['node.role == worker'],
            preferences: [{ spreadDescriptor: 'node.labels.zone' }],
            maxReplicasPerNode: 2,
            platforms: [],
          },
        },
      },
    },
    {
      name: 'wishes',
      flags: {
        affinity: ['weight=50,node=node.labels.disk in (ssd, nvme)', 'service=db, weight=-20,domain=node.labels.zone'],
        placementStrategy: 'binpack',
        priority: '-5',
        maxUnavailable: '1',
        onNodeDown: 'replace-after 5m',
        fenceAfter: '30s',
        rebalance: 'on-join',
        genericResource: ['gpu=2'],
      },
      want: {
        disruption: { maxUnavailable: 1 },
        onNodeDown: { action: 'replace', delayMs: 300_000 },
        rebalance: 'on-join',
        task: {
          fenceAfterMs: 30_000,
          placement: {
            affinities: [
              { weight: 50, node: 'node.labels.disk in (ssd, nvme)', service: '', domain: '' },
              { weight: -20, node: '', service: 'db', domain: 'node.labels.zone' },
            ],
            strategy: 'binpack',
            priority: -5,
          },
          resources: { reservations: { generic: { items: [{ kind: 'gpu', count: 2, values: [] }] } } },
        },
      },
    },
    {
      name: 'update and rollback',
      flags: { updateParallelism: '2', updateOrder: 'start-first', rollbackMaxFailureRatio: '.5' },
      want: {
        update: { parallelism: 2, delayMs: 0, maxFailureRatio: 0, order: 'start-first' },
        rollback: { delayMs: 0, maxFailureRatio: 0.5 },
      },
    },
    {
      name: 'health',
      flags: { healthCmd: 'true', healthInterval: '5s', healthRetries: '2', healthcheck: true },
      want: {
        task: {
          container: {
            health: {
              test: ['CMD-SHELL', 'true'],
              intervalMs: 5_000,
              timeoutMs: 0,
              startPeriodMs: 0,
              startIntervalMs: 0,
              retries: 2,
            },
          },
        },
      },
    },
    {
      name: 'no health check',
      flags: { healthcheck: false },
      want: {
        task: {
          container: {
            health: { test: ['NONE'], intervalMs: 0, timeoutMs: 0, startPeriodMs: 0, startIntervalMs: 0, retries: 0 },
          },
        },
      },
    },
    {
      name: 'container',
      flags: {
        entrypoint: '/bin/sh -c',
        workdir: '/srv',
        user: '1000:1000',
        tty: true,
        openStdin: true,
        readOnly: true,
        init: true,
        stopGracePeriod: '30s',
        capAdd: ['net_admin'],
        host: ['db:10.0.0.9'],
        sysctl: ['net.core.somaxconn=1024'],
      },
      want: {
        task: {
          container: {
            command: ['/bin/sh', '-c'],
            dir: '/srv',
            user: '1000:1000',
            tty: true,
            openStdin: true,
            readOnly: true,
            init: true,
            stopGracePeriodMs: 30_000,
            capabilityAdd: ['CAP_NET_ADMIN'],
            hosts: ['10.0.0.9 db'],
            sysctls: { 'net.core.somaxconn': '1024' },
          },
        },
      },
    },
  ])('$name', ({ flags, want }) => {
    expect(created(flags)).toMatchObject(want);
  });

  it('let --env win over what a file says', () => {
    const reader = new FlagReader({ env: ['A=flag'] }, 'create');
    const spec = changeServiceSpec(empty, reader, { ...outside, envFileLines: ['A=file', 'B=file'] });
    expect(spec.task.container.env).toEqual(['A=flag', 'B=file']);
  });

  it.each([
    [{ mode: 'global', replicas: '2' }, /--replicas does not apply to a global service/],
    [{ mode: 'global-job', replicas: '2' }, /--replicas does not apply to a global-job service/],
    [{ maxConcurrent: '2' }, /--max-concurrent does not apply to a replicated service/],
    [{ schedule: '0 3 * * *' }, /--schedule does not apply to a replicated service/],
    [{ mode: 'global-job', timeZone: 'UTC' }, /--time-zone requires a schedule/],
    [{ mode: 'global-job', schedule: '0 25 * * *' }, /schedule\.cron: invalid value "0 25 \* \* \*"/],
    [{ mode: 'global-job', schedule: '0 3 * * *', timeZone: 'Mars' }, /schedule\.timeZone: invalid value "Mars"/],
    [{ healthcheck: false, healthCmd: 'true' }, /--no-healthcheck cannot be combined with --health-\* flags/],
    [{ capAdd: ['ALL'], capDrop: ['all'] }, /Capability ALL is in both --cap-add and --cap-drop/],
    [{ rollbackFailureAction: 'rollback' }, /"rollback" for --rollback-failure-action\. Expected pause or continue/],
    [{ restartDelay: '5' }, /"5" for --restart-delay\. Expected a duration/],
    [{ updateMaxFailureRatio: '2' }, /"2" for --update-max-failure-ratio\. Expected a ratio from 0 to 1/],
    [{ label: ['=x'] }, /"=x" for --label\. Expected NAME=VALUE/],
  ])('%j are refused', (flags, message) => {
    expect(() => created(flags)).toThrow(message);
  });
});

describe('flags of service update', () => {
  const before = created({
    env: ['A=1', 'B=2'],
    label: ['x=1', 'y=2'],
    publish: ['8080:80', '53:53/udp'],
    mount: ['type=volume,source=data,target=/data'],
    constraint: ['node.labels.disk == ssd'],
    limitCpu: '1',
    healthCmd: 'true',
    capDrop: ['CHOWN'],
    tty: true,
  });

  it('that are left out leave everything as it is', () => {
    expect(updated(before, { healthcheck: true })).toEqual(before);
  });

  it('change items in place, add new ones last and take others away', () => {
    const after = updated(before, {
      envAdd: ['C=3', 'A=one'],
      envRm: ['B'],
      labelRm: ['x'],
      publishAdd: ['8443:443'],
      publishRm: ['53/udp'],
      mountRm: ['/data'],
      constraintRm: ['node.labels.disk==ssd'],
      capAdd: ['CHOWN'],
      tty: false,
    });
    const { container, placement } = after.task;
    expect(container.env).toEqual(['A=one', 'C=3']);
    expect(after.annotations.labels).toEqual({ y: '2' });
    expect(after.endpoint?.ports.map(({ publishedPort }) => publishedPort)).toEqual([8080, 8443]);
    expect(container.mounts).toEqual([]);
    expect(placement?.constraints).toEqual([]);
    expect([container.capabilityAdd, container.capabilityDrop, container.tty]).toEqual([['CAP_CHOWN'], [], false]);
  });

  it('give back what the image and the engine have by themselves', () => {
    const capabilities = updated(before, { capAdd: ['NET_ADMIN'] });
    const { capabilityAdd, capabilityDrop } = updated(capabilities, {
      capAdd: ['reset', 'SYS_TIME'],
      capDrop: ['RESET'],
    }).task.container;
    expect([capabilityAdd, capabilityDrop]).toEqual([['CAP_SYS_TIME'], []]);
    const unchecked = updated(before, { healthcheck: false });
    expect(updated(unchecked, { healthRetries: '5' }).task.container.health).toMatchObject({ test: [], retries: 5 });
  });

  it('take a host away by its name, or by name and address', () => {
    const named = updated(before, { hostAdd: ['a:10.0.0.1', 'b:10.0.0.2', 'b:10.0.0.3', 'up:host-gateway'] });
    const { hosts } = updated(named, { hostRm: ['a', 'b:10.0.0.3'] }).task.container;
    expect(hosts).toEqual(['10.0.0.2 b', 'host-gateway up']);
  });

  it('change one part of a setting and keep the others', () => {
    const after = updated(before, { limitMemory: '64m', healthRetries: '5' });
    expect(after.task.resources?.limits).toEqual({ nanoCpus: 1_000_000_000, memoryBytes: 67_108_864, pids: 0 });
    expect(after.task.container.health).toMatchObject({ test: ['CMD-SHELL', 'true'], retries: 5 });
  });

  it('know networks by name although the spec holds ids', () => {
    const attached: ServiceSpec = {
      ...before,
      task: { ...before.task, networks: [{ target: 'front-id', aliases: [] }] },
    };
    expect(updated(attached, { networkAdd: ['front'] }).task.networks).toHaveLength(1);
    expect(updated(attached, { networkRm: ['front'], networkAdd: ['back'] }).task.networks).toEqual([
      { target: 'back', aliases: [] },
    ]);
  });
});

describe('routes', () => {
  const routed = created({ route: ['a.test', 'a.test/api:81'] });
  const namesOf = ({ routes }) => routes.items.map(({ host, path, port }) => `${host}${path}:${port}`);

  it('tell an exact path from the prefix, and say so when the last exact one goes', () => {
    const both = updated(routed, { routeAdd: ['a.test/api:82,exact'] });
    expect(namesOf(updated(both, { routeRm: ['a.test/api'] }))).toEqual(['a.test:undefined', 'a.test/api:82']);
    expect(updated(both, { routeRm: ['a.test/api$'] }).routes.items).toMatchObject([{ exact: false }, { port: 81 }]);
    const exact = created({ route: ['a.test/api,exact'] });
    expect(() => updated(exact, { routeRm: ['a.test/api'] })).toThrow('--route-rm a.test/api,exact');
  });

  it('are replaced and removed by host and path', () => {
    expect(namesOf(updated(routed, { routeAdd: ['a.test:82'] }))).toEqual(['a.test:82', 'a.test/api:81']);
    expect(namesOf(updated(routed, { routeRm: ['a.test'] }))).toEqual(['a.test/api:81']);
    expect(updated(routed, { routeRm: ['a.test', 'a.test/api'] }).routes).toEqual({ items: [] });
  });

  it('cannot be changed by flag while a label declares them', () => {
    const labelled = created({ label: ['com.skep.routes=a.test'] });
    expect(() => updated(labelled, { routeRm: ['a.test'] })).toThrow('come from its label');
  });
});

it('keeps --reach-starting until it is turned off', () => {
  const spec = updated(created({ reachStarting: true }), { labelAdd: ['a=b'] });
  expect(spec.annotations.labels).toEqual({ 'com.skep.reach-starting': 'true', a: 'b' });
  expect(updated(spec, { reachStarting: false }).annotations.labels).toEqual({ a: 'b' });
});
