// Some programs, such as RabbitMQ, name their data after their host. A task that writes to a pinned volume therefore
// has the same host name as its predecessor.
import type { Service, Task, VolumePin } from '@skep/contracts';
import { deepEqual, isJob, positionOfTask, predefinedNetworkOf, SHORT_CONTAINER_ID_LENGTH } from '@skep/objects';
import { type Change, type StoreView, writeOf } from '@skep/store';
import { VolumeNeeds } from './volume-needs.ts';

/** The longest label of a DNS name. The kernel allows a host name one character more. */
const HOSTNAME_LENGTH_MAX = 63;

/** The `hostname` field of a task that is being assigned to a node. */
export function keptHostnameOf(view: StoreView, task: Task): Pick<Task, 'hostname'> {
  const service = view.get('service', task.serviceId);
  const volumes = pinnedVolumesOf(view, task);
  return service && volumes.length > 0 ? { hostname: hostnameOfSlot(view, service, task.slot, volumes) } : {};
}

/** The host name under which a slot has its data in these volumes, unless its spec names one. */
export function hostnameOfSlot(view: StoreView, service: Service, slot: number, volumes: readonly string[]): string {
  const { name } = service.spec.annotations;
  const last = lastWritersOf(view.tasksOfService(service.id)).get(slot);
  const recorded = volumes.flatMap((volume) => view.get('pin', volume)?.taskHostnames?.items[`${name}.${slot}`] ?? []);
  return (last && presentHostnameOf(last)) ?? recorded[0] ?? defaultHostnameOf(name, slot);
}

/**
 * Records on the pins those host names that are not the default, so that they outlast the service's tasks. They are
 * the IDs of containers that were started before their volume was pinned, or by an older release.
 */
export function computeHostnameRecords(view: StoreView, serviceId: string): readonly Change[] {
  const pins = new Map<string, VolumePin>();
  for (const task of lastWritersOf(view.tasksOfService(serviceId)).values()) {
    const hostname = presentHostnameOf(task);
    if (hostname === undefined || hostname === defaultHostnameOf(task.serviceName, task.slot)) continue;
    for (const volume of pinnedVolumesOf(view, task)) {
      const pin = pins.get(volume) ?? view.get('pin', volume);
      if (pin === undefined || pin.operation !== undefined) continue;
      const items = { ...pin.taskHostnames?.items, [`${task.serviceName}.${task.slot}`]: hostname };
      if (!deepEqual(items, pin.taskHostnames?.items)) pins.set(volume, { ...pin, taskHostnames: { items } });
    }
  }
  return [...pins.values()].map((pin) => writeOf('pin', pin));
}

/** The pinned volumes that a task writes to. None if its host name is not for the cluster to choose. */
function pinnedVolumesOf(view: StoreView, task: Task): readonly string[] {
  const service = view.get('service', task.serviceId);
  if (service === undefined || isJob(service.spec.mode) || !isNamedByDefault(task)) return [];
  return (VolumeNeeds.for(task, view)?.needs ?? [])
    .filter(({ mount, site }) => !mount.readOnly && site.kind !== 'free' && site.kind !== 'except')
    .map(({ name }) => name);
}

/** Whether the engine would choose the host name. On the host's network, a container has its node's name instead. */
function isNamedByDefault({ spec }: Task): boolean {
  return spec.container.hostname === '' && predefinedNetworkOf(spec) !== 'host';
}

/** A cache keyed by the store's list of a service's tasks, which stays the same array until one of them changes. */
const LAST_WRITERS = new WeakMap<readonly Task[], ReadonlyMap<number, Task>>();

/** By slot, the newest task that has run with a writable mount. */
function lastWritersOf(tasks: readonly Task[]): ReadonlyMap<number, Task> {
  const hasWritten = ({ spec, status }: Task): boolean =>
    (status.state === 'starting' || status.runningSinceMs !== undefined) &&
    spec.container.mounts.some(({ type, readOnly }) => type !== 'tmpfs' && !readOnly);
  let bySlot = LAST_WRITERS.get(tasks);
  if (bySlot === undefined) {
    const writers = tasks.filter(hasWritten).sort((a, b) => positionOfTask(a) - positionOfTask(b));
    bySlot = new Map(writers.map((task) => [task.slot, task]));
    LAST_WRITERS.set(tasks, bySlot);
  }
  return bySlot;
}

function presentHostnameOf(task: Task): string | undefined {
  if (!isNamedByDefault(task)) return undefined;
  return task.hostname ?? (task.status.container?.containerId.slice(0, SHORT_CONTAINER_ID_LENGTH) || undefined);
}

/** `shop-db-1` for slot 1 of `shop_db`. */
function defaultHostnameOf(serviceName: string, slot: number): string {
  const suffix = `-${slot}`;
  const label = serviceName.toLowerCase().replaceAll(/[^a-z0-9]/g, '-');
  return label.slice(0, HOSTNAME_LENGTH_MAX - suffix.length) + suffix;
}
