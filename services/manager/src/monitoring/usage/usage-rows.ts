import { nameSome, type Steps } from '@skep/base';
import type { MachineUsage, Node, Task, TaskUsage, UsageGrouping, UsageRow } from '@skep/contracts';
import { hostnameOf, taskName } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** The figures that are summed over tasks. */
const FIGURES = ['nanoCpus', 'memoryBytes', 'receivedBytesPerSecond', 'sentBytesPerSecond'] as const;

const NODES_NAMED_MAX = 5;

/** Which tasks count, and how they are grouped. An absent set means all. */
export interface UsageSelection {
  readonly grouping: UsageGrouping;
  readonly serviceIds?: ReadonlySet<string>;
  readonly nodeIds?: ReadonlySet<string>;
  /** Whether the caller may see a service. */
  readonly isVisible: (serviceId: string) => boolean;
  /** Absent if the caller may not see whole machines. */
  readonly machineOf?: (nodeId: string) => MachineUsage | undefined;
}

export interface UsageFrame {
  readonly rows: readonly UsageRow[];
  readonly warnings: readonly string[];
}

type Sum = { -readonly [K in keyof UsageRow]: UsageRow[K] };
type SampleOf = (taskId: string) => TaskUsage | undefined;

/** Sums the samples of the running tasks. Yields after each node, so that the caller can let other work run. */
export function* computeUsageFrame(view: StoreView, selection: UsageSelection, sampleOf: SampleOf): Steps<UsageFrame> {
  const { grouping, serviceIds, nodeIds, isVisible } = selection;
  const counts = (serviceId: string): boolean => serviceIds?.has(serviceId) !== false && isVisible(serviceId);
  const sums = new Map<string, Sum>();
  const silent: string[] = [];
  const nodes = view.list('node').filter(({ id }) => nodeIds?.has(id) !== false);
  for (const node of nodes) {
    const tasks = view.tasksOnNode(node.id).filter((task) => task.status.state === 'running' && counts(task.serviceId));
    for (const task of tasks) {
      const id = { service: task.serviceId, task: task.id, node: node.id }[grouping];
      const sum = sums.get(id) ?? newSum(grouping, task, node);
      sums.set(id, sum);
      addTask(sum, task, sampleOf(task.id));
    }
    if (tasks.length > 0 && tasks.every(({ id }) => sampleOf(id) === undefined)) silent.push(hostnameOf(node));
    if (grouping === 'node' && (tasks.length > 0 || serviceIds === undefined)) {
      const sum = sums.get(node.id) ?? idleRow({ id: node.id, name: hostnameOf(node), serviceId: '', nodeId: node.id });
      const machine = selection.machineOf?.(node.id);
      if (machine !== undefined) sum.machine = machine;
      sums.set(node.id, withNodeMemory(sum, node));
    }
    yield;
  }
  if (grouping === 'service' && nodeIds === undefined) {
    for (const { id, spec } of view.list('service').filter((service) => !sums.has(service.id) && counts(service.id))) {
      sums.set(id, idleRow({ id, name: spec.annotations.name, serviceId: id, nodeId: '' }));
    }
  }
  return { rows: [...sums.values()], warnings: silent.length === 0 ? [] : [silenceWarning(silent)] };
}

function newSum(grouping: UsageGrouping, task: Task, node: Node): Sum {
  const { id, serviceId, serviceName, nodeId } = task;
  const empty = { taskCount: 0, memoryLimitBytes: 0 };
  switch (grouping) {
    case 'service':
      return { id: serviceId, name: serviceName, serviceId, nodeId: '', ...empty };
    case 'task':
      return { id, name: taskName(task), serviceId, nodeId, ...empty };
    case 'node':
      return { id: nodeId, name: hostnameOf(node), serviceId: '', nodeId, ...empty };
  }
}

function addTask(sum: Sum, task: Task, sample: TaskUsage | undefined): void {
  sum.taskCount += 1;
  const limitBytes = task.spec.resources?.limits?.memoryBytes ?? 0;
  if (limitBytes === 0) delete sum.memoryLimitBytes;
  else if (sum.memoryLimitBytes !== undefined) sum.memoryLimitBytes += limitBytes;
  for (const figure of FIGURES) {
    const amount = sample?.[figure];
    if (amount !== undefined) sum[figure] = Math.min((sum[figure] ?? 0) + amount, Number.MAX_SAFE_INTEGER);
  }
}

/** Without tasks, the usage is known to be zero. */
function idleRow(identity: Pick<UsageRow, 'id' | 'name' | 'serviceId' | 'nodeId'>): Sum {
  return { ...identity, taskCount: 0, nanoCpus: 0, memoryBytes: 0, receivedBytesPerSecond: 0, sentBytesPerSecond: 0 };
}

function withNodeMemory(sum: Sum, { description }: Node): Sum {
  if (description === undefined || description.resources.memoryBytes === 0) delete sum.memoryLimitBytes;
  else sum.memoryLimitBytes = description.resources.memoryBytes;
  return sum;
}

function silenceWarning(names: readonly string[]): string {
  return (
    `The usage of tasks on ${nameSome(names, NODES_NAMED_MAX)} is unknown and left out of sums: ` +
    'they have just started, or the worker is unreachable or needs an upgrade.'
  );
}
