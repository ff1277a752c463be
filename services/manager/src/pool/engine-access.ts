import {
  containerEntryDenial,
  containerScopeDenial,
  type EngineContainer,
  type EngineVolume,
  hasRole,
  type Principal,
  volumeMountDenial,
  volumeReachesNode,
} from '@skep/access';
import type { ServiceSpec } from '@skep/contracts';
import type { StoreView } from '@skep/store';
import type { EnginePool } from './engine-pool.ts';
import { volumePath } from './engine-volumes.ts';
import type { NodeEngine } from './node-engine.ts';

export interface ContainerUse {
  readonly engine: NodeEngine;
  /** The full ID. */
  readonly id: string;
  /** The caller runs code in the container, changes it or reads its files. */
  readonly enters: boolean;
}

/** Why the caller may not use a container, as its engine describes it now. Throws DockerError. */
export async function findContainerDenial(
  view: StoreView,
  principal: Principal,
  { engine, id, enters }: ContainerUse,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (hasRole(principal, 'admin') || (!enters && principal.stacks.length === 0)) return undefined;
  const container = await engine.json<EngineContainer>({ path: `/containers/${id}/json`, signal });
  const denial = containerScopeDenial(view, principal, container);
  if (denial !== undefined || !enters) return denial;
  const names = (container.Mounts ?? []).flatMap(({ Type, Name = '' }) => (Type === 'volume' ? [Name] : []));
  const volumes = await Promise.all(names.map((name) => engine.json<EngineVolume>({ path: volumePath(name), signal })));
  return containerEntryDenial(view, principal, container, volumes);
}

/** An engine mounts an existing volume with the options that it was created with, which no service spec shows. */
export async function findServiceVolumeDenial(
  { view, pool }: { readonly view: StoreView; readonly pool: Pick<EnginePool, 'askAll'> },
  principal: Principal,
  { task }: ServiceSpec,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { mounts } = task.container;
  const sources = mounts.flatMap(({ type, source }) => (type === 'volume' && source !== '' ? [source] : []));
  if (hasRole(principal, 'admin') || sources.length === 0) return undefined;
  const { answers } = await pool.askAll(
    (engine, within) => engine.json<{ Volumes: EngineVolume[] | null }>({ path: '/volumes', signal: within }),
    signal,
  );
  // A template can expand to any name that starts with its fixed part.
  const names = (source: string, name: string): boolean =>
    source.includes('{{') ? name.startsWith(source.slice(0, source.indexOf('{{'))) : name === source;
  const volume = answers
    .flatMap(({ value }) => value.Volumes ?? [])
    .find((one) => volumeReachesNode(one) && sources.some((source) => names(source, one.Name)));
  return volume && volumeMountDenial(view, principal, volume);
}
