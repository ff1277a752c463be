import { type AddressFamily, IPV6 } from '../model/address-family.ts';
import { BRIDGE_PREFIX, DUAL_GATEWAY_BRIDGE, GATEWAY_BRIDGE, MESH_DEVICE } from '../model/data-plane-names.ts';
import { hasAnyBackend, hasLocalBackend, type MeshPort } from './mesh-port.ts';
import { elements } from '../model/nft-elements.ts';
import { renderRepeats } from './render-mesh-repeats.ts';
import { fallbackOf, renderSpread } from '../model/spread.ts';

/**
 * Matches the interfaces on which published ports accept clients. Overlay bridges are excluded, so that a container on
 * an internal network cannot get out that way. It uses two comparisons, because nft 1.0.2 cannot put a wildcard name
 * into a set.
 */
export const FROM_OUTSIDE = `iifname != "${MESH_DEVICE}" iifname != "${BRIDGE_PREFIX}*"`;

/** The chains that choose a connection's backend: `public` among all replicas, and `local` among this node's. */
export function renderPortChains(port: MeshPort, family: AddressFamily): string[] {
  const { relay, targetPort, publishedPort } = port;
  const local = port.localBackends.map(({ taskId, weight, address }) => {
    const to = relay === undefined ? `${address} . ${targetPort}` : `${relay.address} . ${relay.port}`;
    return { key: taskId, weight, to };
  });
  const remote = port.remoteBackends.map(({ taskId, weight, meshIndex }) => {
    return { key: taskId, weight, to: `${family.meshAddress(meshIndex)} . ${publishedPort}` };
  });
  const { staysWithClient } = port;
  const options = { order: 'inc', staysWithClient, clientAddress: `${family.name} saddr` } as const;
  const plain = ({ to }: (typeof local)[number]): string => to.replace(/(.+) \. /, family === IPV6 ? '[$1]:' : '$1:');
  const chain = (kind: 'public' | 'local', targets: typeof local): string[] => [
    `  chain ${portChain(kind, port)} {`,
    ...renderRepeats(kind, port),
    // nft requires a protocol match before the DNAT target may include a port.
    `    meta l4proto { tcp, udp, sctp } dnat ${family.name} to ${renderSpread(targets, options)}`,
    `    meta l4proto ${port.protocol} dnat to ${plain(fallbackOf(targets))}`,
    '  }',
  ];
  return [
    ...(hasAnyBackend(port) ? chain('public', [...local, ...remote]) : []),
    ...(hasLocalBackend(port) ? chain('local', local) : []),
  ];
}

/**
 * The verdict maps from a connection's destination to its port's chain.
 * - `pub`: ports that are open on all addresses.
 * - `pub_at`: ports bound to one address.
 * - `pub_on`: ports bound to a device, for traffic from that device or from a local container.
 * - `pub_own`: both kinds of bound ports, for traffic from this node itself.
 * - `loc`: traffic forwarded by a peer, whichever address the client used there.
 */
export function renderPortMaps(ports: readonly MeshPort[], family: AddressFamily): string[] {
  const live = ports.filter(hasAnyBackend);
  const to = (port: MeshPort): string => `goto ${portChain('public', port)}`;
  const bound = live.filter((port) => port.binding !== undefined);
  const onAddress = bound.filter((port) => port.binding?.device === undefined);
  const onDevice = bound.filter((port) => port.binding?.device !== undefined);
  const map = (name: string, key: string, members: readonly string[]): string[] => [
    `  map ${name} {`,
    `    type ${key} : verdict`,
    ...elements(members),
    '  }',
  ];
  return [
    ...map(
      'pub',
      'inet_proto . inet_service',
      live.filter((port) => port.binding === undefined).map((port) => `${portKey(port)} : ${to(port)}`),
    ),
    ...map(
      'pub_at',
      addressKey(family),
      onAddress.flatMap((port) => addressKeys(port).map((key) => `${key} : ${to(port)}`)),
    ),
    ...map(
      'pub_on',
      `ifname . ${addressKey(family)}`,
      onDevice.flatMap((port) =>
        [port.binding?.device, GATEWAY_BRIDGE, DUAL_GATEWAY_BRIDGE].flatMap((device) =>
          addressKeys(port).map((key) => `"${device}" . ${key} : ${to(port)}`),
        ),
      ),
    ),
    ...map(
      'pub_own',
      addressKey(family),
      bound.flatMap((port) => addressKeys(port).map((key) => `${key} : ${to(port)}`)),
    ),
    ...map(
      'loc',
      'inet_proto . inet_service',
      ports.filter(hasLocalBackend).map((port) => `${portKey(port)} : goto ${portChain('local', port)}`),
    ),
  ];
}

/** The nft type of a key made of address, protocol and port. */
export function addressKey({ addressType }: AddressFamily): string {
  return `${addressType} . inet_proto . inet_service`;
}

export function portKey(port: MeshPort): string {
  return `${port.protocol} . ${port.publishedPort}`;
}

/** One key for each address that the port is bound to. Empty if it has no binding. */
export function addressKeys(port: MeshPort): string[] {
  return (port.binding?.addresses ?? []).map((address) => `${address} . ${portKey(port)}`);
}

function portChain(kind: 'public' | 'local', port: MeshPort): string {
  return `${kind}_${port.protocol}_${port.publishedPort}`;
}
