import type { IprouteHost, ObservedAddress, ObservedLink } from '@skep/adapter-iproute';
import { NetworkAgentError } from '../model/network-agent-error.ts';

/** The device that carries the node's advertised address. */
export function findUnderlay(
  links: readonly ObservedLink[],
  addresses: readonly ObservedAddress[],
  nodeAddress: string,
): ObservedLink {
  const device = addresses.find((one) => one.address === nodeAddress)?.device;
  const link = links.find(({ name }) => name === device);
  if (link !== undefined) return link;
  throw new NetworkAgentError(
    'no-such-address',
    `No interface of this node has the advertised address ${nodeAddress}.`,
  );
}

/** The largest packet that this device takes, for the managers to tell others; nothing without such a device. */
export async function describeUnderlay(
  host: Pick<IprouteHost, 'links' | 'addresses'>,
  nodeAddress: string,
  signal: AbortSignal,
): Promise<{ readonly underlayMtuBytes?: number }> {
  try {
    const { mtuBytes } = findUnderlay(await host.links(signal), await host.addresses(signal), nodeAddress);
    return { underlayMtuBytes: mtuBytes };
  } catch (error) {
    if (error instanceof NetworkAgentError) return {};
    throw error;
  }
}
