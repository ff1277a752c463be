import type { Service } from '@skep/contracts';
import { isMigration, isServer, isSingleRun, resolveReplicas, resolveRestartPolicy } from '@skep/objects';
import { featureLevelOf, LEVEL_OF_SINGLE_RUNS, type StoreView } from '@skep/store';
import type { ServiceWarning } from '../services/volume-changes.ts';

const AS_STEP =
  'By its name or command it runs once, so it is not replaced when its node goes down. ' +
  'If it is a server or a worker, set "restart: always".';
const AS_SERVER =
  'It is taken for a server or a worker, so a second copy may start while its node is unreachable. ' +
  'If it must run once, set "restart: no", or await it with "service_completed_successfully".';
const BY_HEALTH_CHECK =
  'By its health check it is a server, so a second copy may start while its node is unreachable. ' +
  'If it must run once, disable its health check.';

/** Where a service's spec fits a migration and a server alike, the first deploy says what it takes the service for. */
export function failoverWarnings(before: StoreView, after: StoreView): readonly ServiceWarning[] {
  if (featureLevelOf(after.cluster()) < LEVEL_OF_SINGLE_RUNS) return [];
  const services = after.list('service');
  return services.flatMap((service) => {
    const { annotations, mode, task, onNodeDown } = service.spec;
    if (before.get('service', service.id) || resolveRestartPolicy(task).condition === 'any') return [];
    if (resolveReplicas(mode) !== 1 || onNodeDown || task.fenceAfterMs !== undefined) return [];
    const text = isMigration(service, services) ? undefined : describeGuess(service, services);
    return text === undefined ? [] : { name: annotations.name, text };
  });
}

function describeGuess(service: Service, services: readonly Service[]): string | undefined {
  const { spec } = service;
  const isRetried = resolveRestartPolicy(spec.task).condition === 'on-failure';
  if (!isServer(service, services)) {
    if (!isRetried) return undefined;
    return isSingleRun(service, services) ? AS_STEP : AS_SERVER;
  }
  const { health: _, ...container } = spec.task.container;
  const unchecked = { ...service, spec: { ...spec, task: { ...spec.task, container } } };
  return isSingleRun(unchecked, services) ? BY_HEALTH_CHECK : undefined;
}
