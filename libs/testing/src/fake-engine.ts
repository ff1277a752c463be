import type { NodeDescription, Platform, VolumeOptions } from '@skep/contracts';
import { isLocalVolume, isPredefinedNetwork, TASK_ID_LABEL } from '@skep/objects';
import {
  type NetworkChange,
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
} from '@skep/ports';
import { Feed } from './feed.ts';
import { type ExitDetails, type FakeContainer, isLive, runScript, toCreated } from './fake-container.ts';

const PLAIN_VOLUME: VolumeOptions = { noCopy: false, labels: {}, driver: 'local', driverOptions: {}, subpath: '' };

/** A verb that a test may make fail. */
export type FakeEngineVerb =
  | 'describe'
  | 'findImage'
  | 'listImages'
  | 'removeImage'
  | 'diskUsage'
  | 'pullImage'
  | 'createContainer'
  | 'startContainer'
  | 'stopContainer'
  | 'removeContainer'
  | 'networkContainers'
  | 'connectContainer'
  | 'disconnectContainer'
  | 'inspectContainer'
  | 'inspectVolume'
  | 'measureContainer'
  | 'listContainers';

type FakeEvent = EngineEvent | EngineReach;

/** A registry at which nobody listens, on any machine. */
const NOBODYS_REGISTRY = '127.0.0.1:1/';

/**
 * A container engine in memory that passes the engine contract, with handles for what a test wants to happen: a process
 * ends, turns unhealthy, a verb fails, the engine goes away. Commands: `sh -c` with `echo TEXT`, `echo TEXT >&2` and
 * `exit N` joined by `;` runs to its end at once; everything else runs until it is stopped.
 */
export class FakeEngine implements ContainerEngine {
  readonly imagePlatforms = new Map<string, readonly Platform[]>();
  /** Images that are here. */
  readonly images = new Set<string>(['test:1']);
  /** Images that a pull can fetch. */
  readonly registry = new Set<string>();
  /** Named volumes. A container's creation adds those that are missing. */
  readonly volumes = new Map<string, VolumeOptions>();
  /** What a container by this name is found to use. */
  readonly usages = new Map<string, ContainerUsage>();
  /** What it says of its node. */
  description: NodeDescription = {
    hostname: 'fake',
    platform: { os: 'linux', architecture: 'amd64' },
    resources: { nanoCpus: 4_000_000_000, memoryBytes: 8 * 1024 ** 3, pids: 0 },
    engine: { version: '0.0.0', apiVersion: '1.41', labels: {} },
    routes: [],
  };
  restartedAtMs = 0;
  imageSizeBytes = 1;
  diskSizeBytes = 100;
  wallTimeMs = (): number => Date.now();
  /** Every verb that changed something, in order: "create web.1.t1", "start web.1.t1". */
  readonly journal: string[] = [];
  private readonly containers = new Map<string, FakeContainer>();
  private readonly networks = new Map<string, EngineNetwork>();
  private readonly listeners = new Set<{ readonly label: string; readonly push: (event: FakeEvent) => void }>();
  private readonly failures = new Map<FakeEngineVerb, EngineError[]>();
  private away = false;
  private lastId = 0;
  private lastNano = 0n;

  /** The next call of this verb rejects with the error; may be given several times. */
  failNext(verb: FakeEngineVerb, error: EngineError): void {
    this.failures.set(verb, [...(this.failures.get(verb) ?? []), error]);
  }

  /** The engine stops answering; its containers live on. */
  becomeUnavailable({ keepsContainers = false }: Pick<EngineReach, 'keepsContainers'> = {}): void {
    this.away = true;
    for (const listener of this.listeners) listener.push({ action: 'interrupted', keepsContainers });
  }

  comeBack(): void {
    this.away = false;
    for (const listener of this.listeners) listener.push({ action: 'resynchronise' });
  }

  /** The container's process ends by itself. */
  exit(name: string, exitCode: number, more: ExitDetails = {}): void {
    const container = this.mustFind(name);
    if (more.isTold === true) this.tell('kill', container, { signal: more.signal ?? '15' });
    this.end(container, exitCode, more);
  }

  /** Somebody sends the container's process a signal, which it survives. */
  signal(name: string, signal: string): void {
    this.tell('kill', this.mustFind(name), { signal });
  }

