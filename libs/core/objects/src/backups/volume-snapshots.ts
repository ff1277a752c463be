import type { BackupMethod, VolumeSnapshot } from '@skep/contracts';
import { BACKUP_METHODS } from './backup-policy.ts';

/** Added to a snapshot once its backup has succeeded. Snapshots without it are never listed, restored or retained. */
export const GOOD_TAG = 'good';

/** What the repository says about any snapshot. */
export interface RepositorySnapshot {
  readonly id: string;
  readonly takenAtMs: number;
  readonly tags: readonly string[];
}

/** restic splits tags at commas, so values are percent-encoded. */
export function snapshotTag(name: string, value: string | number): string {
  return `${name}=${encodeURIComponent(value)}`;
}

/** The tags that select the snapshots which one retention rule counts. */
export function seriesTags(facts: Pick<VolumeSnapshot, 'volume' | 'clusterId' | 'stack'>): readonly string[] {
  const { volume, clusterId, stack = '' } = facts;
  return [snapshotTag('volume', volume), snapshotTag('cluster', clusterId), snapshotTag('stack', stack)];
}

/** The tags that a volume's snapshot has from the start. */
export function volumeTags(
  facts: Pick<VolumeSnapshot, 'volume' | 'clusterId' | 'method' | 'stack' | 'labels'>,
): readonly string[] {
  return [
    ...seriesTags(facts),
    snapshotTag('method', facts.method),
    ...Object.entries(facts.labels).map(([key, value]) => snapshotTag(`label:${encodeURIComponent(key)}`, value)),
  ];
}

/** The complete backups of volumes, oldest first. */
export function toVolumeSnapshots(snapshots: readonly RepositorySnapshot[]): readonly VolumeSnapshot[] {
  return snapshots.flatMap((one) => toVolumeSnapshot(one) ?? []).sort((a, b) => a.takenAtMs - b.takenAtMs);
}

function toVolumeSnapshot({ id, takenAtMs, tags }: RepositorySnapshot): VolumeSnapshot | undefined {
  const values = new Map(tags.flatMap(parseTag));
  const [volume, stack = ''] = [values.get('volume'), values.get('stack')];
  const method: BackupMethod | undefined = BACKUP_METHODS.find((one) => one === values.get('method'));
  if (!tags.includes(GOOD_TAG) || volume === undefined || method === undefined) return undefined;
  const count = (name: string): number => Number(/^\d{1,15}$/.exec(values.get(name) ?? '')?.[0] ?? 0);
  const labels = [...values].filter(([name]) => name.startsWith('label:'));
  return {
    id,
    volume,
    takenAtMs,
    method,
    sizeBytes: count('size'),
    fileCount: count('files'),
    clusterId: values.get('cluster') ?? '',
    ...(stack === '' ? {} : { stack }),
    labels: Object.fromEntries(labels.map(([name, value]) => [name.slice('label:'.length), value])),
  };
}

/** Users may add tags of their own, in any form. */
function parseTag(tag: string): readonly (readonly [string, string])[] {
  const [, name, value = ''] = /^([^=]+)=(.*)$/.exec(tag) ?? [];
  try {
    return name === undefined ? [] : [[decodeURIComponent(name), decodeURIComponent(value)]];
  } catch {
    return [];
  }
}

/** A cluster prefers its own backups, because another that shares the repository may have a volume of the same name. */
export function latestSnapshot(snapshots: readonly VolumeSnapshot[], clusterId: string): VolumeSnapshot | undefined {
  return snapshots.findLast((one) => one.clusterId === clusterId) ?? snapshots.at(-1);
}

/**
 * On a new cluster, a scheduled backup of a freshly initialised volume would become the one that a restore picks.
 * `snapshots` are those of the volume.
 */
export function findTakeoverProblem(snapshots: readonly VolumeSnapshot[], clusterId: string): string | undefined {
  const latest = latestSnapshot(snapshots, clusterId);
  if (latest === undefined || latest.clusterId === clusterId) return undefined;
  return (
    'The repository has backups of this volume from another cluster, and none has been restored here. ' +
    `Run "swarmctl volume restore ${latest.volume}". ` +
    `If the present data is right, run "swarmctl volume backup ${latest.volume}" once.`
  );
}

/** The snapshot to restore, among those of one volume. `reference` is the start of an ID, or empty for the latest. */
export function chooseSnapshot(
  snapshots: readonly VolumeSnapshot[],
  { volume, reference, clusterId }: { readonly volume: string; readonly reference: string; readonly clusterId: string },
): VolumeSnapshot | { readonly problem: string } {
  if (reference === '' || reference === 'latest') {
    const problem = `There is no backup of the volume "${volume}". Run "swarmctl volume backups" to list all.`;
    return latestSnapshot(snapshots, clusterId) ?? { problem };
  }
  const [first, second] = snapshots.filter(({ id }) => id.startsWith(reference));
  if (first !== undefined && second === undefined) return first;
  const amount = first === undefined ? 'no backup' : 'several backups';
  return {
    problem:
      `The volume "${volume}" has ${amount} whose ID starts with "${reference}". ` +
      `Run "swarmctl volume backups ${volume}" to list them.`,
  };
}
