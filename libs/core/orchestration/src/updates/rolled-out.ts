import type { Service, Task } from '@skep/contracts';
import { isJob, isTerminal, PresentSpec, resolveReplicas } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hasHoldCode } from '../hold.ts';
import { isRouted } from '../serving.ts';
import { endedByItself, isUp } from '../task-condition.ts';

/** The tasks that are running, are meant to be, and match the service's current spec. */
export function updatedTasks(view: StoreView, service: Service): readonly Task[] {
  const tasks = view.tasksOfService(service.id);
  const spec = new PresentSpec(service, { tasks: () => tasks, nodeOf: ({ nodeId }) => view.get('node', nodeId) });
  return tasks.filter((task) => isUp(view, task) && spec.isServedBy(task));
}

/** Whether every replica serves the current spec and none has failed with it. The monitor period need not be over. */
export function isRolledOut(view: StoreView, service: Service): boolean {
  if (isJob(service.spec.mode) || hasHoldCode('answers', service.updateStatus?.holdReason)) return false;
  const tasks = view.tasksOfService(service.id);
  if (tasks.some((task) => task.specVersion === service.specVersion && endedByItself(task))) return false;
  const liveCount = tasks.filter((task) => !isTerminal(task.desiredState) && task.stranded !== true).length;
  const desiredCount = resolveReplicas(service.spec.mode) ?? Math.max(1, liveCount);
  const serving = updatedTasks(view, service).filter((task) => isRouted(view, service, task));
  return liveCount === desiredCount && serving.length === desiredCount;
}
