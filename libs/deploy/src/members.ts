import type { Annotations, Service } from '@skep/contracts';
import { STACK_LABEL } from '@skep/objects';
import type { Control } from './control/control.ts';
import { listServices } from './control/listing.ts';

/** A stored or desired object. */
export interface Named {
  readonly spec: { readonly annotations: Annotations };
}

export function nameOf({ spec }: Named): string {
  return spec.annotations.name;
}

/** Names are case-insensitive. */
export function keyOf(object: Named): string {
  return nameOf(object).toLowerCase();
}

/** The stack that an object belongs to; undefined when it is in none. */
export function stackOf({ spec }: Named): string | undefined {
  return spec.annotations.labels[STACK_LABEL];
}

/** All services of the cluster, by `keyOf`. */
export async function servicesByKey(control: Control): Promise<ReadonlyMap<string, Service>> {
  const listed = await listServices(control, { withoutStatuses: true });
  return new Map(listed.map(({ service }) => [keyOf(service), service]));
}
