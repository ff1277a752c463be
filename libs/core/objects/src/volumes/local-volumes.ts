import { compareText } from '@skep/base';
import type { Mount, Node, Service, ServiceSpec, Task, TaskSpec, VolumeOptions, VolumePin } from '@skep/contracts';
import { resolveReplicas, resolveReplicatedJob } from '../specs/defaults.ts';
import { STACK_LABEL } from '../services/stack.ts';
import { fullTaskName } from '../services/task-names.ts';
import { isTemplate, maybeExpandTemplate, templateContextOf } from '../services/template.ts';
import { cleanPath, hostPathOf } from '../projects/project-mounts.ts';
import { activationRemedy } from '../nodes/node-condition.ts';

/**
 * A mount's volume label that chooses pinning explicitly: "true" or "false". As a label, Docker's tools can set it.
 * On a service, it gives the default for its mounts.
 */
export const VOLUME_PIN_LABEL = 'com.skep.pin';

/** On a volume that keeps data which a move or a restore has replaced: the name of the volume that it came from. */
export const VOLUME_COPY_OF_LABEL = 'com.skep.copy-of';

/** On helper containers and staging volumes: the ID of their operation. */
export const OPERATION_LABEL = 'com.skep.volume-operation';

/** File systems whose contents do not depend on the node that mounts them, or do not outlast a container. */
const UNPINNED_FILE_SYSTEMS = /^(nfs4?|cifs|smb3|ceph|glusterfs|lustre|9p|virtiofs|davfs|fuse(\..+)?|tmpfs|ramfs)$/;

const UNKNOWN_NODE = { hostname: '', platform: { os: '', architecture: '' } };

/**
 * How a mount relates to its volume's pin.
 * - claims: it creates the pin if there is none, and follows it.
 * - follows: it follows a pin that exists, and otherwise uses a copy on each node.
 * - ignores: it always uses a copy on each node.
 */
export type Pinning = 'claims' | 'follows' | 'ignores';

/** A task's mount of a named volume. */
export interface LocalVolumeUse {
  /** With templates expanded. */
  readonly name: string;
  readonly mount: Mount;
}

/** Whether the mount is a named volume of the engine, or a host path that is pinned like one. */
export function isLocalVolume({ type, source, project }: Mount): boolean {
  return type === 'volume' ? source !== '' : project?.pin !== undefined;
}

/** The definition of a volume that an engine describes. */
export function definitionOf({ Driver = '', Options, Labels }: EngineVolume): VolumeOptions {
  return { noCopy: false, labels: Labels ?? {}, driver: Driver, driverOptions: Options ?? {}, subpath: '' };
}

interface EngineVolume {
  readonly Driver?: string;
  readonly Options?: VolumeOptions['driverOptions'] | null | undefined;
  readonly Labels?: VolumeOptions['labels'] | null | undefined;
}

/** Whether a volume has driver options, or a driver other than local. */
export function hasDriverSettings(volume: VolumeOptions | undefined): boolean {
  return volume !== undefined && (!hasLocalDriver(volume) || Object.keys(volume.driverOptions).length > 0);
}

/** Whether a volume's data may be on its node alone. That includes a bound directory and a block device. */
export function isOnNodeDisk(volume: VolumeOptions | undefined): boolean {
  if (volume === undefined) return true;
  return hasLocalDriver(volume) && isLocalFileSystem(volume.driverOptions['type'] ?? '');
}

export function isLocalFileSystem(type: string): boolean {
  return !UNPINNED_FILE_SYSTEMS.test(type);
}

function hasLocalDriver({ driver }: VolumeOptions): boolean {
  return driver === '' || driver === 'local';
}

/** Whether a stack's file declares the volume as external. Both CLIs give every other volume the stack's label. */
export function isExternalVolume({ container }: TaskSpec, { volume, project }: Mount): boolean {
  return (
    project === undefined && container.labels[STACK_LABEL] !== undefined && volume?.labels[STACK_LABEL] === undefined
  );
}

/** The mount's explicit choice; undefined if it leaves pinning to the defaults. */
export function pinSettingOf({ volume, project }: Mount): boolean | undefined {
  if (project?.pin?.isExplicit === true) return true;
  const value = volume?.labels[VOLUME_PIN_LABEL];
  return value === 'true' || value === 'false' ? value === 'true' : undefined;
}

