import { withDatabaseLabel } from './values/databases.ts';
import { toAutoscale } from './document-to-autoscale.ts';
import type { Environment } from './values/container-value.ts';
import { conditionOf } from './values/dependency.ts';
import { type DocumentPath, DocumentTrace, invalidValue, type PathProblem } from './document-path.ts';
import { toContainerSpec, toDurationMs, toMap } from './document-to-container.ts';
import { toEndpoint } from './document-to-endpoint.ts';
import { toMode, toSchedule } from './document-to-job.ts';
import { toLogDriver } from './document-to-node-access.ts';
import { ROUTES_KEY, toRoutes } from './route-document.ts';
import { parseNodeDown } from './values/node-down.ts';
import { present } from './values/parsed.ts';
import type { AmountsDocument, ChangeConfigDocument, ServiceDocument } from './service-document.ts';
import { parseBytes, parseCpus } from './values/size.ts';
import type {
  Annotations,
  Dependencies,
  GenericResources,
  NodeDownPolicy,
  NetworkAttachmentConfig,
  Placement,
  ResourceRequirements,
  Resources,
  RestartPolicy,
  ServiceSpec,
  UpdateConfig,
} from '@skep/contracts';
import { REACH_STARTING_KEY, REACH_STARTING_LABEL, validateServiceSpec, withReachStarting } from '@skep/objects';

/** The spec that a document describes, and everything that is wrong with it; empty when it may be used. */
export function toServiceSpec(
  document: ServiceDocument,
  environment: Environment,
): { readonly spec: ServiceSpec; readonly problems: readonly PathProblem[] } {
  const trace = new DocumentTrace();
  const deploy = document.deploy ?? {};
  const { disruption } = deploy;
  const resources = toResources(document, trace);
  const restart = toRestart(document, trace);
  const placement = toPlacement(document, trace);
  const update = toChangeConfig(deploy.update_config, ['deploy', 'update_config'], trace);
  const rollback = toChangeConfig(deploy.rollback_config, ['deploy', 'rollback_config'], trace);
  const endpoint = toEndpoint(document, trace);
  const spec: ServiceSpec = {
    annotations: { name: document.name, labels: toLabels(document, trace) },
    task: {
      container: toContainerSpec(document, trace, environment),
      ...present('resources', resources),
      ...present('logDriver', toLogDriver(document)),
      ...present('restart', restart),
      ...present('placement', placement),
      networks: toNetworks(document, trace),
      forceUpdate: 0,
      ...present('fenceAfterMs', toDurationMs(deploy.fence_after, ['deploy', 'fence_after'], trace)),
    },
    mode: toMode(document, trace),
    ...present('update', update),
    ...present('rollback', rollback),
    ...present('endpoint', endpoint),
    ...present(
      'disruption',
      disruption === undefined ? undefined : present('maxUnavailable', disruption.max_unavailable),
    ),
    ...present('rebalance', deploy.rebalance),
    ...present('onNodeDown', toNodeDown(document, trace)),
    ...present('runOnce', document['x-run-once']),
    ...present('dependsOn', toDependencies(document, trace)),
    ...present('schedule', toSchedule(document, trace)),
    ...present('autoscale', toAutoscale(document, trace)),
    ...present('routes', toRoutes(document[ROUTES_KEY], trace)),
  };
  for (const found of validateServiceSpec(spec)) trace.addSpecProblem(found);
  return { spec: withDatabaseLabel(spec), problems: trace.problems };
}

function toLabels(document: ServiceDocument, trace: DocumentTrace): Annotations['labels'] {
  const labels = toMap(document.deploy?.labels, ['deploy', 'labels'], trace);
  const [key, label] = [document[REACH_STARTING_KEY], labels[REACH_STARTING_LABEL]];
  if (key !== undefined && label !== undefined && label !== String(key)) {
    trace.add([REACH_STARTING_KEY], `it contradicts the label ${REACH_STARTING_LABEL}. Remove one of them.`);
  }
  return withReachStarting(labels, key);
}

function toNodeDown({ deploy }: ServiceDocument, trace: DocumentTrace): NodeDownPolicy | undefined {
  const given = deploy?.on_node_down;
  if (given === undefined) return undefined;
  return trace.accept(['deploy', 'on_node_down'], given, parseNodeDown(given), { action: 'replace' });
}

function toResources(document: ServiceDocument, trace: DocumentTrace): ResourceRequirements | undefined {
  const given = document.deploy?.resources;
  const swap = toSwap(document, trace);
  if (given === undefined) return Object.keys(swap).length === 0 ? undefined : swap;
  const path = ['deploy', 'resources'];
  const limits = toAmounts(given.limits, [...path, 'limits'], trace);
  const amounts = toAmounts(given.reservations, [...path, 'reservations'], trace);
  const generic = toGeneric(document);
  const reservations = amounts === undefined || generic === undefined ? amounts : { ...amounts, generic };
  return { ...present('limits', limits), ...present('reservations', reservations), ...swap };
}

function toGeneric({ deploy }: ServiceDocument): GenericResources | undefined {
  const given = deploy?.resources?.reservations?.generic_resources;
  const items = given?.flatMap(({ discrete_resource_spec: spec }) => {
    return spec === undefined ? [] : [{ kind: spec.kind, count: spec.value, values: [] }];
  });
  return items === undefined ? undefined : { items };
}

