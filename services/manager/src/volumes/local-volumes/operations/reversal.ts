// Takes an installation back. What services wrote to the installed data is never deleted.
import type { Task, VolumeOperation, VolumePin } from '@skep/contracts';
import {
  ADOPTION,
  copyRecordsOf,
  currentCopyOf,
  hostnameIn,
  replacedCopyOf,
  succeededRecords,
  withCopyRecords,
} from '@skep/objects';
import { pinAt, tasksMounting } from '@skep/scheduling';
import { Interruption, OperationFailure } from '../operation-errors.ts';
import type { OperationGroup } from './operation-group.ts';
import type { OperationRun } from './operation-run.ts';
import { INSTALLATION_STATE, MOVE_STATE, RESTORE_STATE } from './operation-state.ts';
import { isInPhase, type Phase } from './phases.ts';
import {
  hasChangedSinceInstall,
  rescuedNameOf,
  rescueInstalled,
  stagedNameOf,
  swappedBy,
  uninstallStaging,
} from './staging.ts';
import { awaitAllStopped, resumeUsers } from './volume-users.ts';

/** A task that ran for less than this counts as never having served. */
const SERVED_MS_MIN = 1_000;

/** How a part ends its reversal. */
interface Reversal {
  readonly notes?: readonly string[];
  readonly change: (pin: VolumePin) => VolumePin;
}

/**
 * For a restore that has failed during its swap or its reversal. False if it can end now, because it has changed no
 * pinned copy, or nothing more can be put back.
 */
export async function maybeBeginReversal(group: OperationGroup, error: string): Promise<boolean> {
  const { lead, parts, stack } = group;
  if (lead.operation.kind !== 'restore' || !group.isIn('installing', 'releasing', 'reverting')) return false;
  const nextOf = ({ view, operation }: OperationRun): Phase => {
    const hasChanged = operation.sourceNodeId === operation.targetNodeId || isInPhase(operation, 'reverting');
    return hasChanged && view.get('node', operation.sourceNodeId) !== undefined ? 'reverting' : 'withdrawing';
  };
  if (stack === undefined && nextOf(lead) === 'withdrawing') return false;
  if (parts.every((run) => isInPhase(run.operation, nextOf(run)))) return false;
  const failure = [INSTALLATION_STATE.read(lead.operation).failure, error].filter(Boolean).join(' ');
  await group.save((run) => ({ phase: nextOf(run), parameters: INSTALLATION_STATE.write({ failure }) }));
  return true;
}

/** Continues the phase "reverting", and ends in "reverted" unless another move has to take the volumes back. */
export async function revert(group: OperationGroup): Promise<void> {
  const { lead, stack } = group;
  await awaitAllStopped(group);
  const reversals = new Map(await group.each(async (run) => [run, await takeBack(run)] as const));
  const { release } = INSTALLATION_STATE.read(lead.operation);
  if (stack && release) await lead.context.releases.takeBack(stack, release, lead.signal);
  const parameters = INSTALLATION_STATE.write({ before: undefined });
  await group.save(
    (run) => ({ phase: 'reverted', stopsUsers: false, notes: reversals.get(run)?.notes ?? [], parameters }),
    (pin, run) => reversals.get(run)?.change(pin) ?? pin,
  );
  await resumeUsers(group);
}

async function takeBack(run: OperationRun): Promise<Reversal> {
  const { kind, sourceNodeId, targetNodeId } = run.operation;
  const isInPlace = sourceNodeId === targetNodeId;
  const awaitsTarget = kind === 'move' || (isInPlace && isInPhase(run.operation, 'reverting'));
  const hasTarget = awaitsTarget || run.isReachable(targetNodeId);
  if (hasTarget) await mustBeUnused(run);
  const { before, isUnchanged, isWritten } = INSTALLATION_STATE.read(run.operation);
  if (before !== undefined && !isUnchanged && !isWritten) {
    if (!hasTarget) return leaveWrittenCopy(run);
    const isUndo = kind === 'restore' && RESTORE_STATE.read(run.operation).copies.length > 0;
    const isKept = isUndo || (await hasChangedSinceInstall(run));
    if (isKept && kind === 'move' && hasServedOnTarget(run.timed)) return failForReturnMove(run);
    if (isKept && !isInPlace && !isUndo) return leaveWrittenCopy(run);
    await run.save({
      parameters: INSTALLATION_STATE.write({ isWritten: isKept, isUnchanged: !isKept }),
      notes: isKept ? keptNotes(run, (name) => rescuedNameOf(run.operation, name), isUndo) : [],
    });
  }
  if (!hasTarget) return { change: (pin) => withAbandonedSwap(formerPin(run, pin), run.operation) };
  if (INSTALLATION_STATE.read(run.operation).isWritten) await rescueInstalled(run);
  await uninstallStaging(run);
  return { change: (pin) => formerPin(run, pin) };
}

