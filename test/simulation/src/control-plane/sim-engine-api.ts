import type { SeededRandom } from '@skep/base';
import { DockerError } from '@skep/docker-api';
import type { EngineRequest } from '@skep/manager/leadership';
import { OPERATION_LABEL } from '@skep/objects';
import { type ContainerEngine, type ContainerInspection, EngineError } from '@skep/ports';
import type { SimEngine, SimProcess, SimScheduler } from '@skep/testing/simulation';
import { type HelperBody, SimHelpers } from './sim-helpers.ts';
import { SimVolumes } from './sim-volumes.ts';

const PLAIN_VOLUME = { noCopy: false, driver: 'local', driverOptions: {}, subpath: '' };

interface Listed {
  readonly Id: string;
  readonly Names: readonly string[];
  readonly Labels: Readonly<Record<string, string>>;
  readonly State: string;
  readonly ImageID: string;
  readonly Mounts: readonly { readonly Name: string; readonly Destination: string }[];
}

/** The part of the Docker Engine API that a leader uses, on the engine that the machine's worker uses too. */
export class SimEngineApi {
  readonly disk: SimVolumes;
  readonly helpers: SimHelpers;
  /** The IDs of the containers that are paused. Their worker sees them as running. */
  readonly paused = new Set<string>();
  private readonly engine: SimEngine;
  private readonly never = new AbortController().signal;

  constructor(parts: { readonly scheduler: SimScheduler; readonly random: SeededRandom; readonly engine: SimEngine }) {
    this.engine = parts.engine;
    this.disk = new SimVolumes(parts.engine.truth.volumes);
    this.helpers = new SimHelpers({ ...parts, disk: this.disk });
  }

  /** Makes a worker's client see the helpers too, which are not among the engine's other containers. */
  withHelpers(client: ContainerEngine): ContainerEngine {
    const [list, remove] = [client.listContainers.bind(client), client.removeContainer.bind(client)];
    client.listContainers = async (label, signal) => {
      const others = await list(label, signal);
      if (label.name !== OPERATION_LABEL) return others;
      return this.helpers.all.map(
        ({ id, name, isRunning }) => ({ id, name, status: isRunning ? 'running' : 'created' }) as ContainerInspection,
      );
    };
    client.removeContainer = async (id, signal) => {
      await remove(id, signal);
      this.helpers.find(id)?.kill();
    };
    return client;
  }

  /** A request suffers the engine's faults like a worker's call. A change is made even if its caller has given up. */
  async serve(worker: SimProcess, request: EngineRequest): Promise<unknown> {
    const { method = 'GET', path } = request;
    const act = async (): Promise<unknown> => this.answer(request);
    const call = { what: `${method} ${path}`, deadlineMs: Infinity, outlivesCaller: method !== 'GET', act };
    return this.engine.call(worker, { ...call, signal: this.never }).catch((error: unknown) => {
      throw error instanceof EngineError && error.message.endsWith('500') ? new DockerError(500, error.message) : error;
    });
  }

  private answer(request: EngineRequest): unknown {
    const [, kind, name = '', verb = ''] = request.path.split('/').map(decodeURIComponent);
    if (kind === 'volumes') return this.aboutVolumes(name, request);
    if (kind === 'containers') return this.aboutContainers(name, verb, request);
    if (kind === 'images') return { Id: 'the empty image' };
    if (kind === '_ping' || kind === 'events') return undefined;
    if (kind === 'info') return { Name: this.engine.truth.description.hostname };
    if (kind === 'system') return { Volumes: this.listVolumes() };
    throw new DockerError(501, `a simulated engine does not serve ${request.path}`);
  }

  private aboutVolumes(name: string, { method = 'GET', json }: EngineRequest): unknown {
    const { volumes } = this.engine.truth;
    if (name === '') return { Volumes: this.listVolumes() };
    if (method === 'POST') {
      const { Name, Labels: labels } = json as { Name: string; Labels: Record<string, string> };
      return volumes.has(Name) || volumes.set(Name, { ...PLAIN_VOLUME, labels });
    }
    const found = this.listVolumes().find(({ Name }) => Name === name);
    if (found === undefined) throw new DockerError(404, `no such volume: ${name}`);
    if (method === 'GET') return found;
    if (found.UsageData.RefCount > 0) throw new DockerError(409, `the volume ${name} is in use`);
    return volumes.delete(name);
  }

  private aboutContainers(name: string, verb: string, { method, query, json }: EngineRequest): unknown {
    const { truth } = this.engine;
    const parameters = new URLSearchParams(query);
    if (name === 'create') return { Id: this.helpers.create(parameters.get('name') ?? '', json as HelperBody).id };
    if (name === 'json') return this.selectContainers(parameters);
    const helper = this.helpers.find(name);
    if (helper !== undefined) {
      if (method === 'DELETE') helper.kill();
      if (verb === 'start') helper.start();
      return verb === 'json' ? { Id: helper.id } : helper;
    }
    const found = truth.all.find(({ id }) => id === name);
    if (found === undefined) throw new DockerError(404, `no such container: ${name}`);
    const Running = found.status === 'running';
    if (method === 'DELETE') truth.destroy(name);
    if (verb === 'pause' && !Running) throw new DockerError(409, `the container ${name} is not running`);
    if (verb === 'pause') this.paused.add(name);
    if (verb === 'unpause') this.paused.delete(name);
    return { Id: name, HostConfig: {}, State: { Running, Paused: Running && this.paused.has(name) } };
  }

  private selectContainers(parameters: URLSearchParams): readonly Listed[] {
    const { volume, label = [] } = JSON.parse(parameters.get('filters') ?? '{}') as Record<string, string[]>;
    const isAll = ['true', '1'].includes(parameters.get('all') ?? '');
    return this.listContainers().filter(
      ({ State, Mounts, Labels }) =>
        (isAll || State === 'running') &&
        (volume === undefined || Mounts.some(({ Name }) => volume.includes(Name))) &&
        label.every((wanted) => Object.entries(Labels).some((entry) => entry.join('=') === wanted)),
    );
  }

  private listContainers(): readonly Listed[] {
    const { truth } = this.engine;
    const ofTasks = truth.all.map(({ id, name, labels, status, image }) => {
      const mounts = truth.creationOf(id)?.spec.mounts ?? [];
      const Mounts = mounts.map(({ source, target }) => ({ Name: source, Destination: target }));
      return { Id: id, Names: [`/${name}`], Labels: labels, State: status, ImageID: image, Mounts };
    });
    const ofHelpers = this.helpers.all.map(({ id, name, operationId, isRunning, volumes }) => ({
      ...{ Id: id, Names: [`/${name}`], Labels: { [OPERATION_LABEL]: operationId }, ImageID: '' },
      State: isRunning ? 'running' : 'created',
      Mounts: volumes.map((volume) => ({ Name: volume.name, Destination: volume.target })),
    }));
    return [...ofTasks, ...ofHelpers];
  }

  private listVolumes() {
    const mounted = this.listContainers().flatMap(({ Mounts }) => Mounts.map(({ Name }) => Name));
    return [...this.engine.truth.volumes].map(([Name, { labels: Labels }]) => ({
      ...{ Name, Labels, Driver: 'local', Options: {}, Mountpoint: `/volumes/${Name}/_data` },
      UsageData: {
        Size: this.disk.volumes.get(Name)?.length ?? 0,
        RefCount: mounted.filter((name) => name === Name).length,
      },
    }));
  }
}
