// The end of a move or a restore: the staged data goes into service, and stays only if the services work with it.

import type { DataGaps, VolumePin } from '@skep/contracts';
import {
  copyRecordsOf,
  currentCopyOf,
  hostnameIn,
  replacedCopyOf,
  succeededRecords,
  withCopyRecords,
} from '@skep/objects';
import { lastRunsOf, runsInVolume } from '@skep/orchestration';
import { pinAt } from '@skep/scheduling';
import { findRejoinedCopies, withRejoinedNode } from '../copies/rejoined.ts';
import { OperationFailure } from '../operation-errors.ts';
import type { OperationRun } from './operation-run.ts';
import { INSTALLATION_STATE, type Placement, type StagedVolume } from './operation-state.ts';
import { isInPhase, mustFinish } from './phases.ts';
import { revert } from './reversal.ts';
import { awaitServices } from './service-verdict.ts';
import { asideNameOf, installStaging, isReturnMove, stagedNameOf } from './staging.ts';
import { resumeUsers, unstoppedNotes } from './volume-users.ts';

/** Stamps are written in the background. This covers a node that answers. */
const STAMP_WAIT_MS_MAX = 10_000;
const GAPS_MAX = 5;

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
    const rejoined = await findRejoinedCopies(run);
    await switchPins(run, await installStaging(run, (volume) => staged(volume).labels, rejoined), staged, rejoined);
  } catch (error) {
    if (!(error instanceof OperationFailure && mustFinish(run.operation))) throw error;
    await run.save({ phase: 'reverting', parameters: INSTALLATION_STATE.write({ failure: error.message }) });
  }
}

/** In one transaction, pins the volumes to the target node and lets their users start. */
async function switchPins(
  run: OperationRun,
  { setAside, empty }: Awaited<ReturnType<typeof installStaging>>,
  staged: (volume: string) => StagedVolume,
  rejoined: readonly string[],
): Promise<void> {
  const { view, operation, context } = run;
  const { id, kind, volumes, targetNodeId: nodeId } = operation;
  const placements = volumes.map((name): Placement => {
    const { nodeId: from = '', formerNodeId, copies, lastRestore } = view.get('pin', name) ?? {};
    return {
      nodeId: from,
      ...(formerNodeId !== undefined && { formerNodeId }),
      ...(copies && { copies }),
      ...(lastRestore && { lastRestore }),
    };
  });
  const nowMs = context.clock.wallTimeMs();
  const parameters = INSTALLATION_STATE.write({ before: placements, setAside, empty });
  await run.save({ phase: 'starting', stopsUsers: false, parameters }, (pin) => {
    const switched = pinAt(view, pin.id, nodeId, { created: true });
    // The engine knows better than the pin whether there was a copy.
    const located = rejoined.includes(pin.id) ? withRejoinedNode(pin, nodeId) : pin;
    const wasFound = located.nodeId === nodeId && setAside.includes(pin.id);
    const records = succeededRecords(wasFound ? { ...located, unused: false, missing: false } : located, {
      nodeId,
      nowMs,
      identity: staged(pin.id).identity ?? currentCopyOf(pin)?.identity ?? id,
      replacedBy: kind === 'restore' ? id : undefined,
      asideReplacedBy: isReturnMove(operation) ? id : undefined,
      asideName: setAside.includes(pin.id) ? asideNameOf(operation, pin.id) : undefined,
      formerName: stagedNameOf(operation, pin.id),
      gaps: gapsOf(pin, staged(pin.id), nowMs),
    });
    const isUndoable = kind === 'restore' || isReturnMove(operation);
    if (!isUndoable) return withCopyRecords(switched, records);
    const replaced = records.find(({ replacedBy }) => replacedBy === id);
    const present = runsInVolume(view, pin);
    const runs = {
      completed: lastRunsOf(view, pin.stack),
      restored: staged(pin.id).runs ?? present,
      // A move back replaces the copy that the failed move left behind, and not the present data.
      replaced: kind === 'restore' ? present : present.filter((one) => one.endedAtMs <= (replaced?.retiredAtMs ?? 0)),
    };
    const former = kind === 'restore' ? view.get('node', pin.nodeId)?.status : undefined;
    const loss = former?.state === 'down' && { nodeLostAtMs: former.sinceAtMs };
    const lastRestore = { operationId: id, volumes, hadCopy: replaced !== undefined, runs, ...loss };
    return withCopyRecords({ ...switched, lastRestore }, records);
  });
}

function gapsOf(
  pin: VolumePin,
  { dataAtMs, snapshotId, gaps = [] }: StagedVolume,
  nowMs: number,
): DataGaps | undefined {
  if (dataAtMs === undefined) return currentCopyOf(pin)?.gaps;
  const gap = { fromMs: dataAtMs, untilMs: nowMs, ...(snapshotId !== undefined && { snapshotId }) };
  return { items: [...gaps, gap].slice(-GAPS_MAX) };
}

async function judge(run: OperationRun): Promise<void> {
  if (run.operation.sourceNodeId === run.operation.targetNodeId) await resumeUsers(run);
  const { unhealthy, isRegression, notes } = await awaitServices(run, true);
  const host = hostnameIn(run.view, run.operation.targetNodeId);
  const hasFormerNode = run.view.get('node', run.operation.sourceNodeId) !== undefined;
  if (isRegression && hasFormerNode) {
    const place = run.operation.kind === 'move' ? `on node ${host}` : 'with the restored data';
    const failure = `A service that was healthy did not work ${place}. ${unhealthy}`;
    return run.save({ phase: 'reverting', stopsUsers: true, parameters: INSTALLATION_STATE.write({ failure }) });
  }
  const { volumes } = run.operation;
  const isStamped = (name: string): boolean =>
    copyRecordsOf(run.view.get('pin', name)).every(({ stamped, nodeId }) => stamped || !run.isReachable(nodeId));
  await run.waitUntil(() => volumes.every(isStamped), STAMP_WAIT_MS_MAX);
  const { setAside, empty } = INSTALLATION_STATE.read(run.operation);
  const asideNotes = setAside.map((name) => {
    const copy = `the volume "${asideNameOf(run.operation, name)}"`;
    return empty.includes(name)
      ? `The volume "${name}" was empty on node ${host}. For an undo, it is kept there as ${copy}.`
      : `The data that node ${host} had in "${name}" is kept there as ${copy}.`;
  });
  await run.save({
    notes: [...asideNotes, ...leftBehindNotes(run), ...unstoppedNotes(run), ...notes],
    parameters: INSTALLATION_STATE.write({ isJudged: true, before: undefined }),
    ...(unhealthy !== '' && { unhealthy }),
  });
}

/** A node that is away may have lost its copy. */
function leftBehindNotes(run: OperationRun): readonly string[] {
  const { kind, sourceNodeId, targetNodeId, volumes } = run.operation;
  if (kind !== 'restore' || sourceNodeId === targetNodeId || !run.isReachable(sourceNodeId)) return [];
  const host = hostnameIn(run.view, sourceNodeId);
  return volumes
    .filter((name) => replacedCopyOf(run.view.get('pin', name))?.nodeId === sourceNodeId)
    .map((name) => `The data that was replaced stays on node ${host}, in its stale copy of "${name}".`);
}
