// What a change of services does to their volumes. Writes, plans, deploys and rollbacks all ask here.
import type { Mount, Service, ServiceSpec, VolumeBackupPolicy } from '@skep/contracts';
import {
  deepEqual,
  isDefaultPolicy,
  isLocalVolume,
  isOnNodeDisk,
  pinningOf,
  pinSettingOf,
  policyAmong,
  stackOfSpec,
  STEP_OF_LABEL,
  volumeNameOf,
  volumeScopeOf,
  targetOf,
} from '@skep/objects';
import { RpcError } from '@skep/ports';
import { hasCopyOnEachNode, siteOf } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { whyForeignPolicy } from '../../../volumes/backups/policies/volume-policies.ts';
import { policyWarnings } from './policy-warnings.ts';
import { refuseSecondServer, type StackFile } from './volume-writers.ts';
import { sharingWarnings } from './sharing-decisions.ts';

/** A service that is created, updated or removed. */
export interface ServiceChange {
  readonly before: Service | undefined;
  readonly after: Service | undefined;
}

export interface ServiceWarning {
  /** The name of the service, which the text does not repeat. */
  readonly name: string;
  readonly text: string;
}

/** Throws RpcError if writing the service would endanger a volume or its backups. What it already has is accepted. */
export function refuseVolumeHazards(view: StoreView, service: Service, file?: StackFile): void {
  if (file !== undefined) refuseSecondServer(view, service, file);
  refuseStepOnCopies(view, service);
  const stored = view.get('service', service.id)?.spec.backups?.items ?? [];
  for (const policy of service.spec.backups?.items ?? []) {
    const isAccepted = isDefaultPolicy(policy) || stored.some((one) => deepEqual(ownPartOf(one), ownPartOf(policy)));
    const why = isAccepted ? undefined : whyForeignPolicy(view, service, policy.volume);
    if (why === undefined) continue;
    throw new RpcError(
      'failed-precondition',
      `It cannot set the backup policy of volume "${policy.volume}", which ${why}. ` +
        'Remove "x-backup" from the volume here, and set the policy there.',
    );
  }
}

/** A pre_start step runs on one node, so replicas with copies of their own would start without what it has written. */
function refuseStepOnCopies(view: StoreView, step: Service): void {
  const { id, spec } = step;
  const parentName = spec.annotations.labels[STEP_OF_LABEL];
  // A global service never shares its volumes, and the reader of its file warns of that.
  if (parentName === undefined || view.byName('service', parentName)?.spec.mode.kind.startsWith('global')) return;
  const stored = view.get('service', id)?.spec.task.container.mounts ?? [];
  for (const mount of spec.task.container.mounts) {
    if (mount.readOnly || pinningOf(spec, mount) !== 'claims' || stored.some((one) => deepEqual(one, mount))) continue;
    const name = volumeNameOf(step, mount, 1) ?? mount.source;
    const pin = view.get('pin', name);
    const hasCopies = hasCopyOnEachNode(view, name, pin) || siteOf(view, spec, { name, mount }).kind === 'ambiguous';
    if (!hasCopies || !isOnNodeDisk(pin?.definition)) continue;
    throw new RpcError(
      'failed-precondition',
      `Volume "${name}" has a copy on each of several nodes, and this step would change only one. To use one copy, ` +
        `scale the volume's services to 0, and run "swarmctl volume adopt ${name} NODE". ` +
        'If the step does not need the volume, give that "x-pin: false".',
    );
  }
}

/** Judges the changes as a whole, so a policy that passes from one service to another is no news. */
export function computeVolumeChangeWarnings(
  view: StoreView,
  changes: readonly ServiceChange[],
  file?: StackFile,
): readonly ServiceWarning[] {
  const relevant = changes.filter(({ before, after }) =>
    [before, after].some((one) => one?.spec.task.container.mounts.some(isLocalVolume)),
  );
  if (relevant.length === 0) return [];
  const changedIds = new Set(changes.flatMap(({ before, after }) => [before?.id, after?.id]));
  const resulting = [
    ...view.list('service').filter(({ id }) => !changedIds.has(id)),
    ...changes.flatMap(({ after }) => after ?? []),
  ];
  const removed = relevant.flatMap(({ before, after }) => (after === undefined && before ? [before] : []));
  return relevant.flatMap(({ before, after }) => {
    const texts = before === undefined ? [] : [...policyWarnings(view, before, resulting, file !== undefined)];
    if (after !== undefined) {
      const predecessors = before
        ? [before]
        : removed.filter((one) => stackOfSpec(one.spec) === stackOfSpec(after.spec));
      texts.push(
        ...switchWarnings(predecessors, after),
        ...mergeWarnings(view, before, after),
        ...sharingWarnings(view, { before, after }, resulting),
      );
    }
    return texts.map((text) => ({ name: (after ?? before)?.spec.annotations.name ?? '', text }));
  });
}

