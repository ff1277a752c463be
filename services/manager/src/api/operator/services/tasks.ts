import type { ControlMethods, ListTasksRequest, Task } from '@skep/contracts';
import { listedDesiredState } from '@skep/objects';
import type { RpcHandlers } from '@skep/ports';
import type { StoreView } from '@skep/store';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { mergeById } from '../base/paging.ts';
import { resolveNode, resolveService, resolveTask } from '../../../state/references.ts';
import type { StoreAccess } from '../base/store-access.ts';

/** Tasks are read only: they follow from services. */
export function taskHandlers(
  access: StoreAccess,
  { selfNodeId }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, 'getTask' | 'listTasks'>> {
  return {
    getTask: async (request, context) => {
      const task = resolveTask(await access.read(context, request), request.reference);
      return { task, ...access.mark(request) };
    },

    listTasks: async (request, context) => {
      const page = await access.readPage(context, request);
      const { candidates, accepts } = selectTasks(page.view, request, selfNodeId);
      const { items, nextPageToken } = page.cut(candidates, accepts);
      return { tasks: items, nextPageToken, ...access.mark(request) };
    },
  };
}

/** Starts from the smallest set that an index gives, so that the tasks of one service cost only those. */
function selectTasks(
  view: StoreView,
  request: ListTasksRequest,
  selfNodeId: string,
): { readonly candidates: readonly Task[]; readonly accepts: (task: Task) => boolean } {
  const serviceIds = [...new Set(request.services.map((reference) => resolveService(view, reference).id))];
  const nodeIds = new Set(request.nodes.map((reference) => resolveNode(view, reference, selfNodeId).id));
  const states = new Set(request.desiredStates);
  const accepts = (task: Task) =>
    (nodeIds.size === 0 || nodeIds.has(task.nodeId)) && (states.size === 0 || states.has(listedDesiredState(task)));
  if (serviceIds.length > 0) {
    return { candidates: mergeById(serviceIds.map((id) => view.tasksOfService(id))), accepts };
  }
  if (nodeIds.size > 0) return { candidates: mergeById([...nodeIds].map((id) => view.tasksOnNode(id))), accepts };
  return { candidates: view.list('task'), accepts };
}
