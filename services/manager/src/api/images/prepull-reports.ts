import { prepullOrderOf } from '@skep/objects';
import type { StoreAction, StoreView } from '@skep/store';

/** For a dry run: the reports of workers that have pulled every image that an update waits for. */
export function computePrepullReports(view: StoreView): StoreAction[] {
  return view
    .list('service')
    .filter(({ updateStatus }) => updateStatus?.prepulling === true)
    .flatMap((service) =>
      view.tasksOfService(service.id).flatMap((task): StoreAction[] => {
        const orderedAtMs = prepullOrderOf(service, task)?.orderedAtMs;
        const known = task.status.prepull;
        if (orderedAtMs === undefined || (known?.orderedAtMs === orderedAtMs && known.done)) return [];
        const prepull = { orderedAtMs, done: true, pulledBytes: 0, error: '' };
        return [{ action: 'update', kind: 'task', object: { ...task, status: { ...task.status, prepull } } }];
      }),
    );
}
