import type {
  Confinement,
  ContainerSpec,
  DeviceConfig,
  DeviceRequest,
  LogDriver,
  ResourceRequirements,
  SecurityConfig,
} from '@skep/contracts';
import type { ContainerCreation } from '@skep/ports';
import { containerSysctls } from './endpoint-body.ts';
import type { EngineTraits } from '../api/engine-traits.ts';
import { listOrAbsent, mapOrAbsent, textOrAbsent, withoutAbsent } from '../api/json-body.ts';
import { toMountFields } from './mount-body.ts';

/** The part of a container that belongs to its node: HostConfig. */
export function toHostConfig(creation: ContainerCreation, traits: EngineTraits): Record<string, unknown> {
  const { spec } = creation;
  return withoutAbsent({
    NetworkMode: creation.networks[0]?.name ?? 'none',
    PortBindings: toPortBindings(creation),
    // The cluster replaces tasks; a container that the engine restarts by itself would run behind its back.
    RestartPolicy: { Name: 'no' },
    GroupAdd: listOrAbsent(spec.groups),
    ReadonlyRootfs: spec.readOnly,
    Init: spec.init,
    ...toMountFields(creation, traits),
    ExtraHosts: toExtraHosts(spec.hosts),
    Dns: listOrAbsent(spec.dns?.nameservers ?? []),
    DnsSearch: listOrAbsent(spec.dns?.search ?? []),
    DnsOptions: listOrAbsent(spec.dns?.options ?? []),
    CapAdd: listOrAbsent(spec.capabilityAdd),
    CapDrop: listOrAbsent(spec.capabilityDrop),
    Sysctls: mapOrAbsent(containerSysctls(creation, traits.apiMinor)),
    Ulimits: toUlimits(spec),
    OomScoreAdj: spec.oomScoreAdj,
    ShmSize: spec.shmSizeBytes,
    Privileged: spec.privileged,
    PidMode: spec.isolation?.hostPid ? 'host' : undefined,
    IpcMode: spec.isolation?.hostIpc ? 'host' : undefined,
    Runtime: textOrAbsent(spec.isolation?.runtime ?? ''),
    SecurityOpt: listOrAbsent(toSecurityOptions(spec.security)),
    LogConfig: toLogConfig(creation.logDriver),
    ...toDevices(spec.devices),
    ...toResources(creation.resources),
  });
}

/** `80/tcp`. */
export function portKey(port: { readonly containerPort: number; readonly protocol: string }): string {
  return `${port.containerPort}/${port.protocol}`;
}

/**
 * Limits are hard. A memory reservation is the engine's soft limit, which it wants below the hard one; CPU reservations
 * are the scheduler's alone.
 */
function toResources(resources: ResourceRequirements | undefined): Record<string, unknown> {
  const { nanoCpus = 0, memoryBytes = 0, pids = 0 } = resources?.limits ?? {};
  const reservedBytes = resources?.reservations?.memoryBytes ?? 0;
  const softBytes = memoryBytes > 0 ? Math.min(reservedBytes, memoryBytes) : reservedBytes;
  const swapBytes = resources?.swapBytes;
  return withoutAbsent({
    NanoCpus: nanoCpus > 0 ? nanoCpus : undefined,
    Memory: memoryBytes > 0 ? memoryBytes : undefined,
    MemoryReservation: softBytes > 0 ? softBytes : undefined,
    // Docker counts memory and swap together.
    MemorySwap: swapBytes === undefined || swapBytes === -1 ? swapBytes : memoryBytes + swapBytes,
    MemorySwappiness: resources?.swappiness,
    PidsLimit: pids > 0 ? pids : undefined,
  });
}

/** Lines of a hosts file to Docker's name:address; each alias of a line gets an entry of its own. */
function toExtraHosts(hosts: readonly string[]): string[] | undefined {
  return listOrAbsent(
    hosts.flatMap((line) => {
      const [address, ...names] = line.trim().split(/\s+/);
      return names.map((name) => `${name}:${address}`);
    }),
  );
}

function toUlimits(spec: ContainerSpec): unknown[] | undefined {
  return listOrAbsent(spec.ulimits.map((limit) => ({ Name: limit.name, Soft: limit.soft, Hard: limit.hard })));
}

function toDevices(devices: DeviceConfig | undefined): Record<string, unknown> {
  if (devices === undefined) return {};
  return withoutAbsent({
    Devices: listOrAbsent(
      devices.mappings.map(({ source, target, permissions }) => ({
        PathOnHost: source,
        PathInContainer: target || source,
        CgroupPermissions: permissions || 'rwm',
      })),
    ),
    DeviceRequests: listOrAbsent(devices.requests.map(toDeviceRequest)),
    DeviceCgroupRules: listOrAbsent(devices.cgroupRules),
  });
}

/** Docker takes a list of alternative sets of capabilities. A spec has exactly one set. */
function toDeviceRequest(request: DeviceRequest): Record<string, unknown> {
  return withoutAbsent({
    Driver: textOrAbsent(request.driver),
    Count: request.count === 0 ? undefined : request.count,
    DeviceIDs: listOrAbsent(request.deviceIds),
    Capabilities: request.capabilities.length === 0 ? undefined : [request.capabilities],
    Options: mapOrAbsent(request.options),
  });
}

function toSecurityOptions(security: SecurityConfig | undefined): readonly string[] {
  if (security === undefined) return [];
  return [
    ...(security.noNewPrivileges ? ['no-new-privileges'] : []),
    ...toConfinement('seccomp', security.seccomp),
    ...toConfinement('apparmor', security.appArmor),
    ...security.labelOptions.map((option) => `label=${option}`),
  ];
}

function toConfinement(name: string, confinement: Confinement | undefined): readonly string[] {
  switch (confinement?.mode) {
    case 'unconfined':
      return [`${name}=unconfined`];
    case 'custom':
      return [`${name}=${confinement.profile}`];
    case 'default':
    case undefined:
      return [];
  }
}

function toLogConfig(driver: LogDriver | undefined): Record<string, unknown> | undefined {
  return driver === undefined ? undefined : { Type: driver.name, Config: driver.options };
}

interface PortBinding {
  readonly HostIp?: string;
  readonly HostPort: string;
}

function toPortBindings(creation: ContainerCreation): Record<string, PortBinding[]> {
  const bindings: Record<string, PortBinding[]> = {};
  for (const port of creation.hostPorts) {
    const key = portKey(port);
    // Port 0 leaves the choice to the engine, which it spells as the empty string.
    const where = port.hostAddress === undefined ? {} : { HostIp: port.hostAddress };
    const binding = { ...where, HostPort: port.hostPort === 0 ? '' : String(port.hostPort) };
    bindings[key] = [...(bindings[key] ?? []), binding];
  }
  return bindings;
}
