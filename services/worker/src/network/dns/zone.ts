import type { NetworkContainer, NetworkEndpoint, NetworkService, NodeNetwork, ServicePort } from '@skep/contracts';
import {
  containsAddress,
  containsIpv6,
  formatIpv6,
  mustParseSubnet,
  parseIpv4,
  parseIpv6,
  parseIpv6Range,
} from '@skep/objects';
import { nameOfNetwork } from '../model/data-plane-names.ts';

/** The container that sent a query. */
export interface Asker {
  /** The cluster networks it is on, in the order in which their names are searched. */
  readonly networkIds: readonly string[];
  /** Whether it has only internal networks, so that its queries must not be forwarded. */
  readonly isConfined: boolean;
  /** The stack it belongs to, in which services go by their short names; empty for none. */
  readonly stack: string;
  /** Whether it has an IPv6 address that other nodes know. Without one, they could not reply to it over IPv6. */
  readonly hasIpv6: boolean;
}

/** The contents of an SRV record (RFC 2782). */
interface ServiceLocation {
  /** A name that resolves to `addresses`. */
  readonly target: string;
  readonly port: number;
  readonly addresses: readonly string[];
}

export type ZoneAnswer =
  /** The name exists. An empty result means that it has no records of that type at the moment. */
  | {
      readonly kind: 'known';
      readonly addresses: readonly string[];
      readonly locations?: readonly ServiceLocation[];
      readonly names?: readonly string[];
    }
  | { readonly kind: 'no-such-name' }
  /** A single label that is not a cluster name. It may resolve in one of the asker's search domains. */
  | { readonly kind: 'unknown-word' }
  /** Not a cluster name, so the query is forwarded. */
  | { readonly kind: 'elsewhere' };

/** A name without the network's name, split into its parts. */
interface ParsedName {
  /** The port and protocol labels of an SRV name. */
  readonly port?: { readonly name: string; readonly protocol: string };
  /** Which tasks of the service its prefix selects; undefined without a prefix. */
  readonly tasks?: 'healthy' | 'started';
  readonly word: string;
}

/**
 * Whose names a lookup considers: those of the asker's stack, full or short; everybody's full names; or the short
 * names of every stack, which `docker stack deploy` makes aliases on all networks of a service.
 */
type Scope = 'own-stack' | 'full-names' | 'short-names';

interface Lookup {
  readonly network: NodeNetwork;
  readonly scope: Scope;
  readonly stack: string;
}

/** Each is searched in all of the asker's networks before the next. */
const SCOPES: readonly Scope[] = ['own-stack', 'full-names', 'short-names'];
const NAME_PARTS = /^(?:_([^.]+)\._(tcp|udp|sctp)\.)?(?:(tasks|all-tasks)\.)?(.*)$/s;
const REVERSE_SUFFIX = '.in-addr.arpa';
const REVERSE_IPV6_SUFFIX = '.ip6.arpa';
const NO_SUCH_NAME: ZoneAnswer = { kind: 'no-such-name' };

/**
 * Resolves a name in the asker's own networks, and never reveals others. In each network:
 * - `web` is the virtual IP of the service with that name or alias, or its replicas' addresses in mode dnsrr. A service
 *   in a stack also has its short name, and `web.STACK`.
 * - `tasks.web` is its healthy replicas' addresses, and `all-tasks.web` those of all started replicas.
 * - `web.1`, or a container's name, short ID or host name, is one task's address.
 * - `_http._tcp.web` is the SRV record of a port, by name or number. With `tasks.` there is one per replica.
 *
 * Each name may be followed by a network's name to select that network. The asker's own stack is searched first.
 */
export function answerName(name: string, asker: Asker, networks: readonly NodeNetwork[]): ZoneAnswer {
  const own = networksOfAsker(asker, networks);
  if (name.endsWith(REVERSE_SUFFIX) || name.endsWith(REVERSE_IPV6_SUFFIX)) return answerReverse(name, asker, own);
  const found = findName(name, asker.stack, own);
  if (found !== undefined) return asker.hasIpv6 ? found : withoutIpv6Addresses(found);
  if (asker.isConfined || name === '') return NO_SUCH_NAME;
  if (!name.includes('.')) return { kind: 'unknown-word' };
  return isOursAlone(name) ? NO_SUCH_NAME : { kind: 'elsewhere' };
}

