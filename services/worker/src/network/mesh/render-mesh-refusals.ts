import { type AddressFamily, IPV6 } from '../model/address-family.ts';
import {
  BRIDGE_PREFIX,
  CONFINED_MAC_PREFIX,
  DETOUR_DEVICES,
  hex,
  MESH_DEVICE,
  PATH_PROBE_PORT,
  PROBE_PAYLOAD,
  PROXY_DIAL_SUBNET,
  WIREGUARD_PREFIX,
} from '../model/data-plane-names.ts';
import { hasAnyBackend, hasLocalBackend, type MeshPort } from './mesh-port.ts';
import { elements, GATEWAYS } from '../model/nft-elements.ts';
import { addressKey, addressKeys, FROM_OUTSIDE, portKey } from './render-mesh-ports.ts';

/**
 * Matches packets from a confined container on the gateway bridge, which may reply to connections to its published
 * ports but not start any. It tests the first 16 bits of the source MAC address, after the 6-byte destination.
 */
const FROM_CONFINED = `meta iiftype ether @ll,48,16 ${hex(CONFINED_MAC_PREFIX)} iifname ${GATEWAYS}`;

/**
 * The rules that reject traffic instead of forwarding it. A connection whose conntrack entry was deleted because its
 * replica ended must not be picked up in mid-stream and sent to another replica. A new connection to a port without a
 * healthy replica is refused at once, whatever the node's own firewall would do. Connections that a last replica still
 * serves continue.
 */
export function renderRefusals(ports: readonly MeshPort[], family: AddressFamily): string[] {
  const isOpen = (port: MeshPort): boolean => port.binding === undefined;
  const isTcp = (port: MeshPort): boolean => port.protocol === 'tcp';
  const live = ports.filter(hasAnyBackend).filter(isTcp);
  const dead = ports.filter((port) => !hasAnyBackend(port));
  const isMidstream = 'tcp flags & (fin | syn | rst | ack) != syn';
  const local = 'fib daddr type local';
  const onPort = 'meta l4proto . th dport @dead_pub';
  const addressed = `${family.name} daddr . meta l4proto . th dport`;
  const onAddress = `${addressed} @dead_at`;
  const refusals = (from: string): string[] =>
    [onPort, onAddress].flatMap((what) => [
      `    ${what} ${from}${local} meta l4proto tcp reject with tcp reset`,
      `    ${what} ${from}${local} reject with ${family.portUnreachable}`,
    ]);
  return [
    ...set('guarded_pub', 'inet_service', live.filter(isOpen).map(servicePort)),
    ...set('guarded_at', addressKey(family), live.flatMap(addressKeys)),
    ...set('guarded_loc', 'inet_service', live.filter(hasLocalBackend).map(servicePort)),
    ...set('dead_pub', 'inet_proto . inet_service', dead.filter(isOpen).map(portKey)),
    ...set('dead_at', addressKey(family), dead.flatMap(addressKeys)),
    '  chain guard {',
    '    type filter hook prerouting priority -145; policy accept;',
    '    ct state != new accept',
    `    ${FROM_CONFINED} reject with ${family.networkUnreachable}`,
    `    ${addressed} @taken accept`,
    ...(family === IPV6 ? [] : renderProbeAnswers(family)),
    `    ${isMidstream} tcp dport @guarded_loc iifname "${MESH_DEVICE}" reject with tcp reset`,
    ...(family === IPV6 ? [`    ${isMidstream} iifname "${DETOUR_DEVICES.back}" reject with tcp reset`] : []),
    `    ${isMidstream} tcp dport @guarded_pub ${FROM_OUTSIDE} ${local} reject with tcp reset`,
    `    ${isMidstream} ${addressed} @guarded_at ${FROM_OUTSIDE} ${local} reject with tcp reset`,
    ...refusals(`${FROM_OUTSIDE} `),
    '  }',
    '  chain guard_out {',
    '    type filter hook output priority -145; policy accept;',
    '    ct state != new accept',
    `    ${addressed} @taken accept`,
    // `LoopbackPorts` may relay [::1] to IPv4 replicas. Otherwise the kernel refuses the connection itself.
    ...(family === IPV6 ? ['    ip6 daddr ::1 accept'] : []),
    // The proxy's mesh ports have nothing to do with published ports of the same number.
    ...(family === IPV6 ? [] : [`    ip daddr ${PROXY_DIAL_SUBNET} accept`]),
    ...refusals(''),
    '  }',
    ...renderAstray(family),
  ];
}

/** Answers the probes of `PathWatch` before the node's own firewall, which may drop them, or a published port. */
function renderProbeAnswers({ portUnreachable }: AddressFamily): string[] {
  // The payload follows the 8-byte UDP header.
  const isProbe = `udp dport ${PATH_PROBE_PORT} @th,64,32 0x${Buffer.from(PROBE_PAYLOAD).toString('hex')}`;
  return [MESH_DEVICE, `${WIREGUARD_PREFIX}*`].map(
    (device) => `    ${isProbe} iifname "${device}" reject with ${portUnreachable}`,
  );
}

/**
 * Drops packets that were meant for a replica but reached the node itself. While a table is being replaced, a SYN can
 * briefly meet the old rules after their sets are gone. The node would refuse that connection, whereas a dropped SYN is
 * retransmitted after a second.
 */
function renderAstray(family: AddressFamily): string[] {
  return [
    '  chain astray {',
    '    type filter hook input priority -145; policy accept;',
    '    meta l4proto != tcp accept',
    '    ct state != new accept',
    '    ct status dnat accept',
    `    ${family.name} daddr . meta l4proto . th dport @taken accept`,
    ...(family === IPV6 ? ['    ip6 daddr { fe80::/10, ::1 } accept'] : []),
    `    iifname != "${BRIDGE_PREFIX}*" tcp dport @guarded_pub drop`,
    `    iifname "${MESH_DEVICE}" tcp dport @guarded_loc drop`,
    `    ${FROM_OUTSIDE} ${family.name} daddr . meta l4proto . th dport @guarded_at drop`,
    '  }',
  ];
}

function set(name: string, type: string, members: readonly string[]): string[] {
  return [`  set ${name} {`, `    type ${type}`, ...elements(members), '  }'];
}

function servicePort(port: MeshPort): string {
  return String(port.publishedPort);
}
