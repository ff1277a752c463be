// Decides, when a service is written, whether it may run beside the other writers of its volumes. See decision 42.
import type { Service, ServiceNames, ServiceRestore, ServiceSpec } from '@skep/contracts';
import {
  asksToShare,
  commonMountsOf,
  deepEqual,
  expectsWriters,
  isExclusiveRun,
  isJob,
  isOnNodeDisk,
  meetsConstraintsOf,
  pinningOf,
  resolveReplicas,
  runsOneTask,
  SHARE_VOLUMES_LABEL,
  sharesVolumes,
  sharingBetween,
  sharingLabelOf,
  stackOfSpec,
  volumeNameOf,
} from '@skep/objects';
import { RpcError } from '@skep/ports';
import { claimsPin, describeSecondServer } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { contentOf } from '../../../state/revision-content.ts';
import { revisionsOf } from '../../../state/stack-revisions.ts';
import { type FellowWriter, findFellowWriters, type ServiceWrite, writesOf } from './fellow-writers.ts';

/** Where a spec comes from: a file, a stack's revision, or with neither a command. */
interface Origin {
  readonly deployedWith?: ServiceNames | undefined;
  readonly restore?: ServiceRestore | undefined;
}

/** By name in lower case, the services of that file or revision, and whether the written one shares with them. */
type Companions = ReadonlyMap<string, boolean>;

/** The service with the decisions that this write calls for. Throws RpcError if new replicas could never start. */
export function withSharingDecisions(view: StoreView, after: Service, { deployedWith, restore }: Origin = {}): Service {
  if (isJob(after.spec.mode) || writesOf(after).length === 0) return after;
  const write = { before: view.get('service', after.id), after };
  const file = deployedWith && new Map(deployedWith.items.map((name) => [name.toLowerCase(), true]));
  const recorded = restore && !file ? recordedCompanions(view, after) : undefined;
  const decisions = new Map(after.sharing?.items.map((one) => [one.serviceId, one]));

  const shares =
    sharingLabelOf(after.spec) ??
    recorded?.get(keyOf(after)) ??
    mayOverlap(view, write, file !== undefined || (restore !== undefined && !runsOneTask(after.spec)));
  if (!shares && restore === undefined) refuseMoreReplicas(view, write);
  if (shares === asksToShare(after.spec)) decisions.delete(after.id);
  else decisions.set(after.id, { serviceId: after.id, allowed: shares, sequence: 1 });

  const servers = view.list('service').filter((one) => !isJob(one.spec.mode) || isExclusiveRun(one));
  for (const fellow of findFellowWriters(view, write, servers)) {
    const { id } = fellow.other;
    const allowed = mayShare(write, fellow, file ?? recorded);
    const sequence = (sharingBetween(after, fellow.other)?.sequence ?? 0) + 1;
    if (allowed !== undefined) decisions.set(id, { serviceId: id, allowed, sequence });
  }
  if (deepEqual([...decisions.values()], after.sharing?.items ?? [])) return after;
  const exists = (id: string): boolean =>
    id === after.id || view.get('service', id) !== undefined || view.tasksOfService(id).length > 0;
  return { ...after, sharing: { items: [...decisions.values()].filter(({ serviceId }) => exists(serviceId)) } };
}

/**
 * Whether the service's own tasks may write to a volume at the same time. A file decides that anew, and a command
 * changes it only through what it sets.
 */
function mayOverlap(view: StoreView, { before, after }: ServiceWrite, isFromFile: boolean): boolean {
  if (before === undefined) return asksToShare(after.spec);
  if (holdsReplicas(before)) return false;
  if (isFromFile) return asksToShare(after.spec);
  const isMeant = (spec: ServiceSpec): boolean => sharingLabelOf(spec) === true || expectsWriters(spec);
  const shared = sharesVolumes(before);
  const shares = isMeant(before.spec) === isMeant(after.spec) ? shared : isMeant(after.spec);
  if (runsOneTask(after.spec) || commonMountsOf(after.spec).length === 0) return shares;
  return shares || (shared && !runsOneTask(before.spec)) || pinnedVolumeOf(view, { before, after }) === undefined;
}

function refuseMoreReplicas(view: StoreView, { before, after }: ServiceWrite): void {
  const mostOf = ({ spec }: Service): number => spec.autoscale?.maxReplicas ?? resolveReplicas(spec.mode) ?? 0;
  const volume = pinnedVolumeOf(view, { before, after });
  if (volume === undefined || mostOf(after) <= Math.max(1, before ? mostOf(before) : 0)) return;
  throw new RpcError(
    'failed-precondition',
    `Several replicas of ${after.spec.annotations.name} would write to volume "${volume}", which can corrupt a ` +
      `database. If the program allows that, give the service the label ${SHARE_VOLUMES_LABEL}=true. Otherwise ` +
      `keep one replica, or give each its own volume, with a name such as "${volume}-{{.Task.Slot}}".`,
  );
}

