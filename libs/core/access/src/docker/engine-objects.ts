import type { Network, Task } from '@skep/contracts';
import { asksForApiSocket, STACK_LABEL, TASK_ID_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hasRole, type Principal, scopeDenial, stackOf } from '../principal.ts';
import { rootAccessDenial, rootAccessOf, volumeReachesNode } from '../root-access.ts';
import { type EngineVolume, volumeScopeDenial } from '../volume-ownership.ts';
import { rootAccessOfHostConfig } from './docker-fields.ts';

type TextMap = Readonly<Record<string, string>>;

/** The parts of an engine's container inspection that decide who may use the container. */
export interface EngineContainer {
  readonly Name: string;
  readonly Config: { readonly Labels: TextMap | null };
  readonly HostConfig: Readonly<Record<string, unknown>>;
  readonly Mounts?: readonly { readonly Type: string; readonly Name?: string; readonly Source: string }[] | null;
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
  const { annotations } = network.spec;
  const stack = annotations.labels[STACK_LABEL];
  return stack === undefined ? undefined : scopeDenial(principal, stack, `network "${annotations.name}"`);
}

/** A container inherits labels from its image, so its name must agree. */
function taskOf(view: StoreView, name: string, labels: TextMap | null): Task | undefined {
  const id = labels?.[TASK_ID_LABEL];
  return id !== undefined && name.endsWith(`.${id}`) ? view.get('task', id) : undefined;
}

function rootAccessOfContainer({ HostConfig, Mounts }: EngineContainer): readonly string[] {
  const binds = (Mounts ?? []).flatMap(({ Type, Source }) => (Type === 'bind' ? [`the bind mount of ${Source}`] : []));
  return [...rootAccessOfHostConfig(HostConfig), ...binds];
}
