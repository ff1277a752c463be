import { hasRole, type Principal, rootAccessDenial, serviceCommandDenial, volumeOptionsReachNode } from '@skep/access';
import { mustExist } from '@skep/base';
import type { BackUpVolumeRequest, BackUpVolumeResponse, StackOperation, VolumePin } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import type { Change, StoreView } from '@skep/store';
import { backupObstacleOf } from '../../../volumes/backups/backup-schedules.ts';
import { backupSetOf, methodOfSet } from '../../../volumes/backups/policies/backup-sets.ts';
import { commandsOf } from '../../../volumes/backups/recipes/policy-commands.ts';
import { type BackupPart, withBackup, withoutVerification } from '../../../volumes/backups/policies/stack-volumes.ts';
import { policyOf } from '../../../volumes/backups/policies/volume-policies.ts';
import { firstBusyRefusal, writePins } from '../../../volumes/local-volumes/operations/operation-records.ts';
import type { RestoredRelease } from '../../../volumes/local-volumes/operations/operation-state.ts';
import { deny } from '../base/errors.ts';
import { resolvePin } from '../local-volumes/resolve-pin.ts';

export interface OperationFacts {
  readonly principal: Principal;
  readonly id: string;
  readonly nowMs: number;
  /** Set for a part of a stack's restore. */
  readonly stack?: StackOperation | undefined;
  readonly release?: RestoredRelease;
}

/** The change that starts an operation, and the call's answer. */
export interface StartPlan<Response> {
  readonly kind: 'change';
  readonly change: Change;
  readonly result: () => Response;
}

/** The change that starts a backup. Throws RpcError if it cannot start. */
export function planBackup(
  view: StoreView,
  request: BackUpVolumeRequest,
  { principal, id, nowMs }: OperationFacts,
): StartPlan<BackUpVolumeResponse> {
  const pin = resolvePin(view, principal, request.name);
  const policy = policyOf(view, pin.id)?.policy;
  const method = request.method ?? policy?.method ?? 'pause';
  const set = backupSetOf(view, pin, method);
  const parts = [{ pins: set, method: request.method ?? methodOfSet(view, set, method) }];
  checkBackup(view, principal, parts);
  const pins = withBackup(view, parts, { allowsEmpty: request.allowEmpty }, { id, nowMs });
  const operation = mustExist(pins[0]?.operation, 'the backup');
  const isRisky = method === 'live' && policy?.method !== 'live';
  const warnings = isRisky ? ['A live copy of a database may not be usable. For one, use stop, pause or dump.'] : [];
  return { kind: 'change', change: writePins(pins), result: () => ({ operation, warnings }) };
}

/** Throws RpcError unless the caller may back up the parts, and they can start now. */
export function checkBackup(view: StoreView, principal: Principal, parts: readonly BackupPart[]): void {
  for (const { pins, method } of parts) {
    const pin = mustExist(pins[0], "a part's volume");
    const { service, policy } = policyOf(view, pin.id) ?? {};
    deny(
      method === 'dump'
        ? service && serviceCommandDenial(view, principal, service)
        : nodeFilesDenial(view, principal, pin),
    );
    if (method === 'dump' && commandsOf(policy).dump.length === 0) {
      throw new RpcError(
        'failed-precondition',
        `The volume "${pin.id}" has no dump command. ` +
          'Add "database" or "dump" to its x-backup, or choose another method.',
      );
    }
    const refusal = backupObstacleOf(view, pin) ?? firstBusyRefusal(pins.map(withoutVerification));
    if (refusal !== undefined) throw new RpcError('failed-precondition', refusal);
  }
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
