import {
  type Environment,
  type Parsed,
  REBALANCE_MODES,
  formatAffinity,
  parseAffinity,
  parseDependency,
  parseGenericResource,
  parseNodeDown,
  parsePair,
  present,
  problem,
  value,
  parseNetwork,
} from '@skep/compose/values';
import type {
  Dependencies,
  NetworkAttachmentConfig,
  Placement,
  PlacementStrategy,
  PortConfig,
  ResourceRequirements,
  Resources,
  RestartPolicy,
  ServiceSpec,
  TaskSpec,
  UpdateConfig,
} from '@skep/contracts';
import { deepEqual, describeProblems, emptyPlacement, validateServiceSpec, withReachStarting } from '@skep/objects';
import { CliError } from '../cli/cli-error.ts';
import { changeAutoscale } from './autoscale.ts';
import { changeContainer } from './container-changes.ts';
import type { FlagReader } from './flag-reader.ts';
import { changeMode, changeSchedule } from './job-changes.ts';
import { changeList, changeMap, changeTexts } from './list-change.ts';
import { changeLogDriver, changeSwap } from './node-access.ts';
import { changeEndpoint, changeRoutes } from './endpoint-changes.ts';

/** Inputs besides the flags that are needed to build a spec. */
export interface FlagContext {
  readonly environment: Environment;
  /** The lines of the --env-file files. */
  readonly envFileLines: readonly string[];
  /** From a network's name to its id, for the networks that --network-rm and --network-add name. */
  readonly networkIds: ReadonlyMap<string, string>;
  /** The service's published ports, with the numbers that the allocator chose. */
  readonly assignedPorts?: readonly PortConfig[];
}

/** Applies the flags to a spec. Throws CliError if a flag or the resulting spec is invalid. */
export function changeServiceSpec(spec: ServiceSpec, flags: FlagReader, outside: FlagContext): ServiceSpec {
  const changed = applyServiceFlags(spec, flags, outside);
  const problems = validateServiceSpec(changed);
  if (problems.length > 0) throw new CliError('usage', `Invalid service spec: ${describeProblems(problems)}`);
  return changed;
}

/** As changeServiceSpec, without validating the result. */
export function applyServiceFlags(spec: ServiceSpec, flags: FlagReader, outside: FlagContext): ServiceSpec {
  const update = changeUpdateConfig(spec.update, flags, 'update');
  const rollback = changeUpdateConfig(spec.rollback, flags, 'rollback');
  const endpoint = changeEndpoint(spec.endpoint, flags, outside.assignedPorts ?? []);
  const dependsOn = changeDependencies(spec.dependsOn, flags);
  const mode = changeMode(spec.mode, flags);
  const schedule = changeSchedule(spec.schedule, mode, flags);
  return {
    annotations: {
      name: spec.annotations.name,
      labels: withReachStarting(
        changeMap(spec.annotations.labels, flags.parseAdded('label', parsePair), flags.removed('label')),
        flags.switch('reach-starting'),
      ),
    },
    task: changeTask(spec.task, flags, outside),
    mode,
    ...present('update', update),
    ...present('rollback', rollback),
    ...present('endpoint', endpoint),
    ...present('disruption', changeDisruption(spec.disruption, flags)),
    ...present('onNodeDown', flags.parse('on-node-down', parseNodeDown) ?? spec.onNodeDown),
    ...present('runOnce', flags.switch('run-once') ?? spec.runOnce),
    ...present('rebalance', flags.choice('rebalance', REBALANCE_MODES) ?? spec.rebalance),
    ...present('dependsOn', dependsOn),
    ...present('schedule', schedule),
    ...present('autoscale', changeAutoscale(spec.autoscale, flags)),
    ...present('removeAfterMs', spec.removeAfterMs),
    ...present('backups', spec.backups),
    ...present('routes', changeRoutes(spec, flags)),
  };
}

