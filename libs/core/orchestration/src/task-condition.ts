import { compareText } from '@skep/base';
import type { Node, Service, Task, TaskSpec } from '@skep/contracts';
import {
  compareTaskStates,
  drainTimeoutOf,
  isShuttingDown,
  isTerminal,
  meetsConstraint,
  parseConstraint,
  type ParsedConstraint,
  positionOfTask,
  PresentSpec,
  resolveDependencies,
  resolveRestartPolicy,
  resolveStopGracePeriodMs,
  resolveUpdateConfig,
  routesOf,
  runsOnce,
  sameApartFromPlacement,
} from '@skep/objects';
import { bindingHostDataOf, VolumeNeeds } from '@skep/scheduling';
import { RouteReadiness, type StoreView } from '@skep/store';
import { EVACUATED, whyNotEvacuated } from './node-loss/evacuation.ts';
import { hasHoldCode } from './hold.ts';
import {
  fenceHorizonMs,
  leavesAtShutdown,
  NODE_DOWN,
  replacementDelayMs,
  SHUTTING_DOWN,
} from './node-loss/lost-node.ts';
import { isPlacedSinceLastChange, tasksWithoutRoom } from './node-room.ts';
import { rollbackTarget } from './updates/service-versions.ts';
import { awaitsProxies, isRouted } from './serving.ts';
import { hasExclusiveVolume, lostVolumeReason } from './volumes/lost-volume.ts';
import { awaitsRestoredServices, pinnedVolumeReason, restoresRestarting } from './volumes/pinned-volumes.ts';
import { Moment, type Timeline } from './time-repair/timeline.ts';

export const DRAINED = 'its node is drained';
export const INTERRUPTED = 'interrupted: ';

/** Predicates on tasks. They depend only on stored objects. */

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

/** Whether the task runs as far as anybody knows: a down node's last report says nothing. */
export function isUp(view: StoreView, task: Task): boolean {
  return isRunning(task) && !isOnDownNode(view, task);
}

export function isOnDownNode(view: StoreView, { nodeId }: Task): boolean {
  return view.get('node', nodeId)?.status.state === 'down';
}

/** Whether the task exited or was rejected on its own, rather than being stopped, orphaned or given up by its node. */
export function endedByItself(task: Task): boolean {
  const { state, causedByNode } = task.status;
  return state === 'complete' || state === 'failed' || (state === 'rejected' && causedByNode !== true);
}

/** Whether the task was cut off, and then failed so that it is not started again. */
export function wasInterrupted({ status }: Task): boolean {
  return status.state === 'failed' && status.error.startsWith(INTERRUPTED);
}

/** When the task reached its state, by the leader's clock if that was recorded, and never later than `now`. */
export function stateSinceMs(task: Task, now: number): number {
  return Math.min(now, task.status.appliedAtMs ?? task.status.timestampMs);
}

/** Newest first. Of two tasks created in the same millisecond, the one that replaces the other is newer. */
export function compareNewestFirst(a: Task, b: Task): number {
  const difference = positionOfTask(b) - positionOfTask(a);
  if (difference !== 0) return difference;
  if (a.replacesTaskId === b.id) return -1;
  if (b.replacesTaskId === a.id) return 1;
  return compareText(a.id, b.id);
}

/** Whether a task on a lost node was told to stop, and its slot has run another since. */
export function wasReplaced(view: StoreView, task: Task): boolean {
  if (!isOrderedToStop(task) || task.slot === 0 || view.get('node', task.nodeId)?.status.state === 'ready')
    return false;
  const hasRun = ({ status }: Task): boolean => status.runningSinceMs !== undefined || status.state === 'complete';
  return view
    .tasksOfService(task.serviceId)
    .some((other) => other.slot === task.slot && compareNewestFirst(other, task) < 0 && hasRun(other));
}

/** Most advanced state first. Of several tasks in one slot, the first is the one to keep. */
export function compareByProgress(a: Task, b: Task): number {
  return (
    compareTaskStates(b.desiredState, a.desiredState) ||
    compareTaskStates(b.status.state, a.status.state) ||
    compareText(a.id, b.id)
  );
}

