import type { PortConfig, ServiceMode, ServiceSpec, UpdateConfig } from '@skep/contracts';
import {
  deepEqual,
  isJob,
  normaliseServiceSpec,
  resolveEndpointMode,
  resolvePort,
  resolveReplicas,
  resolveReplicatedJob,
  resolveUpdateConfig,
} from '@skep/objects';
import { DockerError } from '../docker-error.ts';
import { withExactIntegers } from './exact-integers.ts';
import { type FileVersions, withFileVersions } from './file.ts';
import {
  count,
  type Decoder,
  defined,
  duration,
  invalid,
  list,
  mapped,
  nanoseconds,
  omitBlank,
  omitEmpty,
  optional,
  type Parsed,
  Reading,
  readBody,
  real,
  since,
  struct,
  text,
  textMap,
  uint32,
  word,
} from './go-json.ts';
import type { NetworkIndex } from './network.ts';
import { mergeSpec } from './spec-merge.ts';
import { formatTaskSpec, NETWORK_ATTACHMENTS, TASK_SPEC } from './task-spec.ts';

const MODE: Decoder<ServiceMode> = mapped(
  struct({
    Replicated: optional(struct({ Replicas: optional(uint32) })),
    Global: optional(struct({})),
    ReplicatedJob: optional(struct({ MaxConcurrent: optional(count), TotalCompletions: optional(count) })),
    GlobalJob: optional(struct({})),
  }),
  (mode, path): ServiceMode => {
    if (Object.keys(defined(mode)).length > 1) throw invalid(path, 'only one service mode');
    if (mode.Global !== undefined) return { kind: 'global' };
    if (mode.GlobalJob !== undefined) return { kind: 'global-job' };
    if (mode.ReplicatedJob === undefined)
      return defined({ kind: 'replicated' as const, replicas: mode.Replicated?.Replicas });
    const { MaxConcurrent: maxConcurrent = 1, TotalCompletions: totalCompletions = maxConcurrent } = mode.ReplicatedJob;
    return { kind: 'replicated-job', maxConcurrent, totalCompletions };
  },
);

/** As in Docker, a config that is given without Parallelism updates all tasks at once, and Monitor 0 is the default. */
const UPDATE_CONFIG: Decoder<UpdateConfig> = mapped(
  struct({
    Parallelism: count,
    Delay: duration,
    FailureAction: word('pause', 'continue', 'rollback'),
    Monitor: since(25, duration),
    MaxFailureRatio: since(25, real),
    Order: since(29, word('stop-first', 'start-first')),
  }),
  (config) =>
    defined({
      parallelism: config.Parallelism,
      delayMs: config.Delay,
      failureAction: config.FailureAction,
      monitorMs: omitEmpty(config.Monitor),
      maxFailureRatio: config.MaxFailureRatio,
      order: config.Order,
    }),
);

const PORT: Decoder<PortConfig> = mapped(
  struct({
    Name: text,
    Protocol: word('tcp', 'udp', 'sctp'),
    TargetPort: uint32,
    PublishedPort: uint32,
    PublishMode: word('ingress', 'host'),
  }),
  (port) =>
    defined({
      name: port.Name,
      protocol: port.Protocol,
      targetPort: port.TargetPort,
      publishedPort: port.PublishedPort,
      publishMode: port.PublishMode,
    }),
);

const SERVICE_SPEC: Decoder<ServiceSpec> = mapped(
  struct({
    Name: text,
    Labels: textMap,
    TaskTemplate: TASK_SPEC,
    Mode: MODE,
    UpdateConfig: optional(UPDATE_CONFIG),
    RollbackConfig: since(28, optional(UPDATE_CONFIG)),
    // Deprecated, but docker-py still sends it.
    Networks: NETWORK_ATTACHMENTS,
    EndpointSpec: struct({ Mode: word('vip', 'dnsrr'), Ports: list(PORT) }),
  }),
  ({ TaskTemplate: task, Mode: mode, ...spec }, _path, { exactLabels }) =>
    defined({
      annotations: { name: spec.Name, labels: { ...spec.Labels, ...Object.fromEntries(exactLabels) } },
      task: {
        ...task,
        networks: task.networks.length > 0 ? task.networks : spec.Networks,
        // Swarm does not restart a job's completed tasks either.
        ...(isJob(mode) && task.restart?.condition === 'any'
          ? { restart: { ...task.restart, condition: 'on-failure' as const } }
          : {}),
      },
      mode,
      update: spec.UpdateConfig,
      rollback: spec.RollbackConfig,
      endpoint: defined({ mode: spec.EndpointSpec.Mode, ports: spec.EndpointSpec.Ports }),
    }),
);

/** The body of POST /services/create. */
export function parseServiceSpec(body: unknown): Parsed<ServiceSpec> {
  const reading = new Reading();
  return { value: withoutBlanks(readBody(SERVICE_SPEC, body, reading)), warnings: reading.warnings };
}

interface UpdateContext {
  readonly networks: NetworkIndex;
  readonly apiMinor: number;
  /** They apply only to a spec that was written from a file. */
  readonly versions?: FileVersions;
}

