import { type NodeSettings, originOf, portOriginOf } from '@skep/adapter-state-dir';
import type { LocalAddress } from '@skep/adapter-system';
import type { NodeRoute } from '@skep/contracts';
import { formatSubnet, parseSubnet } from '@skep/objects';
import { RpcError } from '@skep/ports';

export const DEFAULT_PORT = 2377;
const DEFAULT_LISTEN_HOST = '0.0.0.0';
/** Of a manager that nobody told where: one that was a worker, which does not listen. */
export const DEFAULT_LISTEN_ADDRESS = `${DEFAULT_LISTEN_HOST}:${DEFAULT_PORT}`;

export type { LocalAddress };

/** Where a manager listens, and where others find it. */
export interface NodeAddresses {
  /** host:port. */
  readonly listenAddress: string;
  /** host:port. */
  readonly advertiseAddress: string;
}

/**
 * Interfaces that container engines and Skep itself make: what is behind them is this machine alone, so no other node
 * could reach it there.
 */
const INTERNAL_INTERFACE = /^(lo|docker|br-|veth|virbr|cni|flannel|lxcbr|lxdbr|incusbr|podman|skep|sk[bvw])/;
const LINK_LOCAL = /^169\.254\./;
/**
 * A network as wide as the default address pool would leave nothing for the cluster. Seldom is all of it in use: where
 * the two meet is told of once the worker has come.
 */
const WIDE_PREFIX_MAX = 10;
/** What a worker has made, and may not have removed yet. */
const OWN_INTERFACE = /^sk(ep-|[bvw])/;

/**
 * Fills in what was left out. Without an address to advertise the machine must have exactly one that others could mean.
 * Throws RpcError `invalid-argument`, naming the candidates.
 */
export function resolveAddresses(
  given: { readonly listenAddress: string; readonly advertiseAddress: string },
  localAddresses: readonly LocalAddress[],
): NodeAddresses {
  const listen = parseAddress(given.listenAddress || DEFAULT_LISTEN_HOST, 'listen address', DEFAULT_PORT);
  const advertise =
    given.advertiseAddress === ''
      ? { host: discoverHost(listen.host, localAddresses), port: listen.port }
      : parseAddress(given.advertiseAddress, 'advertise address', listen.port);
  if (isWildcard(advertise.host)) {
    throw new RpcError(
      'invalid-argument',
      `Cannot advertise the wildcard address "${given.advertiseAddress}". Use an address that other nodes can reach.`,
    );
  }
  return { listenAddress: format(listen), advertiseAddress: format(advertise) };
}

/** The networks that this machine is in, for the cluster's first network to keep off them. */
export function localNetworks(localAddresses: readonly LocalAddress[]): NodeRoute[] {
  return localAddresses.flatMap(({ interfaceName: device, address, prefixLength }) => {
    const isLeftOut = OWN_INTERFACE.test(device) || prefixLength <= WIDE_PREFIX_MAX;
    const subnet = isLeftOut ? undefined : parseSubnet(`${address}/${prefixLength}`);
    return subnet === undefined ? [] : [{ destination: formatSubnet(subnet), device }];
  });
}

/** host:port of a manager, with the default port where none is given. Throws RpcError `invalid-argument`. */
export function resolveManagerAddress(text: string): string {
  return format(parseAddress(text, "manager's address", DEFAULT_PORT));
}

interface HostAndPort {
  readonly host: string;
  readonly port: number;
}

function parseAddress(text: string, what: string, defaultPort: number): HostAndPort {
  // host, host:port, [v6] or [v6]:port.
  const match = /^(\[[0-9a-fA-F:.]+\]|[^\s:[\]/]+)(?::(\d{1,5}))?$/.exec(text.trim());
  const port = match?.[2] === undefined ? defaultPort : Number(match[2]);
  if (match?.[1] !== undefined && port >= 1 && port <= 65_535) return { host: match[1], port };
  throw new RpcError(
    'invalid-argument',
    `"${text}" is not a valid ${what}. Use host or host:port, with a port from 1 to 65535.`,
  );
}

function discoverHost(listenHost: string, localAddresses: readonly LocalAddress[]): string {
  if (!isWildcard(listenHost)) return listenHost;
  const candidates = localAddresses.filter(
    ({ interfaceName, address }) => !INTERNAL_INTERFACE.test(interfaceName) && !LINK_LOCAL.test(address),
  );
  const [only, ...others] = candidates;
  if (only !== undefined && others.length === 0) return only.address;
  const found =
    candidates.length === 0
      ? 'this machine has none that another node could reach'
      : `this machine has several (${candidates.map((it) => `${it.address} on ${it.interfaceName}`).join(', ')})`;
  throw new RpcError('invalid-argument', `Cannot choose the address to advertise: ${found}. Use --advertise-addr.`);
}

function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || host === '[::]';
}

function format({ host, port }: HostAndPort): string {
  return `${host}:${port}`;
}

/** The addresses for a new identity, with how the advertised one was found. Throws as `resolveAddresses` does. */
export function resolveAddressSettings(
  given: NodeAddresses,
  localAddresses: readonly LocalAddress[],
): NodeAddresses & Pick<NodeSettings, 'addressInterface' | 'isAddressTranslated' | 'isPortAutomatic'> {
  const addresses = resolveAddresses(given, localAddresses);
  const isDetected = given.advertiseAddress === '' && isWildcard(hostOf(addresses.listenAddress));
  return {
    ...addresses,
    ...originOf(hostOf(addresses.advertiseAddress), isDetected, localAddresses),
    ...portOriginOf(given.listenAddress, given.advertiseAddress),
  };
}

/** The host of host:port. */
export function hostOf(address: string): string {
  return address.replace(/:\d+$/, '');
}
