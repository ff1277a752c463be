import type { RegistryCredentials, Service, ServiceSpec, ServiceStatus, UpdateStatus } from '@skep/contracts';
import {
  type FormerVersion,
  formerVersions,
  isJob,
  isPredefinedNetwork,
  NAME_LENGTH_MAX,
  registryOf,
  resolveEndpointMode,
  resolvePort,
  resolveReplicatedJob,
} from '@skep/objects';
import { DockerError } from '../docker-error.ts';
import { checkJsonLimits } from '../json-limits.ts';
import type { Filters } from '../query.ts';
import { omitEmpty, timestamp } from './go-json.ts';
import { checkFilterValues, formatMeta, matchesAny, matchesCommon } from './meta.ts';
import type { NetworkIndex } from './network.ts';
import { formatEndpointSpec, formatPorts, formatServiceSpec } from './service-spec.ts';
import { showsAddresses } from './task-spec.ts';

export const SERVICE_FILTERS = ['id', 'label', 'mode', 'name', 'runtime'];

export function formatService(service: Service, networks: NetworkIndex, status?: ServiceStatus): object {
  const { spec, endpoint, updateStatus } = service;
  const previous = previousVersion(service);
  const virtualIps = showsAddresses(spec.task, spec.endpoint?.ports ?? [], networks) ? endpoint.virtualIps : [];
  const addresses = virtualIps.map(({ networkId, address }) => ({
    NetworkID: networkId,
    Addr: networks.withPrefix(networkId, address),
  }));
  return {
    ...formatMeta(service),
    Spec: formatServiceSpec(spec, networks),
    // A rollback keeps the replica count.
    PreviousSpec: previous && formatServiceSpec({ ...previous.spec, mode: spec.mode }, networks),
    Endpoint: { Spec: formatEndpointSpec(spec), Ports: formatPorts(endpoint.ports), VirtualIPs: omitEmpty(addresses) },
    UpdateStatus: updateStatus && formatUpdateStatus(updateStatus),
    ServiceStatus: status && {
      RunningTasks: status.runningTasks,
      DesiredTasks: desiredTasks(service, status),
      CompletedTasks: status.completedTasks ?? 0,
    },
    JobStatus: isJob(spec.mode) ? formatJobStatus(service) : undefined,
  };
}

/** Whether the allocator has yet to give a new service its virtual IPs and ports, which changes its version. */
export function awaitsEndpoint({ spec, endpoint }: Service): boolean {
  if (endpoint.virtualIps.length + endpoint.ports.length > 0) return false;
  const isOnClusterNetwork = spec.task.networks.some(({ target }) => !isPredefinedNetwork(target));
  return (
    (isOnClusterNetwork && resolveEndpointMode(spec) === 'vip') ||
    (spec.endpoint?.ports ?? []).some((port) => resolvePort(port).publishMode === 'ingress')
  );
}

/** The version that PreviousSpec shows and a rollback restores. */
export function previousVersion({ spec, history }: Service): FormerVersion | undefined {
  return history && formerVersions({ spec, history: { ...history, former: history.former.slice(0, 1) } })[0];
}

/** Swarm gives a replicated job's concurrency, also when it is done, and the tasks that a global job has left. */
function desiredTasks({ spec: { mode } }: Service, { desiredTasks: total, completedTasks = 0 }: ServiceStatus): number {
  if (mode.kind === 'replicated') return total;
  return resolveReplicatedJob(mode)?.maxConcurrent ?? Math.max(0, total - completedTasks);
}

/** Docker has no canaries. Reported as paused, they make the CLI print the message instead of waiting for ever. */
function formatUpdateStatus({ state, startedAtMs, completedAtMs, message }: UpdateStatus): object {
  return {
    State: state === 'canary' ? 'paused' : state.replace('-', '_'),
    StartedAt: timestamp(startedAtMs),
    CompletedAt: completedAtMs === undefined ? undefined : timestamp(completedAtMs),
    Message: message,
  };
}

/** The CLI reads the iteration once, right after its write, when the orchestrator may not have started the run yet. */
function formatJobStatus({ jobStatus, spec, specVersion, meta }: Service): object {
  const latest = jobStatus?.runs.at(-1);
  const isRunDue = spec.schedule === undefined && latest?.specVersion !== specVersion;
  return {
    JobIteration: { Index: (jobStatus?.iteration ?? 0) + Number(isRunDue) },
    LastExecution: isRunDue ? timestamp(meta.updatedAtMs) : latest && timestamp(latest.startedAtMs),
  };
}

/** Throws DockerError for a bad value. */
export function serviceFilter(filters: Filters): (service: Service) => boolean {
  checkFilterValues(filters, 'mode', ['replicated', 'global', 'replicated-job', 'global-job']);
  return ({ id, spec }) =>
    matchesCommon(filters, id, spec.annotations) &&
    matchesAny(filters, 'mode', (mode) => mode === spec.mode.kind) &&
    matchesAny(filters, 'runtime', (runtime) => runtime === 'container');
}

/** Docker names a service that has no name. This one is named after its image. */
export function withGeneratedName(spec: ServiceSpec, suffix: string): ServiceSpec {
  if (spec.annotations.name !== '') return spec;
  const [image = ''] = /^[a-z0-9]+/.exec(spec.task.container.image.split('/').at(-1) ?? '') ?? [];
  const name = `${(image || 'service').slice(0, NAME_LENGTH_MAX - suffix.length - 1)}_${suffix}`;
  return { ...spec, annotations: { ...spec.annotations, name } };
}

/** The X-Registry-Auth header. Undefined when it is absent or empty, as the CLI's `{}` is. Throws DockerError. */
export function parseRegistryAuth(header: unknown, image: string): RegistryCredentials | undefined {
  if (typeof header !== 'string' || header === '') return undefined;
  const bytes = Buffer.from(header, 'base64url');
  checkJsonLimits(bytes.toString(), 'The X-Registry-Auth header');
  let values: unknown[];
  try {
    values = Object.values((JSON.parse(bytes.toString()) as object | null) ?? {});
  } catch (cause) {
    throw new DockerError(400, 'invalid X-Registry-Auth header: expected JSON in base64url', { cause });
  }
  const registry = registryOf(image);
  if (!values.some(Boolean) || registry === undefined) return undefined;
  return { registry, registryAuth: bytes.toString('base64').replaceAll('+', '-').replaceAll('/', '_') };
}

/** Swarm's error for a port that one of the other services has, if there is such a port. */
export function findPortConflict(spec: ServiceSpec, others: readonly Service[]): DockerError | undefined {
  for (const port of (spec.endpoint?.ports ?? []).map(resolvePort)) {
    for (const { id, spec: other, endpoint } of port.publishedPort === 0 ? [] : others) {
      const taken = [...(other.endpoint?.ports ?? []), ...endpoint.ports].map(resolvePort).find((one) => {
        const isMeshed = one.publishMode === 'ingress' || port.publishMode === 'ingress';
        return isMeshed && one.publishedPort === port.publishedPort && one.protocol === port.protocol;
      });
      if (taken === undefined) continue;
      const how = taken.publishMode === 'ingress' ? 'an ingress port' : 'a host-published port';
      const holder = `service '${other.annotations.name}' (${id})`;
      return new DockerError(400, `port '${port.publishedPort}' is already in use by ${holder} as ${how}`);
    }
  }
  return undefined;
}
