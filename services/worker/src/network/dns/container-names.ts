import { readFile } from 'node:fs/promises';
import {
  type DnsAnswer,
  type DnsQuestion,
  DnsServer,
  OutsideNames,
  parseResolvConf,
  type ResolvConf,
} from '@skep/adapter-dns';
import { compareText } from '@skep/base';
import type { NetworkState, NodeNetwork } from '@skep/contracts';
import { containsAddress, mustParseSubnet, parseIpv4, type ReservedRanges, STARTUP_DOMAIN } from '@skep/objects';
import type { Clock, Logger } from '@skep/ports';
import type { HostListener } from '../mesh/mesh-port.ts';
import { engineNetworkOf } from '../model/data-plane-names.ts';
import { gatewayAddressOf, type LocalContainer, type LocalContainers, networksOf } from '../model/local-containers.ts';
import { hasInternalOnly, type TaskNaming } from '../model/task-networking.ts';
import { answerContainerName, answerName } from './zone.ts';

/** A short TTL, because the addresses behind a name can change at any time. */
const TTL_SECONDS = 1;

/** How long a query may wait for its container's virtual IPs to be programmed. It is well below libc's 5 s timeout. */
const HOLD_MS = 2_000;

/** The node's own resolv.conf is read again after this long. */
const HOST_SERVERS_AGE_MS = 5_000;

const HOST_RESOLV_CONF = '/etc/resolv.conf';

/** The port on which the DNS server listens, at each of its addresses. */
export const NAME_PORT = 53;

/**
 * The DNS server for containers. It answers cluster names from the network state, and forwards all others to the node's
 * or the user's servers.
 */
export class ContainerNames {
  private readonly server: DnsServer;
  private readonly containers: LocalContainers;
  private readonly clock: Clock;
  private readonly outside = new OutsideNames();
  private readonly namings = new Map<string, TaskNaming>();
  private readonly ranges: ReservedRanges;
  private state: NetworkState | undefined;
  private hostServers: { readonly readAtMs: number; readonly servers: readonly string[] } | undefined;

  constructor(
    dependencies: { readonly containers: LocalContainers; readonly clock: Clock; readonly logger: Logger },
    ranges: ReservedRanges,
  ) {
    this.containers = dependencies.containers;
    this.clock = dependencies.clock;
    this.ranges = ranges;
    this.server = new DnsServer({
      resolve: (question, client, signal) => this.answer(question, client, signal),
      logger: dependencies.logger,
      ttlSeconds: TTL_SECONDS,
      port: NAME_PORT,
    });
  }

  /** Sockets that belong to the name server. */
  get listeners(): HostListener[] {
    return this.server.addresses.flatMap((address) => [
      { protocol: 'udp' as const, address, port: NAME_PORT },
      { protocol: 'tcp' as const, address, port: NAME_PORT },
    ]);
  }

  /** The addresses on which the server should listen but cannot, each with its error. */
  get failures(): ReadonlyMap<string, string> {
    return this.server.failures;
  }

  get knownNamings(): readonly TaskNaming[] {
    return [...this.namings.values()];
  }

  addNaming(naming: TaskNaming): void {
    this.namings.set(naming.taskId, naming);
  }

  hasNaming(taskId: string): boolean {
    return this.namings.has(taskId);
  }

  removeNaming(taskId: string): void {
    this.namings.delete(taskId);
  }

  /** Sets the state to answer from. It must already be applied to the kernel. */
  setState(state: NetworkState): void {
    this.state = state;
  }

  listenOn(addresses: readonly string[]): Promise<void> {
    return this.server.listenOn(addresses);
  }

  close(): Promise<void> {
    return this.server.close();
  }

