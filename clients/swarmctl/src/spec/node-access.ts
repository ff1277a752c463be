import {
  NO_DEVICES,
  PLAIN_SECURITY,
  type Parsed,
  changeDevices,
  changeGpus,
  devicesOrNone,
  parseBytes,
  parseDevice,
  parseGpus,
  parsePair,
  parseSecurityOption,
  parseSecurityRemoval,
  present,
  securityOrNone,
  value,
} from '@skep/compose/values';
import type { ContainerSpec, DeviceConfig, LogDriver, ResourceRequirements, SecurityConfig } from '@skep/contracts';
import type { FlagReader } from './flag-reader.ts';
import { changeTexts } from './list-change.ts';

/** What a container may use of its node beyond its share: devices, privileges, shared memory. */
type NodeAccess = Pick<ContainerSpec, 'shmSizeBytes' | 'privileged' | 'devices' | 'security'>;

/** Applies the flags for the container's access to its node. Absent fields must be left out of the spec. */
export function changeNodeAccess(container: ContainerSpec, flags: FlagReader): NodeAccess {
  return {
    ...present('shmSizeBytes', flags.bytes('shm-size') ?? container.shmSizeBytes),
    ...present('privileged', flags.switch('privileged') ?? container.privileged),
    ...present('devices', changeDeviceConfig(container.devices, flags)),
    ...present('security', changeSecurity(container.security, flags)),
  };
}

/** The container without the fields that `changeNodeAccess` decides. */
export function withoutNodeAccess(container: ContainerSpec): ContainerSpec {
  const copy: { -readonly [K in keyof ContainerSpec]: ContainerSpec[K] } = { ...container };
  for (const field of ['shmSizeBytes', 'privileged', 'devices', 'security'] as const) delete copy[field];
  return copy;
}

/** Applies the log driver flags. Setting the driver replaces all of its options, as in Docker. */
export function changeLogDriver(before: LogDriver | undefined, flags: FlagReader): LogDriver | undefined {
  const name = flags.text('log-driver');
  const given = flags.list('log-opt').map((text) => parsePair(text));
  const options = Object.fromEntries(given.flatMap((parsed) => (parsed.kind === 'value' ? [parsed.value] : [])));
  if (name === undefined && given.length === 0) return before;
  const kept = name === undefined ? before?.options : {};
  const after = { name: name ?? before?.name ?? '', options: { ...kept, ...options } };
  return after.name === '' && Object.keys(after.options).length === 0 ? undefined : after;
}

/** Applies the swap and swappiness flags. */
export function changeSwap(
  before: ResourceRequirements | undefined,
  flags: FlagReader,
): Pick<ResourceRequirements, 'swapBytes' | 'swappiness'> {
  const isTakenBack = (flag: string): boolean => flags.text(flag) === '';
  return {
    ...(isTakenBack('memory-swap')
      ? {}
      : present('swapBytes', flags.parse('memory-swap', parseSwap) ?? before?.swapBytes)),
    ...(isTakenBack('memory-swappiness')
      ? {}
      : present('swappiness', flags.integer('memory-swappiness') ?? before?.swappiness)),
  };
}

function parseSwap(text: string): Parsed<number> {
  return text === '-1' ? value(-1) : parseBytes(text);
}

function changeDeviceConfig(before: DeviceConfig | undefined, flags: FlagReader): DeviceConfig | undefined {
  const add = flags.parseAdded('device', parseDevice);
  const base = changeDevices(before ?? NO_DEVICES, add, flags.removed('device'));
  const isNone = flags.text('gpus') === 'none';
  const gpus = isNone ? undefined : flags.parse('gpus', parseGpus);
  const rules = changeTexts(base.cgroupRules, flags.added('device-cgroup-rule'), flags.removed('device-cgroup-rule'));
  const withGpus = isNone || gpus !== undefined ? changeGpus(base, gpus) : base;
  return devicesOrNone({ ...withGpus, cgroupRules: rules });
}

function changeSecurity(before: SecurityConfig | undefined, flags: FlagReader): SecurityConfig | undefined {
  const changes = [
    ...flags.parseRemoved('security-opt', parseSecurityRemoval),
    ...flags.parseAdded('security-opt', parseSecurityOption),
  ];
  return securityOrNone(changes.reduce((security, change) => change(security), before ?? PLAIN_SECURITY));
}
