import { compareText } from '@skep/base';
import type { Node, Service, Task, TaskSpec } from '@skep/contracts';
import {
  compareTaskStates,
  isTerminal,
  meetsConstraint,
  type ParsedConstraint,
  parseConstraint,
  PresentSpec,
  resolveUpdateConfig,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hasHoldCode } from './hold.ts';
import { fenceHorizonMs, leavesAtShutdown, replacementDueAtMs, SHUTTING_DOWN } from './lost-node.ts';
import { isPlacedSinceLastChange, tasksWithoutRoom } from './node-room.ts';
import { rollbackTarget } from './service-versions.ts';
import { lostVolumeReason } from './volumes/lost-volume.ts';
import { pinnedVolumeReason } from './volumes/pinned-volumes.ts';

const DRAINED = 'its node is drained';

/** What decisions ask about a task; all answers come from stored objects alone. */

/** Whether the task has been told to stop. */
export function isOrderedToStop(task: Task): boolean {
  return compareTaskStates(task.desiredState, 'running') > 0;
}

/** Whether no node has the task yet, so that removing it from the store is all it takes to stop it. */
export function isUnassigned(task: Task): boolean {
  return compareTaskStates(task.status.state, 'assigned') < 0;
}

export function isRunning(task: Task): boolean {
  return task.status.state === 'running' && task.desiredState === 'running';
}

/** Whether the attempt ended by itself rather than by our order, with its node, or because its node gave it up. */
export function endedByItself(task: Task): boolean {
  const { state, causedByNode } = task.status;
  return state === 'complete' || state === 'failed' || (state === 'rejected' && causedByNode !== true);
}

/** When the task reached its state, by the leader's clock if it has noted it, and never later than `now`. */
export function stateSinceMs(task: Task, now: number): number {
  return Math.min(now, task.status.appliedAtMs ?? task.status.timestampMs);
}

/** Youngest first. Of two made in the same millisecond the one that replaces the other is the younger. */
export function compareByYouth(a: Task, b: Task): number {
  if (a.meta.createdAtMs !== b.meta.createdAtMs) return b.meta.createdAtMs - a.meta.createdAtMs;
  if (a.replacesTaskId === b.id) return -1;
  if (b.replacesTaskId === a.id) return 1;
  return compareText(a.id, b.id);
}

/** Furthest in life first: of several tasks in one place that is the one to keep. */
export function compareByProgress(a: Task, b: Task): number {
  return (
    compareTaskStates(b.desiredState, a.desiredState) ||
    compareTaskStates(b.status.state, a.status.state) ||
    compareText(a.id, b.id)
  );
}

/** What a task is made from, and the service's spec version that it belongs to. */
export interface TaskVersion {
  readonly task: TaskSpec;
  readonly version: number;
}

/** What a task was made from, for another that is to be like it. */
export function specOf(task: Task): TaskVersion {
  return { task: task.spec, version: task.specVersion };
}

/** The input of one orchestrator run for a service: the object, the nodes of its tasks, and the time. */
export class ServiceContext {
  readonly view: StoreView;
  readonly service: Service;
  readonly now: number;
  readonly newId: () => string;
  /** Why the first start and updates are to wait for other services, as a hold reason; undefined when they need not. */
  readonly dependencyHold: string | undefined;
  private wakeMs: number | undefined;
  private started: boolean | undefined;
  /** Empty once looked for in vain. */
  private before: { readonly spec?: TaskVersion } | undefined;
  private readonly presentSpec: PresentSpec;
  /** By node: tasks, also of other services, for which it has become too small. */
  private readonly withoutRoom = new Map<string, ReadonlySet<string>>();
  private readonly parsedConstraints = new Map<string, ParsedConstraint>();

  constructor(view: StoreView, service: Service, now: number, newId: () => string, dependencyHold?: string) {
    this.view = view;
    this.service = service;
    this.now = now;
    this.newId = newId;
    this.dependencyHold = dependencyHold;
    this.presentSpec = new PresentSpec(service, {
      tasks: () => view.tasksOfService(service.id),
      nodeOf: (task) => this.nodeOf(task),
    });
  }

  /** When an answer that was given may change though nothing in the store has. */
  get wakeAtMs(): number | undefined {
    return this.wakeMs;
  }

  /** As `dependencyHold`, for tasks alone. A service that has started waits for nobody to have more of them. */
  get startHold(): string | undefined {
    if (this.dependencyHold === undefined) return undefined;
    this.started ??= this.view
      .tasksOfService(this.service.id)
      .some((task) => task.desiredState !== 'remove' && !hasHoldCode('dependency', task.holdReason));
    return this.started ? undefined : this.dependencyHold;
  }

  /** Whether an update or a roll-back waits for the user to resume it. */
  get isPaused(): boolean {
    const state = this.service.updateStatus?.state;
    return state === 'paused' || state === 'rollback-paused';
  }

  /**
   * Whether nothing but the update itself may give a place the new spec: a place that has, or would have, the old one
   * is filled with the old one again. So when an update is paused, or its canaries are not yet promoted, a broken spec
   * spreads no further.
   */
  get holdsSpecBack(): boolean {
    const status = this.service.updateStatus;
    if (this.isPaused || status?.state === 'canary') return true;
    if (status !== undefined && status.state !== 'updating') return false;
    return resolveUpdateConfig(this.service.spec.update).canary > 0 && status?.promoted !== true;
  }

  /**
   * What a new place gets while the present spec is held back: what any task has that the update has not yet reached,
   * or the version that would be rolled back to. Undefined where there was none before.
   */
  get specBefore(): TaskVersion | undefined {
    this.before ??= this.findSpecBefore();
    return this.before.spec;
  }

