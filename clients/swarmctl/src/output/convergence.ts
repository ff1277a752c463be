import { compareText } from '@skep/base';
import type { Node, RestartCondition, Service, Task, TaskState, UpdateStatus } from '@skep/contracts';
import {
  attemptStartedAtMs,
  hostnameOf,
  isTerminal,
  meetsConstraint,
  parseConstraint,
  PresentSpec,
  resolveReplicas,
  resolveRestartPolicy,
  TASK_STATE_RANK,
} from '@skep/objects';
import { runsWorker } from './node-rows.ts';

/** The progress of one slot of a service, or of one node for a global service. */
export interface SlotProgress {
  /** Stays the same from one look to the next. */
  readonly key: string;
  /** For people: "2/3", or the node's name. */
  readonly label: string;
  /** Of the task that is to stay there; `new` when there is none yet. */
  readonly state: TaskState;
  /** Why it is not running; empty when nothing is known to be wrong. */
  readonly error: string;
  /** It runs the desired spec, or has ended as its restart policy lets it. */
  readonly isSettled: boolean;
  /** Set while only a task of an earlier spec occupies the slot: that task's state. */
  readonly previousState?: TaskState;
}

/** The progress of a service towards its desired state. */
export interface ServiceProgress {
  /** Tasks of a job are to complete, those of a service to run. */
  readonly kind: 'service' | 'job';
  readonly slots: readonly SlotProgress[];
  readonly settledCount: number;
  readonly desiredCount: number;
  /** Tasks that run although their slot or spec is no longer desired. */
  readonly surplusCount: number;
  /** Rises while nodes pull an update's image in advance: their bytes, plus one for each finished pull. */
  readonly prepulled?: number;
  readonly isConverged: boolean;
  /** What holds the update up, or how it differs from what was asked; empty when there is nothing to say. */
  readonly remark: string;
}

/** The service and everything that its progress depends on, as read at one time. */
export interface ServiceSnapshot {
  readonly service: Service;
  /** All of its tasks, the ended ones included. */
  readonly tasks: readonly Task[];
  readonly nodes: readonly Node[];
}

/** Compares the running tasks with the desired state. The caller checks that the result is stable. */
export function measureProgress(snapshot: ServiceSnapshot): ServiceProgress {
  const { service, tasks } = snapshot;
  const wantedKeys = desiredSlots(snapshot);
  const replicas = resolveReplicas(service.spec.mode);
  const condition = resolveRestartPolicy(service.spec.task).condition;
  const isPresent = presentTaskTest(snapshot);
  const isUpdated = updatedTaskTest(snapshot);
  const slots = wantedKeys.map(({ key, label }) => {
    const own = tasksAt(tasks, key);
    const progress = slotProgress({ key, label, condition }, own.filter(isPresent));
    const previous = own.some(isUpdated) ? undefined : own.find(isWanted);
    return previous === undefined ? progress : { ...progress, previousState: previous.status.state };
  });
  const kept = new Set(wantedKeys.map(({ key }) => key));
  const surplusCount = tasks.filter(
    (task) => isWanted(task) && !isTerminal(task.status.state) && (!isPresent(task) || !kept.has(slotKey(task))),
  ).length;
  const settledCount = slots.filter((slot) => slot.isSettled).length;
  const desiredCount = replicas ?? slots.length;
  return {
    kind: 'service',
    slots,
    settledCount,
    desiredCount,
    surplusCount,
    prepulled: prepullProgress(snapshot),
    isConverged: settledCount === desiredCount && surplusCount === 0,
    remark: remarkOn(service),
  };
}

function prepullProgress({ service, tasks }: ServiceSnapshot): number {
  const orderedAtMs = attemptStartedAtMs(service.updateStatus);
  return tasks
    .flatMap(({ status }) => status.prepull ?? [])
    .filter((report) => report.orderedAtMs === orderedAtMs)
    .reduce((sum, { pulledBytes, done }) => sum + pulledBytes + Number(done), 0);
}

/** The managers' words on an update under way, where they say more than that. */
function remarkOn({ updateStatus }: Service): string {
  const message = updateStatus?.message ?? '';
  return isInProgress(updateStatus) && message !== 'update in progress' ? message : '';
}

/** The service that this one's tasks or its update wait for, with the managers' words. */
export function dependencyHoldOf({
  slots,
  remark,
}: ServiceProgress): { readonly service: string; readonly text: string } | undefined {
  for (const reason of [remark, ...slots.map(({ error }) => error)]) {
    const [, text, service] = /^dependency: (waiting for service ([^\s,]+).*)/.exec(reason) ?? [];
    if (text !== undefined && service !== undefined) return { service, text };
  }
  return undefined;
}

/** Whether the managers are still replacing or monitoring tasks for an update or a rollback. */
export function isInProgress(status: UpdateStatus | undefined): boolean {
  return status?.state === 'updating' || status?.state === 'rollback-started';
}

/**
 * Whether a task is one of those the service is to have. While an update waits for a word, those of the former spec are
 * to stay as well.
 */
function presentTaskTest(snapshot: ServiceSnapshot): (task: Task) => boolean {
  const state = snapshot.service.updateStatus?.state;
  return state === 'canary' || state === 'paused' || state === 'rollback-paused'
    ? () => true
    : updatedTaskTest(snapshot);
}

