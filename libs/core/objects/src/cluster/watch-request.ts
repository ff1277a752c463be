import type { WatchRequest } from '@skep/contracts';

/** A watch of everything from now on, but for what is said. */
export function watchOf(wanted: Partial<WatchRequest>): WatchRequest {
  return { kinds: [], ids: [], serviceId: '', names: [], labels: {}, nodeId: '', ...wanted };
}
