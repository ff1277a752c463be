import type { FixedAddress, Network } from '@skep/contracts';
import { DockerError } from '../docker-error.ts';
import { findPredefinedNetwork, formatPredefinedNetwork } from '../swarm/network.ts';
import type { BodyFields, JsonObject } from './body-fields.ts';
import type { EndpointJson, HostConfigJson, NetworkSettingsJson } from './engine-json.ts';

/** The engine network that gives containers on cluster networks their egress and published ports. */
export const GATEWAY_NETWORK = 'skep_gw';
/** The label of the engine networks that a worker manages. Its value is the cluster network's ID. */
export const NETWORK_ID_LABEL = 'com.skep.network.id';

export const GATEWAY_NETWORKS: ReadonlySet<string> = new Set([GATEWAY_NETWORK, 'skep_gw6']);
const PREDEFINED = /^(|default|bridge|host|none|container:.*)$/s;

/** A network that a container is to join. */
export interface Endpoint {
  /** What the engine calls it. */
  readonly name: string;
  /** Undefined for a network of one engine. */
  readonly network: Network | undefined;
  readonly settings: JsonObject;
  readonly fixedAddresses: readonly FixedAddress[];
}

/** Whether every engine has this network, or the network mode names none. */
export function isPredefinedMode(name: string): boolean {
  return PREDEFINED.test(name);
}

/** The cluster network with this ID, name or unique ID prefix. */
function findNetwork(networks: readonly Network[], reference: string): Network | undefined {
  if (isPredefinedMode(reference)) return undefined;
  const exact = networks.find(({ id, spec }) => id === reference || spec.annotations.name === reference);
  const [prefixed, ...others] = networks.filter(({ id }) => id.startsWith(reference));
  return exact ?? (others.length === 0 ? prefixed : undefined);
}

/** A cluster network's name on the engines. */
export function engineNetworkName({ id, spec, privateEngineName }: Network): string {
  return spec.attachable && privateEngineName !== true ? spec.annotations.name : `skep-${id.slice(0, 12)}`;
}

/** Throws DockerError for a cluster network that containers may not join. */
export function readEndpoint(networks: readonly Network[], reference: string, settings: BodyFields): Endpoint {
  const network = findNetwork(networks, reference);
  if (network === undefined) {
    const name = findPredefinedNetwork(reference) ?? reference;
    return { name, network, settings: settings.json, fixedAddresses: [] };
  }
  const { name } = network.spec.annotations;
  if (!network.spec.attachable) {
    const remedy = 'Create a network with "--attachable".';
    throw new DockerError(
      403,
      `Could not attach to network ${name}: network ${name} not manually attachable. ${remedy}`,
    );
  }
  const address = settings.object('IPAMConfig').text('IPv4Address');
  const fixedAddresses = address === '' ? [] : [{ networkId: network.id, address }];
  return { name: engineNetworkName(network), network, settings: { ...settings.json, NetworkID: '' }, fixedAddresses };
}

/** Whether a container on these networks needs the gateway network. */
export function needsGateway(networks: readonly (Network | undefined)[]): boolean {
  return networks.some((network) => network?.spec.internal === false);
}

/** Turns engines' networks into the cluster's, so that a network has one name and ID whichever node reports it. */
export class NetworkNames {
  private readonly byEngineName: ReadonlyMap<string, Network>;

  constructor(networks: readonly Network[]) {
    this.byEngineName = new Map(networks.map((network) => [engineNetworkName(network), network]));
  }

  /** Undefined for the gateway networks, which clients do not see. */
  of(engineName: string, engineId: string): { readonly name: string; readonly id: string } | undefined {
    if (GATEWAY_NETWORKS.has(engineName)) return undefined;
    const network = this.byEngineName.get(engineName);
    if (network !== undefined) return { name: network.spec.annotations.name, id: network.id };
    const predefined = findPredefinedNetwork(engineName);
    return { name: engineName, id: predefined === undefined ? engineId : formatPredefinedNetwork(predefined).Id };
  }

  /** A container's `HostConfig` with the cluster's name as its network mode. */
  presentMode(config: HostConfigJson): HostConfigJson {
    const network = this.byEngineName.get(config.NetworkMode ?? '');
    return network?.privateEngineName === true ? { ...config, NetworkMode: network.spec.annotations.name } : config;
  }

  present<T extends NetworkSettingsJson>(settings: T): T {
    const entries = Object.entries(settings.Networks ?? {}).flatMap(
      ([engineName, endpoint]): [string, EndpointJson][] => {
        const known = this.of(engineName, endpoint.NetworkID ?? '');
        return known === undefined ? [] : [[known.name, { ...endpoint, NetworkID: known.id }]];
      },
    );
    return { ...settings, Networks: Object.fromEntries(entries) };
  }
}