function changeTask(task: TaskSpec, flags: FlagReader, outside: FlagContext): TaskSpec {
  const resources = changeResources(task.resources, flags);
  const restart = changeRestart(task.restart, flags);
  const placement = changePlacement(task.placement, flags);
  const logDriver = changeLogDriver(task.logDriver, flags);
  const { fenceAfterMs: fencedBefore, ...rest } = withoutLogDriver(task);
  const fenceAfterMs = flags.durationMs('fence-after') ?? fencedBefore;
  return {
    ...rest,
    ...present('fenceAfterMs', fenceAfterMs === 0 ? undefined : fenceAfterMs),
    ...present('logDriver', logDriver),
    container: changeContainer(task.container, flags, outside),
    networks: changeNetworks(task.networks, flags, outside.networkIds),
    ...present('resources', resources),
    ...present('restart', restart),
    ...present('placement', placement),
  };
}

function withoutLogDriver({ logDriver: _, ...rest }: TaskSpec): TaskSpec {
  return rest;
}

function changeResources(
  before: ResourceRequirements | undefined,
  flags: FlagReader,
): ResourceRequirements | undefined {
  const limits = changeAmounts(before?.limits, flags, 'limit');
  const reservations = changeGeneric(changeAmounts(before?.reservations, flags, 'reserve'), flags);
  const swap = changeSwap(before, flags);
  const after = { ...present('limits', limits), ...present('reservations', reservations), ...swap };
  return before === undefined && Object.keys(after).length === 0 ? undefined : after;
}

function changeAmounts(before: Resources | undefined, flags: FlagReader, prefix: string): Resources | undefined {
  if (!flags.hasAny([`${prefix}-cpu`, `${prefix}-memory`, `${prefix}-pids`])) return before;
  return {
    nanoCpus: flags.nanoCpus(`${prefix}-cpu`) ?? before?.nanoCpus ?? 0,
    memoryBytes: flags.bytes(`${prefix}-memory`) ?? before?.memoryBytes ?? 0,
    pids: flags.integer(`${prefix}-pids`) ?? before?.pids ?? 0,
  };
}

function changeGeneric(before: Resources | undefined, flags: FlagReader): Resources | undefined {
  const added = flags.parseAdded('generic-resource', parseGenericResource);
  const removed = new Set(flags.removed('generic-resource').map((text) => text.replace(/=.*$/, '')));
  if (added.length === 0 && before?.generic?.items.some(({ kind }) => removed.has(kind)) !== true) return before;
  const items = changeList(
    before?.generic?.items ?? [],
    { add: added, remove: ({ kind }) => removed.has(kind) },
    ({ kind }) => kind,
  );
  return { nanoCpus: 0, memoryBytes: 0, pids: 0, ...before, generic: { items } };
}

function changeDisruption(before: ServiceSpec['disruption'], flags: FlagReader): ServiceSpec['disruption'] {
  const maxUnavailable = flags.integer('max-unavailable');
  return maxUnavailable === undefined ? before : { maxUnavailable };
}

const RESTART_FLAGS = ['restart-condition', 'restart-delay', 'restart-max-attempts', 'restart-window'];

function changeRestart(before: RestartPolicy | undefined, flags: FlagReader): RestartPolicy | undefined {
  if (!flags.hasAny(RESTART_FLAGS)) return before;
  const condition = flags.choice('restart-condition', ['none', 'on-failure', 'any']);
  return {
    ...present('condition', condition ?? before?.condition),
    ...present('delayMs', flags.durationMs('restart-delay') ?? before?.delayMs),
    maxAttempts: flags.integer('restart-max-attempts') ?? before?.maxAttempts ?? 0,
    windowMs: flags.durationMs('restart-window') ?? before?.windowMs ?? 0,
  };
}

