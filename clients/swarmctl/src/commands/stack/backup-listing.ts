import type { StackBackup } from '@skep/contracts';
import { formatCompactBytes } from '@skep/objects';
import { type Listing, truncate } from '../../output/formatting/format.ts';
import { formatTime } from '../../output/volumes/volume-snapshots.ts';

const COMMIT_LENGTH_MAX = 40;

const COLUMNS = Object.entries<(backup: StackBackup) => string>({
  ID: ({ id }) => id,
  STACK: ({ stack }) => stack,
  TAKEN: ({ takenAtMs }) => formatTime(takenAtMs),
  REVISION: ({ revision, commit }) => `${revision || '-'}${commit && ` (${truncate(commit, COMMIT_LENGTH_MAX)})`}`,
  BEFORE: ({ beforeRelease }) => (beforeRelease === undefined ? '-' : `release ${beforeRelease}`),
  VOLUMES: (backup) => backup.parts.map(({ volume }) => keyIn(backup, volume)).join(', '),
  SIZE: ({ parts }) => formatCompactBytes(parts.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)),
  VERIFIED: ({ verified }) => (verified === undefined ? '-' : verified ? 'yes' : 'failed'),
  CLUSTER: ({ clusterId }) => clusterId || '-',
});

/** The table names clusters only if the backups come from several. */
export function backupListing(backups: readonly StackBackup[], namesStacks: boolean): Listing {
  const namesClusters = new Set(backups.map(({ clusterId }) => clusterId)).size > 1;
  const columns = COLUMNS.filter(
    ([name]) => (namesStacks || name !== 'STACK') && (namesClusters || name !== 'CLUSTER'),
  );
  return {
    header: columns.map(([name]) => name),
    rows: backups.map((backup) => columns.map(([, textOf]) => textOf(backup))),
    objects: backups,
    ids: backups.map(({ id }) => id),
  };
}

/** What the stack's file called the volume, or else its name. */
export function keyIn({ parts }: StackBackup, volume: string): string {
  return parts.find((part) => part.volume === volume)?.partOf?.key || volume;
}
