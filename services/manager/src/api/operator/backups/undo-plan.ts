import type { UndoVolumeRestoreResponse, VolumeCopyRecord, VolumePin } from '@skep/contracts';
import { replacedCopyOf } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { LEVEL_OF_VOLUME_COPIES, type StoreView } from '@skep/store';
import { restoredLabels } from '../../../volumes/backups/restored-labels.ts';
import { standaloneRefusal, targetRefusal } from '../../../volumes/local-volumes/moves/move-refusals.ts';
import { firstBusyRefusal, startOperation } from '../../../volumes/local-volumes/operations/operation-records.ts';
import { RESTORE_STATE } from '../../../volumes/local-volumes/operations/operation-state.ts';
import { refuseBelowLevel } from '../base/errors.ts';
import type { WritePlan } from '../base/store-access.ts';
import { resolvePin } from '../local-volumes/resolve-pin.ts';
import type { OperationFacts } from './backup-plan.ts';

/** The change that starts to swap back what a restore replaced, in all of its volumes. Throws RpcError if it cannot. */
export function planUndo(
  view: StoreView,
  name: string,
  { principal, id, nowMs }: OperationFacts,
): WritePlan<UndoVolumeRestoreResponse> {
  refuseBelowLevel(view, LEVEL_OF_VOLUME_COPIES, 'undo a restore');
  const pin = resolvePin(view, principal, name);
  const copy = replacedCopyOf(pin);
  const node = view.get('node', copy?.nodeId ?? '');
  if (copy === undefined || node === undefined) {
    const problem = copy === undefined ? 'No restore has replaced any data' : 'The node with the replaced data';
    throw new RpcError(
      'failed-precondition',
      `${problem} of the volume "${name}"${copy === undefined ? '' : ' has left the cluster'}. ` +
        `Run "swarmctl volume inspect ${name}" to see its copies.`,
    );
  }
  const copyOf = (one: VolumePin): VolumeCopyRecord | undefined => {
    const own = replacedCopyOf(one);
    return own?.replacedBy === copy.replacedBy && own?.nodeId === node.id ? own : undefined;
  };
  const others = view
    .list('pin')
    .filter((one) => one !== pin && one.nodeId === pin.nodeId && copyOf(one) !== undefined);
  const pins = [pin, ...others.map((one) => resolvePin(view, principal, one.id))];
  const volumes = pins.map((one) => one.id);
  const isMove = node.id !== pin.nodeId;
  const refusal =
    firstBusyRefusal(pins) ??
    (isMove ? (standaloneRefusal(view, volumes) ?? targetRefusal(view, volumes, node)) : undefined);
  if (refusal !== undefined) throw new RpcError('failed-precondition', refusal);
  const request = { id, kind: 'restore', nowMs, targetNodeId: node.id } as const;
  const ordered = startOperation(pins, request).operation.volumes.flatMap((one) => view.get('pin', one) ?? []);
  const staged = ordered.map((one) => ({
    labels: restoredLabels(one, { labels: {} }),
    identity: copyOf(one)?.identity,
  }));
  const copies = ordered.map((one) => copyOf(one)?.name ?? '');
  const parameters = RESTORE_STATE.write({ volume: name, copies, staged });
  const { operation, change } = startOperation(pins, { ...request, parameters });
  return { kind: 'change', change, result: () => ({ operation }) };
}
