import type { NodeDescription, Platform, VolumeOptions } from '@skep/contracts';
import { definitionOf } from '@skep/objects';
import {
  type NetworkChange,
  type Clock,
  type ContainerCreation,
  type ContainerEngine,
  type ContainerInspection,
  type ContainerUsage,
  type DiskUsage,
  EngineError,
  type EngineEvent,
  type EngineReach,
  type EngineImage,
  type EngineNetwork,
  type FileOwner,
  type Logger,
  type PullProgress,
  type SignalHistory,
  timeoutSignal,
} from '@skep/ports';
import { API_SINCE } from './api/api-versions.ts';
import { wholeSeconds } from './containers/container-body.ts';
import { createContainer } from './containers/container-creation.ts';
import { toInspection } from './containers/container-inspection.ts';
import { restoresExitCodes, type Uptime, uptimeShownBy } from './containers/engine-uptime.ts';
import { readStopMark } from './containers/stop-mark.ts';
import { ContainerMeter } from './usage/container-meter.ts';
import { toUsage } from './usage/container-usage.ts';
import { EngineApi, parseReply } from './api/engine-api.ts';
import { toDescription } from './api/engine-description.ts';
import { toEngineError } from './api/engine-failure.ts';
import { type EngineReply, type PooledRequest, pathSegment } from './api/engine-http.ts';
import type { ContainerJson, StatsJson, VolumeListJson } from './api/engine-json.ts';
import { EngineNetworks } from './networks/engine-networks.ts';
import { toContainerRoot } from './api/engine-traits.ts';
import { followEvents, readNetworkChanges, readSignalHistory, readVolumeChanges } from './api/event-stream.ts';
import { pullImage } from './images/image-pull.ts';
import { EngineImages } from './images/image-store.ts';
import { demultiplexLog, type LogPiece, splitTerminalLog } from './logs/log-frames.ts';
import { LogLimit } from './logs/log-limit.ts';
import { LogRepeats } from './logs/log-repeats.ts';
import type { PullActivity } from './images/pull-watch.ts';
import type { VolumeJson } from './containers/volume-warning.ts';

const CALL_DEADLINE_MS = 30_000;
/** Starting and removing wait for disks and for the runtime. */
const CHANGE_DEADLINE_MS = 120_000;
/** Between two attempts to hear of networks' changes. */
const CHANGES_RECONNECT_MS = 1_000;
const STOP_EVENT_WAIT_MS = 1_000;
/** What a stop may take beyond its grace period: the kill and the clean-up. */
const STOP_MARGIN_MS = 60_000;
/** Containers inspected at a time when a list is asked for. */
const INSPECTIONS_AT_A_TIME = 8;
/** Between two attempts to remove a container whose removal is already under way. */
const REMOVAL_POLL_MS = 100;

export interface DockerEngineOptions {
  /** /var/run/docker.sock or another engine's. */
  readonly socketPath: string;
  readonly clock: Clock;
  /** Gets the engine's warnings about a new container: each names something that it discarded or doubts. */
  readonly logger?: Logger;
  /** Longest time that a pull may stand still. Default 60 s. */
  readonly pullStallMs?: number;
}

/** The container engine behind a unix socket that speaks the Docker Engine API, 1.41 or later. */
export class DockerEngine implements ContainerEngine {
  private readonly api: EngineApi;
  private readonly images: EngineImages;
  private readonly networks: EngineNetworks;
  private readonly meter = new ContainerMeter({ inspect: this.inspect.bind(this), askEngine: this.stats.bind(this) });
  private readonly pullActivity: PullActivity = { moves: 0 };
  private readonly logLimit = new LogLimit();
  private readonly clock: Clock;
  private readonly logger: Logger | undefined;
  private readonly pullStallMs: number | undefined;
  private uptimes: { readonly startedAtMs: number; readonly read: Promise<readonly Uptime[]> } | undefined;

