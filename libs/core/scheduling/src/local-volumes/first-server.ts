// Enforces the sharing decisions that the API has stored with the services. See decision 42.
import type { Mount, Node, Service, Task } from '@skep/contracts';
import {
  commonMountsOf,
  compareTaskStates,
  isTerminal,
  type LocalVolumeUse,
  localVolumesOf,
  meetsConstraintsOf,
  pinningOf,
  SHARE_VOLUMES_LABEL,
  sharesVolumes,
  sharingBetween,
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
  const own = exclusiveMountsOf(service).some(({ source }) => source === mount.source) ? [service.id] : [];
  const excluded = excludedServices(view, service, name);
  for (const serviceId of [...excluded.keys(), ...own]) {
    const isReplica = serviceId === service.id;
    const found = view.tasksOfService(serviceId).find((other) => {
      if (isReplica ? other.slot === task.slot : ignoresPin(view, other, name)) return false;
      const hasNode = compareTaskStates(other.status.state, 'assigned') >= 0;
      if (hasNode && !(site.kind === 'only' && site.nodeIds.includes(other.nodeId))) return false;
      const isWanted = compareTaskStates(other.desiredState, 'running') <= 0;
      const isAhead = isWanted && (isReplica ? other.slot < task.slot : excluded.get(serviceId));
      return (isAhead || (hasNode && !isTerminal(other.status.state))) && writes(other);
    });
    if (found !== undefined) return found;
  }
  return undefined;
}

/** The mounts whose volume has room for only one of the service's replicas. */
export function exclusiveMountsOf(service: Service): readonly Mount[] {
  return sharesVolumes(service) ? [] : commonMountsOf(service.spec);
}

/** Like `findFirstServer` for one node's copy, if either service ignores the pin, as a global one does. */
export function findRivalOn(
  view: StoreView,
  { service, task }: { readonly service: Service; readonly task: Task },
  { name, mount }: LocalVolumeUse,
  node: Node,
): Task | undefined {
  const excluded = excludedServices(view, service, name);
  if (excluded.size === 0) return undefined;
  const isRival = (other: Task): boolean =>
    excluded.has(other.serviceId) &&
    localVolumesOf(other).some((one) => one.name === name && writesOverlap(one.mount, mount)) &&
    (view.get('service', other.serviceId) === undefined || [other, task].some((one) => ignoresPin(view, one, name)));
  // A task that has just crashed is still wanted, until its replacement exists.
  const isWanted = (other: Task): boolean =>
    compareTaskStates(other.desiredState, 'running') <= 0 &&
    (other.nodeId || view.get('pin', name)?.nodeId || node.id) === node.id &&
    meetsConstraintsOf(other.spec, node);
  const ahead = servicesMounting(view, name)
    .filter((use) => excluded.get(use.service.id))
    .flatMap((use) => view.tasksOfService(use.service.id).filter(isWanted));
  return [...liveTasksMounting(view, name, node.id), ...ahead].find(isRival);
}

function ignoresPin(view: StoreView, task: Task, volume: string): boolean {
  const spec = view.get('service', task.serviceId)?.spec;
  const ignores = ({ name, mount }: LocalVolumeUse): boolean =>
    name === volume && spec !== undefined && pinningOf(spec, mount) === 'ignores';
  return localVolumesOf(task).some(ignores);
}

/** By ID, whether each goes first. A service that is removed, or has dropped the mount, may still have tasks. */
function excludedServices(view: StoreView, service: Service, volume: string): ReadonlyMap<string, boolean> {
  const own = new Map(service.sharing?.items.map((one) => [one.serviceId, one]));
  const others = servicesMounting(view, volume).filter((use) => use.service.sharing !== undefined);
  return new Map(
    [...own.keys(), ...others.map((use) => use.service.id)].flatMap((id) => {
      const other = view.get('service', id);
      const decision = other === undefined ? own.get(id) : sharingBetween(service, other);
      return decision?.allowed === false && id !== service.id ? [[id, decision.serviceId === id] as const] : [];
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
