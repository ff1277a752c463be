import { compareText } from '@skep/base';
import type { Mount, Service, Task } from '@skep/contracts';
import {
  compareTaskStates,
  isEndedRun,
  isLocalVolume,
  isTerminal,
  localVolumesOf,
  pinningOf,
  runsOneTask,
  slotFinderOf,
  volumeNameOf,
  volumeScopeOf,
} from '@skep/objects';
import type { StoreView } from '@skep/store';

export interface ServiceMount {
  readonly service: Service;
  readonly mount: Mount;
}

interface MountIndex {
  readonly byName: ReadonlyMap<string, readonly ServiceMount[]>;
  readonly perSlot: readonly (ServiceMount & { readonly slotsOf: (name: string) => readonly number[] })[];
}

/** A cache keyed by the store's service list, which stays the same array until a service changes. */
const INDEXES = new WeakMap<readonly Service[], MountIndex>();

interface TaskIndex {
  /** By volume name, the tasks that were assigned a node. */
  readonly assigned: ReadonlyMap<string, ReadonlySet<Task>>;
  readonly slots: ReadonlySet<number>;
}

/** The same for a service's list of tasks. Searching it for each slot's volume would take quadratic time. */
const TASK_INDEXES = new WeakMap<readonly Task[], TaskIndex>();

/** The mounts of the services' current specs that name a volume. */
export function servicesMounting(view: StoreView, name: string): readonly ServiceMount[] {
  const { byName, perSlot } = indexOf(view.list('service'));
  return [...(byName.get(name) ?? []), ...perSlot.filter(({ slotsOf }) => slotsOf(name).length > 0)];
}

/** The tasks on a node that mount a volume, including tasks that have ended. */
export function tasksMounting(view: StoreView, name: string, nodeId: string): readonly Task[] {
  const node = view.get('node', nodeId);
  return view.tasksOnNode(nodeId).filter((task) => localVolumesOf(task, node).some((use) => use.name === name));
}

/** Those that may have a container there. A pending global task only names its node. */
export function liveTasksMounting(view: StoreView, name: string, nodeId: string): readonly Task[] {
  return tasksMounting(view, name, nodeId).filter(
    ({ status }) => compareTaskStates(status.state, 'assigned') >= 0 && !isTerminal(status.state),
  );
}

/**
 * The sorted names of the volumes and of all others that must share their node, because services mount them together,
 * directly or transitively. Some of them may have no pin, or need none.
 */
export function volumesBoundTogether(view: StoreView, ...names: readonly string[]): readonly string[] {
  const found = new Set(names);
  const visited = new Set<string>();
  for (const name of found) {
    for (const { service, mount } of servicesMounting(view, name)) {
      if (pinningOf(service.spec, mount) === 'ignores') continue;
      for (const slot of slotsMounting(view, { service, mount }, name)) {
        if (visited.has(`${service.id}/${slot}`)) continue;
        visited.add(`${service.id}/${slot}`);
        for (const other of service.spec.task.container.mounts) {
          if (pinningOf(service.spec, other) !== 'ignores') found.add(volumeNameOf(service, other, slot) ?? name);
        }
      }
    }
  }
  return [...found].sort(compareText);
}

/** The slots of a service that mount the volume `name`. Slot 1 stands for all if they have the same volumes. */
function slotsMounting(view: StoreView, { service, mount }: ServiceMount, name: string): Iterable<number> {
  const { spec } = service;
  const isPerSlot = (one: Mount): boolean => volumeScopeOf(one) === 'slot' && pinningOf(spec, one) !== 'ignores';
  if (!spec.task.container.mounts.some(isPerSlot)) return [1];
  const { slots } = taskIndexOf(view, service);
  return isPerSlot(mount) ? slotFinderOf(service, mount)(name).filter((slot) => slots.has(slot)) : slots;
}

function taskIndexOf(view: StoreView, { id }: Service): TaskIndex {
  const tasks = view.tasksOfService(id);
  const known = TASK_INDEXES.get(tasks);
  if (known !== undefined) return known;
  const assigned = new Map<string, Set<Task>>();
  for (const task of tasks) {
    if (compareTaskStates(task.status.state, 'assigned') < 0) continue;
    for (const { name } of localVolumesOf(task)) assigned.set(name, (assigned.get(name) ?? new Set<Task>()).add(task));
  }
  const index = { assigned, slots: new Set(tasks.map(({ slot }) => slot)) };
  TASK_INDEXES.set(tasks, index);
  return index;
}

function indexOf(services: readonly Service[]): MountIndex {
  const known = INDEXES.get(services);
  if (known !== undefined) return known;
  const mounts = services
    .filter((service) => !isEndedRun(service))
    .flatMap((service) =>
      service.spec.task.container.mounts.filter(isLocalVolume).map((mount) => ({ service, mount })),
    );
  const fixed = mounts.filter(({ mount }) => volumeScopeOf(mount) === 'service');
  const index = {
    byName: Map.groupBy(fixed, ({ service, mount }) => volumeNameOf(service, mount, 1) ?? ''),
    perSlot: mounts
      .filter(({ mount }) => volumeScopeOf(mount) === 'slot')
      .map((use) => ({ ...use, slotsOf: slotFinderOf(use.service, use.mount) })),
  };
  INDEXES.set(services, index);
  return index;
}

/** A task that has or had a volume, with the mount of its service's current spec. */
export interface VolumeTask extends ServiceMount {
  readonly task: Task;
}

/** The tasks that mount the volume and were assigned a node, except those of services that ignore its pin. */
export function tasksWithVolume(view: StoreView, name: string): readonly VolumeTask[] {
  return servicesMounting(view, name)
    .filter(({ service, mount }) => pinningOf(service.spec, mount) !== 'ignores')
    .flatMap((use) => [...(taskIndexOf(view, use.service).assigned.get(name) ?? [])].map((task) => ({ ...use, task })));
}

/** The nodes on which replicas that claim no pin use the volume. */
export function nodesOfReplicas(view: StoreView, name: string): ReadonlySet<string> {
  const replicas = tasksWithVolume(view, name).filter(({ service: { spec }, mount, task }) => {
    return pinningOf(spec, mount) === 'follows' && !runsOneTask(spec) && !isTerminal(task.status.state);
  });
  return new Set(replicas.map(({ task }) => task.nodeId));
}
