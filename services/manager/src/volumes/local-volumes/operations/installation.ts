// The end of a move or a restore: the staged data goes into service, and stays only if the services work with it.

import type { DataGaps, StackRestoreRecord, VolumePin } from '@skep/contracts';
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
import { revisionDigestOf } from '../../../state/revision-content.ts';
import { findRejoinedCopies, withRejoinedNode } from '../copies/rejoined.ts';
import { OperationFailure } from '../operation-errors.ts';
import type { OperationGroup } from './operation-group.ts';
import type { OperationRun } from './operation-run.ts';
import { INSTALLATION_STATE, type Placement, type StagedVolume } from './operation-state.ts';
import { mustFit } from './pin-writes.ts';
import { revert } from './reversal.ts';
import { judgeInstallation } from './service-verdict.ts';
import { asideNameOf, checkInstallation, installStaging, isReturnMove, stagedNameOf } from './staging.ts';
import { resumeUsers, unstoppedNotes } from './volume-users.ts';

/** How long to wait for the stamps, which are written in the background. It is enough for a node that answers. */
const STAMP_WAIT_MS_MAX = 10_000;
const GAPS_MAX = 5;
const DIGEST_ROOM = '0'.repeat(64);

type StagedOf = (volume: string, part: OperationRun) => StagedVolume;

/** What a part's swap has found on its target node. */
type Swap = Record<'setAside' | 'empty' | 'rejoined', readonly string[]>;

/**
 * Continues from the phase in which the users are stopped and the staged data is complete, or from any later one.
 * Rejects with OperationFailure after it has put the former data back.
 */
export async function completeInstallation(group: OperationGroup, staged: StagedOf): Promise<void> {
  const { lead, stack } = group;
  if (!group.isIn('starting', 'reverting', 'withdrawing', 'reverted')) await install(group, staged);
  if (group.isIn('starting') && !INSTALLATION_STATE.read(lead.operation).isJudged) await judge(group);
  if (group.isIn('starting')) return;
  if (group.isIn('reverting', 'withdrawing')) await revert(group);
  const { unhealthy } = await judgeInstallation(group, false);
  const former = stack === undefined ? 'The former data is back.' : 'The former data and revision are back.';
  const outcome = lead.operation.kind === 'move' ? 'The volume is back on its node.' : former;
  throw new OperationFailure(
    [INSTALLATION_STATE.read(lead.operation).failure, outcome, unhealthy].filter(Boolean).join(' '),
  );
}

/** Fails if the switch of the pins, which is the largest change, could not be stored. It comes before the stop. */
export function mustFitInstallation(group: OperationGroup, staged: StagedOf): void {
  const largest = ({ operation: { volumes } }: OperationRun): Swap => ({
    setAside: volumes,
    empty: volumes,
    rejoined: [],
  });
  const stack = group.stack && { id: group.stack.id, volumeCount: 0, revision: 0, revisionDigest: DIGEST_ROOM };
  mustFit(group.lead.view, group.pinsWith(...switchOf(largest, staged, stack)));
}

/** A stack gets its revision between the swap and the switch of its pins, while none of its tasks runs. */
async function install(group: OperationGroup, staged: StagedOf): Promise<void> {
  const { lead, stack } = group;
  const { release } = INSTALLATION_STATE.read(lead.operation);
  const swaps = group.isIn('releasing') ? undefined : await swap(group, staged);
  const swapOf = (run: OperationRun): Swap => {
    const { setAside, empty, rejoined } = swaps?.get(run) ?? INSTALLATION_STATE.read(run.operation);
    return { setAside, empty, rejoined };
  };
  if (stack === undefined || release === undefined) return group.save(...switchOf(swapOf, staged, undefined));
  await group.save((run) => ({ phase: 'releasing', parameters: INSTALLATION_STATE.write(swapOf(run)) }));
  const former = await lead.context.releases.restore(stack, release, lead.signal);
  const record = { revision: former.number, revisionDigest: revisionDigestOf(former) };
  await group.save(...switchOf(swapOf, staged, { id: stack.id, volumeCount: group.volumes.length, ...record }));
}

async function swap(group: OperationGroup, staged: StagedOf): Promise<ReadonlyMap<OperationRun, Swap>> {
  const { parts } = group;
  const checked = await group.each(async (run) => ({
    rejoined: await findRejoinedCopies(run),
    created: await checkInstallation(run),
  }));
  if (!group.isIn('installing')) {
    await group.save((run) => {
      const { created = [] } = checked[parts.indexOf(run)] ?? {};
      return { phase: 'installing', parameters: INSTALLATION_STATE.write({ created }) };
    });
  }
  const swaps = await group.each(async (run) => {
    const { rejoined = [] } = checked[parts.indexOf(run)] ?? {};
    return [run, { ...(await installStaging(run, (name) => staged(name, run).labels, rejoined)), rejoined }] as const;
  });
  return new Map(swaps);
}

/** What is saved, in one transaction, to pin the volumes to their target nodes and let their users start. */
function switchOf(
  swapOf: (run: OperationRun) => Swap,
  staged: StagedOf,
  stack: StackRestoreRecord | undefined,
): Parameters<OperationGroup['save']> {
  return [
    (run) => {
      const { setAside, empty } = swapOf(run);
      const before = run.operation.volumes.map((name) => placementOf(run.view.get('pin', name)));
      return {
        phase: 'starting',
        stopsUsers: false,
        parameters: INSTALLATION_STATE.write({ before, setAside, empty }),
      };
    },
    (pin, run) => switchedPin(run, pin, { ...swapOf(run), staged: staged(pin.id, run), stack }),
  ];
}

