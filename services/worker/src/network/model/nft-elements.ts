import { DUAL_GATEWAY_BRIDGE, GATEWAY_BRIDGE } from './data-plane-names.ts';

/** An nft set of the gateway bridges, on which the connections of this node's containers arrive. */
export const GATEWAYS = `{ "${GATEWAY_BRIDGE}", "${DUAL_GATEWAY_BRIDGE}" }`;

/** The line with the elements of a set or map; none without any, since nft refuses an empty list. */
export function elements(members: readonly string[]): string[] {
  return members.length === 0 ? [] : [`    elements = { ${members.join(', ')} }`];
}
