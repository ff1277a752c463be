import type { Node, Task } from '@skep/contracts';
import { compareTaskStates } from '@skep/objects';

/** Whether the task waits for addresses or for a node. */
export function isWaiting(task: Task): boolean {
  return compareTaskStates(task.status.state, 'pending') <= 0;
}

/** Whether it runs, and was told to stop. */
export function isStopping({ desiredState, status }: Task): boolean {
  return compareTaskStates(desiredState, 'shutdown') >= 0 && status.state === 'running';
}

/** Whether it was given cluster volumes. */
export function hasVolumes(task: Task): boolean {
  return task.volumes !== undefined;
}

/** The host name that a node is called by, in lower case. */
export function hostnameKeyOf(node: Node): string | undefined {
  return node.description?.hostname.toLowerCase();
}
