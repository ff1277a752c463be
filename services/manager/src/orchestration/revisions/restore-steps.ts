import type { Service, ServiceSpec, StackRevision, Task } from '@skep/contracts';
import {
  deepEqual,
  endsByItself,
  hostnameIn,
  isExposed,
  isJob,
  resolveDependencies,
  resolveRestartPolicy,
} from '@skep/objects';
import {
  downtimeWarning,
  findForgottenRun,
  hasCompleted,
  hasUnfinishedRun,
  isOnDownNode,
  isPausedByWait,
  isUnresolved,
  stoppedMigrationWarning,
  tasksOnDownNodes,
  withRestoredSpec,
} from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import {
  areSameServices,
  byName,
  contentOf,
  nameOf,
  type RecordedService,
  servicesOfStack,
  withRestartsOf,
} from '../../state/revision-content.ts';
import { revisionsOf } from '../../state/stack-revisions.ts';
import { computePartialUndo } from './partial-undo.ts';
import { withPresentPolicies } from './restored-policies.ts';
import { withScalings } from './scalings.ts';

interface RestoredService extends RecordedService {
  /** It ran to completion, as a migration does, and must not run again. */
  readonly skipRun: boolean;
}

export interface RestoreSteps {
  /** The services to remove. They go first, to free their ports and hosts. */
  readonly removed: readonly Service[];
  /** The services to write: only those that differ, each after the dependencies that must be created. */
  readonly restored: readonly RestoredService[];
}

/** What is left to do until the stack's services are those of `target`. `replaced` is the revision that ran before. */
export function computeRestoreSteps(
  view: StoreView,
  target: StackRevision,
  replaced: StackRevision | undefined,
): RestoreSteps {
  const revisions = revisionsOf(view, target.stack);
  const later = revisions.filter(({ number }) => number > target.number);
  const isAutomatic = later[0]?.state === 'applying' && later[0].user === '';
  const undo =
    isAutomatic && later[1]?.id === replaced?.id ? computePartialUndo(view, target, later.slice(1)) : undefined;
  const recorded = inDependencyOrder(undo?.services ?? withPresentPolicies(view, target));
  const replacedSpecs = byName(replaced && contentOf(replaced)?.services);
  const targetSpecs = byName(recorded);
  const isKept = ({ spec }: Service): boolean =>
    targetSpecs.get(spec.annotations.name)?.spec.mode.kind === spec.mode.kind;
  const present = servicesOfStack(view, target.stack);
  const kept = byName(present.filter(isKept));
  const awaited = recorded.flatMap(({ spec }) => resolveDependencies(spec));
  const mayStillRun = (service: Service): boolean =>
    view.tasksOfService(service.id).some((task) => isUnresolved(view, task)) &&
    endsByItself(service, view.list('service'));
  const oneShots = new Set([
    ...target.completedServices,
    ...present.filter(mayStillRun).map(({ spec }) => spec.annotations.name),
    ...awaited.flatMap(({ service, condition }) => (condition === 'completed' ? [service] : [])),
  ]);
  // A failed deploy has not changed a service that it was pruning, so its rollback leaves a hotfix there.
  const wasPruned = ({ spec }: Service): boolean => replacedSpecs.size > 0 && !replacedSpecs.has(spec.annotations.name);
  const hotfixed = unrecordedAmong(isAutomatic ? present.filter(wasPruned) : [], revisions);
  const restored = recorded.flatMap((one) => {
    const { name } = one.spec.annotations;
    if (undo?.names.has(name) === false) return [];
    const current = kept.get(name);
    const wanted = current && hotfixed.includes(current) ? current.spec : withScalings(one.spec, later);
    const spec = current ? withScaleOf(wanted, current.spec, replacedSpecs.get(name)?.spec) : wanted;
    const skipRun = spec.schedule === undefined && (isJob(spec.mode) || oneShots.has(name));
    const isPaused = current && (current.updateStatus?.state === 'rollback-paused' || isPausedByWait(current));
    // If no service awaits the run, marking it as completed would only stop it or hide its failure.
    const staysAsItIs = awaited.every(({ service }) => service !== name);
    const isDone =
      current &&
      !current.retiring &&
      !isPaused &&
      deepEqual(spec, current.spec) &&
      (!skipRun || staysAsItIs || hasCompleted(view, current));
    return isDone ? [] : [{ ...one, spec, skipRun }];
  });
  // A migration that counts as completed releases the updates that wait for it, so those are rolled back first.
  const last = restored.filter(({ spec, skipRun }) => skipRun && kept.has(spec.annotations.name)).reverse();
  return {
    removed: present.filter((service) => !isKept(service)),
    restored: [...restored.filter((one) => !last.includes(one)), ...last],
  };
}

