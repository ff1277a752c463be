// Enforces the sharing decisions that the API has stored with the services. See decision 42.
import type { Node, Service, Task } from '@skep/contracts';
import {
  commonMountsOf,
  compareTaskStates,
  type LocalVolumeUse,
  localVolumesOf,
  meetsConstraintsOf,
  SHARE_VOLUMES_LABEL,
  sharesVolumes,
  sharingBetween,
  writesOverlap,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { liveTasksMounting, servicesMounting } from './volume-users.ts';

/**
 * A task beside which `task` must not write to the node's copy of the volume. The service or slot that goes first keeps
 * its place between two of its tasks, so a restart or a backup does not hand the data to the other.
 */
export function findFirstServer(
  view: StoreView,
  { service, task }: { readonly service: Service; readonly task: Task },
  { name, mount }: LocalVolumeUse,
  node: Node,
): Task | undefined {
  const excluded = excludedServices(view, service, name);
  const isAlone = !sharesVolumes(service) && commonMountsOf(service.spec).some(({ source }) => source === mount.source);
  const isReplica = (other: Task): boolean => other.serviceId === service.id && other.slot !== task.slot;
  const replicas = isAlone ? view.tasksOfService(service.id).filter(isReplica) : [];
  if (excluded.size === 0 && replicas.length === 0) return undefined;
  // A task that has just crashed is still wanted, until its replacement exists.
  const isWanted = (other: Task): boolean =>
    compareTaskStates(other.desiredState, 'running') <= 0 &&
    (other.nodeId || view.get('pin', name)?.nodeId || node.id) === node.id &&
    meetsConstraintsOf(other.spec, node);
  const ahead = [
    ...[...excluded].flatMap(([id, goesFirst]) => (goesFirst ? view.tasksOfService(id) : [])),
    ...replicas.filter(({ slot }) => slot < task.slot),
  ];
  return [...liveTasksMounting(view, name, node.id), ...ahead.filter(isWanted)].find(
    (other) =>
      (excluded.has(other.serviceId) || replicas.includes(other)) &&
      localVolumesOf(other).some((use) => use.name === name && writesOverlap(use.mount, mount)),
  );
}

/**
 * The IDs of the services that must not write to the volume beside this one, each with whether it goes first. That
 * includes services that were removed or have dropped the mount, because they may still have tasks.
 */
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
