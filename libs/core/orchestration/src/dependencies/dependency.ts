import type { DependencyCondition, Service, Task, UpdateState } from '@skep/contracts';
import {
  formerVersions,
  isEndedRun,
  isJob,
  oneOffNameOf,
  type ResolvedDependency,
  resolveDependencies,
  sameApartFromPlacement,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { haveSlotsCompleted } from './completion.ts';
import { findFormerName } from './former-names.ts';
import { holdReason } from '../hold.ts';
import { isOrderedToStop, isSkipped } from '../task-condition.ts';

const CONDITION_TEXTS: Readonly<Record<DependencyCondition, string>> = {
  started: 'to start',
  healthy: 'to be healthy',
  completed: 'to complete',
};

/** Unfinished update states that need an operator to continue. Their new tasks may not be usable yet. */
const HALTED_UPDATE_TEXTS: Readonly<Partial<Record<UpdateState, string>>> = {
  canary: 'update is waiting for promotion',
  paused: 'update is paused',
  'rollback-paused': 'rollback is paused',
};

/** The hold reason for the service's first unmet dependency. Undefined if all are met. */
export function computeDependencyHold(view: StoreView, service: Service): string | undefined {
  const unmet = findUnmetDependency(view, service);
  return unmet && holdReason('dependency', unmet.text);
}

export function findUnmetDependency(
  view: StoreView,
  service: Service,
): { readonly service: string; readonly text: string } | undefined {
  for (const dependency of resolveDependencies(service.spec)) {
    const text = unmetReason(view, dependency) ?? undoneReason(view, service, dependency);
    if (text !== undefined) return { service: dependency.service, text };
  }
  const name = oneOffNameOf(service.spec);
  const run = view.byName('service', name);
  // The container of a removed run takes its time to stop.
  const isRunning = run
    ? run.spec.oneOffOf === service.spec.annotations.name && !isEndedRun(run)
    : view.stoppingTasks().some(({ serviceName }) => serviceName === name);
  if (isRunning) return { service: name, text: `waiting for the one-off run ${name}, which runs its program` };
  return findFormerName(view, service);
}

function unmetReason(view: StoreView, { service: name, condition }: ResolvedDependency): string | undefined {
  const other = view.byName('service', name);
  if (other === undefined) return `waiting for service ${name}, which does not exist`;
  const wanted = `waiting for service ${name} ${CONDITION_TEXTS[condition]}`;
  const halted = HALTED_UPDATE_TEXTS[other.updateStatus?.state ?? 'completed'];
  if (condition !== 'completed' && halted !== undefined) return `${wanted}, whose ${halted}`;
  return holds(view, other, condition) ? undefined : wanted;
}

/**
 * Holds an update whose migration was rolled back after the update began. The migration then completes with its old
 * version, which must not satisfy the dependency.
 */
function undoneReason(
  view: StoreView,
  { updateStatus: update }: Service,
  { service: name, condition }: ResolvedDependency,
): string | undefined {
  if (condition !== 'completed' || (update?.state !== 'updating' && update?.state !== 'paused')) return undefined;
  const other = view.byName('service', name);
  if (other?.history === undefined || other.history.sinceAtMs <= update.startedAtMs || isSkipped(other))
    return undefined;
  const { task } = other.spec;
  // Look at every version since the update began: a new label or a forced restart does not make up for a rollback.
  const isUndone = [{ ...other.history, spec: other.spec }, ...formerVersions(other)].some(
    ({ rolledBackTo, sinceAtMs, spec }) =>
      rolledBackTo !== undefined &&
      sinceAtMs > update.startedAtMs &&
      sameApartFromPlacement({ ...spec.task, forceUpdate: task.forceUpdate }, task),
  );
  if (!isUndone) return undefined;
  return `waiting for service ${name}, which was rolled back: deploy it again, or roll back this service too`;
}

/** Whether `other` meets the condition. Only tasks of its current spec count, since older ones will be replaced. */
function holds(view: StoreView, other: Service, condition: DependencyCondition): boolean {
  if (isJob(other.spec.mode) && condition !== 'started') return hasSucceeded(other);
  const state = other.updateStatus?.state;
  if (condition !== 'completed' && (state === 'updating' || state === 'rollback-started')) return false;
  const present = view
    .tasksOfService(other.id)
    .filter((task) => isPresent(other, task) && (task.stranded !== true || task.status.state === 'complete'));
  switch (condition) {
    case 'started':
      return isSkipped(other) || present.some((task) => task.status.state === 'complete' || isStarted(task));
    case 'healthy':
      return present.some((task) => task.status.state === 'running' && !isOrderedToStop(task));
    case 'completed':
      return haveSlotsCompleted(view, other);
  }
}

function isPresent(service: Service, task: Task): boolean {
  return task.specVersion === service.specVersion || sameApartFromPlacement(task.spec, service.spec.task);
}

/** Whether the job's most recently started run that has ended used the current spec and succeeded. */
function hasSucceeded(job: Service): boolean {
  const latest = job.jobStatus?.runs.findLast((run) => run.endedAtMs !== undefined);
  return latest?.state === 'succeeded' && latest.specVersion === job.specVersion;
}

function isStarted(task: Task): boolean {
  return (task.status.state === 'starting' || task.status.state === 'running') && !isOrderedToStop(task);
}

/** The services that the service depends on, directly or indirectly. */
export function dependenciesOf(view: StoreView, service: Service): readonly Service[] {
  const found = new Map([[service.id, service]]);
  for (const { spec } of found.values()) {
    for (const { service: name } of resolveDependencies(spec)) {
      const one = view.byName('service', name);
      if (one !== undefined) found.set(one.id, one);
    }
  }
  return [...found.values()].slice(1);
}
