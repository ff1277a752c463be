import {
  CLUSTER_FILTERS,
  type ContainerInspection,
  type ContainerSummary,
  CreationOrder,
  type Filters,
  formatFilters,
  isSilentListed,
  NetworkNames,
  presentInspection,
  presentSummary,
  silentInspection,
  silentSummary,
  summaryFilter,
} from '@skep/docker-api';
import type { Located } from '../../../engines/pool/engine-pool.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { askEngines } from '../ask-engines.ts';
import { listNetworks } from '../lists.ts';
import type { OperationCall } from '../operation-call.ts';
import { listRecords, recordOf, type Unreachable } from './standalone-records.ts';

/** For sizes, an engine walks every container's layer. */
const SIZE_DEADLINE_MS = 120_000;

/** The container that a `before` or `since` filter names. */
export interface ListBound extends Located {
  readonly filter: 'before' | 'since';
}

export interface ListRequest {
  readonly filters: Filters;
  readonly bounds: readonly ListBound[];
  readonly all: boolean;
  readonly size: boolean;
  /** If positive, an engine may leave out all but this many of its newest containers. */
  readonly limit: number;
}

/** The containers of all nodes, tasks' containers included, newest first. */
export async function listContainers(call: OperationCall, request: ListRequest): Promise<ContainerSummary[]> {
  const { filters, all, size, limit } = request;
  const matches = summaryFilter(filters);
  const bounds = await Promise.all(
    request.bounds.map(async ({ filter, engine, id }) => {
      const found = await engine.json<ContainerInspection>({ path: `/containers/${id}/json`, signal: call.signal });
      return { filter, nodeId: engine.nodeId, Id: id, Created: Math.floor(Date.parse(found.Created) / 1000) };
    }),
  );
  const kept = [...filters].filter(([key]) => !CLUSTER_FILTERS.includes(key));
  // An engine may cut its list only if it evaluates every filter.
  const cut = kept.length === filters.size && limit > 0 ? { limit: String(limit) } : {};
  const ask = (engine: NodeEngine, signal: AbortSignal): Promise<ContainerSummary[]> => {
    // The engine that has the container of a bound knows the exact order.
    const own = bounds
      .filter(({ nodeId }) => nodeId === engine.nodeId)
      .map(({ filter, Id }) => [filter, [Id]] as const);
    const query = { all: String(all), size: String(size), filters: formatFilters(new Map([...kept, ...own])), ...cut };
    return engine.json({ path: '/containers/json', query, apiMinor: call.apiMinor, signal });
  };
  const { answers, silent } = await askEngines(call, ask, size ? SIZE_DEADLINE_MS : undefined);
  const [{ containers: records }, names] = await Promise.all([listRecords(call), networkNames(call)]);
  const order = new CreationOrder(records);
  const isWithin = (entry: ContainerSummary, nodeId: string): boolean =>
    bounds.every(
      (bound) => bound.nodeId === nodeId || order.compare(entry, bound) * (bound.filter === 'since' ? -1 : 1) > 0,
    );
  const reported = answers.flatMap(({ engine, value }) =>
    value
      .map((entry) => presentSummary(entry, names))
      .filter((entry) => matches(entry) && isWithin(entry, engine.nodeId)),
  );
  const remembered = silent.flatMap(({ node, warning }) =>
    records
      .filter((record) => record.nodeId === node.id && isSilentListed(record, filters, all))
      .map((record) => silentSummary(record, warning))
      .filter((entry) => matches(entry) && isWithin(entry, node.id)),
  );
  return [...reported, ...remembered].sort((a, b) => order.compare(a, b));
}

/** A container whose node does not answer is described from its record. */
export async function inspectContainer(
  call: OperationCall,
  found: Located | Unreachable,
  query: URLSearchParams,
): Promise<object> {
  if (!('engine' in found)) {
    const { node } = await call.cluster.api.Control.getNode(
      { reference: found.record.nodeId, stale: true },
      call.context,
    );
    call.warn([found.why]);
    return silentInspection(found.record, node, found.why);
  }
  const { engine, id } = found;
  const { apiMinor, signal } = call;
  const inspection = await engine.json<ContainerInspection>({
    path: `/containers/${id}/json`,
    query,
    apiMinor,
    signal,
  });
  const [record, names] = await Promise.all([recordOf(call, id), networkNames(call)]);
  return presentInspection(inspection, { node: engine.node, record, names });
}

async function networkNames(call: OperationCall): Promise<NetworkNames> {
  return new NetworkNames(await listNetworks(call, { stale: true }));
}
