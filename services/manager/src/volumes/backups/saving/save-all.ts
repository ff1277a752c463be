// The order in which a backup reads its volumes, and interrupts their users.
import { secureImages } from '../../local-volumes/checks/service-images.ts';
import type { OperationGroup } from '../../local-volumes/operations/operation-group.ts';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { BACKUP_STATE } from '../../local-volumes/operations/operation-state.ts';
import { holdsUsersSinceMs } from '../../local-volumes/operations/phases.ts';
import { awaitStopTurn, takeStopTurn, UnsafeStop } from '../../local-volumes/operations/stop-turn.ts';
import { awaitStopped, checkStoppable, resumeUsers } from '../../local-volumes/operations/volume-users.ts';
import { isStopping } from '../policies/backup-sets.ts';
import { resticOf } from '../restic/operation-restic.ts';
import { withLockWait } from '../restic/repository-locks.ts';
import type { RepositoryTurns } from '../restic/repository-turns.ts';
import { HeldVolumes } from './held-volumes.ts';
import { unpauseUsers, whilePaused } from './paused-containers.ts';
import type { SavedVolume } from './saved-volumes.ts';
import { saveDump, saveLive } from './volume-passes.ts';

/**
 * Most of the data is uploaded while the users still run. Dumps come before the shared pause, and live copies after it,
 * so that a database names no file that the backup lacks.
 */
export async function saveAll(
  group: OperationGroup,
  volumes: readonly SavedVolume[],
  turns: RepositoryTurns,
): Promise<void> {
  const withMethod = (wanted: string): SavedVolume[] => volumes.filter(({ method }) => method === wanted);
  const partsOf = (some: readonly SavedVolume[]): OperationRun[] => [...new Set(some.map(({ run }) => run))];
  const [dumped, live] = [withMethod('dump'), withMethod('live')];
  const holding = volumes.filter(({ method }) => isStopping(method));
  const [held, parts] = [new HeldVolumes(group, holding), partsOf(holding)];
  if (parts.length > 0) await group.save({ phase: 'copying' });
  await held.readFirst();
  await closeSite(group, parts, turns);
  if (dumped.length > 0) await group.save({ phase: 'dumping' });
  await group.eachInTurn(dumped, saveDump);
  try {
    if (parts.length > 0) {
      if (dumped.length > 0) await group.save({ phase: 'copying' });
      const stopped = await holdUsers(group, held, parts, partsOf(withMethod('stop')));
      await whilePaused(
        group,
        parts.filter((run) => !stopped.includes(run)),
        () => held.capture(),
      );
      await releaseUsers(group);
    }
    if (parts.length + live.length > 0) await group.save({ phase: 'copying' });
    await held.finish();
  } finally {
    await held.abandon();
  }
  await saveLive(group, live);
}

/** Lets the users run again, however far the backup has come. */
export async function releaseUsers(group: OperationGroup): Promise<void> {
  const isHeld = ({ operation }: OperationRun): boolean =>
    BACKUP_STATE.read(operation).pausedIds.length > 0 || holdsUsersSinceMs(operation) !== undefined;
  await resumeUsers(
    group,
    group.parts.filter(({ operation }) => operation.stopsUsers || operation.stoppedContainerIds.length > 0),
  );
  if (!group.parts.some(isHeld)) return;
  await group.each(unpauseUsers);
  await group.save({ holdsUsers: false, parameters: BACKUP_STATE.write({ pausedIds: [] }) });
}

/**
 * Closes the routes of a release that restores this backup on failure. Whatever the rest of the backup could have to
 * wait for is awaited first, while the site still serves.
 */
async function closeSite(group: OperationGroup, held: readonly OperationRun[], turns: RepositoryTurns): Promise<void> {
  const { lead, stack } = group;
  const { context } = lead;
  if (stack === undefined || !context.releases.mustClose(stack)) return;
  await awaitStopTurn(group, (run) => (held.includes(run) ? 'pause' : undefined));
  const restic = resticOf(lead, lead.operation.sourceNodeId);
  const lock = { purpose: 'lock the repository', command: ['restic', 'cat', 'config'], isQuery: true };
  await withLockWait(
    { ...context, turns },
    restic,
    () => restic.run(lock),
    (awaited) => lead.reportWait(awaited),
  );
  await context.releases.close(stack, lead.signal);
}

/**
 * Stops the users of the `stopping` parts, and gets the turn to pause those of the other `held` parts. Returns the
 * stopped parts: none if a stop is unsafe, in which case all are to be paused.
 */
async function holdUsers(
  group: OperationGroup,
  volumes: HeldVolumes,
  held: readonly OperationRun[],
  stopping: readonly OperationRun[],
): Promise<readonly OperationRun[]> {
  await group.each(async (run) => {
    await checkStoppable(run, 'stop');
    await secureImages(run, run.operation.sourceNodeId, run.operation.volumes);
  }, stopping);
  try {
    const methodOf = (run: OperationRun): 'stop' | 'pause' => (stopping.includes(run) ? 'stop' : 'pause');
    const prepare = async (): Promise<void> => {
      await volumes.prepare(methodOf);
      if (stopping.length > 0) await group.save({ phase: 'stopping' });
    };
    await takeStopTurn(group, (run) => (held.includes(run) ? methodOf(run) : undefined), prepare);
  } catch (error) {
    if (!(error instanceof UnsafeStop)) throw error;
    await group.save({ notes: [`The volume's users were paused instead of stopped. ${error.message}`] });
    return holdUsers(group, volumes, held, []);
  }
  await group.each((run) => awaitStopped(run, 'stop'), stopping);
  return stopping;
}