  constructor(options: DockerEngineOptions) {
    this.api = new EngineApi(options.socketPath);
    this.images = new EngineImages(this.api);
    this.networks = new EngineNetworks(this.api);
    this.clock = options.clock;
    this.logger = options.logger;
    this.pullStallMs = options.pullStallMs;
  }

  /** Closes idle connections. Requests under way fail. */
  close(): void {
    this.api.close();
  }

  async describe(signal: AbortSignal): Promise<NodeDescription> {
    const { engine } = await this.api.version(signal);
    return toDescription(await this.api.info(signal), engine, await this.listVolumes(signal));
  }

  private async listVolumes(signal: AbortSignal): Promise<VolumeListJson> {
    const reply = await this.get('/volumes', signal);
    if (reply.status !== 200) throw toEngineError(reply, 'list the volumes');
    return parseReply<VolumeListJson>(reply);
  }

  async inspectVolume(name: string, signal: AbortSignal): Promise<VolumeOptions | undefined> {
    const reply = await this.get(`/volumes/${pathSegment(name)}`, signal);
    if (reply.status === 404) return undefined;
    if (reply.status !== 200) throw toEngineError(reply, `inspect volume ${name}`);
    return definitionOf(parseReply<VolumeJson>(reply));
  }

  /** Yields whenever a named volume may have been created or removed. Ends when the signal aborts. */
  volumeChanges(signal: AbortSignal): AsyncGenerator<void> {
    return this.changes({ type: ['volume'], event: ['create', 'destroy'] }, readVolumeChanges, undefined, signal);
  }

  async findImagePlatforms(image: string, signal: AbortSignal): Promise<readonly Platform[]> {
    return await this.images.platformsOf(image, signal);
  }

  async findImage(image: string, signal: AbortSignal): Promise<string | undefined> {
    return await this.images.find(image, signal);
  }

  async pullImage(image: string, registryAuth: string, signal: AbortSignal, onProgress?: PullProgress): Promise<void> {
    const shared = { activity: this.pullActivity, stallMs: this.pullStallMs };
    await pullImage(this.api, { image, registryAuth, signal, onProgress, ...shared });
  }

  async listImages(signal: AbortSignal): Promise<readonly EngineImage[]> {
    return await this.images.list(signal);
  }

  async removeImage(reference: string, signal: AbortSignal): Promise<void> {
    await this.images.remove(reference, signal);
  }

  async diskUsage(signal: AbortSignal): Promise<DiskUsage> {
    return await this.images.diskUsage(signal);
  }

  async containerRoot(signal: AbortSignal): Promise<FileOwner> {
    return toContainerRoot(await this.api.recentInfo(signal));
  }

  async createContainer(creation: ContainerCreation, signal: AbortSignal): Promise<string> {
    const parts = {
      api: this.api,
      logLimit: this.logLimit,
      logOptionsOf: async (id: string, within: AbortSignal) =>
        (await this.inspect(id, within))?.HostConfig?.LogConfig?.Config ?? {},
      inspectImage: this.images.inspect.bind(this.images),
      warn: (warning: string): void => this.logger?.warn('engine-warning', { container: creation.name, warning }),
      inspect: this.inspectContainer.bind(this),
      remove: this.removeContainer.bind(this),
    };
    return await createContainer(parts, creation, signal);
  }

  async startContainer(id: string, signal: AbortSignal): Promise<void> {
    const reply = await this.change('POST', `/containers/${pathSegment(id)}/start`, signal);
    if (reply.status !== 204 && reply.status !== 304) throw toEngineError(reply, `start container ${id}`);
  }

  async stopContainer(id: string, gracePeriodMs: number, signal: AbortSignal): Promise<void> {
    const reply = await this.api.call({
      method: 'POST',
      path: `/containers/${pathSegment(id)}/stop`,
      query: { t: String(wholeSeconds(gracePeriodMs)) },
      lane: 'stop',
      deadlineMs: gracePeriodMs + STOP_MARGIN_MS,
      signal,
    });
    if (reply.status !== 204 && reply.status !== 304 && reply.status !== 404) {
      throw toEngineError(reply, `stop container ${id}`);
    }
  }

