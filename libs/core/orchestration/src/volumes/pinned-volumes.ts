import type { Service, Task, VolumeOperation, VolumePin } from '@skep/contracts';
import {
  compareTaskStates,
  deepEqual,
  endsByItself,
  isOneOff,
  isTerminal,
  localVolumesOf,
  OPERATION_LABEL,
  resolveDependencies,
  stackOfSpec,
} from '@skep/objects';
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

/** Whether a pin has only the part of its operation that does not grow with the number of volumes. */
export function isSummary({ volumes }: VolumeOperation): boolean {
  return deepEqual(volumes, []);
}

/** A cache keyed by the store's list of pins, which stays the same array until a pin changes. */
const RESTORES = new WeakMap<readonly VolumePin[], readonly VolumeOperation[]>();

/** The restores in progress, as whole records. */
function restoresIn(view: StoreView): readonly VolumeOperation[] {
  const pins = view.list('pin');
  const restores =
    RESTORES.get(pins) ??
    pins.flatMap(({ operation }) => (operation?.kind === 'restore' && !isSummary(operation) ? operation : []));
  RESTORES.set(pins, restores);
  return restores;
}

/** A part of the stack's restore that is in progress. The parts stop and resume the stack together. */
export function stackRestoreOf(view: StoreView, stack: string | undefined): VolumeOperation | undefined {
  return stack === undefined ? undefined : restoresIn(view).find((part) => part.stack?.name === stack);
}

/** The restores that keep all tasks of the service stopped now, or start them again, whichever volumes they mount. */
export function restoresRestarting(view: StoreView, service: Service): readonly VolumeOperation[] {
  return restoresIn(view).filter((restore) => {
    if (!restore.stopsUsers && !awaitsRestoredServices(restore)) return false;
    if (restore.stack) return restore.stack.name === stackOfSpec(service.spec);
    const hasDependencies = resolveDependencies(service.spec).length > 0;
    return hasDependencies && servicesRestartedBy(view, restore).some(({ id }) => id === service.id);
  });
}

/**
 * A stack's restore restarts the whole stack. That of a volume restarts what depends on the volume's services, directly
 * or indirectly, since a program may migrate or cache the data when it starts. It leaves out work that ends by itself.
 */
export function servicesRestartedBy(view: StoreView, { kind, stack, volumes }: VolumeOperation): readonly Service[] {
  if (kind !== 'restore') return [];
  const services = view.list('service');
  if (stack) return services.filter(({ spec }) => stackOfSpec(spec) === stack.name);
  const users = new Set(volumes.flatMap((name) => servicesMounting(view, name)).map(({ service }) => service));
  const reached = new Set(users);
  for (const { spec } of reached) {
    for (const one of services) {
      if (resolveDependencies(one.spec).some(({ service }) => service === spec.annotations.name)) reached.add(one);
    }
  }
  const isLasting = (one: Service): boolean =>
    !endsByItself(one, services) && !isOneOff(one) && !(OPERATION_LABEL in one.spec.annotations.labels);
  return [...reached].filter((one) => !users.has(one) && isLasting(one));
}

/** Whether it is a restore that has let the services start, and only waits for them. */
export function awaitsRestoredServices({ kind, phase }: VolumeOperation): boolean {
  return kind === 'restore' && (phase === 'starting' || phase === 'reverted');
}

export function awaitsRestoredStack(operation: VolumeOperation): boolean {
  return operation.stack !== undefined && awaitsRestoredServices(operation);
}
