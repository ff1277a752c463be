import type { ServiceSpec } from '@skep/contracts';
import { stackOfSpec } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** The service's stack, if that is in maintenance. */
export function maintenanceStackOf(view: StoreView, spec: ServiceSpec): string | undefined {
  return view.get('maintenance', stackOfSpec(spec) ?? '')?.id;
}
