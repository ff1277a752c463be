// Enforces the sharing decisions that the API has stored with the services, and one database for each copy of a volume.
import type { Node, Service, Task } from '@skep/contracts';
import {
  compareTaskStates,
  exclusiveServerOf,
  isTerminal,
  type LocalVolumeUse,
  localVolumesOf,
  meetsConstraintsOf,
  pinningOf,
  SHARE_VOLUMES_LABEL,
  sharesVolumes,
  sharingBetween,
  targetOf,
  writesOverlap,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import type { VolumeSite } from './volume-site.ts';
import { liveTasksMounting, servicesMounting } from './volume-users.ts';

/**
 * A task beside which `task` must not write to the volume. The service that goes first keeps its place between two of
 * its tasks, so a restart or a backup does not hand the data to the other.
 */
export function findFirstServer(
  view: StoreView,
  { service, task }: { readonly service: Service; readonly task: Task },
  { name, mount, site }: LocalVolumeUse & { readonly site: VolumeSite },
): Task | undefined {
  if (site.kind !== 'only' && site.kind !== 'new') return undefined;
  const writes = (other: Task): boolean =>
    localVolumesOf(other).some((use) => use.name === name && writesOverlap(use.mount, mount));
  for (const [serviceId, goesFirst] of excludedServices(view, service, name)) {
    const isReplica = serviceId === service.id;
    const found = view.tasksOfService(serviceId).find((other) => {
      if (isReplica ? other.slot === task.slot : ignoresPin(view, other, name)) return false;
      const hasNode = compareTaskStates(other.status.state, 'assigned') >= 0;
      if (hasNode && !(site.kind === 'only' && site.nodeIds.includes(other.nodeId))) return false;
      const isWanted = compareTaskStates(other.desiredState, 'running') <= 0;
      const isAhead = isWanted && (isReplica ? other.slot < task.slot : goesFirst);
      return (isAhead || (hasNode && !isTerminal(other.status.state))) && writes(other);
    });
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * Likewise for one node's copy, if either service ignores the pin, as a global one does. Without a decision, only the
 * same database is a rival, and the older service goes first. `isDatabase`: the mount has the data of one.
 */
export function findRivalOn(
  view: StoreView,
  { service, task }: { readonly service: Service; readonly task: Task },
  { name, mount, isDatabase }: LocalVolumeUse & { readonly isDatabase: boolean },
  node: Node,
): Task | undefined {
  const excluded = excludedServices(view, service, name);
  if (excluded.size === 0 && !isDatabase) return undefined;
  const isRival = (other: Task): boolean => {
    const spec = view.get('service', other.serviceId)?.spec;
    const use = localVolumesOf(other).find((one) => one.name === name && writesOverlap(one.mount, mount));
    if (other.serviceId === service.id || use === undefined) return false;
    if (spec && !ignoresPin(view, other, name) && !ignoresPin(view, task, name)) return false;
    if (excluded.has(other.serviceId)) return true;
    if (!isDatabase || (spec && sharesVolumes(spec)) || targetOf(use.mount) !== targetOf(mount)) return false;
    return exclusiveServerOf(other.spec.container) === exclusiveServerOf(task.spec.container);
  };
  // A task that has just crashed is still wanted, until its replacement exists.
  const isWanted = (other: Task): boolean =>
    compareTaskStates(other.desiredState, 'running') <= 0 &&
    (other.nodeId || view.get('pin', name)?.nodeId || node.id) === node.id &&
    meetsConstraintsOf(other.spec, node);
  const ahead = servicesMounting(view, name)
    .filter((use) => excluded.get(use.service.id) ?? isOlder(use.service, service))
    .flatMap((use) => view.tasksOfService(use.service.id).filter(isWanted));
  return [...liveTasksMounting(view, name, node.id), ...ahead].find(isRival);
}

function ignoresPin(view: StoreView, task: Task, volume: string): boolean {
  const spec = view.get('service', task.serviceId)?.spec;
  const ignores = ({ name, mount }: LocalVolumeUse): boolean =>
    name === volume && spec !== undefined && pinningOf(spec, mount) === 'ignores';
  return localVolumesOf(task).some(ignores);
}

function isOlder(a: Service, b: Service): boolean {
  return a.meta.createdAtMs === b.meta.createdAtMs ? a.id < b.id : a.meta.createdAtMs < b.meta.createdAtMs;
}

/** By ID, whether each goes first. A service that is removed, or has dropped the mount, may still have tasks. */
function excludedServices(view: StoreView, service: Service, volume: string): ReadonlyMap<string, boolean> {
  const own = new Map(service.sharing?.items.map((one) => [one.serviceId, one]));
  const others = servicesMounting(view, volume).filter((use) => use.service.sharing !== undefined);
  return new Map(
    [...own.keys(), ...others.map((use) => use.service.id)].flatMap((id) => {
      const other = view.get('service', id);
      const decision = other === undefined ? own.get(id) : sharingBetween(service, other);
      return decision?.allowed === false ? [[id, decision.serviceId === id] as const] : [];
    }),
  );
}

/** The problem and its remedies. `first` and `second` are service names, and equal for replicas. */
export function describeSecondServer(volume: string, first: string, second: string): string {
  const [user, remedy] =
    first === second
      ? ['another replica', `Keep one replica ("swarmctl service scale ${first}=1")`]
      : [`service "${first}"`, `If this service replaces it, run "swarmctl service rm ${first}"`];
  return (
    `volume "${volume}" is in use by ${user}, and two servers can corrupt its data. ${remedy}. ` +
    'If the program allows two writers, run ' +
    `"swarmctl service update --label-add ${SHARE_VOLUMES_LABEL}=true ${second}".`
  );
}
