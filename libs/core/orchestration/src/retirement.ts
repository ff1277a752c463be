// A service that leaves its stack retires: it serves until the release has succeeded. These are the exceptions.
import type { Service, ServiceSpec, Task } from '@skep/contracts';
import { resolveDependencies, resolvePort } from '@skep/objects';
import { explainTask, PlacementIndex } from '@skep/scheduling';
import type { StoreView } from '@skep/store';

/** A service as a release will write it, and as it is now. */
interface Successor {
  readonly spec: ServiceSpec;
  readonly current: ServiceSpec | undefined;
}

/** Why a service cannot run beside its successors, as in "because …". Undefined if it can. */
export function whyRemovedFirst(leaving: Service, successors: readonly Successor[]): string | undefined {
  if (leaving.spec.schedule !== undefined) return 'its schedule must not run twice';
  for (const successor of successors) {
    const claim = contestedClaim(leaving, successor);
    if (claim !== undefined) return `${successor.spec.annotations.name} also ${claim}`;
  }
  return undefined;
}

/**
 * The successors that take over from services that are removed first, and all that those wait for. With them come those
 * whose image changes, because their old tasks may call a removed service by its name.
 */
export function urgentSuccessors<T extends Successor>(
  leaving: readonly Service[],
  successors: readonly T[],
): readonly T[] {
  const takesOver = (one: T, service: Service): boolean =>
    contestedClaim(service, one) !== undefined || Boolean(service.spec.schedule && one.spec.schedule && !one.current);
  const urgent = new Set(successors.filter((one) => leaving.some((service) => takesOver(one, service))));
  for (const { spec } of urgent) {
    const awaited = resolveDependencies(spec).map(({ service }) => service);
    for (const one of successors) if (awaited.includes(one.spec.annotations.name)) urgent.add(one);
  }
  const changesImage = ({ spec, current = spec }: T): boolean =>
    spec.task.container.image !== current.task.container.image;
  return urgent.size === 0 ? [] : [...new Set([...urgent, ...successors.filter(changesImage)])];
}

function contestedClaim(leaving: Service, { spec, current }: Successor): string | undefined {
  const held = new Set(claimsOf(leaving.spec, [...(leaving.spec.endpoint?.ports ?? []), ...leaving.endpoint.ports]));
  // What the two share already does no harm for a little longer.
  const shared = new Set(current && claimsOf(current));
  return claimsOf(spec).find((one) => held.has(one) && !shared.has(one));
}

function claimsOf(spec: ServiceSpec, ports = spec.endpoint?.ports ?? []): readonly string[] {
  const { annotations, task } = spec;
  const published = ports.map(resolvePort).filter(({ publishedPort }) => publishedPort);
  const written = task.container.mounts.filter(({ source, readOnly }) => source !== '' && !readOnly);
  return [
    `has the name ${annotations.name}`,
    ...published.map(({ publishedPort, protocol }) => `publishes port ${publishedPort}/${protocol}`),
    ...written.map(({ source }) => `writes to ${source}`),
    ...(task.networks.some(({ target }) => target === 'host') ? ["uses the host's network"] : []),
  ];
}

/** The retiring services whose reservations leave no node for a task of the staying ones. */
export function retiringInTheWay(
  view: StoreView,
  retiring: readonly Service[],
  staying: readonly Service[],
  nowMs: number,
): readonly Service[] {
  const holders = retiring.filter(({ spec }) => spec.task.resources?.reservations !== undefined);
  if (holders.length === 0) return [];
  const fitsWithout = (task: Task, services: readonly Service[]): boolean => {
    const index = PlacementIndex.fromView(view);
    for (const object of services.flatMap(({ id }) => view.tasksOfService(id))) {
      index.follow({ action: 'removed', kind: 'task', object });
    }
    return explainTask(view, task, nowMs, index).nodes.some(
      ({ fits, nodeId }) => fits && ['', nodeId].includes(task.nodeId),
    );
  };
  for (const { id } of staying) {
    const task = view
      .tasksOfService(id)
      .find(({ status, desiredState }) => status.explanation && desiredState === 'running');
    if (task === undefined || !fitsWithout(task, holders) || fitsWithout(task, [])) continue;
    const single = holders.find((holder) => fitsWithout(task, [holder]));
    return single === undefined ? holders : [single];
  }
  return [];
}
