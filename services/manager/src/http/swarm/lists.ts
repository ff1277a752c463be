import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ListTasksRequest, Network, Node, Service, ServiceStatus, Task } from '@skep/contracts';
import type { Backend } from '../backend.ts';
import type { DockerCall } from '../docker-call.ts';
import { hasCode } from './errors.ts';

/** A list starts again when its version is no longer retained. */
const ATTEMPTS_MAX = 3;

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
      if (!hasCode(error, 'out-of-range') || attempt === ATTEMPTS_MAX) throw error;
    }
  }
}

export async function listNetworks({ api }: Backend, call: DockerCall, how?: Freshness): Promise<Network[]> {
  const pages = await allPages((page) => api.Control.listNetworks(page, call.context), how);
  return joined(pages.map(({ networks }) => networks));
}

export async function listNodes({ api }: Backend, call: DockerCall, how?: Freshness): Promise<Node[]> {
  const pages = await allPages((page) => api.Control.listNodes(page, call.context), how);
  return joined(pages.map(({ nodes }) => nodes));
}

/** The statuses, if asked for, are in the order of the services. */
export async function listServices(
  { api }: Backend,
  call: DockerCall,
  how: Freshness & { readonly withStatuses?: boolean } = {},
): Promise<{ readonly services: Service[]; readonly statuses: ServiceStatus[] }> {
  const all = { references: [], labels: {}, withoutStatuses: how.withStatuses !== true };
  const pages = await allPages((page) => api.Control.listServices({ ...all, ...page }, call.context), how);
  return {
    services: joined(pages.map(({ services }) => services)),
    statuses: joined(pages.map(({ statuses }) => statuses)),
  };
}

export async function listTasks(
  { api }: Backend,
  call: DockerCall,
  selection: Partial<Pick<ListTasksRequest, 'services' | 'nodes' | 'desiredStates'>>,
  how?: Freshness,
): Promise<Task[]> {
  const request = { services: [], nodes: [], desiredStates: [], ...selection };
  const pages = await allPages((page) => api.Control.listTasks({ ...request, ...page }, call.context), how);
  return joined(pages.map(({ tasks }) => tasks));
}

/** Much faster than Array.prototype.flat. */
function joined<T>(lists: readonly (readonly T[])[]): T[] {
  return ([] as T[]).concat(...lists);
}