/** Whether the task's process was seen, even if only before its first health check or after its exit. */
export function hasBegunWork({ status: { runningSinceMs, container } }: Task): boolean {
  return runningSinceMs !== undefined || (container?.pid ?? 0) > 0 || container?.exitCode !== undefined;
}

/** Whether a rollback restored the service's current spec without running it. */
export function isSkipped(service: Service): boolean {
  return service.skippedSpecVersion === service.specVersion;
}

/** A task spec with its spec version. */
export interface TaskVersion {
  readonly task: TaskSpec;
  readonly version: number;
}

/** A task's spec and spec version, for creating an identical task. */
export function specOf(task: Task): TaskVersion {
  return { task: task.spec, version: task.specVersion };
}

/** The input of one orchestrator run for a service: the object, the nodes of its tasks, and the time. */
export class ServiceContext extends Moment {
  readonly view: StoreView;
  readonly service: Service;
  readonly newId: () => string;
  /** The hold reason if the first start and updates must wait for other services. Otherwise undefined. */
  readonly dependencyHold: string | undefined;
  private inDoubt: boolean | undefined;
  private wakeMs: number | undefined;
  private readiness: RouteReadiness | undefined;
  private healthyAtMs: number | undefined;
  private released: readonly Task[] | undefined;
  private once: boolean | undefined;
  private rerun: boolean | undefined;
  /** Caches `specBefore`. An empty object means that there is none. */
  private before: { readonly spec?: TaskVersion } | undefined;
  private readonly presentSpec: PresentSpec;
  /** By node ID, the tasks of any service that no longer fit on the node. */
  private readonly withoutRoom = new Map<string, ReadonlySet<string>>();
  private readonly parsedConstraints = new Map<string, ParsedConstraint>();
  /** Caches `isEvacuated`, by task ID. */
  private readonly evacuated = new Map<string, boolean>();

  constructor(
    view: StoreView,
    service: Service,
    now: number,
    newId: () => string,
    options: { readonly dependencyHold?: string | undefined; readonly timeline?: Timeline | undefined } = {},
  ) {
    super(now, options.timeline);
    this.view = view;
    this.service = service;
    this.newId = newId;
    this.dependencyHold = options.dependencyHold;
    this.presentSpec = new PresentSpec(service, {
      tasks: () => view.tasksOfService(service.id),
      nodeOf: (task) => this.nodeOf(task),
    });
  }

  /** The earliest time at which a result of this context can change without a change in the store. */
  get wakeAtMs(): number | undefined {
    return this.wakeMs;
  }

  /** Like `dependencyHold`, but for new tasks. Once a service has started, its further tasks do not wait. */
  get startHold(): string | undefined {
    if (this.dependencyHold === undefined) return undefined;
    return this.hasStarted && !this.awaitsRerun && !this.startsAfresh ? undefined : this.dependencyHold;
  }

  /** Whether a restore starts the whole service again. As in a first deploy, each task then awaits its dependencies. */
  get startsAfresh(): boolean {
    return restoresRestarting(this.view, this.service).some(awaitsRestoredServices);
  }

  /** Whether an old spec has run to completion, and the current one has not started. New slots repeat no old work. */
  get awaitsRerun(): boolean {
    this.rerun ??=
      resolveRestartPolicy(this.service.spec.task).condition !== 'any' &&
      this.releasedTasks.some(({ status }) => status.state === 'complete') &&
      this.releasedTasks.every((task) => this.isOutdated(task));
    return this.rerun;
  }

  /** Whether a task may start only after its predecessor has ended, whatever the update order. */
  get runsOnce(): boolean {
    this.once ??= runsOnce(this.service, this.view.list('service'));
    return this.once;
  }

  /**
   * Whether the task keeps its slot until its node reports its end, or `computeUnknownOutcomes` ends it. An explicit
   * policy or fencing decides otherwise, and a stranded task has its stand-in already.
   */
  awaitsOutcome(task: Task): boolean {
    if (!this.runsOnce || this.service.spec.onNodeDown !== undefined) return false;
    if (task.spec.fenceAfterMs !== undefined || task.stranded === true) return false;
    return task.nodeId !== '' && !isUnassigned(task) && !isTerminal(task.status.state) && !wasReplaced(this.view, task);
  }