/** Which tasks get the same volume from a mount. `other`: its name depends on the node or on the single task. */
export function volumeScopeOf({ source }: Mount): 'service' | 'slot' | 'other' {
  if (!isTemplate(source)) return 'service';
  if (/\.Node\.|\.Task\.(ID|Name)/.test(source)) return 'other';
  return source.includes('.Task.Slot') ? 'slot' : 'service';
}

export function pinningOf(spec: ServiceSpec, mount: Mount): Pinning {
  const scope = volumeScopeOf(mount);
  const setting = pinSettingOf(mount);
  const isGlobal = spec.mode.kind === 'global' || spec.mode.kind === 'global-job';
  if (!isLocalVolume(mount) || scope === 'other' || setting === false) return 'ignores';
  if (isGlobal && (setting === undefined || scope === 'slot')) return 'ignores';
  // A command that runs for a moment must not decide where its service's replicas live.
  if (spec.oneOffOf !== undefined) return 'follows';
  if (setting === true) return 'claims';
  if (mount.project?.pinsOnWrite === true) return 'follows';
  const hasOneWriter = scope === 'slot' || runsOneTask(spec);
  return hasOneWriter && !mount.readOnly && isOnNodeDisk(mount.volume) ? 'claims' : 'follows';
}

/** Whether the mount pins its file as soon as any container has changed it. */
export function claimsOnWrite(spec: ServiceSpec, mount: Mount): boolean {
  const hasOneWriter = runsOneTask(spec) && !mount.readOnly;
  return mount.project?.pinsOnWrite === true && hasOneWriter && pinningOf(spec, mount) === 'follows';
}

/** Whether several replicas write to a volume of their own stack, for which nobody has chosen one copy or many. */
export function isWrittenByReplicas(spec: ServiceSpec, mount: Mount): boolean {
  const { type, readOnly, volume, project } = mount;
  const isData = type === 'volume' && !readOnly && isOnNodeDisk(volume) && project?.pinsOnWrite !== true;
  const isOwn = volume?.labels[STACK_LABEL] !== undefined && spec.annotations.labels[VOLUME_PIN_LABEL] !== 'false';
  return isData && isOwn && pinningOf(spec, mount) === 'follows' && !runsOneTask(spec);
}

/** Whether a mount that several replicas write to pins its volume. Callers exempt one with copies on several nodes. */
export function claimsForReplicas(spec: ServiceSpec, mount: Mount): boolean {
  return spec.annotations.labels[VOLUME_PIN_LABEL] === 'true' && isWrittenByReplicas(spec, mount);
}

/**
 * Pins the volumes that several replicas write to, as a Compose file does by default. It sets a label of the service,
 * because a change of its mounts would replace tasks.
 */
export function withPinForReplicas(spec: ServiceSpec): ServiceSpec {
  const { annotations, task } = spec;
  if (!task.container.mounts.some((mount) => isWrittenByReplicas(spec, mount))) return spec;
  return { ...spec, annotations: { ...annotations, labels: { ...annotations.labels, [VOLUME_PIN_LABEL]: 'true' } } };
}

/** Whether the service has at most one task at a time, apart from updates. Not meaningful for global modes. */
export function runsOneTask({ mode, autoscale }: ServiceSpec): boolean {
  const job = resolveReplicatedJob(mode);
  if (job !== undefined) return Math.min(job.totalCompletions, job.maxConcurrent) <= 1;
  return (autoscale?.maxReplicas ?? resolveReplicas(mode) ?? 0) <= 1;
}

/** A task's named volumes. Without its node, those whose name depends on the node or the single task are left out. */
export function localVolumesOf(task: Task, node?: Node): readonly LocalVolumeUse[] {
  return task.spec.container.mounts.flatMap((mount) => {
    if (!isLocalVolume(mount) || (node === undefined && volumeScopeOf(mount) === 'other')) return [];
    const name = isTemplate(mount.source)
      ? maybeExpandTemplate(
          mount.source,
          templateContextOf(task, fullTaskName(task), node?.description ?? UNKNOWN_NODE),
        )
      : (mount.project?.pin?.volume ?? mount.source);
    return name === undefined ? [] : [{ name, mount }];
  });
}

