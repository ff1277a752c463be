import type { Balancing, NetworkService, NetworkState, PublishedPort } from '@skep/contracts';

/**
 * The applied state without the backends that `next` no longer has. Returns the same object if none was removed.
 *
 * This lets dead backends be removed first. New backends can be added only after devices and forwarding are updated,
 * which takes a while, and until then the dead ones would keep receiving their share of connections. A service keeps
 * its removed backends if all of its remaining ones are new.
 */
export function withoutDeparted(applied: NetworkState, next: NetworkState): NetworkState {
  if (applied === next) return applied;
  const networks = mapKeeping(applied.networks, (network) => {
    const after = next.networks.find(({ networkId }) => networkId === network.networkId);
    if (after === undefined || after === network) return network;
    const services = mapKeeping(network.services, (service) => remainingOf(service, after.services));
    return services === network.services ? network : { ...network, services };
  });
  const ports = mapKeeping(applied.ports, (port) => remainingAt(port, next.ports));
  return networks === applied.networks && ports === applied.ports ? applied : { ...applied, networks, ports };
}

/**
 * Tasks whose containers have ended on this node, or are being stopped. They are removed as backends locally without
 * waiting for the managers, which may be busy or unreachable.
 */
export class EndedTasks {
  private readonly taskIds = new Set<string>();

  add(taskId: string): void {
    this.taskIds.add(taskId);
  }

  has(taskId: string): boolean {
    return this.taskIds.has(taskId);
  }

  /** Records that the task is running again. */
  delete(taskId: string): void {
    this.taskIds.delete(taskId);
  }

  /** Forgets the tasks that the state no longer lists, since the managers already know about them. */
  keepIn({ networks, ports }: NetworkState): void {
    if (this.taskIds.size === 0) return;
    const present = new Set(
      [...networks.flatMap(({ endpoints }) => endpoints), ...ports.flatMap(backendsOf)].map(taskOf),
    );
    for (const taskId of this.taskIds) if (!present.has(taskId)) this.taskIds.delete(taskId);
  }

  /** The state without these tasks as backends. Returns the same object if it has none of them. */
  without(state: NetworkState): NetworkState {
    if (this.taskIds.size === 0) return state;
    const runs = ({ taskId }: { readonly taskId: string }): boolean => !this.taskIds.has(taskId);
    const networks = state.networks.map((network) => {
      const ended = network.endpoints.filter((endpoint) => !runs(endpoint));
      const gone = new Set(ended.flatMap(({ address, ipv6Address }) => [address, ipv6Address]));
      const remaining = (backends: readonly string[]): string[] => backends.filter((address) => !gone.has(address));
      const services = network.services.map(({ ipv6, ...service }) => ({
        ...service,
        backends: remaining(service.backends),
        ...(ipv6 === undefined ? {} : { ipv6: { ...ipv6, backends: remaining(ipv6.backends) } }),
      }));
      return ended.length === 0 ? network : { ...network, services };
    });
    const ports = state.ports.map((port) => ({ ...port, backends: port.backends.filter(runs) }));
    return withoutDeparted(state, { ...state, networks, ports });
  }
}

/** Whether the task is a backend of a virtual IP or a published port in the state. */
export function hasBackend(state: NetworkState, taskId: string): boolean {
  const alone = new EndedTasks();
  alone.add(taskId);
  return alone.without(state) !== state;
}

function backendsOf({ backends }: PublishedPort): PublishedPort['backends'] {
  return backends;
}

function taskOf({ taskId }: { readonly taskId: string }): string {
  return taskId;
}

function remainingOf(service: NetworkService, next: readonly NetworkService[]): NetworkService {
  const after = next.find(({ serviceId }) => serviceId === service.serviceId);
  if (after === undefined) return service;
  const kept = remaining(service, after.backends, (address) => address);
  if (kept === undefined) return service;
  const { ipv6 } = service;
  if (ipv6 === undefined) return { ...service, ...kept };
  const backends = ipv6.backends.filter((address) => after.ipv6?.backends.includes(address));
  return { ...service, ...kept, ipv6: { ...ipv6, backends } };
}

function remainingAt(port: PublishedPort, next: readonly PublishedPort[]): PublishedPort {
  const after = next.find(
    ({ serviceId, protocol, publishedPort }) =>
      serviceId === port.serviceId && protocol === port.protocol && publishedPort === port.publishedPort,
  );
  const kept = after && remaining(port, after.backends, ({ taskId }) => taskId);
  return kept === undefined ? port : { ...port, ...kept };
}

/** The backends that remain, with their weights. Undefined if nothing is to change yet. */
function remaining<T>(
  { backends, balancing }: { readonly backends: readonly T[]; readonly balancing?: Balancing },
  next: readonly T[],
  keyOf: (backend: T) => string,
): { readonly backends: readonly T[]; readonly balancing?: Balancing } | undefined {
  const present = new Set(next.map(keyOf));
  const stays = backends.map((backend) => present.has(keyOf(backend)));
  if (!stays.includes(false) || (!stays.includes(true) && next.length > 0)) return undefined;
  const kept = backends.filter((_, index) => stays[index]);
  if (balancing === undefined) return { backends: kept };
  return { backends: kept, balancing: { ...balancing, weights: balancing.weights.filter((_, index) => stays[index]) } };
}

/** Like `map`, but returns the original list if no element changes. */
function mapKeeping<T>(list: readonly T[], change: (element: T) => T): readonly T[] {
  const changed = list.map(change);
  return changed.every((element, index) => element === list[index]) ? list : changed;
}
