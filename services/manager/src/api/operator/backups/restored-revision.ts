// Which revision goes with which of a stack's backups.
import type { StackBackup, StackRevision } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { computeRestoreSteps, skippedRunWarnings } from '../../../orchestration/revisions/restore-steps.ts';
import { revisionDigestOf } from '../../../state/revision-content.ts';
import { revisionsOf, unsettledDeploys } from '../../../state/stack-revisions.ts';

interface RevisionMark {
  readonly revision: number;
  readonly revisionDigest: string;
}

/** The revision that `mark` names, or else one with the same content, such as a rollback to it. */
export function findMarkedRevision(
  view: StoreView,
  stack: string,
  mark: RevisionMark | undefined,
): StackRevision | undefined {
  const same = revisionsOf(view, stack).filter((one) => revisionDigestOf(one) === mark?.revisionDigest);
  return same.find(({ number }) => number === mark?.revision) ?? same[0];
}

export function findRevisionOf(view: StoreView, { stack, parts }: StackBackup): StackRevision | undefined {
  return findMarkedRevision(view, stack, parts[0]?.partOf);
}

export function lacksRevision({ id, stack, revision, commit }: StackBackup): RpcError {
  const problem =
    revision === 0
      ? `Backup ${id} has no revision, as when its stack was not deployed. Deploy the version that fits its data`
      : `The cluster does not have revision ${revision}${commit && ` (commit ${commit})`}, which ran when ` +
        `backup ${id} was taken. Deploy that version of the project`;
  return new RpcError(
    'failed-precondition',
    `${problem}, and then run "swarmctl stack restore --data-only --backup ${id} ${stack}".`,
  );
}

/**
 * The ID of the backup that the next deploy after a revision took. By default that revision is the last one that
 * succeeded before the newest deploy, so a release that was rolled back without its data still counts.
 */
export function findReleaseBackup(view: StoreView, stack: string, toNumber: number | undefined): string {
  const revisions = revisionsOf(view, stack);
  const deploys = revisions.filter(({ cause }) => cause === 'deploy');
  const isGood = ({ number, state }: StackRevision): boolean =>
    state === 'succeeded' && number < (deploys[0]?.number ?? 0);
  const number = toNumber ?? revisions.find(isGood)?.number ?? (deploys[0]?.number ?? 0) - 1;
  const release = deploys.findLast((one) => one.number > number);
  if (release !== undefined && toNumber === undefined) refuseEarlierDamage(revisions, release);
  const between = revisions.filter((one) => one.number > number && one.number < (release?.number ?? 0));
  const isOfTarget = toNumber === undefined || between.every(({ cause }) => cause === 'found');
  if (release?.backupId !== undefined && isOfTarget) return release.backupId;
  const problem =
    release === undefined || toNumber !== undefined
      ? `No deploy of stack "${stack}" took a backup ${toNumber === undefined ? 'yet' : `of revision ${toNumber}`}.`
      : `Revision ${release.number} of stack "${stack}" was deployed without --backup.`;
  const remedy = `Choose one from "swarmctl stack backups ${stack}" for "swarmctl stack restore --backup ID".`;
  throw new RpcError('failed-precondition', `${problem} ${remedy}`);
}

/** Only the user knows whether a release that was rolled back without its data has damaged that. */
function refuseEarlierDamage(revisions: readonly StackRevision[], { stack, number, backupId }: StackRevision): void {
  const earlier = revisions.filter((one) => one.number < number);
  const [first] = unsettledDeploys(earlier);
  if (first === undefined || !earlier.some(({ state }) => state === 'succeeded')) return;
  const command = (before: number): string => `"swarmctl stack rollback --with-data --to ${before - 1} ${stack}"`;
  const older =
    first.backupId === undefined
      ? `Revision ${first.number} took no backup, so look for an older one in "swarmctl stack backups ${stack}".`
      : `For the data from before revision ${first.number}, run ${command(first.number)}.`;
  const newer =
    backupId === undefined ? '' : ` For the newer data from before revision ${number}, run ${command(number)}.`;
  throw new RpcError(
    'failed-precondition',
    `Revision ${first.number} of stack "${stack}" was rolled back without its data, so later backups have whatever ` +
      `it did to that. ${older}${newer}`,
  );
}

/** Warns if the backup was taken after a rollback that left the data as the rolled-back deploy had changed it. */
export function damageWarnings(view: StoreView, backup: StackBackup): readonly string[] {
  const running = findRevisionOf(view, backup);
  if (running?.cause !== 'rollback') return [];
  const [first] = unsettledDeploys(revisionsOf(view, backup.stack).filter(({ number }) => number <= running.number));
  if (first === undefined) return [];
  const older = first.backupId === undefined ? '' : ` Backup ${first.backupId} is from before it.`;
  return [`This backup has whatever revision ${first.number} did to the data, which was not rolled back.${older}`];
}

/** Warns of migrations that the restore skips, even failed ones. Without `target`, the running revision stays. */
export function unprovenRunWarnings(
  view: StoreView,
  stack: string,
  target: StackRevision | undefined,
): readonly string[] {
  const [newest] = revisionsOf(view, stack);
  const restored = target ?? newest;
  return restored?.content ? skippedRunWarnings(restored, computeRestoreSteps(view, restored, newest)) : [];
}
