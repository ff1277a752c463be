import type { AddressFamily } from '../model/address-family.ts';
import { hasLocalBackend, type MeshPort } from './mesh-port.ts';
import { elements } from '../model/nft-elements.ts';

// A client may use one port of its own towards several nodes, as load balancers do; to a replica that is one and the
// same connection. For a minute after its end the replica answers a first packet with an acknowledgement of the old
// one. The client resets that, which makes the replica forget, and repeats its packet (RFC 9293, section 3.5.1): Linux
// after 10 ms the first time, and after a second from then on. So the repeated packet must not go to the next replica
// in turn, which may remember as well.

/** Longer than a client takes to repeat at once, and shorter than the second after which another replica is due. */
const REMEMBERED_MS = 500;
/** Beyond as many clients within that time, further ones are spread like any. */
const REMEMBERED_MAX = 16_384;

/**
 * Without the client's address, since nft 1.0.6 can't have packets add keys of more than 16 bytes. Another client with
 * the same port at the same time meets the same replica, which is as good as any.
 */
const KEY = 'tcp sport . tcp dport';

/** Rule for the hooks before translation: a client resets a connection that was led somewhere and never came about. */
export const NOTE_RESET = 'ct status and (assured | dnat) == dnat tcp flags rst ct direction original jump note_reset';

/** Where connections were led that their clients have just reset: to a replica of this node, or to a peer. */
export function renderResets(ports: readonly MeshPort[], { name, addressType, meshSubnet }: AddressFamily): string[] {
  const ledTo = `ct reply ${name} saddr`;
  // Others translate too, the engine for one: where they lead is not for the clients of a published port.
  const here = ports.filter(takesTurns).flatMap(({ publishedPort, localBackends, relay }) => {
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

/**
 * Rules that lead a repeated first packet where it went before. What comes from a peer (`local`) stays on this node.
 */
export function renderRepeats(kind: 'public' | 'local', port: MeshPort): string[] {
  if (!takesTurns(port)) return [];
  const again = `    meta l4proto tcp dnat to ${KEY} map`;
  return [
    ...(hasLocalBackend(port) ? [`${again} @reset_here : ${port.relay?.port ?? port.targetPort}`] : []),
    ...(kind === 'public' ? [`${again} @reset_at_peer`] : []),
  ];
}

function takesTurns({ protocol, staysWithClient, localBackends, remoteBackends }: MeshPort): boolean {
  return protocol === 'tcp' && !staysWithClient && localBackends.length + remoteBackends.length > 1;
}
