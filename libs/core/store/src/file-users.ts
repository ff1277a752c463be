import type { Cluster, Service, Volume } from '@skep/contracts';
import { clusterUsesOf, serviceFilesOf, usesSecret } from '@skep/objects';
import type { ObjectKind, StoreView } from './types.ts';

/**
 * A service whose tasks or routes need the secret or config, a volume whose plugin needs the secret, or the
 * cluster if its archive, backups or proxy do. Undefined for every other kind. It is also checked when a removal
 * is applied, because something may have started to use the file since the proposal.
 */
export function userOfFile(
  view: Pick<StoreView, 'list' | 'cluster'>,
  kind: ObjectKind,
  id: string,
):
  | { readonly kind: 'service'; readonly object: Service }
  | { readonly kind: 'volume'; readonly object: Volume }
  | { readonly kind: 'cluster'; readonly object: Cluster }
  | undefined {
  if (kind !== 'secret' && kind !== 'config') return undefined;
  const cluster = view.cluster();
  if (cluster !== undefined && clusterUsesOf(cluster, id).length > 0) return { kind: 'cluster', object: cluster };
  const service = view.list('service').find(({ spec }) => serviceFilesOf(spec).some((file) => file.id === id));
  if (service !== undefined) return { kind: 'service', object: service };
  const volume = view.list('volume').find(({ spec }) => usesSecret(spec, id));
  return volume && { kind: 'volume', object: volume };
}
