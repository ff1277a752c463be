import type { IncomingMessage } from 'node:http';
import { LineSplitter } from '@skep/base';
import type { Network, WatchResponse } from '@skep/contracts';
import {
  CLUSTER_EVENT_TYPES,
  ClusterEvents,
  DockerError,
  engineNetworkName,
  type EventLine,
  type Filters,
  eventFormat,
  formatFilters,
  formatTimestamp,
  needsEngineEvents,
  toClusterEvent,
} from '@skep/docker-api';
import { watchOf } from '@skep/objects';
import type { CallContext, Clock } from '@skep/ports';
import { listNetworks, listNodes, listServices } from '../../engine-operations/lists.ts';
import type { ClusterParts } from '../../engine-operations/operation-call.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import type { DockerCall } from '../docker-call.ts';

/** How often nodes that have joined or come back are looked for. */
const NODE_CHECK_MS = 1_000;
/** Engines do not say when their past events end. They are collected for this long, so that they can be sorted. */
const REPLAY_MS = 250;
const REPLAY_LINES_MAX = 50_000;
const LINE_LENGTH_MAX = 4 * 1024 * 1024;
const NANOS_PER_MS = 1_000_000n;

export interface EventQuery {
  readonly filters: Filters;
  readonly since: bigint | undefined;
  readonly until: bigint | undefined;
}

/** One client's stream of the cluster's and all engines' events. */
export class EventStream {
  private readonly call: DockerCall;
  private readonly cluster: ClusterParts;
  private readonly clock: Clock;
  private readonly query: EventQuery;
  private readonly format: ReturnType<typeof eventFormat>;
  private readonly ended = new AbortController();
  private readonly context: CallContext;
  private readonly startedAt: bigint;
  private readonly networks = new Map<string, Network>();
  /** By node: the time from which its events are still to be read. */
  private readonly positions = new Map<string, bigint>();
  private readonly following = new Map<string, Promise<void>>();
  /** Holds the events until the response has begun. */
  private backlog: EventLine[] | undefined = [];

  constructor(call: DockerCall, query: EventQuery) {
    this.call = call;
    this.cluster = call.cluster;
    this.clock = call.process.clock;
    this.query = query;
    this.format = eventFormat(call.headers.accept ?? '');
    this.context = { ...call.context, signal: AbortSignal.any([call.signal, this.ended.signal]) };
    this.startedAt = this.now();
  }

  /** Every source is open before the head is sent, so a client misses nothing that it causes afterwards. */
  async run(): Promise<void> {
    const { since, until } = this.query;
    const isPast = until !== undefined && until <= this.startedAt;
    try {
      const { watching } = await this.watchCluster();
      this.call.warn(await this.openEngines(true));
      if (since !== undefined || isPast) await this.clock.sleep(REPLAY_MS, this.context.signal);
      if (isPast) await Promise.all(this.following.values());
      await this.flush();
      if (!isPast) await Promise.race([watching, this.followUntilEnd()]);
      this.call.response.end();
    } finally {
      this.ended.abort();
    }
  }

  private async followUntilEnd(): Promise<void> {
    const { signal } = this.context;
    const { until } = this.query;
    while (!signal.aborted) {
      const leftMs = until === undefined ? NODE_CHECK_MS : Number((until - this.now()) / NANOS_PER_MS) + REPLAY_MS;
      if (leftMs <= 0) return;
      await this.clock.sleep(Math.min(leftMs, NODE_CHECK_MS), signal);
      if (!signal.aborted) void this.openEngines(false).catch(() => undefined);
    }
  }

  /** Resolves once the watch has begun, and has sent any past events. `watching` settles when it ends. */
  private async watchCluster(): Promise<{ readonly watching: Promise<void> }> {
    const { Control } = this.cluster.api;
    const { since, filters } = this.query;
    const events = new ClusterEvents(filters);
    await this.readObjects(since === undefined ? events : undefined);
    const begun = Promise.withResolvers<void>();
    const write = async (response: WatchResponse): Promise<void> => {
      if (since === undefined || response.replayEnded === true) begun.resolve();
      for (const event of response.events) {
        const { kind, object } = event.object;
        if (kind === 'network') this.networks.set(engineNetworkName(object), object);
        await this.emit(events.toLine(event, response.atMs ?? this.clock.wallTimeMs()));
      }
    };
    const sinceAtMs = since === undefined ? {} : { sinceAtMs: Number(since / NANOS_PER_MS) };
    const watching = Control.watch(watchOf({ kinds: CLUSTER_EVENT_TYPES, ...sinceAtMs }), this.context, { write });
    await Promise.race([begun.promise, watching]);
    return { watching };
  }

