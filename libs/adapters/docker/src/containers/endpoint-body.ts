import type { ContainerCreation, ContainerNetwork } from '@skep/ports';
import { API_SINCE } from '../api/api-versions.ts';
import { mapOrAbsent, textOrAbsent, withoutAbsent } from '../api/json-body.ts';

const INTERFACE_NAME_OPTION = 'com.docker.network.endpoint.ifname';
const SYSCTLS_OPTION = 'com.docker.network.endpoint.sysctls';

/** A sysctl of one interface, such as net.ipv4.conf.eth0.forwarding: before, the interface's number, after. */
const INTERFACE_SYSCTL = /^(net\.[^.]+\.[^.]+\.)eth(\d+)(\..+)$/;

/**
 * NetworkingConfig.EndpointsConfig of /containers/create. It names every network where the API allows that, because
 * /networks/{name}/connect ignores an endpoint's MAC address below API 1.54 and Engine 28 then picks one at random.
 * Older engines take the first network only, and derive the MAC addresses themselves.
 */
export function toEndpointsConfig(creation: ContainerCreation, apiMinor: number): Record<string, unknown> {
  const { networks } = creation;
  const named = apiMinor >= API_SINCE.endpointsAtCreation ? inInterfaceOrder(networks) : networks.slice(0, 1);
  // From Engine 28 on, interfaces are numbered in random order unless they are named.
  const isOrdered = apiMinor >= API_SINCE.endpointOrder && networks.length > 1;
  return Object.fromEntries(
    named.map((network, index) => [
      network.name,
      withoutAbsent({
        ...toEndpointConfig(isOrdered && index === 0 ? withFixedMac(network, named) : network, apiMinor),
        GwPriority: isOrdered && index === 0 ? 1 : undefined,
        DriverOpts: mapOrAbsent(
          withoutAbsent({
            [INTERFACE_NAME_OPTION]: isOrdered ? `eth${index}` : undefined,
            [SYSCTLS_OPTION]: textOrAbsent(endpointSysctls(creation, index, apiMinor)),
          }),
        ),
      }),
    ]),
  );
}

/** The sysctls that stay in HostConfig, because no endpoint takes them. */
export function containerSysctls(creation: ContainerCreation, apiMinor: number): Record<string, string> {
  const all = Object.entries(creation.spec.sysctls);
  return Object.fromEntries(all.filter(([name]) => endpointOfSysctl(name, creation, apiMinor) === undefined));
}

/** The value of the driver option that sets the sysctls of the interface with this number. */
function endpointSysctls(creation: ContainerCreation, index: number, apiMinor: number): string {
  return Object.entries(creation.spec.sysctls)
    .filter(([name]) => endpointOfSysctl(name, creation, apiMinor) === index)
    .map(([name, value]) => `${name.replace(INTERFACE_SYSCTL, '$1IFNAME$3')}=${value}`)
    .join(',');
}

/** The number of the interface whose endpoint must set a sysctl; undefined when it is the container's. */
function endpointOfSysctl(name: string, { networks }: ContainerCreation, apiMinor: number): number | undefined {
  const number = INTERFACE_SYSCTL.exec(name)?.[2];
  if (number === undefined || apiMinor < API_SINCE.endpointSysctls || networks[0]?.name === 'host') return undefined;
  return Number(number) < networks.length ? Number(number) : undefined;
}

/** One network's addresses, at creation and for /networks/{name}/connect. */
export function toEndpointConfig(network: ContainerNetwork, apiMinor: number): Record<string, unknown> {
  const { address, ipv6Address } = network;
  const macAddress = network.macAddress ?? (address === '' ? undefined : macAddressOf(address));
  return withoutAbsent({
    IPAMConfig: address === '' ? undefined : withoutAbsent({ IPv4Address: address, IPv6Address: ipv6Address }),
    MacAddress: apiMinor >= API_SINCE.endpointsAtCreation ? macAddress : undefined,
  });
}

/**
 * 02:42 and the four bytes of the address: what engines before 28 derive by themselves, and what other nodes expect.
 */
export function macAddressOf(ipv4: string, prefix = '02:42'): string {
  const bytes = ipv4.split('.').map((part) => Number(part).toString(16).padStart(2, '0'));
  return `${prefix}:${bytes.join(':')}`;
}

/**
 * Gives a fixed MAC address to an endpoint whose IP address the engine chooses. Engine 28 would pick a random one, and
 * one in 16,384 begins with 02:43, which marks containers without egress. The fixed one is derived from the container's
 * address on another network.
 */
function withFixedMac(network: ContainerNetwork, all: readonly ContainerNetwork[]): ContainerNetwork {
  const other = all.find(({ address }) => address !== '');
  if (network.address !== '' || other === undefined) return network;
  return { macAddress: macAddressOf(other.address, '02:44'), ...network };
}

/** The order in which engines before 28 number the interfaces: the default route's network, then the rest by name. */
function inInterfaceOrder(networks: readonly ContainerNetwork[]): ContainerNetwork[] {
  return [...networks.slice(0, 1), ...networks.slice(1).sort((a, b) => (a.name < b.name ? -1 : 1))];
}
