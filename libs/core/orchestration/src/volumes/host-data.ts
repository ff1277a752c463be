// Remembers where a service's bind mounts without a pin have data, so that no later task starts without it.
import type { HostData, MissedWrite, ServiceSpec, Task, TaskState } from '@skep/contracts';
import {
  deepEqual,
  hostDataOn,
  hostnameIn,
  meetsConstraintsOf,
  remoteHostDataOf,
  runsOneTask,
  stackOfSpec,
  unpinnedBindsOf,
  VOLUME_PIN_LABEL,
} from '@skep/objects';
import { type Change, featureLevelOf, LEVEL_OF_PROJECT_MOUNTS, type StoreView, updateOf } from '@skep/store';
import { isUp } from '../task-condition.ts';

const RECORDS_MAX = 200;
const RUN_STATES: readonly TaskState[] = ['starting', 'running', 'complete', 'failed'];

type PathUse = Pick<HostData, 'paths' | 'digests'>;
type LastUse = Omit<HostData, 'isMoved'>;

/** What a new task must know. `history` has its slot's tasks, newest first. */
export function hostDataOf(view: StoreView, spec: ServiceSpec, history: readonly Task[]): Pick<Task, 'hostData'> {
  const guarded = guardedPathsOf(view, spec);
  const last = guarded.length === 0 ? undefined : (fromHistory(view, history) ?? fromRecords(view, spec));
  const paths = last?.paths.filter((path) => guarded.includes(path)) ?? [];
  if (last === undefined || paths.length === 0) return {};
  const node = view.get('node', last.nodeId);
  return { hostData: { ...last, paths, isMoved: node !== undefined && !meetsConstraintsOf(spec.task, node) } };
}

/** Keeps the record with the node of the last task. It outlasts a job's run, a scale to 0 and a removal. */
export function computeHostDataRecords(view: StoreView, serviceId: string): readonly Change[] {
  const spec = view.get('service', serviceId)?.spec;
  const tasks = view
    .tasksOfService(serviceId)
    .filter(mayHaveRun)
    .sort((a, b) => b.meta.createdAtMs - a.meta.createdAtMs);
  const task = tasks.find((one) => isUp(view, one)) ?? tasks[0];
  if (spec === undefined || task === undefined) return [];
  const { serviceName, nodeId } = task;
  const missedWrite = view
    .list('node')
    .map((node) => hostDataOn(node, serviceName)?.missedWrite)
    .concat(tasks.map((one, index) => missedWriteOf(one, tasks[index + 1])))
    .find((one) => one?.forceUpdate === spec.task.forceUpdate);
  const record = {
    stack: stackOfSpec(spec) ?? '',
    serviceName,
    ...pathUseOf(task),
    ...(missedWrite && { missedWrite }),
  };
  const isKept = record.paths.length > 0 && guardedPathsOf(view, { ...spec, task: task.spec }).length > 0;
  return view.list('node').flatMap((node) => {
    const own = isKept && node.id === nodeId ? record : undefined;
    if (deepEqual(own, hostDataOn(node, serviceName))) return [];
    const others = node.hostData?.items.filter((one) => one.serviceName !== serviceName) ?? [];
    return updateOf('node', { ...node, hostData: { items: others.concat(own ?? []).slice(-RECORDS_MAX) } });
  });
}

/** A task may start on an identical copy while its predecessor still writes to the original. */
function missedWriteOf(task: Task, former: Task | undefined): MissedWrite | undefined {
  const hostData = remoteHostDataOf(task);
  if (!hostData || hostData.isMoved || hostData.nodeId !== former?.nodeId) return undefined;
  const { hostname, digests } = hostData;
  const paths = hostData.paths.filter((path) => path in digests && digests[path] !== pathUseOf(former).digests[path]);
  return paths.length === 0 ? undefined : { hostname, paths, forceUpdate: task.spec.forceUpdate };
}

function mayHaveRun({ status }: Task): boolean {
  return status.runningSinceMs !== undefined || (status.container !== undefined && RUN_STATES.includes(status.state));
}

/** Until its worker has looked, all of a task's paths count. */
function pathUseOf({ spec, status: { observations }, hostData }: Task): PathUse {
  if (observations !== undefined) return { paths: observations.dataPaths, digests: observations.digests };
  return { paths: unpinnedBindsOf(spec).map(({ source }) => source), digests: hostData?.digests ?? {} };
}

/** A bind mount has no labels, so the service's own label opts out. */
function guardedPathsOf(view: StoreView, spec: ServiceSpec): readonly string[] {
  const isGuarded =
    (spec.mode.kind === 'replicated' || spec.mode.kind === 'replicated-job') &&
    runsOneTask(spec) &&
    spec.annotations.labels[VOLUME_PIN_LABEL] !== 'false' &&
    featureLevelOf(view.cluster()) >= LEVEL_OF_PROJECT_MOUNTS;
  return isGuarded ? unpinnedBindsOf(spec.task).map(({ source }) => source) : [];
}

/** Tasks that never ran pass on what they were told, because history is pruned and a removed node has no records. */
function fromHistory(view: StoreView, history: readonly Task[]): LastUse | undefined {
  const last = history.find(mayHaveRun);
  if (last === undefined) return history.find(({ hostData }) => hostData)?.hostData;
  return { nodeId: last.nodeId, hostname: hostnameIn(view, last.nodeId), ...pathUseOf(last) };
}

/** A record does not count if the service's constraints exclude its node: the user has chosen another one. */
function fromRecords(view: StoreView, { annotations: { name }, task }: ServiceSpec): LastUse | undefined {
  for (const node of view.list('node')) {
    const record = hostDataOn(node, name);
    if (record === undefined || !meetsConstraintsOf(task, node)) continue;
    return { nodeId: node.id, hostname: hostnameIn(view, node.id), paths: record.paths, digests: record.digests };
  }
  return undefined;
}
