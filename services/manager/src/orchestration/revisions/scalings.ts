// A deploy keeps a replica count that was set by hand, and records it. A rollback must not take that for its change.
import type { Scaling, Service, ServiceSpec, StackRevision } from '@skep/contracts';
import { resolveReplicas } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { contentOf } from '../../state/revision-content.ts';

export function scalingsSince(revision: StackRevision, services: readonly Service[]): readonly Scaling[] {
  const recorded = new Map(
    contentOf(revision)?.services.map(({ spec }) => [spec.annotations.name, resolveReplicas(spec.mode)]),
  );
  return services.flatMap(({ spec: { annotations, mode, autoscale } }) => {
    const [fromReplicas, toReplicas] = [recorded.get(annotations.name), resolveReplicas(mode)];
    if (autoscale || fromReplicas === undefined || toReplicas === undefined || fromReplicas === toReplicas) return [];
    return { service: annotations.name, fromReplicas, toReplicas };
  });
}

/** Whether a manual scaling still holds. A deploy can set its own count, as after a scaling to 0 for maintenance. */
export function isInForce(view: StoreView, { service, toReplicas }: Scaling): boolean {
  const mode = view.byName('service', service)?.spec.mode;
  return mode === undefined || resolveReplicas(mode) === toReplicas;
}

/** A recorded spec with what users have since made of its replica count. `later` are newest first. */
export function withScalings(spec: ServiceSpec, later: readonly StackRevision[]): ServiceSpec {
  return later.reduceRight((scaled: ServiceSpec, { scalings }): ServiceSpec => {
    const scaling = scalings?.items.find(({ service }) => service === spec.annotations.name);
    if (scaling === undefined || scaling.fromReplicas !== resolveReplicas(scaled.mode)) return scaled;
    return { ...scaled, mode: { kind: 'replicated', replicas: scaling.toReplicas } };
  }, spec);
}
