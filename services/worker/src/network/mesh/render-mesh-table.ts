import type { FilterTable } from '@skep/ports';
import { type AddressFamily, IPV4, IPV6 } from '../model/address-family.ts';
import {
  DETOUR_DEVICES,
  DETOUR_PORT_ADDRESS,
  DUAL_GATEWAY_BRIDGE,
  GATEWAY_BRIDGE,
  GUARD_TABLE,
  hex,
  MESH_DEVICE,
  MESH_TABLE,
  meshMac,
  peerMark,
  peerZone,
  WIREGUARD_PREFIX,
} from '../model/data-plane-names.ts';
import { hasAnyBackend, type MeshPort, type SpecificListener } from './mesh-port.ts';
import { elements } from '../model/nft-elements.ts';
import { FROM_OUTSIDE, portKey, renderPortChains, renderPortMaps } from './render-mesh-ports.ts';
import { renderRefusals } from './render-mesh-refusals.ts';
import { NOTE_RESET, renderResets } from './render-mesh-repeats.ts';
import { FROM_PEER, type MeshSourcesInput, renderSources } from './render-mesh-sources.ts';

/** The devices through which connections leave for a local or a remote replica. */
const TOWARDS_REPLICAS = `{ "${MESH_DEVICE}", "${GATEWAY_BRIDGE}", "${DUAL_GATEWAY_BRIDGE}" }`;

export interface MeshTableInput extends MeshSourcesInput {
  /** MTU of the mesh device. */
  readonly meshMtuBytes: number;
  /** Addresses and ports that belong to local processes. Their traffic is not translated. */
  readonly specificListeners: readonly SpecificListener[];
}

/**
 * The host's table for published ports. An external connection is balanced over all replicas in the cluster. It goes to
 * a local container, or to the mesh address of a replica's node, which passes it to one of its own. The client's
 * address is preserved throughout. Replies return by the connection mark, which identifies the forwarding peer.
 *
 * There are two stages so that the second node sees its own mesh address as the destination. Newer engines drop packets
 * that are routed directly to containers.
 *
 * Every packet on the node passes this table, so each rule tests cheap and rarely true conditions first, and device
 * names last. Looking one up in a set costs more than the rest of a rule.
 */
export function renderMeshTable(input: MeshTableInput, family: AddressFamily = IPV4): FilterTable {
  const lines = [
    ...renderSets(input, family),
    ...renderResets(input.ports, family),
    ...input.ports.flatMap((port) => renderPortChains(port, family)),
    ...renderPortMaps(input.ports, family),
    ...renderReturnPath(family),
    ...renderRefusals(input.ports, family),
    ...renderTranslation(family),
    ...renderSources(input, family),
    ...renderSegmentSizes(input, family),
  ];
  return { family: family.name, name: MESH_TABLE, body: `${lines.join('\n')}\n` };
}

export interface GuardTableInput {
  readonly nodeAddress: string;
  readonly vxlanPort: number;
  /** The addresses that may send VXLAN packets to this node. */
  readonly peerAddresses: readonly string[];
  /** The addresses of the containers' DNS server. */
  readonly nameAddresses: readonly string[];
}

/**
 * The guard table. It accepts VXLAN packets only from peers, because VXLAN has no authentication. It also drops ICMP
 * port unreachable for DNS queries. Nothing listens for a moment while the agent restarts, and libc gives up at once on
 * that error, but retries after silence.
 *
 * The tunnels' outer packets are exempt from conntrack. Their source port is a hash of the inner connection and both
 * directions use the same destination port, so each inner connection would add two entries per node that never see a
 * reply.
 */
export function renderGuardTable(input: GuardTableInput): FilterTable {
  const { nodeAddress, vxlanPort, peerAddresses, nameAddresses } = input;
  const lines = [
    '  chain raw_pre {',
    '    type filter hook prerouting priority -300; policy accept;',
    `    ip daddr ${nodeAddress} udp dport ${vxlanPort} notrack`,
    `    udp dport ${vxlanPort} iifname "${WIREGUARD_PREFIX}*" notrack`,
    '  }',
    '  chain raw_out {',
    '    type filter hook output priority -300; policy accept;',
    `    udp dport ${vxlanPort} notrack`,
    '  }',
    '  set peers {',
    '    type ipv4_addr',
    ...elements(peerAddresses),
    '  }',
    '  chain input {',
    '    type filter hook input priority -150; policy accept;',
    `    udp dport ${vxlanPort} ip saddr != @peers counter drop`,
    '  }',
    '  set names {',
    '    type ipv4_addr',
    ...elements(nameAddresses),
    '  }',
    '  chain output {',
    '    type filter hook output priority -150; policy accept;',
    // Match the quoted datagram's destination port, after 8 bytes of ICMP, 20 of IPv4 and 2 of source port.
    '    icmp type destination-unreachable icmp code port-unreachable ip saddr @names @th,240,16 53 drop',
    '  }',
  ];
  return { family: 'ip', name: GUARD_TABLE, body: `${lines.join('\n')}\n` };
}

