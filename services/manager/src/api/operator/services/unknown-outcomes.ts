// An update may be a pipeline's retry, or have been queued, so it is no sign that somebody has checked a lost node.
import type { Service, ServiceSpec, Task } from '@skep/contracts';
import {
  hostnameIn,
  isExposed,
  resolveReplicas,
  resolveReplicatedJob,
  runsOnce,
  STACK_LABEL,
  stackOfSpec,
} from '@skep/objects';
import {
  findForgottenRun,
  hasCompleted,
  hasUnknownOutcome,
  isAbandoned,
  isOneShot,
  isUnresolved,
  runningMigrationOf,
  stopsRun,
  tasksOnDownNodes,
  tasksUnderNameOf,
} from '@skep/orchestration';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';

/** Throws RpcError if the service's last run may still be at work on a lost node. */
export function refuseUnresolvedRun(view: StoreView, service: Service): void {
  if (isGuarded(service)) refuseAmong(view, tasksUnderNameOf(view, service));
}

/** As `refuseUnresolvedRun`, for a change that starts the service's work: a new version, or a scale-up from 0. */
export function refuseRerun(view: StoreView, before: Service, after: Service, now: number): void {
  const starts = after.specVersion !== before.specVersion || (isScaledToZero(before) && !isScaledToZero(after));
  if (starts) refuseUnresolvedRun(view, after);
  // "docker stack deploy" drops the key "restart", and so makes a server of any service.
  const task = findForgottenRun(view, before, after, now);
  if (task === undefined) return;
  const [{ name }, host] = [after.spec.annotations, hostnameIn(view, task.nodeId)];
  throw new RpcError(
    'failed-precondition',
    `${name} may still be running on node ${host}, which is down, and this change would start a second copy. Try ` +
      'again when the node is back. To allow a second copy, first run ' +
      `"swarmctl service update --no-run-once ${name}".`,
  );
}

/** As `refuseUnresolvedRun`, for a new service, which may be a removed one, or one of its stack's renamed. */
export function refuseRecreatedRun(view: StoreView, created: Service): void {
  const { spec } = created;
  if (isExposed(spec) || allowsCopy(spec) || spec.schedule !== undefined) return;
  const stack = stackOfSpec(spec);
  const isRelated = (task: Task): boolean => {
    if (task.serviceName === spec.annotations.name) return true;
    if (stack === undefined || !runsOnce(created, view.list('service'))) return false;
    const other = view.get('service', task.serviceId);
    return other
      ? stackOfSpec(other.spec) === stack && isGuarded(other)
      : task.spec.container.labels[STACK_LABEL] === stack;
  };
  refuseAmong(view, tasksOnDownNodes(view).filter(isRelated));
}

/** Throws RpcError if a release would cut off work that runs once. It waits instead for work that a service awaits. */
export function refuseStoppedRun(view: StoreView, after: Service): void {
  // A server that the file turns into such work has no end to wait for.
  if (!runsOnce(view.get('service', after.id) ?? after, view.list('service'))) return;
  if (!stopsRun(view, after) || runningMigrationOf(view, after) !== undefined) return;
  const { name } = after.spec.annotations;
  throw new RpcError(
    'failed-precondition',
    `${name} runs once, and is still running. Wait for its end, or stop it with "swarmctl service rm ${name}". ` +
      'If it is not meant to end, set "x-run-once: false".',
  );
}

/** Warns if a change runs the service again although its last run's outcome is unknown, and may be unchecked. */
export function rerunWarnings(view: StoreView, before: Service | undefined, after: Service): readonly string[] {
  if (before === undefined || before.specVersion === after.specVersion || !isGuarded(after)) return [];
  const tasks = view.tasksOfService(before.id);
  // A rollback adds a version without a task.
  const version = tasks.reduce((last, { specVersion }) => Math.max(last, specVersion), 0);
  const isUnknown = tasks.some((one) => one.specVersion === version && hasUnknownOutcome(one) && !one.completedLate);
  const logs = `"swarmctl service logs ${after.spec.annotations.name}"`;
  return isUnknown ? [`It runs again. The outcome of its last run is unknown, so check ${logs}.`] : [];
}

function isScaledToZero({ spec: { mode } }: Service): boolean {
  return (resolveReplicatedJob(mode)?.totalCompletions ?? resolveReplicas(mode)) === 0;
}

function isGuarded(service: Service): boolean {
  return isOneShot(service) && !allowsCopy(service.spec);
}

function allowsCopy({ onNodeDown, runOnce }: ServiceSpec): boolean {
  return onNodeDown !== undefined || runOnce === false;
}

function refuseAmong(view: StoreView, tasks: readonly Task[]): void {
  const task = tasks.find((one) => isUnresolved(view, one) || isAbandoned(view, one));
  if (task === undefined) return;
  const host = hostnameIn(view, task.nodeId);
  const service = view.get('service', task.serviceId);
  // After a rollback, that command would run the earlier version.
  const canRerun = service && !isScaledToZero(service) && !hasCompleted(view, service);
  const rerun = canRerun ? ` or "swarmctl job run ${task.serviceName}"` : '';
  throw new RpcError(
    'failed-precondition',
    `The outcome of ${task.serviceName} is unknown, and it may still be running on node ${host}. Try again when ` +
      `the node is back. Or switch its machine off, and first run "swarmctl node rm ${host}"${rerun}.`,
  );
}