  private get hasStarted(): boolean {
    return this.releasedTasks.length > 0;
  }

  /** The tasks that no dependency holds. */
  private get releasedTasks(): readonly Task[] {
    this.released ??= this.historyAmong(this.view.tasksOfService(this.service.id)).filter(
      (task) => !hasHoldCode('dependency', task.holdReason),
    );
    return this.released;
  }

  /** When a dependency last became healthy, which is when its oldest running task did. 0 if none is healthy. */
  get dependencyHealthyAtMs(): number {
    this.healthyAtMs ??= resolveDependencies(this.service.spec).reduce((latestMs, { service, condition }) => {
      const other = condition === 'completed' ? undefined : this.view.byName('service', service);
      const running =
        other === undefined ? [] : this.view.tasksOfService(other.id).filter((task) => isUp(this.view, task));
      const sinceMs = running.reduce((ms, { status }) => Math.min(ms, status.runningSinceMs ?? 0), this.now);
      return running.length === 0 ? latestMs : Math.max(latestMs, sinceMs);
    }, 0);
    return this.healthyAtMs;
  }

  /** How long a task may take to stop: to finish the proxies' requests, and then its stop grace period. */
  stopTimeMs(task: Task): number {
    const proxy = routesOf(this.service.spec).length === 0 ? undefined : this.view.cluster()?.proxy;
    return (proxy?.enabled === true ? drainTimeoutOf(proxy) : 0) + resolveStopGracePeriodMs(task.spec);
  }

  /** Whether the task runs, has opened the ports of the service's current routes, and is known to the proxies. */
  isServing(task: Task): boolean {
    return isRunning(task) && isRouted(this.view, this.service, task);
  }

  /**
   * What stopping the task would cost: the share of routes that it serves on any port, or -1 if it does not run. It
   * counts half while only some proxies may know it.
   */
  worthOf(task: Task): number {
    if (!isRunning(task)) return -1;
    this.readiness ??= new RouteReadiness(this.view, this.service);
    return this.readiness.servedShare(task) / (awaitsProxies(this.view, this.service, task) ? 2 : 1);
  }

  /** Whether an update or a rollback waits for the user to resume it. */
  get isPaused(): boolean {
    const state = this.service.updateStatus?.state;
    return state === 'paused' || state === 'rollback-paused';
  }

  /**
   * Whether only the update itself may give a slot the new spec. Restarts and new slots then use the old spec, so a
   * broken spec does not spread, and a new one does not start before its migration.
   */
  get holdsSpecBack(): boolean {
    return this.awaitsUser || this.awaitsDependency;
  }

  /** Whether an update has yet to get its image, or has no new task that serves or has completed. */
  get isSpecInDoubt(): boolean {
    const { id, updateStatus: status } = this.service;
    if (status?.state !== 'updating') return false;
    const works = (task: Task): boolean =>
      !this.isOutdated(task) && (this.isServing(task) || task.status.state === 'complete');
    this.inDoubt ??= status.prepulling === true || !this.view.tasksOfService(id).some(works);
    return this.inDoubt;
  }

  /** Whether a dependency holds an update, which may not have begun yet. It never holds a rollback. */
  get awaitsDependency(): boolean {
    if (this.dependencyHold === undefined) return false;
    if (this.startsAfresh && this.service.updateStatus === undefined) return false;
    const state = this.service.updateStatus?.state;
    return state === undefined ? this.hasStarted : state === 'updating' || state === 'paused';
  }

  /** Whether the update is paused, or its canaries are not yet promoted. */
  private get awaitsUser(): boolean {
    const status = this.service.updateStatus;
    if (this.isPaused || status?.state === 'canary') return true;
    if (status !== undefined && status.state !== 'updating') return false;
    return resolveUpdateConfig(this.service.spec.update).canary > 0 && status?.promoted !== true;
  }

  /**
   * The spec for a new slot while the current spec is held back: that of the best live outdated task, or else of the
   * rollback target. Undefined if there is neither, or if the update has already got past its dependencies.
   */
  get specBefore(): TaskVersion | undefined {
    this.before ??= this.findSpecBefore();
    return this.before.spec;
  }

