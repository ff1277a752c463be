// Which node a task is bound to by its bind mounts without a pin.
import type { HostData, ServiceSpec, Task } from '@skep/contracts';
import { describeHostPaths, guardedPathsOf, HOST_DATA_REMEDY, hostnameIn, meetsConstraintsOf } from '@skep/objects';
import { featureLevelOf, LEVEL_OF_PROJECT_MOUNTS, type StoreView } from '@skep/store';

export type HostDataUse = Omit<HostData, 'isMoved'>;

/** What an earlier use means for a task of `spec`. Undefined if the spec guards none of its paths. */
export function hostDataFor(view: StoreView, spec: ServiceSpec, use: HostDataUse): HostData | undefined {
  const guarded = featureLevelOf(view.cluster()) >= LEVEL_OF_PROJECT_MOUNTS ? guardedPathsOf(spec) : [];
  const paths = use.paths.filter((path) => guarded.includes(path));
  if (paths.length === 0) return undefined;
  const node = view.get('node', use.nodeId);
  return { ...use, paths, isMoved: node !== undefined && !meetsConstraintsOf(spec.task, node) };
}

/** The labels of the service and the node may have changed since the task was created, and it may have run. */
export function currentHostDataOf(view: StoreView, task: Task): HostData | undefined {
  const { nodeId } = task;
  const paths = task.status.observations?.dataPaths;
  const use = paths ? { nodeId, hostname: hostnameIn(view, nodeId), paths, isLocal: true } : task.hostData;
  const service = use && view.get('service', task.serviceId);
  return service && hostDataFor(view, { ...service.spec, task: task.spec }, use);
}

/** The task's host data, if it can run on no other node than the one that has it. */
export function bindingHostDataOf(view: StoreView, task: Task): HostData | undefined {
  const data = currentHostDataOf(view, task);
  return data?.isLocal === true && !data.isMoved ? data : undefined;
}

/** `refusal` says why that node does not take the task. It is undefined for a removed node. */
export function describeHostDataWait(data: HostData, refusal: string | undefined): string {
  const fate = refusal === undefined ? 'was removed' : `cannot run the task (${refusal})`;
  return `${describeHostPaths(data)}, which ${fate}. ${HOST_DATA_REMEDY}`;
}
