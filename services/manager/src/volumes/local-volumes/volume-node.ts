import { DockerError, isPlainVolume, type VolumeJson } from '@skep/docker-api';
import { readFrames } from '@skep/docker-api/stream-frames';
import {
  definitionOf,
  hostPathOf,
  hostPinLabelOf,
  isSwarmContainer,
  OPERATION_LABEL,
  TASK_ID_LABEL,
} from '@skep/objects';
import { Interruption, removeHelper } from '@skep/helper-containers';
import { timeoutSignal } from '@skep/ports';
import { volumePath } from '../../engines/pool/engine-volumes.ts';
import type { EngineRequest, NodeEngine } from '../../engines/pool/node-engine.ts';

const ANSWER_DEADLINE_MS = 30_000;
/** For stopping a container, and for deleting a volume's files. */
const SLOW_ANSWER_DEADLINE_MS = 600_000;
const LOG_LINES_MAX = 3;
const LOG_LENGTH_MAX = 600;

export interface ContainerState {
  readonly isRunning: boolean;
  readonly exitCode: number;
  readonly hasHealthCheck: boolean;
}

export interface NodeVolume {
  readonly name: string;
  /** 0 if unknown. */
  readonly createdAtMs: number;
  readonly labels: Readonly<Record<string, string>>;
  /** It has the local driver and no options, so its data is a directory of the engine. */
  readonly isPlain: boolean;
  readonly mountpoint: string;
  /** The path of the node that it stands for, if any. */
  readonly hostPath: string | undefined;
}

/** A running, paused or restarting container that mounts a volume. */
export interface VolumeUser {
  readonly id: string;
  readonly name: string;
  readonly isTask: boolean;
  /** A task of a Docker Swarm on the same engine. */
  readonly isOfSwarm: boolean;
  readonly imageId: string;
}

interface ListedVolume extends VolumeJson {
  readonly Mountpoint: string;
  readonly CreatedAt?: string;
}

interface ContainerJson {
  readonly Id: string;
  readonly Names: readonly string[] | null;
  readonly Labels: Readonly<Record<string, string>> | null;
  readonly State?: string;
  readonly ImageID?: string;
  readonly Mounts?: readonly { readonly Type: string; readonly Source: string; readonly RW: boolean }[] | null;
}

/** The requests that operations make about one node's volumes. Each has a deadline, and rejects with DockerError. */
export class VolumeNode {
  private readonly engine: NodeEngine;
  private readonly signal: AbortSignal;
  private readonly isHostPath: (volume: string) => boolean;

  constructor(engine: NodeEngine, signal: AbortSignal, isHostPath: VolumeNode['isHostPath'] = () => false) {
    this.isHostPath = isHostPath;
    this.engine = engine;
    this.signal = signal;
  }

  get name(): string {
    return this.engine.name;
  }

  /** NaN if the engine does not say. */
  async wallTimeMs(): Promise<number> {
    return Date.parse((await this.ask<{ SystemTime?: string }>({ path: '/info' }))?.SystemTime ?? '');
  }

  async inspect(name: string): Promise<NodeVolume | undefined> {
    const found = await this.ask<ListedVolume>({ path: volumePath(name) });
    return found && toNodeVolume(found);
  }

  async list(): Promise<readonly NodeVolume[]> {
    const found = await this.ask<{ Volumes: readonly ListedVolume[] | null }>({ path: '/volumes' });
    return (found?.Volumes ?? []).map(toNodeVolume);
  }

  /** An existing volume stays as it is. */
  async create(
    name: string,
    labels: NodeVolume['labels'],
    options: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    if ((await this.inspect(name)) !== undefined) return;
    const json = { Name: name, Driver: 'local', DriverOpts: options, Labels: labels };
    await this.ask({ method: 'POST', path: '/volumes/create', json });
  }

  async remove(name: string): Promise<void> {
    await this.ask({ method: 'DELETE', path: volumePath(name) }, SLOW_ANSWER_DEADLINE_MS);
  }

  /** Also removes the containers of ended tasks that refer to it. A volume that any other container has stays. */
  async removeIfUnused(name: string): Promise<void> {
    const containers = await this.containers({ volume: [name] }, true);
    const isEndedTask = ({ Labels, State }: ContainerJson): boolean =>
      Labels?.[TASK_ID_LABEL] !== undefined && !isSwarmContainer(Labels) && State !== 'running' && State !== 'paused';
    if (!containers.every(isEndedTask)) return;
    for (const { Id } of containers) await removeHelper(this.engine, Id);
    await this.remove(name);
  }

  /** The users of any of the volumes. Helpers do not count. */
  async usersOf(volumes: readonly string[]): Promise<readonly VolumeUser[]> {
    // A container has a pinned host path as a bind mount, so a label names its volume.
    const labelled = volumes.filter(this.isHostPath).map((name) => ({ label: [hostPinLabelOf(name)] }));
    const found = await Promise.all(
      [{ volume: volumes }, ...labelled].map((filters) => this.containers(filters, false)),
    );
    return toUsers([...new Map(found.flat().map((one) => [one.Id, one])).values()]);
  }