  private async answer(question: DnsQuestion, client: string, signal: AbortSignal): Promise<DnsAnswer> {
    if (!this.isContainerAddress(client)) return { kind: 'failure' };
    const container = await this.containers.whenProgrammed(client, HOLD_MS, signal);
    if (container === undefined) return { kind: 'failure' };
    const networks = this.state?.networks ?? [];
    const own = networksOf(container, networks);
    const asker = {
      // Sort by name rather than by random ID, because the order decides a name that exists in two networks.
      networkIds: own.toSorted((a, b) => compareText(a.name, b.name)).map((network) => network.networkId),
      isConfined: gatewayAddressOf(container) === undefined || hasInternalOnly(own),
      stack: stackOf(container.taskId, networks),
      hasIpv6: networks.some((network) => isKnownByIpv6(container, network)),
    };
    const { nameservers = [], search = [], links = {} } = this.namings.get(container.taskId) ?? {};
    const isStartup = question.name.endsWith(`.${STARTUP_DOMAIN}`);
    const name = isStartup ? question.name.slice(0, -STARTUP_DOMAIN.length - 1) : question.name;
    const answer = answerName((Object.hasOwn(links, name) ? links[name] : undefined) ?? name, asker, networks);
    if (answer.kind === 'known') return answer;
    const lastResort = answerContainerName(name, asker, networks);
    if (answer.kind === 'no-such-name') return lastResort ?? answer;
    if (answer.kind === 'elsewhere' && isStartup) return { kind: 'no-such-name' };
    const servers = nameservers.length > 0 ? nameservers : await this.serversOfHost();
    const names = search.map((domain) => `${name}.${domain}`);
    const outsideNames = answer.kind === 'elsewhere' ? [name, ...names] : names;
    if (lastResort && !(await this.outside.hasAny(outsideNames, servers, this.clock.monotonicMs()))) return lastResort;
    if (answer.kind === 'elsewhere') return { kind: 'forward', servers, relatives: names };
    return names.length === 0 || servers.length === 0 ? { kind: 'no-such-name' } : { kind: 'search', names, servers };
  }

  private isContainerAddress(client: string): boolean {
    const address = parseIpv4(client);
    if (address === undefined) return false;
    const subnets = [
      this.ranges.gateway,
      this.ranges.dualGateway,
      ...(this.state?.networks ?? []).map((network) => network.subnet),
    ];
    return subnets.some((subnet) => containsAddress(mustParseSubnet(subnet), address));
  }

  private async serversOfHost(): Promise<readonly string[]> {
    const nowMs = this.clock.monotonicMs();
    if (this.hostServers === undefined || nowMs - this.hostServers.readAtMs > HOST_SERVERS_AGE_MS) {
      const { nameservers } = await readHostResolvConf();
      const own = new Set(this.server.addresses);
      this.hostServers = { readAtMs: nowMs, servers: nameservers.filter((server) => !own.has(server)) };
    }
    return this.hostServers.servers;
  }
}

/** The node's resolv.conf. If it cannot be read, the result is empty. */
export async function readHostResolvConf(): Promise<ResolvConf> {
  try {
    return parseResolvConf(await readFile(HOST_RESOLV_CONF, 'utf8'));
  } catch {
    return { nameservers: [], search: [], options: [] };
  }
}

/** Whether the network state, which other nodes have too, lists an IPv6 address for the container. */
function isKnownByIpv6({ taskId, addresses }: LocalContainer, network: NodeNetwork): boolean {
  const address = addresses[engineNetworkOf(network)];
  if (network.ipv6 === undefined || address === undefined) return false;
  return [...network.endpoints.filter((one) => one.taskId === taskId), ...network.containers].some(
    (one) => one.address === address && one.ipv6Address !== undefined,
  );
}

/** The stack of a task's service; empty when it has none. */
function stackOf(taskId: string, networks: readonly NodeNetwork[]): string {
  for (const { endpoints, services } of networks) {
    const serviceId = endpoints.find((endpoint) => endpoint.taskId === taskId)?.names?.serviceId;
    const service = serviceId === undefined ? undefined : services.find((one) => one.serviceId === serviceId);
    if (service !== undefined) return service.naming?.stack ?? '';
  }
  return '';
}
