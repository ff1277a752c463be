import type { IprouteHost } from '@skep/adapter-iproute';
import { type FilterTable, type Logger, type PacketFilter, PacketFilterError } from '@skep/ports';
import { LOOPBACK_TABLE } from '../model/data-plane-names.ts';
import { DatagramRelays } from './datagram-relays.ts';
import type { DriftKind } from '../model/drift.ts';
import { hasAnyBackend, type HostListener, type MeshPort, type RelayedPort } from './mesh-port.ts';
import { PortRelays } from './port-relays.ts';

const HOST = { kind: 'host' } as const;

/** This node's open ports, by address family. */
export interface OpenPorts {
  readonly ipv4: readonly MeshPort[];
  readonly ipv6: readonly MeshPort[];
}

/** Published port -> the port of its relay socket on `[::1]`. */
export interface LoopbackSockets {
  readonly tcp: ReadonlyMap<number, number>;
  readonly udp: ReadonlyMap<number, number>;
}

type LoopbackTable = FilterTable | 'none';

/**
 * Opens published ports on `[::1]` when their replicas have no IPv6. The kernel cannot translate between the families,
 * so nftables redirects the traffic to this process, which forwards it to 127.0.0.1. The relay sockets use other ports,
 * so they never block a program that wants the published one. These connections end with this process, unlike those to
 * IPv6 replicas, which use the `LoopbackDetour`.
 */
export class LoopbackPorts {
  private readonly filter: PacketFilter;
  private readonly host: Pick<IprouteHost, 'hasIpv6' | 'sysctl' | 'listeners'>;
  private readonly logger: Logger;
  private readonly onDrift: (what: DriftKind) => void;
  private readonly connections: PortRelays;
  private readonly datagrams: DatagramRelays;
  /** The table that was last loaded, or 'none'. Undefined before the first reconcile. */
  private loaded: LoopbackTable | undefined;
  /** The kernel does not support this redirect. Everything else still works. */
  private isRefused = false;

  constructor(dependencies: {
    readonly filter: PacketFilter;
    readonly host: Pick<IprouteHost, 'hasIpv6' | 'sysctl' | 'listeners'>;
    readonly logger: Logger;
    readonly onDrift: (what: DriftKind) => void;
  }) {
    this.filter = dependencies.filter;
    this.host = dependencies.host;
    this.logger = dependencies.logger;
    this.onDrift = dependencies.onDrift;
    this.connections = new PortRelays({ ...dependencies, address: '::1', nodeAddress: '::1' });
    this.datagrams = new DatagramRelays(dependencies.logger);
  }

  async reconcile({ ipv4, ipv6 }: OpenPorts, checksDrift: boolean, signal: AbortSignal): Promise<void> {
    if (!this.host.hasIpv6 || this.isRefused) return;
    const hasAddress = (await this.host.sysctl('net/ipv6/conf/lo/disable_ipv6')) === '0';
    const listeners = ipv4.length === 0 ? [] : await this.host.listeners(['ipv4', 'ipv6']);
    const wanted = portsToRelay({ ipv4: hasAddress ? ipv4 : [], ipv6 }, listeners);
    await this.connections.reconcile(wanted.tcp.map(toOwnPort));
    await this.datagrams.reconcile(new Set(wanted.udp));
    const sockets = [...this.connections.sockets].map(([published, { port }]) => [published, port] as const);
    await this.load(renderLoopbackTable({ tcp: new Map(sockets), udp: this.datagrams.sockets }), checksDrift, signal);
  }

  private async load(table: LoopbackTable, checksDrift: boolean, signal: AbortSignal): Promise<void> {
    const { filter } = this;
    if (isSame(table, this.loaded)) {
      const isWhole = table === 'none' || !checksDrift;
      if (isWhole || (await filter.tableRevision(HOST, table, signal)) === 'current') return;
      this.onDrift('host-table');
    }
    try {
      if (table === 'none') await filter.removeTable(HOST, 'ip6', LOOPBACK_TABLE, signal);
      else await filter.replaceTables(HOST, [table], signal);
      this.loaded = table;
    } catch (error) {
      if (!(error instanceof PacketFilterError)) throw error;
      this.logger.warn('network.loopback-not-open', { error: error.message });
      this.isRefused = true;
      this.close();
    }
  }

  close(): void {
    this.connections.close();
    this.datagrams.close();
  }

  async removeAll(signal: AbortSignal): Promise<void> {
    this.close();
    if (this.host.hasIpv6) await this.filter.removeTable(HOST, 'ip6', LOOPBACK_TABLE, signal);
    this.loaded = undefined;
  }
}

/**
 * The ports to relay: those that are open on all addresses, have only IPv4 backends, and are not used by a local
 * program on a loopback address. A program on the wildcard address does not count, since the open port preceded it.
 */
export function portsToRelay(
  { ipv4, ipv6 }: OpenPorts,
  listeners: readonly HostListener[],
): { readonly tcp: readonly number[]; readonly udp: readonly number[] } {
  const keyOf = (protocol: string, port: number): string => `${protocol} ${port}`;
  const others = new Set([
    ...ipv6.filter(hasAnyBackend).map((port) => keyOf(port.protocol, port.publishedPort)),
    ...listeners
      .filter(({ address }) => /^(::1$|127\.)/.test(address))
      .map(({ protocol, port }) => keyOf(protocol, port)),
  ]);
  const relayed = ipv4.filter((port) => {
    return port.binding === undefined && hasAnyBackend(port) && !others.has(keyOf(port.protocol, port.publishedPort));
  });
  const of = (protocol: MeshPort['protocol']): number[] =>
    relayed.filter((port) => port.protocol === protocol).map((port) => port.publishedPort);
  return { tcp: of('tcp'), udp: of('udp') };
}

/** Returns 'none' if there is nothing to redirect, so that Skep does not enable IPv6 conntrack needlessly. */
export function renderLoopbackTable(sockets: LoopbackSockets): LoopbackTable {
  const redirections = (['tcp', 'udp'] as const).flatMap((protocol) => {
    const pairs = [...sockets[protocol]].map(([published, port]) => `${published} : ${port}`);
    if (pairs.length === 0) return [];
    return [`    ip6 daddr ::1 meta l4proto ${protocol} redirect to :${protocol} dport map { ${pairs.join(', ')} }`];
  });
  if (redirections.length === 0) return 'none';
  const lines = ['  chain output {', '    type nat hook output priority -110; policy accept;', ...redirections, '  }'];
  return { family: 'ip6', name: LOOPBACK_TABLE, body: `${lines.join('\n')}\n` };
}

function isSame(one: LoopbackTable, other: LoopbackTable | undefined): boolean {
  if (one === 'none' || other === 'none') return one === other;
  return one.body === other?.body;
}

/** Relays to the same port on 127.0.0.1, where the mesh handles it like any local client. */
function toOwnPort(publishedPort: number): RelayedPort {
  const backends = [{ taskId: '', weight: 1, address: '127.0.0.1' }];
  return { publishedPort, targetPort: publishedPort, backends, staysWithClient: false };
}
