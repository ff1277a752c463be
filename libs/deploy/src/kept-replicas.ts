import type { ServiceSpec } from '@skep/contracts';

/** A spec from a file that names no replica count keeps the count that the service has been scaled to. */
export function withKeptReplicas(spec: ServiceSpec, before: ServiceSpec | undefined): ServiceSpec {
  // The managers keep an autoscaled service's count, within its new bounds.
  if (spec.autoscale !== undefined || spec.mode.kind !== 'replicated' || spec.mode.replicas !== undefined) return spec;
  return before?.mode.kind === 'replicated' ? { ...spec, mode: before.mode } : spec;
}
