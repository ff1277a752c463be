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
import type { OperationRun } from './operation-run.ts';
import { INSTALLATION_STATE, MOVE_STATE, RESTORE_STATE } from './operation-state.ts';
import { isInPhase } from './phases.ts';
import {
  hasChangedSinceInstall,
  rescuedNameOf,
  rescueInstalled,
  stagedNameOf,
  swappedBy,
  uninstallStaging,
} from './staging.ts';
import { awaitStopped, resumeUsers } from './volume-users.ts';

/** A task that ended sooner never came up. */
const SERVED_MS_MIN = 1_000;

/** Continues the phase "reverting", and ends in "reverted" unless another move has to take the volumes back. */
export async function revert(run: OperationRun): Promise<void> {
  const { kind, sourceNodeId, targetNodeId } = run.operation;
  const isInPlace = sourceNodeId === targetNodeId;
  await awaitStopped(run, 'stop');
  const hasTarget = kind === 'move' || isInPlace || run.isReachable(targetNodeId);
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
  if (hasTarget) {
    if (INSTALLATION_STATE.read(run.operation).isWritten) await rescueInstalled(run);
    await uninstallStaging(run);
  }
  const parameters = INSTALLATION_STATE.write({ before: undefined });
  await run.save({ phase: 'reverted', stopsUsers: false, parameters }, (pin) =>
    hasTarget ? formerPin(run, pin) : withAbandonedSwap(formerPin(run, pin), run.operation),
  );
  await resumeUsers(run);
}

/** If the operation leaves its target node in the middle of a swap, no undo can trust the copies that took part. */
export function withAbandonedSwap(pin: VolumePin, operation: VolumeOperation): VolumePin {
  const copy = replacedCopyOf(pin);
  const isSwapping = isInPhase(operation, 'installing', 'reverting') && swappedBy(operation).includes(pin.id);
  if (!isSwapping || copy?.nodeId !== operation.targetNodeId) return pin;
  if (copy.name !== pin.id && copy.name !== stagedNameOf(operation, pin.id)) return pin;
  return withCopyRecords(
    pin,
    copyRecordsOf(pin).filter((one) => one !== copy),
  );
}

/** The wait for the users skips a node that is away, which may have returned since. */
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

/** Only another move can take the new writes back. The runner starts it. */
async function failForReturnMove(run: OperationRun): Promise<never> {
  const { volumes } = run.operation;
  await run.save({ parameters: MOVE_STATE.write({ before: undefined, returnId: run.context.random.objectId() }) });
  throw new OperationFailure(
    `${INSTALLATION_STATE.read(run.operation).failure} The volume is being moved back with what was written there. ` +
      `Follow that with "swarmctl volume wait ${volumes[0]}".`,
  );
}

/** The source's copy goes back into service, because a program that failed may have damaged the target's. */
async function leaveWrittenCopy(run: OperationRun): Promise<void> {
  const { id, sourceNodeId: nodeId } = run.operation;
  const nowMs = run.context.clock.wallTimeMs();
  const parameters = INSTALLATION_STATE.write({ before: undefined });
  await run.save({ phase: 'reverted', stopsUsers: false, notes: keptNotes(run, (name) => name), parameters }, (pin) => {
    const former = formerPin(run, pin);
    const { identity = id, gaps } = currentCopyOf(former) ?? {};
    return withCopyRecords(former, succeededRecords(pin, { nodeId, identity, gaps, nowMs, replacedBy: ADOPTION }));
  });
  await resumeUsers(run);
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
