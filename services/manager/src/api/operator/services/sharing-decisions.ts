// Decides, when a service is written, whether it may run beside the other writers of its volumes. See decision 42.
import type { Service, ServiceNames, ServiceSpec } from '@skep/contracts';
import {
  deepEqual,
  exclusiveServerOf,
  isExclusiveRun,
  isJob,
  isOnNodeDisk,
  isPreStartStep,
  looksLikeWebOrWorker,
  needsDataForItself,
  meetsConstraintsOf,
  pinSettingOf,
  resolveReplicas,
  routesOf,
  runsDatabase,
  runsOneTask,
  sharesVolumes,
  sharingBetween,
  stackOfSpec,
  volumeScopeOf,
} from '@skep/objects';
import { describeSecondServer } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { isBeingReleased } from '../../../orchestration/revisions/revision-history.ts';
import {
  type FellowWriter,
  findFellowWriters,
  hasSameImage,
  runsSameProgram,
  type ServiceWrite,
  writesOf,
} from './fellow-writers.ts';
import { findFormerSharing } from './former-sharing.ts';

interface Circumstances extends ServiceWrite {
  /** The services of the same file, in lower case. Undefined if the client has named no file. */
  readonly fileNames: ReadonlySet<string> | undefined;
  /** The write is part of a release, which would never succeed if it waited for a service that it retires. */
  readonly isRelease: boolean;
  /** A stack's rollback, which has dealt with the running services that left. */
  readonly isCheckedRelease: boolean;
  /** The services that it did not run beside before it was removed. */
  readonly apartFrom: ReadonlySet<string> | undefined;
}

/** The service with the decisions that this write calls for. No other service has to change. */
export function withSharingDecisions(view: StoreView, after: Service, deployedWith?: ServiceNames): Service {
  if (isJob(after.spec.mode) || writesOf(after).length === 0) return after;
  const isRelease = isBeingReleased(view, after);
  const before = view.get('service', after.id);
  const former = before === undefined ? findFormerSharing(view, after) : undefined;
  const write: Circumstances = {
    before,
    apartFrom: former?.apartFrom,
    after,
    fileNames: deployedWith && new Set(deployedWith.items.map((name) => name.toLowerCase())),
    isRelease,
    isCheckedRelease: deployedWith === undefined && isRelease,
  };
  const decisions = new Map(after.sharing?.items.map((one) => [one.serviceId, one]));
  const decide = (other: Service, allowed: boolean | undefined): void => {
    const known = sharingBetween(after, other);
    if (allowed === undefined || known?.allowed === true) return;
    decisions.set(other.id, { serviceId: other.id, allowed, sequence: (known?.sequence ?? 0) + 1 });
  };
  const servers = view.list('service').filter((one) => !isJob(one.spec.mode) || isExclusiveRun(one));
  const fellows = findFellowWriters(view, write, servers);
  const ofReplicas = mayReplicasShare(view, { before: before ?? former?.service, after }, fellows);
  const inherited = former && sharingBetween(former.service, former.service)?.allowed;
  if (after.spec.mode.kind === 'replicated') decide(after, inherited === true || (ofReplicas ?? inherited));
  for (const fellow of fellows) decide(fellow.other, mayShare(write, fellow));
  if (deepEqual([...decisions.values()], after.sharing?.items ?? [])) return after;
  const exists = (id: string): boolean =>
    id === after.id || view.get('service', id) !== undefined || view.tasksOfService(id).length > 0;
  return { ...after, sharing: { items: [...decisions.values()].filter(({ serviceId }) => exists(serviceId)) } };
}

/** Undefined if there is nothing new to store. */
function mayShare(write: Circumstances, fellow: FellowWriter): boolean | undefined {
  const { before, after, fileNames } = write;
  const { other } = fellow;
  const isInFile = fileNames?.has(other.spec.annotations.name.toLowerCase()) === true;
  const server = exclusiveServerOf(after.spec.task.container);
  const isRival =
    server !== undefined && fellow.hasSameTarget && server === exclusiveServerOf(other.spec.task.container);
  const isMeant = (isInFile && !isRival) || [after.spec, other.spec].some(sharesVolumes);
  const wasWriting = before !== undefined && !fellow.isNew && hasReplicas(before);
  const starts = fellow.isNew || (!wasWriting && hasReplicas(after));
  if (sharingBetween(after, other) !== undefined) return isMeant || starts ? isMeant : undefined;

  const isSameProgram = isRival || runsSameProgram(after.spec, other.spec, 'any-tag');
  const stack = stackOfSpec(after.spec);
  const isSameStack = stack !== undefined && stack === stackOfSpec(other.spec);
  if (!isSameProgram && !isSameStack) return undefined;
  const wasApart = write.isCheckedRelease && write.apartFrom?.has(other.spec.annotations.name) === true;
  const ranTogether = wasWriting || (isSameStack && write.isCheckedRelease && !isRival && !wasApart);
  if (isMeant || (hasReplicas(other) && ranTogether)) {
    // Services that run together need no record until one of them is scaled to 0.
    return hasReplicas(after) && hasReplicas(other) ? undefined : true;
  }
  if (!starts || !isSole(other) || (other.retiring === true && write.isRelease)) return undefined;
  const hasLeftFile = isSameStack && fileNames !== undefined;
  const isSecond = fellow.isExternal ? isSameProgram && isSameStack : isSameProgram || hasLeftFile;
  return isSecond || wasApart ? false : undefined;
}

