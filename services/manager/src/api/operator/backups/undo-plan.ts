import { compareText } from '@skep/base';
import type {
  CompletedRun,
  DataGaps,
  UndoVolumeRestoreRequest,
  UndoVolumeRestoreResponse,
  VolumeCopyRecord,
  VolumePin,
} from '@skep/contracts';
import { hostnameIn, minuteOf, replacedCopyOf, restoredTogether, shortSnapshotId } from '@skep/objects';
import { lastRunsOf } from '@skep/orchestration';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { restoredLabels } from '../../../volumes/backups/staging/restored-labels.ts';
import { isAway, standaloneRefusal, targetRefusal } from '../../../volumes/local-volumes/moves/move-refusals.ts';
import { firstBusyRefusal, startOperation } from '../../../volumes/local-volumes/operations/operation-records.ts';
import { RESTORE_STATE } from '../../../volumes/local-volumes/operations/operation-state.ts';
import { temporaryNameOf } from '../../../volumes/local-volumes/operations/staging.ts';
import { resolvePin } from '../local-volumes/resolve-pin.ts';
import type { OperationFacts, StartPlan } from './backup-plan.ts';
import { planHostFolder } from './host-folder.ts';
import { migrationWarnings } from '../../../volumes/backups/staging/migration-warnings.ts';
import { separationWarnings } from './restore-target.ts';

/** The change that starts to swap back what a restore replaced, in all of its volumes. Throws RpcError if it cannot. */
export function planUndo(
  view: StoreView,
  { name, force }: UndoVolumeRestoreRequest,
  { principal, id, nowMs, stack, release }: OperationFacts,
): StartPlan<UndoVolumeRestoreResponse> {
  const pin = resolvePin(view, principal, name);
  if (pin.lastRestore?.stack !== undefined && force !== true) {
    refuse(
      `The volume "${name}" was restored with its stack. Run "swarmctl stack restore --undo ${pin.stack}". ` +
        "To undo only this volume's restore, add --force.",
    );
  }
  const pins = restoredTogether(pin, view.list('pin'))
    .map((one) => resolvePin(view, principal, one.id))
    .sort((a, b) => compareText(a.id, b.id));
  refuse(firstBusyRefusal([pin, ...pins]));
  const { nodeId: targetNodeId, retiredAtMs = 0, gaps } = mustFindReplaced(view, pin, pins);
  const { nodeLostAtMs, hasLaterAttempt } = pin.lastRestore ?? {};
  const replacedAtMs = nodeLostAtMs ?? retiredAtMs;
  if (hasLaterAttempt === true && force !== true) {
    refuse(
      `The latest restore of volume "${name}" did not succeed, so there is nothing to undo. ` +
        `To undo the one before it, and return to the data from ${minuteOf(replacedAtMs)}, add --force.`,
    );
  }
  const volumes = pins.map((one) => one.id);
  const node = view.get('node', targetNodeId);
  if (node === undefined) throw cannotUndo(name, 'the node with the replaced data has left the cluster');
  if (targetNodeId !== pin.nodeId && isAway(node)) {
    throw cannotUndo(name, `node ${hostnameIn(view, node.id)}, which has the replaced data, is ${node.status.state}`);
  }
  if (targetNodeId !== pin.nodeId) refuse(standaloneRefusal(view, volumes) ?? targetRefusal(view, volumes, node));
  const runsOf = ({ lastRestore, stack }: VolumePin): readonly CompletedRun[] =>
    lastRestore?.runs?.replaced ?? lastRunsOf(view, stack, replacedAtMs);
  const { folder, warnings: ofFolder } = planHostFolder(view, principal, name, targetNodeId);
  const parameters = RESTORE_STATE.write({
    volume: name,
    ...(folder && { folder }),
    ...(release && { release }),
    // A volume that did not exist becomes empty.
    copies: pins.map((one, index) => replacedCopyOf(one)?.name ?? temporaryNameOf(id, index)),
    staged: pins.map((one) => ({
      labels: restoredLabels(one, { labels: {} }),
      identity: replacedCopyOf(one)?.identity,
      dataAtMs: replacedAtMs,
      gaps: replacedCopyOf(one)?.gaps?.items,
      runs: runsOf(one),
    })),
  });
  const { operation, change } = startOperation(pins, { id, kind: 'restore', nowMs, targetNodeId, parameters, stack });
  const warnings = [
    ...ofFolder,
    ...(nodeLostAtMs === undefined ? [] : [describeLoss(hostnameIn(view, targetNodeId), nodeLostAtMs)]),
    ...(gaps ? [describeGaps(gaps)] : []),
    ...(stack ? [] : separationWarnings(view, volumes, targetNodeId)),
    ...(release?.number === undefined ? migrationWarnings(view, pins, runsOf(pin)) : []),
  ];
  return { kind: 'change', change, result: () => ({ operation, replacedAtMs, warnings }) };
}

