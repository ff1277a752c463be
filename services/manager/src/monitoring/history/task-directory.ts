import { stackOf } from '@skep/access';
import type { Task } from '@skep/contracts';
import { taskName } from '@skep/objects';
import type { ArchivedTask } from '@skep/ports';
import type { CommitEvent } from '@skep/store';
import type { ReplicatedStore } from '../../state/replicated-store.ts';

/** Of each, tasks and services. Enough for all tasks of a large cluster to be removed at once. */
const REMEMBERED_MAX = 50_000;

/**
 * Describes tasks for the archive, also for a while after their removal, which is when their last output arrives.
 * Nothing in a description comes from a node, so no node can put lines into another stack's logs.
 */
export class TaskDirectory {
  private readonly store: ReplicatedStore;
  private readonly removedTasks = new Map<string, ArchivedTask>();
  private readonly stacksOfRemovedServices = new Map<string, string>();

  constructor(store: ReplicatedStore) {
    this.store = store;
  }

  /** Returns the function that stops following. */
  follow(): () => void {
    const { store } = this;
    const noteRecent = (): void => {
      const { changes } = store.view;
      for (const commit of changes.after(changes.floor, Number.MAX_SAFE_INTEGER) ?? []) this.note(commit);
    };
    noteRecent();
    // A commit without events stands for a snapshot.
    return store.subscribe((commit) => (commit.events.length === 0 ? noteRecent() : this.note(commit)));
  }

  find(taskId: string): ArchivedTask | undefined {
    const task = this.store.view.get('task', taskId);
    return task === undefined ? this.removedTasks.get(taskId) : this.describe(task);
  }

  private note({ events }: CommitEvent): void {
    for (const event of events) {
      if (event.action !== 'removed' || event.kind !== 'service') continue;
      remember(this.stacksOfRemovedServices, event.object.id, stackOf(this.store.view, event) ?? '');
    }
    for (const { action, kind, object } of events) {
      if (action !== 'removed' || kind !== 'task' || object.nodeId === '') continue;
      remember(this.removedTasks, object.id, this.describe(object));
    }
  }

  private describe(task: Task): ArchivedTask {
    const { id: taskId, serviceId, serviceName, nodeId } = task;
    const stack =
      this.stacksOfRemovedServices.get(serviceId) ?? stackOf(this.store.view, { kind: 'task', object: task });
    return { taskId, taskName: taskName(task), serviceId, serviceName, nodeId, stack: stack ?? '' };
  }
}

function remember<T>(map: Map<string, T>, id: string, value: T): void {
  map.set(id, value);
  if (map.size <= REMEMBERED_MAX) return;
  // In bulk: finding a Map's first key gets slower with each deletion.
  for (const key of [...map.keys()].slice(0, REMEMBERED_MAX / 10)) map.delete(key);
}
