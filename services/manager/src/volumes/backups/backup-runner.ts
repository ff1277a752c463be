import { mustExist } from '@skep/base';
import type { StackRevision, VolumeOperation, VolumePin } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { currentCopyOf, describeCommit, findUntagged, type RepositorySnapshot, repositorySinceMs } from '@skep/objects';
import { revisionDigestOf } from '../../state/revision-content.ts';
import { revisionsOf } from '../../state/stack-revisions.ts';
import { identifyCopies } from '../local-volumes/copies/identify.ts';
import { Interruption, OperationFailure } from '../local-volumes/operation-errors.ts';
import { allSettled, type OperationGroup, type OperationRunner } from '../local-volumes/operations/operation-group.ts';
import type { OperationRun } from '../local-volumes/operations/operation-run.ts';
import { BACKUP_STATE } from '../local-volumes/operations/operation-state.ts';
import { awaitServices } from '../local-volumes/operations/service-verdict.ts';
import { policyOf } from './policies/volume-policies.ts';
import { mustShareRepository, openRepository } from './restic/opening.ts';
import { resticOf } from './restic/operation-restic.ts';
import type { RepositoryTurns } from './restic/repository-turns.ts';
import { ResticFailure } from './restic/restic.ts';
import type { Draft } from './restic/snapshot-writer.ts';
import { tidyRepository } from './restic/tidying.ts';
import { unpauseUsers } from './saving/paused-containers.ts';
import { releaseUsers, saveAll } from './saving/save-all.ts';
import { checkContents, examineVolumes, planVolumes, type WholeBackup } from './saving/saved-volumes.ts';

/** The least clock skew that is recorded. A smaller one does not matter for the age of a backup. */
const CLOCK_SKEW_MS_MIN = 5 * 60_000;
const UNTAGGED = 'The backup is complete. It may be listed under a new ID later. Both IDs work.';
const RELEASE_WAIT_MS_MAX = 60 * 60_000;
const RELEASE_POLL_MS = 500;
const BACKUP_ID_LENGTH = 8;

/** An interrupted backup lets the volumes' users run again, and starts over. */
export function backupRunner(turns: RepositoryTurns): OperationRunner {
  return {
    kind: 'backup',
    run: async (group) => {
      const { lead, stack, parts } = group;
      if (BACKUP_STATE.read(lead.operation).snapshotId === '') {
        await releaseUsers(group);
        const revision = stack && (await awaitRunningRevision(lead, stack.name));
        const lane = BACKUP_STATE.read(lead.operation).beforeRelease === 0 ? 'backup' : 'urgent';
        await turns.share(lead.signal, () => group.inTurn({ lane, shares: 1 }, () => backUp(group, turns, revision)));
      }
      const { beforeRelease, backupId, isScheduled } = BACKUP_STATE.read(lead.operation);
      if (stack && beforeRelease !== 0)
        await lead.context.releases.noteBackup(stack.name, beforeRelease, backupId, lead.signal);
      // Tidying does not change the ID of a stack's backup, so a user need not wait for it.
      if (!group.isIn('starting') && (stack === undefined || isScheduled)) await tidy(group, turns);
      // A deploy judges the services itself, and may be the remedy for one that is broken.
      if (beforeRelease === 0 && parts.some(({ operation }) => operation.stoppedAtMs !== undefined))
        await judgeServices(group);
      else await group.save({ parameters: BACKUP_STATE.write({ isJudged: true }) });
      await group.each(compareClocks);
    },
    cleanUp: unpauseUsers,
    conclude: (pin, operation) => withBackupResult(withIdNote(pin, operation), operation),
  };
}

