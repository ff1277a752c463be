// Tagging and forgetting need restic's exclusive lock. They are put off while anything else uses the repository.
import {
  currentCopyOf,
  findDebris,
  findExpired,
  findExpiredBackups,
  findExpiredStackBackups,
  findUnneededArtifacts,
  findUntagged,
  GOOD_TAG,
  oldestFirst,
  type RepositorySnapshot,
  type RetentionRule,
  snapshotTag,
  toBackupRetention,
  toVolumeSnapshots,
} from '@skep/objects';
import type { VolumePin } from '@skep/contracts';
import type { StoreView } from '@skep/store';
import { revisionsOf, unsettledDeploys } from '../../../state/stack-revisions.ts';
import { usedArtifacts } from '../artifacts/used-artifacts.ts';
import { stackPolicies } from '../policies/stack-volumes.ts';
import { volumesWithPolicies } from '../policies/volume-policies.ts';
import { type LockContext, unlessLocked } from './repository-locks.ts';
import type { Restic } from './restic.ts';

const CHANGES_AT_ONCE_MAX = { tagged: 20, forgotten: 500 };

export interface Tidying {
  /** False if the repository was in use, or work is left. */
  readonly isComplete: boolean;
  /** Only this cluster's other work, or the limit for one round, was in the way. */
  readonly isPutOff: boolean;
  /** As they were after tagging. Empty if the repository was in use. */
  readonly snapshots: readonly RepositorySnapshot[];
}

/**
 * Tags the cluster's confirmed snapshots as good, and removes its unfinished ones. Applies the retention of the state
 * and of the `due` volumes, and removes the artifacts that nothing needs. Each tag takes a run of restic, so a caller
 * that somebody waits for gives `taggedMax`. Rejects with ResticFailure for anything but a lock.
 */
export async function tidyRepository(
  context: LockContext,
  restic: Restic,
  due: readonly string[],
  taggedMax: number = CHANGES_AT_ONCE_MAX.tagged,
): Promise<Tidying> {
  const { store, turns } = context;
  const clusterId = store.view.cluster()?.id ?? '';
  // A backup or restore that begins meanwhile waits for one command at most.
  const change = async (purpose: string, command: readonly string[]): Promise<boolean> =>
    !turns.isWanted && unlessLocked(context, restic, () => restic.run({ purpose, command, isQuery: true }));
  const tidied = await turns.tryAlone(restic.options.signal, async (): Promise<Tidying> => {
    let snapshots = await restic.snapshots();
    // The newest go first, because users of plain restic ask for the latest that is tagged as good.
    const untagged = findUntagged(oldestFirst(snapshots), clusterId).toReversed().slice(0, taggedMax);
    for (const { id, tags } of untagged) {
      const command = ['restic', 'tag', '--quiet', '--add', tags.join(','), id];
      if (!(await change('mark snapshots as good', command)))
        return { isComplete: false, isPutOff: turns.isWanted, snapshots };
    }
    // restic exits with 0 even if it could not change a snapshot.
    if (untagged.length > 0) snapshots = await restic.snapshots();
    const ended = new Set([...findDebris(snapshots, clusterId), ...expiredIn(store.view, snapshots, due)]);
    const kept = snapshots.filter(({ id }) => !ended.has(id));
    const retention = toBackupRetention(store.view.cluster()?.backups?.state?.retention);
    const cluster = { id: clusterId, retention, inUse: usedArtifacts(store.view) };
    const unwanted = [...ended, ...findUnneededArtifacts(kept, cluster)];
    const ids = unwanted.slice(0, CHANGES_AT_ONCE_MAX.forgotten);
    const isForgotten =
      ids.length === 0 || (await change('remove old snapshots', ['restic', 'forget', '--quiet', ...ids]));
    const left = findUntagged(snapshots, clusterId);
    const isComplete = isForgotten && ids.length === unwanted.length && left.length === 0;
    const hasFailed = left.some(({ id }) => untagged.some((one) => one.id === id)) || !(isForgotten || turns.isWanted);
    return { isComplete, isPutOff: !isComplete && !hasFailed, snapshots };
  });
  return tidied ?? { isComplete: false, isPutOff: true, snapshots: [] };
}

function expiredIn(
  view: StoreView,
  snapshots: readonly RepositorySnapshot[],
  due: readonly string[],
): readonly string[] {
  const { id: clusterId = '', backups } = view.cluster() ?? {};
  const rules = [...volumesWithPolicies(view)].map(([name, { policy }]): readonly [string, RetentionRule] => {
    const pin = view.get('pin', name);
    const identity = pin && identityOf(pin);
    // A policy that only a top-level x-backup or an exclusion gave the volume has a retention that nobody chose.
    const isImplied = policy.schedule === undefined && (policy.stack !== undefined || policy.excluded === true);
    return [
      name,
      { retention: policy.retention, identity, stack: pin?.stack, isDue: due.includes(name) && !isImplied },
    ];
  });
  const own = toVolumeSnapshots(snapshots).filter((one) => one.clusterId === clusterId);
  const stateTags = ['state', GOOD_TAG, snapshotTag('cluster', clusterId)];
  const states = snapshots.filter(({ tags }) => stateTags.every((tag) => tags.includes(tag)));
  return [
    ...findExpiredBackups(own, new Map(rules)),
    ...[...stackPolicies(view)].flatMap(([stack, { retention }]) => {
      const pins = view.list('pin').filter((pin) => pin.stack === stack);
      // However often a failed release is tried again, the data from before its first attempt stays.
      const neededId = unsettledDeploys(revisionsOf(view, stack)).find(({ backupId }) => backupId)?.backupId;
      const identities = new Map(pins.map((pin) => [pin.id, identityOf(pin)]));
      return pins.some(({ id }) => due.includes(id))
        ? findExpiredStackBackups(own, { stack, retention, neededId }, identities)
        : [];
    }),
    ...(backups?.state === undefined ? [] : findExpired(oldestFirst(states), backups.state.retention)),
  ];
}

function identityOf(pin: VolumePin): string | undefined {
  return pin.copies === undefined ? '' : currentCopyOf(pin)?.identity;
}
