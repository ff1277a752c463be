import { computePrepullOrders } from '@skep/assignments';
import { isPrefetching } from '@skep/objects';
import type { StoreAction, StoreView } from '@skep/store';

/** For a dry run: the reports of workers that have pulled every image that an update has ordered. */
export function computePrepullReports(view: StoreView): StoreAction[] {
  const tasks = view
    .list('service')
    .filter(({ updateStatus }) => updateStatus?.prepulling === true || isPrefetching(updateStatus))
    .flatMap(({ id }) => view.tasksOfService(id));
  return [...Map.groupBy(tasks, ({ nodeId }) => nodeId)]
    .flatMap(([nodeId, own]) => computePrepullOrders(view, nodeId, own))
    .flatMap(({ taskId, orderedAtMs }): StoreAction[] => {
      const task = view.get('task', taskId);
      const known = task?.status.prepull;
      if (task === undefined || (known?.orderedAtMs === orderedAtMs && known.done)) return [];
      const prepull = { orderedAtMs, done: true, pulledBytes: 0, error: '' };
      return [{ action: 'update', kind: 'task', object: { ...task, status: { ...task.status, prepull } } }];
    });
}
