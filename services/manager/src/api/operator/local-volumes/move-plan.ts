import type { Principal } from '@skep/access';
import type { MoveVolumeRequest, MoveVolumeResponse } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import type { PlacementIndex } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { computeMove } from '../../../volumes/local-volumes/moves/compute-move.ts';
import { memberWarnings } from '../../../volumes/local-volumes/moves/members.ts';
import { startOperation } from '../../../volumes/local-volumes/operations/operation-records.ts';
import { resolveNode } from '../../../state/references.ts';
import type { WritePlan } from '../base/store-access.ts';
import { resolvePin } from './resolve-pin.ts';

interface MoveFacts {
  readonly principal: Principal;
  readonly id: string;
  readonly nowMs: number;
  readonly selfNodeId: string;
  readonly index: PlacementIndex;
}

/** The change that starts a move. Throws RpcError if the volume cannot move. */
export function planMove(
  view: StoreView,
  { name, node }: MoveVolumeRequest,
  { principal, id, nowMs, selfNodeId, index }: MoveFacts,
): WritePlan<MoveVolumeResponse> {
  const pin = resolvePin(view, principal, name);
  const decision = computeMove(view, pin, node === '' ? undefined : resolveNode(view, node, selfNodeId), index);
  if (decision.kind === 'refused') throw new RpcError('failed-precondition', decision.problem);
  const { pins, targetNodeId } = decision;
  const { operation, change } = startOperation(pins, { id, kind: 'move', nowMs, targetNodeId });
  const items = memberWarnings(view, operation.volumes, targetNodeId);
  return { kind: 'change', change, result: () => ({ operation, ...(items.length > 0 && { warnings: { items } }) }) };
}
