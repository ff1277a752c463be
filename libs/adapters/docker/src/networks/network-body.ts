import type { EngineNetwork } from '@skep/ports';
import type { NetworkJson } from '../api/engine-json.ts';

const BRIDGE_NAME = 'com.docker.network.bridge.name';
const MTU = 'com.docker.network.driver.mtu';

/** Engine 28, the first to accept the gateway mode "nat-unprotected". */
const UNPROTECTED_MODE_API = 48;

/**
 * The network with the options that make an engine leave it unfiltered. With its nftables backend that is the only way:
 * a packet that its table drops cannot be accepted by another. With iptables, rules in DOCKER-USER do it too.
 */
export function withGatewayModes(network: EngineNetwork, apiMinor: number): EngineNetwork {
  if (network.isUnfiltered !== true || apiMinor < UNPROTECTED_MODE_API) return network;
  const families = network.ipv6 === undefined ? ['ipv4'] : ['ipv4', 'ipv6'];
  const modes = families.map((family) => [`com.docker.network.bridge.gateway_mode_${family}`, 'nat-unprotected']);
  return { ...network, options: { ...network.options, ...(Object.fromEntries(modes) as Record<string, string>) } };
}

/** The body of POST /networks/create: a bridge network on a bridge interface that exists already. */
export function toNetworkBody(network: EngineNetwork): Record<string, unknown> {
  return {
    Name: network.name,
    CheckDuplicate: true,
    Driver: 'bridge',
    Internal: network.internal,
    Attachable: false,
    EnableIPv6: network.ipv6 !== undefined,
    IPAM: {
      Driver: 'default',
      Config: [ipamOf(network), ...(network.ipv6 === undefined ? [] : [ipamOf(network.ipv6)])],
    },
    Options: optionsOf(network),
    Labels: network.labels,
  };
}

/**
 * One phrase for each difference between the engine's network and the desired one. Labels and options that others added
 * are ignored. So is the MTU, which the network agent changes on the devices of running containers.
 */
export function networkDifferences(wanted: EngineNetwork, found: NetworkJson): string[] {
  const ipam = found.IPAM?.Config?.find((one) => one.Subnet?.includes(':') === false);
  const ipv6 = found.IPAM?.Config?.find((one) => one.Subnet?.includes(':') === true);
  const facts: [string, string, string][] = [
    ['driver', 'bridge', found.Driver ?? ''],
    ['internal', String(wanted.internal), String(found.Internal ?? false)],
    ['subnet', wanted.subnet, ipam?.Subnet ?? ''],
    ['gateway', wanted.gateway, ipam?.Gateway ?? ''],
    ['range of addresses', wanted.ipRange ?? '', ipam?.IPRange ?? ''],
    ['IPv6', String(wanted.ipv6 !== undefined), String(found.EnableIPv6 ?? false)],
    ['IPv6 subnet', wanted.ipv6?.subnet ?? '', ipv6?.Subnet ?? ''],
    ['IPv6 gateway', wanted.ipv6?.gateway ?? '', ipv6?.Gateway ?? ''],
    ['range of IPv6 addresses', wanted.ipv6?.ipRange ?? '', ipv6?.IPRange ?? ''],
  ];
  for (const [name, value] of Object.entries(optionsOf(wanted))) {
    if (name === MTU) continue;
    facts.push([`option ${name}`, value, found.Options?.[name] ?? '']);
  }
  for (const [name, value] of Object.entries(wanted.labels)) {
    facts.push([`label ${name}`, value, found.Labels?.[name] ?? '']);
  }
  return facts
    .filter(([, want, have]) => want !== have)
    .map(([what, want, have]) => `${what} is "${have}", wanted "${want}"`);
}

interface Ipam {
  readonly subnet: string;
  readonly gateway: string;
  readonly ipRange?: string;
}

function ipamOf({ subnet, gateway, ipRange }: Ipam): Record<string, string> {
  return { Subnet: subnet, Gateway: gateway, ...(ipRange === undefined ? {} : { IPRange: ipRange }) };
}

function optionsOf(network: EngineNetwork): Record<string, string> {
  return { ...network.options, [BRIDGE_NAME]: network.bridge, [MTU]: String(network.mtuBytes) };
}