/** The service with this `container_name`, preferably in the asker's stack. It is a name's last resort. */
export function answerContainerName(
  name: string,
  asker: Asker,
  networks: readonly NodeNetwork[],
): Extract<ZoneAnswer, { kind: 'known' }> | undefined {
  const named = networksOfAsker(asker, networks).flatMap((network) => {
    const bare = withoutNetworkName(name, network);
    return network.services.filter(({ naming }) => naming?.containerName === name || naming?.containerName === bare);
  });
  const shared = named.filter(({ naming }) => naming?.privateContainerName !== true);
  const service = [...shared, ...named].find(({ naming }) => naming?.stack === asker.stack) ?? shared[0];
  if (service === undefined) return undefined;
  const found = { kind: 'known', addresses: addressesOf(service) } as const;
  return asker.hasIpv6 ? found : withoutIpv6Addresses(found);
}

function networksOfAsker({ networkIds }: Asker, networks: readonly NodeNetwork[]): readonly NodeNetwork[] {
  return networkIds.flatMap((id) => networks.filter((network) => network.networkId === id));
}

function withoutIpv6Addresses<Answer extends ZoneAnswer>(answer: Answer): Answer {
  if (answer.kind !== 'known') return answer;
  const { addresses, locations } = answer;
  const ipv4Of = (all: readonly string[]): string[] => all.filter((address) => parseIpv4(address) !== undefined);
  return {
    ...answer,
    addresses: ipv4Of(addresses),
    ...(locations && { locations: locations.map((one) => ({ ...one, addresses: ipv4Of(one.addresses) })) }),
  };
}

/** Whether the name has a form that only the cluster uses, so that it must not be forwarded. */
function isOursAlone(name: string): boolean {
  const bare = name.replace(/^(_[^.]+\.){1,2}/, '');
  const word = parseName(bare).word;
  const isDecorated = word !== name;
  return (isDecorated && !word.includes('.')) || /\.\d+$/.test(name);
}

/** Answers a reverse lookup. An unused overlay address gets NXDOMAIN, and is not forwarded. */
function answerReverse(name: string, asker: Asker, own: readonly NodeNetwork[]): ZoneAnswer {
  const address = reversedAddress(name);
  const network = own.find((one) => address !== undefined && isAddressOf(one, address));
  if (address === undefined || network === undefined) return asker.isConfined ? NO_SUCH_NAME : { kind: 'elsewhere' };
  const names = [
    ...network.endpoints
      .filter((one) => one.address === address || one.ipv6Address === address)
      .map((one) => one.names?.names[0]),
    ...network.services
      .filter((one) => one.virtualIp === address || one.ipv6?.virtualIp === address)
      .map((one) => one.name),
    ...network.containers
      .filter((one) => one.address === address || one.ipv6Address === address)
      .map((one) => one.names[0]),
  ].flatMap((found) => (found === undefined ? [] : [`${found}.${nameOfNetwork(network)}`]));
  return names.length === 0 ? NO_SUCH_NAME : { kind: 'known', addresses: [], names: names.slice(0, 1) };
}

/** The address in a reverse name. Undefined if the name is not that of a single address. */
function reversedAddress(name: string): string | undefined {
  if (name.endsWith(REVERSE_SUFFIX)) {
    const address = name.slice(0, -REVERSE_SUFFIX.length).split('.').reverse().join('.');
    return parseIpv4(address) === undefined ? undefined : address;
  }
  // Each digit is a label of its own (RFC 3596, 2.5).
  const digits = name.slice(0, -REVERSE_IPV6_SUFFIX.length).split('.').reverse().join('');
  return /^[0-9a-f]{32}$/.test(digits) ? formatIpv6(BigInt(`0x${digits}`)) : undefined;
}