  async killContainer(id: string, signal: AbortSignal): Promise<void> {
    const reply = await this.change('POST', `/containers/${pathSegment(id)}/kill`, signal);
    // 409: it does not run.
    if (reply.status !== 204 && reply.status !== 404 && reply.status !== 409) {
      throw toEngineError(reply, `kill container ${id}`);
    }
  }

  async unpauseContainer(id: string, signal: AbortSignal): Promise<void> {
    const reply = await this.change('POST', `/containers/${pathSegment(id)}/unpause`, signal);
    if (reply.status !== 204) throw toEngineError(reply, `unpause container ${id}`);
  }

  async removeContainer(id: string, signal: AbortSignal): Promise<void> {
    this.meter.forget(id);
    const path = `/containers/${pathSegment(id)}`;
    const deadlineMs = this.clock.monotonicMs() + CHANGE_DEADLINE_MS;
    for (;;) {
      const reply = await this.change('DELETE', path, signal, { query: { force: 'true', v: 'true' } });
      if (reply.status === 204 || reply.status === 404) return;
      const failure = toEngineError(reply, `remove container ${id}`);
      // A forced removal conflicts only with one that is under way.
      if (reply.status !== 409) throw failure;
      if (this.clock.monotonicMs() > deadlineMs) throw new EngineError('unavailable', failure.message, 'temporary');
      await this.clock.sleep(REMOVAL_POLL_MS, signal);
    }
  }

  async inspectContainer(id: string, signal: AbortSignal): Promise<ContainerInspection | undefined> {
    const json = await this.inspect(id, signal);
    return json === undefined ? undefined : toInspection(json);
  }

  async measureContainer(id: string, signal: AbortSignal): Promise<ContainerUsage | undefined> {
    return await this.meter.measure(id, signal);
  }

  private async stats(id: string, signal: AbortSignal): Promise<ContainerUsage | undefined> {
    // One look: without "one-shot" the engine takes a second one a second later.
    const reply = await this.get(`/containers/${pathSegment(id)}/stats`, signal, {
      stream: 'false',
      'one-shot': 'true',
    });
    if (reply.status === 404 || reply.status === 409) return undefined;
    if (reply.status !== 200) throw toEngineError(reply, `measure container ${id}`);
    return toUsage(parseReply<StatsJson>(reply));
  }

  async listContainers(
    label: { readonly name: string; readonly value?: string },
    signal: AbortSignal,
  ): Promise<readonly ContainerInspection[]> {
    const wanted = label.value === undefined ? label.name : `${label.name}=${label.value}`;
    const reply = await this.get('/containers/json', signal, {
      all: 'true',
      filters: JSON.stringify({ label: [wanted] }),
    });
    if (reply.status !== 200) throw toEngineError(reply, 'list containers');
    const ids = parseReply<ContainerJson[]>(reply).flatMap((container) => container.Id ?? []);
    const inspections: ContainerInspection[] = [];
    for (let start = 0; start < ids.length; start += INSPECTIONS_AT_A_TIME) {
      const batch = ids.slice(start, start + INSPECTIONS_AT_A_TIME);
      const found = await Promise.all(batch.map((id) => this.inspectContainer(id, signal)));
      // One that is gone by now simply is not listed.
      inspections.push(...found.filter((inspection) => inspection !== undefined));
    }
    return inspections;
  }

  events(label: string, signal: AbortSignal): AsyncIterable<EngineEvent | EngineReach> {
    // Taken now, not when the first event is asked for: what happens in between must not be missed. Same machine, same
    // clock.
    const sinceNano = BigInt(Math.floor(this.clock.wallTimeMs())) * 1_000_000n;
    const filters = JSON.stringify({ type: ['container'], label: [label] });
    return followEvents({
      open: async (since) => {
        // Every restart of the engine ends this stream, also one that no request notices.
        this.logLimit.forget();
        return await this.follow('/events', { since, filters }, 'follow events', signal);
      },
      sinceNano,
      keepsContainers: () => this.api.hadLiveRestore,
      sleep: (durationMs, until) => this.clock.sleep(durationMs, until),
      signal,
    });
  }

