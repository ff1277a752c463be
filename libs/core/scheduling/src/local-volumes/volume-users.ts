import { compareText } from '@skep/base';
import type { Mount, Service, Task } from '@skep/contracts';
import {
  compareTaskStates,
  isLocalVolume,
  isTerminal,
  localVolumesOf,
  mountsVolume,
  pinningOf,
  runsOneTask,
  slotPrefixOf,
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
  /** With the text before the slot number, so that most are ruled out without expanding their template. */
  readonly perSlot: readonly (ServiceMount & { readonly prefix: string })[];
}

/** A cache keyed by the store's service list, which stays the same array until a service changes. */
const INDEXES = new WeakMap<readonly Service[], MountIndex>();

/** The mounts of the services' current specs that name a volume. */
export function servicesMounting(view: StoreView, name: string): readonly ServiceMount[] {
  const { byName, perSlot } = indexOf(view.list('service'));
  const ofSlots = perSlot.filter(
    ({ service, mount, prefix }) => name.startsWith(prefix) && mountsVolume(service, mount, name),
  );
  return [...(byName.get(name) ?? []), ...ofSlots];
}

/** The tasks on a node that mount a volume, including tasks that have ended. */
export function tasksMounting(view: StoreView, name: string, nodeId: string): readonly Task[] {
  const node = view.get('node', nodeId);
  return view.tasksOnNode(nodeId).filter((task) => localVolumesOf(task, node).some((use) => use.name === name));
}

/**
 * The sorted names of the volume and of all volumes that must share its node, because services mount them together,
 * directly or transitively. Some of them may have no pin, or need none.
 */
export function volumesBoundTogether(view: StoreView, name: string): readonly string[] {
  const found = new Set([name]);
  for (const one of found) {
    for (const use of servicesMounting(view, one)) {
      if (pinningOf(use.service.spec, use.mount) === 'ignores') continue;
      for (const other of mountedBeside(view, use, one)) found.add(other);
    }
  }
  return [...found].sort(compareText);
}

/** All volumes of those slots of the service that mount the volume `name`. */
function mountedBeside(view: StoreView, { service, mount }: ServiceMount, name: string): readonly string[] {
  const mounts = service.spec.task.container.mounts.filter((one) => pinningOf(service.spec, one) !== 'ignores');
  if (mounts.length < 2) return [];
  const isPerSlot = mounts.some((one) => volumeScopeOf(one) === 'slot');
  const slots = isPerSlot ? [...new Set(view.tasksOfService(service.id).map(({ slot }) => slot))] : [1];
  return slots
    .filter((slot) => volumeNameOf(service, mount, slot) === name)
    .flatMap((slot) => mounts.flatMap((one) => volumeNameOf(service, one, slot) ?? []));
}

function indexOf(services: readonly Service[]): MountIndex {
  const known = INDEXES.get(services);
  if (known !== undefined) return known;
  const mounts = services.flatMap((service) =>
    service.spec.task.container.mounts.filter(isLocalVolume).map((mount) => ({ service, mount })),
  );
  const fixed = mounts.filter(({ mount }) => volumeScopeOf(mount) === 'service');
  const index = {
    byName: Map.groupBy(fixed, ({ service, mount }) => volumeNameOf(service, mount, 1) ?? ''),
    perSlot: mounts
      .filter(({ mount }) => volumeScopeOf(mount) === 'slot')
      .map((use) => ({ ...use, prefix: slotPrefixOf(use.service, use.mount) })),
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
    .flatMap((use) =>
      view
        .tasksOfService(use.service.id)
        .filter(({ status }) => compareTaskStates(status.state, 'assigned') >= 0)
        .filter((task) => localVolumesOf(task).some((one) => one.name === name))
        .map((task) => ({ ...use, task })),
    );
}

/** The nodes on which replicas that claim no pin use the volume. */
export function nodesOfReplicas(view: StoreView, name: string): ReadonlySet<string> {
  const replicas = tasksWithVolume(view, name).filter(({ service: { spec }, mount, task }) => {
    return pinningOf(spec, mount) === 'follows' && !runsOneTask(spec) && !isTerminal(task.status.state);
  });
  return new Set(replicas.map(({ task }) => task.nodeId));
}