/** Whether a task matches the service's current spec. */
function updatedTaskTest({ service, tasks, nodes }: ServiceSnapshot): (task: Task) => boolean {
  const nodeOf = ({ nodeId }: Task): Node | undefined => nodes.find((node) => node.id === nodeId);
  const spec = new PresentSpec(service, { tasks: () => tasks, nodeOf });
  return (task) => spec.isServedBy(task);
}

/** A slot by which progress is told. */
interface Slot {
  readonly key: string;
  readonly label: string;
}

function desiredSlots(snapshot: ServiceSnapshot): readonly Slot[] {
  const replicas = resolveReplicas(snapshot.service.spec.mode);
  if (replicas === undefined) return desiredNodes(snapshot);
  const isPresent = presentTaskTest(snapshot);
  const current = snapshot.tasks.filter((task) => isWanted(task) || isPresent(task));
  const slots = [...new Set(current.map((task) => task.slot))].toSorted((a, b) => a - b);
  const occupied = slots.filter((slot) => current.some((task) => task.slot === slot && isWanted(task)));
  // Occupied slots first: after scaling down the lowest numbers need not be the ones that stay.
  const chosen = [...occupied, ...slots.filter((slot) => !occupied.includes(slot))].slice(0, replicas);
  for (let slot = 1; chosen.length < replicas; slot += 1) if (!chosen.includes(slot)) chosen.push(slot);
  return chosen
    .toSorted((a, b) => a - b)
    .map((slot, index) => ({ key: String(slot), label: `${index + 1}/${replicas}` }));
}

/** Nodes that should run the global service, and those that do. */
export function desiredNodes({ service, tasks, nodes }: ServiceSnapshot): readonly Slot[] {
  const constraints = (service.spec.task.placement?.constraints ?? []).map(parseConstraint);
  const occupied = new Set(tasks.filter(isWanted).map((task) => task.nodeId));
  return nodes
    .filter(
      (node) =>
        occupied.has(node.id) ||
        (runsWorker(node) &&
          node.status.state === 'ready' &&
          node.spec.availability === 'active' &&
          constraints.every((parsed) => parsed.kind === 'constraint' && meetsConstraint(node, parsed.constraint))),
    )
    .map((node) => ({ key: node.id, label: hostnameOf(node) }))
    .toSorted((a, b) => compareText(a.label, b.label));
}

/** The managers want it to run, or to be ready to. */
function isWanted(task: Task): boolean {
  return !isTerminal(task.desiredState);
}

export function slotKey(task: Task): string {
  return task.slot === 0 ? task.nodeId : String(task.slot);
}

/** Newest first. */
function tasksAt(tasks: readonly Task[], key: string): readonly Task[] {
  return tasks
    .filter((task) => slotKey(task) === key)
    .toSorted((a, b) => b.meta.createdAtMs - a.meta.createdAtMs || compareText(b.id, a.id));
}

function slotProgress(slot: Slot & { readonly condition: RestartCondition }, current: readonly Task[]): SlotProgress {
  const { key, label } = slot;
  const wanted = current.find((task) => isWanted(task) && !isTerminal(task.status.state));
  const ended = current.find((task) => isTerminal(task.status.state));
  const earlierError = ended?.status.error ?? '';
  if (wanted === undefined) {
    const isOver = ended !== undefined && isOverFor(ended.status.state, slot.condition);
    return {
      key,
      label,
      state: ended?.status.state ?? 'new',
      error: earlierError,
      isSettled: isOver && ended.status.state === 'complete',
    };
  }
  const isSettled = wanted.desiredState === 'running' && wanted.status.state === 'running';
  const error = isSettled ? '' : wanted.status.error || wanted.holdReason || earlierError;
  return { key, label, state: wanted.status.state, error, isSettled };
}

/** True when a task that ended so is not replaced. */
function isOverFor(state: TaskState, condition: RestartCondition): boolean {
  return condition === 'none' || (condition === 'on-failure' && state === 'complete');
}

/** Detects progress against the best state seen so far, so that a crash loop does not count as progress. */
export class MovementMeter {
  private readonly bestRanks = new Map<string, number>();
  private leastSurplus = Number.POSITIVE_INFINITY;
  private mostPrepulled = 0;

  /** True when the progress is better than all before it in some respect. */
  moved(progress: ServiceProgress): boolean {
    const { prepulled = 0 } = progress;
    let better = progress.surplusCount < this.leastSurplus || prepulled > this.mostPrepulled;
    this.mostPrepulled = Math.max(this.mostPrepulled, prepulled);
    this.leastSurplus = Math.min(this.leastSurplus, progress.surplusCount);
    for (const slot of progress.slots) {
      const rank = isTerminal(slot.state) ? 0 : TASK_STATE_RANK[slot.state];
      if (rank <= (this.bestRanks.get(slot.key) ?? -1)) continue;
      this.bestRanks.set(slot.key, rank);
      better = true;
    }
    return better;
  }

  /** A new spec has been given meanwhile: everything starts again. */
  reset(): void {
    this.bestRanks.clear();
    this.mostPrepulled = 0;
    this.leastSurplus = Number.POSITIVE_INFINITY;
  }
}
