import type { ResolvConf } from '@skep/adapter-dns';
import type { DnsConfig, NetworkState, NodeNetwork, Task } from '@skep/contracts';
import { mustExist } from '@skep/base';
import type { ContainerNetwork } from '@skep/ports';
import { confinedMac, ENGINE_NAMESERVER, engineNetworkOf } from './data-plane-names.ts';

/** A task's DNS settings, which the DNS server must remember. */
export interface TaskNaming {
  readonly taskId: string;
  /** The user's servers for names outside the cluster. If empty, the node's are used. */
  readonly nameservers: readonly string[];
  /** The domains to search for names that resolve neither in the cluster nor upstream as given. */
  readonly search?: readonly string[];
  /** From `docker run --link`: alias in lower case -> the name that it stands for. */
  readonly links?: Readonly<Record<string, string>>;
}

/** The DNS settings of a task or an attached container. */
export function namingOf(taskId: string, own: DnsConfig | undefined, host: ResolvConf): TaskNaming {
  // In a container, the engine's address leads to the worker itself.
  const nameservers = (own?.nameservers ?? []).filter((server) => server !== ENGINE_NAMESERVER);
  return { taskId, nameservers, search: searchDomainsOf(own, host) };
}

/** What a task is still waiting for, or its networks once the state has them. */
export type TaskPlacement =
  /** `missing` describes what the state lacks. */
  | { readonly kind: 'waiting'; readonly missing: string }
  | {
      readonly kind: 'ready';
      readonly networks: readonly NodeNetwork[];
      /** Whether it joins the gateway bridge: for its default route, published ports and names. */
      readonly joinsGateway: boolean;
      /** Whether it has only internal networks. On the gateway bridge it may then reply, but not start connections. */
      readonly isConfined: boolean;
      /** Whether any of its networks has IPv6. It then uses the dual-stack gateway. */
      readonly hasIpv6: boolean;
    };

/**
 * Checks that a state has everything a task needs: each of its networks, with the task's endpoint at its allocated
 * address.
 */
export function locateTask(task: Task, state: NetworkState | undefined): TaskPlacement {
  const networks: NodeNetwork[] = [];
  for (const attachment of task.networks) {
    const network = state?.networks.find((candidate) => candidate.networkId === attachment.networkId);
    if (network === undefined) return { kind: 'waiting', missing: `network ${attachment.networkId}` };
    const endpoint = network.endpoints.find((candidate) => candidate.taskId === task.id);
    if (endpoint?.address !== attachment.address || endpoint.ipv6Address !== attachment.ipv6Address) {
      return { kind: 'waiting', missing: `the task's address in network ${attachment.networkId}` };
    }
    networks.push(network);
  }
  const isConfined = hasInternalOnly(networks);
  // Published ports reach a container over the gateway bridge, whatever its networks are.
  const joinsGateway = !isConfined || task.ports.length > 0;
  const hasIpv6 = networks.some((network) => network.ipv6 !== undefined);
  return { kind: 'ready', networks, joinsGateway, isConfined, hasIpv6 };
}

/** Whether a container on these networks must have no egress. */
export function hasInternalOnly(networks: readonly NodeNetwork[]): boolean {
  return networks.length > 0 && networks.every((network) => network.internal);
}

/**
 * The engine's networks for a task's container. The gateway first: the engine takes the default route from the network
 * a container is created with.
 */
export function containerNetworks(
  task: Task,
  placement: Extract<TaskPlacement, { kind: 'ready' }>,
  gatewayNetwork: string,
): ContainerNetwork[] {
  const overlays = placement.networks.map((network) => {
    const attachment = task.networks.find((one) => one.networkId === network.networkId);
    const { address, ipv6Address } = mustExist(attachment, 'the attachment a network was found by');
    return { name: engineNetworkOf(network), address, ...(ipv6Address === undefined ? {} : { ipv6Address }) };
  });
  if (!placement.joinsGateway) return overlays;
  const [first] = overlays;
  const mac = first === undefined || !placement.isConfined ? {} : { macAddress: confinedMac(first.address) };
  return [{ name: gatewayNetwork, address: '', ...mac }, ...overlays];
}

/**
 * A task's resolv.conf. The agent is its only server, because the engine's embedded server would first answer with the
 * container names and host names of local containers.
 *
 * It has no search domains unless the task sets ndots. C libraries disagree on when to use them (busybox's nslookup
 * queries nothing else, and musl never does below ndots), so the agent searches them instead. See `searchDomainsOf`.
 */
export function taskResolvConf(own: DnsConfig | undefined, nameserver: string, host: ResolvConf): ResolvConf {
  const options = own?.options ?? [];
  const isGiven = (name: string): boolean => options.some((option) => option.startsWith(`${name}:`));
  return {
    nameservers: [nameserver],
    search: isGiven('ndots') ? wantedSearch(own, host) : [],
    options: [
      ...options,
      // Try a single label as a service name before any search domain.
      ...(isGiven('ndots') ? [] : ['ndots:0']),
      // The agent is briefly down when it restarts, so lookups must retry soon and often enough. In glibc the timeout
      // is per attempt and the last one given counts. In musl it is for all attempts together and the first one counts
      // (res_setoptions in resolv/res_init.c, and src/network/resolvconf.c).
      ...(isGiven('timeout') ? [] : ['timeout:5']),
      ...(isGiven('attempts') ? [] : ['attempts:5']),
      ...(isGiven('timeout') ? [] : ['timeout:1']),
    ],
  };
}

/** The domains in which the agent looks for a task's names; none when the task's C library does so itself. */
export function searchDomainsOf(own: DnsConfig | undefined, host: ResolvConf): readonly string[] {
  return (own?.options ?? []).some((option) => option.startsWith('ndots:')) ? [] : wantedSearch(own, host);
}

/** The domain "." means none, both in `docker run --dns-search` and in the resolv.conf of systemd-resolved. */
function wantedSearch(own: DnsConfig | undefined, host: ResolvConf): readonly string[] {
  const search = own === undefined || own.search.length === 0 ? host.search : own.search;
  return search.filter((domain) => domain !== '.');
}

/** The address of the task's DNS server: the gateway's, or for a confined task that of its first network's bridge. */
export function nameserverFor(placement: Extract<TaskPlacement, { kind: 'ready' }>, gatewayAddress: string): string {
  return placement.isConfined ? mustExist(placement.networks[0], 'a network of the task').gateway : gatewayAddress;
}
