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
  runningMigrationOf,
  stoppedMigrationWarning,
  tasksOnDownNodes,
  withRestoredSpec,
} from '@skep/orchestration';
import { featureLevelOf, LEVEL_OF_SINGLE_RUNS, type StoreView } from '@skep/store';
import {
  areSameServices,
  contentOf,
  type RecordedService,
  servicesOfStack,
  withRestartsOf,
} from './revision-content.ts';
import { revisionsOf } from '../../state/stack-revisions.ts';
import { withPresentPolicies } from './restored-policies.ts';
import { withScalings } from './scalings.ts';

const UNFINISHED_RUN_WARNING =
  'Its last run did not finish, and the rollback does not repeat it. Check for work that is half done.';

interface RestoredService extends RecordedService {
  /** It ran to completion, as a migration does, and must not run again. */
  readonly skipRun: boolean;
}

export interface RestoreSteps {
  /** These come first, to free their ports and hosts. */
  readonly removed: readonly Service[];
  /** Only those that differ, each after the dependencies that must be created. */
  readonly restored: readonly RestoredService[];
  /** The names of the migrations in the revisions that are rolled back. */
  readonly migrations: ReadonlySet<string>;
}

/** What is left to do until the stack's services are those of `target`. `replaced` is the revision that ran before. */
export function computeRestoreSteps(
  view: StoreView,
  target: StackRevision,
  replaced: StackRevision | undefined,
): RestoreSteps {
  const recorded = inDependencyOrder(withPresentPolicies(view, target));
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
    ...migrationsAmong(recorded),
  ]);
  const revisions = revisionsOf(view, target.stack);
  const later = revisions.filter(({ number }) => number > target.number);
  // A failed deploy has not changed a service that it was pruning, so its rollback leaves a hotfix there.
  const isAutomatic = later[0]?.state === 'applying' && later[0].user === '';
  const wasPruned = ({ spec }: Service): boolean => replacedSpecs.size > 0 && !replacedSpecs.has(spec.annotations.name);
  const hotfixed = unrecordedAmong(isAutomatic ? present.filter(wasPruned) : [], revisions);
  const keepsRuns = featureLevelOf(view.cluster()) >= LEVEL_OF_SINGLE_RUNS;
  const restored = recorded.flatMap((one) => {
    const { name } = one.spec.annotations;
    const current = kept.get(name);
    const wanted = current && hotfixed.includes(current) ? current.spec : withScalings(one.spec, later);
    const spec = current ? withScaleOf(wanted, current.spec, replacedSpecs.get(name)?.spec) : wanted;
    const skipRun = spec.schedule === undefined && (isJob(spec.mode) || oneShots.has(name));
    const isPaused = current && (current.updateStatus?.state === 'rollback-paused' || isPausedByWait(current));
    // Marking it as completed would stop its run or hide its failure, and would release nobody.
    const staysAsItIs = keepsRuns && awaited.every(({ service }) => service !== name);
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
    migrations: migrationsSince(revisions, target.number),
  };
}

/** The names of the migrations in the revisions after this one. A rollback to it may end all waiting for them. */
export function migrationsSince(revisions: readonly StackRevision[], number: number): ReadonlySet<string> {
  const later = revisions.filter((one) => one.number > number);
  return new Set(migrationsAmong(later.flatMap((one) => contentOf(one)?.services ?? [])));
}

function migrationsAmong(services: readonly RecordedService[]): readonly string[] {
  return services
    .flatMap(({ spec }) => resolveDependencies(spec))
    .flatMap(({ service, condition }) => (condition === 'completed' ? [service] : []));
}

/** The services whose spec no revision has. */
function unrecordedAmong(services: readonly Service[], revisions: readonly StackRevision[]): readonly Service[] {
  const recorded = services.length === 0 ? [] : revisions.flatMap((revision) => contentOf(revision)?.services ?? []);
  const versions = Map.groupBy(recorded, ({ spec }) => spec.annotations.name);
  return services.filter(
    (service) => !versions.get(service.spec.annotations.name)?.some((one) => areSameServices([one], [service])),
  );
}

