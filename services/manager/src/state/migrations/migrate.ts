// Brings what earlier releases have stored to today's form, before the leader acts on it.
import { until } from '@skep/adapter-system';
import { deepEqual } from '@skep/objects';
import { type Clock, type Logger, RpcError, timeoutSignal } from '@skep/ports';
import {
  type Change,
  FEATURE_LEVEL_SUPPORTED,
  featureLevelOf,
  type ObjectKind,
  PREVIOUS_RELEASE,
  type StoredObjects,
  type StoreView,
  updateOf,
} from '@skep/store';
import { ChangeTooLarge, proposeChanges } from '../reconcile/propose-changes.ts';
import type { ManagerMember, ReplicatedStore } from '../replicated-store.ts';
import { withRecordedQuotes } from './quoted-output.ts';
import { withRecordedWaits } from './sharing.ts';
import { withUpdateReasons } from './update-reasons.ts';
import { withImagesOfPastRollbacks } from './rolled-back-images.ts';

/** Members announce their level in the Raft configuration, which changes without an event of the store. */
const POLL_MS = 50;
/** Upgraded members announce their level within this time. */
const ANNOUNCEMENT_MS = 5_000;
/** How long to wait for the migration. An election and the migration together take less. */
const WAIT_MS = 4_000;

/**
 * A cluster at this level has been through the migrations below. They guess from what older releases stored, so on
 * later objects they would bring back what a user has since changed.
 */
const MIGRATED_LEVEL = 12;

const TOO_OLD =
  `This cluster is older than Skep ${PREVIOUS_RELEASE.version}, and only some of its managers are upgraded. ` +
  'Stop all managers, install the new version on every machine, and start them again. Containers keep running.';

/** Whether the state is older than the previous release's, so that nothing but a migration may use it. */
export function awaitsMigration(view: StoreView): boolean {
  return (view.cluster()?.featureLevel ?? Infinity) < PREVIOUS_RELEASE.featureLevel;
}

/** Waits for the leader's migration. Throws RpcError if that does not come. */
export async function untilMigrated(store: ReplicatedStore, signal: AbortSignal, waitMs = WAIT_MS): Promise<void> {
  const within = AbortSignal.any([signal, timeoutSignal(waitMs)]);
  await until(
    () => !awaitsMigration(store.view),
    (listener) => store.subscribe(listener),
    within,
  );
  signal.throwIfAborted();
  if (awaitsMigration(store.view)) throw new RpcError('failed-precondition', TOO_OLD);
}

/** The changes that migrate stored objects. Each can be repeated, and writes only fields the previous release knows. */
export function computeMigrations(view: StoreView): readonly Change[] {
  if (featureLevelOf(view.cluster()) >= MIGRATED_LEVEL) return [];
  const apply = <K extends ObjectKind>(kind: K, migration: (object: StoredObjects[K]) => StoredObjects[K]): Change[] =>
    view.list(kind).flatMap((before) => {
      const after = migration(before);
      return deepEqual(after, before) ? [] : updateOf(kind, after);
    });
  return [
    ...apply('service', (one) => withRecordedWaits(view, withImagesOfPastRollbacks(withUpdateReasons(one)))),
    ...apply('pin', withRecordedQuotes),
  ];
}

/**
 * A new leader's first work. A cluster that is older than the previous release ends at that release's level, at which
 * its old managers stop. That cannot be undone, so it rejects unless the others have a quorum without them. An old
 * manager can then lead again.
 */
export async function migrate(
  { store, clock, logger }: { readonly store: ReplicatedStore; readonly clock: Clock; readonly logger: Logger },
  signal: AbortSignal,
): Promise<void> {
  const { featureLevel } = PREVIOUS_RELEASE;
  const announcedAtMs = clock.monotonicMs() + ANNOUNCEMENT_MS;
  for (; !signal.aborted; await clock.sleep(POLL_MS, signal)) {
    const cluster = store.view.cluster();
    if (cluster === undefined || cluster.featureLevel >= FEATURE_LEVEL_SUPPORTED) return;
    const isOld = awaitsMigration(store.view);
    if (isOld && !haveQuorumAt(store.members(), featureLevel)) {
      if (clock.monotonicMs() < announcedAtMs) continue;
      throw new Error(TOO_OLD);
    }
    const isMigrated = await proposeChanges(store, computeMigrations(store.view), logger).catch((error: unknown) => {
      if (!(error instanceof ChangeTooLarge)) throw error;
      // The object stays as it was. Without a leader, nobody could make it smaller.
      logger.error('object-not-migrated', { error });
      return error.areOthersApplied;
    });
    if (!isMigrated) continue;
    if (!isOld || (await proposeChanges(store, [updateOf('cluster', { ...cluster, featureLevel })], logger))) return;
  }
}

function haveQuorumAt(members: readonly ManagerMember[], level: number): boolean {
  const voters = members.filter(({ voter }) => voter);
  return voters.filter(({ featureLevel }) => featureLevel >= level).length > voters.length / 2;
}