/** If the operation leaves its target node in the middle of a swap, no undo can trust the copies that took part. */
export function withAbandonedSwap(pin: VolumePin, operation: VolumeOperation): VolumePin {
  const copy = replacedCopyOf(pin);
  const isSwapping =
    isInPhase(operation, 'installing', 'reverting', 'withdrawing') && swappedBy(operation).includes(pin.id);
  if (!isSwapping || copy?.nodeId !== operation.targetNodeId) return pin;
  if (copy.name !== pin.id && copy.name !== stagedNameOf(operation, pin.id)) return pin;
  return withCopyRecords(
    pin,
    copyRecordsOf(pin).filter((one) => one !== copy),
  );
}

/** Throws if a container on the target node uses the volumes. The wait for users skips a node that was away. */
async function mustBeUnused(run: OperationRun): Promise<void> {
  const { targetNodeId, volumes } = run.operation;
  const [user] = await run.node(targetNodeId).usersOf(volumes);
  if (user !== undefined) throw new Interruption(`the container ${user.name} still used the volume`);
}

/** The pin as it was before its switch. */
function formerPin({ view, operation }: OperationRun, pin: VolumePin): VolumePin {
  const { volumes, targetNodeId } = operation;
  const before = INSTALLATION_STATE.read(operation).before?.[volumes.indexOf(pin.id)];
  if (before === undefined) return pin;
  const {
    copies: _,
    formerNodeId: __,
    lastRestore: ___,
    ...back
  } = pinAt(view, pin.id, before.nodeId, { created: true });
  const former = { ...back, ...before, ...(before.nodeId !== targetNodeId && { formerNodeId: targetNodeId }) };
  // The stamps were changed at the switch.
  return withCopyRecords(
    former,
    copyRecordsOf(former).map((record) => ({ ...record, stamped: false })),
  );
}

/** Whether a client may have been told that a write was stored there. Without the tasks' history, it may. */
function hasServedOnTarget({ view, operation }: OperationRun['timed']): boolean {
  const { volumes, targetNodeId, startedAtMs } = operation;
  const tasks = volumes
    .flatMap((name) => tasksMounting(view, name, targetNodeId))
    .filter(({ meta }) => meta.createdAtMs >= startedAtMs);
  const hasServed = ({ status: { runningSinceMs, timestampMs, appliedAtMs = timestampMs } }: Task): boolean =>
    runningSinceMs !== undefined && appliedAtMs - runningSinceMs >= SERVED_MS_MIN;
  return tasks.length === 0 || tasks.some(hasServed);
}

/** Fails the move and asks for a move back, which the runner starts. Only that can return the new writes. */
async function failForReturnMove(run: OperationRun): Promise<never> {
  const { volumes } = run.operation;
  await run.save({ parameters: MOVE_STATE.write({ before: undefined, returnId: run.context.random.objectId() }) });
  throw new OperationFailure(
    `${INSTALLATION_STATE.read(run.operation).failure} The volume is being moved back with what was written there. ` +
      `Follow that with "swarmctl volume wait ${volumes[0]}".`,
  );
}

/** Leaves the target's copy as it is and returns to the source's, because a failed program may have damaged it. */
function leaveWrittenCopy(run: OperationRun): Reversal {
  const { id, sourceNodeId: nodeId } = run.operation;
  const nowMs = run.context.clock.wallTimeMs();
  const change = (pin: VolumePin): VolumePin => {
    const former = formerPin(run, pin);
    const { identity = id, gaps } = currentCopyOf(former) ?? {};
    return withCopyRecords(former, succeededRecords(pin, { nodeId, identity, gaps, nowMs, replacedBy: ADOPTION }));
  };
  return { notes: keptNotes(run, (name) => name), change };
}

function keptNotes(
  { view, operation }: OperationRun,
  copyOf: (volume: string) => string,
  isUndo = false,
): readonly string[] {
  const host = hostnameIn(view, operation.targetNodeId);
  return operation.volumes.map((name) => {
    const data = isUndo ? `The data that the undo had put in "${name}"` : `What was written to "${name}" meanwhile`;
    return `${data} stays in a stale copy, "${copyOf(name)}" on node ${host}.`;
  });
}