/** A volume of which all replicas would get the same copy. */
function pinnedVolumeOf(view: StoreView, { before, after }: ServiceWrite): string | undefined {
  return commonMountsOf(after.spec).flatMap((mount) => {
    const name = volumeNameOf(after, mount, 1) ?? mount.source;
    const pin = view.get('pin', name);
    if (pinningOf(after.spec, mount) === 'ignores' || !isOnNodeDisk(pin?.definition)) return [];
    const isClaimed = [before ?? after, after].some(({ spec }) => claimsPin(view, spec, { name, mount }));
    return (pin?.hostname === undefined ? isClaimed : pin.perNode !== true) ? name : [];
  })[0];
}

/** Whether the two services may share a volume; undefined if nothing new is to be stored. By default they may. */
function mayShare({ before, after }: ServiceWrite, fellow: FellowWriter, companions?: Companions): boolean | undefined {
  const known = sharingBetween(after, fellow.other)?.allowed;
  if (known === true) return undefined;
  const hasLabel = [after, fellow.other].some(({ spec }) => sharingLabelOf(spec) === true);
  if (hasLabel || companions?.get(keyOf(fellow.other)) === true) return known === false ? true : undefined;
  const resumes = known === false && before !== undefined && !hasReplicas(before) && hasReplicas(after);
  return fellow.isNew || resumes ? false : undefined;
}

/** The revision that a rollback restores counts as a file, apart from the waits that it has recorded. */
function recordedCompanions(view: StoreView, service: Service): Companions | undefined {
  const revisions = revisionsOf(view, stackOfSpec(service.spec) ?? '');
  const restored = revisions.find(({ number }) => number === revisions[0]?.restoredNumber);
  const recorded = restored && contentOf(restored)?.services;
  const own = keyOf(service);
  const decisions = recorded?.flatMap((one) =>
    (one.sharesWith ?? []).flatMap(({ name, allowed }): [string, boolean][] => {
      if (keyOf(one) === own) return [[name.toLowerCase(), allowed]];
      return name.toLowerCase() === own ? [[keyOf(one), allowed]] : [];
    }),
  );
  const others = recorded?.map(keyOf).filter((key) => key !== own) ?? [];
  return decisions && new Map([...others.map((key) => [key, true] as const), ...decisions]);
}

function keyOf({ spec }: Pick<Service, 'spec'>): string {
  return spec.annotations.name.toLowerCase();
}

/** Whether it has several replicas, of which only one may use each copy of their volume. */
export function holdsReplicas(service: Service): boolean {
  return !sharesVolumes(service) && !runsOneTask(service.spec) && commonMountsOf(service.spec).length > 0;
}

function hasReplicas({ spec }: Service): boolean {
  return resolveReplicas(spec.mode) !== 0;
}

/** Whether `service` has replicas that must not run beside `first`, which goes first. */
export function waitsFor(service: Service, first: Service): boolean {
  const decision = sharingBetween(service, first);
  return hasReplicas(service) && decision?.allowed === false && decision.serviceId === first.id;
}

/** The writers for which the service's tasks wait. `services` are all those after the change. */
export function findAwaited(view: StoreView, write: ServiceWrite, services: readonly Service[]): FellowWriter[] {
  const { after } = write;
  // A global service waits only on the nodes that have the other too.
  const mayMeet = (...both: readonly Service[]): boolean =>
    both.every(({ spec }) => spec.mode.kind !== 'global') ||
    view.list('node').some((node) => both.every(({ spec }) => meetsConstraintsOf(spec.task, node)));
  return (after.sharing === undefined ? [] : findFellowWriters(view, write, services)).filter(
    ({ other }) => waitsFor(after, other) && hasReplicas(other) && mayMeet(after, other),
  );
}

/** Says what the service's tasks will wait for. */
export function sharingWarnings(view: StoreView, write: ServiceWrite, services: readonly Service[]): readonly string[] {
  const [ahead] = findAwaited(view, write, services);
  const { name } = write.after.spec.annotations;
  if (ahead)
    return [`It waits, because ${describeSecondServer(ahead.volume, ahead.other.spec.annotations.name, name)}`];
  const volume = holdsReplicas(write.after) ? pinnedVolumeOf(view, write) : undefined;
  return volume === undefined ? [] : [`New replicas wait, because ${describeSecondServer(volume, name, name)}`];
}
