import type { Network, NetworkSpec } from '@skep/contracts';
import { isPredefinedNetwork, OBJECT_ID_LENGTH, PREDEFINED_NETWORKS, type PredefinedNetwork } from '@skep/objects';
import { DockerError } from '../docker-error.ts';
import { type Filters, matchesLabels } from '../query.ts';
import {
  defined,
  flag,
  ignored,
  list,
  omitEmpty,
  optional,
  type Parsed,
  Reading,
  readBody,
  refused,
  struct,
  text,
  textMap,
  timestamp,
  unsupported,
  word,
} from './go-json.ts';
import { checkFilterValues, formatMeta, matchesAny } from './meta.ts';
import { parseMoment } from './moment.ts';

/** Records that a network was requested as a bridge. A label needs no feature level; Docker clients do not see it. */
const DRIVER_LABEL = 'com.skep.network.driver';
/** The network of services that name none. No other network can have this name. */
const DEFAULT_NETWORK = 'default';
const MTU_OPTION = 'com.docker.network.driver.mtu';
const SKEP_OPTIONS = ['mtu', 'encrypted', 'node-addresses'];
/** Bridge options that restrict traffic, each with the one value that does not. */
const RESTRICTING_OPTIONS = new Map([
  ['com.docker.network.bridge.enable_icc', 'true'],
  ['com.docker.network.bridge.enable_ip_masquerade', 'true'],
  ['com.docker.network.bridge.host_binding_ipv4', '0.0.0.0'],
]);

export const NETWORK_FILTERS = ['dangling', 'driver', 'id', 'label', 'name', 'scope', 'type'];

/** A network in Docker's terms. */
export interface DockerNetwork {
  readonly Name: string;
  readonly Id: string;
  readonly Scope: string;
  readonly Driver: string;
  readonly Labels: Readonly<Record<string, string>>;
  readonly [key: string]: unknown;
}

/** The cluster's networks, which services and tasks refer to. */
export class NetworkIndex {
  readonly networks: readonly Network[];
  readonly defaultId: string | undefined;
  private readonly byId: ReadonlyMap<string, Network>;

  constructor(networks: readonly Network[]) {
    this.networks = networks;
    this.defaultId = networks.find(({ spec }) => spec.annotations.name === DEFAULT_NETWORK)?.id;
    this.byId = new Map(networks.map((network) => [network.id, network]));
  }

  get(id: string): Network | undefined {
    return this.byId.get(id);
  }

  /** An address of a network in CIDR format, as Go clients require it. */
  withPrefix(networkId: string, address: string): string {
    const network = this.get(networkId);
    const [subnet, whole] = address.includes(':') ? [network?.ipv6?.subnet, 128] : [network?.subnet, 32];
    return `${address}/${subnet?.split('/')[1] ?? whole}`;
  }
}

/** Every engine has its own ids for bridge, host and none. The cluster has one for each. */
export function predefinedNetworkId(name: PredefinedNetwork): string {
  return name.padEnd(OBJECT_ID_LENGTH, '0');
}

/** By name, by id, or by the 12 or more characters of the id that the CLI shows. */
export function findPredefinedNetwork(reference: string): PredefinedNetwork | undefined {
  return PREDEFINED_NETWORKS.find(
    (name) => name === reference || (reference.length >= 12 && predefinedNetworkId(name).startsWith(reference)),
  );
}

const CREATE = struct({
  Name: text,
  CheckDuplicate: flag,
  Driver: text,
  Scope: word('local', 'swarm', 'global'),
  Internal: flag,
  Attachable: flag,
  Ingress: refused('the routing mesh needs no ingress network'),
  ConfigOnly: refused('all nodes share the configuration of a network'),
  ConfigFrom: refused('all nodes share the configuration of a network'),
  EnableIPv4: optional(flag),
  EnableIPv6: flag,
  IPAM: struct({
    Driver: word('default'),
    Options: ignored('the default IPAM driver has no options'),
    Config: list(
      struct({
        Subnet: text,
        IPRange: text,
        Gateway: text,
        AuxiliaryAddresses: refused('use IPRange to keep addresses free'),
      }),
    ),
  }),
  Options: textMap,
  Labels: textMap,
});

