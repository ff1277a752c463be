import type { Confinement, Mount, TaskSpec, VolumeOptions } from '@skep/contracts';
import { predefinedNetworkOf } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** File system types that the local volume driver can mount without exposing the node's own files or devices. */
const SAFE_VOLUME_TYPES = ['nfs', 'nfs4', 'cifs', 'smb3', 'tmpfs'];

/** The parts of a task spec that amount to root on its node, each as a phrase such as "the bind mount of /etc". */
export function rootAccessOf(task: TaskSpec): readonly string[] {
  const { privileged, capabilityAdd, devices, security, mounts } = task.container;
  const deviceCount = (devices?.mappings.length ?? 0) + (devices?.requests.length ?? 0);
  const found: readonly (readonly [boolean, string])[] = [
    [privileged === true, 'privileged mode'],
    [capabilityAdd.length > 0, `added capabilities (${capabilityAdd.join(', ')})`],
    [deviceCount > 0 || (devices?.cgroupRules.length ?? 0) > 0, 'devices'],
    [predefinedNetworkOf(task) === 'host', 'host networking'],
    [isRelaxed(security?.seccomp), 'a seccomp profile other than the default'],
    [isRelaxed(security?.appArmor), 'an AppArmor profile other than the default'],
    [(security?.labelOptions.length ?? 0) > 0, 'SELinux label options'],
  ];
  return [...found.flatMap(([isPresent, phrase]) => (isPresent ? [phrase] : [])), ...mounts.flatMap(rootAccessOfMount)];
}

/**
 * The named volumes of a task that expose a node without the task saying so. An engine ignores a mount's options when
 * the volume exists, and another service may be about to create it.
 */
export function inheritedRootAccessOf(view: StoreView, task: TaskSpec): readonly string[] {
  const sources = task.container.mounts.flatMap(({ type, source }) =>
    type === 'volume' && source !== '' ? [source] : [],
  );
  if (sources.length === 0) return [];
  const declared = view.list('service').flatMap(({ spec }) => spec.task.container.mounts.filter(isBindingVolume));
  const binding = [
    ...view.list('node').flatMap(({ description }) => description?.bindingVolumes?.names ?? []),
    ...view.list('pin').flatMap(({ id, definition }) => (isBinding(definition) ? [id] : [])),
    ...declared.map(({ source }) => source).filter((name) => name !== ''),
  ];
  return sources
    .filter((source) => binding.some((name) => mayBeSameName(source, name)))
    .map((source) => `the volume ${source}, whose driver options expose its node`);
}

/** A template may expand to anything that starts with the text before it. */
function mayBeSameName(a: string, b: string): boolean {
  const covers = (template: string, name: string): boolean =>
    template.includes('{{') && name.startsWith(template.slice(0, template.indexOf('{{')));
  return a === b || covers(a, b) || covers(b, a);
}

/** Whether a volume with this driver and these options could expose a path or device of its node. */
export function volumeOptionsReachNode(driver: string, options: Readonly<Record<string, string>>): boolean {
  const names = Object.keys(options);
  if (names.length === 0) return false;
  // What another driver does with its options is unknown, and a template could expand to anything.
  if ((driver !== '' && driver !== 'local') || Object.values(options).some((value) => value.includes('{{')))
    return true;
  if (names.every((name) => name === 'size')) return false;
  const flags = (options['o'] ?? '').split(',').map((flag) => flag.trim().toLowerCase());
  return !SAFE_VOLUME_TYPES.includes(options['type'] ?? '') || flags.some((flag) => /^(r?bind|remount)$/.test(flag));
}

function rootAccessOfMount(mount: Mount): readonly string[] {
  if (mount.type === 'bind') return [`the bind mount of ${mount.source}`];
  return isBindingVolume(mount) ? [`the driver options of the volume at ${mount.target}`] : [];
}

function isBindingVolume({ volume }: Mount): boolean {
  return isBinding(volume);
}

function isBinding(volume: VolumeOptions | undefined): boolean {
  return volume !== undefined && volumeOptionsReachNode(volume.driver, volume.driverOptions);
}

function isRelaxed(confinement: Confinement | undefined): boolean {
  return confinement !== undefined && confinement.mode !== 'default';
}
