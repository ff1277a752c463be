import type { Service } from '@skep/contracts';
import { isOneOff, unrepeatableKindOf } from '@skep/objects';
import { featureLevelOf, LEVEL_OF_SINGLE_RUNS } from '@skep/store';
import type { Connection } from './connection.ts';
import { listServices, listTasks, READ } from './listing.ts';

/** The services with a task on the node that would not start again after a drain or a reboot. */
export async function listUnrepeatableWork({ control }: Connection, nodeId: string): Promise<readonly Service[]> {
  const [{ cluster }, listed, tasks] = await Promise.all([
    control.getCluster({}, READ),
    listServices(control),
    listTasks(control, { nodes: [nodeId] }),
  ]);
  if (featureLevelOf(cluster) < LEVEL_OF_SINGLE_RUNS) return [];
  const services = listed.map(({ service }) => service);
  const byService = Map.groupBy(tasks, ({ serviceId }) => serviceId);
  return services.filter((service) => {
    const own = byService.get(service.id) ?? [];
    const isRunning = own.some(({ status }) => status.state === 'running');
    return isRunning && !isOneOff(service) && unrepeatableKindOf(service, services, own) !== undefined;
  });
}
