import { type FilterNamespace, type FilterTable, type Logger, type PacketFilter, PacketFilterError } from '@skep/ports';
import {
  ATTEMPT_TABLE,
  DETOUR_DEVICES,
  DUAL_GATEWAY_BRIDGE,
  GATEWAY_BRIDGE,
  MESH_DEVICE,
} from '../model/data-plane-names.ts';
import type { DriftKind } from '../model/drift.ts';
import type { Gateway } from '../model/gateways.ts';

const HOST: FilterNamespace = { kind: 'host' };

/**
 * For how long a first packet that nobody answers binds its connection to a replica. The client's kernel repeats it
 * after a second (RFC 6298), and finds the entry gone: what is repeated goes to another replica.
 */
const ATTEMPT_TIMEOUT_S = 1;

/**
 * For how long a connection that both ends have closed is remembered: long enough for a last segment that was lost to
 * be repeated a few times, and shorter than a client takes to come back to the same port, which is some thousand
 * connections later.
 *
 * The kernel's own two minutes cost requests. When a container ends, its engine lists all tracked connections, and then
 * deletes those that led there, each by its addresses and ports. Where a client had used such a port again in between,
 * that hit the new connection, to another replica, and the client got a reset.
 *
 * The price: a replica remembers for a minute, by itself, and may ask back when the same port comes again by way of
 * another node. Tracking would have noticed and changed the port. The client answers and repeats its first packet, in
 * 10 ms, and to the same replica (render-mesh-repeats.ts).
 */
const ENDED_TIMEOUT_S = 3;

/**
 * How long a connection may be silent after one end has closed its sending side. After the kernel's own 60 s, a late
 * answer would no longer be translated. A container gets the five days of an open connection. The host gets less: a
 * client on the internet that disappears without closing its side leaves an entry for this long.
 */
const HALF_CLOSED_TIMEOUT_S = { container: 432_000, host: 3_600 } as const;

/** How late a UDP answer may come from a virtual IP. The kernel allows 30 s; this is what Swarm's IPVS allows. */
const DATAGRAM_TIMEOUT_S = 300;

/**
 * Has the kernel forget early what has ended, and where it sent an attempt to connect that was not answered. By itself
 * it remembers both for two minutes. A client would go on asking a replica that is dead, however long that has left
 * every virtual address; and so would later clients that happen to have the same port. It also has the kernel
 * remember for longer the connections that still wait for an answer.
 *
 * A table of its own, since it rarely changes: when such a rule is removed the kernel looks through all connections. It
 * can be refused by a kernel that was built without timeouts for single connections (NF_CONNTRACK_TIMEOUT); all else
 * works there as well.
 */
export class AttemptTimeout {
  private readonly filter: PacketFilter;
  private readonly logger: Logger;
  private readonly onDrift: (what: DriftKind) => void;
  private state: 'unknown' | 'loaded' | 'refused' = 'unknown';
  private hostBody = '';

  constructor(parts: {
    readonly filter: PacketFilter;
    readonly logger: Logger;
    readonly onDrift: (what: DriftKind) => void;
  }) {
    this.filter = parts.filter;
    this.logger = parts.logger;
    this.onDrift = parts.onDrift;
  }

  /** What a container's namespace is given beside its virtual addresses, once in its life; known after the host's. */
  get containerTables(): readonly FilterTable[] {
    return this.state === 'loaded' ? [renderContainerTimeouts()] : [];
  }

  /** Loads the host's table when it is not there. */
  async reconcileHost(gateways: readonly Gateway[], checksDrift: boolean, signal: AbortSignal): Promise<void> {
    if (this.state === 'refused') return;
    const table = renderHostTimeouts(gateways);
    if (this.state === 'loaded' && table.body === this.hostBody) {
      if (!checksDrift || (await this.filter.tableRevision(HOST, table, signal)) === 'current') return;
      this.onDrift('host-table');
    }
    try {
      await this.filter.replaceTables(HOST, [table], signal);
      this.state = 'loaded';
      this.hostBody = table.body;
    } catch (error) {
      if (!(error instanceof PacketFilterError)) throw error;
      this.logger.warn('network.attempts-not-bounded', { error: error.message });
      this.state = 'refused';
    }
  }

  async removeAll(signal: AbortSignal): Promise<void> {
    await this.filter.removeTable(HOST, 'inet', ATTEMPT_TABLE, signal);
    this.state = 'unknown';
  }
}

/** Only for published ports: the host's other connections keep the kernel's timeouts. */
export function renderHostTimeouts(gateways: readonly Gateway[]): FilterTable {
  const devices = [MESH_DEVICE, GATEWAY_BRIDGE, DUAL_GATEWAY_BRIDGE, DETOUR_DEVICES.out].map((name) => `"${name}"`);
  // Relays listen on the gateways' addresses. The node's own connections to them pass postrouting, others input.
  const toRelays = gateways.flatMap(({ address, ipv6 }) => [
    tcpRule(`ip daddr ${address} `),
    ...(ipv6 === undefined ? [] : [tcpRule(`ip6 daddr ${ipv6.gateway} `)]),
  ]);
  return tableOf([
    ...tcpPolicy('host'),
    ...chain('attempts', 'postrouting', [tcpRule(`oifname { ${devices.join(', ')} } `), ...toRelays]),
    ...chain('relayed', 'input', toRelays),
  ]);
}

export function renderContainerTimeouts(): FilterTable {
  return tableOf([
    ...tcpPolicy('container'),
    '  ct timeout datagrams {',
    '    protocol udp;',
    `    policy = { unreplied : ${DATAGRAM_TIMEOUT_S}, replied : ${DATAGRAM_TIMEOUT_S} }`,
    '  }',
    ...chain('attempts', 'postrouting', [
      tcpRule(''),
      // Not DNS, whose clients use a new port for each query and give up within seconds.
      '    ct state new ct status dnat udp dport != 53 ct timeout set "datagrams"',
    ]),
  ]);
}

function tcpPolicy(where: keyof typeof HALF_CLOSED_TIMEOUT_S): string[] {
  const halfClosed = `close_wait : ${HALF_CLOSED_TIMEOUT_S[where]}`;
  return [
    '  ct timeout attempt {',
    '    protocol tcp;',
    `    policy = { syn_sent : ${ATTEMPT_TIMEOUT_S}, ${halfClosed}, time_wait : ${ENDED_TIMEOUT_S} }`,
    '  }',
  ];
}

function tcpRule(match: string): string {
  return `    ct state new ${match}ct status dnat meta l4proto tcp ct timeout set "attempt"`;
}

function chain(name: string, hook: 'input' | 'postrouting', rules: readonly string[]): string[] {
  return [`  chain ${name} {`, `    type filter hook ${hook} priority 0; policy accept;`, ...rules, '  }'];
}

function tableOf(lines: readonly string[]): FilterTable {
  return { family: 'inet', name: ATTEMPT_TABLE, body: `${lines.join('\n')}\n` };
}
