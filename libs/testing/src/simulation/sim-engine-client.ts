import type { NodeDescription, Platform, VolumeOptions } from '@skep/contracts';
import {
  type ContainerCreation,
  type ContainerEngine,
  type ContainerInspection,
  type ContainerUsage,
  type DiskUsage,
  EngineError,
  type EngineEvent,
  type EngineImage,
  type EngineNetwork,
  type FileOwner,
  type EngineReach,
  type NetworkChange,
} from '@skep/ports';
import type { FakeEngine } from '../fake-engine.ts';
import type { EngineCall, SimEngine } from './sim-engine.ts';
import type { SimProcess } from './sim-process.ts';

// As the adapter of the real engine waits.
const LOOK_DEADLINE_MS = 30_000;
const CHANGE_DEADLINE_MS = 120_000;
const STOP_MARGIN_MS = 60_000;
const PULL_DEADLINE_MS = Number.POSITIVE_INFINITY;

/** A simulated engine as one program on its machine calls it. */
export class SimEngineClient implements ContainerEngine {
  private readonly engine: SimEngine;
  private readonly process: SimProcess;

  constructor(engine: SimEngine, process: SimProcess) {
    this.engine = engine;
    this.process = process;
  }

  describe(signal: AbortSignal): Promise<NodeDescription> {
    return this.look('describe the engine', signal, (truth) => truth.describe());
  }

  /** Simulated images run on any node. */
  async findImagePlatforms(): Promise<readonly Platform[]> {
    return [];
  }

  findImage(image: string, signal: AbortSignal): Promise<string | undefined> {
    return this.look(`find image ${image}`, signal, (truth) => truth.findImage(image));
  }

  pullImage(image: string, registryAuth: string, signal: AbortSignal): Promise<void> {
    const { takesMs, isStuck } = this.engine.drawPull();
    const what = `pull image ${image}`;
    return this.engine.call(this.process, {
      what,
      signal,
      deadlineMs: PULL_DEADLINE_MS,
      workMs: takesMs,
      outlivesCaller: false,
      act: async () => {
        if (isStuck) throw new EngineError('pull-failed', `cannot ${what}: it stands still`, 'temporary');
        this.engine.publish(image);
        await this.engine.truth.pullImage(image, registryAuth);
      },
    });
  }

  listImages(signal: AbortSignal): Promise<readonly EngineImage[]> {
    return this.look('list images', signal, (truth) => truth.listImages());
  }

  removeImage(reference: string, signal: AbortSignal): Promise<void> {
    return this.change(`remove image ${reference}`, signal, (truth) => truth.removeImage(reference));
  }

  diskUsage(signal: AbortSignal): Promise<DiskUsage> {
    return this.look('measure its disk', signal, (truth) => truth.diskUsage());
  }

  containerRoot(signal: AbortSignal): Promise<FileOwner> {
    return this.look('ask for its user mapping', signal, (truth) => truth.containerRoot());
  }

  createContainer(creation: ContainerCreation, signal: AbortSignal): Promise<string> {
    const { name: container } = creation;
    const act = (truth: FakeEngine): Promise<string> => truth.createContainer(creation);
    return this.change(`create container ${container}`, signal, act, { container });
  }

  startContainer(id: string, signal: AbortSignal): Promise<void> {
    return this.change(`start container ${id}`, signal, (truth) => truth.startContainer(id), { container: id });
  }

  stopContainer(id: string, gracePeriodMs: number, signal: AbortSignal): Promise<void> {
    const isRunning = this.engine.truth.statusOf(id) === 'running';
    return this.change(`stop container ${id}`, signal, (truth) => truth.stopContainer(id), {
      container: id,
      deadlineMs: gracePeriodMs + STOP_MARGIN_MS,
      workMs: isRunning ? this.engine.drawStopMs(gracePeriodMs) : 0,
    });
  }

  killContainer(id: string, signal: AbortSignal): Promise<void> {
    return this.change(`kill container ${id}`, signal, (truth) => truth.killContainer(id), { container: id });
  }

  async unpauseContainer(id: string): Promise<void> {
    throw new EngineError('conflict', `Container ${id} is not paused`, 'terminal');
  }