/** Notes an ended backup in the volume's status. A cancelled one changes nothing. */
export function withBackupResult(pin: VolumePin, operation: VolumeOperation): VolumePin {
  const { state, error, quoted, endedAtMs, sourceNodeId: nodeId } = operation;
  const { error: _, quoted: __, ...status } = pin.backup ?? {};
  if (state === 'cancelled') return pin;
  if (state === 'failed') return { ...pin, backup: { ...status, error, ...(quoted && { quoted }) } };
  const { isUntidy, appliesRetention, clockSkewMs } = BACKUP_STATE.read(operation);
  const leftOver = isUntidy && { untidy: true, ...(appliesRetention && { retentionDue: true }) };
  const { clockSkewMs: _formerSkewMs, ...undated } = status;
  const date = { succeededAtMs: endedAtMs, ...(clockSkewMs !== 0 && { clockSkewMs }) };
  return { ...pin, backup: { ...undated, ...date, nodeId, ...leftOver } };
}

/** Adds a note if the snapshot's ID is not final: tagging changes it, and the node may be lost before that is read. */
function withIdNote(pin: VolumePin, ended: VolumeOperation): VolumePin {
  if (ended.state !== 'succeeded' || ended.stack || !BACKUP_STATE.read(ended).isUntagged) return pin;
  const earlier = pin.history?.items.slice(1) ?? [];
  return { ...pin, history: { items: [{ ...ended, notes: [...ended.notes, UNTAGGED] }, ...earlier] } };
}

async function judgeServices(group: OperationGroup): Promise<void> {
  await group.save({ phase: 'starting' });
  const { unhealthy } = await awaitServices(group, false);
  await group.save({ parameters: BACKUP_STATE.write({ isJudged: true }), ...(unhealthy !== '' && { unhealthy }) });
}

/**
 * Records the skew between the leader, which dates the backup, and the node, which dates its snapshot. Nothing tells
 * which is right, so both dates are kept.
 */
async function compareClocks(run: OperationRun): Promise<void> {
  try {
    const nodeTimeMs = await run.node(run.operation.sourceNodeId).wallTimeMs();
    const clockSkewMs = Math.round(nodeTimeMs - run.context.clock.wallTimeMs());
    if (Math.abs(clockSkewMs) >= CLOCK_SKEW_MS_MIN) await run.save({ parameters: BACKUP_STATE.write({ clockSkewMs }) });
  } catch (error) {
    // The backup is complete, and does not wait for a lost node.
    if (!(error instanceof DockerError)) throw error;
  }
}

/**
 * Waits until no release is under way, since the data would then fit neither revision, and returns the running one.
 * Undefined if the stack is too large to have a revision.
 */
async function awaitRunningRevision(run: OperationRun, stack: string): Promise<StackRevision | undefined> {
  let running: { readonly revision?: StackRevision } | undefined;
  const isSettled = async (): Promise<boolean> => {
    running = await run.context.releases.findRunning(stack, run.signal, BACKUP_STATE.read(run.operation).beforeRelease);
    run.reportWait(running ? undefined : `the release of ${stack} to end`);
    return running !== undefined;
  };
  if (await run.waitUntil(isSettled, RELEASE_WAIT_MS_MAX, RELEASE_POLL_MS)) return running?.revision;
  throw new OperationFailure(
    `It waited ${RELEASE_WAIT_MS_MAX / 60_000} minutes for a release to end. See "swarmctl stack history ${stack}".`,
  );
}

