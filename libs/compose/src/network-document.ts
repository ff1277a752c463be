import type { NetworkSpec } from '@skep/contracts';
import { type SpecProblem, validateNetworkSpec } from '@skep/objects';
import { sortSubnets } from './values/network-subnets.ts';
import { choice, flag, list, mapping, scalars, type Schema, text } from './schema.ts';
import { invalidValue } from './document-path.ts';

/** A document with `kind: Network`. Its keys are those of a network in a Compose file, with its name. */
export interface NetworkDocument {
  readonly kind: 'Network';
  readonly name: string;
  readonly driver?: 'overlay';
  readonly internal?: boolean;
  readonly attachable?: boolean;
  readonly enable_ipv6?: boolean;
  readonly driver_opts?: Readonly<Record<string, string | number | boolean>>;
  readonly labels?: Readonly<Record<string, string | number | boolean>>;
  readonly ipam?: { readonly config?: readonly NetworkAddresses[] };
}

interface NetworkAddresses {
  readonly subnet?: string;
  readonly gateway?: string;
  readonly ip_range?: string;
}

const addresses = mapping({
  subnet: ['Subnet in CIDR format (default: from the address pools)', text()],
  gateway: ['IPv4 gateway address (default: the first address of the subnet)', text()],
  ip_range: ['Allocate IPv4 addresses from this range of the subnet', text()],
});

const ipam = mapping({
  config: ['Subnets of the network', list('a list with one IPv4 entry, one IPv6 entry, or both', addresses)],
});

/** JSON schema of a NetworkDocument. */
export const networkSchema: Schema = mapping(
  {
    kind: ['Kind of the document', choice('Network')],
    name: ['Network name', text()],
    driver: ['Network driver', choice('overlay')],
    internal: ['Block egress, so that containers can only reach each other', flag],
    attachable: ['Allow standalone containers to attach', flag],
    enable_ipv6: ['Enable IPv6 in addition to IPv4', flag],
    driver_opts: ['Driver options: encrypted, mtu or node-addresses', scalars('a mapping of options')],
    labels: ['Network labels', scalars('a mapping of labels')],
    ipam: ['IP address management', ipam],
  },
  ['kind', 'name'],
);

/** Where the document says what a problem of the spec is about. */
const DOCUMENT_PATHS: Readonly<Record<string, readonly (string | number)[]>> = {
  'annotations.name': ['name'],
  'annotations.labels': ['labels'],
  subnet: ['ipam', 'config', 0, 'subnet'],
  gateway: ['ipam', 'config', 0, 'gateway'],
  ipRange: ['ipam', 'config', 0, 'ip_range'],
  'ipv6.subnet': ['ipam', 'config'],
  driverOptions: ['driver_opts'],
  'driverOptions.mtu': ['driver_opts', 'mtu'],
  'driverOptions.node-addresses': ['driver_opts', 'node-addresses'],
  'driverOptions.encrypted': ['driver_opts', 'encrypted'],
};

export interface NetworkProblem {
  readonly path: readonly (string | number)[];
  readonly text: string;
}

/** The spec that a document asks for, and what is wrong with it. */
export function toNetworkSpec(document: NetworkDocument): {
  readonly desired: NetworkSpec;
  readonly problems: readonly NetworkProblem[];
} {
  const entries = document.ipam?.config ?? [];
  const given = entries.flatMap((entry) => entry.subnet ?? []);
  const subnets = sortSubnets(given, document.enable_ipv6 === true);
  const { gateway, ip_range: ipRange } = entries.find(isForIpv4) ?? {};
  const spec: NetworkSpec = {
    annotations: { name: document.name, labels: toTexts(document.labels) },
    ...(subnets.kind === 'value' ? subnets.value : {}),
    ...(gateway === undefined ? {} : { gateway }),
    ...(ipRange === undefined ? {} : { ipRange }),
    internal: document.internal === true,
    attachable: document.attachable === true,
    driverOptions: toTexts(document.driver_opts),
  };
  if (subnets.kind === 'problem')
    return { desired: spec, problems: [toProblemOfAddresses(given.join(', '), subnets.expected)] };
  if (entries.filter(isForIpv4).length > 1) {
    return { desired: spec, problems: [toProblemOfAddresses(`${entries.length} entries`, 'at most one IPv4 entry')] };
  }
  const more = entries.find((entry) => !isForIpv4(entry) && (entry.gateway ?? entry.ip_range) !== undefined);
  if (more !== undefined) {
    return {
      desired: spec,
      problems: [toProblemOfAddresses(more.subnet ?? '', 'an IPv6 entry with only a subnet')],
    };
  }
  return { desired: spec, problems: validateNetworkSpec(spec).map(toProblem) };
}

function isForIpv4(entry: NetworkAddresses): boolean {
  return entry.subnet?.includes(':') !== true;
}

function toProblemOfAddresses(given: string, expected: string): NetworkProblem {
  return { path: ['ipam', 'config'], text: invalidValue(given, expected) };
}

function toTexts(given: Readonly<Record<string, string | number | boolean>> | undefined): Record<string, string> {
  return Object.fromEntries(Object.entries(given ?? {}).map(([name, value]) => [name, String(value)]));
}

function toProblem({ path, given, expected }: SpecProblem): NetworkProblem {
  return { path: DOCUMENT_PATHS[path] ?? [], text: invalidValue(given, expected) };
}