  removeContainer(id: string, signal: AbortSignal): Promise<void> {
    return this.change(`remove container ${id}`, signal, (truth) => truth.removeContainer(id), { container: id });
  }

  inspectContainer(id: string, signal: AbortSignal): Promise<ContainerInspection | undefined> {
    return this.look(`inspect container ${id}`, signal, (truth) => truth.inspectContainer(id), id);
  }

  inspectVolume(name: string, signal: AbortSignal): Promise<VolumeOptions | undefined> {
    return this.look(`inspect volume ${name}`, signal, (truth) => truth.inspectVolume(name));
  }

  measureContainer(id: string, signal: AbortSignal): Promise<ContainerUsage | undefined> {
    return this.look(`measure container ${id}`, signal, async () => this.engine.measure(id), id);
  }

  listContainers(
    label: { readonly name: string; readonly value?: string },
    signal: AbortSignal,
  ): Promise<readonly ContainerInspection[]> {
    return this.look('list containers', signal, (truth) => truth.listContainers(label));
  }

  events(label: string, signal: AbortSignal): AsyncIterable<EngineEvent | EngineReach> {
    return this.engine.events(this.process, label, signal);
  }

  logs(id: string): ReturnType<ContainerEngine['logs']> {
    return this.engine.truth.logs(id);
  }

  ensureNetwork(network: EngineNetwork, signal: AbortSignal): Promise<void> {
    return this.change(`make network ${network.name}`, signal, (truth) => truth.ensureNetwork(network));
  }

  removeNetwork(name: string, signal: AbortSignal): Promise<void> {
    return this.change(`remove network ${name}`, signal, (truth) => truth.removeNetwork(name));
  }

  networkContainers(name: string, signal: AbortSignal): Promise<readonly string[]> {
    return this.look(`list the containers of network ${name}`, signal, (truth) => truth.networkContainers(name));
  }

  connectContainer(network: string, id: string, aliases: readonly string[], signal: AbortSignal): Promise<void> {
    const act = (truth: FakeEngine): Promise<void> => truth.connectContainer(network, id, aliases);
    return this.change(`connect container ${id}`, signal, act, { container: id });
  }

  disconnectContainer(network: string, id: string, signal: AbortSignal): Promise<void> {
    const act = (truth: FakeEngine): Promise<void> => truth.disconnectContainer(network, id);
    return this.change(`disconnect container ${id}`, signal, act, { container: id });
  }

  networkChanges(signal: AbortSignal): AsyncIterable<NetworkChange> {
    return this.engine.truth.networkChanges(signal);
  }

  signalHistory(): ReturnType<ContainerEngine['signalHistory']> {
    return Promise.resolve({ signals: [], wasStopped: false });
  }

  wasSignalled(): Promise<boolean | undefined> {
    return Promise.resolve(false);
  }

  /** As for an engine that has no record of it. */
  mayHaveStopped(): Promise<boolean> {
    return Promise.resolve(false);
  }

  listNetworks(label: string, signal: AbortSignal): ReturnType<ContainerEngine['listNetworks']> {
    return this.look('list networks', signal, (truth) => truth.listNetworks(label));
  }

  private look<T>(
    what: string,
    signal: AbortSignal,
    act: (truth: FakeEngine) => Promise<T>,
    container?: string,
  ): Promise<T> {
    return this.engine.call(this.process, {
      what,
      signal,
      ...(container === undefined ? {} : { container }),
      deadlineMs: LOOK_DEADLINE_MS,
      outlivesCaller: false,
      act: () => act(this.engine.truth),
    });
  }

  private change<T>(
    what: string,
    signal: AbortSignal,
    act: (truth: FakeEngine) => Promise<T>,
    more: Partial<Pick<EngineCall<T>, 'container' | 'deadlineMs' | 'workMs'>> = {},
  ): Promise<T> {
    return this.engine.call(this.process, {
      what,
      signal,
      deadlineMs: CHANGE_DEADLINE_MS,
      outlivesCaller: true,
      act: () => act(this.engine.truth),
      ...more,
    });
  }
}
