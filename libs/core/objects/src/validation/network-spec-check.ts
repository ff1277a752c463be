import type { NetworkSpec } from '@skep/contracts';
import { checkIpv6Config } from './ipv6-config-check.ts';
import { subnetEnd } from '../ip/ipv4.ts';
import { parseCidr } from '../ip/network-address.ts';
import { PREDEFINED_NETWORKS } from '../networks/predefined-network.ts';
import { ProblemList, type SpecProblem } from './spec-problem.ts';
import { checkLabels, checkNetworkName } from './text-check.ts';

/** The smallest packet every IPv4 host must take, and the largest there is. */
const MTU_BOUNDS = { low: 576, high: 65_535 } as const;

/** How many addresses of an attachable network each node may give to containers that are not tasks. */
const NODE_ADDRESSES_BOUNDS = { low: 4, high: 256 } as const;
const DEFAULT_NODE_ADDRESSES = 16;

/** A subnet holds at least a gateway, a virtual address and a task, and at most what an allocator walks in no time. */
const SUBNET_PREFIX_BOUNDS = { low: 8, high: 29 } as const;

/** The engine's own networks; one of ours beside them could not be told apart on its command line. */
const ENGINE_NETWORK_NAMES: readonly string[] = [...PREDEFINED_NETWORKS, 'default', 'container', 'skep_gw'];

export const NETWORK_OPTION_NAMES = ['mtu', 'node-addresses', 'encrypted'] as const;

/** `--opt encrypted` alone is how Docker's users ask for it. */
const ENCRYPTED_VALUES = ['', 'true', 'false'];

/** What is wrong with a network spec on its own. Whether its subnet is free is the allocator's to say. */
export function validateNetworkSpec(spec: NetworkSpec): readonly SpecProblem[] {
  const list = new ProblemList();
  const { name } = spec.annotations;
  checkNetworkName(list, 'annotations.name', name);
  list.check(
    !ENGINE_NETWORK_NAMES.includes(name.toLowerCase()),
    'annotations.name',
    name,
    `a name that Docker Engine does not reserve (${ENGINE_NETWORK_NAMES.join(', ')})`,
  );
  checkLabels(list, 'annotations.labels', spec.annotations.labels);
  checkAddresses(list, spec);
  checkDriverOptions(list, spec);
  checkIpv6Config(list, 'ipv6', spec.ipv6);
  return list.problems;
}

/** The options' values as numbers. The spec must be valid. */
export function resolveNetworkOptions(spec: NetworkSpec): {
  /** 0: what the underlay leaves. */
  readonly mtuBytes: number;
  readonly nodeAddresses: number;
  /** Whether traffic between nodes goes through WireGuard. */
  readonly isEncrypted: boolean;
} {
  const { mtu, 'node-addresses': nodeAddresses, encrypted } = spec.driverOptions;
  return {
    mtuBytes: mtu === undefined ? 0 : Number(mtu),
    nodeAddresses: nodeAddresses === undefined ? DEFAULT_NODE_ADDRESSES : Number(nodeAddresses),
    isEncrypted: encrypted !== undefined && encrypted !== 'false',
  };
}

function checkAddresses(list: ProblemList, spec: NetworkSpec): void {
  const { low, high } = SUBNET_PREFIX_BOUNDS;
  const subnet = spec.subnet === undefined ? undefined : parseCidr(spec.subnet);
  if (spec.subnet !== undefined) {
    const wanted = `an IPv4 network in CIDR format with a prefix length from ${low} to ${high}, such as 10.64.0.0/20`;
    const isOk = subnet !== undefined && subnet.prefixLength >= low && subnet.prefixLength <= high;
    list.check(isOk, 'subnet', spec.subnet, wanted);
    if (isOk) list.check(subnet.isBase, 'subnet', spec.subnet, 'a network address with no host bits set');
  }
  if (spec.gateway !== undefined) {
    const gateway = parseCidr(`${spec.gateway}/32`);
    list.check(subnet !== undefined, 'gateway', spec.gateway, 'a subnet to be set as well');
    if (subnet !== undefined) {
      const isInside = gateway !== undefined && gateway.base > subnet.base && subnetEnd(gateway) < subnetEnd(subnet);
      list.check(isInside, 'gateway', spec.gateway, `a host address in ${spec.subnet ?? ''}`);
    }
  }
  if (spec.ipRange === undefined) return;
  const range = parseCidr(spec.ipRange);
  list.check(subnet !== undefined, 'ipRange', spec.ipRange, 'a subnet to be set as well');
  if (subnet === undefined) return;
  const isInside = range?.isBase === true && range.base >= subnet.base && subnetEnd(range) <= subnetEnd(subnet);
  list.check(isInside, 'ipRange', spec.ipRange, `a network in CIDR format within ${spec.subnet ?? ''}`);
}

function checkDriverOptions(list: ProblemList, spec: NetworkSpec): void {
  for (const name of Object.keys(spec.driverOptions)) {
    const isKnown = NETWORK_OPTION_NAMES.some((known) => known === name);
    list.check(isKnown, 'driverOptions', name, `one of ${NETWORK_OPTION_NAMES.join(', ')}`);
  }
  const { mtuBytes, nodeAddresses } = resolveNetworkOptions(spec);
  if (spec.driverOptions['mtu'] !== undefined) list.integer('driverOptions.mtu', mtuBytes, MTU_BOUNDS);
  const { low, high } = NODE_ADDRESSES_BOUNDS;
  const isPower = Number.isInteger(Math.log2(nodeAddresses)) && nodeAddresses >= low && nodeAddresses <= high;
  const given = spec.driverOptions['node-addresses'];
  list.check(isPower, 'driverOptions.node-addresses', given, `a power of two from ${low} to ${high}`);
  const encrypted = spec.driverOptions['encrypted'];
  const isWord = encrypted === undefined || ENCRYPTED_VALUES.includes(encrypted);
  list.check(isWord, 'driverOptions.encrypted', encrypted, 'true, false, or an empty value for true');
  if (given !== undefined) list.check(spec.attachable, 'driverOptions.node-addresses', given, 'an attachable network');
}