  /** The networks for the engines' events, and the state that the first updates are compared with. */
  private async readObjects(events: ClusterEvents | undefined): Promise<void> {
    const { call } = this;
    const how = { stale: true };
    for (const network of await listNetworks(call, how)) this.networks.set(engineNetworkName(network), network);
    if (events === undefined) return;
    for (const object of await listNodes(call, how)) events.remember({ kind: 'node', object });
    for (const object of (await listServices(call, how)).services) events.remember({ kind: 'service', object });
  }

  /** Opens the streams that are not open. Returns a warning for each node that does not answer. */
  private async openEngines(isFirst: boolean): Promise<readonly string[]> {
    if (!needsEngineEvents(this.query.filters)) return [];
    const { silent } = await this.cluster.pool.askAll(async (engine, deadline) => {
      if (this.following.has(engine.nodeId)) return;
      if (this.call.scope === 'node' && engine.nodeId !== this.cluster.nodeId) return;
      const opening = this.open(engine, isFirst, deadline);
      const reading = opening.then((message) => this.read(engine, message)).catch(() => undefined);
      this.following.set(
        engine.nodeId,
        reading.finally(() => this.following.delete(engine.nodeId)),
      );
      await opening;
    }, this.context.signal);
    return silent.map(({ warning }) => warning);
  }

  private async open(engine: NodeEngine, isFirst: boolean, deadline: AbortSignal): Promise<IncomingMessage> {
    const { filters, until } = this.query;
    // Without a start time, the first request depends on nobody's clock.
    const since = this.positions.get(engine.nodeId) ?? this.query.since ?? (isFirst ? undefined : this.startedAt);
    const query = {
      filters: formatFilters(filters),
      ...(since === undefined ? {} : { since: formatTimestamp(since) }),
      ...(until === undefined ? {} : { until: formatTimestamp(until) }),
    };
    const late = new AbortController();
    const giveUp = (): void => late.abort(deadline.reason);
    deadline.addEventListener('abort', giveUp);
    try {
      const signal = AbortSignal.any([this.context.signal, late.signal]);
      return await engine.open({ path: '/events', query, apiMinor: this.call.apiMinor, signal });
    } finally {
      deadline.removeEventListener('abort', giveUp);
    }
  }

  private async read({ nodeId, name }: NodeEngine, message: IncomingMessage): Promise<void> {
    const origin = { nodeId, nodeName: name, networks: this.networks };
    const splitter = new LineSplitter();
    for await (const chunk of message as AsyncIterable<Buffer>) {
      const lines = splitter.push(chunk);
      if (splitter.rest.length > LINE_LENGTH_MAX) throw new DockerError(500, `node ${name} sent too long an event`);
      for (const line of lines) {
        const event = toClusterEvent(line, origin, (one) => this.call.visible(one));
        if (event !== undefined) this.positions.set(nodeId, event.timeNano + 1n);
        await this.emit(event);
      }
    }
  }

  private async emit(line: EventLine | undefined): Promise<void> {
    const { until } = this.query;
    if (line === undefined || (until !== undefined && line.timeNano > until)) return;
    if (this.backlog === undefined) return this.call.write(this.format.separator + line.text);
    if (this.backlog.push(line) >= REPLAY_LINES_MAX) await this.flush();
  }

  private async flush(): Promise<void> {
    const lines = this.backlog?.sort((a, b) => Number(a.timeNano - b.timeNano));
    if (lines === undefined) return;
    this.backlog = undefined;
    this.call.startStream(this.format.contentType);
    // Some clients parse each chunk as one event.
    for (const { text } of lines) this.call.response.write(this.format.separator + text);
    await this.call.write('');
  }

  private now(): bigint {
    return BigInt(Math.floor(this.clock.wallTimeMs())) * NANOS_PER_MS;
  }
}
