// The end of a move or a restore: the staged data goes into service, and stays only if the services work with it.

import type { Task } from '@skep/contracts';
import { ADOPTION, copyRecordsOf, currentCopyOf, hostnameIn, succeededRecords, withCopyRecords } from '@skep/objects';
import { pinAt, tasksMounting } from '@skep/scheduling';
import { OperationFailure } from '../operation-errors.ts';
import type { OperationRun } from './operation-run.ts';
import { INSTALLATION_STATE, MOVE_STATE, type Placement, type StagedVolume } from './operation-state.ts';
import { isInPhase, mustFinish } from './phases.ts';
import { awaitServices } from './service-verdict.ts';
import { asideNameOf, hasChangedSinceInstall, installStaging, stagedNameOf, uninstallStaging } from './staging.ts';
import { awaitStopped, resumeUsers, unstoppedNotes } from './volume-users.ts';

/** Stamps are written in the background. This covers a node that answers. */
const STAMP_WAIT_MS_MAX = 10_000;
/** A task that ended sooner never came up. */
const SERVED_MS_MIN = 1_000;

/**
 * Continues from the phase in which the users are stopped and the staged data is complete, or from any later one.
 * Rejects with OperationFailure after it has put the former data back.
 */
export async function completeInstallation(run: OperationRun, staged: (volume: string) => StagedVolume): Promise<void> {
  if (!isInPhase(run.operation, 'starting', 'reverting', 'reverted')) await install(run, staged);
  if (isInPhase(run.operation, 'starting') && !INSTALLATION_STATE.read(run.operation).isJudged) await judge(run);
  if (isInPhase(run.operation, 'starting')) return;
  if (isInPhase(run.operation, 'reverting')) await revert(run);
  const { unhealthy } = await awaitServices(run, false);
  const outcome = run.operation.kind === 'move' ? 'The volume is back on its node.' : 'The former data is back.';
  throw new OperationFailure(
    [INSTALLATION_STATE.read(run.operation).failure, outcome, unhealthy].filter(Boolean).join(' '),
  );
}

async function install(run: OperationRun, staged: (volume: string) => StagedVolume): Promise<void> {
  try {
    await switchPins(run, await installStaging(run, (volume) => staged(volume).labels), staged);
  } catch (error) {
    if (!(error instanceof OperationFailure && mustFinish(run.operation) && run.keepsCopyRecords)) throw error;
    await run.save({ phase: 'reverting', parameters: INSTALLATION_STATE.write({ failure: error.message }) });
  }
}

/** In one transaction, pins the volumes to the target node and lets their users start. */
async function switchPins(
  run: OperationRun,
  setAside: readonly string[],
  staged: (volume: string) => StagedVolume,
): Promise<void> {
  const { view, operation, context } = run;
  const { id, kind, volumes, targetNodeId: nodeId } = operation;
  const placements = volumes.map((name): Placement => {
    const { nodeId: from = '', formerNodeId, copies } = view.get('pin', name) ?? {};
    return { nodeId: from, ...(formerNodeId !== undefined && { formerNodeId }), ...(copies && { copies }) };
  });
  const nowMs = context.clock.wallTimeMs();
  const parameters = INSTALLATION_STATE.write({ before: placements, setAside });
  await run.save({ phase: 'starting', stopsUsers: false, parameters }, (pin) => {
    const switched = pinAt(view, pin.id, nodeId, { created: true });
    if (!run.keepsCopyRecords) return switched;
    const records = succeededRecords(pin, {
      nodeId,
      nowMs,
      identity: staged(pin.id).identity ?? currentCopyOf(pin)?.identity ?? id,
      replacedBy: kind === 'restore' ? id : undefined,
      // What a move back replaces is the last data that the service is known to work with.
      asideReplacedBy: kind === 'move' && MOVE_STATE.read(operation).isReturn ? id : undefined,
      asideName: setAside.includes(pin.id) ? asideNameOf(operation, pin.id) : undefined,
      formerName: stagedNameOf(operation, pin.id),
    });
    return withCopyRecords(switched, records);
  });
}