/** Compose counts memory and swap together. */
function toSwap(
  { memswap_limit, mem_swappiness, deploy }: ServiceDocument,
  trace: DocumentTrace,
): Pick<ResourceRequirements, 'swapBytes' | 'swappiness'> {
  const swappiness = present('swappiness', mem_swappiness);
  if (memswap_limit === undefined) return swappiness;
  if (String(memswap_limit) === '-1') return { ...swappiness, swapBytes: -1 };
  const path = ['memswap_limit'];
  const limit = parseBytes(String(deploy?.resources?.limits?.memory ?? 0));
  const totalBytes = trace.accept(path, memswap_limit, parseBytes(String(memswap_limit)), 0);
  const swapBytes = totalBytes - (limit.kind === 'value' ? limit.value : 0);
  if (swapBytes < 0) trace.add(path, invalidValue(memswap_limit, 'at least the memory limit, which it includes'));
  return { ...swappiness, swapBytes: Math.max(swapBytes, 0) };
}

function toAmounts(
  given: AmountsDocument | undefined,
  path: DocumentPath,
  trace: DocumentTrace,
): Resources | undefined {
  if (given === undefined) return undefined;
  const { cpus = 0, memory = 0, pids = 0 } = given;
  return {
    nanoCpus: trace.accept([...path, 'cpus'], cpus, parseCpus(String(cpus)), 0),
    memoryBytes: trace.accept([...path, 'memory'], memory, parseBytes(String(memory)), 0),
    pids,
  };
}

function toRestart({ deploy }: ServiceDocument, trace: DocumentTrace): RestartPolicy | undefined {
  const given = deploy?.restart_policy;
  if (given === undefined) return undefined;
  const path = ['deploy', 'restart_policy'];
  return {
    ...present('condition', given.condition),
    ...present('delayMs', toDurationMs(given.delay, [...path, 'delay'], trace)),
    maxAttempts: given.max_attempts ?? 0,
    windowMs: toDurationMs(given.window, [...path, 'window'], trace) ?? 0,
  };
}

function toPlacement({ deploy }: ServiceDocument, trace: DocumentTrace): Placement | undefined {
  const given = deploy?.placement;
  if (given === undefined) return undefined;
  const path = ['deploy', 'placement'];
  const { constraints = [], preferences = [], affinities = [] } = given;
  constraints.forEach((_, index) => {
    trace.setOrigin(`task.placement.constraints[${index}]`, [...path, 'constraints', index]);
  });
  preferences.forEach((_, index) => {
    trace.setOrigin(`task.placement.preferences[${index}]`, [...path, 'preferences', index, 'spread']);
  });
  affinities.forEach((_, index) => {
    trace.setOrigin(`task.placement.affinities[${index}]`, [...path, 'affinities', index]);
  });
  return {
    constraints,
    preferences: preferences.map(({ spread }) => ({ spreadDescriptor: spread })),
    maxReplicasPerNode: given.max_replicas_per_node ?? 0,
    platforms: [],
    affinities: affinities.map(({ weight, node = '', service = '', domain = '' }) => ({
      weight,
      node,
      service,
      domain,
    })),
    ...present('strategy', given.strategy),
    ...present('priority', given.priority),
  };
}

function toChangeConfig(
  given: ChangeConfigDocument | undefined,
  path: DocumentPath,
  trace: DocumentTrace,
): UpdateConfig | undefined {
  if (given === undefined) return undefined;
  return {
    ...present('parallelism', given.parallelism),
    delayMs: toDurationMs(given.delay, [...path, 'delay'], trace) ?? 0,
    ...present('failureAction', given.failure_action),
    ...present('monitorMs', toDurationMs(given.monitor, [...path, 'monitor'], trace)),
    maxFailureRatio: given.max_failure_ratio ?? 0,
    ...present('order', given.order),
    ...present('progressDeadlineMs', toDurationMs(given.progress_deadline, [...path, 'progress_deadline'], trace)),
    ...present('canary', given.canary),
    ...present('maxErrorRatio', given.max_error_ratio),
  };
}

function toDependencies({ depends_on: given }: ServiceDocument, trace: DocumentTrace): Dependencies | undefined {
  if (given === undefined) return undefined;
  const dependencies = isList(given)
    ? given.map((service, index) => ({ service, condition: undefined, restart: false, path: ['depends_on', index] }))
    : Object.entries(given).map(([service, { condition, restart }]) => {
        return { service, condition: conditionOf(condition ?? ''), restart, path: ['depends_on', service] };
      });
  const services = dependencies.map(({ service, condition, restart, path }, index) => {
    trace.setOrigin(`dependsOn.services[${index}]`, path);
    return { service, ...present('condition', condition), ...(restart && { restart }) };
  });
  return services.length === 0 ? undefined : { services };
}

function toNetworks(document: ServiceDocument, trace: DocumentTrace): readonly NetworkAttachmentConfig[] {
  const { networks, network_mode: mode } = document;
  if (mode !== undefined) {
    trace.setOrigin('task.networks', ['network_mode']);
    if (networks !== undefined)
      trace.add(['network_mode'], `"${mode}" cannot be combined with networks. Set only one of the two keys.`);
    return [{ target: mode, aliases: [] }];
  }
  if (networks === undefined) return [];
  const attachments = isList(networks)
    ? networks.map((target, index) => ({ target, aliases: [], path: ['networks', index] }))
    : Object.entries(networks).map(([target, long]) => ({
        target,
        aliases: long?.aliases ?? [],
        path: ['networks', target],
      }));
  return attachments.map(({ target, aliases, path }, index) => {
    trace.setOrigin(`task.networks[${index}]`, path);
    return { target, aliases };
  });
}

function isList<T>(given: readonly T[] | object): given is readonly T[] {
  return Array.isArray(given);
}