/** The services whose spec no revision has. */
function unrecordedAmong(services: readonly Service[], revisions: readonly StackRevision[]): readonly Service[] {
  const recorded = services.length === 0 ? [] : revisions.flatMap((revision) => contentOf(revision)?.services ?? []);
  const versions = Map.groupBy(recorded, ({ spec }) => spec.annotations.name);
  return services.filter(
    (service) => !versions.get(service.spec.annotations.name)?.some((one) => areSameServices([one], [service])),
  );
}

/** The names of the jobs and one-shot services whose run the steps stop, or whose failure they take out of sight. */
function unfinishedRunsOf(view: StoreView, { removed, restored }: RestoreSteps): readonly string[] {
  const skipped = restored.flatMap(
    ({ spec, skipRun }) => (skipRun && view.byName('service', spec.annotations.name)) || [],
  );
  return [...new Set([...removed.filter((one) => endsByItself(one, view.list('service'))), ...skipped])]
    .filter((one) => isRunning(view, one) || hasUnfinishedRun(view, one))
    .map(({ spec }) => spec.annotations.name);
}

function isRunning(view: StoreView, { id }: Service): boolean {
  return view.tasksOfService(id).some(({ status }) => status.state === 'running');
}

/** The task that may be initialising a new volume. */
export function firstStartOf(view: StoreView, { id }: Service): Task | undefined {
  return view.tasksOfService(id).find(({ status }) => status.state === 'starting' && status.firstStart);
}

/** The node on which a run of the service is out of reach. */
function silentHostOf(view: StoreView, name: string): string | undefined {
  const tasks = view.tasksOfService(view.byName('service', name)?.id ?? '');
  const task = tasks.find((one) => one.status.state === 'running' && isOnDownNode(view, one));
  return task && hostnameIn(view, task.nodeId);
}

/**
 * Describes the runs that an automatic rollback cuts off, since it has no client that would get warnings. The rollback
 * lets the `awaited` runs end.
 */
export function describeUnfinishedRuns(
  view: StoreView,
  steps: RestoreSteps,
  awaited: readonly string[],
): readonly string[] {
  const unfinished = unfinishedRunsOf(view, steps);
  const names = new Set([...steps.removed, ...steps.restored].map(nameOf).filter((name) => !awaited.includes(name)));
  return [...names].flatMap((name) => {
    const [service, host] = [view.byName('service', name), silentHostOf(view, name)];
    const volume = service && firstStartOf(view, service)?.status.firstStart?.volume;
    if (volume !== undefined) return `The first start of ${name} was cut off, so "${volume}" may be half initialised.`;
    if (!unfinished.includes(name)) return [];
    return host === undefined
      ? `The run of ${name} did not finish, and may have left work half done.`
      : `${name} may still be running on node ${host}, which is down.`;
  });
}

/**
 * A lost run of the service, if the restored spec would start a copy beside it, as one that restarts does. Such a
 * service is left out of the rollback, unless it serves requests.
 */
export function findRunInTheWay(view: StoreView, { spec, skipRun }: RestoredService, nowMs: number): Task | undefined {
  const { name } = spec.annotations;
  const restarts = resolveRestartPolicy(spec.task).condition === 'any';
  if (isExposed(spec) || isJob(spec.mode) || spec.onNodeDown !== undefined || (skipRun && !restarts)) return undefined;
  const current = view.byName('service', name);
  if (current !== undefined) return findForgottenRun(view, current, withRestoredSpec(current, spec, nowMs), nowMs);
  return restarts
    ? tasksOnDownNodes(view).find((task) => task.serviceName === name && isUnresolved(view, task))
    : undefined;
}

