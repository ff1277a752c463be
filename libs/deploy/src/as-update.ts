import type { ServiceSpec } from '@skep/contracts';
import {
  asRoutesUpdate,
  DEFAULT_ISOLATION,
  DEFAULT_MAX_ERROR_RATIO,
  resolveUpdateConfig,
  routesOf,
  withIsolation,
} from '@skep/objects';

/** A file's spec, as the update that makes the stored service match the file. */
export function asUpdateOf(spec: ServiceSpec, before: ServiceSpec | undefined): ServiceSpec {
  const endsIsolation = before?.task.container.isolation && !spec.task.container.isolation;
  return {
    // The managers keep backup policies, routes, isolation settings and the error ratio unless an update has them.
    ...(before?.backups && { backups: { items: [] } }),
    ...withKeptReplicas(endsIsolation ? withIsolation(spec, DEFAULT_ISOLATION) : spec, before),
    ...(before?.routes && { routes: asRoutesUpdate(routesOf(spec), before.routes) }),
    ...(before?.update?.maxErrorRatio !== undefined && {
      update: { maxErrorRatio: DEFAULT_MAX_ERROR_RATIO, ...resolveUpdateConfig(spec.update) },
    }),
  };
}

/** A file without a replica count leaves the service's as it is. */
function withKeptReplicas(spec: ServiceSpec, before: ServiceSpec | undefined): ServiceSpec {
  // The managers keep an autoscaled service's count, within its new bounds.
  if (spec.autoscale !== undefined || spec.mode.kind !== 'replicated' || spec.mode.replicas !== undefined) return spec;
  return before?.mode.kind === 'replicated' ? { ...spec, mode: before.mode } : spec;
}
