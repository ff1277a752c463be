import type { Task } from '@skep/contracts';
import type { ChangeEvent, StoreView } from '@skep/store';

/** Why a task may not keep the cluster volumes that it was given; undefined when it may. */
export function lostVolumeReason(view: StoreView, { volumes }: Task): string | undefined {
  for (const { volumeId } of volumes?.items ?? []) {
    const volume = view.get('volume', volumeId);
    if (volume === undefined) return 'its volume was removed';
    if (volume.spec.availability === 'drain') return `its volume "${volume.spec.annotations.name}" is drained`;
  }
  return undefined;
}

/**
 * Services with a task that loses a volume by this event. Looks at every task, which a volume that is drained or
 * removed is worth.
 */
export function servicesLosingVolume(view: StoreView, event: Extract<ChangeEvent, { kind: 'volume' }>): Set<string> {
  const isLost = event.action === 'removed' || event.object.spec.availability === 'drain';
  const isNews = event.action !== 'updated' || event.previous.spec.availability !== event.object.spec.availability;
  if (!isLost || !isNews) return new Set();
  const { id } = event.object;
  const losing = view.tasksWithVolumes().filter((task) => task.volumes?.items.some(({ volumeId }) => volumeId === id));
  return new Set(losing.map(({ serviceId }) => serviceId));
}
