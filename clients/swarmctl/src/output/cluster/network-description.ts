import type { Network, NetworkUse } from '@skep/contracts';
import { resolveNetworkOptions } from '@skep/objects';
import { renderPairs, renderTable } from '../formatting/table.ts';

/** A human-readable description of a network. */
export function describeNetwork(network: Network, use: NetworkUse, nameOf: (nodeId: string) => string): string {
  const { spec } = network;
  const texts = (map: Readonly<Record<string, string>>) =>
    Object.entries(map)
      .map(([name, value]) => `${name}=${value}`)
      .join(', ');
  const free = use.addresses - use.addressesUsed;
  const pairs = renderPairs([
    ['Network', network.id],
    ['Name', spec.annotations.name],
    ['Labels', texts(spec.annotations.labels)],
    ['Subnet', network.subnet],
    ['Gateway', network.gateway],
    ['IPv6 subnet', network.ipv6?.subnet],
    ['VNI', network.vni === 0 ? '' : String(network.vni)],
    ['Internal', spec.internal ? 'yes' : 'no'],
    ['Attachable', spec.attachable ? 'yes' : 'no'],
    ['Encrypted', resolveNetworkOptions(spec).isEncrypted ? 'yes' : 'no'],
    ['Options', texts(spec.driverOptions)],
    ['Addresses', `${use.addressesUsed} of ${use.addresses} allocated, ${free} free`],
    ['Services', use.services.join(', ')],
    ['Tasks', String(use.tasks)],
    ...use.warnings.map((warning) => ['Warning', warning] as const),
  ]);
  const blocks = network.addressBlocks.map(({ nodeId, subnet }) => [nameOf(nodeId), subnet]);
  const containers = use.containers.map(({ nodeId, attachment }) => [
    attachment.name,
    attachment.address,
    nameOf(nodeId),
    attachment.aliases.join(', '),
  ]);
  return [
    pairs,
    ...(blocks.length === 0 ? [] : [renderTable(['NODE', 'ADDRESSES FOR CONTAINERS'], blocks)]),
    ...(containers.length === 0 ? [] : [renderTable(['CONTAINER', 'ADDRESS', 'NODE', 'ALIASES'], containers)]),
  ].join('\n');
}
