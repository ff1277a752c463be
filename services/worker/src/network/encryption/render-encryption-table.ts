import { DEFAULT_RESERVED_RANGES, type ReservedRanges } from '@skep/objects';
import type { FilterTable } from '@skep/ports';
import { ENCRYPTION_TABLE, KEY_SLOTS, wireguardDevice } from '../model/data-plane-names.ts';

/**
 * The table that keeps encrypted networks inside their tunnels, both ways: what carries one of their network
 * identifiers, or goes to an address inside the tunnels, leaves by our WireGuard devices or not at all, and comes in by
 * them alone. It holds while devices and routes come and go.
 */
export function renderEncryptionTable(
  nodeId: string,
  vxlanPort: number,
  vnis: readonly number[],
  ranges: ReservedRanges = DEFAULT_RESERVED_RANGES,
): FilterTable {
  const devices = KEY_SLOTS.map((slot) => `"${wireguardDevice(nodeId, slot)}"`).join(', ');
  const ours = `{ ${devices} }`;
  // After the 8 bytes of UDP: flags 8 bits, reserved 24, then the identifier (RFC 7348).
  const identifier = `udp dport ${vxlanPort} @th,96,24 { ${vnis.join(', ')} }`;
  const lines = [
    '  chain output {',
    '    type filter hook output priority -150; policy accept;',
    ...(vnis.length === 0 ? [] : [`    oifname != ${ours} ${identifier} counter drop`]),
    `    oifname != ${ours} oifname != "lo" ip daddr ${ranges.tunnels} counter drop`,
    '  }',
    '  chain input {',
    '    type filter hook input priority -150; policy accept;',
    ...(vnis.length === 0 ? [] : [`    iifname != ${ours} ${identifier} counter drop`]),
    `    iifname != ${ours} iifname != "lo" ip saddr ${ranges.tunnels} counter drop`,
    '  }',
  ];
  return { family: 'ip', name: ENCRYPTION_TABLE, body: `${lines.join('\n')}\n` };
}