/** The same for the service's own replicas. For a new service, `before` is what its stack had in its place. */
function mayReplicasShare(
  view: StoreView,
  { before, after }: ServiceWrite,
  fellows: readonly FellowWriter[],
): boolean | undefined {
  if (needsDataForItself(after.spec) && !(before && holdsReplicas(before))) {
    const present = view.get('service', after.id);
    const hasSeveral = present !== undefined && !runsOneTask(present.spec);
    return hasSeveral || runsOneTask(after.spec) || soleVolumesOf(view, after).length === 0 ? undefined : false;
  }
  if (before === undefined) return undefined;
  const isDatabase = runsDatabase(after.spec.task.container);
  const isMeant = isDatabase ? sharesVolumes(after.spec) : expectsWriters(after.spec);
  if (holdsReplicas(before)) return isMeant || soleVolumesOf(view, after).length === 0 || undefined;
  if (runsOneTask(before.spec) === runsOneTask(after.spec)) return undefined;
  // It has had several replicas, and may have them again.
  if (runsOneTask(after.spec)) return true;
  // A backup tool beside a database shows nothing, even from its image, but another part of the same application does.
  const showsSharing = ({ other, hasSameTarget }: FellowWriter): boolean =>
    !isDatabase &&
    hasSameTarget &&
    !isPreStartStep(other) &&
    !isExclusiveRun(other) &&
    sharingBetween(after, other)?.allowed !== false &&
    (areOneApplication(after.spec, other.spec) || expectsWriters(other.spec) || !isSole(other));
  const isShared = (name: string): boolean => fellows.some((one) => one.volume === name && showsSharing(one));
  return isMeant || soleVolumesOf(view, after).every(isShared) ? undefined : false;
}

/** A database that is not recognised has its image in common with its backup tool too. */
function areOneApplication(scaled: ServiceSpec, other: ServiceSpec): boolean {
  if (!hasSameImage(scaled, other, 'any-tag')) return false;
  return runsSameProgram(scaled, other, 'any-tag') || [scaled, other].some(looksLikeWebOrWorker);
}

/** Whether the spec shows that the program is a web application, or is meant to run beside a copy of itself. */
function expectsWriters(spec: ServiceSpec): boolean {
  const overlaps = spec.update?.order === 'start-first' || spec.autoscale !== undefined;
  return overlaps || sharesVolumes(spec) || routesOf(spec).length > 0;
}

/** The volumes that all replicas would write to, although the user has never asked for one shared copy. */
function soleVolumesOf(view: StoreView, service: Service): readonly string[] {
  return writesOf(service).flatMap(({ volume, mount }) => {
    const pin = view.get('pin', volume);
    const isPinned = pin?.hostname !== undefined && pin.perNode !== true && isOnNodeDisk(pin.definition);
    // A database is pinned to keep it with its data, not to share that.
    const setting = pinSettingOf(mount);
    const isUnasked = setting === undefined || (setting && runsDatabase(service.spec.task.container));
    return isPinned && volumeScopeOf(mount) === 'service' && isUnasked ? volume : [];
  });
}

export function holdsReplicas(service: Service): boolean {
  return sharingBetween(service, service)?.allowed === false;
}

/** Whether a copy of its volume has only one of its tasks. */
function isSole(service: Service): boolean {
  return service.spec.mode.kind === 'global' || runsOneTask(service.spec) || holdsReplicas(service);
}

function hasReplicas({ spec }: Service): boolean {
  return resolveReplicas(spec.mode) !== 0;
}

/** Whether `service` has replicas that must not run beside `first`, which goes first. */
export function waitsFor(service: Service, first: Service): boolean {
  const decision = sharingBetween(service, first);
  return hasReplicas(service) && decision?.allowed === false && decision.serviceId === first.id;
}

/** A global service waits only on the nodes that have the other too. */
function mayMeet(view: StoreView, ...services: readonly Service[]): boolean {
  if (services.every(({ spec }) => spec.mode.kind !== 'global')) return true;
  return view.list('node').some((node) => services.every(({ spec }) => meetsConstraintsOf(spec.task, node)));
}

/** Says what the service's tasks will wait for. `services` are all those after the change. */
export function sharingWarnings(view: StoreView, write: ServiceWrite, services: readonly Service[]): readonly string[] {
  const { after } = write;
  if (after.sharing === undefined || !hasReplicas(after)) return [];
  const ahead = findFellowWriters(view, write, services).find(
    ({ other }) => waitsFor(after, other) && hasReplicas(other) && mayMeet(view, after, other),
  );
  const { name } = after.spec.annotations;
  if (ahead)
    return [`It waits, because ${describeSecondServer(ahead.volume, ahead.other.spec.annotations.name, name)}`];
  const [volume] = holdsReplicas(after) && !runsOneTask(after.spec) ? soleVolumesOf(view, after) : [];
  return volume === undefined ? [] : [`New replicas wait, because ${describeSecondServer(volume, name, name)}`];
}
