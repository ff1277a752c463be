import {
  type ContainerInspection,
  type ContainerSummary,
  DockerError,
  reservationsOf,
  type VolumeJson,
} from '@skep/docker-api';
import { definitionOf } from '@skep/objects';
import type { EngineVolumes, ObservedContainer } from '@skep/orchestration';
import { timeoutSignal } from '@skep/ports';
import type { EnginePool } from './engine-pool.ts';
import { volumePath, isUnused, volumeUsage } from './engine-volumes.ts';
import type { EngineRequest } from './node-engine.ts';

const ANSWER_DEADLINE_MS = 5_000;
const LIST_DEADLINE_MS = 30_000;
const CHANGES = JSON.stringify({
  type: ['container', 'volume'],
  event: ['create', 'start', 'die', 'stop', 'destroy', 'rename'],
});

export interface InspectedContainer extends ObservedContainer {
  /** Names of the engine's networks on which it has an address. */
  readonly networks: readonly string[];
}

/** An answer, or that the node gave none. */
export type Observation<T> = { readonly kind: 'answer'; readonly value: T } | { readonly kind: 'silent' };

/** What the leader asks engines about standalone containers. */
export class EngineObserver {
  private readonly pool: EnginePool;

  constructor(pool: EnginePool) {
    this.pool = pool;
  }

  /** By ID or name. The value is undefined when there is no such container. */
  inspect(
    nodeId: string,
    reference: string,
    signal: AbortSignal,
  ): Promise<Observation<InspectedContainer | undefined>> {
    return observe(async () => {
      const path = `/containers/${encodeURIComponent(reference)}/json`;
      const request = { path, signal: within(signal, ANSWER_DEADLINE_MS) };
      const found = await this.pool.engine(nodeId).find<ContainerInspection>(request);
      if (found === undefined) return undefined;
      const endpoints = Object.entries(found.NetworkSettings?.Networks ?? {});
      return {
        id: found.Id,
        name: found.Name.slice(1),
        state: stateOf(found.State.Status),
        reservations: reservationsOf(found.HostConfig),
        networks: endpoints.flatMap(([name, { IPAddress }]) => (IPAddress ? [name] : [])),
      };
    });
  }

  containers(nodeId: string, signal: AbortSignal): Promise<Observation<readonly ObservedContainer[]>> {
    return observe(async () => {
      const found = await this.ask<ContainerSummary[]>(nodeId, {
        path: '/containers/json',
        query: { all: '1' },
        signal,
      });
      return found.map(({ Id, Names, State }) => {
        // A linked container is also listed as "/parent/alias".
        const name = Names?.find((one) => one.lastIndexOf('/') === 0)?.slice(1) ?? '';
        return { id: Id, name, state: stateOf(State) };
      });
    });
  }

  volumes(nodeId: string, signal: AbortSignal): Promise<Observation<EngineVolumes>> {
    return observe(async () => {
      const { Volumes } = await this.ask<{ Volumes: VolumeJson[] | null }>(nodeId, { path: '/volumes', signal });
      return new Map(Volumes?.map((volume) => [volume.Name, definitionOf(volume)]));
    });
  }

  /** Whether a volume has no data and no container. Slow, because the engine measures all its volumes. */
  isVolumeEmpty(nodeId: string, name: string, signal: AbortSignal): Promise<Observation<boolean>> {
    return observe(async () => isUnused((await volumeUsage(this.pool.engine(nodeId), signal)).get(name)));
  }

  async removeVolume(nodeId: string, name: string, signal: AbortSignal): Promise<void> {
    await observe(() => this.ask(nodeId, { method: 'DELETE', path: volumePath(name), signal }));
  }

  async remove(nodeId: string, containerId: string, signal: AbortSignal): Promise<void> {
    const path = `/containers/${containerId}`;
    await observe(() => this.ask(nodeId, { method: 'DELETE', path, query: { force: '1' }, signal }));
  }

  /** Calls `onChange` once connected, and whenever a container or volume may have changed. Ends with the connection. */
  async watch(nodeId: string, onChange: () => void, signal: AbortSignal): Promise<void> {
    await observe(async () => {
      const events = await this.pool.engine(nodeId).open({ path: '/events', query: { filters: CHANGES }, signal });
      onChange();
      await new Promise((resolve) => events.on('data', onChange).on('error', resolve).on('close', resolve));
    });
  }

  private ask<T>(nodeId: string, request: EngineRequest): Promise<T> {
    return this.pool.engine(nodeId).json<T>({ ...request, signal: within(request.signal, LIST_DEADLINE_MS) });
  }
}

async function observe<T>(ask: () => Promise<T>): Promise<Observation<T>> {
  try {
    return { kind: 'answer', value: await ask() };
  } catch (error) {
    if (error instanceof DockerError) return { kind: 'silent' };
    throw error;
  }
}

function within(signal: AbortSignal, deadlineMs: number): AbortSignal {
  return AbortSignal.any([signal, timeoutSignal(deadlineMs)]);
}

function stateOf(status: string): ObservedContainer['state'] {
  if (status === 'created') return 'created';
  return ['running', 'paused', 'restarting'].includes(status) ? 'running' : 'stopped';
}