/**
 * The body of POST /services/{id}/update. It replaces everything that the client's API version can express. The rest of
 * the current spec is kept, and so is every part that the client sent back as it was shown.
 */
export function parseServiceUpdate(
  body: unknown,
  current: ServiceSpec,
  { networks, apiMinor, versions = new Map() }: UpdateContext,
): Parsed<ServiceSpec> & { readonly isDeploy: boolean } {
  const reading = new Reading();
  const isDeploy = !isReadBack(body);
  const read = readBody(SERVICE_SPEC, body, reading);
  const given = isDeploy ? withFileVersions(read, versions) : read;
  const { name } = current.annotations;
  if (![name, ''].includes(given.annotations.name)) throw new DockerError(501, 'renaming services is not supported');
  if (given.mode.kind !== current.mode.kind) throw new DockerError(501, 'service mode change is not allowed');
  const shown = formatServiceSpec(current, networks);
  const views = [new Reading(), new Reading(apiMinor)].map((one) => normaliseServiceSpec(SERVICE_SPEC(shown, '', one)));
  const leavesReplicasOpen = given.mode.kind === 'replicated' && given.mode.replicas === undefined;
  const sent = {
    ...given,
    annotations: { ...given.annotations, name },
    mode: current.autoscale !== undefined && leavesReplicasOpen ? current.mode : given.mode,
  };
  const merged = mergeSpec(views, normaliseServiceSpec(sent), current);
  // Restarting on any exit clears `runOnce`: Docker's clients cannot unset it, and "docker stack deploy" ignores the
  // key "restart".
  const { runOnce: _, ...restarting } = merged;
  const value = withoutBlanks(merged.task.restart?.condition === 'any' ? restarting : merged, current);
  return { value, isDeploy, warnings: reading.warnings };
}

/**
 * Tells an edited copy of the service, as `docker service update` and `scale` send it, from a spec that was written
 * from a file. Every service is shown with its runtime, which `docker stack deploy` never sets.
 */
function isReadBack(body: unknown): boolean {
  return Boolean((body as { readonly TaskTemplate?: { readonly Runtime?: unknown } } | null)?.TaskTemplate?.Runtime);
}

/** Leaves out the sections that say nothing, as swarmctl and YAML do, unless the stored spec has them like that. */
function withoutBlanks(spec: ServiceSpec, current?: ServiceSpec): ServiceSpec {
  const { resources, container, ...task } = spec.task;
  const { security } = container;
  const keepsResources = Object.keys(resources ?? {}).length > 0 || deepEqual(resources, current?.task.resources);
  const keepsSecurity = deepEqual(security, current?.task.container.security);
  return {
    ...spec,
    task: defined({
      ...task,
      resources: keepsResources ? resources : undefined,
      container: defined({ ...container, security: keepsSecurity ? security : security && omitBlank(security) }),
    }),
  };
}

/** Defaults are always written out, as Docker does with `insertDefaults`. */
export function formatServiceSpec(spec: ServiceSpec, networks: NetworkIndex): object {
  const shown = {
    Name: spec.annotations.name,
    Labels: spec.annotations.labels,
    TaskTemplate: formatTaskSpec(spec.task, networks),
    Mode: formatMode(spec.mode),
    UpdateConfig: spec.update && formatUpdateConfig(spec.update),
    RollbackConfig: spec.rollback && formatUpdateConfig(spec.rollback),
    EndpointSpec: formatEndpointSpec(spec),
  };
  return withExactIntegers(shown);
}

export function formatEndpointSpec(spec: ServiceSpec): object {
  return { Mode: resolveEndpointMode(spec), Ports: formatPorts(spec.endpoint?.ports) };
}

export function formatPorts(ports: readonly PortConfig[] = []): readonly object[] | undefined {
  return omitEmpty(
    ports.map(resolvePort).map((port) => ({
      Name: omitEmpty(port.name),
      Protocol: port.protocol,
      TargetPort: port.targetPort,
      PublishedPort: omitEmpty(port.publishedPort),
      PublishMode: port.publishMode,
    })),
  );
}

function formatMode(mode: ServiceMode): object {
  const job = resolveReplicatedJob(mode);
  if (job !== undefined) {
    return { ReplicatedJob: { MaxConcurrent: job.maxConcurrent, TotalCompletions: job.totalCompletions } };
  }
  if (mode.kind === 'replicated') return { Replicated: { Replicas: resolveReplicas(mode) } };
  return mode.kind === 'global' ? { Global: {} } : { GlobalJob: {} };
}

function formatUpdateConfig(given: UpdateConfig): object {
  const config = resolveUpdateConfig(given);
  return {
    Parallelism: config.parallelism,
    Delay: omitEmpty(nanoseconds(config.delayMs)),
    FailureAction: config.failureAction,
    Monitor: omitEmpty(nanoseconds(config.monitorMs)),
    MaxFailureRatio: config.maxFailureRatio,
    Order: config.order,
  };
}
