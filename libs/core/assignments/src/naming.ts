import type { EndpointNames, Node, Service, ServiceNaming, Task } from '@skep/contracts';
import {
  containerNameOf,
  fullTaskName,
  maybeExpandTemplate,
  resolvePort,
  SHORT_CONTAINER_ID_LENGTH,
  STACK_LABEL,
  taskName,
  templateContextOf,
} from '@skep/objects';

/** The stack, ports and container name from which a service's further DNS names derive. Undefined if it has none. */
export function namingOf(service: Service): ServiceNaming | undefined {
  const stack = service.spec.annotations.labels[STACK_LABEL] ?? '';
  const ports = service.endpoint.ports
    .map(resolvePort)
    .map(({ name, protocol, targetPort }) => ({ name, protocol, targetPort }));
  const containerName = containerNameOf(service.spec);
  if (containerName !== undefined) {
    return { stack, ports, containerName, privateContainerName: service.privateContainerName === true };
  }
  return stack === '' && ports.length === 0 ? undefined : { stack, ports };
}

/** The names of one task: its slot, its host name and its container's short id. */
export function namesOfTask(task: Task, node: Node | undefined): EndpointNames {
  const shortId = shortContainerIdOf(task);
  const names = [taskName(task), hostnameOf(task, node), shortId].filter((name) => name !== '');
  const isStarted = hasStarted(task) && node?.status.state !== 'down';
  return { serviceId: task.serviceId, names, ...(isStarted ? { started: true } : {}) };
}

/** Empty until the container starts, so that nodes learn the id and the start in one update. */
export function shortContainerIdOf(task: Task): string {
  return hasStarted(task) ? (task.status.container?.containerId ?? '').slice(0, SHORT_CONTAINER_ID_LENGTH) : '';
}

/** A task stays in `starting` until its health check passes. */
export function hasStarted({ status: { state } }: Task): boolean {
  return state === 'starting' || state === 'running';
}

/** The host name that the worker gives the container; empty if the engine chooses it. */
function hostnameOf(task: Task, node: Node | undefined): string {
  const { hostname } = task.spec.container;
  if (hostname === '') return task.hostname ?? '';
  const description = node?.description ?? { hostname: '', platform: { os: '', architecture: '' } };
  return maybeExpandTemplate(hostname, templateContextOf(task, fullTaskName(task), description)) ?? '';
}
