import type { Service, Task } from '@skep/contracts';
import { resolveReplicas } from '@skep/objects';
import type { ChangeEvent, CommitEvent, StoreView } from '@skep/store';
import type { Findings } from '@skep/testing/simulation';
import { isMeantToRun } from './placement-rules.ts';
import { slotOf } from './plane-checker.ts';
import type { Containers } from './plane-goal.ts';

/**
 * After its order to stop, and the 10 s that a container has for it, a task is waited for so long; then its engine
 * counts as stuck, and a copy too many as better than none.
 */
const STUCK_MS = 10_000 + 60_000;
/** A node that has been well for so long has stopped what it was to stop, the grace of the program included. */
const OBEDIENCE_MS = 20_000;
/** A leader tells surplus tasks to stop within this time. */
const SURPLUS_MS_MAX = 5_000;

/**
 * Judges what really runs on the engines, wherever that is, against what each service allows: one container in a slot,
 * two where updates start the new one first or a task is moved to another node. A container counts until it ends, but
 * for those that the managers can only give up: of tasks that were told to stop, and whose node has been down since or
 * whose engine is stuck. Nor do a stranded task and a stand-in that is removed again count.
 */
export class ContainerChecker {
  private readonly findings: Findings;
  private readonly view: () => StoreView;
  private readonly containers: () => Containers;
  private readonly nowMs: () => number;
  private readonly isWellSince: (nodeId: string, atMs: number) => boolean;
  /** Of every task there ever was, for containers that outlive theirs. */
  private readonly slots = new Map<string, string>();
  /** When tasks were told to stop, or forgotten. */
  private readonly orderedAtMs = new Map<string, number>();
  /** Tasks whose node has been down, or removed, while they were on it. */
  private readonly lost = new Set<string>();
  /** Tasks that were to leave their node once others run in their place. */
  private readonly leaving = new Set<string>();
  /** Tasks that may run only while managers know of their node. */
  private readonly limited = new Set<string>();
  /** Since when services run in more slots than they have. */
  private readonly surplusSinceMs = new Map<string, number>();

  constructor(parts: {
    readonly findings: Findings;
    readonly view: () => StoreView;
    readonly containers: () => Containers;
    readonly nowMs: () => number;
    /** Whether worker and engine of a node have done their work without a break since then. */
    readonly isWellSince: (nodeId: string, atMs: number) => boolean;
  }) {
    this.findings = parts.findings;
    this.view = parts.view;
    this.containers = parts.containers;
    this.nowMs = parts.nowMs;
    this.isWellSince = parts.isWellSince;
  }

  committed({ events }: CommitEvent): void {
    for (const event of events) {
      if (event.kind === 'task') this.noteTask(event);
      else if (event.kind === 'service') this.surplusSinceMs.delete(event.object.id);
      else if (event.kind === 'node' && event.action !== 'removed' && event.object.spec.drainDeadlineMs !== undefined) {
        for (const { id } of this.view().tasksOnNode(event.object.id)) this.leaving.add(id);
      }
      if (event.kind === 'node' && (event.action === 'removed' || event.object.status.state === 'down')) {
        for (const { id } of this.view().tasksOnNode(event.object.id)) this.lost.add(id);
      }
    }
  }

  /** There is another leader, which has to take stock first. */
  leaderChanged(): void {
    this.surplusSinceMs.clear();
  }

  /** To be told of every container that is made: a task has one, whatever became of the calls for it. */
  created(taskId: string): void {
    const count = [...this.containers().values()].flat().filter((container) => container.taskId === taskId).length;
    if (count > 1) this.findings.report('containers', `task ${taskId} has ${count} containers`);
  }

  /** To be told of every container that starts: only then can there be one too many in a slot. */
  started(taskId: string): void {
    const slot = this.slots.get(taskId);
    const serviceId = slot?.split(' ')[0] ?? '';
    const service = this.view().get('service', serviceId);
    if (service === undefined) return;
    this.checkConcurrency(service, this.view().get('task', taskId)?.jobIteration);
    this.checkLimit(taskId);
    const inSlot = this.running().filter((id) => this.slots.get(id) === slot && !this.isGivenUp(id));
    const mayOverlap = service.spec.update?.order === 'start-first' || inSlot.some((id) => this.leaving.has(id));
    if (inSlot.length <= (mayOverlap ? 2 : 1)) return;
    const told = inSlot.map((id) => describe(id, this.view().get('task', id)));
    this.findings.report('containers', `${inSlot.length} containers run in slot ${slot}: ${told.join(', ')}`);
  }

