import type { Service, Task } from '@skep/contracts';
import { isOneOff, isUnrepeatable } from '@skep/objects';
import type { Connection } from './connection.ts';
import { listServices, listTasks } from './listing.ts';

interface NodeWork {
  readonly service: Service;
  /** The service's tasks on the node. */
  readonly tasks: readonly Task[];
  /** One of them runs, and would not start again after a drain or a reboot. */
  readonly isUnrepeatable: boolean;
}

/** The services that have tasks on the node. */
export async function listNodeWork({ control }: Connection, nodeId: string): Promise<readonly NodeWork[]> {
  const [listed, onNode] = await Promise.all([listServices(control), listTasks(control, { nodes: [nodeId] })]);
  const services = listed.map(({ service }) => service);
  const byService = Map.groupBy(onNode, ({ serviceId }) => serviceId);
  return services.flatMap((service) => {
    const tasks = byService.get(service.id);
    if (tasks === undefined) return [];
    const isRunning = tasks.some(({ status }) => status.state === 'running' || status.state === 'starting');
    return { service, tasks, isUnrepeatable: isRunning && !isOneOff(service) && isUnrepeatable(service, services) };
  });
}