/** The jobs and one-shot services that the steps remove or mark as completed. */
function droppedRunsOf(view: StoreView, { removed, restored, migrations }: RestoreSteps): readonly Service[] {
  const skipped = restored.flatMap(
    ({ spec, skipRun }) => (skipRun && view.byName('service', spec.annotations.name)) || [],
  );
  const ends = (one: Service): boolean =>
    migrations.has(one.spec.annotations.name) || endsByItself(one, view.list('service'));
  return [...new Set([...removed.filter(ends), ...skipped])];
}

function isRunning(view: StoreView, { id }: Service): boolean {
  return view.tasksOfService(id).some(({ status }) => status.state === 'running');
}

/** The names of those, other than migrations, that are stopped in the middle of a run. */
function stoppedRunsOf(view: StoreView, steps: RestoreSteps): readonly string[] {
  return droppedRunsOf(view, steps)
    .filter((one) => isRunning(view, one) && !runningMigrationOf(view, one))
    .map(({ spec }) => spec.annotations.name);
}

/** The names of the others whose last run has not completed. After the rollback, their status does not show it. */
export function unfinishedRunsOf(view: StoreView, steps: RestoreSteps): readonly string[] {
  return droppedRunsOf(view, steps)
    .filter(
      (one) =>
        hasUnfinishedRun(view, one) && (!isRunning(view, one) || runningMigrationOf(view, one, steps.migrations)),
    )
    .map(({ spec }) => spec.annotations.name);
}

/** The node on which a run of the service is out of reach. */
function silentHostOf(view: StoreView, name: string): string | undefined {
  const tasks = view.tasksOfService(view.byName('service', name)?.id ?? '');
  const task = tasks.find((one) => one.status.state === 'running' && isOnDownNode(view, one));
  return task && hostnameIn(view, task.nodeId);
}

/** What an automatic rollback does to work in progress. It has no client that would get its warnings. */
export function describeStoppedRuns(view: StoreView, steps: RestoreSteps): string {
  const names = stoppedRunsOf(view, steps);
  const stopped = names.filter((name) => silentHostOf(view, name) === undefined);
  const silent = names.filter((name) => !stopped.includes(name));
  return [
    stopped.length === 0 ? '' : ` The rollback stops the unfinished work of ${stopped.join(', ')}.`,
    ...silent.map((name) => ` ${name} may still be running on node ${silentHostOf(view, name)}, which is down.`),
  ].join('');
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
  const stopped = stoppedRunsOf(view, steps);
  const unfinished = unfinishedRunsOf(view, steps);
  const interrupted = [...byName([...removed, ...restored])].flatMap(([name, { spec }]) => {
    const current = view.byName('service', name);
    if (current === undefined || inTheWay.some(({ serviceName }) => serviceName === name)) return [];
    const warning =
      secondCopyWarning(view, current, spec, nowMs) ??
      stoppedMigrationWarning(view, current) ??
      (stopped.includes(name) ? stoppedRunWarning(silentHostOf(view, name)) : undefined) ??
      (unfinished.includes(name)
        ? UNFINISHED_RUN_WARNING
        : downtimeWarning(view, withRestoredSpec(current, spec, nowMs)));
    return warning === undefined ? [] : `service ${name}: ${warning}`;
  });
  const skipped = restored
    .filter(({ skipRun }) => skipRun && target.state !== 'succeeded')
    .map(({ spec }) => spec.annotations.name)
    .filter((name) => !target.completedServices.includes(name))
    .map(
      (name) =>
        `service ${name}: It will count as completed, but revision ${target.number} did not succeed. ` +
        `If it has not run to its end, run "swarmctl job run ${name}".`,
    );
  return [...leftOut, ...interrupted, ...skipped];
}

function secondCopyWarning(view: StoreView, current: Service, spec: ServiceSpec, nowMs: number): string | undefined {
  const lost = isExposed(spec) ? findForgottenRun(view, current, { ...current, spec }, nowMs) : undefined;
  if (lost === undefined) return undefined;
  return `It starts to serve requests, although it may still be running on node ${hostnameIn(view, lost.nodeId)}.`;
}

function stoppedRunWarning(silentHost: string | undefined): string {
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

function inDependencyOrder(services: readonly RecordedService[]): readonly RecordedService[] {
  const unvisited = byName(services);
  const ordered: RecordedService[] = [];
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

function byName<T extends RecordedService>(services: readonly T[] = []): Map<string, T> {
  return new Map(services.map((service) => [service.spec.annotations.name, service]));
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
