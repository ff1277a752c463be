import { mustExist } from '@skep/base';
import type { VolumeOperation, VolumePin, VolumeSnapshot } from '@skep/contracts';
import { isMigration } from '@skep/objects';
import {
  completedRunsOf,
  computeDependencyHold,
  includesRun,
  type Member,
  membersAmong,
  oneShotServicesOf,
  runsInBackup,
  servicesRestartedBy,
} from '@skep/orchestration';
import { checkHostFolder } from '../local-volumes/checks/host-folder.ts';
import { secureImages } from '../local-volumes/checks/service-images.ts';
import { identifyCopies } from '../local-volumes/copies/identify.ts';
import { OperationFailure } from '../local-volumes/operation-errors.ts';
import { completeInstallation, mustFitInstallation } from '../local-volumes/operations/installation.ts';
import { allSettled, type OperationGroup, type OperationRunner } from '../local-volumes/operations/operation-group.ts';
import type { OperationRun } from '../local-volumes/operations/operation-run.ts';
import { RESTORE_STATE, type StagedVolume } from '../local-volumes/operations/operation-state.ts';
import { createStaging, stagedNameOf } from '../local-volumes/operations/staging.ts';
import { takeStopTurn } from '../local-volumes/operations/stop-turn.ts';
import { awaitAllStopped, checkStoppable } from '../local-volumes/operations/volume-users.ts';
import { checkBeforeSwap } from './staging/data-checks.ts';
import { migrationWarnings } from './staging/migration-warnings.ts';
import type { RepositoryTurns } from './restic/repository-turns.ts';
import { restoredLabels } from './staging/restored-labels.ts';
import { removeScratch } from './staging/scratch-service.ts';
import { fillStaging, listBackups, type StagedSnapshots } from './staging/staged-data.ts';
import { hasStagingChanged } from './staging/staged-files.ts';

/** Fills staging volumes while the present data stays in service, and then swaps the two. An undo only swaps. */
export function restoreRunner(turns: RepositoryTurns): OperationRunner {
  return {
    kind: 'restore',
    run: async (group) => {
      if (group.isIn('waiting', 'preparing', 'copying', 'loading')) {
        await stageAll(group, turns);
        await group.save({ phase: 'stopping' });
      }
      if (group.isIn('stopping')) await stop(group);
      await completeInstallation(group, stagedOf);
      await group.each(noteDependents);
      await group.each(noteMissingRuns);
      await group.each(removeEmptiedCopies);
    },
    cleanUp: removeScratch,
    conclude: withRestoreResult,
  };
}

function stagedOf(volume: string, { operation }: OperationRun): StagedVolume {
  const { staged, labels } = RESTORE_STATE.read(operation);
  return staged[operation.volumes.indexOf(volume)] ?? { labels };
}

function withRestoreResult(pin: VolumePin, ended: VolumeOperation): VolumePin {
  if (ended.state === 'succeeded') return { ...pin, backup: { ...pin.backup, restoredAtMs: ended.endedAtMs } };
  const { lastRestore } = pin;
  const isUndo = RESTORE_STATE.read(ended).copies.length > 0;
  if (isUndo || lastRestore === undefined || lastRestore.operationId === ended.id) return pin;
  return { ...pin, lastRestore: { ...lastRestore, hasLaterAttempt: true } };
}

/** Notes migrations that the restored data lacks. One may have completed during the restore, on the replaced data. */
async function noteMissingRuns(run: OperationRun): Promise<void> {
  // No note is needed if the revision is restored with its data, because it lacks the same runs.
  if (RESTORE_STATE.read(run.operation).release?.number !== undefined) return;
  const pins = run.operation.volumes.flatMap((name) => run.view.get('pin', name) ?? []);
  const runs = pins[0]?.lastRestore?.runs;
  const notes = runs === undefined ? [] : migrationWarnings(run.view, pins, runs.restored);
  if (notes.length > 0) await run.save({ notes });
}

async function stageAll(group: OperationGroup, turns: RepositoryTurns): Promise<void> {
  const { lead, parts } = group;
  await group.each((run) => checkStoppable(run, 'stop'));
  if (RESTORE_STATE.read(lead.operation).copies.length > 0) {
    await identifyCopies(...parts);
    await group.each((run) => createStaging(run).then(() => mustHaveCopies(run)));
    return;
  }
  // A part that is staged stays so if another was interrupted.
  const left = parts.filter(({ operation }) => RESTORE_STATE.read(operation).staged.length === 0);
  const stage = async (): Promise<void> => {
    const byNode = Map.groupBy(left, ({ operation }) => operation.targetNodeId);
    const listings = [...byNode.values()].map(async (own) => {
      const backups = await listBackups(mustExist(own[0], "a node's part"));
      return own.map((run) => ({ run, backups }));
    });
    const [listed] = await allSettled([allSettled(listings), identifyCopies(...parts)]);
    await group.eachInTurn(listed.flat(), ({ run, backups }) => prepare(run, backups));
  };
  const loadsDump = left.some(({ operation }) => RESTORE_STATE.read(operation).serviceId !== '');
  await turns.share(lead.signal, () => group.inTurn({ lane: 'urgent', shares: loadsDump ? 2 : 1 }, stage));
}

