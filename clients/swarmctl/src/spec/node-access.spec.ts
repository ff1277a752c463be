import { type Parsed, parseDevice, parseGpus } from '@skep/compose/values';
import { readServiceFiles } from '@skep/compose';
import { emptyServiceSpec } from '@skep/objects';
import type { ServiceSpec } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { describeService } from '../output/services/service-description.ts';
import { FlagReader } from './flag-reader.ts';
import { changeServiceSpec } from './service-changes.ts';

const outside = { environment: {}, envFileLines: [], networkIds: new Map<string, string>() };
const empty = emptyServiceSpec('web', 'nginx');

function created(flags: Readonly<Record<string, unknown>>): ServiceSpec {
  return changeServiceSpec(empty, new FlagReader(flags, 'create'), outside);
}

function updated(before: ServiceSpec, flags: Readonly<Record<string, unknown>>): ServiceSpec {
  return changeServiceSpec(before, new FlagReader(flags, 'update'), outside);
}

function valueOf<T>(parsed: Parsed<T>): T | undefined {
  return parsed.kind === 'value' ? parsed.value : undefined;
}

const ALL = {
  shmSize: '1g',
  privileged: true,
  gpus: 'device=0,1,capabilities=gpu,utility',
  logDriver: 'local',
  logOpt: ['max-size=1m'],
  limitMemory: '64m',
  memorySwap: '32m',
  memorySwappiness: '10',
  device: ['/dev/fuse:rw', '/dev/a:/dev/b', 'vendor.com/gpu=0'],
  deviceCgroupRule: ['c 189:* rmw'],
  securityOpt: ['no-new-privileges', 'seccomp=unconfined', 'apparmor=mine', 'label=type:x_t'],
};

const YAML = `
name: web
image: nginx
shm_size: 1g
privileged: true
gpus: [{ device_ids: ["0", "1"], capabilities: [gpu, utility] }]
logging: { driver: local, options: { max-size: 1m } }
memswap_limit: 96m
mem_swappiness: 10
devices: ["/dev/fuse:rw", { source: /dev/a, target: /dev/b }, vendor.com/gpu=0]
device_cgroup_rules: ["c 189:* rmw"]
security_opt: [no-new-privileges, "seccomp:unconfined", apparmor=mine, label=type:x_t]
deploy: { resources: { limits: { memory: 64m } } }
`;

describe('what a container may use of its node', () => {
  it('is the same by flags and by file', () => {
    const read = readServiceFiles([{ name: 'web.yaml', bytes: Buffer.from(YAML) }], {});
    if (read.kind !== 'services') throw new Error(read.lines.join('\n'));
    const byFlags = created(ALL).task;
    expect(read.services[0]?.spec.task).toEqual(byFlags);
    expect(byFlags).toMatchObject({
      logDriver: { name: 'local', options: { 'max-size': '1m' } },
      resources: { swapBytes: 32 * 1024 ** 2, swappiness: 10 },
      container: {
        shmSizeBytes: 1024 ** 3,
        privileged: true,
        security: {
          noNewPrivileges: true,
          seccomp: { mode: 'unconfined', profile: '' },
          appArmor: { mode: 'custom', profile: 'mine' },
          labelOptions: ['type:x_t'],
        },
      },
    });
  });

  it('is taken back flag by flag, until nothing is left of it', () => {
    const after = updated(created(ALL), {
      privileged: false,
      gpus: 'none',
      logDriver: '',
      limitMemory: '0',
      memorySwap: '',
      memorySwappiness: '',
      deviceRm: ['/dev/fuse', '/dev/b', 'vendor.com/gpu=0'],
      deviceCgroupRuleRm: ['c 189:* rmw'],
      securityOptRm: ['no-new-privileges', 'seccomp', 'apparmor', 'label=type:x_t'],
    });
    expect(after.task).not.toHaveProperty('logDriver');
    expect(after.task.resources).toEqual({ limits: { nanoCpus: 0, memoryBytes: 0, pids: 0 } });
    expect(after.task.container).not.toHaveProperty('devices');
    expect(after.task.container).not.toHaveProperty('security');
    expect(after.task.container).toMatchObject({ privileged: false, shmSizeBytes: 1024 ** 3 });
  });

  it('has no option of a log driver left that is named anew without it', () => {
    const before = created(ALL);
    expect(updated(before, { logOpt: ['max-file=3'] }).task.logDriver?.options).toEqual({
      'max-size': '1m',
      'max-file': '3',
    });
    const after = updated(before, { logDriver: 'local', logOpt: ['max-file=3'] });
    expect(after.task.logDriver?.options).toEqual({ 'max-file': '3' });
  });

  it('stays as it is when other things change', () => {
    const before = created(ALL);
    expect(updated(before, { hostname: 'x' }).task).toEqual({
      ...before.task,
      container: { ...before.task.container, hostname: 'x' },
    });
  });

  it('is shown to people', () => {
    const service = {
      id: 'web1',
      meta: { versionIndex: 1, createdAtMs: 0, updatedAtMs: 0 },
      spec: created(ALL),
      specVersion: 1,
      endpoint: { ports: [], virtualIps: [] },
      registryCredentials: { registryAuth: '', registry: 'registry.example.com' },
    };
    const text = describeService(service, { serviceId: 'web1', runningTasks: 1, desiredTasks: 1 }, 0);
    for (const shown of [
      '1GiB',
      'Privileged',
      '/dev/fuse:rw, /dev/a:/dev/b, cdi vendor.com/gpu=0, 0 1 gpu utility, c 189:* rmw',
      'no-new-privileges seccomp=unconfined apparmor=mine label=type:x_t',
      'local max-size=1m',
      '32MiB, swappiness 10',
      'registry.example.com',
    ]) {
      expect(text).toContain(shown);
    }
  });

  it.each([
    ['securityOpt', ['seccomp=/nowhere/profile.json'], '--security-opt'],
    ['securityOpt', ['selinux'], '--security-opt'],
    ['device', ['fuse'], '--device'],
    ['gpus', 'many', '--gpus'],
    ['memorySwap', '1x', '--memory-swap'],
    ['memorySwap', '1m', 'swapBytes'],
    ['shmSize', '0', 'shmSizeBytes'],
  ])('is refused in words when %s is %j', (flag, given, named) => {
    expect(() => created({ [flag]: given })).toThrow(named);
  });
});

describe('devices', () => {
  it.each([
    ['/dev/a', { source: '/dev/a', target: '', permissions: '' }],
    ['/dev/a:r', { source: '/dev/a', target: '', permissions: 'r' }],
    ['/dev/a:/dev/b:rwm', { source: '/dev/a', target: '/dev/b', permissions: 'rwm' }],
    ['/dev/a:b', undefined],
    ['/a:/b:/c', undefined],
  ])('mapping: %j', (text, mapping) => {
    const device = valueOf(parseDevice(text));
    expect(device?.kind === 'mapping' ? device.mapping : undefined).toEqual(mapping);
  });

  it.each([
    ['all', { count: -1, capabilities: ['gpu'] }],
    ['2', { count: 2 }],
    ['driver=nvidia,count=1,capabilities=compute', { driver: 'nvidia', count: 1, capabilities: ['compute'] }],
    ['driver=nvidia', { count: 1 }],
  ])('gpus: %j', (text, want) => {
    expect(valueOf(parseGpus(text))).toMatchObject(want);
  });
});
