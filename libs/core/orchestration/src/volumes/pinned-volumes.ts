import type { Task, VolumeOperation, VolumePin } from '@skep/contracts';
import { compareTaskStates, isTerminal, localVolumesOf } from '@skep/objects';
import { servicesMounting, tasksMounting, VolumeNeeds } from '@skep/scheduling';
import type { EventOf, StoreView } from '@skep/store';

/**
 * Why a task must stop using a local volume, or undefined if it may continue. A task that merely runs on a node other
 * than the pin's, as after an upgrade, is left alone.
 */
export function pinnedVolumeReason(view: StoreView, task: Task): string | undefined {
  const { nodeId, spec, status } = task;
  if (spec.container.mounts.length === 0 || view.count('pin') === 0) return undefined;
  if (compareTaskStates(status.state, 'assigned') < 0 || isTerminal(status.state)) return undefined;
  for (const { name, mount } of localVolumesOf(task)) {
    const pin = view.get('pin', name);
    if (pin?.operation?.stopsUsers === true && [pin.nodeId, pin.operation.targetNodeId].includes(nodeId)) {
      return `its volume "${name}" needs it stopped for a ${pin.operation.kind}`;
    }
    const mayBeStale = pin !== undefined && (pin.formerNodeId === nodeId || mount.project?.pinsOnWrite === true);
    if (mayBeStale && VolumeNeeds.for(task, view)?.isStaleOn(name, nodeId) === true) {
      return `its copy of volume "${name}" is stale`;
    }
  }
  return undefined;
}

/** The services that a change of a pin may affect, by stopping their tasks or unblocking their update. */
export function servicesOfPin(view: StoreView, { object: pin }: EventOf<'pin'>): Set<string> {
  return new Set([
    ...servicesMounting(view, pin.id).map(({ service }) => service.id),
    ...nodesOf(pin).flatMap((nodeId) => tasksMounting(view, pin.id, nodeId).map(({ serviceId }) => serviceId)),
  ]);
}

function nodesOf({ nodeId, formerNodeId = '', operation }: VolumePin): readonly string[] {
  return [nodeId, formerNodeId, operation?.targetNodeId ?? ''].filter((id) => id !== '');
}

export function pinsOf(view: StoreView, task: Task): readonly VolumePin[] {
  return localVolumesOf(task).flatMap(({ name }) => view.get('pin', name) ?? []);
}

/** A cache keyed by the store's list of pins, which stays the same array until a pin changes. */
const STACK_RESTORES = new WeakMap<readonly VolumePin[], ReadonlyMap<string, VolumeOperation>>();

/** A part of the stack's restore that is in progress. The parts stop and resume the stack together. */
export function stackRestoreOf(view: StoreView, stack: string | undefined): VolumeOperation | undefined {
  if (stack === undefined) return undefined;
  const pins = view.list('pin');
  let restores = STACK_RESTORES.get(pins);
  if (restores === undefined) {
    const parts = pins.flatMap(({ id, operation }) =>
      operation?.kind === 'restore' && operation.volumes[0] === id ? operation : [],
    );
    restores = new Map(parts.flatMap((part) => (part.stack ? [[part.stack.name, part] as const] : [])));
    STACK_RESTORES.set(pins, restores);
  }
  return restores.get(stack);
}

/** Whether it is a stack's restore that has let the services start, and only waits for them. */
export function awaitsRestoredStack({ kind, stack, phase }: VolumeOperation): boolean {
  return kind === 'restore' && stack !== undefined && (phase === 'starting' || phase === 'reverted');
}
