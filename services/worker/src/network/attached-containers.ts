import { renderResolvConf, type ResolvConf } from '@skep/adapter-dns';
import type { IprouteHost } from '@skep/adapter-iproute';
import type { ContainerAttachment, DnsConfig, NetworkState, NodeNetwork } from '@skep/contracts';
import { firstAddress, mustParseSubnet, TASK_ID_LABEL, withoutStartupDns } from '@skep/objects';
import {
  EngineError,
  type ContainerEngine,
  type ContainerInspection,
  type Logger,
  type PacketFilter,
} from '@skep/ports';
import { type ContainerNames, readHostResolvConf } from './dns/container-names.ts';
import {
  ATTEMPT_TABLE,
  ENGINE_NAMESERVER,
  engineNetworkOf,
  GATEWAY_NETWORK,
  isConfinedMac,
  NETWORK_LABEL,
  VIRTUAL_ADDRESS_TABLE,
} from './model/data-plane-names.ts';
import { replaceEngineResolvConf } from './dns/engine-resolv-conf.ts';
import { type LocalContainer, type LocalContainers, networksOf, toLocalContainer } from './model/local-containers.ts';
import { type StaleConnections, staleOfEnded } from './filter/stale-connections.ts';
import { namingOf, taskResolvConf } from './model/task-networking.ts';

/** Distinguishes the keys of attached containers from task IDs. */
const KEY_PREFIX = 'attached-';
/** The most attachments that a node reports. The leader rejects more. */
const ATTACHMENTS_MAX = 1_000;

export interface AttachedContainersDependencies {
  readonly engine: ContainerEngine;
  readonly host: IprouteHost;
  readonly filter: PacketFilter;
  readonly containers: LocalContainers;
  readonly names: ContainerNames;
  readonly logger: Logger;
}

/**
 * Manages standalone containers on attachable networks (`docker run --network NAME`). The engine chooses their address
 * from this node's own address block, so no manager is involved. Like tasks, they get the gateway network for egress,
 * the worker's DNS server, virtual IPs, and a name that others can resolve.
 */
export class AttachedContainers {
  private readonly dependencies: AttachedContainersDependencies;
  private readonly gatewaySubnet: string;
  private known: readonly ContainerAttachment[] | undefined;
  private listener: () => void = () => {};
  private isStale = true;
  /** The IDs of the containers into which the user has mounted a resolv.conf. */
  private withOwnResolvConf: ReadonlySet<string> = new Set();

  constructor(dependencies: AttachedContainersDependencies, gatewaySubnet: string) {
    this.dependencies = dependencies;
    this.gatewaySubnet = gatewaySubnet;
  }

  /** Undefined until the engine has been asked for the first time. */
  get attachments(): readonly ContainerAttachment[] | undefined {
    return this.known;
  }

  hasOwnResolvConf({ containerId }: LocalContainer): boolean {
    return this.withOwnResolvConf.has(containerId);
  }

  onChange(listener: () => void): void {
    this.listener = listener;
  }

  /** Records that a container joined or left a network, so that the next pass inspects the engine again. */
  noteChange(): void {
    this.isStale = true;
  }

  /** Inspects the attachable networks after a change. Returns the stale connections of containers that have gone. */
  async reconcile(state: NetworkState, force: boolean, signal: AbortSignal): Promise<StaleConnections[]> {
    if (!this.isStale && !force) return [];
    this.isStale = false;
    try {
      return await this.inspect(state, signal);
    } catch (error) {
      this.isStale = true;
      throw error;
    }
  }

  /**
   * Removes Skep's rules and DNS settings from attached containers, which are about to lose the cluster's networks and
   * keep running on their others. It needs no network state, so it also works on a node that has left.
   */
  async releaseAll(signal: AbortSignal): Promise<void> {
    const { engine, filter, host, logger } = this.dependencies;
    const ours = await engine.listNetworks(NETWORK_LABEL, signal);
    const ids = new Set<string>();
    for (const { name } of ours) for (const id of await engine.networkContainers(name, signal)) ids.add(id);
    for (const id of ids) {
      const found = await engine.inspectContainer(id, signal);
      if (found?.status !== 'running') continue;
      const namespace = await host.networkNamespace(found.pid);
      if (namespace === undefined) continue;
      const where = { kind: 'process', pid: found.pid, namespace } as const;
      await filter.removeTable(where, 'ip', VIRTUAL_ADDRESS_TABLE, signal);
      if (host.hasIpv6) await filter.removeTable(where, 'ip6', VIRTUAL_ADDRESS_TABLE, signal);
      await filter.removeTable(where, 'inet', ATTEMPT_TABLE, signal);
      const others = Object.keys(found.addresses).filter((name) => ours.every((network) => network.name !== name));
      const hasEngineNames = others.some((name) => name !== 'bridge');
      await this.replaceResolvConf(
        found,
        engineResolvConf(ownDnsOf(found), hasEngineNames, await readHostResolvConf()),
      );
      logger.info('network.container-released', { container: found.name });
    }
  }

