// An engine that restarts after a crash leaves the devices of its former containers on their bridges. They stay until
// the kernel frees the container's namespace, which a connection to a silent peer delays by minutes. Meanwhile they
// take the traffic of the next container that gets the same address.
import type { IprouteHost, ObservedLink } from '@skep/adapter-iproute';
import type { ContainerEngine } from '@skep/ports';
import { isOnNetwork, type LocalContainers } from '../model/local-containers.ts';

const ENGINE_PORT_NAME = /^veth[\da-f]{7}$/;

export interface PortDependencies {
  readonly engine: ContainerEngine;
  readonly host: IprouteHost;
  readonly containers: LocalContainers;
}

/** The ports of a bridge whose other end the engine has moved into a container. */
export function containerPortsOf(links: readonly ObservedLink[], bridge: string): readonly ObservedLink[] {
  return links.filter(
    ({ name, master, isPeerElsewhere }) => master === bridge && isPeerElsewhere === true && ENGINE_PORT_NAME.test(name),
  );
}

/**
 * Those of a network's ports that belong to no container. Empty while a container starts or stops, because its port
 * cannot be identified then. A crash leaves no endpoint in that state: the engine removes stale ones when it starts.
 * `ports` must have been read before this call, so that the engine knows all their owners.
 */
export async function findOrphanedPorts(
  { engine, host, containers }: PortDependencies,
  network: string,
  ports: readonly ObservedLink[],
  signal: AbortSignal,
): Promise<readonly ObservedLink[]> {
  const known = containers.running().filter((container) => isOnNetwork(container, network));
  if (ports.length <= known.length) return [];
  const pids = new Map(known.map(({ containerId, pid }) => [containerId, pid]));
  const ids = new Set([...pids.keys(), ...(await engine.networkContainers(network, signal, { withJoining: true }))]);
  if (ports.length <= ids.size) return [];
  const owned = new Set<ObservedLink>();
  for (const id of ids) {
    const pid = pids.get(id) ?? (await engine.inspectContainer(id, signal))?.pid ?? 0;
    const devices = pid === 0 ? [] : await host.containerDevices(pid, signal);
    const own = ports.filter(({ index }) => devices.some(({ peerIndex }) => peerIndex === index));
    if (own.length === 0) return [];
    for (const port of own) owned.add(port);
  }
  return ports.filter((port) => !owned.has(port));
}