function renderSets(input: MeshTableInput, family: AddressFamily): string[] {
  const { addressType } = family;
  return [
    '  set taken {',
    `    type ${addressType} . inet_proto . inet_service`,
    ...elements(input.specificListeners.map((one) => `${one.address} . ${one.protocol} . ${one.port}`)),
    '  }',
    '  map peer_mark {',
    '    type ether_addr : mark',
    ...elements(input.peers.map(({ meshIndex }) => `${meshMac(meshIndex)} : ${hex(peerMark(meshIndex))}`)),
    '  }',
    // Named, so that it outlasts a change of peers. A packet that missed its zone would have its connection reset.
    '  map peer_zone {',
    '    type ether_addr : verdict',
    ...elements(input.peers.map(({ meshIndex }) => `${meshMac(meshIndex)} : goto zone_${peerZone(meshIndex)}`)),
    '  }',
    // Chains, because older versions of nft swap the bytes of a zone in a named map.
    ...input.peers
      .map(({ meshIndex }) => peerZone(meshIndex))
      .flatMap((zone) => [`  chain zone_${zone} {`, `    ct original zone set ${zone}`, '  }']),
    ...(family === IPV6 ? renderLoopbackPorts(input.ports) : []),
  ];
}

/** The ports for which connections to [::1] take the `LoopbackDetour`. */
function renderLoopbackPorts(ports: readonly MeshPort[]): string[] {
  const open = ports.filter((port) => port.binding === undefined && hasAnyBackend(port));
  return ['  set on_loopback {', '    type inet_proto . inet_service', ...elements(open.map(portKey)), '  }'];
}

/** Marks each connection with the peer that forwarded it, so that replies are routed back. Also records resets. */
function renderReturnPath(family: AddressFamily): string[] {
  const isReplyOfPeer = `ct direction reply ${FROM_PEER}`;
  return [
    '  chain raw_pre {',
    '    type filter hook prerouting priority -300; policy accept;',
    // These devices route loopback addresses for replies to local clients, so drop spoofed ones that arrive on them.
    `    ${family.name} daddr ${family.loopback} iifname ${TOWARDS_REPLICAS} drop`,
    `    ${family.name} saddr ${family.loopback} iifname ${TOWARDS_REPLICAS} drop`,
    `    iifname "${MESH_DEVICE}" ether saddr vmap @peer_zone`,
    '  }',
    '  chain mangle_pre {',
    '    type filter hook prerouting priority -150; policy accept;',
    `    ct state new iifname "${MESH_DEVICE}" ct mark set ether saddr map @peer_mark`,
    `    ${isReplyOfPeer} iifname != "${MESH_DEVICE}" meta mark set ct mark`,
    `    ${NOTE_RESET}`,
    '  }',
    '  chain mangle_out {',
    '    type route hook output priority -150; policy accept;',
    `    ${isReplyOfPeer} meta mark set ct mark`,
    `    ${NOTE_RESET}`,
    '  }',
    '  chain mangle_post {',
    '    type filter hook postrouting priority -150; policy accept;',
    // Clear the mark. It would survive encapsulation, and route the outer packets back into the tunnel.
    `    meta mark != 0 oifname "${MESH_DEVICE}" meta mark set 0`,
    '  }',
  ];
}

function renderTranslation(family: AddressFamily): string[] {
  const addressed = `${family.name} daddr . meta l4proto . th dport`;
  // A link-local client cannot be reached from another node, and [::1] uses the detour instead.
  const exemptions = [
    ...(family === IPV6 ? ['    ip6 daddr { fe80::/10, ::1 } accept'] : []),
    '    fib daddr type != local accept',
  ];
  return [
    '  chain nat_pre {',
    '    type nat hook prerouting priority -110; policy accept;',
    `    ${addressed} @taken accept`,
    `    iifname "${MESH_DEVICE}" meta l4proto . th dport vmap @loc`,
    ...(family === IPV6 ? [`    iifname "${DETOUR_DEVICES.back}" meta l4proto . th dport vmap @pub`] : []),
    ...exemptions,
    `    ${FROM_OUTSIDE} ${addressed} vmap @pub_at`,
    `    iifname . ${addressed} vmap @pub_on`,
    `    ${FROM_OUTSIDE} meta l4proto . th dport vmap @pub`,
    '  }',
    '  chain nat_out {',
    '    type nat hook output priority -110; policy accept;',
    `    ${addressed} @taken accept`,
    ...(family === IPV6
      ? [`    ip6 daddr ::1 meta l4proto . th dport @on_loopback dnat to ${DETOUR_PORT_ADDRESS}`]
      : []),
    ...exemptions,
    `    ${addressed} vmap @pub_own`,
    '    meta l4proto . th dport vmap @pub',
    '  }',
  ];
}

function renderSegmentSizes(input: MeshTableInput, family: AddressFamily): string[] {
  const tcpHeaderBytes = 20;
  const segmentBytes = input.meshMtuBytes - family.headerBytes - tcpHeaderBytes;
  return [
    '  chain mss_fwd {',
    '    type filter hook forward priority -150; policy accept;',
    `    tcp flags syn oifname "${MESH_DEVICE}" tcp option maxseg size set rt mtu`,
    `    tcp flags syn iifname "${MESH_DEVICE}" tcp option maxseg size set ${segmentBytes}`,
    '  }',
  ];
}