async function prepare(run: OperationRun, backups: readonly VolumeSnapshot[]): Promise<void> {
  const { view, operation } = run;
  const { volume: named, labels: planned } = RESTORE_STATE.read(operation);
  const snapshots = await fillAndCheck(run, backups);
  const staged = operation.volumes.map((name): StagedVolume => {
    const snapshot = snapshots.get(name);
    if (snapshot === undefined) {
      throw new OperationFailure(`The backup of the volume "${name}" has left the repository. Choose another backup.`);
    }
    const isOwn = snapshot.volume === name;
    const labels = name === named ? planned : restoredLabels(view.get('pin', name), snapshot);
    // A backup of another volume starts a new history. A dump continues that of each volume which it fills.
    const isFilled = name !== named && snapshot.method === 'dump';
    const identity = isOwn ? (snapshot.identity ?? '') : isFilled ? undefined : operation.id;
    const runs = runsInBackup(view, view.get('pin', name)?.stack, snapshot);
    return {
      labels,
      identity,
      dataAtMs: snapshot.takenAtMs,
      snapshotId: (operation.stack && snapshot.partOf?.id) ?? snapshot.id,
      runs,
    };
  });
  await run.save({ parameters: RESTORE_STATE.write({ staged }) });
}

/**
 * Stages the data, and checks it with a copy of the service. If the copy changed the files, they are staged again: it
 * has no network and lacks other volumes, so its changes must not go live.
 */
async function fillAndCheck(run: OperationRun, backups: readonly VolumeSnapshot[]): Promise<StagedSnapshots> {
  const snapshots = await fillStaging(run, backups);
  const filledAtMs = await run.node(run.operation.targetNodeId).wallTimeMs();
  const hasTriedFiles = (await checkBeforeSwap(run)) && RESTORE_STATE.read(run.operation).serviceId === '';
  return hasTriedFiles && (await hasStagingChanged(run, filledAtMs)) ? fillStaging(run, backups) : snapshots;
}

async function stop(group: OperationGroup): Promise<void> {
  const { lead, stack } = group;
  if (!lead.operation.stopsUsers) {
    await group.each(async (run) => {
      await secureImages(run, run.operation.targetNodeId);
      await checkStoppable(run, 'stop');
      await checkHostFolder(run);
    });
    if (stack) {
      // Data that lacks a migration must stay, so that its user can run that.
      const mustConverge = lead.context.releases.isHealthy(stack.name) && !group.parts.some(lacksMigration);
      await group.save({ parameters: RESTORE_STATE.write({ mustConverge }) });
    }
    const dependents = stack ? [] : dependentsOf(lead);
    if (dependents.length > 0) await lead.save({ parameters: RESTORE_STATE.write({ dependents }) });
    mustFitInstallation(group, stagedOf);
    await takeStopTurn(group);
  }
  await awaitAllStopped(group);
}

/** Only a dependent that served, and has what it needs to start again, can have the restore taken back by failing. */
function dependentsOf(run: OperationRun): readonly Member[] {
  const { view, operation } = run;
  const isMigrated = !lacksMigration(run);
  return servicesRestartedBy(view, operation).flatMap((service) => {
    const canStart = isMigrated && computeDependencyHold(view, service) === undefined;
    return membersAmong(view, [service]).map((member) => ({ ...member, wasServing: member.wasServing && canStart }));
  });
}

async function noteDependents(run: OperationRun): Promise<void> {
  const ids = new Set(RESTORE_STATE.read(run.operation).dependents.map(({ serviceId }) => serviceId));
  const names = [...ids].flatMap((id) => run.view.get('service', id)?.spec.annotations.name ?? []);
  if (names.length > 0) await run.save({ notes: [`It restarted what depends on the data: ${names.join(', ')}.`] });
}

function lacksMigration({ view, operation }: OperationRun): boolean {
  const { release, staged } = RESTORE_STATE.read(operation);
  if (release?.number !== undefined) return false;
  const stack = operation.stack?.name ?? view.get('pin', operation.volumes[0] ?? '')?.stack;
  const migrations = oneShotServicesOf(view, stack).filter((one) => isMigration(one, view.list('service')));
  const lastRuns = migrations.flatMap((one) => completedRunsOf(view, one).slice(-1));
  return staged.some(({ runs = [] }) => lastRuns.some((run) => !includesRun(runs, run)));
}

async function mustHaveCopies(run: OperationRun): Promise<void> {
  const { operation } = run;
  const node = run.node(operation.targetNodeId);
  const names = operation.volumes.map((name) => stagedNameOf(operation, name));
  for (const name of names) {
    if ((await node.inspect(name)) !== undefined) continue;
    throw new OperationFailure(
      `Node ${node.name} no longer has the replaced data, "${name}". Restore a backup instead.`,
    );
  }
  const [user] = await node.usersOf(names.filter((name) => !operation.volumes.includes(name)));
  if (user === undefined) return;
  throw new OperationFailure(
    `The container ${user.name} uses the replaced data. Remove that container, and try again.`,
  );
}

async function removeEmptiedCopies(run: OperationRun): Promise<void> {
  const { operation } = run;
  if (RESTORE_STATE.read(operation).copies.length === 0) return;
  for (const name of operation.volumes) {
    const copy = stagedNameOf(operation, name);
    if (copy !== name) await run.node(operation.targetNodeId).removeIfUnused(copy);
  }
}
