// An artifact is an image or a set of sent files that only the cluster has. Each is saved once, as a snapshot of its
// own, and every backup of the cluster's state has a tag for each artifact that it needs. See decision 46.
import type { BackupRetention } from '@skep/contracts';
import { filesKeyOf, type SentFilesKey } from '../projects/project-mounts.ts';
import { findExpired } from './snapshot-tidying.ts';
import { GOOD_TAG, oldestFirst, type RepositorySnapshot, snapshotTag, withConfirmedTags } from './volume-snapshots.ts';

export const ARTIFACT_TAG = 'artifact';
/** On a small snapshot that keeps the artifacts of a backup that was written to a file. */
export const FILE_BACKUP_TAG = 'file-backup';

export type Artifact = { readonly imageId: string } | SentFilesKey;

/** The tag of the artifact's own snapshot. */
export function artifactTag(artifact: Artifact): string {
  return 'imageId' in artifact
    ? snapshotTag('image', artifact.imageId.replace('sha256:', ''))
    : snapshotTag('sent', filesKeyOf(artifact));
}

/** The tag of a backup that needs the artifact. */
export function needTag(artifact: Artifact): string {
  return toNeed(artifactTag(artifact));
}

/** The cluster's complete snapshots of artifacts. */
export function savedArtifacts(
  snapshots: readonly RepositorySnapshot[],
  clusterId: string,
): readonly RepositorySnapshot[] {
  return completeOf(snapshots, clusterId, ARTIFACT_TAG);
}

/**
 * The cluster's expired records of file backups, and then its artifacts that neither a remaining backup nor a service
 * needs. `kept` are the snapshots that no other rule removes.
 */
export function findUnneededArtifacts(
  kept: readonly RepositorySnapshot[],
  cluster: { readonly id: string; readonly retention: BackupRetention; readonly inUse: readonly Artifact[] },
): readonly string[] {
  const expired = findExpired(oldestFirst(completeOf(kept, cluster.id, FILE_BACKUP_TAG)), cluster.retention);
  const backups = kept.filter(({ id }) => !expired.includes(id));
  const needs = new Set([...cluster.inUse.map(needTag), ...backups.flatMap(({ tags }) => tags)]);
  const unneeded = savedArtifacts(kept, cluster.id).filter(({ tags }) => !tags.some((tag) => needs.has(toNeed(tag))));
  return [...expired, ...unneeded.map(({ id }) => id)];
}

function toNeed(tag: string): string {
  return `needs-${tag}`;
}

function completeOf(
  snapshots: readonly RepositorySnapshot[],
  clusterId: string,
  kind: string,
): readonly RepositorySnapshot[] {
  const wanted = [kind, GOOD_TAG, snapshotTag('cluster', clusterId)];
  return withConfirmedTags(snapshots).filter(({ tags }) => wanted.every((tag) => tags.includes(tag)));
}
