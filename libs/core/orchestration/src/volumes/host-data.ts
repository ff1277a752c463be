// Remembers where a service's bind mounts without a pin have data, so that no later task starts without it.
import type { HostData, ServiceSpec, Task, TaskState } from '@skep/contracts';
import {
  deepEqual,
  guardedPathsOf,
  hostDataOn,
  hostnameIn,
  positionOfTask,
  stackOfSpec,
  unpinnedBindsOf,
} from '@skep/objects';
import { type Change, type StoreView, updateOf } from '@skep/store';
import { hostDataFor } from '@skep/scheduling';
import { isUp } from '../task-condition.ts';

const RECORDS_MAX = 200;
const RUN_STATES: readonly TaskState[] = ['starting', 'running', 'complete', 'failed'];

/** The `hostData` of a new task: where its bind mounts last had data. `history` has its slot's tasks, newest first. */
export function hostDataOf(view: StoreView, spec: ServiceSpec, history: readonly Task[]): Pick<Task, 'hostData'> {
  const last = guardedPathsOf(spec).length === 0 ? undefined : (fromHistory(view, history) ?? fromRecords(view, spec));
  const hostData = last && hostDataFor(spec, last);
  return hostData ? { hostData } : {};
}

/** Records a service's host data on the node of its last task, where it outlasts a run, a scale to 0 and a removal. */
export function computeHostDataRecords(view: StoreView, serviceId: string): readonly Change[] {
  const spec = view.get('service', serviceId)?.spec;
  const tasks = view
    .tasksOfService(serviceId)
    .filter(mayHaveRun)
    .sort((a, b) => positionOfTask(b) - positionOfTask(a));
  const task = tasks.find((one) => isUp(view, one)) ?? tasks[0];
  if (spec === undefined || task === undefined) return [];
  const { serviceName, nodeId } = task;
  const use = hostDataFor({ ...spec, task: task.spec }, useOf(view, task));
  const record = use && { stack: stackOfSpec(spec) ?? '', serviceName, paths: use.paths, isLocal: use.isLocal };
  return view.list('node').flatMap((node) => {
    const own = node.id === nodeId ? record : undefined;
    if (deepEqual(own, hostDataOn(node, serviceName))) return [];
    const others = node.hostData?.items.filter((one) => one.serviceName !== serviceName) ?? [];
    return updateOf('node', { ...node, hostData: { items: others.concat(own ?? []).slice(-RECORDS_MAX) } });
  });
}

function mayHaveRun({ status }: Task): boolean {
  return status.runningSinceMs !== undefined || (status.container !== undefined && RUN_STATES.includes(status.state));
}

/** The host paths in which a task has data. Until its worker has inspected them, all its unpinned bind mounts count. */
function useOf(view: StoreView, { spec, nodeId, status: { observations }, hostData }: Task): HostData {
  return {
    nodeId,
    hostname: hostnameIn(view, nodeId),
    paths: observations?.dataPaths ?? unpinnedBindsOf(spec).map(({ source }) => source),
    isLocal: observations !== undefined || (hostData?.nodeId === nodeId && hostData.isLocal),
  };
}

/**
 * The host data of the slot's last task that may have run. Without one, it is the `hostData` that later tasks were
 * created with, because history is pruned and a removed node has no records.
 */
function fromHistory(view: StoreView, history: readonly Task[]): HostData | undefined {
  const last = history.find(mayHaveRun);
  const told = history.find(({ hostData }) => hostData)?.hostData;
  if (last === undefined) return told;
  return { ...useOf(view, last), ...(told?.nodeId === last.nodeId && { hostname: told.hostname }) };
}

function fromRecords(view: StoreView, { annotations: { name } }: ServiceSpec): HostData | undefined {
  for (const node of view.list('node')) {
    const record = hostDataOn(node, name);
    if (record === undefined) continue;
    return { nodeId: node.id, hostname: hostnameIn(view, node.id), paths: record.paths, isLocal: record.isLocal };
  }
  return undefined;
}
