import type { Network, Task } from '@skep/contracts';
import { asksForApiSocket, STACK_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { volumeNameDenial } from '../change-denial.ts';
import { hasRole, type Principal, scopeDenial, stackOf } from '../principal.ts';
import { rootAccessOf, volumeOptionsReachNode } from '../root-access.ts';
import { isRestriction } from './request-allowlist.ts';

type TextMap = Readonly<Record<string, string>>;

/** A volume as an engine describes it. */
export interface EngineVolume {
  readonly Name: string;
  readonly Driver: string;
  readonly Labels: TextMap | null;
  readonly Options: TextMap | null;
}

/** The parts of an engine's container inspection that decide who may use the container. */
export interface EngineContainer {
  readonly Name: string;
  readonly Config: { readonly Labels: TextMap | null };
  readonly HostConfig: Readonly<Record<string, unknown>>;
  readonly Mounts?: readonly { readonly Type: string; readonly Name?: string; readonly Source: string }[] | null;
}

/** Host settings that amount to root whenever they are not empty. */
const ROOT_SETTINGS: TextMap = {
  Privileged: 'privileged mode',
  CapAdd: 'added capabilities',
  Capabilities: 'added capabilities',
  Devices: 'devices',
  DeviceRequests: 'devices',
  DeviceCgroupRules: 'devices',
  VolumesFrom: "another container's volumes",
  CgroupParent: 'a cgroup parent',
  Annotations: 'runtime annotations',
};
const NAMESPACE_SETTINGS = ['NetworkMode', 'PidMode', 'IpcMode', 'UTSMode', 'UsernsMode', 'Cgroup'];
const DEFAULT_RUNTIMES: readonly unknown[] = [undefined, '', 'runc', 'io.containerd.runc.v2'];

/** The denial of something that amounts to root. `subject` is a clause such as `The request sets X`. */
export function rootAccessDenial({ name }: Principal, subject: string): string {
  const remedy = `That needs the admin role, which ${name} lacks. Ask an admin.`;
  return `${subject}, which can amount to root on a node. ${remedy}`;
}

/** The stack of a container. A task's container belongs to that of its service. */
export function stackOfContainer(view: StoreView, name: string, labels: TextMap | null): string | undefined {
  const task = taskOf(view, name, labels);
  return task === undefined ? labels?.[STACK_LABEL] : stackOf(view, { kind: 'task', object: task });
}

/** Why the caller may not see a container; undefined when it may. */
export function containerScopeDenial(
  view: StoreView,
  principal: Principal,
  { Name, Config }: Pick<EngineContainer, 'Name' | 'Config'>,
): string | undefined {
  return scopeDenial(principal, stackOfContainer(view, Name, Config.Labels), `container "${Name.replace(/^\//, '')}"`);
}

/** Why the caller may not run code in a container, change it or read its files. `volumes` are those that it mounts. */
export function containerEntryDenial(
  view: StoreView,
  principal: Principal,
  container: EngineContainer,
  volumes: readonly EngineVolume[],
): string | undefined {
  if (hasRole(principal, 'admin')) return undefined;
  const subject = `The container "${container.Name.slice(1)}" has`;
  const task = taskOf(view, container.Name, container.Config.Labels);
  // A worker adds bind mounts of its own to a task's container, such as those of its secrets.
  const access = [
    ...(task === undefined ? rootAccessOfContainer(container) : rootAccessOf(task.spec)),
    ...volumes.filter(volumeReachesNode).map(({ Name }) => `the volume "${Name}" with driver options`),
  ];
  if (access.length > 0) return rootAccessDenial(principal, `${subject} ${[...new Set(access)].join(' and ')}`);
  if (task === undefined || principal.stacks.length === 0 || !asksForApiSocket(task.spec.container)) return undefined;
  return `${subject} an API socket, which shows every stack, and ${principal.name} is limited to stacks. Ask an admin.`;
}

export function volumeReachesNode({ Driver, Options }: EngineVolume): boolean {
  return volumeOptionsReachNode(Driver, Options ?? {});
}

/** Why a node's volume is out of the caller's reach. One without a stack label is judged by its name. */
export function volumeScopeDenial(
  view: StoreView,
  principal: Principal,
  { Name, Labels }: Pick<EngineVolume, 'Name' | 'Labels'>,
): string | undefined {
  const stack = Labels?.[STACK_LABEL];
  if (stack === undefined) return volumeNameDenial(view, principal, Name);
  return scopeDenial(principal, stack, `volume "${Name}"`);
}

/** Why the caller may not mount an existing volume; undefined when it may. */
export function volumeMountDenial(view: StoreView, principal: Principal, volume: EngineVolume): string | undefined {
  if (hasRole(principal, 'admin')) return undefined;
  if (volumeReachesNode(volume)) return rootAccessDenial(principal, `The volume "${volume.Name}" has driver options`);
  return volumeScopeDenial(view, principal, volume);
}

/** Why a container of the caller may not join a network. `network` is undefined for an engine's own. */
export function networkJoinDenial(
  principal: Principal,
  { name, network }: { readonly name: string; readonly network: Network | undefined },
): string | undefined {
  if (hasRole(principal, 'admin')) return undefined;
  if (network === undefined) {
    if (['', 'default', 'bridge', 'none'].includes(name)) return undefined;
    return rootAccessDenial(principal, `The request uses the network "${name}", not one of the cluster`);
  }
  const stack = network.spec.annotations.labels[STACK_LABEL];
  return stack === undefined ? undefined : scopeDenial(principal, stack, `network "${name}"`);
}

/** A container inherits labels from its image, so its name must agree. */
function taskOf(view: StoreView, name: string, labels: TextMap | null): Task | undefined {
  const id = labels?.['com.docker.swarm.task.id'];
  return id !== undefined && name.endsWith(`.${id}`) ? view.get('task', id) : undefined;
}

function rootAccessOfContainer({ HostConfig: config, Mounts }: EngineContainer): readonly string[] {
  const isSet = (value: unknown): boolean => value === true || Object.keys(value ?? '').length > 0;
  const texts = (key: string): readonly string[] => [config[key]].flat().filter((one) => typeof one === 'string');
  const unmasks = (key: string, path: string): boolean => Array.isArray(config[key]) && !texts(key).includes(path);
  const sharesNamespace = NAMESPACE_SETTINGS.flatMap(texts).some((mode) => /^(host$|container:)/.test(mode));
  const found: readonly (readonly [boolean, string])[] = [
    ...Object.entries(ROOT_SETTINGS).map(([key, phrase]) => [isSet(config[key]), phrase] as const),
    [sharesNamespace, 'a namespace of the host or of another container'],
    [!texts('SecurityOpt').every(isRestriction), 'security options'],
    [unmasks('MaskedPaths', '/proc/kcore') || unmasks('ReadonlyPaths', '/proc/sys'), 'unmasked system paths'],
    [!DEFAULT_RUNTIMES.includes(config['Runtime']), 'a runtime other than runc'],
    ...(Mounts ?? []).map(({ Type, Source }) => [Type === 'bind', `the bind mount of ${Source}`] as const),
  ];
  return found.flatMap(([isPresent, phrase]) => (isPresent ? [phrase] : []));
}