  async *logs(
    id: string,
    options: {
      readonly follow: boolean;
      readonly tail?: number;
      readonly sinceMs?: number;
      readonly details?: boolean;
    },
    signal: AbortSignal,
  ): AsyncGenerator<LogPiece> {
    const container = await this.inspect(id, signal);
    if (container === undefined) {
      throw new EngineError('not-found', `cannot read the log of container ${id}: no such container`, 'terminal');
    }
    const query = {
      stdout: 'true',
      stderr: 'true',
      timestamps: 'true',
      details: options.details === true ? 'true' : undefined,
      follow: String(options.follow),
      tail: options.tail === undefined ? 'all' : String(options.tail),
      since: options.sinceMs === undefined ? undefined : (options.sinceMs / 1000).toFixed(3),
    };
    const action = `read the log of container ${id}`;
    const mayRepeat = options.follow && (await this.api.version(signal)).minor < API_SINCE.exactLogRotation;
    const format = { ...options, repeats: mayRepeat ? new LogRepeats(this.clock) : undefined };
    const chunks = await this.follow(`/containers/${pathSegment(id)}/logs`, query, action, signal);
    yield* container.Config?.Tty === true ? splitTerminalLog(chunks, format) : demultiplexLog(chunks, format);
  }

  async ensureNetwork(network: EngineNetwork, signal: AbortSignal): Promise<void> {
    await this.networks.ensure(network, signal);
  }

  async removeNetwork(name: string, signal: AbortSignal): Promise<void> {
    await this.networks.remove(name, signal);
  }

  async networkContainers(
    name: string,
    signal: AbortSignal,
    { withJoining } = { withJoining: false },
  ): Promise<readonly string[]> {
    return await this.networks.containers(name, signal, withJoining);
  }

  async connectContainer(
    network: string,
    container: string,
    aliases: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    await this.networks.connect(network, container, aliases, signal);
  }

  async disconnectContainer(network: string, container: string, signal: AbortSignal): Promise<void> {
    await this.networks.disconnect(network, container, signal);
  }

  networkChanges(signal: AbortSignal): AsyncGenerator<NetworkChange> {
    // A renamed container has a new DNS name.
    const event = ['connect', 'disconnect', 'destroy', 'rename'];
    return this.changes({ type: ['network', 'container'], event }, readNetworkChanges, { removed: [] }, signal);
  }

  /** Yields `unknown` first, and after each lost connection: what happened before it was not heard. */
  private async *changes<T>(
    filter: object,
    read: (chunks: AsyncIterable<Uint8Array>) => AsyncGenerator<T>,
    unknown: T,
    signal: AbortSignal,
  ): AsyncGenerator<T> {
    const filters = JSON.stringify(filter);
    while (!signal.aborted) {
      yield unknown;
      try {
        yield* read(await this.follow('/events', { filters }, 'follow events', signal));
      } catch {
        // Whatever broke the connection, the answer is the same: reconnect.
      }
      await this.clock.sleep(CHANGES_RECONNECT_MS, signal);
    }
  }

  async mayHaveStopped(container: ContainerInspection, signal: AbortSignal, wasKept = false): Promise<boolean> {
    const mayHaveGoneDown = wasKept
      ? !restoresExitCodes(await this.api.info(signal))
      : await this.mayHaveShutDownAt(container.finishedAtMs, signal);
    return mayHaveGoneDown || ((await this.wasSignalled(container.id, signal)) ?? true);
  }

  async wasSignalled(containerId: string, signal: AbortSignal): Promise<boolean | undefined> {
    return await readStopMark(await this.api.recentInfo(signal), containerId);
  }

