import { DUAL_GATEWAY_BRIDGE, GATEWAY_BRIDGE } from './data-plane-names.ts';

/** Where connections come from that a node's containers begin. */
export const GATEWAYS = `{ "${GATEWAY_BRIDGE}", "${DUAL_GATEWAY_BRIDGE}" }`;

/** The line with the elements of a set or map; none without any, since nft refuses an empty list. */
export function elements(members: readonly string[]): string[] {
  return members.length === 0 ? [] : [`    elements = { ${members.join(', ')} }`];
}
