import type { AddressFamily } from '../model/address-family.ts';
import { hasLocalBackend, type MeshPort } from './mesh-port.ts';
import { elements } from '../model/nft-elements.ts';

// Sends a retransmitted SYN to the same replica as the original.
//
// A client such as a load balancer may use one source port towards several nodes, which a replica sees as the same
// connection. During a minute of TIME_WAIT, the replica answers a new SYN with an ACK of the old connection. The client
// sends a reset, which clears that state, and retransmits its SYN (RFC 9293, section 3.5.1). Linux does so after 10 ms
// the first time, and after a second from then on. The retransmission must therefore not go to the next replica in
// turn, which may be in TIME_WAIT too.

/** Longer than the client's fast retransmission, and shorter than the second after which another replica is tried. */
const REMEMBERED_MS = 500;
/** The most resets remembered at a time. Further connections are balanced as usual. */
const REMEMBERED_MAX = 16_384;

/**
 * Omits the client's address, because nft 1.0.6 cannot add keys of more than 16 bytes from the packet path. Another
 * client with the same port at the same time gets the same replica, which is harmless.
 */
const KEY = 'tcp sport . tcp dport';

/** A rule for the hooks before NAT. It matches a client's reset of a translated connection that never completed. */
export const NOTE_RESET = 'ct status and (assured | dnat) == dnat tcp flags rst ct direction original jump note_reset';

/** The maps that remember the backend of each connection just reset by its client: a local replica or a peer. */
export function renderResets(ports: readonly MeshPort[], { name, addressType, meshSubnet }: AddressFamily): string[] {
  const ledTo = `ct reply ${name} saddr`;
  // Record only this port's own backends. Other software, such as the engine, uses DNAT too.
  const here = ports.filter(isRoundRobin).flatMap(({ publishedPort, localBackends, relay }) => {
    return localBackends.map(({ address }) => `${publishedPort} . ${relay?.address ?? address}`);
  });
  return [
    '  set served_here {',
    `    type inet_service . ${addressType}`,
    ...elements([...new Set(here)]),
    '  }',
    ...['reset_here', 'reset_at_peer'].flatMap((map) => [
      `  map ${map} {`,
      `    type inet_service . inet_service : ${addressType}`,
      `    size ${REMEMBERED_MAX}; flags dynamic, timeout; timeout ${REMEMBERED_MS}ms;`,
      '  }',
    ]),
    '  chain note_reset {',
    `    tcp dport . ${ledTo} @served_here add @reset_here { ${KEY} : ${ledTo} }`,
    `    ${ledTo} ${meshSubnet} add @reset_at_peer { ${KEY} : ${ledTo} }`,
    '  }',
  ];
}

/** Rules that send a retransmitted SYN to its previous backend. Traffic from a peer (`local`) stays on this node. */
export function renderRepeats(kind: 'public' | 'local', port: MeshPort): string[] {
  if (!isRoundRobin(port)) return [];
  const again = `    meta l4proto tcp dnat to ${KEY} map`;
  return [
    ...(hasLocalBackend(port) ? [`${again} @reset_here : ${port.relay?.port ?? port.targetPort}`] : []),
    ...(kind === 'public' ? [`${again} @reset_at_peer`] : []),
  ];
}

function isRoundRobin({ protocol, staysWithClient, localBackends, remoteBackends }: MeshPort): boolean {
  return protocol === 'tcp' && !staysWithClient && localBackends.length + remoteBackends.length > 1;
}
