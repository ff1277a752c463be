import type { VolumeJson } from '@skep/docker-api';
import type { NodeEngine } from './node-engine.ts';

export function volumePath(name: string): string {
  return `/volumes/${encodeURIComponent(name)}`;
}

/** The sizes and reference counts of an engine's volumes, by name. The engine walks their directories for this. */
export async function volumeUsage(
  engine: NodeEngine,
  signal: AbortSignal,
): Promise<Map<string, VolumeJson['UsageData']>> {
  const request = { path: '/system/df', query: { type: 'volume' }, apiMinor: 47, signal };
  const { Volumes } = await engine.json<{ Volumes: VolumeJson[] | null }>(request);
  return new Map(Volumes?.map(({ Name, UsageData }) => [Name, UsageData]));
}

/** Whether a volume is known to have no data and no container. */
export function isUnused(usage: VolumeJson['UsageData']): boolean {
  return usage?.Size === 0 && usage.RefCount === 0;
}
