import { firstAddress, mustParseSubnet, type ReservedRanges } from '@skep/objects';
import type { Logger } from '@skep/ports';
import type { AddressFamily } from '../model/address-family.ts';
import { DUAL_GATEWAY_IPV6_ADDRESS } from '../model/data-plane-names.ts';
import { PortRelays } from './port-relays.ts';

/** Relays for connections by IPv4 and by IPv6. */
export type RelaysByFamily = Readonly<Record<AddressFamily['name'], PortRelays>>;

/** The relays listen on the gateway addresses, which connections reach only through this node's NAT rules. */
export function createRelays(
  logger: Logger,
  { ranges, nodeAddress }: { readonly ranges: ReservedRanges; readonly nodeAddress: string },
): RelaysByFamily {
  return {
    ip: new PortRelays({ logger, nodeAddress, address: firstAddress(mustParseSubnet(ranges.gateway)) }),
    // The header reports the relay's address, because a node may have no IPv6 address of its own.
    ip6: new PortRelays({ logger, nodeAddress: DUAL_GATEWAY_IPV6_ADDRESS, address: DUAL_GATEWAY_IPV6_ADDRESS }),
  };
}
