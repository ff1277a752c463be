import { emptyContainerSpec } from '@skep/objects';
import type { ContainerSpec } from '@skep/contracts';
import type { ContainerCreation } from '@skep/ports';
import { describe, expect, it } from 'vitest';
import { toContainerBody } from './container-body.ts';
import { macAddressOf, toEndpointConfig } from './endpoint-body.ts';
import { toContainerRoot, toTraits } from '../api/engine-traits.ts';
import { confinementWarnings, rejectUnsupportedOptions } from './unsupported-options.ts';

const mount = { source: '', target: '/x', readOnly: false, tmpfsSizeBytes: 0 };
const bare: ContainerSpec = emptyContainerSpec('web:1');

function creation(spec: Partial<ContainerSpec>, more: Partial<ContainerCreation> = {}): ContainerCreation {
  return { name: 'web.1.t', spec: { ...bare, ...spec }, labels: {}, env: [], networks: [], hostPorts: [], ...more };
}

const api = (apiMinor: number, more = {}) => ({ apiMinor, hasSelinux: false, hasAppArmor: false, ...more });

describe('the body that creates a container', () => {
  it('carries devices, confinement, mount options, the log driver and resources into the host configuration', () => {
    const spec: Partial<ContainerSpec> = {
      shmSizeBytes: 1024,
      privileged: true,
      devices: {
        mappings: [
          { source: '/dev/fuse', target: '', permissions: '' },
          { source: '/dev/a', target: '/dev/b', permissions: 'r' },
        ],
        requests: [
          { driver: '', count: -1, deviceIds: [], capabilities: ['gpu', 'compute'], options: {} },
          { driver: 'cdi', count: 0, deviceIds: ['vendor.com/gpu=0'], capabilities: [], options: { a: 'b' } },
        ],
        cgroupRules: ['c 189:* rmw'],
      },
      security: {
        noNewPrivileges: true,
        seccomp: { mode: 'custom', profile: '{"defaultAction":"SCMP_ACT_ALLOW"}' },
        appArmor: { mode: 'unconfined', profile: '' },
        labelOptions: ['disable'],
      },
      mounts: [
        { ...mount, type: 'bind', source: '/a', propagation: 'rshared', nonRecursive: true, createSource: true },
        { ...mount, type: 'tmpfs', tmpfsMode: 0o1770 },
        { ...mount, type: 'tmpfs', target: '/y', tmpfsMode: 0o700, tmpfsSizeBytes: 9, tmpfsOptions: 'exec,uid=7' },
        {
          ...mount,
          type: 'volume',
          source: 'v',
          volume: { noCopy: true, labels: { l: '1' }, driver: '', driverOptions: { o: 'x' }, subpath: 's' },
        },
      ],
    };
    const resources = {
      limits: { nanoCpus: 0, memoryBytes: 100, pids: 0 },
      reservations: { nanoCpus: 5, memoryBytes: 200, pids: 0 },
      swapBytes: 50,
      swappiness: 0,
    };
    const body = toContainerBody(
      creation(spec, { resources, logDriver: { name: 'local', options: { a: '1' } } }),
      api(45),
    );
    expect(body['HostConfig']).toMatchObject({
      ShmSize: 1024,
      Privileged: true,
      Devices: [
        { PathOnHost: '/dev/fuse', PathInContainer: '/dev/fuse', CgroupPermissions: 'rwm' },
        { PathOnHost: '/dev/a', PathInContainer: '/dev/b', CgroupPermissions: 'r' },
      ],
      DeviceRequests: [
        { Count: -1, Capabilities: [['gpu', 'compute']] },
        { Driver: 'cdi', DeviceIDs: ['vendor.com/gpu=0'], Options: { a: 'b' } },
      ],
      DeviceCgroupRules: ['c 189:* rmw'],
      SecurityOpt: [
        'no-new-privileges',
        'seccomp={"defaultAction":"SCMP_ACT_ALLOW"}',
        'apparmor=unconfined',
        'label=disable',
      ],
      Mounts: [
        {
          Type: 'bind',
          Source: '/a',
          BindOptions: { Propagation: 'rshared', NonRecursive: true, CreateMountpoint: true },
        },
        { Type: 'tmpfs', TmpfsOptions: { Mode: 0o1770 } },
        {
          Type: 'volume',
          VolumeOptions: {
            NoCopy: true,
            Labels: { l: '1' },
            DriverConfig: { Name: 'local', Options: { o: 'x' } },
            Subpath: 's',
          },
        },
      ],
      Tmpfs: { '/y': 'size=9,mode=700,exec,uid=7' },
      LogConfig: { Type: 'local', Config: { a: '1' } },
      Memory: 100,
      MemoryReservation: 100,
      MemorySwap: 150,
      MemorySwappiness: 0,
    });
  });

  it('asks for no limit on swap as Docker does', () => {
    const resources = { limits: { nanoCpus: 0, memoryBytes: 100, pids: 0 }, swapBytes: -1 };
    expect(toContainerBody(creation({}, { resources }), api(45))['HostConfig']).toMatchObject({ MemorySwap: -1 });
  });

  it("leaves out what the spec leaves open, so that the image's own settings hold", () => {
    expect(toContainerBody(creation({}), api(41))).toEqual({
      Image: 'web:1',
      Labels: {},
      Tty: false,
      OpenStdin: false,
      ExposedPorts: {},
      HostConfig: {
        NetworkMode: 'none',
        PortBindings: {},
        RestartPolicy: { Name: 'no' },
        ReadonlyRootfs: false,
        OomScoreAdj: 0,
      },
    });
  });

  it('carries every setting of the spec', () => {
    const body = toContainerBody(
      creation(
        {
          command: ['/bin/web'],
          args: ['--port', '80'],
          env: ['A=1', 'B=2'],
          labels: { tier: 'spec', team: 'red' },
          hostname: 'web-1',
          dir: '/srv',
          user: '1000:1000',
          groups: ['audio'],
          tty: true,
          openStdin: true,
          readOnly: true,
          init: true,
          stopSignal: 'SIGINT',
          stopGracePeriodMs: 1500,
          health: {
            test: ['CMD', 'true'],
            intervalMs: 2000,
            timeoutMs: 500,
            startPeriodMs: 0,
            startIntervalMs: 1000,
            retries: 3,
          },
          mounts: [
            { type: 'bind', source: '/data', target: '/d', readOnly: true, tmpfsSizeBytes: 0 },
            { type: 'tmpfs', source: '', target: '/t', readOnly: false, tmpfsSizeBytes: 1024 },
          ],
          hosts: ['10.0.0.1 db database'],
          dns: { nameservers: ['9.9.9.9'], search: ['lan'], options: ['ndots:1'] },
          capabilityAdd: ['NET_ADMIN'],
          capabilityDrop: ['MKNOD'],
          sysctls: { 'net.core.somaxconn': '512' },
          ulimits: [{ name: 'nofile', soft: 10, hard: 20 }],
          oomScoreAdj: -5,
        },
        {
          labels: { tier: 'creation' },
          env: ['B=3'],
          resources: { limits: { nanoCpus: 500_000_000, memoryBytes: 64, pids: 9 } },
          networks: [
            { name: 'skep_gw', address: '10.199.1.4' },
            { name: 'ov', address: '10.0.9.4' },
          ],
          resolvConf: '/run/skep/r',
          hostPorts: [
            { protocol: 'udp', containerPort: 53, hostPort: 5353 },
            { protocol: 'udp', containerPort: 53, hostPort: 0, hostAddress: '10.1.0.3' },
          ],
        },
      ),
      api(44),
    );
    expect(body).toEqual({
      Image: 'web:1',
      Entrypoint: ['/bin/web'],
      Cmd: ['--port', '80'],
      Env: ['A=1', 'B=3'],
      Labels: { tier: 'creation', team: 'red' },
      Hostname: 'web-1',
      WorkingDir: '/srv',
      User: '1000:1000',
      Tty: true,
      OpenStdin: true,
      StopSignal: 'SIGINT',
      StopTimeout: 2,
      Healthcheck: {
        Test: ['CMD', 'true'],
        Interval: 2e9,
        Timeout: 5e8,
        StartPeriod: 0,
        StartInterval: 1e9,
        Retries: 3,
      },
      ExposedPorts: { '53/udp': {} },
      HostConfig: {
        NetworkMode: 'skep_gw',
        PortBindings: { '53/udp': [{ HostPort: '5353' }, { HostIp: '10.1.0.3', HostPort: '' }] },
        RestartPolicy: { Name: 'no' },
        GroupAdd: ['audio'],
        ReadonlyRootfs: true,
        Init: true,
        Mounts: [
          { Type: 'bind', Source: '/data', Target: '/d', ReadOnly: true },
          { Type: 'tmpfs', Target: '/t', ReadOnly: false, TmpfsOptions: { SizeBytes: 1024 } },
          { Type: 'bind', Source: '/run/skep/r', Target: '/etc/resolv.conf', ReadOnly: true },
        ],
        ExtraHosts: ['db:10.0.0.1', 'database:10.0.0.1'],
        Dns: ['9.9.9.9'],
        DnsSearch: ['lan'],
        DnsOptions: ['ndots:1'],
        CapAdd: ['NET_ADMIN'],
        CapDrop: ['MKNOD'],
        Sysctls: { 'net.core.somaxconn': '512' },
        Ulimits: [{ Name: 'nofile', Soft: 10, Hard: 20 }],
        OomScoreAdj: -5,
        NanoCpus: 500_000_000,
        Memory: 64,
        PidsLimit: 9,
      },
      NetworkingConfig: {
        EndpointsConfig: {
          skep_gw: { IPAMConfig: { IPv4Address: '10.199.1.4' }, MacAddress: '02:42:0a:c7:01:04' },
          ov: { IPAMConfig: { IPv4Address: '10.0.9.4' }, MacAddress: '02:42:0a:00:09:04' },
        },
      },
    });
  });

  it('names the MAC address only where the engine takes one for an endpoint', () => {
    const network = { name: 'ov', address: '10.0.9.4' };
    expect(toEndpointConfig(network, 43)).toEqual({ IPAMConfig: { IPv4Address: '10.0.9.4' } });
    expect(toEndpointConfig(network, 44)).toEqual({
      IPAMConfig: { IPv4Address: '10.0.9.4' },
      MacAddress: '02:42:0a:00:09:04',
    });
    expect(toEndpointConfig({ name: 'ov', address: '' }, 44)).toEqual({});
  });

  it.each([
    { apiMinor: 43, ofContainer: '02:43:0a:00:09:04', ofEndpoint: {} },
    { apiMinor: 44, ofContainer: undefined, ofEndpoint: { MacAddress: '02:43:0a:00:09:04' } },
  ])('gives the first network the MAC address it is to have: API 1.$apiMinor', (want) => {
    const networks = [{ name: 'skep_gw', address: '', macAddress: '02:43:0a:00:09:04' }];
    const body = toContainerBody(creation({}, { networks }), api(want.apiMinor));
    expect(body['MacAddress']).toBe(want.ofContainer);
    expect(body['NetworkingConfig']).toEqual({ EndpointsConfig: { skep_gw: want.ofEndpoint } });
  });

  it.each([
    { apiMinor: 47, mac: undefined },
    { apiMinor: 48, mac: '02:44:0a:00:09:04' },
  ])('leaves no MAC address to chance where the engine chooses the address: API 1.$apiMinor', ({ apiMinor, mac }) => {
    const networks = [
      { name: 'skep_gw', address: '' },
      { name: 'ov', address: '10.0.9.4' },
    ];
    const { NetworkingConfig } = toContainerBody(creation({}, { networks }), api(apiMinor));
    const { EndpointsConfig } = NetworkingConfig as { EndpointsConfig: Record<string, { MacAddress?: string }> };
    expect(EndpointsConfig['skep_gw']?.MacAddress).toBe(mac);
  });

  it('makes the MAC address of the bytes of the address', () => {
    expect(macAddressOf('10.255.0.16')).toBe('02:42:0a:ff:00:10');
  });
});