/** Warns of the service's backup policies that are ignored, and says why. */
export function foreignPolicyWarnings(view: StoreView, service: Service): readonly string[] {
  return (service.spec.backups?.items ?? []).flatMap((policy) => {
    const { volume, excluded } = policy;
    const why = excluded === true ? undefined : whyForeignPolicy(view, service, volume);
    if (why === undefined) return [];
    return isDefaultPolicy(policy)
      ? `Volume "${volume}" is left out of the stack's backups, because it ${why}. ` +
          'If that is intended, set "x-backup: false".'
      : `Its backup policy for volume "${volume}" is ignored, because the volume ${why}.`;
  });
}

/** Names the policies in which a rollback departs from the specs that it restores. */
export function keptPolicyWarnings(
  recorded: readonly ServiceSpec[],
  restored: readonly ServiceSpec[],
): readonly string[] {
  const policiesOf = (specs: readonly ServiceSpec[]): readonly VolumeBackupPolicy[] =>
    specs.flatMap(({ backups }) => backups?.items ?? []);
  const differs = (read: (specs: readonly ServiceSpec[]) => unknown): boolean =>
    !deepEqual(read(recorded), read(restored));
  const volumes = [...new Set(policiesOf([...recorded, ...restored]).map(({ volume }) => volume))];
  return [
    ...(differs((specs) => policiesOf(specs).find(({ stack }) => stack)?.stack) ? ['the stack'] : []),
    ...volumes
      .filter((one) => differs((specs) => ownPartOf(policyAmong(specs, one)?.policy)))
      .map((one) => `volume "${one}"`),
  ].map((subject) => `The backup policy of ${subject} is not rolled back. To change it, deploy "x-backup".`);
}

/** The part of a policy that comes from the volume's own x-backup, and not from the stack's. */
function ownPartOf(policy: VolumeBackupPolicy | undefined): VolumeBackupPolicy | undefined {
  if (policy === undefined || (isDefaultPolicy(policy) && policy.excluded !== true)) return undefined;
  const { stack: _, ...own } = policy;
  return own;
}

export function toSentences(warnings: readonly ServiceWarning[]): readonly string[] {
  return warnings.map(({ name, text }) => `service ${name}: ${text}`);
}

/**
 * Warns if a mount gets another source than before, since no data is copied. For a new service, `predecessors` are the
 * removed ones, because it may be one of them renamed.
 */
function switchWarnings(predecessors: readonly Service[], { spec }: Service): readonly string[] {
  const describe = ({ type, source, project }: Mount): string => {
    if (source === '' && project) return `the sent files of ${project.path}`;
    if (source === '') return type === 'volume' ? 'an anonymous volume' : `a ${type} mount`;
    return type === 'bind' ? `the directory "${source}"` : `volume "${source}"`;
  };
  const former = predecessors.flatMap((one) => one.spec.task.container.mounts);
  return spec.task.container.mounts.flatMap((mount) => {
    const there = former.filter((one) => targetOf(one) === targetOf(mount));
    const old = there.find(({ source }) => source !== '');
    if (old === undefined || ![old, mount].some(isLocalVolume)) return [];
    if (there.some(({ source }) => source === mount.source)) return [];
    return (
      `At ${targetOf(mount)} it gets ${describe(mount)} instead of ${describe(old)}. ` +
      `No data is copied: what was written to "${old.source}" stays there.`
    );
  });
}

/** Warns that newly pinning a volume keeps only one of the copies that replicas have on their nodes. */
function mergeWarnings(view: StoreView, before: Service | undefined, after: Service): readonly string[] {
  const running = view.tasksOfService(after.id).filter(({ status }) => status.state === 'running');
  return after.spec.task.container.mounts.flatMap((mount) => {
    const former = before?.spec.task.container.mounts.find(({ source }) => source === mount.source);
    const isNewPin = former && !former.readOnly && pinSettingOf(former) !== true && pinSettingOf(mount) === true;
    const nodes =
      isNewPin && volumeScopeOf(mount) === 'service' ? new Set(running.map(({ nodeId }) => nodeId)).size : 0;
    if (nodes <= 1) return [];
    return (
      `Its replicas have written to "${mount.source}" on ${nodes} nodes, and will all get one of those copies. ` +
      'The files of the others stay on their nodes, and are not merged.'
    );
  });
}