  /** The kernel kills a child process for lack of memory. */
  killChild(name: string): void {
    this.tell('oom', this.mustFind(name));
  }

  setHealth(name: string, health: ContainerInspection['health']): void {
    const container = this.mustFind(name);
    container.inspection = { ...container.inspection, health };
    this.tell('health', container);
  }

  /** Somebody removes the container by hand. */
  destroy(name: string): void {
    const container = this.mustFind(name);
    if (isLive(container)) this.end(container, 137);
    this.forget(container);
  }

  /** Somebody gives the container another name. */
  rename(name: string, newName: string): void {
    const container = this.mustFind(name);
    container.inspection = { ...container.inspection, name: newName };
    this.tell('rename', container);
  }

  /** Every container there is, running or not. */
  get all(): readonly ContainerInspection[] {
    return [...this.containers.values()].map((container) => container.inspection);
  }

  names(): string[] {
    return this.all.map(({ name }) => name).sort();
  }

  statusOf(name: string): ContainerInspection['status'] | 'absent' {
    return this.find(name)?.inspection.status ?? 'absent';
  }

  creationOf(name: string): ContainerCreation | undefined {
    return this.find(name)?.creation;
  }

  async describe(): Promise<NodeDescription> {
    await this.enter('describe');
    if (this.volumes.size === 0) return this.description;
    return { ...this.description, volumes: { names: [...this.volumes.keys()].sort() } };
  }

  async inspectVolume(name: string): Promise<VolumeOptions | undefined> {
    await this.enter('inspectVolume');
    return this.volumes.get(name);
  }

  async findImagePlatforms(image: string): Promise<readonly Platform[]> {
    return this.imagePlatforms.get(image) ?? [];
  }

  async findImage(image: string): Promise<string | undefined> {
    await this.enter('findImage');
    return this.images.has(image) ? `id of ${image}` : undefined;
  }

  async pullImage(image: string, registryAuth: string): Promise<void> {
    await this.enter('pullImage');
    this.journal.push(`pull ${image}${registryAuth === '' ? '' : ` with ${registryAuth}`}`);
    if (image.startsWith(NOBODYS_REGISTRY)) {
      throw new EngineError('pull-failed', `cannot pull image "${image}": connection refused`, 'temporary');
    }
    if (!this.registry.has(image)) {
      throw new EngineError('image-not-found', `cannot pull image "${image}": not in the registry`, 'terminal');
    }
    this.images.add(image);
  }

  async listImages(): Promise<readonly EngineImage[]> {
    await this.enter('listImages');
    return [...this.images].map((image) => ({
      id: `id of ${image}`,
      references: [image],
      sizeBytes: this.imageSizeBytes,
    }));
  }

  async removeImage(reference: string): Promise<void> {
    await this.enter('removeImage');
    const isUsed = [...this.containers.values()].some(({ creation }) => creation.spec.image === reference);
    if (isUsed) throw new EngineError('conflict', `cannot remove image ${reference}: a container uses it`, 'terminal');
    if (this.images.delete(reference)) this.journal.push(`remove-image ${reference}`);
  }

  /** Every image takes its share of the disk, and nothing else does. */
  async diskUsage(): Promise<DiskUsage> {
    await this.enter('diskUsage');
    return { usedBytes: this.images.size * this.imageSizeBytes, totalBytes: this.diskSizeBytes };
  }

  async containerRoot(): Promise<FileOwner> {
    return { uid: 0, gid: 0 };
  }

  async createContainer(creation: ContainerCreation): Promise<string> {
    await this.enter('createContainer');
    const rival = this.find(creation.name);
    if (rival !== undefined) {
      const taskId = creation.labels[TASK_ID_LABEL];
      if (taskId !== undefined && rival.creation.labels[TASK_ID_LABEL] === taskId) return rival.inspection.id;
      throw new EngineError('conflict', `the name "${creation.name}" is taken`, 'terminal');
    }
    if (!this.images.has(creation.spec.image)) {
      throw new EngineError('image-not-found', `no such image: ${creation.spec.image}`, 'terminal');
    }
    for (const network of creation.networks) {
      if (!this.networks.has(network.name) && !isPredefinedNetwork(network.name)) {
        throw new EngineError('not-found', `network ${network.name} not found`, 'terminal');
      }
    }
    for (const { source, volume } of creation.spec.mounts.filter(isLocalVolume)) {
      if (!this.volumes.has(source)) this.volumes.set(source, { ...PLAIN_VOLUME, ...volume });
    }
    this.lastId += 1;
    const container: FakeContainer = {
      creation,
      output: [],
      inspection: toCreated(`c${this.lastId}`, creation),
    };
    this.containers.set(container.inspection.id, container);
    this.journal.push(`create ${creation.name}`);
    this.tell('create', container);
    return container.inspection.id;
  }