function isAddressOf(network: NodeNetwork, address: string): boolean {
  const ipv4 = parseIpv4(address);
  if (ipv4 !== undefined) return containsAddress(mustParseSubnet(network.subnet), ipv4);
  const range = parseIpv6Range(network.ipv6?.subnet ?? '');
  return range !== undefined && containsIpv6(range, parseIpv6(address) ?? -1n);
}

function withoutNetworkName(name: string, network: NodeNetwork): string {
  const suffix = `.${nameOfNetwork(network).toLowerCase()}`;
  return name.endsWith(suffix) ? name.slice(0, -suffix.length) : name;
}

function findName(name: string, stack: string, networks: readonly NodeNetwork[]): ZoneAnswer | undefined {
  for (const scope of SCOPES) {
    if (scope === 'own-stack' && stack === '') continue;
    // A service comes before a container with the same host name, whichever networks they are on.
    for (const find of [findService, findContainer]) {
      for (const network of networks) {
        const lookup = { network, scope, stack };
        const bare = withoutNetworkName(name, network);
        const found = find(bare, lookup) ?? (bare === name ? undefined : find(name, lookup));
        if (found !== undefined) return found;
      }
    }
  }
  return undefined;
}

function parseName(name: string): ParsedName {
  const [, portName, protocol = '', prefix, word = ''] = NAME_PARTS.exec(name) ?? [];
  return {
    word,
    ...(portName === undefined ? {} : { port: { name: portName, protocol } }),
    ...(prefix === undefined ? {} : { tasks: prefix === 'tasks' ? 'healthy' : 'started' }),
  };
}

function findService(name: string, lookup: Lookup): ZoneAnswer | undefined {
  const parsed = parseName(name);
  // A name or alias may itself begin like a prefix.
  return answerService(parsed, lookup) ?? (parsed.word === name ? undefined : answerService({ word: name }, lookup));
}

function answerService({ port, tasks, word }: ParsedName, lookup: Lookup): ZoneAnswer | undefined {
  const { network } = lookup;
  const services = servicesNamed(word, lookup).map((one) => (tasks === 'started' ? withStarted(one, network) : one));
  if (services.length === 0) return undefined;
  const wantsTasks = tasks !== undefined;
  if (port !== undefined) {
    const locations = services.flatMap((service) => {
      const ports = (service.naming?.ports ?? []).filter((one) => isPortNamed(one, port.name, port.protocol));
      return ports.flatMap((one) => locationsOf(service, one, wantsTasks, network));
    });
    return { kind: 'known', addresses: [], locations };
  }
  // Two services may share an alias, which then resolves to both.
  const addresses = services.flatMap((service) => (wantsTasks ? replicasOf(service) : addressesOf(service)));
  return { kind: 'known', addresses: [...new Set(addresses)] };
}

/** The service as if every task that has started were healthy. */
function withStarted(service: NetworkService, { endpoints }: NodeNetwork): NetworkService {
  const started = endpoints.filter(({ names }) => names?.serviceId === service.serviceId && names.started === true);
  const backends = [...new Set([...service.backends, ...started.map(({ address }) => address)])];
  if (service.ipv6 === undefined) return { ...service, backends };
  const ipv6 = [...new Set([...service.ipv6.backends, ...started.flatMap(({ ipv6Address }) => ipv6Address ?? [])])];
  return { ...service, backends, ipv6: { ...service.ipv6, backends: ipv6 } };
}

function servicesNamed(word: string, lookup: Lookup): readonly NetworkService[] {
  const services = servicesInScope(lookup);
  const byShortName = lookup.scope === 'full-names' ? [] : services.filter((one) => shortName(one) === word);
  if (byShortName.length > 0 || lookup.scope === 'short-names') return byShortName;
  return services.filter(
    (one) =>
      one.name.toLowerCase() === word ||
      one.aliases.some((alias) => alias.toLowerCase() === word) ||
      `${shortName(one)}.${one.naming?.stack.toLowerCase()}` === word,
  );
}

function servicesInScope({ network: { services }, scope, stack }: Lookup): readonly NetworkService[] {
  return scope === 'own-stack' ? services.filter((one) => one.naming?.stack === stack) : services;
}

