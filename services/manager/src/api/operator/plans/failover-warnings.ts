import { isMigration, isServer, isSingleRun, resolveReplicas, resolveRestartPolicy } from '@skep/objects';
import type { StoreView } from '@skep/store';
import type { ServiceWarning } from '../services/volume-changes.ts';

const AS_STEP =
  'By its name or command it runs once, so it is not replaced when its node goes down. ' +
  'If it is a server or a worker, set "restart: always".';
const AS_SERVER =
  'It is taken for a server or a worker, so a second copy may start while its node is unreachable. ' +
  'If it must run once, set "restart: no", or await it with "service_completed_successfully".';

/** Where a service's spec fits a migration and a server alike, the first deploy says what it takes the service for. */
export function failoverWarnings(before: StoreView, after: StoreView): readonly ServiceWarning[] {
  const services = after.list('service');
  return services.flatMap((service) => {
    const { annotations, mode, task, onNodeDown } = service.spec;
    if (before.get('service', service.id) || resolveRestartPolicy(task).condition !== 'on-failure') return [];
    if (resolveReplicas(mode) !== 1 || onNodeDown || task.fenceAfterMs !== undefined) return [];
    if (isMigration(service, services) || isServer(after, service)) return [];
    return { name: annotations.name, text: isSingleRun(after, service) ? AS_STEP : AS_SERVER };
  });
}
