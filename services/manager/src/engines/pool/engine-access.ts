import {
  containerEntryDenial,
  containerScopeDenial,
  type EngineContainer,
  type EngineVolume,
  hasRole,
  type Principal,
} from '@skep/access';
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
  const volumes: EngineVolume[] = [];
  for (const name of names) volumes.push(await engine.json({ path: volumePath(name), signal }));
  return containerEntryDenial(view, principal, container, volumes);
}

/** The volumes of all engines that answer. */
export async function listEngineVolumes(
  pool: Pick<EnginePool, 'askAll'>,
  signal: AbortSignal,
): Promise<readonly EngineVolume[]> {
  const { answers } = await pool.askAll(
    (engine, within) => engine.json<{ Volumes: EngineVolume[] | null }>({ path: '/volumes', signal: within }),
    signal,
  );
  return answers.flatMap(({ value }) => value.Volumes ?? []);
}