/** The service's name without the prefix "STACK_". Undefined if it has no such prefix. */
function shortName({ name, naming }: NetworkService): string | undefined {
  const prefix = `${naming?.stack}_`;
  return naming !== undefined && naming.stack !== '' && name.startsWith(prefix)
    ? name.slice(prefix.length).toLowerCase()
    : undefined;
}

function isPortNamed({ name, protocol, targetPort }: ServicePort, wanted: string, wantedProtocol: string): boolean {
  return protocol === wantedProtocol && (name === '' ? String(targetPort) : name.toLowerCase()) === wanted;
}

function locationsOf(
  service: NetworkService,
  { targetPort: port }: ServicePort,
  wantsTasks: boolean,
  network: NodeNetwork,
): ServiceLocation[] {
  if (!wantsTasks && service.mode === 'vip' && service.virtualIp !== '') {
    return [{ target: `${service.name}.${nameOfNetwork(network)}`, port, addresses: addressesOf(service) }];
  }
  return service.backends.map((address) => {
    const own = network.endpoints.find((endpoint) => endpoint.address === address);
    const target = `${own?.names?.names[0] ?? `tasks.${service.name}`}.${nameOfNetwork(network)}`;
    return { target, port, addresses: own === undefined ? [address] : addressesAt(own) };
  });
}

/** The tasks and containers with this name; where a task is being replaced, the one that is healthy. */
function findContainer(word: string, lookup: Lookup): ZoneAnswer | undefined {
  const { network, scope } = lookup;
  if (scope === 'short-names') return undefined;
  const named = scope === 'own-stack' ? tasksOfStackNamed(word, lookup) : tasksNamed(word, network.endpoints);
  const healthy = named.filter((one) => isBackend(one, network));
  const containers =
    scope === 'own-stack' ? [] : network.containers.filter(({ names }) => names.some((one) => isSameName(one, word)));
  const addresses = [...(healthy.length > 0 ? healthy : named), ...containers].flatMap(addressesAt);
  return addresses.length === 0 ? undefined : { kind: 'known', addresses };
}

/** Within its stack, task `shop_web.1` is also `web.1`. */
function tasksOfStackNamed(word: string, lookup: Lookup): readonly NetworkEndpoint[] {
  const serviceIds = new Set(servicesInScope(lookup).map(({ serviceId }) => serviceId));
  const own = lookup.network.endpoints.filter(({ names }) => serviceIds.has(names?.serviceId ?? ''));
  const long = `${lookup.stack.toLowerCase()}_${word}`;
  return own.filter((one) => hasName(one, word) || hasSlotName(one, long));
}

function tasksNamed(word: string, endpoints: readonly NetworkEndpoint[]): readonly NetworkEndpoint[] {
  return endpoints.filter((one) => hasName(one, word));
}

function hasName(endpoint: NetworkEndpoint, word: string): boolean {
  return hasSlotName(endpoint, word) || (endpoint.names?.names.some((name) => isSameName(name, word)) ?? false);
}

/** `web.1`, or the container's name, `web.1.TASKID`. */
function hasSlotName({ names, taskId }: NetworkEndpoint, word: string): boolean {
  const slotName = names?.names[0];
  return slotName !== undefined && (isSameName(slotName, word) || isSameName(`${slotName}.${taskId}`, word));
}

function isSameName(name: string, lowerCase: string): boolean {
  return name.length === lowerCase.length && name.toLowerCase() === lowerCase;
}

function isBackend({ names, address }: NetworkEndpoint, { services }: NodeNetwork): boolean {
  return services.some((one) => one.serviceId === names?.serviceId && one.backends.includes(address));
}

function addressesOf(service: NetworkService): readonly string[] {
  if (service.mode === 'dnsrr' || service.virtualIp === '') return replicasOf(service);
  return [service.virtualIp, ...(service.ipv6?.virtualIp ? [service.ipv6.virtualIp] : [])];
}

function replicasOf(service: NetworkService): readonly string[] {
  return [...service.backends, ...(service.ipv6?.backends ?? [])];
}

function addressesAt({ address, ipv6Address }: NetworkEndpoint | NetworkContainer): string[] {
  return ipv6Address === undefined ? [address] : [address, ipv6Address];
}
