import type { DependencyCondition, Service, Task, UpdateState } from '@skep/contracts';
import {
  isJob,
  type ResolvedDependency,
  resolveDependencies,
  resolveReplicas,
  sameApartFromPlacement,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { holdReason } from './hold.ts';
import { compareByYouth, isOrderedToStop } from './task-condition.ts';

const WANTED_WORDS: Readonly<Record<DependencyCondition, string>> = {
  started: 'to start',
  healthy: 'to be healthy',
  completed: 'to complete',
};

/** Updates that are not over, and go no further by themselves. What they have changed may be of no use yet. */
const STANDSTILL_WORDS: Readonly<Partial<Record<UpdateState, string>>> = {
  canary: 'update is waiting for promotion',
  paused: 'update is paused',
  'rollback-paused': 'rollback is paused',
};

/** The first of the service's dependencies that does not hold, as a hold reason; undefined when all do. */
export function computeDependencyHold(view: StoreView, service: Service): string | undefined {
  for (const dependency of resolveDependencies(service.spec)) {
    const reason = lackOf(view, dependency);
    if (reason !== undefined) return holdReason('dependency', reason);
  }
  return undefined;
}

function lackOf(view: StoreView, { service: name, condition }: ResolvedDependency): string | undefined {
  const other = view.byName('service', name);
  if (other === undefined) return `waiting for service ${name}, which does not exist`;
  const wanted = `waiting for service ${name} ${WANTED_WORDS[condition]}`;
  const standstill = STANDSTILL_WORDS[other.updateStatus?.state ?? 'completed'];
  if (condition !== 'completed' && standstill !== undefined) return `${wanted}, whose ${standstill}`;
  return holds(view, other, condition) ? undefined : wanted;
}

/** Of the other service's present spec alone: what still runs from an older one is about to go. */
function holds(view: StoreView, other: Service, condition: DependencyCondition): boolean {
  if (isJob(other.spec.mode) && condition !== 'started') return hasSucceeded(other);
  const state = other.updateStatus?.state;
  if (condition !== 'completed' && (state === 'updating' || state === 'rollback-started')) return false;
  const present = view.tasksOfService(other.id).filter((task) => isPresent(other, task));
  switch (condition) {
    case 'started':
      return present.some((task) => task.status.state === 'complete' || isStarted(task));
    case 'healthy':
      return present.some((task) => task.status.state === 'running' && !isOrderedToStop(task));
    case 'completed':
      return hasCompleted(other, present);
  }
}

function isPresent(service: Service, task: Task): boolean {
  return task.specVersion === service.specVersion || sameApartFromPlacement(task.spec, service.spec.task);
}

function isStarted(task: Task): boolean {
  return (task.status.state === 'starting' || task.status.state === 'running') && !isOrderedToStop(task);
}

/** Whether the last run of a job that has ended its work was one of the present spec, and succeeded. */
function hasSucceeded(job: Service): boolean {
  const latest = job.jobStatus?.runs.findLast((run) => run.endedAtMs !== undefined);
  return latest?.state === 'succeeded' && latest.specVersion === job.specVersion;
}

/** Whether the youngest task of every place has ended with exit code 0. */
function hasCompleted(service: Service, present: readonly Task[]): boolean {
  const youngest = new Map<string, Task>();
  for (const task of [...present].sort(compareByYouth)) {
    const place = task.slot === 0 ? task.nodeId : String(task.slot);
    if (!youngest.has(place)) youngest.set(place, task);
  }
  const completed = [...youngest.values()].filter((task) => task.status.state === 'complete').length;
  const wanted = resolveReplicas(service.spec.mode) ?? youngest.size;
  return completed >= wanted && completed > 0;
}
