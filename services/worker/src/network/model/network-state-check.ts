import type { NetworkState, NodeNetwork, PublishedPort } from '@skep/contracts';
import { MESH_VNI, nameOfNetwork, STAND_IN_MESH_INDEX } from './data-plane-names.ts';
import {
  containsAddress,
  containsIpv6,
  isIpv6,
  parseIpv4,
  parseIpv6,
  parseIpv6Range,
  parseSubnet,
} from '@skep/objects';

const VNI_MAX = 2 ** 24 - 1;

/** Ids become parts of device names and of command lines. */
const ID = /^[a-z0-9]{1,64}$/;

/** Base64 of 32 bytes. */
const PUBLIC_KEY = /^[A-Za-z0-9+/]{43}=$/;

/** Becomes the name of an engine's network. */
const NAME = /^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,62}$/;

/** At most 256 addresses per block, because each becomes a forwarding entry in the kernel. */
const BLOCK_PREFIX_MIN = 24;

/**
 * Validates a state before it is applied. Returns no problems if it is safe. Everything that becomes part of a command
 * or a table is checked here, so later code need not check it. A state is untrusted, because it comes from the network
 * or from disk.
 */
export function findStateProblems(state: NetworkState): string[] {
  const problems: string[] = [];
  const check = (isOk: boolean, problem: string): void => {
    if (!isOk) problems.push(problem);
  };
  check(isPort(state.vxlanPort), `VXLAN port ${state.vxlanPort}`);
  check(isMeshIndex(state.meshIndex), `mesh index ${state.meshIndex}`);
  for (const peer of state.peers) {
    check(isMeshIndex(peer.meshIndex), `mesh index ${peer.meshIndex} of node ${peer.nodeId}`);
    check(peer.address === '' || isAddress(peer.address), `address "${peer.address}" of node ${peer.nodeId}`);
    const { ipv6Address } = peer;
    for (const key of peer.encryption?.keys ?? []) {
      const isOk = isPort(key.listenPort) && key.slot <= 1 && PUBLIC_KEY.test(key.publicKey);
      check(isOk, `tunnel key "${key.publicKey}" of node ${peer.nodeId}`);
    }
    check(ipv6Address === undefined || isIpv6(ipv6Address), `address "${ipv6Address}" of node ${peer.nodeId}`);
  }
  for (const network of state.networks) problems.push(...findNetworkProblems(network));
  for (const port of state.ports) problems.push(...findPortProblems(port));
  for (const { taskId, port, meshPort } of state.routing?.ports ?? []) {
    check(isPort(port) && isPort(meshPort), `routed port ${meshPort} to ${port} of task ${taskId}`);
  }
  return problems;
}

function findNetworkProblems(network: NodeNetwork): string[] {
  const { networkId, vni } = network;
  const subnet = parseSubnet(network.subnet);
  const gateway = parseIpv4(network.gateway);
  if (!ID.test(networkId)) return [`network id "${networkId}"`];
  if (subnet === undefined) return [`subnet "${network.subnet}" of network ${networkId}`];
  const problems: string[] = [];
  if (gateway === undefined || !containsAddress(subnet, gateway)) {
    problems.push(`gateway "${network.gateway}" of network ${networkId}`);
  }
  for (const block of network.addressBlocks) {
    const range = parseSubnet(block.subnet);
    const isOk = range !== undefined && range.prefixLength >= BLOCK_PREFIX_MIN && containsAddress(subnet, range.base);
    if (!isOk) problems.push(`address block "${block.subnet}" of network ${networkId}`);
  }
  const name = nameOfNetwork(network);
  if (network.attachable && !NAME.test(name)) problems.push(`name "${name}" of network ${networkId}`);
  if (network.mtuBytes !== 0 && !(network.mtuBytes >= 576 && network.mtuBytes <= 65_535)) {
    problems.push(`MTU ${network.mtuBytes} of network ${networkId}`);
  }
  if (!Number.isInteger(vni) || vni <= MESH_VNI || vni > VNI_MAX) problems.push(`VNI ${vni} of network ${networkId}`);
  const addresses = [
    ...network.endpoints.map((endpoint) => endpoint.address),
    ...network.containers.map((container) => container.address),
    ...network.services.flatMap((service) => [...service.backends, ...(service.virtualIp ? [service.virtualIp] : [])]),
  ];
  const wrong = addresses.find((address) => !containsAddress(subnet, parseIpv4(address) ?? Number.NaN));
  if (wrong !== undefined) problems.push(`address "${wrong}" in network ${networkId} (${network.subnet})`);
  problems.push(...findIpv6Problems(network));
  return problems;
}

function findIpv6Problems(network: NodeNetwork): string[] {
  const { networkId, ipv6 } = network;
  if (ipv6 === undefined) return [];
  const range = parseIpv6Range(ipv6.subnet);
  if (range === undefined) return [`subnet "${ipv6.subnet}" of network ${networkId}`];
  const addresses = [
    ipv6.gateway,
    ...network.endpoints.flatMap((endpoint) => endpoint.ipv6Address ?? []),
    ...network.containers.flatMap((container) => container.ipv6Address ?? []),
    ...network.services.flatMap((service) => [
      ...(service.ipv6?.backends ?? []),
      ...(service.ipv6?.virtualIp ? [service.ipv6.virtualIp] : []),
    ]),
  ];
  const wrong = addresses.find((address) => !containsIpv6(range, parseIpv6(address) ?? -1n));
  return wrong === undefined ? [] : [`address "${wrong}" in network ${networkId} (${ipv6.subnet})`];
}

function findPortProblems(port: PublishedPort): string[] {
  if (isPort(port.publishedPort) && isPort(port.targetPort)) return [];
  return [`published port ${port.publishedPort} to ${port.targetPort} of service ${port.serviceId}`];
}

function isPort(port: number): boolean {
  return Number.isInteger(port) && port >= 1 && port <= 65_535;
}

/** 0 stands for a node that has none yet. */
function isMeshIndex(index: number): boolean {
  return Number.isInteger(index) && index >= 0 && index < STAND_IN_MESH_INDEX;
}

function isAddress(text: string): boolean {
  return parseIpv4(text) !== undefined;
}
