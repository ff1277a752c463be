import { DEFAULT_RESERVED_RANGES, type ReservedRanges } from '@skep/objects';
import type { FilterTable } from '@skep/ports';
import { ENCRYPTION_TABLE, KEY_SLOTS, wireguardDevice } from '../model/data-plane-names.ts';

/**
 * The table that keeps encrypted networks inside their tunnels. Packets with one of their VNIs, or with a tunnel
 * address, may leave and arrive only through Skep's WireGuard devices. This holds even while devices or routes are
 * missing. `all` stands for every VNI, including the mesh's.
 */
export function renderEncryptionTable(
  nodeId: string,
  vxlanPort: number,
  vnis: readonly number[] | 'all',
  ranges: ReservedRanges = DEFAULT_RESERVED_RANGES,
): FilterTable {
  const devices = KEY_SLOTS.map((slot) => `"${wireguardDevice(nodeId, slot)}"`).join(', ');
  const ours = `{ ${devices} }`;
  // The VNI follows the 8-byte UDP header, 8 bits of flags and 24 reserved bits (RFC 7348).
  const identifier = `udp dport ${vxlanPort}${vnis === 'all' ? '' : ` @th,96,24 { ${vnis.join(', ')} }`}`;
  const isEmpty = vnis !== 'all' && vnis.length === 0;
  const lines = [
    '  chain output {',
    '    type filter hook output priority -150; policy accept;',
    ...(isEmpty ? [] : [`    oifname != ${ours} ${identifier} counter drop`]),
    `    oifname != ${ours} oifname != "lo" ip daddr ${ranges.tunnels} counter drop`,
    '  }',
    '  chain input {',
    '    type filter hook input priority -150; policy accept;',
    ...(isEmpty ? [] : [`    iifname != ${ours} ${identifier} counter drop`]),
    `    iifname != ${ours} iifname != "lo" ip saddr ${ranges.tunnels} counter drop`,
    '  }',
  ];
  return { family: 'ip', name: ENCRYPTION_TABLE, body: `${lines.join('\n')}\n` };
}
