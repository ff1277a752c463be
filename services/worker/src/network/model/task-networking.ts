import type { ResolvConf } from '@skep/adapter-dns';
import type { DnsConfig, NetworkState, NodeNetwork, Task } from '@skep/contracts';
import { mustExist } from '@skep/base';
import type { ContainerNetwork } from '@skep/ports';
import { confinedMac, engineNetworkOf } from './data-plane-names.ts';

/** What of a task the data plane must remember beyond its container. */
export interface TaskNaming {
  readonly taskId: string;
  /** The user's own servers for what the cluster does not know; empty stands for the node's. */
  readonly nameservers: readonly string[];
  /** Domains in which names are looked for that are neither the cluster's nor known elsewhere as they stand. */
  readonly search?: readonly string[];
  /** From `docker run --link`: alias in lower case -> the name that it stands for. */
  readonly links?: Readonly<Record<string, string>>;
}

/** What must be remembered of the names of a task, or of a container that is none. */
export function namingOf(taskId: string, own: DnsConfig | undefined, host: ResolvConf): TaskNaming {
  return { taskId, nameservers: own?.nameservers ?? [], search: searchDomainsOf(own, host) };
}

/** What a task waits for, and what it is given once that is there. */
export type TaskPlacement =
  /** The state lacks this. */
  | { readonly kind: 'waiting'; readonly missing: string }
  | {
      readonly kind: 'ready';
      readonly networks: readonly NodeNetwork[];
      /** Whether it joins the gateway bridge: for its default route, published ports and names. */
      readonly joinsGateway: boolean;
      /** Whether it has internal networks only: on the gateway bridge it may then answer, and begin nothing. */
      readonly isConfined: boolean;
      /** Whether any of its networks has IPv6; it then has the gateway with it. */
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

/** Whether who is on these networks is to have no egress. */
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
 * A task's resolv.conf: the agent is its only server, since the engine's own would answer with container names and host
 * names of its neighbours before anybody else is asked.
 *
 * It has no search domains unless the task sets ndots itself. C libraries do not agree on when to use them (busybox's
 * nslookup asks for nothing else, musl never does below ndots), so the agent searches for them; see `searchDomainsOf`.
 */
export function taskResolvConf(own: DnsConfig | undefined, nameserver: string, host: ResolvConf): ResolvConf {
  const options = own?.options ?? [];
  const isGiven = (name: string): boolean => options.some((option) => option.startsWith(`${name}:`));
  return {
    nameservers: [nameserver],
    search: isGiven('ndots') ? wantedSearch(own, host) : [],
    options: [
      ...options,
      // A single word is a service's name before it is anything in a search domain.
      ...(isGiven('ndots') ? [] : ['ndots:0']),
      // The agent is away for a moment when it is restarted: a lookup asks again soon, and often enough. For glibc the
      // timeout is that of an attempt, and the last one given counts; for musl it is that of all attempts together, and
      // the first one counts (res_setoptions in resolv/res_init.c, and src/network/resolvconf.c).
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

/** A dot asks for none: with `docker run --dns-search`, and in the file of a node that has systemd-resolved. */
function wantedSearch(own: DnsConfig | undefined, host: ResolvConf): readonly string[] {
  const search = own === undefined || own.search.length === 0 ? host.search : own.search;
  return search.filter((domain) => domain !== '.');
}

/** Where a confined container finds the agent's name server: on the bridge of its first network. */
export function nameserverFor(placement: Extract<TaskPlacement, { kind: 'ready' }>, gatewayAddress: string): string {
  return placement.isConfined ? mustExist(placement.networks[0], 'a network of the task').gateway : gatewayAddress;
}
