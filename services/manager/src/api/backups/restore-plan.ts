import { isInScope, objectDenial, type Principal, serviceCommandDenial, volumeNameDenial } from '@skep/access';
import type { RestoreVolumeRequest, RestoreVolumeResponse, VolumePin, VolumeSnapshot } from '@skep/contracts';
import { chooseSnapshot, EMPTY_META, mountsVolume, STACK_LABEL, VOLUME_COPY_OF_LABEL } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { fromRestoreParameters } from '../../backups/operation-parameters.ts';
import { policyOf } from '../../backups/volume-policies.ts';
import { startOperation } from '../../volume-data/operations/operation-records.ts';
import { deny } from '../base/errors.ts';
import type { WritePlan } from '../base/store-access.ts';
import { resolvePin } from '../volume-operations/resolve-pin.ts';
import type { OperationFacts } from './backup-plan.ts';
import { separationWarnings } from './restore-target.ts';

/** The Docker Engine's rule. */
const VOLUME_NAME = /^[a-zA-Z0-9][a-zA-Z0-9_.-]{1,254}$/;

/** Throws RpcError unless the caller may replace the volume's data. A volume without a pin is judged by its users. */
export function checkRestoredVolume(view: StoreView, principal: Principal, name: string): void {
  if (view.get('pin', name) !== undefined) return void resolvePin(view, principal, name);
  if (!VOLUME_NAME.test(name)) {
    throw new RpcError(
      'invalid-argument',
      `Invalid volume name "${name}". Use 2 to 255 letters, digits, "_", "." and "-".`,
    );
  }
  const users = servicesMounting(view, name);
  if (users.length === 0) deny(volumeNameDenial(view, principal, name));
  for (const { service } of users) deny(objectDenial(view, principal, { kind: 'service', object: service }));
}

/** A snapshot outside the caller's stacks is treated like one that does not exist. */
export function resolveSnapshot(
  view: StoreView,
  principal: Principal,
  request: RestoreVolumeRequest,
  snapshots: readonly VolumeSnapshot[],
): VolumeSnapshot {
  const volume = request.source || request.name;
  const visible = snapshots.filter(({ stack }) => isInScope(principal, stack));
  // Another stack may once have had a volume of this name.
  const own = visible.filter(({ stack }) => stack === view.get('pin', volume)?.stack);
  const candidates = request.snapshot === '' && own.length > 0 ? own : visible;
  const chosen = chooseSnapshot(candidates, {
    volume,
    reference: request.snapshot,
    clusterId: view.cluster()?.id ?? '',
  });
  if ('problem' in chosen) throw new RpcError('not-found', chosen.problem);
  return chosen;
}

/** The change that starts a restore. Throws RpcError if it cannot start. */
export function planRestore(
  view: StoreView,
  {
    name,
    snapshot,
    targetNodeId,
  }: { readonly name: string; readonly snapshot: VolumeSnapshot; readonly targetNodeId: string },
  { principal, id, nowMs }: OperationFacts,
): WritePlan<RestoreVolumeResponse> {
  const pin = view.get('pin', name) ?? provisionalPin(name, targetNodeId, stackFor(view, principal, name, snapshot));
  const isDump = snapshot.method === 'dump';
  const { serviceId, warnings } = isDump ? loaderOf(view, principal, name, snapshot) : { serviceId: '', warnings: [] };
  const { [STACK_LABEL]: labelled, [VOLUME_COPY_OF_LABEL]: _, ...labels } = pin.definition?.labels ?? snapshot.labels;
  const parameters = fromRestoreParameters({
    snapshotId: snapshot.id,
    sizeBytes: snapshot.sizeBytes,
    serviceId,
    isDump,
    labels: labelled === undefined || pin.stack === undefined ? labels : { ...labels, [STACK_LABEL]: pin.stack },
  });
  const { operation, change } = startOperation([pin], { id, kind: 'restore', nowMs, targetNodeId, parameters });
  const response = { operation, snapshot, warnings: [...warnings, ...separationWarnings(view, name, targetNodeId)] };
  return { kind: 'change', change, result: () => response };
}

/** It only carries the operation. If the restore fails, it binds nobody. */
function provisionalPin(id: string, nodeId: string, stack: string | undefined): VolumePin {
  const meta = EMPTY_META;
  return { id, meta, nodeId, unused: true, ...(stack !== undefined && { stack }) };
}

function stackFor(view: StoreView, { stacks }: Principal, name: string, snapshot: VolumeSnapshot): string | undefined {
  const [user] = servicesMounting(view, name);
  if (user !== undefined) return user.service.spec.annotations.labels[STACK_LABEL];
  if (name === snapshot.volume) return snapshot.stack;
  return [snapshot.stack, ...stacks].find((stack) => stack !== undefined && name.startsWith(`${stack}_`));
}

/** The service that loads a dump. None if the dump goes into a new volume as a file. */
function loaderOf(
  view: StoreView,
  principal: Principal,
  name: string,
  { id, volume }: VolumeSnapshot,
): { readonly serviceId: string; readonly warnings: readonly string[] } {
  const { service, policy } = policyOf(view, name) ?? {};
  if (service === undefined || policy?.restoreCommand.length === 0) {
    if (name !== volume && servicesMounting(view, name).length === 0) return { serviceId: '', warnings: [] };
    throw new RpcError(
      'failed-precondition',
      `The backup ${id.slice(0, 8)} is a dump, and no service has a restore command for the volume "${name}". ` +
        'Deploy the stack with x-backup.restore first. ' +
        `To get the dump as a file, run "swarmctl volume restore --from ${volume} NEW_VOLUME".`,
    );
  }
  deny(serviceCommandDenial(view, principal, service));
  const others = service.spec.task.container.mounts.filter(
    (mount) => mount.type !== 'tmpfs' && mount.source !== '' && !mount.readOnly && !mountsVolume(service, mount, name),
  );
  const warnings = others.map(
    ({ target }) => `Only this volume is restored. The restore command cannot change ${target}.`,
  );
  return { serviceId: service.id, warnings };
}