  async startContainer(id: string): Promise<void> {
    await this.enter('startContainer');
    const container = this.find(id);
    if (container === undefined) throw new EngineError('not-found', `no such container: ${id}`, 'terminal');
    if (isLive(container)) return;
    this.journal.push(`start ${container.inspection.name}`);
    const { health } = container.creation.spec;
    const hasCheck = health !== undefined && health.test.length > 0 && health.test[0] !== 'NONE';
    container.inspection = {
      ...container.inspection,
      status: 'running',
      pid: 1000 + this.lastId,
      startedAtMs: Date.now(),
      finishedAtMs: 0,
      health: hasCheck ? 'starting' : 'none',
    };
    this.tell('start', container);
    const exitCode = runScript(container);
    if (exitCode !== undefined) this.end(container, exitCode);
  }

  async stopContainer(id: string): Promise<void> {
    await this.enter('stopContainer');
    const container = this.find(id);
    if (container === undefined || !isLive(container)) return;
    this.journal.push(`stop ${container.inspection.name}`);
    this.end(container, 137);
  }

  async killContainer(id: string): Promise<void> {
    await this.stopContainer(id);
  }

  async unpauseContainer(id: string): Promise<void> {
    throw new EngineError('conflict', `Container ${id} is not paused`, 'terminal');
  }

  async removeContainer(id: string): Promise<void> {
    await this.enter('removeContainer');
    const container = this.find(id);
    if (container === undefined) return;
    if (isLive(container)) this.end(container, 137);
    this.journal.push(`remove ${container.inspection.name}`);
    this.forget(container);
  }

  async inspectContainer(id: string): Promise<ContainerInspection | undefined> {
    await this.enter('inspectContainer');
    return this.find(id)?.inspection;
  }

  async measureContainer(id: string): Promise<ContainerUsage | undefined> {
    await this.enter('measureContainer');
    const container = this.find(id);
    if (container === undefined || !isLive(container)) return undefined;
    return this.usages.get(container.inspection.name) ?? { cpuNanos: 1, memoryBytes: 1 };
  }

  async networkContainers(name: string): Promise<readonly string[]> {
    await this.enter('networkContainers');
    return this.all
      .filter((found) => found.status === 'running' && found.addresses[name] !== undefined)
      .map((found) => found.id);
  }

  async connectContainer(network: string, id: string, aliases: readonly string[]): Promise<void> {
    await this.enter('connectContainer');
    const container = this.find(id);
    if (container === undefined) throw new EngineError('not-found', `no such container: ${id}`, 'terminal');
    const { inspection } = container;
    container.inspection = {
      ...inspection,
      addresses: { ...inspection.addresses, [network]: inspection.addresses[network] ?? '' },
      aliases: { ...inspection.aliases, [network]: aliases },
    };
  }

  async disconnectContainer(network: string, id: string): Promise<void> {
    await this.enter('disconnectContainer');
    const container = this.find(id);
    if (container === undefined) return;
    const addresses = Object.entries(container.inspection.addresses).filter(([name]) => name !== network);
    container.inspection = { ...container.inspection, addresses: Object.fromEntries(addresses) };
  }

  /** Nothing joins or leaves a network here by itself. */
  async *networkChanges(signal: AbortSignal): AsyncGenerator<NetworkChange> {
    yield { removed: [] };
    await new Promise<void>((resolve) => {
      signal.addEventListener('abort', () => resolve(), { once: true });
    });
  }

  async listContainers(label: { readonly name: string; readonly value?: string }): Promise<ContainerInspection[]> {
    await this.enter('listContainers');
    return this.all
      .filter((found) => found.labels[label.name] !== undefined)
      .filter((found) => label.value === undefined || found.labels[label.name] === label.value);
  }

