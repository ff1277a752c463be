// A deploy may be a pipeline's retry, or have been queued, so it is no sign that somebody has checked a lost node.
import type { Service, Task } from '@skep/contracts';
import { hostnameIn, isExposed, stackOfSpec } from '@skep/objects';
import { hasUnknownOutcome, isOneShot, isUnresolved } from '@skep/orchestration';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';

/** Throws RpcError if the service's last run may still be at work on a lost node. */
export function refuseUnresolvedRun(view: StoreView, service: Service): void {
  if (isGuarded(service)) refuseAmong(view, view.tasksOfService(service.id));
}

/** The same for a new service, which may be a removed one, or one of its stack's under another name. */
export function refuseRecreatedRun(view: StoreView, created: Service): void {
  if (!isGuarded(created)) return;
  const { spec } = created;
  const services = view.list('service');
  // A migration can have a health check, from a YAML anchor that it shares with the application.
  if (isExposed(spec)) return;
  const lost = view.list('node').flatMap(({ id, status }) => (status.state === 'down' ? view.tasksOnNode(id) : []));
  const namesakes = lost.filter(({ serviceName }) => serviceName === spec.annotations.name);
  refuseAmong(view, namesakes);
  const stack = stackOfSpec(spec);
  if (stack === undefined) return;
  for (const other of services) if (stackOfSpec(other.spec) === stack) refuseUnresolvedRun(view, other);
}

/** For a change that runs the service again, although nobody may have checked its last run. */
export function rerunWarnings(view: StoreView, before: Service | undefined, after: Service): readonly string[] {
  if (before === undefined || before.specVersion === after.specVersion || !isGuarded(after)) return [];
  const isUnknown = view
    .tasksOfService(before.id)
    .some((task) => task.specVersion === before.specVersion && hasUnknownOutcome(task) && !task.completedLate);
  const logs = `"swarmctl service logs ${after.spec.annotations.name}"`;
  return isUnknown ? [`It runs again. The outcome of its last run is unknown, so check ${logs}.`] : [];
}

function isGuarded(service: Service): boolean {
  return isOneShot(service) && service.spec.onNodeDown === undefined;
}

function refuseAmong(view: StoreView, tasks: readonly Task[]): void {
  const task = tasks.find((one) => isUnresolved(view, one));
  if (task === undefined) return;
  const host = hostnameIn(view, task.nodeId);
  const rerun = view.get('service', task.serviceId) ? ` or "swarmctl job run ${task.serviceName}"` : '';
  throw new RpcError(
    'failed-precondition',
    `The outcome of ${task.serviceName} is unknown, and it may still be running on node ${host}. Deploy again when ` +
      `the node is back. Or switch its machine off, and first run "swarmctl node rm ${host}"${rerun}.`,
  );
}
