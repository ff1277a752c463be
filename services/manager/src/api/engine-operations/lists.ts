import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ListTasksRequest, Network, Node, Service, ServiceStatus, Task } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import type { OperationCall } from './operation-call.ts';

/** A list starts again when its version is no longer retained. */
const ATTEMPTS_MAX = 3;
/** With the most values that filters may have, a slice takes about 40 ms. */
const SLICE_ITEMS = 1_000;

/** `stale` skips the read barrier. After an earlier read of the same call, the result is at least as new as that. */
export interface Freshness {
  readonly stale?: boolean;
}

interface PageRequest {
  readonly pageSize: number;
  readonly pageToken: string;
  readonly stale: boolean;
}

/** All pages of a list. The event loop runs between them, so that a long list does not delay Raft. */
export async function allPages<R extends { readonly nextPageToken: string }>(
  read: (page: PageRequest) => Promise<R>,
  { stale = false }: Freshness = {},
): Promise<readonly R[]> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      let page = await read({ pageSize: 0, pageToken: '', stale });
      const pages = [page];
      while (page.nextPageToken !== '') {
        await nextTurn();
        page = await read({ pageSize: 0, pageToken: page.nextPageToken, stale: true });
        pages.push(page);
      }
      return pages;
    } catch (error) {
      if (!(error instanceof RpcError) || error.code !== 'out-of-range' || attempt === ATTEMPTS_MAX) throw error;
    }
  }
}

export async function listNetworks(
  { cluster: { api }, context }: Pick<OperationCall, 'cluster' | 'context'>,
  how?: Freshness,
): Promise<Network[]> {
  const pages = await allPages((page) => api.Control.listNetworks(page, context), how);
  return joined(pages.map(({ networks }) => networks));
}

export async function listNodes({ cluster: { api }, context }: OperationCall, how?: Freshness): Promise<Node[]> {
  const pages = await allPages((page) => api.Control.listNodes(page, context), how);
  return joined(pages.map(({ nodes }) => nodes));
}

/** The statuses, if asked for, are in the order of the services. */
export async function listServices(
  { cluster: { api }, context }: OperationCall,
  how: Freshness & { readonly withStatuses?: boolean } = {},
): Promise<{ readonly services: Service[]; readonly statuses: ServiceStatus[] }> {
  const all = { references: [], labels: {}, withoutStatuses: how.withStatuses !== true };
  const pages = await allPages((page) => api.Control.listServices({ ...all, ...page }, context), how);
  return {
    services: joined(pages.map(({ services }) => services)),
    statuses: joined(pages.map(({ statuses }) => statuses)),
  };
}

export async function listTasks(
  { cluster: { api }, context }: OperationCall,
  selection: Partial<Pick<ListTasksRequest, 'services' | 'nodes' | 'desiredStates'>>,
  how?: Freshness,
): Promise<Task[]> {
  const request = { services: [], nodes: [], desiredStates: [], ...selection };
  const pages = await allPages((page) => api.Control.listTasks({ ...request, ...page }, context), how);
  return joined(pages.map(({ tasks }) => tasks));
}

/** As Array.prototype.filter. The event loop runs between slices. */
export async function filterInSlices<T>(items: readonly T[], matches: (item: T) => boolean): Promise<T[]> {
  const slices: T[][] = [];
  for (let at = 0; at < items.length; at += SLICE_ITEMS) {
    if (at > 0) await nextTurn();
    slices.push(items.slice(at, at + SLICE_ITEMS).filter(matches));
  }
  return joined(slices);
}

/** Much faster than Array.prototype.flat. */
function joined<T>(lists: readonly (readonly T[])[]): T[] {
  return ([] as T[]).concat(...lists);
}