  events(label: string, signal: AbortSignal): AsyncIterable<FakeEvent> {
    const feed = new Feed<FakeEvent>();
    const unfollow = this.follow(label, (event) => feed.give(event));
    const end = (): void => {
      unfollow();
      feed.end();
    };
    if (signal.aborted) end();
    signal.addEventListener('abort', end, { once: true });
    return feed.read();
  }

  /** Tells at once of what happens to containers that carry the label. Returns the way to end that. */
  follow(label: string, push: (event: FakeEvent) => void): () => void {
    const listener = { label, push };
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  async *logs(
    id: string,
  ): AsyncGenerator<{ readonly stream: 'stdout' | 'stderr'; readonly timestampMs: number; readonly data: Uint8Array }> {
    const container = this.find(id);
    if (container === undefined) throw new EngineError('not-found', `no such container: ${id}`, 'terminal');
    for (const { stream, timestampMs, text } of container.output) {
      yield { stream, timestampMs, data: new TextEncoder().encode(text) };
    }
  }

  async ensureNetwork(network: EngineNetwork): Promise<void> {
    const found = this.networks.get(network.name);
    const same = JSON.stringify(found) === JSON.stringify(network);
    const inUse = [...this.containers.values()].some((container) => {
      return isLive(container) && container.inspection.addresses[network.name] !== undefined;
    });
    if (found !== undefined && !same && inUse) {
      throw new EngineError('conflict', `network ${network.name} is in use`, 'temporary');
    }
    this.networks.set(network.name, network);
  }

  async removeNetwork(name: string): Promise<void> {
    this.networks.delete(name);
  }

  signalHistory(): ReturnType<ContainerEngine['signalHistory']> {
    return Promise.resolve({ signals: [], wasStopped: false });
  }

  wasSignalled(): Promise<boolean | undefined> {
    return Promise.resolve(false);
  }

  mayHaveStopped({ finishedAtMs }: ContainerInspection): Promise<boolean> {
    return Promise.resolve(finishedAtMs < this.restartedAtMs);
  }

  async listNetworks(
    label: string,
  ): Promise<{ readonly name: string; readonly labels: Readonly<Record<string, string>> }[]> {
    const [name = '', value] = label.split('=', 2);
    return [...this.networks.values()]
      .filter((network) => network.labels[name] !== undefined)
      .filter((network) => value === undefined || network.labels[name] === value)
      .map((network) => ({ name: network.name, labels: network.labels }));
  }

  private async enter(verb: FakeEngineVerb): Promise<void> {
    // Yields once, as a real call would, so that callers can't come to rely on the answer being there at once.
    await Promise.resolve();
    const failure = this.failures.get(verb)?.shift();
    if (failure !== undefined) throw failure;
    if (this.away) throw new EngineError('unavailable', 'cannot reach the container engine', 'temporary');
  }

  private find(idOrName: string): FakeContainer | undefined {
    const byId = this.containers.get(idOrName);
    return byId ?? [...this.containers.values()].find((container) => container.inspection.name === idOrName);
  }

  private mustFind(name: string): FakeContainer {
    const container = this.find(name);
    if (container === undefined) throw new Error(`the fake engine has no container "${name}"`);
    return container;
  }

  private end(container: FakeContainer, exitCode: number, { oomKilled = false, isUnheard }: ExitDetails = {}): void {
    const ended = { status: 'exited', pid: 0, exitCode, oomKilled, finishedAtMs: this.wallTimeMs() } as const;
    container.inspection = { ...container.inspection, ...ended };
    if (isUnheard !== true) this.tell('die', container);
  }

  private forget(container: FakeContainer): void {
    this.containers.delete(container.inspection.id);
    this.tell('destroy', container);
  }

  private tell(action: EngineEvent['action'], container: FakeContainer, attributes: Record<string, string> = {}): void {
    this.lastNano += 1n;
    const { id } = container.inspection;
    const labels = { ...container.inspection.labels, ...attributes };
    for (const listener of this.listeners) {
      if (labels[listener.label] === undefined) continue;
      const end = action === 'die' ? { exitCode: container.inspection.exitCode } : {};
      listener.push({ action, containerId: id, labels, timeNano: this.lastNano, ...end });
    }
  }
}