  private findSpecBefore(): { readonly spec?: TaskVersion } {
    const tasks = this.view.tasksOfService(this.service.id);
    const model = tasks.find((task) => this.isLive(task) && this.isOutdated(task));
    if (model !== undefined) return { spec: specOf(model) };
    const target = rollbackTarget(this.service, { replacesTasks: true });
    return target === undefined ? {} : { spec: { task: target.spec.task, version: target.specVersion } };
  }

  nodeOf(task: Task): Node | undefined {
    return task.nodeId === '' ? undefined : this.view.get('node', task.nodeId);
  }

  /**
   * Whether the task's node is removed or silent for too long: nothing more will be heard of the task. One that stops
   * itself when it is partitioned counts as lost only once it must have.
   */
  hasLostNode(task: Task): boolean {
    if (task.nodeId === '') return false;
    const node = this.nodeOf(task);
    if (node === undefined) return true;
    return node.status.state === 'down' && this.hasCome(node.status.sinceAtMs + fenceHorizonMs(task));
  }

  /** Whether the service lets a node that is down keep its tasks for now. */
  keepsDownNode(node: Node, task?: Task): boolean {
    return !this.hasCome(replacementDueAtMs(this.service, node, task));
  }

  /**
   * Why the task may not stay as it is; undefined when it may. A node that is paused, unknown or disconnected keeps
   * its tasks, and one that is down does as long as the service says.
   */
  evictionReason(task: Task): string | undefined {
    if (task.nodeId === '') return undefined;
    const node = this.nodeOf(task);
    if (node === undefined) return 'its node was removed';
    if (node.status.state === 'down' && !this.keepsDownNode(node, task)) return 'its node is down';
    if (leavesAtShutdown(this.service, node)) return SHUTTING_DOWN;
    if (node.spec.availability === 'drain' && !this.drainsGently(node)) return DRAINED;
    if (node.description !== undefined && !this.meetsAnyConstraints(task, node)) {
      return 'its node no longer meets its constraints';
    }
    if (task.spec.resources?.reservations !== undefined && this.lacksRoom(task, node)) {
      return 'its node no longer has the resources it reserves';
    }
    return lostVolumeReason(this.view, task) ?? pinnedVolumeReason(this.view, task);
  }

  private lacksRoom(task: Task, node: Node): boolean {
    if (isPlacedSinceLastChange(task, node)) return false;
    let without = this.withoutRoom.get(node.id);
    if (without === undefined) {
      without = tasksWithoutRoom(this.view, node);
      this.withoutRoom.set(node.id, without);
    }
    return without.has(task.id);
  }

  /**
   * Whether the node is what the task was placed by or what the service asks for now. Where it is the first alone, the
   * update replaces the task, as gently as any other.
   */
  private meetsAnyConstraints(task: Task, node: Node): boolean {
    return [task.spec, this.service.spec.task].some(({ placement }) => {
      return this.meetsConstraints(placement?.constraints ?? [], node);
    });
  }

  /**
   * Where a live task is to go, and why: to the node given or, where that is empty, to any. Undefined when it is to
   * stay where it is.
   */
  departureOf(task: Task): { readonly nodeId: string; readonly reason: string } | undefined {
    const { relocation } = task;
    const node = this.nodeOf(task);
    if (node?.spec.availability === 'drain' && this.drainsGently(node)) return { nodeId: '', reason: DRAINED };
    if (relocation === undefined || relocation.nodeId === task.nodeId || isUnassigned(task)) return undefined;
    return relocation;
  }

  /** Whether a drained node's tasks have time to leave, and it is not over. */
  private drainsGently({ spec, drainStartedAtMs }: Node): boolean {
    if (spec.drainDeadlineMs === undefined || drainStartedAtMs === undefined) return false;
    return !this.hasCome(drainStartedAtMs + spec.drainDeadlineMs);
  }

  /** Whether all of a spec's constraints hold on the node. One that can't be read never holds. */
  meetsConstraints(constraints: readonly string[], node: Node): boolean {
    return constraints.every((text) => {
      let parsed = this.parsedConstraints.get(text);
      if (parsed === undefined) {
        parsed = parseConstraint(text);
        this.parsedConstraints.set(text, parsed);
      }
      return parsed.kind === 'constraint' && meetsConstraint(node, parsed.constraint);
    });
  }

  /**
   * Whether the task still counts as a replica in its slot: desired to run, not ended, and on a node where it may stay.
   */
  isLive(task: Task): boolean {
    return !isOrderedToStop(task) && !isTerminal(task.status.state) && this.evictionReason(task) === undefined;
  }

  /** Whether a container of a task that is to stop may still run somewhere we can hear from. */
  isStopping(task: Task): boolean {
    const mayStay = !isOrderedToStop(task) && this.evictionReason(task) === undefined;
    return !mayStay && !isUnassigned(task) && !isTerminal(task.status.state) && !this.hasLostNode(task);
  }

  /** Whether the service's present spec asks for a task that is different from this one. */
  isOutdated(task: Task): boolean {
    return !this.presentSpec.isServedBy(task);
  }

  /** Whether the time has come; if it has not, and ever will, the service is looked at again then. */
  private hasCome(atMs: number): boolean {
    if (atMs <= this.now) return true;
    if (atMs !== Number.POSITIVE_INFINITY) this.wakeMs = Math.min(this.wakeMs ?? atMs, atMs);
    return false;
  }
}
