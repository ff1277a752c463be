import { DockerError, isPlainVolume, type VolumeJson } from '@skep/docker-api';
import { isSwarmContainer, TASK_ID_LABEL } from '@skep/objects';
import { volumePath } from '../pool/engine-volumes.ts';
import type { EngineRequest, NodeEngine } from '../pool/node-engine.ts';
import { removeHelper } from './helper-containers/helper-creation.ts';
import { OPERATION_LABEL } from './helper-containers/helper-spec.ts';

const ANSWER_DEADLINE_MS = 30_000;
/** For stopping a container, and for deleting a volume's files. */
const SLOW_ANSWER_DEADLINE_MS = 600_000;

export interface NodeVolume {
  readonly labels: Readonly<Record<string, string>>;
  /** It has the local driver and no options, so its data is a directory of the engine. */
  readonly isPlain: boolean;
  readonly mountpoint: string;
}

/** A running, paused or restarting container that mounts a volume. */
export interface VolumeUser {
  readonly id: string;
  readonly name: string;
  readonly isTask: boolean;
  /** A task of a Docker Swarm on the same engine. */
  readonly isOfSwarm: boolean;
}

interface ContainerJson {
  readonly Id: string;
  readonly Names: readonly string[] | null;
  readonly Labels: Readonly<Record<string, string>> | null;
}

/** The requests that operations make about one node's volumes. Each has a deadline, and rejects with DockerError. */
export class VolumeNode {
  private readonly engine: NodeEngine;
  private readonly signal: AbortSignal;

  constructor(engine: NodeEngine, signal: AbortSignal) {
    this.engine = engine;
    this.signal = signal;
  }

  get name(): string {
    return this.engine.name;
  }

  async inspect(name: string): Promise<NodeVolume | undefined> {
    const found = await this.ask<VolumeJson & { readonly Mountpoint: string }>({ path: volumePath(name) });
    if (found === undefined) return undefined;
    return { labels: found.Labels ?? {}, isPlain: isPlainVolume(found), mountpoint: found.Mountpoint };
  }

  /** An existing volume stays as it is. */
  async create(name: string, labels: Readonly<Record<string, string>>): Promise<void> {
    if ((await this.inspect(name)) !== undefined) return;
    await this.ask({ method: 'POST', path: '/volumes/create', json: { Name: name, Driver: 'local', Labels: labels } });
  }

  async remove(name: string): Promise<void> {
    await this.ask({ method: 'DELETE', path: volumePath(name) }, SLOW_ANSWER_DEADLINE_MS);
  }

  /** The users of any of the volumes. Helpers do not count. */
  async usersOf(volumes: readonly string[]): Promise<readonly VolumeUser[]> {
    const found = await this.containers({ volume: volumes }, false);
    return found
      .filter(({ Labels }) => Labels?.[OPERATION_LABEL] === undefined)
      .map(({ Id, Names, Labels }) => ({
        id: Id,
        name: Names?.[0]?.slice(1) ?? Id,
        isTask: Labels?.[TASK_ID_LABEL] !== undefined && !isSwarmContainer(Labels),
        isOfSwarm: isSwarmContainer(Labels),
      }));
  }

  /** Whether the engine removes the container when it stops. */
  async removesItself(id: string): Promise<boolean> {
    const found = await this.ask<{ HostConfig: { AutoRemove?: boolean } }>({ path: `/containers/${id}/json` });
    return found?.HostConfig.AutoRemove === true;
  }

  async stop(id: string): Promise<void> {
    await this.ask({ method: 'POST', path: `/containers/${id}/stop` }, SLOW_ANSWER_DEADLINE_MS);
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
    return this.engine.find<T>({ ...request, signal: AbortSignal.any([this.signal, AbortSignal.timeout(deadlineMs)]) });
  }
}
