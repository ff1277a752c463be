import type { IprouteHost, ObservedAddress, ObservedLink } from '@skep/adapter-iproute';
import { NetworkAgentError } from '../model/network-agent-error.ts';

const LOOPBACK_DEVICE = 'lo';
/** Used instead of the loopback device's 65,536 bytes, which no bridge or real link supports. */
const ETHERNET_MTU_BYTES = 1_500;

/** The device that has the address from which the node's tunnels send. */
export function findUnderlay(
  links: readonly ObservedLink[],
  addresses: readonly ObservedAddress[],
  localAddress: string,
): ObservedLink {
  const isLoopback = localAddress.startsWith('127.');
  const device = isLoopback ? LOOPBACK_DEVICE : addresses.find((one) => one.address === localAddress)?.device;
  const link = links.find(({ name }) => name === device);
  if (link === undefined) {
    throw new NetworkAgentError('no-such-address', `No interface of this node has the address ${localAddress}.`);
  }
  return device === LOOPBACK_DEVICE ? { ...link, mtuBytes: Math.min(link.mtuBytes, ETHERNET_MTU_BYTES) } : link;
}

/** The underlay's MTU, which the managers pass on to other nodes. Empty if no device has the address. */
export async function describeUnderlay(
  host: Pick<IprouteHost, 'links' | 'addresses'>,
  localAddress: string,
  signal: AbortSignal,
): Promise<{ readonly underlayMtuBytes?: number }> {
  try {
    const { mtuBytes } = findUnderlay(await host.links(signal), await host.addresses(signal), localAddress);
    return { underlayMtuBytes: mtuBytes };
  } catch (error) {
    if (error instanceof NetworkAgentError) return {};
    throw error;
  }
}