  /** The running containers with a writable bind mount of such a path. Helpers do not count. */
  async writersOf(isMeant: (path: string) => boolean): Promise<readonly VolumeUser[]> {
    const all = await this.containers({}, false);
    return toUsers(
      all.filter(({ Mounts }) => Mounts?.some((one) => one.Type === 'bind' && one.RW && isMeant(one.Source))),
    );
  }

  /** Where the node has what a container has at `target`. */
  async sourceOfMount(id: string, target: string): Promise<string> {
    const request = { path: `/containers/${id}/json` };
    const found = await this.ask<{ Mounts: readonly { Source: string; Destination: string }[] }>(request);
    const mount = found?.Mounts.find(({ Destination }) => Destination === target);
    if (mount === undefined) throw new Interruption(`a helper container on node ${this.name} was removed`);
    return mount.Source;
  }

  /** Whether the engine removes the container when it stops. */
  async removesItself(id: string): Promise<boolean> {
    const found = await this.ask<{ HostConfig: { AutoRemove?: boolean } }>({ path: `/containers/${id}/json` });
    return found?.HostConfig.AutoRemove === true;
  }

  /** `graceMs` replaces the container's own time to stop. */
  async stop(id: string, graceMs?: number): Promise<void> {
    const query = graceMs === undefined ? {} : { t: String(Math.ceil(graceMs / 1000)) };
    await this.ask({ method: 'POST', path: `/containers/${id}/stop`, query }, SLOW_ANSWER_DEADLINE_MS + (graceMs ?? 0));
  }

  /** Undefined if the container no longer exists. */
  async stateOf(id: string): Promise<ContainerState | undefined> {
    const found = await this.ask<{ State: { Running: boolean; ExitCode: number; Health?: object } }>({
      path: `/containers/${id}/json`,
    });
    if (found === undefined) return undefined;
    const { Running: isRunning, ExitCode: exitCode, Health } = found.State;
    return { isRunning, exitCode, hasHealthCheck: Health !== undefined };
  }

  /** The end of a container's log, as one line. Empty if the engine does not give it. */
  async lastLinesOf(id: string): Promise<string> {
    const signal = AbortSignal.any([this.signal, timeoutSignal(ANSWER_DEADLINE_MS)]);
    const query = { stdout: '1', stderr: '1', tail: String(LOG_LINES_MAX) };
    let text = '';
    try {
      const body = await this.engine.open({ path: `/containers/${id}/logs`, query, signal });
      for await (const { data } of readFrames(body)) text = (text + data.toString()).slice(-LOG_LENGTH_MAX);
    } catch {
      return '';
    }
    return text
      .trim()
      .replace(/\s*\n/g, '; ')
      .replace(/\p{Cc}/gu, ' ')
      .replace(/\.$/, '');
  }

  /** Returns the engine's reason if it refuses. A container that runs or no longer exists is left alone. */
  async start(id: string): Promise<string | undefined> {
    try {
      await this.ask({ method: 'POST', path: `/containers/${id}/start` });
      return undefined;
    } catch (error) {
      if (error instanceof DockerError && error.status !== 503) return error.message;
      throw error;
    }
  }

  async helpersOf(operationId: string): Promise<readonly string[]> {
    return (await this.containers({ label: [`${OPERATION_LABEL}=${operationId}`] }, true)).map(({ Id }) => Id);
  }

  removeHelper(id: string): Promise<void> {
    return removeHelper(this.engine, id);
  }

  private async containers(filters: object, all: boolean): Promise<readonly ContainerJson[]> {
    const query = { all: String(all), filters: JSON.stringify(filters) };
    return (await this.ask<ContainerJson[]>({ path: '/containers/json', query })) ?? [];
  }

  private ask<T>(request: Omit<EngineRequest, 'signal'>, deadlineMs = ANSWER_DEADLINE_MS): Promise<T | undefined> {
    return this.engine.find<T>({ ...request, signal: AbortSignal.any([this.signal, timeoutSignal(deadlineMs)]) });
  }
}

function toUsers(containers: readonly ContainerJson[]): readonly VolumeUser[] {
  return containers
    .filter(({ Labels }) => Labels?.[OPERATION_LABEL] === undefined)
    .map(({ Id, Names, Labels, ImageID = '' }) => ({
      id: Id,
      name: Names?.[0]?.slice(1) ?? Id,
      isTask: Labels?.[TASK_ID_LABEL] !== undefined && !isSwarmContainer(Labels),
      isOfSwarm: isSwarmContainer(Labels),
      imageId: ImageID,
    }));
}

function toNodeVolume(found: ListedVolume): NodeVolume {
  const { Name: name, Labels, Mountpoint: mountpoint, CreatedAt = '' } = found;
  return {
    name,
    labels: Labels ?? {},
    isPlain: isPlainVolume(found),
    mountpoint,
    hostPath: hostPathOf(definitionOf(found)),
    createdAtMs: Date.parse(CreatedAt) || 0,
  };
}
