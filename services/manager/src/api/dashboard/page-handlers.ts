import { decode, encode } from '@skep/adapter-grpc';
import { mustExist } from '@skep/base';
import {
  type GetRevisionChangesResponse,
  services,
  type SubscribeLogsRequest,
  type WatchRequest,
} from '@skep/contracts';
import { EVENTS_MAX, EventSummaries, FORWARDED_METHODS, type OwnCalls } from '@skep/dashboard-model';
import { clusterUsesOf, watchOf } from '@skep/objects';
import { RpcError } from '@skep/ports';
import type { AnyHandler } from '../operator/forwarding.ts';
import { inFileKeys } from './file-keys.ts';
import { live } from './live-feed.ts';
import type { PageCall, PageHandler } from './page-call.ts';
import { terminal } from './terminal.ts';

type AnyPageHandler = (request: unknown, call: PageCall) => Promise<void>;

const OWN_HANDLERS: { readonly [M in Exclude<keyof OwnCalls, 'logOut'>]: PageHandler<M> } = {
  live,
  terminal,
  // Imported on first use, because most pages never deploy.
  planStack: async (...call) => (await import('./stack-files.ts')).plan(...call),
  deployStack: async (...call) => (await import('./stack-files.ts')).deploy(...call),

  // The page does not get the cluster itself, which has the join tokens.
  fileUses: async ({ ids }, { api, context, send }) => {
    const { cluster } = await api.Control.getCluster({ stale: true }, context);
    await send(ids.map((id) => clusterUsesOf(cluster, id).map(({ user }) => user)));
  },

  events: ({ sinceAtMs, kinds = [] }, { api, context, send }) => {
    const summaries = new EventSummaries();
    const request = checked<WatchRequest>('WatchRequest', { ...watchOf({ kinds }), sinceAtMs, tail: EVENTS_MAX });
    return api.Control.watch(request, context, {
      write: ({ events, atMs }) => send(events.map((event) => summaries.next(event, atMs))),
    });
  },

  logs: (request, { api, context, send }) =>
    api.Logs.subscribeLogs(checked<SubscribeLogsRequest>('SubscribeLogsRequest', request), context, {
      write: ({ lines, warning }) =>
        send({ warning, lines: lines.map(({ data, ...line }) => ({ ...line, text: Buffer.from(data).toString() })) }),
    }),
};

/** Throws RpcError for a method that the page may not call. */
export function handlerOf(method: string): AnyPageHandler {
  if (Object.hasOwn(OWN_HANDLERS, method)) return OWN_HANDLERS[method as keyof typeof OWN_HANDLERS] as AnyPageHandler;
  if (!Object.hasOwn(FORWARDED_METHODS, method))
    throw new RpcError('unimplemented', 'Reload the page: it is out of date.');
  const service = FORWARDED_METHODS[method as keyof typeof FORWARDED_METHODS];
  const shape = mustExist(services[service]?.[method], method);
  return async (request, { api, context, send }) => {
    const handler = mustExist((api[service] as unknown as Readonly<Record<string, AnyHandler>>)[method], method);
    if (shape.responseStream) return void (await handler(checked(shape.request, request), context, { write: send }));
    const response = await handler(checked(shape.request, request), context);
    await send(method === 'getRevisionChanges' ? inFileKeys(response as GetRevisionChangesResponse) : response);
  };
}

/** The use cases rely on what the codec guarantees, so JSON passes through it like any other request. */
function checked<T>(message: string, request: unknown): T {
  return decode(message, encode(message, request)) as T;
}
