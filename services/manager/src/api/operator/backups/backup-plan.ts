import { hasRole, type Principal, rootAccessDenial, serviceCommandDenial, volumeOptionsReachNode } from '@skep/access';
import type { BackUpVolumeRequest, BackUpVolumeResponse, VolumePin } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { backupObstacleOf } from '../../../volumes/backups/backup-schedules.ts';
import { backupSetOf, methodOfSet } from '../../../volumes/backups/backup-sets.ts';
import { commandsOf } from '../../../volumes/backups/recipes/policy-commands.ts';
import { policyOf } from '../../../volumes/backups/volume-policies.ts';
import { firstBusyRefusal, startOperation } from '../../../volumes/local-volumes/operations/operation-records.ts';
import { BACKUP_STATE } from '../../../volumes/local-volumes/operations/operation-state.ts';
import { deny } from '../base/errors.ts';
import type { WritePlan } from '../base/store-access.ts';
import { resolvePin } from '../local-volumes/resolve-pin.ts';

export interface OperationFacts {
  readonly principal: Principal;
  readonly id: string;
  readonly nowMs: number;
}

/** The change that starts a backup. Throws RpcError if it cannot start. */
export function planBackup(
  view: StoreView,
  request: BackUpVolumeRequest,
  { principal, id, nowMs }: OperationFacts,
): WritePlan<BackUpVolumeResponse> {
  const pin = resolvePin(view, principal, request.name);
  const { service, policy } = policyOf(view, pin.id) ?? {};
  const method = request.method ?? policy?.method ?? 'pause';
  deny(
    method === 'dump'
      ? service && serviceCommandDenial(view, principal, service)
      : nodeFilesDenial(view, principal, pin),
  );
  if (method === 'dump' && commandsOf(policy).dump.length === 0) {
    throw new RpcError(
      'failed-precondition',
      `The volume "${pin.id}" has no dump command. Add "database" or "dump" to its x-backup, or choose another method.`,
    );
  }
  const set = backupSetOf(view, pin, method);
  const refusal = backupObstacleOf(view, pin) ?? firstBusyRefusal(set);
  if (refusal !== undefined) throw new RpcError('failed-precondition', refusal);
  const parameters = BACKUP_STATE.write({
    volume: pin.id,
    method: request.method ?? methodOfSet(view, set, method),
    isScheduled: false,
    allowsEmpty: request.allowEmpty,
  });
  const { operation, change } = startOperation(set, { id, kind: 'backup', nowMs, parameters });
  const isRisky = method === 'live' && policy?.method !== 'live';
  const warnings = isRisky ? ['A live copy of a database may not be usable. For one, use stop, pause or dump.'] : [];
  return { kind: 'change', change, result: () => ({ operation, warnings }) };
}

/** A backup of a bound directory could be restored into another volume, and read there. */
export function nodeFilesDenial(
  view: StoreView,
  principal: Principal,
  { id, nodeId, definition }: VolumePin,
): string | undefined {
  const reachesNode =
    (definition !== undefined && volumeOptionsReachNode(definition.driver, definition.driverOptions)) ||
    view.get('node', nodeId)?.description?.bindingVolumes?.names.includes(id) === true;
  if (!reachesNode || hasRole(principal, 'admin')) return undefined;
  return rootAccessDenial(principal, `The volume "${id}" has driver options`);
}
