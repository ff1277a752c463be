// Decides what follows the verdict on an operation's release, and says where that leaves the stack.
import { nameSome } from '@skep/base';
import type { Operation, Service, StackRevision, VolumeOperation } from '@skep/contracts';
import { adviseOnData, DATA_NOTE, describeTarget, endsByItself, rolledBackImagesOf, routesOf } from '@skep/objects';
import { type ReleaseVerdict, withRolledBackImages } from '@skep/orchestration';
import { servicesMounting } from '@skep/scheduling';
import { contentOf, nameOf } from '../../state/revision-content.ts';
import { computeRestoreSteps } from '../revisions/restore-steps.ts';
import { shortened } from '../revisions/revision-history.ts';
import { rollBackFailed } from '../revisions/rollbacks.ts';
import type { StackDraft } from './stack-draft.ts';

const NAMED_MAX = 5;

/** Takes an operation that is releasing or rolling back as far as its revisions have come. */
export function followRelease(draft: StackDraft, verdict?: Pick<ReleaseVerdict, 'isUnfinished'>): void {
  const { stack, release, running } = draft;
  if (release === undefined) return draft.finish({ outcome: 'stopped', summary: `Stack ${stack} was removed.` });
  if (release.state === 'converging') return draft.update({ awaited: `the verdict on revision ${release.number}` });
  if (release.state === 'applying') return;
  if (release.state === 'succeeded')
    return draft.finish({ outcome: 'succeeded', summary: describeSuccess(running, release) });
  draft.update({ error: release.error });
  if (release.state === 'superseded')
    return stop(
      draft,
      release,
      `The ${running.kind} of ${stack} was ${running.isCancelled ? 'cancelled' : 'superseded'}.`,
    );
  if (running.phase === 'releasing' && release === draft.newest && release.cause === 'deploy') {
    // Going back would cut off that work.
    if (verdict?.isUnfinished === true) return draft.finish({ outcome: 'stopped', summary: staysAsItIs(draft) });
    if (running.onFailure === 'restore' && isClosed(draft))
      return draft.update({ phase: 'restoring', awaited: '', partId: undefined, stopReason: undefined });
    const goesBack = running.kind === 'upgrade' || running.isCancelled === true;
    const isSafe = running.onFailure === 'rollback' || !mayHaveNewerData(draft);
    if (goesBack && isSafe) rollBackFailed(draft, release.error, running.timeoutMs);
    else if (goesBack) return stop(draft, release, NOT_ALONE);
  }
  followRollback(draft, release);
}

const NOT_ALONE = 'The release is not rolled back, because a new image may have changed the data.';

/** The rollback that the leader has started for a failed release. */
export function automaticRollbackOf(revisions: readonly StackRevision[], number = 0): StackRevision | undefined {
  return revisions.find((one) => one.number === number + 1 && one.cause === 'rollback' && one.user === '');
}

function followRollback(draft: StackDraft, release: StackRevision): void {
  const { stack, running } = draft;
  const rollback = automaticRollbackOf(draft.revisions, release.number);
  if (rollback === undefined) return stop(draft, release, `Revision ${release.number} has failed.`);
  if (running.phase === 'releasing') {
    const isAwaited = running.kind === 'upgrade';
    draft.update({ phase: 'rolling-back', awaited: '', isAwaited, stopReason: undefined });
  }
  if (rollback.state === 'converging') draft.update({ awaited: `the verdict on revision ${rollback.number}` });
  if (rollback.watch !== undefined) return;
  holdBackImages(draft);
  const target = describeTarget(rollback);
  if (rollback.state === 'succeeded') {
    const summary = [`Stack ${stack} was rolled back to ${target}.`, DATA_NOTE, ...dataAdvice(draft)].join(' ');
    return draft.finish({ outcome: 'rolled-back', summary });
  }
  const fate = rollback.state === 'failed' ? 'has not converged either' : 'was cut short';
  draft.finish({
    outcome: 'stopped',
    summary: `The rollback to ${target} ${fate}. ${seeHistory(stack)}`,
    error: rollback.error,
  });
}

/** Ends an operation whose restore has ended, or has failed to start with `error`. */
export function concludeRestore(draft: StackDraft, restore: VolumeOperation | undefined, error = restore?.error): void {
  const { stack, running, release } = draft;
  const isRestored = restore?.state === 'succeeded';
  if (running.kind === 'restore') {
    const outcome = isRestored ? (restore.unhealthy ? 'stopped' : 'succeeded') : 'not-started';
    const result = isRestored ? 'has replaced the data' : 'has left the data as it was';
    return draft.finish({ outcome, summary: `The restore of ${stack} ${result}.`, error: restore?.unhealthy ?? error });
  }
  const failure = `Revision ${running.revision} has failed`;
  holdBackImages(draft);
  if (isRestored) {
    const back = `${failure}. The former version is back, with the data of backup ${running.backupId}.`;
    return draft.finish(
      restore.unhealthy === undefined
        ? { outcome: 'restored', summary: `${back} The replaced data is kept; see "swarmctl volume ls".` }
        : { outcome: 'stopped', summary: `${back} It is not healthy. ${seeHistory(stack)}`, error: restore.unhealthy },
    );
  }
  if (running.stopReason !== undefined || restore?.state === 'cancelled') {
    const summary = [`${failure}, and the restore of its backup was cancelled.`, ...dataAdvice(draft)].join(' ');
    return draft.finish({ outcome: 'stopped', summary });
  }
  // Nobody watches a scheduled upgrade, and its problem points to the history.
  const cause = shortened(`The restore of its backup has failed: ${error} The release: ${release?.error}`);
  if (release === draft.newest) draft.change(() => ({ error: cause }));
  stop(draft, release, `${failure}, and so has the restore of its backup.`, error);
}

