import type { NodeDescription, Platform, VolumeOptions } from '@skep/contracts';
import type {
  NetworkChange,
  ContainerCreation,
  ContainerEngine,
  ContainerInspection,
  ContainerUsage,
  DiskUsage,
  EngineEvent,
  EngineReach,
  EngineImage,
  EngineNetwork,
  FileOwner,
  PullProgress,
} from '@skep/ports';
import type { WorkerMetrics } from './worker-metrics.ts';

/** A container engine whose calls about containers are counted and timed. Changes nothing else about them. */
export class MeteredEngine implements ContainerEngine {
  private readonly engine: ContainerEngine;
  private readonly metrics: WorkerMetrics;

  constructor(engine: ContainerEngine, metrics: WorkerMetrics) {
    this.engine = engine;
    this.metrics = metrics;
  }

  describe(signal: AbortSignal): Promise<NodeDescription> {
    return this.engine.describe(signal);
  }

  findImagePlatforms(image: string, signal: AbortSignal): Promise<readonly Platform[]> {
    return this.engine.findImagePlatforms(image, signal);
  }

  findImage(image: string, signal: AbortSignal): Promise<string | undefined> {
    return this.engine.findImage(image, signal);
  }

  listImages(signal: AbortSignal): Promise<readonly EngineImage[]> {
    return this.engine.listImages(signal);
  }

  removeImage(reference: string, signal: AbortSignal): Promise<void> {
    return this.metrics.observe('remove-image', () => this.engine.removeImage(reference, signal));
  }

  diskUsage(signal: AbortSignal): Promise<DiskUsage> {
    return this.engine.diskUsage(signal);
  }

  pullImage(image: string, registryAuth: string, signal: AbortSignal, onProgress?: PullProgress): Promise<void> {
    return this.metrics.observe('pull', () => this.engine.pullImage(image, registryAuth, signal, onProgress));
  }

  containerRoot(signal: AbortSignal): Promise<FileOwner> {
    return this.engine.containerRoot(signal);
  }

  createContainer(creation: ContainerCreation, signal: AbortSignal): Promise<string> {
    return this.metrics.observe('create', () => this.engine.createContainer(creation, signal));
  }

  startContainer(id: string, signal: AbortSignal): Promise<void> {
    return this.metrics.observe('start', () => this.engine.startContainer(id, signal));
  }

  stopContainer(id: string, gracePeriodMs: number, signal: AbortSignal): Promise<void> {
    return this.metrics.observe('stop', () => this.engine.stopContainer(id, gracePeriodMs, signal));
  }

  killContainer(id: string, signal: AbortSignal): Promise<void> {
    return this.metrics.observe('kill', () => this.engine.killContainer(id, signal));
  }

  unpauseContainer(id: string, signal: AbortSignal): Promise<void> {
    return this.engine.unpauseContainer(id, signal);
  }

  removeContainer(id: string, signal: AbortSignal): Promise<void> {
    return this.metrics.observe('remove', () => this.engine.removeContainer(id, signal));
  }

  inspectContainer(id: string, signal: AbortSignal): Promise<ContainerInspection | undefined> {
    return this.metrics.observe('inspect', () => this.engine.inspectContainer(id, signal));
  }

  inspectVolume(name: string, signal: AbortSignal): Promise<VolumeOptions | undefined> {
    return this.metrics.observe('inspect', () => this.engine.inspectVolume(name, signal));
  }

  measureContainer(id: string, signal: AbortSignal): Promise<ContainerUsage | undefined> {
    return this.metrics.observe('measure', () => this.engine.measureContainer(id, signal));
  }

  networkContainers(...call: Parameters<ContainerEngine['networkContainers']>): Promise<readonly string[]> {
    return this.engine.networkContainers(...call);
  }

  connectContainer(network: string, id: string, aliases: readonly string[], signal: AbortSignal): Promise<void> {
    return this.metrics.observe('connect', () => this.engine.connectContainer(network, id, aliases, signal));
  }

  disconnectContainer(network: string, id: string, signal: AbortSignal): Promise<void> {
    return this.metrics.observe('disconnect', () => this.engine.disconnectContainer(network, id, signal));
  }

  networkChanges(signal: AbortSignal): AsyncIterable<NetworkChange> {
    return this.engine.networkChanges(signal);
  }

  listContainers(
    label: { readonly name: string; readonly value?: string },
    signal: AbortSignal,
  ): Promise<readonly ContainerInspection[]> {
    return this.metrics.observe('list', () => this.engine.listContainers(label, signal));
  }

  events(label: string, signal: AbortSignal): AsyncIterable<EngineEvent | EngineReach> {
    return this.engine.events(label, signal);
  }

  logs(
    id: string,
    options: { readonly follow: boolean; readonly tail?: number; readonly sinceMs?: number },
    signal: AbortSignal,
  ): ReturnType<ContainerEngine['logs']> {
    return this.engine.logs(id, options, signal);
  }

  ensureNetwork(network: EngineNetwork, signal: AbortSignal): Promise<void> {
    return this.engine.ensureNetwork(network, signal);
  }

  removeNetwork(name: string, signal: AbortSignal): Promise<void> {
    return this.engine.removeNetwork(name, signal);
  }

  wasSignalled(containerId: string, signal: AbortSignal): Promise<boolean | undefined> {
    return this.engine.wasSignalled(containerId, signal);
  }

  signalHistory(...args: Parameters<ContainerEngine['signalHistory']>): ReturnType<ContainerEngine['signalHistory']> {
    return this.engine.signalHistory(...args);
  }

  mayHaveStopped(...args: Parameters<ContainerEngine['mayHaveStopped']>): Promise<boolean> {
    return this.engine.mayHaveStopped(...args);
  }

  listNetworks(label: string, signal: AbortSignal): ReturnType<ContainerEngine['listNetworks']> {
    return this.engine.listNetworks(label, signal);
  }
}
