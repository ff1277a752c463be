import { serviceCommandDenial } from '@skep/access';
import type { VerifyVolumeResponse, VolumeSnapshot } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { verifiedSetOf } from '../../../volumes/backups/policies/backup-sets.ts';
import { verifiedServiceOf } from '../../../volumes/backups/staging/data-checks.ts';
import { firstBusyRefusal, startOperation } from '../../../volumes/local-volumes/operations/operation-records.ts';
import { VERIFICATION_STATE } from '../../../volumes/local-volumes/operations/operation-state.ts';
import { deny } from '../base/errors.ts';
import { resolvePin } from '../local-volumes/resolve-pin.ts';
import type { OperationFacts, StartPlan } from './backup-plan.ts';

interface VerificationChoice {
  readonly snapshot: VolumeSnapshot;
  readonly targetNodeId: string;
  readonly isOfStack?: boolean;
  /** Volumes that another verification in the same change covers. */
  readonly taken?: readonly string[];
}

/** The change that starts a verification on a node. Throws RpcError if it cannot start. */
export function planVerification(
  view: StoreView,
  { snapshot, targetNodeId, isOfStack = false, taken = [] }: VerificationChoice,
  { principal, id, nowMs }: OperationFacts,
): StartPlan<VerifyVolumeResponse> {
  const pin = resolvePin(view, principal, snapshot.volume);
  const service = verifiedServiceOf(view, pin.id);
  deny(service && serviceCommandDenial(view, principal, service));
  const set = verifiedSetOf(view, pin, snapshot.method).filter((one) => !taken.includes(one.id));
  const refusal = firstBusyRefusal(set);
  if (refusal !== undefined) throw new RpcError('failed-precondition', refusal);
  const parameters = VERIFICATION_STATE.write({ volume: pin.id, snapshotId: snapshot.id, isOfStack });
  const { operation, change } = startOperation(set, { id, kind: 'verification', nowMs, targetNodeId, parameters });
  return { kind: 'change', change, result: () => ({ operation, snapshot }) };
}
