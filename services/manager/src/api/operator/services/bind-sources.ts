// An update must not stop a task for one whose bind mount cannot work, whichever client asks.
import { hasRole } from '@skep/access';
import type { ControlMethods, Mount, ServiceSpec } from '@skep/contracts';
import { isCheckablePath, isEligibleFor, mapMounts, meetsConstraintsOf, runsOneTask, stackOfSpec } from '@skep/objects';
import { RpcError, type RpcHandlers } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { inspectHostPaths } from '../../../engines/projects/host-paths.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import type { ReviewedContext } from '../base/store-access.ts';
import type { VolumeDataDependencies } from '../base/volume-data-dependencies.ts';

/** Refuses an update that gives a running service a bind source that no eligible node has. */
export function withBindChecks(
  handlers: RpcHandlers<ControlMethods>,
  { store, pool }: ControlDependencies & VolumeDataDependencies,
): RpcHandlers<ControlMethods> {
  return {
    ...handlers,
    updateService: async (request, context: ReviewedContext) => {
      const { view } = store;
      const { task } = request.spec;
      const had = view.get('service', request.serviceId)?.spec.task.container.mounts.map(({ source }) => source);
      const paths = task.container.mounts
        .filter(({ type, source, createSource }) => type === 'bind' && !createSource && had?.includes(source) === false)
        .map(({ source }) => source)
        .filter(isCheckablePath);
      const isRunning = (): boolean =>
        view.tasksOfService(request.serviceId).some(({ status }) => status.state === 'running');
      // Only for admins: other users may not add a bind mount, and must not learn which paths a node has.
      if (paths.length > 0 && context.review && hasRole(context.review.principal(), 'admin') && isRunning()) {
        if (!request.restore) refuseLostProjectMount(request.spec, view.get('service', request.serviceId)?.spec);
        const findings = await inspectHostPaths(pool, paths, context.signal);
        const nodes = view.list('node').filter((node) => isEligibleFor(task, node));
        const lacks = (nodeId: string, path: string): boolean =>
          findings.some((one) => one.nodeId === nodeId && one.path === path && one.kind === 'missing');
        const missing = paths.find((path) => nodes.length > 0 && nodes.every(({ id }) => lacks(id, path)));
        if (missing !== undefined) {
          const problem = `The bind source path does not exist on any node that can run the service: ${missing}.`;
          const remedy = 'Create it, or let "swarmctl stack deploy" send a project\'s files. No task was stopped.';
          throw new RpcError('failed-precondition', `${problem} ${remedy}`);
        }
      }
      return handlers.updateService(request, context);
    },
  };
}

/** Throws RpcError if a client that knows no project mounts would put a path of its own machine in the place of one. */
export function refuseLostProjectMount(spec: ServiceSpec, stored: ServiceSpec | undefined): void {
  for (const { type, target, project } of stored?.task.container.mounts ?? []) {
    if (type !== 'volume' || project === undefined) continue;
    const next = spec.task.container.mounts.find((one) => one.target === target);
    if (next?.type !== 'bind' || next.project !== undefined || next.source.includes('{{')) continue;
    throw new RpcError(
      'failed-precondition',
      `The service has the project's ${project.path} at ${target}, and would get the node's ${next.source} instead. ` +
        'Deploy this stack with a current "swarmctl stack deploy".',
    );
  }
}

/**
 * Gives a new service's plain bind mounts the pins that other services have for the same paths. A service with several
 * replicas inherits only from its own stack.
 */
export function withInheritedPins(view: StoreView, spec: ServiceSpec): ServiceSpec {
  const isOpen = ({ type, readOnly, project }: Mount): boolean => type === 'bind' && !readOnly && !project;
  if (spec.mode.kind !== 'replicated' || !spec.task.container.mounts.some(isOpen)) return spec;
  const pinned = view
    .list('service')
    .filter((other) => stackOfSpec(other.spec) === stackOfSpec(spec) || runsOneTask(spec))
    .flatMap((other) => other.spec.task.container.mounts)
    .filter(({ project }) => {
      const node = view.get('node', view.get('pin', project?.pin?.volume ?? '')?.nodeId ?? '');
      return node !== undefined && meetsConstraintsOf(spec.task, node);
    });
  return mapMounts(spec, (mount) => {
    const project = isOpen(mount) ? pinned.find(({ source }) => source === mount.source)?.project : undefined;
    return project ? { ...mount, project } : mount;
  });
}
