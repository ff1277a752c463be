import type { Mount, Node, ServiceSpec, Task, VolumePin } from '@skep/contracts';
import {
  claimsForReplicas,
  hasDriverSettings,
  isExternalVolume,
  isOnNodeDisk,
  isTerminal,
  type LocalVolumeUse,
  meetsConstraintsOf,
  nodeOfHostPath,
  pinningOf,
  pinSettingOf,
  positionOfTask,
  runsOneTask,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { nodesOfReplicas, servicesMounting, tasksWithVolume, type VolumeTask } from './volume-users.ts';

/**
 * Where one mount of a task finds its data.
 * - free: on any node.
 * - only: on these nodes.
 * - except: on any other node.
 * - new: nowhere yet. The volume is created on a node other than these, which have stale copies.
 * - ambiguous: these nodes have copies, and nothing says which is current.
 * - busy, missing, doubted: nowhere for now.
 */
export type VolumeSite =
  | { readonly kind: 'free' }
  | { readonly kind: 'only'; readonly nodeIds: readonly string[]; readonly pins: boolean }
  | { readonly kind: 'except' | 'new' | 'ambiguous'; readonly nodeIds: readonly string[] }
  | { readonly kind: 'busy' | 'missing' | 'doubted'; readonly pin: VolumePin };

const FREE: VolumeSite = { kind: 'free' };

/** Where a mount finds its data. `spec` is the service's spec, with `task` replaced by the task's own spec. */
export function siteOf(view: StoreView, spec: ServiceSpec, use: LocalVolumeUse): VolumeSite {
  const pin = view.get('pin', use.name);
  const site = pinningOf(spec, use.mount) === 'ignores' ? FREE : siteAtRest(view, spec, use, pin);
  if (pin?.operation?.stopsUsers !== true) return site;
  return site.kind === 'free'
    ? { kind: 'except', nodeIds: [pin.nodeId, pin.operation.targetNodeId] }
    : { kind: 'busy', pin };
}

function siteAtRest(view: StoreView, spec: ServiceSpec, use: LocalVolumeUse, pin: VolumePin | undefined): VolumeSite {
  const { name, mount } = use;
  const others = servicesMounting(view, name).map((one) => ({ spec: one.service.spec, mount: one.mount }));
  const claims = [{ spec, mount }, ...others].filter((one) => claimsPin(view, one.spec, { ...one, name }));
  const definition = pin?.definition;
  if (!isOnNodeDisk(definition) && !claims.some((one) => pinSettingOf(one.mount) === true)) return FREE;
  if (claims.length === 0 && hasDriverSettings(definition) && mount.type !== 'bind') return FREE;
  const isReplica = pinningOf(spec, mount) === 'follows' && !runsOneTask(spec);
  const needsNoPin = pin === undefined || (isReplica && pin.hostname === undefined) || awaitsDefinition(view, pin);
  if ((claims.length === 0 && needsNoPin) || (isReplica && hasCopyOnEachNode(view, name, pin))) {
    return siteWithoutPin(view, spec, use);
  }
  if (pin?.hostname === undefined) return siteToPin(view, spec, use, pin);
  const ownCopy = pin.perNode === true ? lastUserOf(view, name, spec.annotations.name)?.task.nodeId : undefined;
  if (ownCopy !== undefined && ownCopy !== pin.nodeId && ownCopy !== pin.formerNodeId) {
    return { kind: 'only', nodeIds: [ownCopy], pins: false };
  }
  if (pin.nodeId === '') return { kind: 'new', nodeIds: holdersOf(view, name).map(({ id }) => id) };
  if (pin.doubt !== undefined) return { kind: 'doubted', pin };
  return pin.missing === true ? { kind: 'missing', pin } : { kind: 'only', nodeIds: [pin.nodeId], pins: true };
}

/** Whether the mount creates the volume's pin if there is none. */
export function claimsPin(view: StoreView, spec: ServiceSpec, { name, mount }: LocalVolumeUse): boolean {
  return pinningOf(spec, mount) === 'claims' || (claimsForReplicas(spec, mount) && copyNodesOf(view, name).size <= 1);
}

/** The nodes whose copies of the volume may have data that counts. */
export function copyNodesOf(view: StoreView, name: string): ReadonlySet<string> {
  const pin = view.get('pin', name);
  if (pin?.hostname !== undefined && pin.perNode !== true) return new Set([pin.nodeId]);
  return new Set([...idsOf(holdersOf(view, name)), ...nodesOfReplicas(view, name)]);
}

/** Whether replicas were using their own copies before anything pinned the volume. They keep doing so. */
export function hasCopyOnEachNode(view: StoreView, name: string, pin: VolumePin | undefined): boolean {
  if (pin?.hostname !== undefined) return pin.perNode === true;
  return new Set([...nodesOfReplicas(view, name), ...(pin === undefined ? [] : [pin.nodeId])]).size > 1;
}

/** Whether the volume has driver options that the leader has yet to read from its engine. */
function awaitsDefinition(view: StoreView, { id, nodeId, definition }: VolumePin): boolean {
  const node = view.get('node', nodeId);
  return definition === undefined && node !== undefined && isConfiguredOn(node, id);
}

/** A mount that needs no pin is still restricted to existing copies if an empty volume would be useless to it. */
function siteWithoutPin(view: StoreView, spec: ServiceSpec, { name, mount }: LocalVolumeUse): VolumeSite {
  if (hasDriverSettings(mount.volume) || mount.project?.pinsOnWrite === true) return FREE;
  const holders = holdersOf(view, name);
  const configured = holders.filter((node) => isConfiguredOn(node, name));
  // The pin makes the leader read the options, which every node can then use.
  if (configured.length > 0) return { kind: 'only', nodeIds: idsOf(configured), pins: !view.get('pin', name) };
  const pinnedTo = view.get('node', view.get('pin', name)?.nodeId ?? '');
  // The node of a volume that was created a moment ago has yet to report it.
  const nodeIds = idsOf(holders.length === 0 && pinnedTo !== undefined ? [pinnedTo] : holders);
  const needsData = isExternalVolume(spec.task, mount) || runsOneTask(spec);
  return needsData && nodeIds.length > 0 ? { kind: 'only', nodeIds, pins: false } : FREE;
}

/** The site of a volume that needs a pin but has none, or only a provisional one that may name an unused copy. */
function siteToPin(
  view: StoreView,
  spec: ServiceSpec,
  { name, mount }: LocalVolumeUse,
  pin: VolumePin | undefined,
): VolumeSite {
  const holders = holdersOf(view, name);
  const isUsable = pin !== undefined && (!pin.unused || holders.length === 0);
  const user = lastUserOf(view, name, spec.annotations.name) ?? lastUserOf(view, name);
  const known = user?.task.nodeId ?? (isUsable ? pin.nodeId : unpinnedNodeOf(view, name));
  if (known !== undefined) return { kind: 'only', nodeIds: [known], pins: true };
  if (holders.length === 0) return { kind: 'new', nodeIds: [] };
  const eligible = holders.filter((node) => meetsConstraintsOf(spec.task, node));
  if (eligible.length > 1 && !acceptsAnyCopy(eligible, name, mount)) {
    return { kind: 'ambiguous', nodeIds: idsOf(eligible) };
  }
  return { kind: 'only', nodeIds: idsOf(eligible.length === 0 ? holders : eligible), pins: true };
}

/** Where a task last ran with a host path before its mount had the pin. */
function unpinnedNodeOf(view: StoreView, name: string): string | undefined {
  return servicesMounting(view, name)
    .filter(({ mount }) => mount.type === 'bind' && !mount.readOnly)
    .flatMap(({ service, mount }) =>
      view.tasksOfService(service.id).map((task) => ({ task, nodeId: nodeOfHostPath(task, mount.source) })),
    )
    .sort((a, b) => positionOfTask(b.task) - positionOfTask(a.task))
    .find(({ nodeId }) => nodeId)?.nodeId;
}

function acceptsAnyCopy(holders: readonly Node[], name: string, { existingVolume }: Mount): boolean {
  return existingVolume === true || holders.every((node) => isConfiguredOn(node, name));
}

/** The started task that best indicates where a volume's current data is, optionally among one service's tasks. */
export function lastUserOf(view: StoreView, name: string, serviceName?: string): VolumeTask | undefined {
  const isEvidence = ({ status, desiredState, nodeId }: Task): boolean => {
    if (desiredState === 'remove' || (status.state !== 'running' && status.container === undefined)) return false;
    return !isTerminal(status.state) || holdersOf(view, name).some(({ id }) => id === nodeId);
  };
  const weightOf = ({ service, mount, task }: VolumeTask): number =>
    (pinningOf(service.spec, mount) === 'claims' ? 4 : 0) +
    (task.status.state === 'running' ? 1 + Number(task.desiredState === 'running') : 0);
  return tasksWithVolume(view, name)
    .filter(
      ({ service, task }) =>
        (serviceName ?? service.spec.annotations.name) === service.spec.annotations.name && isEvidence(task),
    )
    .sort((a, b) => weightOf(b) - weightOf(a) || positionOfTask(b.task) - positionOfTask(a.task))[0];
}

/** A cache keyed by the store's node list, which stays the same array until a node changes. */
const HOLDERS = new WeakMap<readonly Node[], ReadonlyMap<string, readonly Node[]>>();

/** The nodes that last reported a volume of this name, whatever their state. */
export function holdersOf(view: StoreView, name: string): readonly Node[] {
  const nodes = view.list('node');
  let byName = HOLDERS.get(nodes);
  if (byName === undefined) {
    const found = new Map<string, Node[]>();
    for (const node of nodes) {
      for (const one of node.description?.volumes?.names ?? []) {
        if (found.get(one)?.push(node) === undefined) found.set(one, [node]);
      }
    }
    byName = found;
    HOLDERS.set(nodes, byName);
  }
  return byName.get(name) ?? [];
}

function isConfiguredOn({ description }: Node, name: string): boolean {
  return description?.configuredVolumes?.names.includes(name) === true;
}

function idsOf(nodes: readonly Node[]): readonly string[] {
  return nodes.map(({ id }) => id);
}
