import type { Service, Task, VolumeOperation } from '@skep/contracts';
import {
  fullTaskName,
  localVolumesOf,
  maybeExpandTemplate,
  positionOfTask,
  slotFinderOf,
  templateContextOf,
  volumeScopeOf,
} from '@skep/objects';
import { hostnameOfSlot } from '@skep/scheduling';
import type { StoreView } from '@skep/store';

/** The host name of the task whose data a copy of its service gets. A program may have named that data after it. */
export function hostnameOfCopy(view: StoreView, service: Service, { volumes, targetNodeId }: VolumeOperation): string {
  const { hostname, mounts } = service.spec.task.container;
  const task = view
    .tasksOfService(service.id)
    .filter((one) => localVolumesOf(one).some(({ name }) => volumes.includes(name)))
    .sort((a, b) => isWanted(b) - isWanted(a) || a.slot - b.slot || positionOfTask(b) - positionOfTask(a))[0];
  if (hostname === '') {
    const perSlot = mounts.filter((mount) => volumeScopeOf(mount) === 'slot');
    const [slot = task?.slot ?? 1] = perSlot.flatMap((mount) => volumes.flatMap(slotFinderOf(service, mount)));
    return hostnameOfSlot(view, service, slot, volumes);
  }
  const node = view.get('node', targetNodeId)?.description;
  return (task && node && maybeExpandTemplate(hostname, templateContextOf(task, fullTaskName(task), node))) ?? hostname;
}

function isWanted({ desiredState }: Task): number {
  return Number(desiredState !== 'remove');
}
