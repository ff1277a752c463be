import type { Node, Task } from '@skep/contracts';
import { compareTaskStates, STACK_LABEL } from '@skep/objects';
import type { StoredObject } from './types.ts';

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
export function hostnameOf(node: Node): string | undefined {
  return node.description?.hostname.toLowerCase();
}

/** What people call an object: a node by its host name, a task by its service's name. Empty when it has none. */
export function nameOf({ kind, object }: StoredObject): string {
  switch (kind) {
    case 'node':
      return object.description?.hostname ?? '';
    case 'task':
      return object.serviceName;
    case 'container':
      return object.name;
    case 'image':
    case 'pin':
    case 'audit':
    case 'session':
      return object.id;
    case 'service':
    case 'network':
    case 'volume':
    case 'cluster':
    case 'secret':
    case 'config':
    case 'user':
      return object.spec.annotations.name;
  }
}

/** An object's labels; a task has those of its container. */
export function labelsOf({ kind, object }: StoredObject): Readonly<Record<string, string>> {
  switch (kind) {
    case 'node':
      return object.spec.labels;
    case 'task':
      return object.spec.container.labels;
    case 'container':
      return object.spec.labels;
    case 'pin':
      return object.stack === undefined ? {} : { [STACK_LABEL]: object.stack };
    case 'image':
    case 'audit':
    case 'session':
      return {};
    case 'service':
    case 'network':
    case 'volume':
    case 'cluster':
    case 'secret':
    case 'config':
    case 'user':
      return object.spec.annotations.labels;
  }
}