describe('an option that some engines lack', () => {
  const health = { test: [], intervalMs: 5000, timeoutMs: 0, startPeriodMs: 9000, startIntervalMs: 1000, retries: 0 };
  const bind = { ...mount, type: 'bind', source: '/a', createSource: true } as const;
  const volume = { noCopy: false, labels: {}, driver: '', driverOptions: {}, subpath: 's' };
  const cdi = { driver: 'cdi', count: 0, deviceIds: ['vendor.com/gpu=0'], capabilities: [], options: {} };

  it.each<[string, number, Partial<ContainerSpec>]>([
    ['bind-recursive=disabled', 42, { mounts: [{ ...bind, nonRecursive: true }] }],
    ['a colon', 42, { mounts: [{ ...bind, source: '/a:b' }] }],
    ['--health-start-interval', 44, { health }],
    ['CDI', 44, { devices: { mappings: [], requests: [cdi], cgroupRules: [] } }],
    ['volume-subpath', 45, { mounts: [{ ...mount, type: 'volume', source: 'v', volume }] }],
  ])('is rejected by name: %s below API 1.%i', (name, since, spec) => {
    const message = new RegExp(
      `${name}.* needs Docker Engine \\d+ \\(API 1.${since}\\).*API 1.${since - 1}\\. Upgrade`,
    );
    expect(() => rejectUnsupportedOptions(creation(spec), api(since - 1))).toThrow(message);
    expect(() => rejectUnsupportedOptions(creation(spec), api(since))).not.toThrow();
  });

  it.each([0, 5000])('is not one where the old behaviour is the same: a start interval of %i ms', (startIntervalMs) => {
    const spec = { health: { ...health, startIntervalMs } };
    expect(() => rejectUnsupportedOptions(creation(spec), api(41))).not.toThrow();
  });
});

