import { isTerminal } from '@skep/objects';
import type { LiveFrame } from './protocol.ts';
import { fromTaskRow, type NodeSummary, type ServiceSummary, type TaskSummary } from './summaries.ts';

type TaskIndex = Map<string, Map<string, TaskSummary>>;

/** The nodes, services and tasks that the live frames have described so far. A frame costs only what it changes. */
export class ClusterPicture {
  readonly nodes = new Map<string, NodeSummary>();
  readonly services = new Map<string, ServiceSummary>();
  readonly tasks = new Map<string, TaskSummary>();
  private readonly byService: TaskIndex = new Map();
  private readonly byNode: TaskIndex = new Map();

  apply({ nodes = [], services = [], tasks = [], removedIds = [] }: LiveFrame): void {
    for (const node of nodes) this.nodes.set(node.id, node);
    for (const service of services) this.services.set(service.id, service);
    for (const task of tasks.map(fromTaskRow)) {
      this.removeTask(task.id);
      this.tasks.set(task.id, task);
      addTo(this.byService, task.serviceId, task);
      addTo(this.byNode, task.nodeId, task);
    }
    for (const id of removedIds) {
      this.nodes.delete(id);
      this.services.delete(id);
      this.removeTask(id);
    }
  }

  tasksOfService(id: string): readonly TaskSummary[] {
    return [...(this.byService.get(id)?.values() ?? [])];
  }

  tasksOnNode(id: string): readonly TaskSummary[] {
    return [...(this.byNode.get(id)?.values() ?? [])];
  }

  /** Whether the task may have ended unnoticed. */
  isUnknown({ nodeId, state }: TaskSummary): boolean {
    return this.nodes.get(nodeId)?.isSilent === true && !isTerminal(state) && state !== 'pending';
  }

  /** As in listings: web.1, or web.HOSTNAME for a task of a global service. */
  nameOfTask({ serviceId, slot, nodeId }: TaskSummary): string {
    return `${this.services.get(serviceId)?.name ?? '(removed)'}.${slot || this.nameOfNode(nodeId)}`;
  }

  nameOfNode(id: string): string {
    return this.nodes.get(id)?.name ?? id.slice(0, 12);
  }

  private removeTask(id: string): void {
    const task = this.tasks.get(id);
    if (task === undefined) return;
    this.tasks.delete(id);
    removeFrom(this.byService, task.serviceId, id);
    removeFrom(this.byNode, task.nodeId, id);
  }
}

function addTo(index: TaskIndex, key: string, task: TaskSummary): void {
  index.set(key, (index.get(key) ?? new Map<string, TaskSummary>()).set(task.id, task));
}

function removeFrom(index: TaskIndex, key: string, id: string): void {
  const tasks = index.get(key);
  tasks?.delete(id);
  if (tasks?.size === 0) index.delete(key);
}
