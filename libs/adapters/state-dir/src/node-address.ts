import { isIPv4 } from 'node:net';
import type { NodeSettings } from './node-settings.ts';

/** An IPv4 address of this machine. */
export interface InterfaceAddress {
  readonly interfaceName: string;
  readonly address: string;
}

/** How a node came by its address, which decides what it does when no interface has it. */
export type AddressOrigin = Pick<NodeSettings, 'addressInterface' | 'isAddressTranslated'>;

/** An address to advertise, without a port. */
export interface AddressChoice extends AddressOrigin {
  readonly host: string;
}

/** The origin of an address that was just detected, or that the operator just gave. */
export function originOf(host: string, isDetected: boolean, local: readonly InterfaceAddress[]): AddressOrigin {
  if (!isIPv4(host) || host.startsWith('127.')) return {};
  const found = local.find(({ address }) => address === host);
  if (found === undefined) return { isAddressTranslated: true };
  return isDetected ? { addressInterface: found.interfaceName } : {};
}

/** Marks the settings of a node whose operator gave these addresses, if none of them has a port. */
export function portOriginOf(...given: readonly string[]): Pick<NodeSettings, 'isPortAutomatic'> {
  return given.some((address) => splitPort(address.trim())[1] !== '') ? {} : { isPortAutomatic: true };
}

/** Reads an IPv4 address or an interface's name. Returns the problem, with the remedy, if it is neither. */
export function parseAddressChoice(text: string, local: readonly InterfaceAddress[]): AddressChoice | string {
  if (isIPv4(text)) {
    const isUnicast = !text.startsWith('0.') && Number.parseInt(text, 10) < 224;
    if (isUnicast) return { host: text, ...originOf(text, false, local) };
    return `Cannot advertise ${text}. Use an address at which other nodes can reach this one.`;
  }
  const host = addressOn(text, local);
  if (host !== undefined) return { host, addressInterface: text };
  return `Cannot advertise "${text}". Use an IPv4 address without a port, or the name of an interface that has one.`;
}

/**
 * The address that has replaced a detected one; undefined if there is none. Only the same interface counts: a node
 * whose VPN is down must not move to another network.
 */
export function computeSuccessor(
  settings: NodeSettings,
  local: readonly InterfaceAddress[],
): AddressChoice | undefined {
  const { addressInterface, advertiseAddress } = settings;
  if (addressInterface === undefined) return undefined;
  if (local.some(({ address }) => advertiseAddress.startsWith(`${address}:`))) return undefined;
  const host = addressOn(addressInterface, local);
  return host === undefined ? undefined : { host, addressInterface };
}

/** The settings with another address, in every place that had the old one. Ports stay. */
export function withAddress(settings: NodeSettings, { host, ...origin }: AddressChoice): NodeSettings {
  const { addressInterface: _interface, isAddressTranslated: _translated, ...rest } = settings;
  const old = settings.advertiseAddress;
  const [oldHost, port] = splitPort(old);
  const [listenHost, listenPort] = splitPort(settings.listenAddress);
  const advertiseAddress = `${host}${port}`;
  const newListenHost = origin.isAddressTranslated === true ? '0.0.0.0' : host;
  return {
    ...rest,
    ...origin,
    advertiseAddress,
    ...(listenHost !== '' && listenHost === oldHost && { listenAddress: `${newListenHost}${listenPort}` }),
    managerAddresses: settings.managerAddresses.map((address) => (address === old ? advertiseAddress : address)),
  };
}

/** A link-local address is what an interface has while it gets no lease. */
function addressOn(interfaceName: string, local: readonly InterfaceAddress[]): string | undefined {
  return local.find((one) => one.interfaceName === interfaceName && !one.address.startsWith('169.254.'))?.address;
}

/** The host, and the port with its colon. */
function splitPort(address: string): readonly [host: string, port: string] {
  const host = address.replace(/:\d+$/, '');
  return [host, address.slice(host.length)];
}