describe('an engine with security modules', () => {
  const selinux = toTraits(50, { SecurityOptions: ['name=seccomp,profile=builtin', 'name=selinux'] });
  const files = [{ source: '/run/s/0.key', target: '/run/secrets/key' }];

  it("labels the worker's files under SELinux, and not the user's", () => {
    const spec = { mounts: [{ ...mount, type: 'bind', source: '/home' } as const] };
    expect(toContainerBody(creation(spec, { files, resolvConf: '/r' }), selinux)['HostConfig']).toMatchObject({
      Binds: ['/run/s/0.key:/run/secrets/key:ro,Z', '/r:/etc/resolv.conf:ro,Z'],
      Mounts: [{ Type: 'bind', Source: '/home' }],
    });
  });

  it('rejects a file that cannot be labelled', () => {
    const wanted = creation({}, { files: [{ source: '/s', target: '/etc/a:b' }] });
    expect(() => rejectUnsupportedOptions(wanted, selinux)).toThrow('SELinux label for "/etc/a:b"');
    expect(() => rejectUnsupportedOptions(wanted, api(50))).not.toThrow();
  });

  it('warns of confinement by a module that it does not use', () => {
    const appArmor = { mode: 'custom', profile: 'web' } as const;
    const spec = { ...bare, security: { noNewPrivileges: false, appArmor, labelOptions: ['type:web_t', 'disable'] } };
    expect(confinementWarnings(spec, selinux)).toEqual([expect.stringContaining('AppArmor profile "web"')]);
    expect(confinementWarnings(spec, api(50, { hasAppArmor: true }))).toEqual([expect.stringContaining('type:web_t')]);
  });

  it('has a remapped root only with userns-remap', () => {
    const DockerRootDir = '/srv/docker/1000.2000';
    expect(toContainerRoot({ DockerRootDir, SecurityOptions: ['name=userns'] })).toEqual({ uid: 1000, gid: 2000 });
    expect(toContainerRoot({ DockerRootDir })).toEqual({ uid: 0, gid: 0 });
  });
});
