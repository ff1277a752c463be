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
  /** The other nodes, with theirs. */
  readonly peers: readonly { readonly meshIndex: number; readonly address: string | undefined }[];
  readonly ports: readonly MeshPort[];
  /** Of the bridges that replicas with published ports are on. */
  readonly gatewaySubnets: readonly string[];
  /** Whether the packet filter gets to see what passes between two containers on a bridge (br_netfilter). */
  readonly seesBridgedFrames: boolean;
}

/**
 * Whom a replica sees on a published port: the client's own address where it can answer to that, else the address of
 * the client's node. It can't answer to the loopback address, to a bridge of another node, or to itself.
 *
 * Two kinds of clients cross the mesh under another address, and the replica's node puts the right one back. Those
 * whose address means something on their node only go as its mesh address, whoever translated them: the engine does
 * for its own bridges. And a node that is led back to itself goes as the stand-in, for it would drop a packet from its
 * own address as a forgery.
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
    // Containers' way out, which is the engine's to translate while nobody has emptied its tables.
    ...(family.name === 'ip'
      ? input.gatewaySubnets.map((one) => `    ip saddr ${one} oifname != ${GATEWAYS} masquerade`)
      : []),
    '  }',
    // Relays are sockets of the node: what comes for them is not routed on.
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
    // The peer may have the same one: that of a bridge, or one that a load balancer sends to all nodes.
    `    ${toPeer} ${isOther}fib saddr type local masquerade`,
  ];
}

function renderWithinNode(input: MeshSourcesInput, { name, loopbackClients }: AddressFamily): string[] {
  const asNode = input.nodeAddress === undefined ? 'masquerade' : `snat to ${input.nodeAddress}`;
  // Other containers keep their address where the bridge shows replies to the packet filter, which gives these the
  // address that was called.
  const containers = input.seesBridgedFrames
    ? [`${name} saddr . ${name} daddr @itself`]
    : input.gatewaySubnets.map((one) => `${name} saddr ${one} ${name} daddr ${one}`);
  const loopback = `${name} saddr ${loopbackClients} oifname ${GATEWAYS}`;
  return [loopback, ...containers].map((client) => `    ct status dnat ${client} ${asNode}`);
}
