import type { VolumeSnapshot } from '@skep/contracts';
import { formatCompactBytes, shortSnapshotId } from '@skep/objects';
import { describeAge } from '../formatting/age.ts';
import type { Listing } from '../formatting/format.ts';

const HEADER = ['ID', 'VOLUME', 'TAKEN', 'METHOD', 'FILES', 'SIZE', 'VERIFIED'];

/** The table names clusters only if the backups come from several. */
export function snapshotListing(snapshots: readonly VolumeSnapshot[]): Listing {
  const hasClusters = new Set(snapshots.map(({ clusterId }) => clusterId)).size > 1;
  const rows = snapshots.map(({ id, volume, takenAtMs, method, fileCount, sizeBytes, verified, clusterId }) => [
    shortSnapshotId(id),
    volume,
    formatTime(takenAtMs),
    method,
    String(fileCount),
    formatCompactBytes(sizeBytes),
    verified === undefined ? '-' : verified ? 'yes' : 'failed',
    ...(hasClusters ? [clusterId || '-'] : []),
  ]);
  const header = hasClusters ? [...HEADER, 'CLUSTER'] : HEADER;
  return { header, rows, objects: snapshots, ids: snapshots.map(({ id }) => id) };
}

/** "backup 4f1c9a02, taken 2026-01-05T03:00:00Z (6 hours ago)" */
export function describeSnapshot({ id, takenAtMs }: VolumeSnapshot, nowMs: number): string {
  return `backup ${shortSnapshotId(id)}, taken ${describeTime(takenAtMs, nowMs)}`;
}

export function describeTime(atMs: number, nowMs: number): string {
  return `${formatTime(atMs)} (${describeAge(atMs, nowMs)})`;
}

export function formatTime(atMs: number): string {
  return new Date(atMs).toISOString().replace(/\.\d+/, '');
}