async function judge(run: OperationRun): Promise<void> {
  if (run.operation.sourceNodeId === run.operation.targetNodeId) await resumeUsers(run);
  const { unhealthy, isRegression, notes } = await awaitServices(run, true);
  if (isRegression && run.keepsCopyRecords) {
    const place = run.operation.kind === 'move' ? `on node ${hostOfTarget(run)}` : 'with the restored data';
    const failure = `A service that was healthy did not work ${place}. ${unhealthy}`;
    return run.save({ phase: 'reverting', stopsUsers: true, parameters: INSTALLATION_STATE.write({ failure }) });
  }
  const { volumes } = run.operation;
  const isStamped = (name: string): boolean =>
    copyRecordsOf(run.view.get('pin', name)).every(({ stamped, nodeId }) => stamped || !run.isReachable(nodeId));
  await run.waitUntil(() => volumes.every(isStamped), STAMP_WAIT_MS_MAX);
  const kept = INSTALLATION_STATE.read(run.operation).setAside;
  const asideNotes = kept.map(
    (name) =>
      `The data that node ${hostOfTarget(run)} had in "${name}" is kept there as the volume ` +
      `"${asideNameOf(run.operation, name)}".`,
  );
  await run.save({
    notes: [...asideNotes, ...unstoppedNotes(run), ...notes],
    parameters: INSTALLATION_STATE.write({ isJudged: true, before: undefined }),
    ...(unhealthy !== '' && { unhealthy }),
  });
}

async function revert(run: OperationRun): Promise<void> {
  const { view, operation } = run;
  const { kind, volumes, targetNodeId } = operation;
  await awaitStopped(run, 'stop');
  if (kind === 'move' && !INSTALLATION_STATE.read(run.operation).isUnchanged) {
    if (await hasChangedSinceInstall(run))
      return hasServedOnTarget(run) ? failForReturnMove(run) : leaveWrittenCopy(run);
    await run.save({ parameters: INSTALLATION_STATE.write({ isUnchanged: true }) });
  }
  if (run.isReachable(targetNodeId) || targetNodeId === operation.sourceNodeId) await uninstallStaging(run);
  const placements = INSTALLATION_STATE.read(run.operation).before ?? [];
  await run.save(
    { phase: 'reverted', stopsUsers: false, parameters: INSTALLATION_STATE.write({ before: undefined }) },
    (pin) => {
      const before = placements[volumes.indexOf(pin.id)];
      if (before === undefined) return pin;
      const { copies: _, formerNodeId: __, ...back } = pinAt(view, pin.id, before.nodeId, { created: true });
      const restored = { ...back, ...before, ...(before.nodeId !== targetNodeId && { formerNodeId: targetNodeId }) };
      // The stamps were changed at the switch.
      return withCopyRecords(
        restored,
        copyRecordsOf(restored).map((record) => ({ ...record, stamped: false })),
      );
    },
  );
  await resumeUsers(run);
}

/** Whether a client may have been told that a write was stored there. Without the tasks' history, it may. */
function hasServedOnTarget({ view, operation: { volumes, targetNodeId, startedAtMs } }: OperationRun): boolean {
  const tasks = volumes
    .flatMap((name) => tasksMounting(view, name, targetNodeId))
    .filter(({ meta }) => meta.createdAtMs >= startedAtMs);
  const hasServed = ({ status: { runningSinceMs, timestampMs, appliedAtMs = timestampMs } }: Task): boolean =>
    runningSinceMs !== undefined && appliedAtMs - runningSinceMs >= SERVED_MS_MIN;
  return tasks.length === 0 || tasks.some(hasServed);
}

/** Only another move can take the new writes back. The runner starts it. */
async function failForReturnMove(run: OperationRun): Promise<never> {
  const { volumes } = run.operation;
  await run.save({ parameters: MOVE_STATE.write({ before: undefined, returnId: run.context.random.objectId() }) });
  throw new OperationFailure(
    `${INSTALLATION_STATE.read(run.operation).failure} The volume is being moved back with what was written there. ` +
      `Follow that with "swarmctl volume wait ${volumes[0]}".`,
  );
}

/** A program that failed to start may have damaged the moved data, so the source's copy goes back into service. */
async function leaveWrittenCopy(run: OperationRun): Promise<void> {
  const { view, operation, context } = run;
  const { id, sourceNodeId: nodeId } = operation;
  const nowMs = context.clock.wallTimeMs();
  const notes = [`The service did not start on node ${hostOfTarget(run)}. What it wrote there stays in a stale copy.`];
  await run.save(
    { phase: 'reverted', stopsUsers: false, notes, parameters: INSTALLATION_STATE.write({ before: undefined }) },
    (pin) => {
      const identity = currentCopyOf(pin)?.identity ?? id;
      const records = succeededRecords(pin, { nodeId, identity, nowMs, replacedBy: ADOPTION });
      return withCopyRecords(pinAt(view, pin.id, nodeId, { created: true }), records);
    },
  );
}

function hostOfTarget({ view, operation }: OperationRun): string {
  return hostnameIn(view, operation.targetNodeId);
}