  private async inspect(state: NetworkState, signal: AbortSignal): Promise<StaleConnections[]> {
    const { engine, containers, names } = this.dependencies;
    const networks = state.networks.filter((network) => network.attachable);
    const ids = new Set<string>();
    for (const network of networks) {
      for (const id of await engine.networkContainers(engineNetworkOf(network), signal)) ids.add(id);
    }
    const attachments: ContainerAttachment[] = [];
    const present = new Set<string>();
    const withOwnResolvConf = new Set<string>();
    for (const id of ids) {
      const inspection = await this.setUp(id, networks, signal);
      if (inspection === undefined) continue;
      present.add(keyOf(inspection));
      if (!inspection.resolvConfPath) withOwnResolvConf.add(id);
      attachments.push(...attachmentsOf(inspection, networks));
    }
    this.withOwnResolvConf = withOwnResolvConf;
    const gone = containers.running().filter(({ taskId }) => taskId.startsWith(KEY_PREFIX) && !present.has(taskId));
    for (const { taskId } of gone) {
      containers.remove(taskId);
      names.removeNaming(taskId);
    }
    const bounded = attachments.slice(0, ATTACHMENTS_MAX);
    if (JSON.stringify(bounded) !== JSON.stringify(this.known)) {
      this.known = bounded;
      this.listener();
    }
    return gone.flatMap(staleOfEnded);
  }

  /** Sets up an attached container. Undefined if it belongs to a task or is no longer running. */
  private async setUp(
    id: string,
    networks: readonly NodeNetwork[],
    signal: AbortSignal,
  ): Promise<ContainerInspection | undefined> {
    const { engine, host, containers, names, logger } = this.dependencies;
    let found = await engine.inspectContainer(id, signal);
    if (found === undefined || found.status !== 'running' || found.labels[TASK_ID_LABEL] !== undefined)
      return undefined;
    const namespace = await host.networkNamespace(found.pid);
    if (namespace === undefined) return undefined;
    const own = networks.filter((network) => (found?.addresses[engineNetworkOf(network)] ?? '') !== '');
    const hasEgress = own.some((network) => !network.internal);
    if (hasEgress) {
      try {
        if ((found.addresses[GATEWAY_NETWORK] ?? '') === '') found = await this.joinGateway(found, signal);
        // One random MAC address in 16,384 looks like a confined task's, and would have no egress.
        if (isConfinedMac(found.macAddresses?.[GATEWAY_NETWORK] ?? '')) {
          await engine.disconnectContainer(GATEWAY_NETWORK, id, signal);
          found = await this.joinGateway(found, signal);
        }
      } catch (error) {
        if (!(error instanceof EngineError)) throw error;
        logger.warn('network.container-without-way-out', { container: found.name, error: String(error) });
      }
    }
    const container = toLocalContainer(keyOf(found), found, namespace);
    const resolvConf = await readHostResolvConf();
    const dns = ownDnsOf(found);
    const links = found.links === undefined ? {} : { links: found.links };
    names.addNaming({ ...namingOf(container.taskId, dns, resolvConf), ...links });
    const [first] = networksOf(container, networks);
    if (first !== undefined) {
      const nameserver = hasEgress ? firstAddress(mustParseSubnet(this.gatewaySubnet)) : first.gateway;
      await this.replaceResolvConf(found, taskResolvConf(dns, nameserver, resolvConf));
    }
    if (containers.put(container)) logger.info('network.container-attached', { container: found.name });
    return found;
  }

  private async joinGateway(container: ContainerInspection, signal: AbortSignal): Promise<ContainerInspection> {
    const { engine } = this.dependencies;
    await engine.connectContainer(GATEWAY_NETWORK, container.id, [], signal);
    return (await engine.inspectContainer(container.id, signal)) ?? container;
  }

  /** The engine writes the file at each start, naming its own server. One that the user mounted is left alone. */
  private async replaceResolvConf(found: ContainerInspection, conf: ResolvConf): Promise<void> {
    const path = found.resolvConfPath ?? '';
    if (path === '') return;
    try {
      await replaceEngineResolvConf(found.pid, path, renderResolvConf(conf));
    } catch (error) {
      this.dependencies.logger.warn('network.container-without-names', { container: found.name, error: String(error) });
    }
  }
}

function ownDnsOf({ dns }: ContainerInspection): DnsConfig | undefined {
  return dns && withoutStartupDns(dns);
}

function keyOf(inspection: ContainerInspection): string {
  return `${KEY_PREFIX}${inspection.id}`;
}

/**
 * The resolv.conf that the engine would write: its embedded server on user-defined networks, and otherwise the
 * container's or the node's servers.
 */
function engineResolvConf(own: DnsConfig | undefined, hasEngineNames: boolean, host: ResolvConf): ResolvConf {
  const orOfHost = (kind: keyof ResolvConf): readonly string[] => (own?.[kind].length ? own[kind] : host[kind]);
  const [search, options] = [orOfHost('search'), orOfHost('options')];
  if (hasEngineNames) return { nameservers: [ENGINE_NAMESERVER], search, options: [...options, 'ndots:0'] };
  return { nameservers: orOfHost('nameservers'), search, options };
}

function attachmentsOf(found: ContainerInspection, networks: readonly NodeNetwork[]): ContainerAttachment[] {
  return networks.flatMap((network): ContainerAttachment[] => {
    const engineName = engineNetworkOf(network);
    const address = found.addresses[engineName] ?? '';
    if (address === '') return [];
    const aliases = (found.aliases?.[engineName] ?? []).filter((alias) => alias !== found.name);
    const ipv6Address = found.ipv6Addresses?.[engineName];
    const attachment = { networkId: network.networkId, containerId: found.id, name: found.name, address, aliases };
    return [ipv6Address === undefined ? attachment : { ...attachment, ipv6Address }];
  });
}