  /**
   * Where tasks have a limit for nodes that are cut off there are never two in a slot, also when the managers have
   * given up a node: its own worker has to stop the task in time, if it is there and its engine obeys.
   */
  private checkLimit(taskId: string): void {
    if (!this.limited.has(taskId)) return;
    const slot = this.slots.get(taskId);
    for (const [nodeId, containers] of this.containers()) {
      for (const other of containers) {
        if (!other.isRunning || other.taskId === taskId || this.slots.get(other.taskId) !== slot) continue;
        if (!this.limited.has(other.taskId) || !this.isWellSince(nodeId, this.nowMs() - OBEDIENCE_MS)) continue;
        const told = describe(other.taskId, this.view().get('task', other.taskId));
        this.findings.report('containers', `${taskId} starts while ${told} still runs on ${nodeId}, with a limit`);
      }
    }
  }

  /** A run of a job has no more containers than its user wants at a time. */
  private checkConcurrency({ id, spec }: Service, run: number | undefined): void {
    if (spec.mode.kind !== 'replicated-job' || (spec.mode.maxConcurrent ?? 0) === 0) return;
    const count = this.running().filter((taskId) => {
      const slot = this.slots.get(taskId);
      return slot?.startsWith(id) === true && slot.endsWith(`of run ${run}`) && !this.isGivenUp(taskId);
    }).length;
    if (count <= (spec.mode.maxConcurrent ?? 0)) return;
    this.findings.report('containers', `job ${id} runs ${count} containers of ${spec.mode.maxConcurrent} at a time`);
  }

  /** To be called now and then. */
  look(): void {
    const slotsOf = new Map<string, Set<number>>();
    for (const id of this.running()) {
      const task = this.view().get('task', id);
      if (task === undefined || !isMeantToRun(task)) continue;
      const slots = slotsOf.get(task.serviceId) ?? new Set();
      slotsOf.set(task.serviceId, slots.add(task.slot));
    }
    for (const { id, spec } of this.view().list('service')) {
      const replicas = resolveReplicas(spec.mode);
      const count = slotsOf.get(id)?.size ?? 0;
      if (replicas === undefined || count <= replicas) {
        this.surplusSinceMs.delete(id);
        continue;
      }
      const sinceMs = this.surplusSinceMs.get(id) ?? this.nowMs();
      this.surplusSinceMs.set(id, sinceMs);
      if (this.nowMs() - sinceMs < SURPLUS_MS_MAX) continue;
      this.findings.report('containers', `service ${id} goes on running in ${count} slots, and has ${replicas}`);
    }
  }

  private noteTask({ action, object }: Extract<ChangeEvent, { kind: 'task' }>): void {
    const { id, serviceId } = object;
    if (object.spec.fenceAfterMs !== undefined) this.limited.add(id);
    if (action === 'created') this.slots.set(id, `${serviceId} ${slotOf(object)}`);
    if (object.relocation !== undefined) this.leaving.add(id);
    if ((action === 'removed' || !isMeantToRun(object)) && !this.orderedAtMs.has(id)) {
      this.orderedAtMs.set(id, this.nowMs());
    }
  }

  private running(): string[] {
    return [...this.containers().values()].flat().flatMap(({ taskId, isRunning }) => (isRunning ? [taskId] : []));
  }

  private isGivenUp(taskId: string): boolean {
    const task = this.view().get('task', taskId);
    if (task?.stranded === true || (task?.standsInFor !== undefined && task.desiredState === 'remove')) return true;
    const orderedAtMs = this.orderedAtMs.get(taskId);
    return orderedAtMs !== undefined && (this.lost.has(taskId) || this.nowMs() - orderedAtMs >= STUCK_MS);
  }
}

function describe(id: string, task: Task | undefined): string {
  return task === undefined ? `${id} (forgotten)` : `${id} (${task.status.state}/${task.desiredState})`;
}