  private findSpecBefore(): { readonly spec?: TaskVersion } {
    const tasks = this.historyAmong(this.view.tasksOfService(this.service.id));
    const live = tasks.filter((task) => this.isLive(task));
    const [model] = live.filter((task) => this.isOutdated(task)).sort((a, b) => this.worthOf(b) - this.worthOf(a));
    if (model !== undefined) return { spec: specOf(model) };
    const hasBegun = live.length > 0 || tasks.some((task) => task.specVersion === this.service.specVersion);
    if (hasBegun && !this.awaitsUser) return {};
    const target = rollbackTarget(this.service, { replacesTasks: true });
    if (target !== undefined && !this.isUpToSkipped(target)) {
      return { spec: { task: target.spec.task, version: target.specVersion } };
    }
    const [newest] = this.awaitsDependency ? tasks.sort(compareNewestFirst) : [];
    return newest === undefined ? {} : { spec: specOf(newest) };
  }

  /** The tasks that decide what comes next in their slots: not those marked for removal, or before a skipped run. */
  historyAmong(tasks: readonly Task[]): Task[] {
    return tasks.filter((task) => task.desiredState !== 'remove' && !this.isUpToSkipped(task));
  }

  private isUpToSkipped({ specVersion }: { readonly specVersion: number }): boolean {
    const { skippedSpecVersion } = this.service;
    return skippedSpecVersion !== undefined && specVersion <= skippedSpecVersion;
  }

  nodeOf(task: Task): Node | undefined {
    return task.nodeId === '' ? undefined : this.view.get('node', task.nodeId);
  }

  /**
   * Whether the task's node is removed or down, so that no more reports are expected. A task with fencing counts as
   * lost only once it is certain to have been fenced, and one whose outcome is awaited never does.
   */
  hasLostNode(task: Task): boolean {
    if (task.nodeId === '' || this.awaitsOutcome(task)) return false;
    const node = this.nodeOf(task);
    if (node === undefined) return true;
    return node.status.state === 'down' && this.hasBeenDownFor(node, fenceHorizonMs(task));
  }

  /** Counts from the stored time, so a change of leader does not restart the wait. */
  hasBeenDownFor(node: Node, durationMs: number): boolean {
    return this.hasPassed(this.nodeStateSinceMs(node) + durationMs);
  }

  /** Whether the service lets a node that is down keep its tasks for now. */
  keepsDownNode(node: Node, task?: Task): boolean {
    const isAwaited = (one: Task): boolean => one.serviceId === this.service.id && this.awaitsOutcome(one);
    if (this.runsOnce && (task === undefined ? this.view.tasksOnNode(node.id) : [task]).some(isAwaited)) return true;
    return !this.hasBeenDownFor(node, replacementDelayMs(this.service, node, task));
  }

  /**
   * Why the task must be evicted, or undefined if it may stay. A paused, unknown or disconnected node keeps its tasks.
   * A down node keeps them for as long as the service's policy says.
   */
  evictionReason(task: Task): string | undefined {
    const node = this.nodeOf(task);
    const isDue = node?.status.state === 'down' && !this.keepsDownNode(node, task);
    return isDue ? NODE_DOWN : (this.otherEvictionReason(task) ?? (task.stranded === true ? NODE_DOWN : undefined));
  }

  /**
   * Whether the task's only fault is that its node is down, so that it need not be told to stop before its replacement
   * serves. False with fencing, since such a task has stopped by the time it is replaced.
   */
  mayBeStranded(task: Task): boolean {
    const node = this.nodeOf(task);
    if (node === undefined || task.desiredState !== 'running') return false;
    if (task.stranded !== true && (node.status.state !== 'down' || this.keepsDownNode(node))) return false;
    if (isUnassigned(task) || isTerminal(task.status.state)) return false;
    if (isShuttingDown(node) || node.spec.availability === 'drain') return false;
    const isFenced = task.spec.fenceAfterMs !== undefined && task.slot !== 0;
    return !isFenced && !hasExclusiveVolume(this.view, task) && this.otherEvictionReason(task) === undefined;
  }