/** The body of POST /networks/create. Every network spans the cluster, whatever driver it is created with. */
export function parseNetworkSpec(body: unknown): Parsed<NetworkSpec> {
  const reading = new Reading();
  const given = readBody(CREATE, body, reading);
  const { Name: name, Driver: driver } = given;
  if (isPredefinedNetwork(name) || name === DEFAULT_NETWORK) {
    throw new DockerError(403, `operation is not permitted on predefined ${name} network`);
  }
  if (!['', 'bridge', 'overlay'].includes(driver)) {
    throw unsupported(`The network driver "${driver}"`, 'use bridge or overlay');
  }
  if (given.EnableIPv4 === false) throw unsupported('EnableIPv4=false', 'every network has IPv4');
  const isBridge = driver !== 'overlay';
  const spec: NetworkSpec = {
    annotations: { name, labels: isBridge ? { ...given.Labels, [DRIVER_LABEL]: 'bridge' } : given.Labels },
    internal: given.Internal,
    attachable: isBridge || given.Attachable,
    driverOptions: parseOptions(given.Options, reading),
    ...parseAddresses(given, reading),
  };
  return { value: spec, warnings: reading.warnings };
}

function parseAddresses({ IPAM, EnableIPv6 }: ReturnType<typeof CREATE>, reading: Reading): Partial<NetworkSpec> {
  const [v4, ...moreV4] = IPAM.Config.filter(({ Subnet }) => !Subnet.includes(':'));
  const [v6, ...moreV6] = IPAM.Config.filter(({ Subnet }) => Subnet.includes(':'));
  if (moreV4.length + moreV6.length > 0) {
    throw unsupported('IPAM.Config with several subnets of one family', 'use one larger subnet');
  }
  if (v6 !== undefined && !EnableIPv6) reading.warn('The IPv6 subnet was ignored, because EnableIPv6 is not set.');
  if (v6?.Gateway || v6?.IPRange) {
    reading.warn('The IPv6 Gateway and IPRange were ignored: IPv6 addresses follow the IPv4 addresses.');
  }
  return defined({
    subnet: omitEmpty(v4?.Subnet),
    gateway: omitEmpty(v4?.Gateway),
    ipRange: omitEmpty(v4?.IPRange),
    ipv6: EnableIPv6 ? defined({ subnet: v6?.Subnet }) : undefined,
  });
}

function parseOptions(options: Readonly<Record<string, string>>, reading: Reading): Record<string, string> {
  const kept = Object.entries(options).flatMap(([key, value]): [string, string][] => {
    if (key === MTU_OPTION) return [['mtu', value]];
    if (SKEP_OPTIONS.includes(key)) return [[key, value]];
    if ((RESTRICTING_OPTIONS.get(key) ?? value) !== value) {
      throw unsupported(`The option ${key}=${value}`, 'restrict traffic with internal or separate networks');
    }
    if (!RESTRICTING_OPTIONS.has(key)) reading.warn(`The option ${key} was ignored: cluster networks do not have it.`);
    return [];
  });
  return Object.fromEntries(kept);
}

export function formatNetwork(network: Network): DockerNetwork {
  const { spec } = network;
  const { [DRIVER_LABEL]: driver = 'overlay', ...labels } = spec.annotations.labels;
  const { mtu, ...options } = spec.driverOptions;
  return {
    ...plainNetwork(spec.annotations.name, network.id, driver),
    Created: timestamp(network.meta.createdAtMs),
    Scope: 'swarm',
    EnableIPv6: spec.ipv6 !== undefined,
    IPAM: { Driver: 'default', Options: null, Config: subnetsOf(network) },
    Internal: spec.internal,
    Attachable: spec.attachable,
    Options: mtu === undefined ? options : { ...options, [MTU_OPTION]: mtu },
    Labels: labels,
  };
}

export function formatPredefinedNetwork(name: PredefinedNetwork): DockerNetwork {
  return plainNetwork(name, predefinedNetworkId(name), name === 'none' ? 'null' : name);
}

/** The other shape of a network, which a task's attachments have. */
export function formatSwarmNetwork(network: Network): object {
  const { Name, Labels, Driver, Options, Internal, Attachable, EnableIPv6 } = formatNetwork(network);
  return {
    ...formatMeta(network),
    Spec: {
      Name,
      Labels,
      DriverConfiguration: { Name: Driver, Options: omitEmpty(Options) },
      IPv6Enabled: omitEmpty(EnableIPv6),
      Internal: omitEmpty(Internal),
      Attachable: omitEmpty(Attachable),
      Scope: 'swarm',
    },
    DriverState: { Name: Driver },
    IPAMOptions: { Driver: { Name: 'default' }, Configs: subnetsOf(network) },
  };
}

