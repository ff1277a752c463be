import type { Task } from '@skep/contracts';

/** The labels of a container that name its task and its service, as in Docker Swarm. */
export const TASK_ID_LABEL = 'com.docker.swarm.task.id';
export const SERVICE_NAME_LABEL = 'com.docker.swarm.service.name';
/** The label of a task's container that names its node. Docker Swarm's containers lack it. */
export const NODE_ID_LABEL = 'com.skep.node.id';
/** On the container that is the first to use a volume or an empty host path: its name or path. */
export const NEW_VOLUME_LABEL = 'com.skep.new-volume';
/** On a container whose worker runs its health check until the engine does: for how many milliseconds. */
export const EARLY_PROBES_LABEL = 'com.skep.early-probes';

/** Whether a container is a task of a Docker Swarm on the same engine, which Skep must leave alone. */
export function isSwarmContainer(labels: Readonly<Record<string, string>> | null | undefined): boolean {
  return labels?.['com.docker.swarm.node.id'] !== undefined && labels[NODE_ID_LABEL] === undefined;
}

/** As in listings: web.1, or web.NODEID for a task of a global service. */
export function taskName({ serviceName, slot, nodeId }: Task): string {
  return `${serviceName}.${slot === 0 ? nodeId : slot}`;
}

/** The name of the task's container, as in Swarm: web.1.TASKID. */
export function fullTaskName(task: Task): string {
  return `${taskName(task)}.${task.id}`;
}

/** The engine names a container's host by this many characters of its ID, unless it is given a host name. */
export const SHORT_CONTAINER_ID_LENGTH = 12;