/** One of the copies that the pin's latest restore replaced. Throws RpcError unless all of its volumes can return. */
function mustFindReplaced(view: StoreView, pin: VolumePin, pins: readonly VolumePin[]): VolumeCopyRecord {
  const restoreOf = (one: VolumePin): string | undefined =>
    one.lastRestore?.operationId ?? replacedCopyOf(one)?.replacedBy;
  const copy = pins.map(replacedCopyOf).find((one) => one !== undefined && one.replacedBy === restoreOf(pin));
  if (copy === undefined) {
    const wasRestored = (pin.lastRestore ?? pin.backup?.restoredAtMs) !== undefined;
    throw cannotUndo(pin.id, wasRestored ? 'no copy is known to have the data that it replaced' : 'none has succeeded');
  }
  if (pins.length < (pin.lastRestore?.volumeCount ?? 0)) {
    throw cannotUndo(pin.id, 'one of its volumes was since removed, or restored again');
  }
  const findObstacle = (other: VolumePin): string | undefined => {
    const own = replacedCopyOf(other);
    if (own === undefined && other.lastRestore?.hadCopy !== false) return 'has no copy of its former data';
    if (restoreOf(other) !== copy.replacedBy) return 'has been restored again since';
    if (other.nodeId !== pin.nodeId) return 'is no longer on the same node';
    if (own === undefined || own.nodeId === copy.nodeId) return undefined;
    return `has its former data on another node, ${hostnameIn(view, own.nodeId)}`;
  };
  for (const other of pins) {
    const obstacle = findObstacle(other);
    if (obstacle !== undefined) throw cannotUndo(pin.id, `it included the volume "${other.id}", which ${obstacle}`);
  }
  return copy;
}

function describeLoss(host: string, atMs: number): string {
  return `Node ${host} was lost at ${minuteOf(atMs)}. Its data has later writes only if its tasks went on running.`;
}

/** Names the events that bound each gap, since their dates are only as right as the clocks were. */
function describeGaps({ items }: DataGaps): string {
  const periods = items.map(({ fromMs, untilMs, snapshotId }) => {
    const [from, until] =
      snapshotId === undefined
        ? ['its replacement', 'the undo that brought it back']
        : [`the backup ${shortSnapshotId(snapshotId)}`, 'its restore'];
    return `between ${from} (dated ${minuteOf(fromMs)}) and ${until} (dated ${minuteOf(untilMs)})`;
  });
  const list =
    periods.length > 2 ? `${periods[0]}, and in ${periods.length - 1} later periods` : periods.join(', and ');
  return `That data came from an earlier restore or undo, so it lacks what was written ${list}.`;
}

function cannotUndo(name: string, reason: string): RpcError {
  return new RpcError(
    'failed-precondition',
    `Cannot undo the latest restore of volume "${name}": ${reason}. ` +
      `Restore a backup instead, or run "swarmctl volume inspect ${name}" to see its copies.`,
  );
}

function refuse(refusal: string | undefined): void {
  if (refusal !== undefined) throw new RpcError('failed-precondition', refusal);
}
