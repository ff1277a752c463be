import {
  isInScope,
  objectDenial,
  type Principal,
  scopeDenial,
  serviceCommandDenial,
  volumeNameDenial,
} from '@skep/access';
import { compareText } from '@skep/base';
import type { RestoreVolumeRequest, RestoreVolumeResponse, Service, VolumePin, VolumeSnapshot } from '@skep/contracts';
import {
  chooseSnapshot,
  currentCopyOf,
  EMPTY_META,
  minuteOf,
  mountsVolume,
  setOf,
  shortSnapshotId,
  STACK_LABEL,
} from '@skep/objects';
import { runsInBackup } from '@skep/orchestration';
import { RpcError } from '@skep/ports';
import { newerCopyOffer, servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { backupSetOf, companionsOf, dumpCompanionsOf, isPlain } from '../../../volumes/backups/policies/backup-sets.ts';
import { restoredLabels } from '../../../volumes/backups/staging/restored-labels.ts';
import { withVerdict } from '../../../volumes/backups/verdicts/verification-status.ts';
import { commandsOf } from '../../../volumes/backups/recipes/policy-commands.ts';
import { policyOf } from '../../../volumes/backups/policies/volume-policies.ts';
import { memberWarnings } from '../../../volumes/local-volumes/moves/members.ts';
import { isAway } from '../../../volumes/local-volumes/moves/move-refusals.ts';
import { busyRefusal, startOperation } from '../../../volumes/local-volumes/operations/operation-records.ts';
import { RESTORE_STATE } from '../../../volumes/local-volumes/operations/operation-state.ts';
import { deny } from '../base/errors.ts';
import { resolvePin } from '../local-volumes/resolve-pin.ts';
import type { OperationFacts, StartPlan } from './backup-plan.ts';
import { planHostFolder } from './host-folder.ts';
import { migrationWarnings } from '../../../volumes/backups/staging/migration-warnings.ts';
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

/** To the caller, a snapshot outside its stacks does not exist. The audit log has the denial. */
export function resolveSnapshot(
  view: StoreView,
  principal: Principal,
  request: RestoreVolumeRequest,
  snapshots: readonly VolumeSnapshot[],
): VolumeSnapshot {
  const volume = request.source || request.name;
  const all = snapshots.filter((one) => one.volume === volume);
  const visible = all.filter((one) => isInScope(principal, one.stack));
  // Another stack may once have had a volume of this name.
  const own = visible.filter(({ stack }) => stack === view.get('pin', volume)?.stack);
  const candidates = request.snapshot === '' && own.length > 0 ? own : visible;
  const query = {
    volume,
    reference: request.snapshot,
    clusterId: view.cluster()?.id ?? '',
    identity: currentCopyOf(view.get('pin', volume))?.identity,
  };
  const chosen = chooseSnapshot(candidates, query);
  if (!('problem' in chosen)) return chosen;
  if (chosen.isAmbiguous === true) throw new RpcError('failed-precondition', chosen.problem);
  const meant = all.find((one) => !('problem' in chooseSnapshot([one], query)));
  const denial = meant && scopeDenial(principal, meant.stack, `backup of volume "${volume}"`);
  const cause = denial && new RpcError('permission-denied', denial);
  throw new RpcError('not-found', chosen.problem, { cause });
}

/** Throws RpcError if the default backup has failed its verification, or a copy has newer data. */
export function refuseDoubtfulDefault(
  view: StoreView,
  { name, source, snapshot: reference }: RestoreVolumeRequest,
  snapshot: VolumeSnapshot,
  snapshots: readonly VolumeSnapshot[],
): void {
  if (reference !== '') return;
  const commandFor = (id: string): string =>
    `swarmctl volume restore --snapshot ${id} ${source && `--from ${source} `}${name}`;
  const remedy = `To restore the latest backup all the same, run "${commandFor('latest')}".`;
  if (isRejected(view, snapshot, snapshots)) {
    throw new RpcError(
      'failed-precondition',
      `The latest backup of volume "${snapshot.volume}" has failed its verification. ` +
        `${describeAlternative(view, snapshot, snapshots, commandFor)} ${remedy} ` +
        `If a command in x-backup was at fault, correct it, and run "swarmctl volume verify ${snapshot.volume}".`,
    );
  }
  const newer = source === '' ? describeNewerData(view, name, snapshot) : '';
  if (newer !== '') throw new RpcError('failed-precondition', `${newer}${remedy}`);
}

/** Sentences that offer a copy of the volume which is newer than its backup. Empty if there is none. */
export function describeNewerData(view: StoreView, name: string, snapshot: VolumeSnapshot): string {
  const pin = view.get('pin', name);
  if (pin === undefined) return '';
  const node = view.get('node', pin.nodeId);
  const isLost = node === undefined || isAway(node) || pin.missing === true;
  const offer = pin.doubt?.conflict
    ? `${pin.doubt.conflict} `
    : isLost
      ? newerCopyOffer(view, pin, { atMs: snapshot.takenAtMs, generation: snapshot.generation })
      : '';
  return offer && `The volume "${name}" has newer data than its backup. ${offer}`;
}

function describeAlternative(
  view: StoreView,
  failed: VolumeSnapshot,
  snapshots: readonly VolumeSnapshot[],
  commandFor: (id: string) => string,
): string {
  const passed = snapshots
    .filter((one) => one.volume === failed.volume && one.stack === failed.stack && one.clusterId === failed.clusterId)
    .findLast((one) => one.identity === failed.identity && one.verified === true && !isRejected(view, one, snapshots));
  if (passed !== undefined) {
    const command = commandFor(shortSnapshotId(passed.id));
    return `The newest that has passed is from ${minuteOf(passed.takenAtMs)}: run "${command}".`;
  }
  return (
    'None has passed, so it is unknown whether its data is damaged or its service cannot run alone. ' +
    `For another one from "swarmctl volume backups ${failed.volume}", run "${commandFor('ID')}".`
  );
}

/** The snapshots of one stop are restored together, so one that has failed counts for all. */
function isRejected(view: StoreView, snapshot: VolumeSnapshot, snapshots: readonly VolumeSnapshot[]): boolean {
  return setOf(snapshots, snapshot).some((one) => withVerdict(view, one).verified === false);
}

export interface RestoreChoice {
  readonly name: string;
  readonly snapshot: VolumeSnapshot;
  /** All backups in the repository. */
  readonly snapshots: readonly VolumeSnapshot[];
  readonly targetNodeId: string;
  readonly allowsIncomplete?: boolean;
  /** In a stack's restore: the backup of each volume that may join this one. */
  readonly sources?: ReadonlyMap<string, VolumeSnapshot>;
}

/** The change that starts a restore. Throws RpcError if it cannot start. */
export function planRestore(
  view: StoreView,
  choice: RestoreChoice,
  { principal, id, nowMs, stack, release }: OperationFacts,
): StartPlan<RestoreVolumeResponse> {
  const { name, snapshot, targetNodeId, sources } = choice;
  const pinOf = (volume: string, of: VolumeSnapshot): VolumePin =>
    view.get('pin', volume) ?? provisionalPin(volume, targetNodeId, stackFor(view, principal, volume, of));
  const pin = pinOf(name, snapshot);
  const loader = snapshot.method === 'dump' ? loaderOf(view, principal, name, snapshot) : undefined;
  const others = restoredWith(view, choice, loader !== undefined)
    .map((other) => pinOf(other, { ...snapshot, volume: other }))
    .filter((other) => isPlain(view, other) && other.stack === pin.stack)
    .filter(({ nodeId }) => [pin.nodeId, targetNodeId, ''].includes(nodeId));
  for (const other of others) {
    checkRestoredVolume(view, principal, other.id);
    const refusal = other.operation && busyRefusal(other);
    if (refusal !== undefined) throw new RpcError('failed-precondition', refusal);
  }
  const volumes = [pin, ...others].map((one) => one.id).sort(compareText);
  const { folder, warnings: ofFolder } = planHostFolder(view, principal, name, targetNodeId);
  const parameters = RESTORE_STATE.write({
    volume: name,
    ...(folder && { folder }),
    snapshotId: snapshot.id,
    labels: restoredLabels(pin, snapshot),
    serviceId: loader?.id ?? '',
    allowsIncomplete: choice.allowsIncomplete === true,
    ...(release && { release }),
    ...(sources && { sourceIds: volumes.map((volume) => (sources.get(volume) ?? snapshot).id) }),
  });
  const { operation, change } = startOperation([pin, ...others], {
    id,
    kind: 'restore',
    nowMs,
    targetNodeId,
    parameters,
    stack,
  });
  const alone = (): readonly string[] => [
    ...verificationWarnings(view, choice),
    ...others.map((other) => `The volume "${other.id}" belongs to the same service, and is restored too.`),
    ...(loader === undefined ? setWarnings(view, pin, volumes) : loaderWarnings(loader, volumes)),
    ...separationWarnings(view, volumes, targetNodeId),
  ];
  const runs = runsInBackup(view, pin.stack, snapshot);
  const warnings = [
    ...ofFolder,
    ...(stack ? [] : alone()),
    ...(targetNodeId === pin.nodeId ? [] : memberWarnings(view, volumes, targetNodeId)),
    ...(release?.number === undefined ? migrationWarnings(view, [pin, ...others], runs) : []),
  ];
  return { kind: 'change', change, result: () => ({ operation, snapshot, warnings }) };
}

function verificationWarnings(view: StoreView, { snapshot, snapshots }: RestoreChoice): readonly string[] {
  if (isRejected(view, snapshot, snapshots)) return ['This backup has failed its verification.'];
  if (snapshot.verified === true || !view.get('pin', snapshot.volume)?.backup?.verification?.error) return [];
  return [`This backup is not verified, and the last verification of volume "${snapshot.volume}" failed.`];
}

/** A volume of the backup's set that has since gone to another service is left alone. */
function restoredWith(
  view: StoreView,
  { name, snapshot, snapshots, sources }: RestoreChoice,
  isLoaded: boolean,
): readonly string[] {
  if (isLoaded) return dumpCompanionsOf(view, name);
  if (sources) return companionsOf(view, name).filter((other) => (sources.get(other)?.method ?? 'dump') !== 'dump');
  if (name !== snapshot.volume) return [];
  const companions = companionsOf(view, name);
  const isUnused = (volume: string): boolean => servicesMounting(view, volume).length === 0;
  return setOf(snapshots, snapshot)
    .map(({ volume }) => volume)
    .filter((volume) => companions.includes(volume) || (volume !== name && isUnused(volume) && isUnused(name)));
}

function setWarnings(view: StoreView, pin: VolumePin, restored: readonly string[]): readonly string[] {
  return backupSetOf(view, pin, 'stop')
    .filter(({ id }) => !restored.includes(id))
    .map(({ id }) => `The volume "${id}" belongs to the same service, but is not in this backup. It stays as it is.`);
}

function loaderWarnings(service: Service, restored: readonly string[]): readonly string[] {
  return service.spec.task.container.mounts
    .filter((mount) => mount.type !== 'tmpfs' && mount.source !== '' && !mount.readOnly)
    .filter((mount) => !restored.some((name) => mountsVolume(service, mount, name)))
    .map(
      ({ target }) =>
        `The restore command cannot change ${target}. ` +
        'If the database keeps files there, give that volume the same x-backup.',
    );
}

/** A pin that exists only to store the operation. If the restore fails, it ties no service to the node. */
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
): Service | undefined {
  const { service, policy } = policyOf(view, name) ?? {};
  if (service === undefined || commandsOf(policy).restore.length === 0) {
    if (name !== volume && servicesMounting(view, name).length === 0) return undefined;
    throw new RpcError(
      'failed-precondition',
      `The backup ${shortSnapshotId(id)} is a dump, and no service has a restore command for the volume ` +
        `"${name}". Deploy the stack with "database" or "restore" in x-backup first. ` +
        `To get the dump as a file, run "swarmctl volume restore --from ${volume} NEW_VOLUME".`,
    );
  }
  deny(serviceCommandDenial(view, principal, service));
  return service;
}
