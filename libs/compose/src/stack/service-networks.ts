import { isPredefinedNetwork, PREDEFINED_NETWORKS } from '@skep/objects';
import type { PortDocument, ServiceDocument } from '../service-document.ts';
import { present } from '../values/parsed.ts';
import type { NormalService } from './stack-document.ts';
import { STACK_DEFAULT_NETWORK, type StackNames } from './stack-names.ts';
import type { Report } from './stack-report.ts';

/** Aliases that `links` give to services: by service, then by network, as the file names them. */
export type LinkAliases = ReadonlyMap<string, ReadonlyMap<string, ReadonlySet<string>>>;

export interface ServiceEntry {
  readonly service: NormalService;
  readonly report: Report;
}

/** A link's alias becomes an alias of its target on the networks that both services join. */
export function linkAliases(services: ReadonlyMap<string, ServiceEntry>): LinkAliases {
  const aliases = new Map<string, Map<string, Set<string>>>();
  const owners = new Map<string, string>();
  for (const { service, report } of services.values()) {
    service.links?.forEach((link, index) => {
      const [target = '', alias = target] = link.split(':').map((part) => part.trim());
      const joined = services.get(target)?.service.networks ?? {};
      const shared = Object.keys(service.networks ?? {}).filter((network) => Object.hasOwn(joined, network));
      const isTaken =
        services.has(alias) || shared.some((network) => (owners.get(`${network} ${alias}`) ?? target) !== target);
      if (shared.length === 0) {
        report.ignore(['links', index], `No service "${target}" shares a network with this one`);
      } else if (alias !== target && isTaken) {
        report.ignore(
          ['links', index],
          `"${alias}" already names another service, and aliases apply to a whole network`,
        );
      } else if (alias !== target) {
        const byNetwork = aliases.get(target) ?? new Map<string, Set<string>>();
        aliases.set(target, byNetwork);
        for (const network of shared) {
          owners.set(`${network} ${alias}`, target);
          byNetwork.set(network, (byNetwork.get(network) ?? new Set<string>()).add(alias));
        }
      }
    });
  }
  return aliases;
}

/** By service, each `container_name` that adds a name. One that another service of the file has gets a warning. */
export function containerNames(services: ReadonlyMap<string, ServiceEntry>): ReadonlyMap<string, string> {
  const owners = new Map([...services.keys()].map((key) => [key.toLowerCase(), key]));
  const names = new Map<string, string>();
  for (const [key, { service, report }] of services) {
    const name = service.container_name?.trim();
    if (!name) continue;
    const owner = owners.get(name.toLowerCase());
    if (owner === undefined) {
      owners.set(name.toLowerCase(), key);
      names.set(key, name);
    } else if (owner !== key) report.ignore(['container_name'], `"${name}" already names the service "${owner}"`);
  }
  return names;
}

/** The networks of a service under their names in the cluster, and the ports that it can publish on them. */
export function toNetworking(
  key: string,
  { service, report }: ServiceEntry,
  names: StackNames,
  links: LinkAliases,
): Pick<ServiceDocument, 'networks' | 'ports'> {
  const mode = toMode(service, report);
  const given = mode === undefined ? (service.networks ?? { [STACK_DEFAULT_NETWORK]: null }) : {};
  const networks = new Map<string, { aliases: readonly string[] }>(mode === undefined ? [] : [[mode, { aliases: [] }]]);
  for (const [network, how] of Object.entries(given)) {
    const name = names.networks.get(network)?.name ?? network;
    if (!names.networks.has(network) && !isPredefinedNetwork(network)) {
      report.problem(['networks'], notDefined('networks', network));
    }
    const own = how?.aliases ?? [];
    if (isPredefinedNetwork(name)) {
      if (own.length > 0) report.ignore(['networks', network, 'aliases'], `Network ${name} has no service discovery`);
      networks.set(name, { aliases: [] });
      continue;
    }
    // A service with dots in its name is renamed, but stays reachable under the name in the file.
    const more = [...(links.get(key)?.get(network) ?? []), ...(key.includes('.') ? [key] : [])];
    networks.set(name, { aliases: [...new Set([...(networks.get(name)?.aliases ?? []), ...own, ...more])] });
    report.move(['networks', network], ['networks', name]);
  }
  const predefined = PREDEFINED_NETWORKS.find((name) => networks.has(name));
  return {
    networks: Object.fromEntries(networks),
    ...present('ports', service.ports && toPorts(service.ports, predefined, report)),
  };
}

export function notDefined(section: string, name: string): string {
  return `"${name}" is not defined. Add it under "${section}" at the top level of the file.`;
}

function toMode({ network_mode: mode, networks }: NormalService, report: Report): string | undefined {
  if (!mode) return undefined;
  const path = ['network_mode'];
  if (/^(service|container):/.test(mode)) {
    // Ignoring it would send traffic around a VPN or proxy container.
    report.problem(path, `"${mode}" is not supported. Tasks cannot share a network namespace. Join a network instead.`);
  } else if (networks !== undefined) report.ignore(path, 'The service has networks');
  else if (isPredefinedNetwork(mode)) return mode;
  else report.ignore(path, `Only host, bridge and none are modes, so the service joins the stack's default network`);
  return undefined;
}

function toPorts(ports: readonly PortDocument[], network: string | undefined, report: Report): readonly PortDocument[] {
  const published = new Set<string>();
  return report.flatMap(['ports'], ports, ({ host_ip: address, ...rest }, path): readonly PortDocument[] => {
    const isEverywhere = address === undefined || ['', '0.0.0.0', '::', '[::]'].includes(address);
    const port = isEverywhere ? rest : { ...rest, host_ip: address };
    const isDirect = port.mode === 'host' && Number(port.published) === port.target;
    if (network === 'none' || (network === 'host' && !isDirect)) {
      report.ignore(path, network === 'host' ? "The service uses the node's ports directly" : 'It has no network');
      return [];
    }
    // A port counts once, even if it is in two ranges, or published on both 0.0.0.0 and ::.
    const key = JSON.stringify(Object.entries(port).sort());
    if (published.has(key)) return [];
    published.add(key);
    if (network !== 'bridge' || port.mode === 'host') return [port];
    report.warn(path, "is published only on each task's node. The routing mesh does not reach network bridge.");
    return [{ ...port, mode: 'host' }];
  });
}