/** Ends the operation, and leaves the next step to a user. */
function stop(draft: StackDraft, release: StackRevision | undefined, problem: string, error?: string): void {
  const { stack, running, isRemoved } = draft;
  const staysClosed = running.ownsMaintenance === true && !isRemoved;
  const page = staysClosed ? [`Then end its maintenance: "swarmctl stack maintenance off ${stack}".`] : [];
  const advice = release === undefined || isRemoved ? [] : advise(draft, release, problem === NOT_ALONE);
  draft.finish({ outcome: 'stopped', summary: [problem, ...advice, ...page].join(' '), error, staysClosed });
}

function advise(draft: StackDraft, release: StackRevision, hasNewerData: boolean): readonly string[] {
  const { view, stack, running, newest } = draft;
  const rollBack = `run "swarmctl stack rollback ${stack}".`;
  if (release.number !== newest?.number) return [seeHistory(stack)];
  if (release.cause !== 'deploy') {
    const { restoredNumber: number } = release;
    const retry = `To try again, run "swarmctl stack rollback --to ${number} ${stack}".`;
    return [number === undefined || release.state !== 'failed' ? seeHistory(stack) : retry];
  }
  // A rollback would undo the change that has superseded the deploy.
  if (release.state === 'superseded' && running.kind === 'deploy' && running.onFailure !== 'restore')
    return [seeHistory(stack)];
  const target = draft.lastGood();
  if (target === undefined) {
    const restore = `swarmctl stack restore --data-only --backup ${running.backupId} ${stack}`;
    return [staysAsItIs(draft), ...(running.backupId ? [`To get the former data back, run "${restore}".`] : [])];
  }
  if (hasNewerData || running.onFailure === 'restore')
    return running.backupId
      ? dataAdvice(draft)
      : [`It took no backup. If the old version can read the data, ${rollBack}`];
  // The services' own update settings may have rolled everything back.
  const { removed, restored } = computeRestoreSteps(view, target, release);
  const code =
    removed.length + restored.length === 0
      ? `The services of ${stack} are as in revision ${target.number} again. ${DATA_NOTE}`
      : `To go back to revision ${target.number}, ${rollBack}`;
  return [code, ...dataAdvice(draft)];
}

function dataAdvice({ stack, running: { backupId } }: StackDraft): readonly string[] {
  return backupId === undefined ? [] : [adviseOnData(backupId, stack)];
}

function staysAsItIs({ stack }: StackDraft): string {
  return `The stack stays as deployed. See "swarmctl stack ps ${stack}".`;
}

function seeHistory(stack: string): string {
  return `See "swarmctl stack history ${stack}".`;
}

function describeSuccess({ changes }: Operation, { number, unpromoted }: StackRevision): string {
  const names = changes.map(({ service }) => service);
  const result = names.length === 0 ? 'has succeeded' : `has newer images for ${nameSome(names, NAMED_MAX)}`;
  return `Revision ${number} ${result}.${unpromoted ? ' Its canaries wait to be promoted.' : ''}`;
}

/** A restore may follow only if no visitor can have written since the backup. */
function isClosed({ view, stack, services }: StackDraft): boolean {
  return view.get('maintenance', stack) !== undefined || services.every(({ spec }) => routesOf(spec).length === 0);
}

/**
 * Whether the stack has data, and the release has brought a new image. Work that ends by itself stands for a database
 * outside the stack. An image counts even if it has not run yet, because it can start while a rollback is written.
 */
function mayHaveNewerData({ view, stack, services, revisions: [, previous] }: StackDraft): boolean {
  const hasData =
    view.list('pin').some((pin) => pin.stack === stack && servicesMounting(view, pin.id).length > 0) ||
    services.some((one) => one.spec.schedule === undefined && endsByItself(one, view.list('service')));
  const imageOf = ({ spec: { annotations, task } }: Pick<Service, 'spec'>): string =>
    [annotations.name, task.container.image, task.container.imageId].join();
  const former = new Set(previous && contentOf(previous)?.services.map(imageOf));
  return hasData && services.some((one) => !former.has(imageOf(one)));
}

/** Keeps later upgrades and deploys from installing an image that an upgrade has taken back. */
function holdBackImages(draft: StackDraft): void {
  for (const { service: name, before, after } of draft.running.changes) {
    const service = draft.services.find((one) => nameOf(one) === name && one.spec.task.container.image === before);
    if (service === undefined) continue;
    draft.updated = [...draft.updated, withRolledBackImages(service, [...rolledBackImagesOf(service), after])];
  }
}
