import type { Task } from '@skep/contracts';

/** As in listings: web.1, or web.NODEID for a task of a global service. */
export function taskName({ serviceName, slot, nodeId }: Task): string {
  return `${serviceName}.${slot === 0 ? nodeId : slot}`;
}

/** The name of the task's container, as in Swarm: web.1.TASKID. */
export function fullTaskName(task: Task): string {
  return `${taskName(task)}.${task.id}`;
}
