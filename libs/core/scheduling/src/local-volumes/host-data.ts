// Which node a task is bound to by its bind mounts without a pin.
import type { HostData, Node, ServiceSpec, Task } from '@skep/contracts';
import {
  activationRemedy,
  describeHostPaths,
  guardedPathsOf,
  HOST_DATA_REMEDY,
  hostnameIn,
  hostnameOf,
} from '@skep/objects';
import type { StoreView } from '@skep/store';

/** What an earlier use means for a task of `spec`. Undefined if the spec guards none of its paths. */
export function hostDataFor(spec: ServiceSpec, use: HostData): HostData | undefined {
  const guarded = guardedPathsOf(spec);
  const paths = use.paths.filter((path) => guarded.includes(path));
  return paths.length === 0 ? undefined : { ...use, paths };
}

/** The task's `hostData`, brought up to date: its service may have opted out, or its worker inspected the paths. */
export function currentHostDataOf(view: StoreView, task: Task): HostData | undefined {
  const { nodeId } = task;
  const paths = task.status.observations?.dataPaths;
  const use = paths ? { nodeId, hostname: hostnameIn(view, nodeId), paths, isLocal: true } : task.hostData;
  const service = use && view.get('service', task.serviceId);
  return service && hostDataFor({ ...service.spec, task: task.spec }, use);
}

/** The task's host data, if it can run on no other node than the one that has it. */
export function bindingHostDataOf(view: StoreView, task: Task): HostData | undefined {
  const data = currentHostDataOf(view, task);
  return data?.isLocal === true ? data : undefined;
}

/** `refusal` is the scheduler's reason why the data's node does not take the task. */
export function describeHostDataWait(view: StoreView, data: HostData, refusal = ''): string {
  return `${describeHostPaths(data)}, which ${fateOf(view.get('node', data.nodeId), refusal)}. ${HOST_DATA_REMEDY}`;
}

function fateOf(node: Node | undefined, refusal: string): string {
  if (node === undefined) return 'was removed';
  if (node.status.state !== 'ready') return `is ${node.status.state}. The task starts when it is back`;
  if (node.spec.availability === 'active') return `cannot run the task (${refusal})`;
  return `is ${node.spec.availability === 'drain' ? 'drained' : 'paused'}. ${activationRemedy(hostnameOf(node))}`;
}
