import { type AddressFamily, IPV6 } from '../model/address-family.ts';
import {
  DETOUR_CLIENT_ADDRESS,
  DETOUR_DEVICES,
  hex,
  MARK_BASE,
  MARK_FAMILY_MASK,
  MESH_DEVICE,
  STAND_IN_MESH_INDEX,
} from '../model/data-plane-names.ts';
import type { MeshPort } from './mesh-port.ts';
import { elements, GATEWAYS } from '../model/nft-elements.ts';

/** Matches connections that a peer has forwarded to this node. */
export const FROM_PEER = `ct mark and ${hex(MARK_FAMILY_MASK)} == ${hex(MARK_BASE)}`;

export interface MeshSourcesInput {
  /** This node's address on the underlay; undefined when it has none of the table's family. */
  readonly nodeAddress: string | undefined;
  /** The other nodes, with their underlay addresses. */
  readonly peers: readonly { readonly meshIndex: number; readonly address: string | undefined }[];
  readonly ports: readonly MeshPort[];
  /** The subnets of the gateway bridges. */
  readonly gatewaySubnets: readonly string[];
  /** Whether nftables sees frames between two containers on a bridge (br_netfilter). */
  readonly seesBridgedFrames: boolean;
}

/**
 * The source NAT rules for published ports. A replica sees the client's own address if it can reply to it, and
 * otherwise the address of the client's node. It cannot reply to a loopback address, to a bridge on another node, or to
 * its own address.
 *
 * Two kinds of client cross the mesh under another address, and the replica's node restores the right one. Clients
 * whose address is meaningful only on their node use that node's mesh address, even if the engine has already
 * translated them for its own bridges. A node whose connection is forwarded back to itself uses the stand-in address,
 * because it would drop a packet from its own address as spoofed.
 */
export function renderSources(input: MeshSourcesInput, family: AddressFamily): string[] {
  const restore = `${FROM_PEER} ct status dnat snat to ${family.name} saddr map @stands_for`;
  return [
    ...renderSets(input, family),
    '  chain nat_post {',
    '    type nat hook postrouting priority 90; policy accept;',
    ...(family === IPV6 ? [`    oifname "${DETOUR_DEVICES.out}" snat to ${DETOUR_CLIENT_ADDRESS}`] : []),
    `    ${restore}`,
    ...renderTowardsPeers(input, family),
    ...renderWithinNode(input, family),
    // Masquerade containers' egress. The engine does this too, unless its tables were flushed.
    ...(family.name === 'ip'
      ? input.gatewaySubnets.map((one) => `    ip saddr ${one} oifname != ${GATEWAYS} masquerade`)
      : []),
    '  }',
    // Relays are local sockets, so their traffic passes the input hook instead of postrouting.
    '  chain nat_in {',
    '    type nat hook input priority 90; policy accept;',
    `    ${restore}`,
    '  }',
  ];
}

function renderSets({ nodeAddress, peers, ports }: MeshSourcesInput, family: AddressFamily): string[] {
  const { addressType, meshAddress } = family;
  const known = peers.flatMap(({ meshIndex, address }) =>
    address === undefined ? [] : [{ address, inMesh: meshAddress(meshIndex) }],
  );
  const own = nodeAddress === undefined ? [] : [{ address: nodeAddress, inMesh: meshAddress(STAND_IN_MESH_INDEX) }];
  const replicas = new Set(ports.flatMap((port) => port.localBackends.map((backend) => backend.address)));
  return [
    '  map stands_for {',
    `    type ${addressType} : ${addressType}`,
    ...elements([...known, ...own].map(({ address, inMesh }) => `${inMesh} : ${address}`)),
    '  }',
    '  set led_back {',
    `    type ${addressType} . ${addressType}`,
    ...elements(known.map(({ address, inMesh }) => `${address} . ${inMesh}`)),
    '  }',
    '  set itself {',
    `    type ${addressType} . ${addressType}`,
    ...elements([...replicas].map((address) => `${address} . ${address}`)),
    '  }',
  ];
}

function renderTowardsPeers({ nodeAddress }: MeshSourcesInput, family: AddressFamily): string[] {
  const { name } = family;
  const toPeer = `ct status dnat oifname "${MESH_DEVICE}"`;
  const isOther = nodeAddress === undefined ? '' : `${name} saddr != ${nodeAddress} `;
  return [
    `    ${toPeer} ${name} saddr . ${name} daddr @led_back snat to ${family.meshAddress(STAND_IN_MESH_INDEX)}`,
    `    ${toPeer} ${name} saddr ${family.loopbackClients} masquerade`,
    // The peer may have the same address, such as a bridge's, or one that a load balancer uses on all nodes.
    `    ${toPeer} ${isOther}fib saddr type local masquerade`,
  ];
}

function renderWithinNode(input: MeshSourcesInput, { name, loopbackClients }: AddressFamily): string[] {
  const asNode = input.nodeAddress === undefined ? 'masquerade' : `snat to ${input.nodeAddress}`;
  // With br_netfilter, bridged replies are translated back, so only a container that reaches itself needs SNAT. Without
  // it, every local container does.
  const containers = input.seesBridgedFrames
    ? [`${name} saddr . ${name} daddr @itself`]
    : input.gatewaySubnets.map((one) => `${name} saddr ${one} ${name} daddr ${one}`);
  const loopback = `${name} saddr ${loopbackClients} oifname ${GATEWAYS}`;
  return [loopback, ...containers].map((client) => `    ct status dnat ${client} ${asNode}`);
}
