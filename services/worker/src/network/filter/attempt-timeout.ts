import { type FilterNamespace, type FilterTable, type Logger, type PacketFilter, PacketFilterError } from '@skep/ports';
import { ATTEMPT_TABLE, DUAL_GATEWAY_BRIDGE, GATEWAY_BRIDGE, MESH_DEVICE } from '../model/data-plane-names.ts';
import type { DriftKind } from '../model/drift.ts';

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
 * Has the kernel forget early what has ended, and where it sent an attempt to connect that was not answered. By itself
 * it remembers both for two minutes. A client would go on asking a replica that is dead, however long that has left
 * every virtual address; and so would later clients that happen to have the same port.
 *
 * A table of its own, since it never changes: when such a rule is removed the kernel looks through all connections. It
 * can be refused by a kernel that was built without timeouts for single connections (NF_CONNTRACK_TIMEOUT); all else
 * works there as well.
 */
export class AttemptTimeout {
  private readonly filter: PacketFilter;
  private readonly logger: Logger;
  private readonly onDrift: (what: DriftKind) => void;
  private state: 'unknown' | 'loaded' | 'refused' = 'unknown';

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
    return this.state === 'loaded' ? [renderAttemptTable('container')] : [];
  }

  /** Loads the host's table when it is not there. */
  async reconcileHost(checksDrift: boolean, signal: AbortSignal): Promise<void> {
    if (this.state === 'refused') return;
    const table = renderAttemptTable('host');
    if (this.state === 'loaded') {
      if (!checksDrift || (await this.filter.tableRevision(HOST, table, signal)) === 'current') return;
      this.onDrift('host-table');
    }
    try {
      await this.filter.replaceTables(HOST, [table], signal);
      this.state = 'loaded';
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

/** On the host it is about published ports alone: other people's connections are none of our business. */
function renderAttemptTable(where: 'host' | 'container'): FilterTable {
  const ways = where === 'host' ? `oifname { "${MESH_DEVICE}", "${GATEWAY_BRIDGE}", "${DUAL_GATEWAY_BRIDGE}" } ` : '';
  const lines = [
    '  ct timeout attempt {',
    '    protocol tcp;',
    `    policy = { syn_sent : ${ATTEMPT_TIMEOUT_S}, time_wait : ${ENDED_TIMEOUT_S} }`,
    '  }',
    '  chain attempts {',
    '    type filter hook postrouting priority 0; policy accept;',
    `    ct state new ${ways}ct status dnat meta l4proto tcp ct timeout set "attempt"`,
    '  }',
  ];
  return { family: 'inet', name: ATTEMPT_TABLE, body: `${lines.join('\n')}\n` };
}
