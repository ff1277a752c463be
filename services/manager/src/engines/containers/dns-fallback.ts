import type { Cluster } from '@skep/contracts';
import { featureLevelOf, LEVEL_OF_DNS_FALLBACK } from '@skep/store';

/** Whether every node can tell a new container's fallback DNS server from the user's servers. */
export function allowsDnsFallback(cluster: Cluster): boolean {
  return featureLevelOf(cluster) >= LEVEL_OF_DNS_FALLBACK;
}