  /** Why the task must be evicted even if its node is up. */
  private otherEvictionReason(task: Task): string | undefined {
    if (this.isUpToSkipped(task)) return 'its service was rolled back';
    // It has never started, so there is nothing to roll. Left to an update, it could run its old spec first.
    if (hasHoldCode('dependency', task.holdReason) && this.isOutdated(task)) return 'the service was updated';
    if (task.nodeId === '') return undefined;
    const node = this.nodeOf(task);
    if (node === undefined) return 'its node was removed';
    if (leavesAtShutdown(this.service, node)) return SHUTTING_DOWN;
    if (node.spec.availability === 'drain' && !this.isDrainingGracefully(node)) return DRAINED;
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
   * Whether the node meets the task's own constraints or the service's current ones. If it meets only the task's, the
   * task is replaced by a rolling update rather than evicted.
   */
  private meetsAnyConstraints(task: Task, node: Node): boolean {
    return [task.spec, this.service.spec.task].some(({ placement }) => {
      return this.meetsConstraints(placement?.constraints ?? [], node);
    });
  }

  /** Where a live task is to move, and why. An empty `nodeId` means any node. Undefined if it is to stay. */
  departureOf(task: Task): { readonly nodeId: string; readonly reason: string } | undefined {
    // A move would interrupt the work and repeat it. Like a job, it may run until a drain's deadline.
    if (this.runsOnce) return undefined;
    const { relocation } = task;
    const node = this.nodeOf(task);
    if (this.isEvacuated(task)) return { nodeId: '', reason: EVACUATED };
    if (node?.spec.availability === 'drain' && this.isDrainingGracefully(node)) return { nodeId: '', reason: DRAINED };
    if (relocation === undefined || relocation.nodeId === task.nodeId || isUnassigned(task)) return undefined;
    return relocation;
  }

  /** Whether the task is to move start-first, because its node is about to reboot. */
  isEvacuated(task: Task): boolean {
    if (this.nodeOf(task)?.evacuation === undefined) return false;
    let isLeaving = this.evacuated.get(task.id);
    if (isLeaving === undefined) {
      isLeaving =
        whyNotEvacuated(this.service, task, this.view.list('service')) === undefined && this.mayRunElsewhere(task);
      this.evacuated.set(task.id, isLeaving);
    }
    return isLeaving;
  }

  /**
   * Whether the task's volumes and constraints allow another node. That node's state and room are left to the
   * scheduler: every node is `unknown` after an election, which must not cancel a move.
   */
  private mayRunElsewhere(task: Task): boolean {
    const needs = VolumeNeeds.for(task, this.view);
    const isAllowed = (node: Node): boolean =>
      node.id !== task.nodeId && needs?.refusing(node.id) === undefined && this.meetsAnyConstraints(task, node);
    return bindingHostDataOf(this.view, task) === undefined && this.view.list('node').some(isAllowed);
  }

  /** Whether the node is draining with a deadline that has not passed yet. */
  private isDrainingGracefully({ spec, drainStartedAtMs }: Node): boolean {
    if (spec.drainDeadlineMs === undefined || drainStartedAtMs === undefined) return false;
    return !this.hasPassed(drainStartedAtMs + spec.drainDeadlineMs);
  }

  /** Whether the node meets all constraints. No node meets one that cannot be parsed. */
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

  /** Whether the task was told to stop or is evicted, but may still have a container on a node that is not lost. */
  isStopping(task: Task): boolean {
    const mayStay = !isOrderedToStop(task) && (this.evictionReason(task) === undefined || this.mayBeStranded(task));
    return !mayStay && !isUnassigned(task) && !isTerminal(task.status.state) && !this.hasLostNode(task);
  }

  /** Whether the task no longer matches the service's current spec. */
  isOutdated(task: Task): boolean {
    if (this.presentSpec.isServedBy(task)) return false;
    // A removed node fits no placement, but that is no reason to repeat the work that was completed on it.
    const hasOutlivedNode = task.status.state === 'complete' && this.nodeOf(task) === undefined;
    return !(hasOutlivedNode && sameApartFromPlacement(task.spec, this.service.spec.task));
  }

  /** Whether the time has passed. If not, and it is finite, the service is requeued for that time. */
  hasPassed(atMs: number): boolean {
    if (atMs <= this.now) return true;
    if (atMs !== Number.POSITIVE_INFINITY) this.wakeMs = Math.min(this.wakeMs ?? atMs, atMs);
    return false;
  }
}
