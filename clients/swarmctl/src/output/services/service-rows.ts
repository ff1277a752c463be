import { formatPort } from '@skep/compose/values';
import type { Service, ServiceStatus } from '@skep/contracts';
import type { ListedService } from '../../client/listing.ts';
import { autoscaleMark } from './autoscale-description.ts';
import { shortId } from '../formatting/format.ts';

export const SERVICE_HEADER = ['ID', 'NAME', 'MODE', 'REPLICAS', 'IMAGE', 'PORTS'] as const;

/** Rows of `service ls`. */
export function serviceRows(
  listed: readonly ListedService[],
  options: { readonly wholeIds: boolean },
): readonly (readonly string[])[] {
  return listed.map(({ service, status }) => [
    options.wholeIds ? service.id : shortId(service.id),
    service.spec.annotations.name,
    service.spec.mode.kind,
    `${describeReplicas(status)}${autoscaleMark(service)}${nodeLimit(service)}`,
    withoutDigest(service.spec.task.container.image),
    publishedPorts(service),
  ]);
}

/** The state of an unfinished update or rollback, and how far it has come; empty when there is none. */
export function describeUpdate({ service, status }: ListedService): string {
  const state = service.updateStatus?.state;
  if (state === undefined || state === 'completed' || state === 'rollback-completed') return '';
  return status.updatedTasks === undefined ? state : `${state} (${status.updatedTasks}/${status.desiredTasks} updated)`;
}

/** Running out of desired tasks, as in "2/3". For a job, completed out of desired tasks of its latest run. */
function describeReplicas(status: ServiceStatus): string {
  const { runningTasks, unknownTasks = 0, desiredTasks, completedTasks, completed } = status;
  const unknown = unknownTasks > 0 ? ` (${unknownTasks} unknown)` : '';
  if (completedTasks === undefined) return `${runningTasks - unknownTasks}/${desiredTasks}${unknown}`;
  // A job that has not run yet has no desired tasks.
  const isCompleted = completed === true || (desiredTasks > 0 && completedTasks >= desiredTasks);
  return `${completedTasks}/${desiredTasks} (${isCompleted ? 'completed' : 'incomplete'})`;
}

function nodeLimit(service: Service): string {
  const limit = service.spec.task.placement?.maxReplicasPerNode ?? 0;
  return limit === 0 ? '' : ` (max ${limit} per node)`;
}

/** Ports of the routing mesh, with the allocated numbers once the allocator has assigned them. */
function publishedPorts(service: Service): string {
  const ports = service.endpoint.ports.length > 0 ? service.endpoint.ports : (service.spec.endpoint?.ports ?? []);
  return ports
    .filter((port) => port.publishMode !== 'host')
    .map(formatPort)
    .join(', ');
}

/** The image reference without its digest, if it also has a tag. */
export function withoutDigest(image: string): string {
  return image.replace(/@[^@]*$/, '');
}
