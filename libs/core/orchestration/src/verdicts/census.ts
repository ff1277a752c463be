// Everything that a verdict needs from a service's tasks. It does not depend on the time, so it can be cached.
import type { JobRun, Node, Service, Task } from '@skep/contracts';
import {
  attemptStartedAtMs,
  hasPrepullStage,
  isJob,
  isTerminal,
  resolveReplicas,
  resolveReplicatedJob,
  resolveRestartPolicy,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { STABLE_RUN_MS } from '../slots/back-off.ts';
import { contextOf } from '../dependencies/completion.ts';
import { purposeOf } from '../slots/global.ts';
import { isAwaitedToComplete } from '../dependencies/migrations.ts';
import { hasUnknownOutcome } from '../hold.ts';
import {
  compareNewestFirst,
  endedByItself,
  isOnDownNode,
  isRunning,
  isSkipped,
  isUnassigned,
  type ServiceContext,
} from '../task-condition.ts';
import { isWanted, type SlotRules, type SlotStanding, standingOf } from './slot-standing.ts';

export const SLOTS_LISTED_MAX = 1_000;
const WARNINGS_MAX = 20;

export interface Census {
  readonly rules: SlotRules;
  readonly counts: Readonly<Record<`${'desired' | 'settled' | 'serving' | 'completed' | 'surplus'}Count`, number>>;
  /** The first SLOTS_LISTED_MAX. In this list and the next, a replica without any task has no entry. */
  readonly slots: readonly SlotStanding[];
  readonly unsettled: readonly SlotStanding[];
  readonly withExits: readonly SlotStanding[];
  readonly warnings: readonly string[];
  /** The tasks that report on a copy of their own image, or of the next one. */
  readonly withTransfers: readonly Task[];
  readonly progressAtMs: number;
  /** When a task last served, or else when the first was created. Set while none serves. */
  readonly servedUntilMs: number | undefined;
}

/** The store gives the same list of objects until one of them changes. */
const CENSUSES = new WeakMap<Service, { readonly inputs: readonly unknown[]; readonly census: Census }>();

/** For a job, only the tasks of `run` count. With `isRun`, the caller awaits the service's completion. */
export function censusOf(view: StoreView, service: Service, run: JobRun | undefined, isRun = false): Census {
  const isAwaited = isRun || isAwaitedToComplete(view, service);
  const context = contextOf(view, service);
  const inputs = [
    view,
    view.tasksOfService(service.id),
    view.list('node'),
    view.cluster(),
    run,
    isAwaited,
    context.runsOnce,
  ];
  const known = CENSUSES.get(service);
  if (known?.inputs.every((input, at) => input === inputs[at]) === true) return known.census;
  const census = takeCensus(rulesOf(context, isAwaited), run);
  CENSUSES.set(service, { inputs, census });
  return census;
}

function rulesOf(context: ServiceContext, isAwaited: boolean): SlotRules {
  const { spec, updateStatus } = context.service;
  const { condition } = resolveRestartPolicy(spec.task);
  // While an update waits for the user, the tasks of the former spec are to stay.
  const takesAny = isJob(spec.mode) || context.isPaused || updateStatus?.state === 'canary';
  return {
    context,
    isCurrent: (task) => takesAny || !context.isOutdated(task),
    mayComplete: isJob(spec.mode) || condition !== 'any',
    mustComplete: isJob(spec.mode) || isAwaited,
    restartsFailures: condition !== 'none',
  };
}

function takeCensus(rules: SlotRules, run: JobRun | undefined): Census {
  const { context, isCurrent } = rules;
  const { view, service } = context;
  const { mode } = service.spec;
  const tasks = context
    .historyAmong(view.tasksOfService(service.id))
    .filter((task) => task.jobIteration === run?.iteration);
  const fixedCount = resolveReplicatedJob(mode)?.totalCompletions ?? resolveReplicas(mode);
  const slots = fixedCount === undefined ? nodeSlots(rules, tasks) : numberedSlots(rules, tasks, fixedCount);
  const count = (test: (slot: SlotStanding) => boolean): number =>
    slots.reduce((sum, slot) => sum + Number(test(slot)), 0);
  const liveCount = tasks.reduce((sum, task) => sum + Number(isWanted(task) && !isOnDownNode(context.view, task)), 0);
  const warnings = new Set<string>();
  let stayingCount = 0;
  for (const slot of slots) {
    const warning = (slot.current ?? slot.ended)?.status.warning;
    if (warning !== undefined && warnings.size < WARNINGS_MAX) warnings.add(warning);
    for (const task of slot.tasks) {
      const stays = task === slot.current || (isWanted(task) && isCurrent(task));
      stayingCount += Number(stays && !isOnDownNode(view, task));
    }
  }
  const ended = run?.state === 'running' ? undefined : run;
  const desiredCount = ended?.desiredTasks ?? fixedCount ?? slots.length;
  // The tasks of a run that is over may be gone, and a skipped one has none.
  const recordedCount = ended?.completedTasks ?? (!isJob(mode) && isSkipped(service) ? desiredCount : undefined);
  const servingCount = count(({ isServing }) => isServing);
  return {
    rules,
    counts: {
      desiredCount,
      settledCount: recordedCount ?? count(({ isSettled }) => isSettled),
      servingCount,
      completedCount: recordedCount ?? count(({ isCompleted }) => isCompleted),
      surplusCount: Math.max(0, liveCount - stayingCount),
    },
    slots: slots.slice(0, SLOTS_LISTED_MAX),
    unsettled: recordedCount === desiredCount ? [] : slots.filter(({ isSettled }) => !isSettled),
    withExits: slots.filter(({ exits, isCompleted }) => exits.length > 0 && !isCompleted),
    warnings: [...warnings],
    withTransfers: tasks.filter(({ status }) => (status.transfer ?? status.prepull?.transfer) !== undefined),
    progressAtMs: latest(slots, (slot) => latest(slot.tasks, (task) => progressOf(rules, slot, task))),
    servedUntilMs: servingCount > 0 ? undefined : servedUntilMs(context, tasks),
  };
}

/** After scaling down, the slots that stay need not have the lowest numbers. */
function numberedSlots(rules: SlotRules, tasks: readonly Task[], count: number): readonly SlotStanding[] {
  const byNumber = new Map<number, Task[]>();
  for (const task of tasks) if (byNumber.get(task.slot)?.push(task) === undefined) byNumber.set(task.slot, [task]);
  const slots: SlotStanding[] = [];
  byNumber.forEach((own, number) => slots.push(standingOf(rules, number, own.sort(compareNewestFirst))));
  if (slots.length <= count) return slots;
  return slots.sort((a, b) => Number(b.tasks.some(isWanted)) - Number(a.tasks.some(isWanted))).slice(0, count);
}

/** The nodes that should run the service now, and those that keep a task of it. */
function nodeSlots(rules: SlotRules, tasks: readonly Task[]): readonly SlotStanding[] {
  const { context } = rules;
  const byNode = Map.groupBy(tasks, ({ nodeId }) => nodeId);
  const nodes = context.view.list('node');
  const slotOn = ({ id }: Node): SlotStanding => standingOf(rules, id, byNode.get(id)?.sort(compareNewestFirst) ?? []);
  const slots = nodes.flatMap((node) => {
    const slot = slotOn(node);
    const { purpose } = purposeOf(context, node);
    const isKept =
      slot.isCompleted ||
      (rules.mustComplete && slot.isGivenUp && slot.ended?.status.state === 'failed') ||
      hasUnknownOutcome(slot.ended) ||
      (purpose !== 'stop' && slot.tasks.some(isWanted));
    return isKept || (purpose === 'fill' && node.status.state === 'ready') ? [slot] : [];
  });
  if (slots.length > 0) return slots;
  // Without them, a service whose nodes are all down would have converged on no task at all.
  return nodes
    .filter(({ status }) => status.state === 'down')
    .map(slotOn)
    .filter((slot) => slot.tasks.some(isWanted));
}

/** When the task last brought its slot closer to the goal. A retry does so only by serving. */
function progressOf({ context, isCurrent }: SlotRules, slot: SlotStanding, task: Task): number {
  const { status, meta, replacesTaskId, restarts } = task;
  if (status.state === 'shutdown' || (slot.isCompleted && task === slot.ended)) return changedAtMs(task);
  if (!isCurrent(task)) {
    const update = context.service.updateStatus;
    return hasPrepullStage(update) && status.prepull?.orderedAtMs === attemptStartedAtMs(update) ? meta.updatedAtMs : 0;
  }
  const before = slot.tasks.find(({ id }) => id === replacesTaskId);
  const isRetry =
    before === undefined
      ? restarts !== undefined
      : isCurrent(before) && (endedByItself(before) || before.status.state === 'rejected');
  if (isRetry || status.causedByNode === true) return 0;
  if (isUnassigned(task)) return createdAtMs(task);
  return status.runningSinceMs ?? changedAtMs(task);
}

function servedUntilMs(context: ServiceContext, tasks: readonly Task[]): number {
  const wantedAtMs = tasks.reduce((first, task) => Math.min(first, createdAtMs(task)), Infinity);
  const endOf = (task: Task): number => {
    const { runningSinceMs, routePorts, state } = task.status;
    if (runningSinceMs === undefined) return 0;
    if (routePorts?.open.length === 0) return routePorts.changedAtMs ?? 0;
    if (isRunning(task) || (hasUnknownOutcome(task) && isOnDownNode(context.view, task)))
      return (isOnDownNode(context.view, task) ? context.nodeOf(task)?.status.sinceAtMs : routePorts?.changedAtMs) ?? 0;
    if (!isTerminal(state)) return task.meta.updatedAtMs;
    // The short runs of a crash loop do not end an outage.
    const isLooping =
      endedByItself(task) && task.restarts !== undefined && changedAtMs(task) - runningSinceMs < STABLE_RUN_MS;
    return isLooping ? 0 : (task.status.servedUntilMs ?? changedAtMs(task));
  };
  return tasks.length === 0 ? context.service.meta.updatedAtMs : Math.max(wantedAtMs, latest(tasks, endOf));
}

export function changedAtMs({ status }: Task): number {
  return status.appliedAtMs ?? status.timestampMs;
}

/** A wrong clock may have dated the task in the future, and creation times are never repaired. */
export function createdAtMs(task: Task): number {
  return Math.min(task.meta.createdAtMs, changedAtMs(task));
}

export function latest<T>(items: readonly T[], timeOf: (item: T) => number): number {
  return items.reduce((last, item) => Math.max(last, timeOf(item)), -Infinity);
}

export function lastOf(tasks: readonly Task[]): Task | undefined {
  return tasks.toSorted((a, b) => changedAtMs(a) - changedAtMs(b)).at(-1);
}
