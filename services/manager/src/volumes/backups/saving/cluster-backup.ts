// Writes the snapshots of one backup of the cluster: first the artifacts, then the snapshot whose tags keep them.
import { sealBackup } from '@skep/adapter-manager-state/backup';
import { mustExist, nameSome } from '@skep/base';
import type { BackUpArtifactsResponse } from '@skep/contracts';
import { FILE_BACKUP_TAG, needTag, snapshotTag } from '@skep/objects';
import { PRODUCT_VERSION } from '../../../version.ts';
import type { VolumeDataContext } from '../../local-volumes/volume-data-context.ts';
import type { ArtifactSaver } from '../artifacts/artifact-saver.ts';
import { type UsedArtifact, usedArtifacts } from '../artifacts/used-artifacts.ts';
import type { SnapshotWriter } from '../restic/snapshot-writer.ts';
import { stateMessages } from './state-messages.ts';

const STATE_FILE = 'cluster.backup';
/** A deploy during a backup makes it start over. */
const ATTEMPTS_MAX = 3;
const SUBJECTS_NAMED_MAX = 5;

export interface ClusterBackupContext extends VolumeDataContext {
  readonly captureState: () => Parameters<typeof stateMessages>[1];
}

export interface BackupWriters {
  readonly writer: Pick<SnapshotWriter, 'saveStream' | 'commit'>;
  readonly saver: Pick<ArtifactSaver, 'save'>;
}

/** The state is saved even if artifacts are not. `unsaved` then says which, and why. */
export async function saveState(
  { store, clock, captureState }: ClusterBackupContext,
  { writer, saver }: BackupWriters,
  passphrase: string,
): Promise<{ readonly snapshotId: string; readonly unsaved: string }> {
  const cluster = mustExist(store.view.cluster(), 'the cluster');
  const nodeId = store.members().find(({ raftId }) => raftId === store.leadership().leaderRaftId)?.nodeId ?? '';
  let needed = usedArtifacts(store.view);
  const produce = (): AsyncIterable<Uint8Array> => {
    needed = usedArtifacts(store.view);
    const origin = { takenAtMs: clock.wallTimeMs(), nodeId, version: PRODUCT_VERSION, stale: false };
    return sealBackup(stateMessages(cluster, captureState(), origin), passphrase);
  };
  for (let attempt = 1; ; attempt += 1) {
    const errors = new Map<string, string>();
    for (const artifact of needed) errors.set(needTag(artifact), await saver.save(artifact));
    const tags = ['state', snapshotTag('cluster', cluster.id), ...errors.keys()];
    const draft = await writer.saveStream(STATE_FILE, produce, { tags });
    if (attempt < ATTEMPTS_MAX && !needed.every((one) => errors.has(needTag(one)))) continue;
    await writer.commit(cluster.id, [draft]);
    const errorOf = (one: UsedArtifact): string => errors.get(needTag(one)) ?? 'It was deployed during the backup.';
    return { snapshotId: draft.snapshotId, unsaved: describeUnsaved(Map.groupBy(needed, errorOf)) };
  }
}

function describeUnsaved(byError: ReadonlyMap<string, readonly UsedArtifact[]>): string {
  const sentences = [...byError].flatMap(([error, artifacts]) => {
    const subjects = [...new Set(artifacts.map(({ subject }) => subject))];
    return error === '' ? [] : [`The backup lacks ${nameSome(subjects, SUBJECTS_NAMED_MAX)}.`, error];
  });
  return sentences.join(' ');
}

/** Saves the artifacts and a snapshot whose tags keep them, for a backup whose state goes to a file. */
export async function saveArtifacts(
  clusterId: string,
  { writer, saver }: BackupWriters,
  artifacts: readonly UsedArtifact[],
): Promise<readonly BackUpArtifactsResponse[]> {
  const results: BackUpArtifactsResponse[] = [];
  for (const artifact of artifacts) results.push({ subject: artifact.subject, error: await saver.save(artifact) });
  const tags = [FILE_BACKUP_TAG, snapshotTag('cluster', clusterId), ...artifacts.map(needTag)];
  const text = Buffer.from(artifacts.map(({ subject }) => `${subject}\n`).join(''));
  await writer.commit(clusterId, [await writer.saveStream(FILE_BACKUP_TAG, () => [text], { tags })]);
  return results;
}
