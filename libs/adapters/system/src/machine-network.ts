import { readFileSync } from 'node:fs';
import { endianness, networkInterfaces } from 'node:os';

/** Devices that a worker has made. They may be left from an earlier cluster. */
const OWN_DEVICE = /^sk(ep-|[bv]-|w[01]-)/;

/** An IPv4 address of this machine. */
export interface LocalAddress {
  readonly interfaceName: string;
  readonly address: string;
  /** Of the network that the interface is in. */
  readonly prefixLength: number;
}

/** A range of addresses that this machine reaches through a device. */
export interface MachineNetwork {
  readonly destination: string;
  readonly device: string;
}

/** The IPv4 addresses of this machine, except loopback. Node.js omits interfaces that are down or have no carrier. */
export function systemAddresses(): readonly LocalAddress[] {
  return Object.entries(networkInterfaces()).flatMap(([interfaceName, addresses = []]) =>
    addresses
      .filter(({ family, address }) => family === 'IPv4' && !address.startsWith('127.'))
      .map(({ address, cidr }) => ({ interfaceName, address, prefixLength: Number(cidr?.split('/')[1] ?? 32) })),
  );
}

/** The addresses (as /32) and the main table's routes of this machine, except those of Skep's own devices. */
export function systemNetworks(): readonly MachineNetwork[] {
  return toMachineNetworks(systemAddresses(), readRouteTable());
}

/** `routeTable` is the text of /proc/net/route. */
export function toMachineNetworks(addresses: readonly LocalAddress[], routeTable: string): MachineNetwork[] {
  const own = addresses.map(({ address, interfaceName }) => ({ destination: `${address}/32`, device: interfaceName }));
  const routes = routeTable.split('\n').flatMap((line) => {
    const [device = '', destination = '', , , , , , mask = ''] = line.split(/\s+/);
    // A route without a device, such as a blackhole, leads to nobody.
    if (device === '*' || !/^[\dA-F]{8}$/.test(destination) || !/^[\dA-F]{8}$/.test(mask)) return [];
    const bytes = Buffer.from(destination, 'hex');
    const address = (endianness() === 'LE' ? bytes.reverse() : bytes).join('.');
    const prefixLength = Number.parseInt(mask, 16).toString(2).replaceAll('0', '').length;
    return [{ destination: `${address}/${prefixLength}`, device }];
  });
  return [...own, ...routes].filter(({ device }) => !OWN_DEVICE.test(device));
}

/** Empty on a system without this file. */
function readRouteTable(): string {
  try {
    return readFileSync('/proc/self/net/route', 'utf8');
  } catch {
    return '';
  }
}
