import type { Node, Service, Task, TaskState } from '@skep/contracts';
import { listedDesiredState, PresentSpec, TASK_STATES } from '@skep/objects';
import type { Filters } from '../query.ts';
import { omitEmpty, timestamp } from './go-json.ts';
import { checkFilterValues, formatMeta, matchesAny, matchesCommon } from './meta.ts';
import { formatSwarmNetwork, type NetworkIndex } from './network.ts';
import { formatPorts } from './service-spec.ts';
import { formatGenericResources, formatTaskSpec, showsAddresses } from './task-spec.ts';

export const TASK_FILTERS = ['desired-state', 'id', 'label', 'name', 'node', 'runtime', 'service', '_up-to-date'];

export function formatTask(task: Task, networks: NetworkIndex): object {
  const { status, jobIteration } = task;
  const { container } = status;
  const attachments = (showsAddresses(task.spec, task.ports, networks) ? task.networks : []).flatMap(
    ({ networkId, address, ipv6Address }) => {
      const network = networks.get(networkId);
      if (network === undefined) return [];
      const addresses = ipv6Address === undefined ? [address] : [address, ipv6Address];
      return [
        {
          Network: formatSwarmNetwork(network),
          Addresses: addresses.map((one) => networks.withPrefix(networkId, one)),
        },
      ];
    },
  );
  return {
    ...formatMeta(task),
    Labels: {},
    Spec: formatTaskSpec(task.spec, networks),
    ServiceID: task.serviceId,
    Slot: omitEmpty(slotOf(task)),
    NodeID: omitEmpty(task.nodeId),
    Status: {
      Timestamp: timestamp(status.timestampMs),
      State: status.state,
      Message: task.holdReason ?? status.message,
      Err: omitEmpty(status.error),
      ContainerStatus: container && {
        ContainerID: container.containerId,
        PID: container.pid,
        ExitCode: container.exitCode ?? 0,
      },
      PortStatus: { Ports: formatPorts(status.hostPorts?.ports) },
    },
    DesiredState: desiredStateOf(task),
    NetworksAttachments: omitEmpty(attachments),
    GenericResources: formatGenericResources(task.assignedResources),
    JobIteration: jobIteration === undefined ? undefined : { Index: jobIteration },
    Volumes: task.volumes?.items.map(({ volumeId, target }) => ({ ID: volumeId, Target: target })),
  };
}

/** Swarm numbers a job's slots from 0, and the CLI never finishes otherwise. */
function slotOf({ slot, jobIteration }: Task): number {
  return jobIteration === undefined ? slot : Math.max(0, slot - 1);
}

function desiredStateOf(task: Task): TaskState {
  const desiredState = listedDesiredState(task);
  return task.jobIteration !== undefined && desiredState === 'running' ? 'complete' : desiredState;
}

/**
 * The filters of GET /tasks, except `service` and `node`. `services` are needed for `label` and `_up-to-date`, and
 * `nodes` for the latter. Throws DockerError for a bad value.
 */
export function taskFilter(
  tasks: readonly Task[],
  filters: Filters,
  related: { readonly services: readonly Service[]; readonly nodes: readonly Node[] },
): (task: Task) => boolean {
  checkFilterValues(filters, 'desired-state', TASK_STATES);
  const services = new Map(related.services.map((service) => [service.id, service]));
  const isUpToDate = filters.has('_up-to-date') ? upToDateTest(tasks, services, related.nodes) : () => true;
  return (task) => {
    const name = `${task.serviceName}.${slotOf(task) || task.nodeId}.${task.id}`;
    // Swarm matches the service's labels. "docker stack rm" still looks for tasks when their service is gone.
    const labels = services.get(task.serviceId)?.spec.annotations.labels ?? task.serviceLabels?.items;
    return (
      matchesAny(filters, 'desired-state', (state) => state === desiredStateOf(task)) &&
      matchesAny(filters, 'runtime', (runtime) => runtime === 'container') &&
      matchesCommon(filters, task.id, { name, labels: labels ?? task.spec.container.labels }) &&
      isUpToDate(task)
    );
  };
}

function upToDateTest(
  tasks: readonly Task[],
  services: ReadonlyMap<string, Service>,
  nodes: readonly Node[],
): (task: Task) => boolean {
  const nodesById = new Map(nodes.map((node) => [node.id, node]));
  const specs = new Map<string, PresentSpec>();
  for (const [serviceId, own] of Map.groupBy(tasks, (task) => task.serviceId)) {
    const service = services.get(serviceId);
    if (service === undefined) continue;
    specs.set(serviceId, new PresentSpec(service, { tasks: () => own, nodeOf: ({ nodeId }) => nodesById.get(nodeId) }));
  }
  return (task) => specs.get(task.serviceId)?.isServedBy(task) ?? false;
}
