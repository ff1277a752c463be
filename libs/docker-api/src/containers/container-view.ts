import type { Node, StandaloneContainer } from '@skep/contracts';
import { withoutStartupDns } from '@skep/objects';
import type { JsonObject } from './body-fields.ts';
import type { NetworkNames } from './container-networks.ts';
import type { ContainerInspection, ContainerSummary, HostConfigJson } from './engine-json.ts';
import { clientBindings } from './port-bindings.ts';

/** The state of a container whose node does not answer. */
const UNKNOWN = 'unknown';
const ZERO_TIME = '0001-01-01T00:00:00Z';

/** An engine's list entry as clients see it. */
export function presentSummary(summary: ContainerSummary, names: NetworkNames): ContainerSummary {
  const { HostConfig: config, NetworkSettings: settings } = summary;
  return {
    ...summary,
    ...(config && { HostConfig: names.presentMode(config) }),
    ...(settings && { NetworkSettings: names.present(settings) }),
  };
}

/**
 * An engine's inspection as clients see it: without what the cluster added, with what it took out, and with `Node` as
 * in classic Swarm. A create from this answer therefore gives the same container.
 */
export function presentInspection(
  inspection: ContainerInspection,
  context: { readonly node: Node; readonly record: StandaloneContainer | undefined; readonly names: NetworkNames },
): JsonObject {
  const { HostConfig: config, NetworkSettings: settings } = inspection;
  const ports = context.record?.spec.ports ?? [];
  const variables = context.record?.spec.placement?.variables;
  return {
    ...inspection,
    ...(variables && { Config: { ...inspection.Config, Env: [...variables, ...(inspection.Config.Env ?? [])] } }),
    Node: nodeJson(context.node),
    HostConfig: {
      ...context.names.presentMode(config),
      ...ownDns(config),
      ...(ports.length > 0 && { PortBindings: clientBindings(config.PortBindings, ports) }),
    },
    ...(settings && { NetworkSettings: context.names.present(settings) }),
  };
}

/** The list entry of a container whose node does not answer. `why` is a sentence about the node. */
export function silentSummary(record: StandaloneContainer, why: string): ContainerSummary & JsonObject {
  return {
    Id: record.containerId,
    Names: [`/${record.name}`],
    Image: record.spec.image,
    ImageID: '',
    Command: '',
    Created: Math.floor(record.createdAtMs / 1000),
    Ports: [],
    Labels: record.spec.labels,
    State: UNKNOWN,
    Status: `Unknown (${why})`,
    HostConfig: { NetworkMode: '' },
    NetworkSettings: { Networks: {} },
    Mounts: [],
  };
}

/** Its inspection. Clients that inspect every listed container must not fail because one node is down. */
export function silentInspection(record: StandaloneContainer, node: Node, why: string): JsonObject {
  const flags = { Running: false, Paused: false, Restarting: false, OOMKilled: false, Dead: false };
  return {
    Id: record.containerId,
    Name: `/${record.name}`,
    Created: new Date(record.createdAtMs).toISOString(),
    Path: '',
    Args: [],
    Image: '',
    State: { Status: UNKNOWN, ...flags, Pid: 0, ExitCode: 0, Error: why, StartedAt: ZERO_TIME, FinishedAt: ZERO_TIME },
    Node: nodeJson(node),
    Config: { Image: record.spec.image, Labels: record.spec.labels, Env: [], Tty: false },
    HostConfig: { PortBindings: {} },
    NetworkSettings: { Ports: {}, Networks: {} },
    Mounts: [],
  };
}

function nodeJson({ id, status, description }: Node): JsonObject {
  return { ID: id, Name: description?.hostname ?? '', IP: status.address, Addr: status.address };
}

function ownDns({ Dns, DnsSearch, DnsOptions }: HostConfigJson): HostConfigJson {
  const given = { nameservers: Dns ?? [], search: DnsSearch ?? [], options: DnsOptions ?? [] };
  const own = withoutStartupDns(given);
  return own === given ? {} : { Dns: own.nameservers, DnsSearch: own.search, DnsOptions: own.options };
}
