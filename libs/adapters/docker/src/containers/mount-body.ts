import type { Mount, VolumeOptions } from '@skep/contracts';
import type { ContainerCreation, MountedFile } from '@skep/ports';
import { API_SINCE } from '../api/api-versions.ts';
import type { EngineTraits } from '../api/engine-traits.ts';
import { listOrAbsent, mapOrAbsent, textOrAbsent, withoutAbsent } from '../api/json-body.ts';

export const HELD_VOLUMES_PATH = '/dev/.skep';
/** What engines before 26 mask by default. A container's own list replaces theirs. */
const MASKED_PATHS = [
  ...'asound acpi kcore keys latency_stats timer_list timer_stats sched_debug scsi'
    .split(' ')
    .map((name) => `/proc/${name}`),
  ...['/sys/firmware', '/sys/devices/virtual/powercap'],
];

/**
 * The fields of HostConfig that hold mounts. Most go into Mounts. Binds is the older form, and the only one that sets
 * an SELinux label or, below API 1.42, creates a missing source.
 */
export function toMountFields(creation: ContainerCreation, traits: EngineTraits): Record<string, unknown> {
  const mounts: unknown[] = [];
  const binds: string[] = [];
  for (const mount of creation.spec.mounts.filter(({ tmpfsOptions }) => tmpfsOptions === undefined)) {
    if (mount.createSource === true && traits.apiMinor < API_SINCE.createMountpoint) {
      binds.push(`${mount.source}:${mount.target}:${mount.readOnly ? 'ro' : 'rw'},${mount.propagation ?? 'rprivate'}`);
    } else mounts.push(toMount(mount));
  }
  for (const { source, target, isShared } of workerFiles(creation)) {
    if (traits.hasSelinux) binds.push(`${source}:${target}:ro,${isShared === true ? 'z' : 'Z'}`);
    else mounts.push({ Type: 'bind', Source: source, Target: target, ReadOnly: true });
  }
  const { heldVolumes = [], spec } = creation;
  mounts.push(
    ...heldVolumes.map((one, at) => toMount({ ...one, target: `${HELD_VOLUMES_PATH}/${at}`, readOnly: true })),
  );
  const masks = heldVolumes.length > 0 && spec.privileged !== true;
  return {
    ...(masks && { MaskedPaths: [...MASKED_PATHS, HELD_VOLUMES_PATH] }),
    Mounts: listOrAbsent(mounts),
    Binds: listOrAbsent(binds),
    Tmpfs: toTmpfs(creation.spec.mounts),
  };
}

/** The files that the worker made for the container, as opposed to its user's mounts. */
export function workerFiles({ files = [], resolvConf }: ContainerCreation): readonly MountedFile[] {
  return resolvConf === undefined ? files : [...files, { source: resolvConf, target: '/etc/resolv.conf' }];
}

/** Whether HostConfig.Binds can express a bind mount: it separates fields by colons, and always mounts recursively. */
export function fitsBinds(mount: Pick<Mount, 'source' | 'target' | 'nonRecursive'>): boolean {
  return mount.nonRecursive !== true && !`${mount.source}${mount.target}`.includes(':');
}

/**
 * HostConfig.Tmpfs, by target: for mounts with options of their own, which HostConfig.Mounts takes only from API 1.46
 * on. The engine treats both the same.
 */
function toTmpfs(mounts: readonly Mount[]): Record<string, string> | undefined {
  const entries = mounts.flatMap(({ target, readOnly, tmpfsSizeBytes, tmpfsMode, tmpfsOptions }) => {
    if (tmpfsOptions === undefined) return [];
    const options = [
      ...(readOnly ? ['ro'] : []),
      ...(tmpfsSizeBytes > 0 ? [`size=${tmpfsSizeBytes}`] : []),
      ...(tmpfsMode === undefined ? [] : [`mode=${tmpfsMode.toString(8)}`]),
      tmpfsOptions,
    ];
    return [[target, options.join(',')] as const];
  });
  return mapOrAbsent(Object.fromEntries(entries));
}

function toMount(mount: Mount): Record<string, unknown> {
  return withoutAbsent({
    Type: mount.type,
    Source: textOrAbsent(mount.source),
    Target: mount.target,
    ReadOnly: mount.readOnly,
    BindOptions: mapOrAbsent(
      withoutAbsent({
        Propagation: mount.propagation,
        NonRecursive: mount.nonRecursive,
        CreateMountpoint: mount.createSource,
      }),
    ),
    VolumeOptions: mount.volume === undefined ? undefined : toVolumeOptions(mount.volume),
    TmpfsOptions: mapOrAbsent(
      withoutAbsent({ SizeBytes: mount.tmpfsSizeBytes > 0 ? mount.tmpfsSizeBytes : undefined, Mode: mount.tmpfsMode }),
    ),
  });
}

function toVolumeOptions(volume: VolumeOptions): Record<string, unknown> {
  const hasDriver = volume.driver !== '' || Object.keys(volume.driverOptions).length > 0;
  return withoutAbsent({
    NoCopy: volume.noCopy,
    Labels: mapOrAbsent(volume.labels),
    DriverConfig: hasDriver ? { Name: volume.driver || 'local', Options: volume.driverOptions } : undefined,
    Subpath: textOrAbsent(volume.subpath),
  });
}