async function backUp(
  group: OperationGroup,
  turns: RepositoryTurns,
  revision: StackRevision | undefined,
): Promise<void> {
  const { lead, stack } = group;
  const { view, context } = lead;
  await group.save({ phase: 'preparing' });
  const restic = resticOf(lead, lead.operation.sourceNodeId);
  const sinceMs = repositorySinceMs(view.cluster());
  const whole = stack && describeWhole(group, revision);
  const open = async (): Promise<readonly RepositorySnapshot[] | undefined> => {
    const snapshots = await openRepository(view, restic);
    await mustShareRepository(group.parts.map((run) => resticOf(run, run.operation.sourceNodeId)));
    return snapshots;
  };
  const [found, sources] = await allSettled([open(), examineVolumes(group), identifyCopies(...group.parts)]);
  const volumes = planVolumes(sources, { turns, found: found ?? [], whole });
  await saveAll(group, volumes, turns);
  for (const { watcher } of volumes) watcher?.end();
  for (const volume of volumes) checkContents(volume);
  if (stack) {
    const running = await context.releases.findRunning(stack.name, lead.signal);
    if (running === undefined || running.revision?.content !== revision?.content)
      throw new Interruption('the stack was deployed');
  }
  await group.save({ phase: 'finishing' });
  const draftOf = (name: string): Draft => mustExist(volumes.find((one) => one.name === name)?.draft, 'a snapshot');
  const { writer } = mustExist(volumes[0], "the backup's volume");
  await writer.commit(view.cluster()?.id ?? '', group.volumes.map(draftOf));
  const created = found === undefined ? [`Created the repository ${restic.repository.address}.`] : [];
  // A backup taken by hand after an accident must not displace that day's scheduled one.
  const isOnSchedule = (volume: string): boolean => {
    const policy = policyOf(view, volume)?.policy;
    return (policy?.schedule ?? policy?.stack?.schedule) !== undefined;
  };
  const appliesRetention = BACKUP_STATE.read(lead.operation).isScheduled || !group.volumes.some(isOnSchedule);
  await group.save(
    (run) => {
      const { volume: named } = BACKUP_STATE.read(run.operation);
      const notes = volumes.flatMap((one) => (one.run === run ? one.notes : []));
      const { snapshotId, sizeBytes } = draftOf(named);
      const result = { snapshotId, sizeBytes, backupId: whole?.id ?? '', appliesRetention };
      const others = stack ? [] : group.volumes.filter((volume) => volume !== named);
      return {
        phase: 'tidying',
        parameters: BACKUP_STATE.write({ ...result, isUntagged: true, isUntidy: true }),
        notes: [...created, ...notes, ...others.map((volume) => `The volume "${volume}" was saved together with it.`)],
      };
    },
    (pin) => withOrigin(pin, sinceMs, draftOf(pin.id).takenAtMs),
  );
}

/** What all snapshots of a stack's backup record. Each attempt gets a new ID: an interrupted one may have committed. */
function describeWhole({ lead, volumes, stack }: OperationGroup, revision: StackRevision | undefined): WholeBackup {
  const { beforeRelease } = BACKUP_STATE.read(lead.operation);
  const isAwaited = revisionsOf(lead.view, stack?.name ?? '').some(
    ({ number, state }) => number === beforeRelease && state === 'applying',
  );
  return {
    id: lead.context.random.objectId().slice(-BACKUP_ID_LENGTH),
    count: volumes.length,
    revision: revision?.number ?? 0,
    revisionDigest: revision ? revisionDigestOf(revision) : '',
    commit: describeCommit(revision?.origin),
    ...(isAwaited && { beforeRelease }),
  };
}

/** Notes which copy was saved, when, and in which repository. */
function withOrigin(pin: VolumePin, repositorySinceMs: number, takenAtMs: number): VolumePin {
  const copy = currentCopyOf(pin);
  return {
    ...pin,
    backup: { ...pin.backup, repositorySinceMs, takenAtMs, ...(copy && { generation: copy.generation }) },
  };
}

/** Tags the new snapshots and applies retention. The rest, and what cannot be done now, is left to RepositoryUpkeep. */
async function tidy(group: OperationGroup, turns: RepositoryTurns): Promise<void> {
  const { view, operation, context } = group.lead;
  const restic = resticOf(group.lead, operation.sourceNodeId);
  try {
    const due = BACKUP_STATE.read(operation).appliesRetention ? group.volumes : [];
    const { isComplete, snapshots } = await tidyRepository({ ...context, turns }, restic, due, group.volumes.length);
    const untagged = findUntagged(snapshots, view.cluster()?.id ?? '');
    await group.save((run) => {
      const { snapshotId: snapshot } = BACKUP_STATE.read(run.operation);
      const own = snapshots.find(({ id, formerId = id }) => id.startsWith(snapshot) || formerId.startsWith(snapshot));
      const isUntagged = own === undefined || untagged.some(({ id }) => id === own.id);
      return { parameters: BACKUP_STATE.write({ snapshotId: own?.id ?? snapshot, isUntagged, isUntidy: !isComplete }) };
    });
  } catch (error) {
    if (!(error instanceof ResticFailure)) throw error;
    await group.save({ notes: [error.message] });
  }
}
