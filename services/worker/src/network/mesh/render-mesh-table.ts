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
} from '../model/data-plane-names.ts';
import { hasAnyBackend, type MeshPort, type SpecificListener } from './mesh-port.ts';
import { elements } from '../model/nft-elements.ts';
import { FROM_OUTSIDE, portKey, renderPortChains, renderPortMaps } from './render-mesh-ports.ts';
import { renderRefusals } from './render-mesh-refusals.ts';
import { NOTE_RESET, renderResets } from './render-mesh-repeats.ts';
import { FROM_PEER, type MeshSourcesInput, renderSources } from './render-mesh-sources.ts';

/** Where connections leave towards a replica of this node, and towards one on another node. */
const TOWARDS_REPLICAS = `{ "${MESH_DEVICE}", "${GATEWAY_BRIDGE}", "${DUAL_GATEWAY_BRIDGE}" }`;

export interface MeshTableInput extends MeshSourcesInput {
  /** MTU of the mesh device. */
  readonly meshMtuBytes: number;
  /** Addresses with ports that belong to somebody on this node: their traffic is left alone. */
  readonly specificListeners: readonly SpecificListener[];
}

/**
 * Published ports on the host. A connection from outside is spread over all replicas in the cluster: to a local
 * container, or to the mesh address of a replica's node, which passes it to one of its own. The client's address stays
 * as it is on the whole way; the reply finds back by the mark its connection got from the peer that sent it.
 *
 * Two stages rather than one: the far node sees its own mesh address as the destination, which newer engines' filter
 * rules against direct routing to containers let pass.
 *
 * Every packet of the node passes here. So a rule asks first what costs little and is seldom true, and names of devices
 * last: to look one up in a set takes the kernel longer than all else in a rule.
 */
export function renderMeshTable(input: MeshTableInput, family: AddressFamily = IPV4): FilterTable {
  const lines = [
    ...renderSets(input, family),
    ...renderResets(input.ports, family),
    ...input.ports.flatMap((port) => renderPortChains(port, family)),
    ...renderPortMaps(input.ports, family),
    ...renderWayBack(input, family),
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
  /** Who may send into the tunnels. */
  readonly peerAddresses: readonly string[];
  /** Where containers ask for names. */
  readonly nameAddresses: readonly string[];
}

/**
 * Keeps strangers out of the tunnels: VXLAN has no authentication of its own, so only peers may send any. And keeps
 * from containers that nobody listens for their DNS queries: that is so for a moment when the agent is
 * restarted, and a C library that hears of it gives up at once, where one that hears nothing asks again.
 *
 * The tunnels' own packets are not tracked. Their source port stands for the connection inside, and both directions go
 * to the same port: so each connection through a tunnel had two entries on each node, and none ever met a reply.
 */
export function renderGuardTable(input: GuardTableInput): FilterTable {
  const { nodeAddress, vxlanPort, peerAddresses, nameAddresses } = input;
  const lines = [
    '  chain raw_pre {',
    '    type filter hook prerouting priority -300; policy accept;',
    `    ip daddr ${nodeAddress} udp dport ${vxlanPort} notrack`,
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
    // The port is that of the datagram which the message returns: 8 bytes of ICMP, 20 of IPv4, 2 of source port.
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
    ...(family === IPV6 ? renderLoopbackPorts(input.ports) : []),
  ];
}

/** Ports to which connections to [::1] are led by way of the `LoopbackDetour`. */
function renderLoopbackPorts(ports: readonly MeshPort[]): string[] {
  const open = ports.filter((port) => port.binding === undefined && hasAnyBackend(port));
  return ['  set on_loopback {', '    type inet_proto . inet_service', ...elements(open.map(portKey)), '  }'];
}

/** Notes which peer a connection came from, and marks its replies for the route to that peer. Notes resets too. */
function renderWayBack(input: MeshTableInput, family: AddressFamily): string[] {
  const zones = input.peers.map(({ meshIndex }) => `${meshMac(meshIndex)} : ${peerZone(meshIndex)}`);
  const isReplyOfPeer = `ct direction reply ${FROM_PEER}`;
  return [
    '  chain raw_pre {',
    '    type filter hook prerouting priority -300; policy accept;',
    // The way back to the loopback address is open on these devices; what claims to be it from outside is not.
    `    ${family.name} daddr ${family.loopback} iifname ${TOWARDS_REPLICAS} drop`,
    `    ${family.name} saddr ${family.loopback} iifname ${TOWARDS_REPLICAS} drop`,
    ...(zones.length === 0
      ? []
      : [`    iifname "${MESH_DEVICE}" ct original zone set ether saddr map { ${zones.join(', ')} }`]),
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
    // The mark outlives the encapsulation: the tunnel's own packets would be routed back into the tunnel.
    `    meta mark != 0 oifname "${MESH_DEVICE}" meta mark set 0`,
    '  }',
  ];
}

function renderTranslation(family: AddressFamily): string[] {
  const addressed = `${family.name} daddr . meta l4proto . th dport`;
  // A client that has a link-local address only cannot be reached from another node. From [::1] there is a detour.
  const notForPorts = [
    ...(family === IPV6 ? ['    ip6 daddr { fe80::/10, ::1 } accept'] : []),
    '    fib daddr type != local accept',
  ];
  return [
    '  chain nat_pre {',
    '    type nat hook prerouting priority -110; policy accept;',
    `    ${addressed} @taken accept`,
    `    iifname "${MESH_DEVICE}" meta l4proto . th dport vmap @loc`,
    ...(family === IPV6 ? [`    iifname "${DETOUR_DEVICES.back}" meta l4proto . th dport vmap @pub`] : []),
    ...notForPorts,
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
    ...notForPorts,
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
