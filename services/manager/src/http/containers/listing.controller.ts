import { Controller, Get, Param } from '@nestjs/common';
import {
  CONTAINER_FILTERS,
  type ContainerInspection,
  type ContainerSummary,
  CreationOrder,
  DockerError,
  type Filters,
  formatFilters,
  isSilentListed,
  POOL_FILTERS,
  presentInspection,
  presentSummary,
  silentInspection,
  silentSummary,
  summaryFilter,
} from '@skep/docker-api';
import type { NodeEngine } from '../../pool/node-engine.ts';
import { seesContainer, visibleAnswer } from '../access/visibility.ts';
import { Backend } from '../backend.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { ClusterNetworks } from './cluster-networks.ts';
import { ContainerLocator } from './container-locator.ts';
import { StandaloneRecords } from './standalone-records.ts';

/** For sizes, an engine walks every container's layer. */
const SIZE_DEADLINE_MS = 120_000;

/** The container that a `before` or `since` filter names. */
interface Bound extends Pick<ContainerSummary, 'Id' | 'Created'> {
  readonly filter: 'before' | 'since';
  readonly nodeId: string;
}

/** Lists and inspects the containers of all nodes, tasks' containers included. */
@Controller('containers')
export class ListingController {
  constructor(
    private readonly backend: Backend,
    private readonly locator: ContainerLocator,
    private readonly records: StandaloneRecords,
    private readonly networks: ClusterNetworks,
  ) {}

  @Get('json')
  async list(@Call() call: DockerCall): Promise<void> {
    const filters = call.filters(CONTAINER_FILTERS);
    const { principal } = call;
    const isSelected = summaryFilter(filters);
    const matches = (entry: ContainerSummary): boolean =>
      isSelected(entry) && seesContainer(this.backend.view, principal, entry);
    const limit = parseLimit(call.query.get('limit') ?? '');
    const all = call.flag('all') || limit > 0;
    const bounds = await this.boundsOf(filters, call);
    const ask = (engine: NodeEngine, signal: AbortSignal): Promise<ContainerSummary[]> => {
      const own = engineFilters(
        filters,
        bounds.filter(({ nodeId }) => nodeId === engine.nodeId),
      );
      // An engine may cut its list only if it evaluates every filter.
      const isComplete = !POOL_FILTERS.some((key) => filters.has(key)) && principal.stacks.length === 0;
      const cut = isComplete && limit > 0 ? { limit: String(limit) } : {};
      const query = { all: String(all), size: String(call.flag('size')), filters: formatFilters(own), ...cut };
      return engine.json({ path: '/containers/json', query, apiMinor: call.apiMinor, signal });
    };
    const { answers, silent } = await this.backend.pool.askAll(
      ask,
      call.signal,
      call.flag('size') ? SIZE_DEADLINE_MS : undefined,
    );
    const [{ containers: records }, names] = await Promise.all([this.records.list(call), this.networks.names(call)]);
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
    const entries = [...reported, ...remembered].sort((a, b) => order.compare(a, b));
    call.warn(silent.map(({ warning }) => warning));
    call.reply(200, limit > 0 ? entries.slice(0, limit) : entries);
  }

  @Get(':reference/json')
  async inspect(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const found = await this.locator.find(reference, call);
    if (!('engine' in found)) {
      const request = { reference: found.record.nodeId, stale: true };
      const { node } = await this.backend.api.Control.getNode(request, call.context);
      call.warn([found.why]);
      return call.reply(200, silentInspection(found.record, node, found.why));
    }
    const { engine, id } = found;
    const { query, apiMinor, signal } = call;
    const inspection = await engine.json<ContainerInspection>({
      path: `/containers/${id}/json`,
      query,
      apiMinor,
      signal,
    });
    const [record, names] = await Promise.all([this.records.of(id, call), this.networks.names(call)]);
    const presented = presentInspection(inspection, { node: engine.node, record, names });
    call.reply(200, visibleAnswer(call.principal, 'container', presented));
  }

  private boundsOf(filters: Filters, call: DockerCall): Promise<Bound[]> {
    const boundOf = async (filter: Bound['filter'], reference: string): Promise<Bound> => {
      const { engine, id } = await this.locator.container(reference, call);
      const { Created } = await engine.json<ContainerInspection>({
        path: `/containers/${id}/json`,
        signal: call.signal,
      });
      return { filter, nodeId: engine.nodeId, Id: id, Created: Math.floor(Date.parse(Created) / 1000) };
    };
    const kinds = ['before', 'since'] as const;
    return Promise.all(
      kinds.flatMap((filter) => (filters.get(filter) ?? []).slice(-1).map((one) => boundOf(filter, one))),
    );
  }
}

/** The engine that has the container of a bound knows the exact order. */
function engineFilters(filters: Filters, ownBounds: readonly Bound[]): Filters {
  const kept = [...filters].filter(([key]) => !POOL_FILTERS.includes(key));
  return new Map([...kept, ...ownBounds.map(({ filter, Id }) => [filter, [Id]] as const)]);
}

function parseLimit(text: string): number {
  if (!/^(-?\d{1,9})?$/.test(text)) throw new DockerError(400, `invalid limit "${text}": expected an integer`);
  return Number(text);
}