function plainNetwork(name: string, id: string, driver: string): DockerNetwork {
  return {
    Name: name,
    Id: id,
    Created: timestamp(0),
    Scope: 'local',
    Driver: driver,
    EnableIPv4: true,
    EnableIPv6: false,
    IPAM: { Driver: 'default', Options: null, Config: [] },
    Internal: false,
    Attachable: false,
    Ingress: false,
    ConfigFrom: { Network: '' },
    ConfigOnly: false,
    Containers: {},
    Options: {},
    Labels: {},
  };
}

function subnetsOf({ subnet, gateway, ipv6, spec }: Network): object[] {
  return [
    ...(subnet === '' ? [] : [{ Subnet: subnet, IPRange: spec.ipRange, Gateway: gateway }]),
    ...(ipv6 === undefined ? [] : [{ Subnet: ipv6.subnet, Gateway: ipv6.gateway }]),
  ];
}

/** Whether the network comes with the cluster or the engines, and cannot be removed. */
export function isBuiltinNetwork(name: string): boolean {
  return isPredefinedNetwork(name) || name === DEFAULT_NETWORK;
}

/** All filters of GET /networks but `dangling`. Throws DockerError for a bad value. */
export function networkFilter(filters: Filters): (network: DockerNetwork) => boolean {
  checkFilterValues(filters, 'type', ['builtin', 'custom']);
  checkFilterValues(filters, 'dangling', ['true', '1', 'false', '0']);
  return ({ Name, Id, Driver, Scope, Labels }) =>
    matchesAny(filters, 'name', (pattern) => matchesPattern(pattern, Name)) &&
    matchesAny(filters, 'id', (pattern) => matchesPattern(pattern, Id)) &&
    matchesAny(filters, 'driver', (driver) => driver === Driver) &&
    matchesAny(filters, 'scope', (scope) => scope === Scope) &&
    matchesAny(filters, 'type', (type) => (type === 'builtin') === isBuiltinNetwork(Name)) &&
    matchesLabels(Labels, filters.get('label'));
}

/**
 * The engine takes regular expressions here. JavaScript's can backtrack for minutes and would stall the manager, so
 * this matches the part of the syntax that clients use: `^`, `$`, `.`, `.*`, `|` and backslash escapes.
 */
function matchesPattern(pattern: string, name: string): boolean {
  if (pattern === name) return true;
  if (/[()[\]{}+?]|(?<!\.)\*|\\[a-z]/i.test(pattern)) {
    throw new DockerError(400, `invalid filter '${pattern}': patterns can use only ^, $, ".", ".*" and |`);
  }
  return pattern.split('|').some((choice) => {
    let ends = Array.from({ length: name.length + 1 }, (_, index) => index);
    for (const token of choice.match(/\.\*|\\.|./gs) ?? []) {
      const [first] = ends;
      if (first === undefined) return false;
      if (token === '.*') ends = Array.from({ length: name.length + 1 - first }, (_, index) => first + index);
      else if (token === '^' || token === '$') ends = ends.filter((end) => end === (token === '^' ? 0 : name.length));
      else
        ends = ends.flatMap((end) =>
          name[end] === (token === '.' ? (name[end] ?? '') : token.at(-1)) ? [end + 1] : [],
        );
    }
    return ends.length > 0;
  });
}

/** The filters of POST /networks/prune. */
export function pruneFilter(filters: Filters, nowMs: number): (network: Network) => boolean {
  const [until, ...more] = filters.get('until') ?? [];
  if (more.length > 0) throw new DockerError(400, 'more than one until filter specified');
  const untilMs = until === undefined ? Number.POSITIVE_INFINITY : parseMoment('until', until, nowMs);
  const excluded = filters.get('label!');
  return ({ meta, spec: { annotations } }) =>
    !isBuiltinNetwork(annotations.name) &&
    meta.createdAtMs <= untilMs &&
    matchesLabels(annotations.labels, filters.get('label')) &&
    (excluded === undefined || !matchesLabels(annotations.labels, excluded));
}
