import type { Balancing, NetworkService, NetworkState, PublishedPort } from '@skep/contracts';

/**
 * What the kernel carries, less the replicas that the next state has no more; the same object when all of them stay. A
 * crash takes a replica's address away together with its place in the tables. Devices and forwarding have to follow
 * before newcomers can be let in, which takes a while: until then the dead would be sent their share.
 *
 * A service keeps its departed when nobody but newcomers would be left.
 */
export function withoutDeparted(carried: NetworkState, next: NetworkState): NetworkState {
  if (carried === next) return carried;
  const networks = mapKeeping(carried.networks, (network) => {
    const after = next.networks.find(({ networkId }) => networkId === network.networkId);
    if (after === undefined || after === network) return network;
    const services = mapKeeping(network.services, (service) => remainingOf(service, after.services));
    return services === network.services ? network : { ...network, services };
  });
  const ports = mapKeeping(carried.ports, (port) => remainingAt(port, next.ports));
  return networks === carried.networks && ports === carried.ports ? carried : { ...carried, networks, ports };
}

/**
 * Tasks whose containers have ended on this node, or are being stopped. Their neighbours here need not wait for the
 * managers to say so, who may be busy, or out of reach.
 */
export class EndedTasks {
  private readonly taskIds = new Set<string>();

  add(taskId: string): void {
    this.taskIds.add(taskId);
  }

  /** It runs, whatever was known of it. */
  delete(taskId: string): void {
    this.taskIds.delete(taskId);
  }

  /** Forgets those that the managers know of: they are in no state any more. */
  keepIn({ networks, ports }: NetworkState): void {
    if (this.taskIds.size === 0) return;
    const present = new Set(
      [...networks.flatMap(({ endpoints }) => endpoints), ...ports.flatMap(backendsOf)].map(taskOf),
    );
    for (const taskId of this.taskIds) if (!present.has(taskId)) this.taskIds.delete(taskId);
  }

  /** The state without connections for them; the same object when it has none. */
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

/** Whether a virtual address or a published port of the state leads to the task. */
export function leadsTo(state: NetworkState, taskId: string): boolean {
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

/** The backends that stay, with their weights; undefined when nothing is to be changed yet. */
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

/** The same list when every element stays the same. */
function mapKeeping<T>(list: readonly T[], change: (element: T) => T): readonly T[] {
  const changed = list.map(change);
  return changed.every((element, index) => element === list[index]) ? list : changed;
}