/** The volume that a mount gives to one of a service's slots. Undefined if the slot does not decide that. */
export function volumeNameOf(
  { id, spec }: Pick<Service, 'id' | 'spec'>,
  mount: Mount,
  slot: number | string,
): string | undefined {
  if (!isLocalVolume(mount) || volumeScopeOf(mount) === 'other') return undefined;
  const { name, labels } = spec.annotations;
  return maybeExpandTemplate(mount.project?.pin?.volume ?? mount.source, {
    service: { id, name, label: (key) => (Object.hasOwn(labels, key) ? labels[key] : undefined) },
    node: { id: '', hostname: '', os: '', architecture: '' },
    task: { id: '', name: '', slot: String(slot) },
  });
}

/** Returns a function that finds the slots, existing or not, to which a per-slot mount gives a volume. */
export function slotFinderOf(service: Pick<Service, 'id' | 'spec'>, mount: Mount): (name: string) => readonly number[] {
  const [prefix = '', ...rest] = volumeNameOf(service, mount, '\0')?.split('\0') ?? [];
  // These words can make the text after the number differ between slots.
  const suffix = /\b(eq|ne|index)\b/.test(mount.source) ? '' : (rest.at(-1) ?? '');
  return (name) => {
    if (!name.startsWith(prefix) || !name.endsWith(suffix)) return [];
    const digits = /^\d{1,9}/.exec(name.slice(prefix.length))?.[0] ?? '';
    const slots = [...digits].map((_, at) => digits.slice(0, at + 1));
    return slots.filter((slot) => volumeNameOf(service, mount, slot) === name).map(Number);
  };
}

/** Whether the mount gives the volume to any slot that the service has or could have. */
export function mountsVolume(service: Service, mount: Mount, name: string): boolean {
  if (volumeScopeOf(mount) !== 'slot') return volumeNameOf(service, mount, 1) === name;
  return slotFinderOf(service, mount)(name).length > 0;
}

/** What a user can do about a volume whose node takes no tasks. `inactive` names one that is drained or paused. */
export function volumeRemedy(
  name: string,
  node: { readonly inactive: string } | 'unreachable' | 'removed',
  volume?: Pick<VolumeOptions, 'labels' | 'driverOptions'>,
): string {
  const path = hostPathOf(volume);
  if (path !== undefined) {
    const first = typeof node === 'object' ? activationRemedy(node.inactive) : 'Bring the node back';
    return (
      `${first}, or copy ${path} to another one and run "swarmctl volume adopt ${name} NODE". ` +
      `An empty folder will do if you then run "swarmctl volume restore ${name}".`
    );
  }
  const others =
    `restore a backup ("swarmctl volume restore ${name} --node NODE"), ` +
    `or start empty ("swarmctl volume release ${name}").`;
  if (node === 'unreachable') return `Start the node, ${others}`;
  if (node === 'removed') {
    return `Join the machine again and adopt its copy ("swarmctl volume adopt ${name} NODE"), ${others}`;
  }
  return `${activationRemedy(node.inactive)}, move the volume ("swarmctl volume move ${name} NODE"), ${others}`;
}

/** What a user can do about a volume that its node's engine no longer has. */
export function volumeRemedyWhenVanished(name: string): string {
  return (
    `Restore a backup ("swarmctl volume restore ${name}"), use another node's copy ` +
    `("swarmctl volume adopt ${name} NODE"), or start empty ("swarmctl volume release ${name}").`
  );
}

/** The warning for those of an image's volumes that no mount covers exactly. Empty if there are none. */
export function anonymousVolumeWarning(mounts: readonly Mount[], volumeTargets: readonly string[]): string {
  const mounted = new Set(mounts.map(({ target }) => cleanPath(target)));
  const targets = volumeTargets.map(cleanPath).filter((target) => !mounted.has(target));
  if (targets.length === 0) return '';
  return (
    `the image declares a volume at ${targets.sort(compareText).join(', ')}, ` +
    'which has no named mount, so data there has no backup and can end with the task; ' +
    'mount a named volume at that path to keep it'
  );
}

/** Engines before 23.0 do not label anonymous volumes, so the generated name has to tell. */
export function isAnonymousName(volumeName: string): boolean {
  return /^[0-9a-f]{64}$/.test(volumeName);
}

/** Whether a restore is taking the volume off its node. The pin names that node until the data is installed. */
export function isBeingRestoredElsewhere({ nodeId, operation }: VolumePin): boolean {
  return operation?.kind === 'restore' && operation.verifies !== true && operation.targetNodeId !== nodeId;
}
