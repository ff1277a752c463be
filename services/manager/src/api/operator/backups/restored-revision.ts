// Which revision goes with which of a stack's backups.
import type { StackBackup, StackRevision } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { revisionDigestOf } from '../../../state/revision-content.ts';
import { revisionsOf } from '../../../state/stack-revisions.ts';

interface RevisionMark {
  readonly revision: number;
  readonly revisionDigest: string;
}

/** The revision that was marked, or else a rollback that has recorded the same. */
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
  const subject = revision === 0 ? 'the revision' : `revision ${revision}${commit && ` (commit ${commit})`}`;
  return new RpcError(
    'failed-precondition',
    `The cluster does not have ${subject} that ran when backup ${id} was taken. Deploy that version of the project, ` +
      `and then run "swarmctl stack restore --data-only --backup ${id} ${stack}".`,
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
