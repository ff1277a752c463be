// Remembers where a service's bind mounts without a pin have data, so that no later task starts without it.
import type { HostData, ServiceSpec, Task } from '@skep/contracts';
import {
  deepEqual,
  hostDataOn,
  hostnameIn,
  meetsConstraintsOf,
  runsOneTask,
  stackOfSpec,
  unpinnedBindsOf,
  VOLUME_PIN_LABEL,
} from '@skep/objects';
import { type Change, featureLevelOf, LEVEL_OF_PROJECT_MOUNTS, type StoreView, updateOf } from '@skep/store';
import { isUp } from '../task-condition.ts';

const RECORDS_MAX = 200;

/** What a new task must know. `history` has its slot's tasks, newest first. */
export function hostDataOf(view: StoreView, spec: ServiceSpec, history: readonly Task[]): Pick<Task, 'hostData'> {
  const guarded = guardedPathsOf(view, spec);
  const known = guarded.length === 0 ? undefined : (fromHistory(view, history) ?? fromRecords(view, spec));
  const paths = known?.paths.filter((path) => guarded.includes(path)) ?? [];
  return known && paths.length > 0 ? { hostData: { ...known, paths } } : {};
}

/** Keeps the record with the node of the running task. After a scale to 0 or a removal, nothing else knows it. */
export function computeHostDataRecords(view: StoreView, serviceId: string): readonly Change[] {
  const spec = view.get('service', serviceId)?.spec;
  const task = view.tasksOfService(serviceId).find((one) => isUp(view, one));
  if (spec === undefined || task === undefined) return [];
  const { serviceName, nodeId, status } = task;
  const guarded = guardedPathsOf(view, { ...spec, task: task.spec });
  if (guarded.length > 0 && status.observations === undefined) return [];
  return view.list('node').flatMap((node) => {
    const paths = guarded.filter((path) => node.id === nodeId && pathsOf(task).includes(path));
    if (deepEqual(paths, hostDataOn(node, serviceName))) return [];
    const others = node.hostData?.items.filter((one) => one.serviceName !== serviceName) ?? [];
    const own = paths.length === 0 ? [] : [{ stack: stackOfSpec(spec) ?? '', serviceName, paths }];
    return updateOf('node', { ...node, hostData: { items: [...others, ...own].slice(-RECORDS_MAX) } });
  });
}

/** A program that has written nothing yet may do so as it stops, as Redis does. */
function pathsOf({ status }: Task): readonly string[] {
  const { dataPaths = [], emptyPaths = [] } = status.observations ?? {};
  return dataPaths.length > 0 ? dataPaths : emptyPaths;
}

/** A bind mount has no labels, so the service's own label opts out. */
function guardedPathsOf(view: StoreView, spec: ServiceSpec): readonly string[] {
  const isGuarded =
    spec.mode.kind === 'replicated' &&
    runsOneTask(spec) &&
    spec.annotations.labels[VOLUME_PIN_LABEL] !== 'false' &&
    featureLevelOf(view.cluster()) >= LEVEL_OF_PROJECT_MOUNTS;
  return isGuarded ? unpinnedBindsOf(spec.task).map(({ source }) => source) : [];
}

/** A task that never ran passes on what it was told, because a removed node has no records. */
function fromHistory(view: StoreView, history: readonly Task[]): HostData | undefined {
  const last = history.find(({ status, hostData }) => status.observations ?? hostData);
  if (last?.status.observations === undefined) return last?.hostData;
  return { nodeId: last.nodeId, hostname: hostnameIn(view, last.nodeId), paths: pathsOf(last) };
}

/** A record does not count if the service's constraints exclude its node: the user has chosen another one. */
function fromRecords(view: StoreView, { annotations: { name }, task }: ServiceSpec): HostData | undefined {
  const node = view.list('node').find((one) => hostDataOn(one, name).length > 0 && meetsConstraintsOf(task, one));
  return node && { nodeId: node.id, hostname: hostnameIn(view, node.id), paths: hostDataOn(node, name) };
}