/** The migrations, jobs and routes that the steps interrupt, and the runs that have failed or are skipped unproven. */
export function restoreWarnings(
  view: StoreView,
  target: StackRevision,
  steps: RestoreSteps,
  nowMs: number,
): readonly string[] {
  const { removed, restored } = steps;
  const inTheWay = restored.flatMap((one) => findRunInTheWay(view, one, nowMs) ?? []);
  const leftOut = inTheWay.map(
    ({ serviceName, nodeId }) =>
      `service ${serviceName}: It is not rolled back, because it may still be running on node ` +
      `${hostnameIn(view, nodeId)}. Roll back again when that node is back or removed.`,
  );
  const unfinished = unfinishedRunsOf(view, steps);
  const interrupted = [...byName([...removed, ...restored])].flatMap(([name, { spec }]) => {
    const current = view.byName('service', name);
    if (current === undefined || inTheWay.some(({ serviceName }) => serviceName === name)) return [];
    const warning =
      secondCopyWarning(view, current, spec, nowMs) ??
      stoppedMigrationWarning(view, current) ??
      (unfinished.includes(name)
        ? unfinishedRunWarning(view, current)
        : downtimeWarning(view, withRestoredSpec(current, spec, nowMs)));
    return warning === undefined ? [] : `service ${name}: ${warning}`;
  });
  return [...leftOut, ...interrupted, ...skippedRunWarnings(target, steps)];
}

/** The runs that will count as completed without any proof of that. */
export function skippedRunWarnings(target: StackRevision, { restored }: RestoreSteps): readonly string[] {
  return restored
    .filter(({ skipRun }) => skipRun && target.state !== 'succeeded')
    .map(({ spec }) => spec.annotations.name)
    .filter((name) => !target.completedServices.includes(name))
    .map(
      (name) =>
        `service ${name}: It will count as completed, but revision ${target.number} did not succeed. ` +
        `If it has not run to its end, run "swarmctl job run ${name}".`,
    );
}

function secondCopyWarning(view: StoreView, current: Service, spec: ServiceSpec, nowMs: number): string | undefined {
  const lost = isExposed(spec) ? findForgottenRun(view, current, { ...current, spec }, nowMs) : undefined;
  if (lost === undefined) return undefined;
  return `It starts to serve requests, although it may still be running on node ${hostnameIn(view, lost.nodeId)}.`;
}

function unfinishedRunWarning(view: StoreView, service: Service): string {
  if (!isRunning(view, service)) {
    return 'Its last run did not finish, and the rollback does not repeat it. Check for work that is half done.';
  }
  const silentHost = silentHostOf(view, service.spec.annotations.name);
  const fate = silentHost ? `may go on until node ${silentHost} is back` : 'is in progress, and is stopped';
  return `Its run ${fate}. Check for work that is half done.`;
}

/** The replica count goes back only if a later revision changed it. Scaling by hand or by the autoscaler stays. */
function withScaleOf(recorded: ServiceSpec, current: ServiceSpec, replaced: ServiceSpec | undefined): ServiceSpec {
  const spec = withRestartsOf(recorded, current);
  if (spec.autoscale !== undefined && !deepEqual(spec.autoscale, current.autoscale)) {
    return { ...spec, mode: { kind: 'replicated' } };
  }
  const keepsScale = spec.autoscale !== undefined || replaced === undefined || deepEqual(spec.mode, replaced.mode);
  return keepsScale ? { ...spec, mode: current.mode } : spec;
}

export function inDependencyOrder<T extends RecordedService>(services: readonly T[]): readonly T[] {
  const unvisited = byName(services);
  const ordered: T[] = [];
  const visit = (name: string): void => {
    const service = unvisited.get(name);
    if (service === undefined) return;
    unvisited.delete(name);
    for (const dependency of resolveDependencies(service.spec)) visit(dependency.service);
    ordered.push(service);
  };
  for (const { spec } of services) visit(spec.annotations.name);
  return ordered;
}

/** The services that a rollback writes, each with its present spec unless the rollback removes that first. */
export function successorsOf(
  view: StoreView,
  { removed, restored }: Pick<RestoreSteps, 'removed' | 'restored'>,
): readonly (RestoreSteps['restored'][number] & { readonly current: ServiceSpec | undefined })[] {
  return restored.map((one) => {
    const current = view.byName('service', one.spec.annotations.name);
    return { ...one, current: removed.some(({ id }) => id === current?.id) ? undefined : current?.spec };
  });
}
