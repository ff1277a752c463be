import type { Task } from '@skep/contracts';
import type { EventOf, StoreView } from '@skep/store';

/** Why a task must give up its cluster volumes. Undefined if it may keep them. */
export function lostVolumeReason(view: StoreView, { volumes }: Task): string | undefined {
  for (const { volumeId } of volumes?.items ?? []) {
    const volume = view.get('volume', volumeId);
    if (volume === undefined) return 'its volume was removed';
    if (volume.spec.availability === 'drain') return `its volume "${volume.spec.annotations.name}" is drained`;
  }
  return undefined;
}

/** Whether the task has a cluster volume that a task on another node cannot use beside it. */
export function hasExclusiveVolume(view: StoreView, { volumes }: Task): boolean {
  return (volumes?.items ?? []).some(({ volumeId, readOnly }) => {
    const spec = view.get('volume', volumeId)?.spec;
    return spec?.scope !== 'multi' || spec.sharing === 'none' || (spec.sharing === 'onewriter' && !readOnly);
  });
}

/**
 * The services with a task that loses a volume through this event. It scans all tasks with volumes, which is acceptable
 * because volumes are rarely drained or removed.
 */
export function servicesLosingVolume(view: StoreView, event: EventOf<'volume'>): Set<string> {
  const isLost = event.action === 'removed' || event.object.spec.availability === 'drain';
  const isChanged = event.action !== 'updated' || event.previous.spec.availability !== event.object.spec.availability;
  if (!isLost || !isChanged) return new Set();
  const { id } = event.object;
  const losing = view.tasksWithVolumes().filter((task) => task.volumes?.items.some(({ volumeId }) => volumeId === id));
  return new Set(losing.map(({ serviceId }) => serviceId));
}