function changePlacement(before: Placement | undefined, flags: FlagReader): Placement | undefined {
  const unwanted = new Set(flags.parseRemoved('affinity', parseAffinity).map(formatAffinity));
  const gone = new Set(flags.removed('constraint').map(canonicalRule));
  const ungrouped = new Set(flags.parseRemoved('placement-pref', parseSpread));
  const base = before ?? emptyPlacement();
  const after = {
    ...base,
    constraints: changeList(
      base.constraints,
      { add: flags.added('constraint'), remove: (rule) => gone.has(canonicalRule(rule)) },
      canonicalRule,
    ),
    preferences: changeList(
      base.preferences,
      {
        add: flags.parseAdded('placement-pref', parseSpread).map((spreadDescriptor) => ({ spreadDescriptor })),
        remove: (preference) => ungrouped.has(preference.spreadDescriptor),
      },
      (preference) => preference.spreadDescriptor,
    ),
    maxReplicasPerNode: flags.integer('replicas-max-per-node') ?? base.maxReplicasPerNode,
    affinities: changeList(
      base.affinities,
      {
        add: flags.parseAdded('affinity', parseAffinity),
        remove: (affinity) => unwanted.has(formatAffinity(affinity)),
      },
      formatAffinity,
    ),
    ...present(
      'strategy',
      flags.choice<PlacementStrategy>('placement-strategy', ['spread', 'binpack']) ?? base.strategy,
    ),
    ...present('priority', flags.integer('priority') ?? base.priority),
  };
  const isEmpty = deepEqual(after, emptyPlacement());
  return before === undefined && isEmpty ? undefined : after;
}

/** Removes white space, which does not change a rule's meaning. */
function canonicalRule(rule: string): string {
  return rule.replace(/\s+/g, '');
}

function parseSpread(text: string): Parsed<string> {
  const found = /^spread=(\S+)$/.exec(text.trim());
  return found?.[1] === undefined ? problem('spread=node.labels.NAME or spread=engine.labels.NAME') : value(found[1]);
}

function changeNetworks(
  before: readonly NetworkAttachmentConfig[],
  flags: FlagReader,
  networkIds: ReadonlyMap<string, string>,
): readonly NetworkAttachmentConfig[] {
  const idOf = (target: string): string => networkIds.get(target) ?? target;
  const gone = new Set(flags.removed('network').map(idOf));
  return changeList(
    before,
    { add: flags.parseAdded('network', parseNetwork), remove: ({ target }) => gone.has(idOf(target)) },
    ({ target }) => idOf(target),
  );
}

function changeUpdateConfig(
  before: UpdateConfig | undefined,
  flags: FlagReader,
  name: 'update' | 'rollback',
): UpdateConfig | undefined {
  const parts = [
    ...['parallelism', 'delay', 'monitor', 'failure-action', 'max-failure-ratio', 'order', 'progress-deadline'],
    ...(name === 'update' ? ['canary', 'max-error-ratio'] : []),
  ];
  if (!flags.hasAny(parts.map((part) => `${name}-${part}`))) return before;
  const actions = name === 'update' ? (['pause', 'continue', 'rollback'] as const) : (['pause', 'continue'] as const);
  const failureAction = flags.choice(`${name}-failure-action`, actions) ?? before?.failureAction;
  const order = flags.choice(`${name}-order`, ['stop-first', 'start-first']) ?? before?.order;
  return {
    ...present('parallelism', flags.integer(`${name}-parallelism`) ?? before?.parallelism),
    delayMs: flags.durationMs(`${name}-delay`) ?? before?.delayMs ?? 0,
    ...present('failureAction', failureAction),
    ...present('monitorMs', flags.durationMs(`${name}-monitor`) ?? before?.monitorMs),
    maxFailureRatio: flags.ratio(`${name}-max-failure-ratio`) ?? before?.maxFailureRatio ?? 0,
    ...present('order', order),
    ...present('progressDeadlineMs', flags.durationMs(`${name}-progress-deadline`) ?? before?.progressDeadlineMs),
    ...present('canary', (name === 'update' ? flags.integer('update-canary') : undefined) ?? before?.canary),
    ...present(
      'maxErrorRatio',
      (name === 'update' ? flags.ratio('update-max-error-ratio') : undefined) ?? before?.maxErrorRatio,
    ),
  };
}

function changeDependencies(before: Dependencies | undefined, flags: FlagReader): Dependencies | undefined {
  const gone = new Set(flags.removed('depends-on'));
  const services = changeList(
    before?.services ?? [],
    { add: flags.parseAdded('depends-on', parseDependency), remove: ({ service }) => gone.has(service) },
    ({ service }) => service,
  );
  return services.length === 0 ? undefined : { services };
}

/** The texts of --network-add and --network-rm, whose ids must be known before the networks can be compared. */
export function networksToResolve(flags: FlagReader): readonly string[] {
  const added = flags.parseAdded('network', parseNetwork).map(({ target }) => target);
  return changeTexts(added, flags.removed('network'), []);
}