function placementOf(pin: VolumePin | undefined): Placement {
  const { nodeId = '', formerNodeId, copies, lastRestore } = pin ?? {};
  return {
    nodeId,
    ...(formerNodeId !== undefined && { formerNodeId }),
    ...(copies && { copies }),
    ...(lastRestore && { lastRestore }),
  };
}

function switchedPin(
  { view, operation, context }: OperationRun,
  pin: VolumePin,
  {
    setAside,
    rejoined,
    staged,
    stack,
  }: Swap & { readonly staged: StagedVolume; readonly stack: StackRestoreRecord | undefined },
): VolumePin {
  const { id, kind, volumes, targetNodeId: nodeId } = operation;
  const nowMs = context.clock.wallTimeMs();
  const switched = pinAt(view, pin.id, nodeId, { created: true });
  // The engine knows better than the pin whether there was a copy.
  const located = rejoined.includes(pin.id) ? withRejoinedNode(pin, nodeId) : pin;
  const wasFound = located.nodeId === nodeId && setAside.includes(pin.id);
  const records = succeededRecords(wasFound ? { ...located, unused: false, missing: false } : located, {
    nodeId,
    nowMs,
    identity: staged.identity ?? currentCopyOf(pin)?.identity ?? id,
    replacedBy: kind === 'restore' ? id : undefined,
    asideReplacedBy: isReturnMove(operation) ? id : undefined,
    asideName: setAside.includes(pin.id) ? asideNameOf(operation, pin.id) : undefined,
    formerName: stagedNameOf(operation, pin.id),
    gaps: gapsOf(pin, staged, nowMs),
  });
  const isUndoable = kind === 'restore' || isReturnMove(operation);
  if (!isUndoable) return withCopyRecords(switched, records);
  const replaced = records.find(({ replacedBy }) => replacedBy === id);
  const present = runsInVolume(view, pin);
  const runs = {
    completed: lastRunsOf(view, pin.stack),
    restored: staged.runs ?? present,
    // A move back replaces the copy that the failed move left behind, and not the present data.
    replaced: kind === 'restore' ? present : present.filter((one) => one.endedAtMs <= (replaced?.retiredAtMs ?? 0)),
  };
  const former = kind === 'restore' ? view.get('node', pin.nodeId)?.status : undefined;
  const loss = former?.state === 'down' && { nodeLostAtMs: former.sinceAtMs };
  const lastRestore = {
    operationId: id,
    volumes,
    hadCopy: replaced !== undefined,
    runs,
    ...loss,
    ...(stack && { stack }),
  };
  return withCopyRecords({ ...switched, lastRestore }, records);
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

async function judge(group: OperationGroup): Promise<void> {
  const { lead, parts } = group;
  const isInPlace = ({ operation }: OperationRun): boolean => operation.sourceNodeId === operation.targetNodeId;
  await resumeUsers(group, parts.filter(isInPlace));
  const { unhealthy, isRegression, notes } = await judgeInstallation(group, true);
  if (isRegression && parts.every(({ view, operation }) => view.get('node', operation.sourceNodeId) !== undefined)) {
    const { kind, targetNodeId } = lead.operation;
    const place = kind === 'move' ? `on node ${hostnameIn(lead.view, targetNodeId)}` : 'with the restored data';
    const failure = `A service that was healthy did not work ${place}. ${unhealthy}`;
    return group.save({ phase: 'reverting', stopsUsers: true, parameters: INSTALLATION_STATE.write({ failure }) });
  }
  const isStamped = (name: string): boolean =>
    copyRecordsOf(lead.view.get('pin', name)).every(({ stamped, nodeId }) => stamped || !lead.isReachable(nodeId));
  await lead.waitUntil(() => group.volumes.every(isStamped), STAMP_WAIT_MS_MAX);
  await group.save((run) => ({
    notes: [...asideNotes(run), ...leftBehindNotes(run), ...unstoppedNotes(run), ...notes],
    parameters: INSTALLATION_STATE.write({ isJudged: true, before: undefined }),
    ...(unhealthy !== '' && { unhealthy }),
  }));
}

function asideNotes({ view, operation }: OperationRun): readonly string[] {
  const host = hostnameIn(view, operation.targetNodeId);
  const { setAside, empty } = INSTALLATION_STATE.read(operation);
  return setAside.map((name) => {
    const copy = `the volume "${asideNameOf(operation, name)}"`;
    return empty.includes(name)
      ? `The volume "${name}" was empty on node ${host}. For an undo, it is kept there as ${copy}.`
      : `The data that node ${host} had in "${name}" is kept there as ${copy}.`;
  });
}

/** Notes on replaced data that stays on the source node. None if that is away, since it may have lost its copy. */
function leftBehindNotes(run: OperationRun): readonly string[] {
  const { kind, sourceNodeId, targetNodeId, volumes } = run.operation;
  if (kind !== 'restore' || sourceNodeId === targetNodeId || !run.isReachable(sourceNodeId)) return [];
  const host = hostnameIn(run.view, sourceNodeId);
  return volumes
    .filter((name) => replacedCopyOf(run.view.get('pin', name))?.nodeId === sourceNodeId)
    .map((name) => `The data that was replaced stays on node ${host}, in its stale copy of "${name}".`);
}
