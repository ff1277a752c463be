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
 * How long an unanswered SYN binds its connection to a replica. The client retransmits after one second (RFC 6298), by
 * when the entry has expired, so the retransmission can go to another replica.
 */
const ATTEMPT_TIMEOUT_S = 1;

/**
 * How long conntrack keeps a connection that both ends have closed. It is long enough for a lost final segment to be
 * retransmitted a few times, and shorter than a client takes to reuse the port, some thousand connections later.
 *
 * The kernel's default of two minutes causes failed requests. When a container ends, its engine lists all tracked
 * connections and then deletes those that led to it, by address and port. If a client reused such a port in between,
 * its new connection to another replica was deleted instead, and it got a reset.
 *
 * The cost: a replica keeps its own TIME_WAIT state for a minute, and may send a challenge ACK when the same port
 * arrives again through another node. Conntrack would have avoided that by changing the port. The client replies and
 * retransmits its SYN within 10 ms, to the same replica (see render-mesh-repeats.ts).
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
 * Loads custom conntrack timeouts. Closed connections and unanswered connection attempts expire early. With the
 * kernel's default of two minutes, a client would keep retrying a dead replica long after it was removed as a backend,
 * and so would later clients that reuse the port. Connections that still wait for a reply are kept longer.
 *
 * The timeouts have their own table, which rarely changes, because removing such a rule makes the kernel scan all
 * connections. A kernel without NF_CONNTRACK_TIMEOUT refuses the table. Everything else still works there.
 */
export class AttemptTimeout {
  private readonly filter: PacketFilter;
  private readonly logger: Logger;
  private readonly onDrift: (what: DriftKind) => void;
  private state: 'unknown' | 'loaded' | 'refused' = 'unknown';
  private hostBody = '';

  constructor(dependencies: {
    readonly filter: PacketFilter;
    readonly logger: Logger;
    readonly onDrift: (what: DriftKind) => void;
  }) {
    this.filter = dependencies.filter;
    this.logger = dependencies.logger;
    this.onDrift = dependencies.onDrift;
  }

  /** The tables to load once into each container's namespace. Empty unless the host's table has been loaded. */
  get containerTables(): readonly FilterTable[] {
    return this.state === 'loaded' ? [renderContainerTimeouts()] : [];
  }

  /** Loads the host's table if it is missing or out of date. */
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