  async signalHistory(id: string, signal: AbortSignal): Promise<SignalHistory> {
    const filters = JSON.stringify({ container: [id], event: ['kill', 'stop'] });
    const until = ((this.clock.wallTimeMs() + STOP_EVENT_WAIT_MS) / 1_000).toFixed(3);
    const limited = AbortSignal.any([signal, timeoutSignal(CALL_DEADLINE_MS)]);
    return await readSignalHistory(
      await this.follow('/events', { since: '1', until, filters }, 'read events', limited),
    );
  }

  async listNetworks(
    label: string,
    signal: AbortSignal,
  ): Promise<readonly { readonly name: string; readonly labels: Readonly<Record<string, string>> }[]> {
    return await this.networks.list(label, signal);
  }

  private async mayHaveShutDownAt(atMs: number, signal: AbortSignal): Promise<boolean> {
    // No API tells when the engine started, but a start without running containers re-creates the default network.
    const startedAtMs = await this.networks.createdAtMs('bridge', signal);
    if (atMs >= startedAtMs) return false;
    const uptimes = await this.uptimesBefore(startedAtMs, signal);
    return !uptimes.some(({ fromMs, toMs }) => fromMs <= atMs && atMs <= toMs);
  }

  /** Read once for each start of the engine, because every task of a rebooted node asks. */
  private uptimesBefore(startedAtMs: number, signal: AbortSignal): Promise<readonly Uptime[]> {
    if (this.uptimes?.startedAtMs === startedAtMs) return this.uptimes.read;
    const read = this.readUptimes(signal);
    this.uptimes = { startedAtMs, read };
    read.catch(() => (this.uptimes = undefined));
    return read;
  }

  private async readUptimes(signal: AbortSignal): Promise<readonly Uptime[]> {
    const reply = await this.get('/containers/json', signal, { filters: JSON.stringify({ status: ['exited'] }) });
    if (reply.status !== 200) throw toEngineError(reply, 'list containers');
    const uptimes: Uptime[] = [];
    for (const { Id: id = '' } of parseReply<ContainerJson[]>(reply)) {
      const uptime = uptimeShownBy((await this.inspect(id, signal)) ?? {});
      if (uptime !== undefined) uptimes.push(uptime);
    }
    return uptimes;
  }

  private async inspect(id: string, signal: AbortSignal): Promise<ContainerJson | undefined> {
    const reply = await this.get(`/containers/${pathSegment(id)}/json`, signal);
    if (reply.status === 404) return undefined;
    if (reply.status !== 200) throw toEngineError(reply, `inspect container ${id}`);
    return parseReply<ContainerJson>(reply);
  }

  /** A reply that goes on. One that is refused is read to its end: else it would hold its connection for ever. */
  private async follow(
    path: string,
    query: NonNullable<PooledRequest['query']>,
    action: string,
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array>> {
    const deadlineMs = CALL_DEADLINE_MS;
    const { status, chunks } = await this.api.stream({
      method: 'GET',
      path,
      query,
      lane: 'stream',
      deadlineMs,
      signal,
    });
    if (status === 200) return chunks;
    throw toEngineError({ status, text: await readAll(chunks) }, action);
  }

  private async get(path: string, signal: AbortSignal, query: Readonly<Record<string, string>> = {}) {
    return await this.api.call({
      method: 'GET',
      path,
      query,
      lane: 'call',
      deadlineMs: CALL_DEADLINE_MS,
      signal,
    });
  }

  private async change(
    method: 'POST' | 'DELETE',
    path: string,
    signal: AbortSignal,
    more: Pick<PooledRequest, 'query'> = {},
  ): Promise<EngineReply> {
    return await this.api.call({ method, path, ...more, lane: 'call', deadlineMs: CHANGE_DEADLINE_MS, signal });
  }
}

async function readAll(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const parts: Uint8Array[] = [];
  for await (const chunk of chunks) parts.push(chunk);
  return Buffer.concat(parts).toString('utf8');
}
