import { formatDuration } from '@skep/compose/values';
import { setTimeout as delay } from 'node:timers/promises';
import type { Service, Task, UpdateStatus } from '@skep/contracts';
import { isJob, isTerminal, resolveRestartPolicy, resolveUpdateConfig, watchOf } from '@skep/objects';
import { failedWith, isFailedCall } from '../cli/cli-error.ts';
import type { Connection } from '../client/connection.ts';
import {
  dependencyHoldOf,
  isInProgress,
  MovementMeter,
  measureProgress,
  type ServiceProgress,
  type ServiceSnapshot,
} from '../output/convergence.ts';
import { awaitedRun, measureJobProgress } from '../output/job-progress.ts';
import { listNodes, listTasks, READ } from '../client/listing.ts';
import type { ProgressDisplay } from '../output/progress.ts';
import { withoutDigest } from '../output/service-rows.ts';
import { describeGivenUp, findSuspect } from './failed-tasks.ts';
import { describeFailure, NotConverged, type Outcome } from './not-converged.ts';
import type { Peers } from './peers.ts';
import { EARLY_EXITS_MAX, TaskMonitor } from './task-monitor.ts';
import { TaskWarnings } from './task-warnings.ts';

/** The least time that a changed service must stay settled, however short its monitor period is. */
export const STABLE_MS = 1_000;
/** Least time between two looks, however fast changes come. */
const READ_GAP_MS = 100;
/** A look is taken this often although no change was reported: the stream of changes may have broken. */
const READ_PERIOD_MS = 1_000;
/** Failures that pass by themselves: an election, a manager that restarts. */
const PASSING_FAILURES: ReadonlySet<string> = new Set([
  'unavailable',
  'deadline-exceeded',
  'cancelled',
  'resource-exhausted',
]);

export interface ConvergeOptions {
  /** Without any movement for so long, waiting ends; 0: never. */
  readonly stallMs: number;
  /** The least time that the service must stay settled. Each task must also outlast the monitor period. */
  readonly stableMs: number;
  /** The command asked for the current spec, so an update to it that was already paused is a failure too. */
  readonly needsRollout: boolean;
  readonly wallTimeMs: () => number;
  readonly display: ProgressDisplay;
  readonly peers: Peers;
  /** Warnings that the command has printed, and that tasks need not repeat. */
  readonly printedWarnings?: readonly string[];
  /** The run of a job to wait for; absent: that of the spec given. */
  readonly iteration?: number;
  /** Ends the waiting; the service goes on. */
  readonly interrupted: AbortSignal;
}

/**
 * Waits until the service's tasks match its current spec. `service` is the manager's response to the write, so that the
 * result of an earlier update is not mistaken for this one's. Throws NotConverged with the reason.
 */
export async function converge(connection: Connection, service: Service, options: ConvergeOptions): Promise<void> {
  const stop = new AbortController();
  const changes = new Changes(connection, service.id, stop.signal);
  try {
    await new Waiting(connection, service, options, changes).run();
  } finally {
    stop.abort();
  }
}

interface Reading extends ServiceSnapshot {
  /** By the managers' word. A one-shot service that a rollback restored has completed without a task. */
  readonly isCompleted: boolean;
}

class Waiting {
  private readonly connection: Connection;
  private readonly service: Service;
  private readonly options: ConvergeOptions;
  private readonly changes: Changes;
  private readonly meter = new MovementMeter();
  private readonly monitor: TaskMonitor;
  private readonly warnings: TaskWarnings;
  private isMonitoringAnnounced = false;
  /** Why the managers rolled back: the status drops the reason when the rollback completes. */
  private rollbackReason: string | undefined;
  private specVersion: number;
  private movedAtMs = performance.now();
  private settledAtMs: number | undefined;
  /** When a settled service will have run long enough; undefined while it is not settled. */
  private stableAtMs: number | undefined;
  private progress: ServiceProgress | undefined;
  /** The tasks of the spec or the run that the command asked for. */
  private ownTasks: readonly Task[] = [];
  private stalledOutcome: Outcome = 'trying';

  constructor(connection: Connection, service: Service, options: ConvergeOptions, changes: Changes) {
    this.connection = connection;
    this.service = service;
    this.options = options;
    this.changes = changes;
    this.specVersion = service.specVersion;
    this.monitor = new TaskMonitor(options.wallTimeMs);
    this.warnings = new TaskWarnings(nameOf(service), options.printedWarnings ?? []);
  }

  async run(): Promise<void> {
    for (;;) {
      const snapshot = await this.read();
      const nowMs = performance.now();
      if (snapshot !== undefined && this.look(snapshot, nowMs)) return;
      this.endWhenStalled(nowMs);
      await this.changes.next(this.nextLookInMs(nowMs), this.options.interrupted);
      if (this.options.interrupted.aborted) this.end('waiting was interrupted', 'interrupted');
    }
  }

  /** When to look again although nothing is reported. */
  private nextLookInMs(nowMs: number): number {
    const { stableAtMs = Number.NEGATIVE_INFINITY } = this;
    const stableInMs = stableAtMs < nowMs ? READ_PERIOD_MS : stableAtMs - nowMs;
    const stalledInMs = this.stalledAtMs() - nowMs;
    return Math.max(READ_GAP_MS, Math.min(READ_PERIOD_MS, stableInMs, stalledInMs));
  }

  /** True when the service has converged. */
  private look(snapshot: Reading, nowMs: number): boolean {
    const { service } = snapshot;
    if (service.specVersion !== this.specVersion) {
      this.specVersion = service.specVersion;
      this.meter.reset();
    }
    // At once, because the service may never converge. An older task's warning may be what this update fixes.
    this.noteWarnings(snapshot.tasks.filter(({ specVersion }) => specVersion === service.specVersion));
    if (isJob(service.spec.mode)) return this.lookAtJob(snapshot, nowMs);
    this.ownTasks = snapshot.tasks.filter(({ specVersion }) => specVersion === this.service.specVersion);
    if (snapshot.isCompleted && !isInProgress(service.updateStatus)) {
      this.endWhenUpdateFailed(service.updateStatus, snapshot.tasks);
      this.endWhenImageReplaced(service);
      this.options.display.status(`${nameOf(service)}: completed`);
      return true;
    }
    const progress = measureProgress(snapshot);
    const isCompleting = this.options.peers.mustComplete(service) && runsTask(progress);
    this.progress = progress;
    if (this.meter.moved(progress) || isCompleting) this.movedAtMs = nowMs;
    this.options.display.show(progress);
    this.endWhenUpdateFailed(service.updateStatus, snapshot.tasks);
    this.endWhenTaskFailed(snapshot, this.monitor.observe(snapshot.tasks, nowMs));
    this.followDependency(progress);
    if (isCompleting || !this.isStable(progress, service, nowMs) || isInProgress(service.updateStatus)) return false;
    this.endWhenImageReplaced(service);
    this.noteWarnings(snapshot.tasks);
    this.options.display.status(describeSuccess(service, progress));
    return true;
  }

  /** What a node has to say about a task that runs all the same. */
  private noteWarnings(tasks: readonly Task[]): void {
    const current = tasks.filter(({ desiredState }) => desiredState === 'running' || desiredState === 'complete');
    for (const warning of this.warnings.newIn(current)) {
      this.options.display.note(`${nameOf(this.service)}: warning: ${warning}`);
    }
  }

  /** Whether the service is settled and each of its tasks has outlasted the monitor period. */
  private isStable(progress: ServiceProgress, { spec }: Service, nowMs: number): boolean {
    if (!progress.isConverged) {
      this.settledAtMs = undefined;
      this.stableAtMs = undefined;
      this.isMonitoringAnnounced = false;
      return false;
    }
    this.settledAtMs ??= nowMs;
    const isRollback = this.specVersion !== this.service.specVersion || this.isRollbackOrdered();
    const { monitorMs } = resolveUpdateConfig(isRollback ? spec.rollback : spec.update);
    this.stableAtMs = Math.max(this.settledAtMs + this.options.stableMs, this.monitor.lastStartMs + monitorMs);
    if (this.stableAtMs - nowMs > STABLE_MS && !this.isMonitoringAnnounced) {
      this.isMonitoringAnnounced = true;
      this.options.display.status(
        `${nameOf(this.service)}: verifying that tasks are stable for ${formatDuration(monitorMs)}`,
      );
    }
    return nowMs >= this.stableAtMs;
  }

  /** Ends the wait when a task that exited will not be replaced, or its replacements keep exiting. */
  private endWhenTaskFailed(snapshot: ServiceSnapshot, exited: readonly Task[]): void {
    const { service } = snapshot;
    const givenUp = describeGivenUp(snapshot);
    this.stalledOutcome = givenUp !== undefined ? 'given-up' : isPaused(service.updateStatus) ? 'paused' : 'trying';
    // The managers judge an update under way, and an old task's exit is no verdict on the new spec.
    if (isInProgress(service.updateStatus)) return;
    if (givenUp !== undefined) this.end(givenUp, 'given-up');
    const current = exited.filter(({ specVersion }) => specVersion === service.specVersion);
    if (current.some((task) => this.monitor.exitCountOf(task) >= EARLY_EXITS_MAX)) {
      this.end(`a replica started and then exited ${EARLY_EXITS_MAX} times`, this.stalledOutcome);
    }
  }

  /** A service that waits for another one shares its progress, and its failure. */
  private followDependency(progress: ServiceProgress): void {
    const { movedAtMs, failed } = this.options.peers;
    const awaited = dependencyHoldOf(progress)?.service;
    if (awaited !== undefined) {
      if (failed.has(awaited)) this.end(`it waits for service ${awaited}`, 'blocked');
      this.movedAtMs = Math.max(this.movedAtMs, movedAtMs.get(awaited) ?? 0);
    }
    movedAtMs.set(nameOf(this.service), Math.max(this.movedAtMs, this.stableAtMs ?? 0));
  }

  /** Another update's success is not this command's, if it has undone the image that this one asked for. */
  private endWhenImageReplaced({ spec }: Service): void {
    const { image } = spec.task.container;
    if (!this.options.needsRollout || withoutDigest(image) === withoutDigest(this.service.spec.task.container.image)) {
      return;
    }
    this.end(`another update changed its image to ${image}`, 'superseded');
  }

  private isRollbackOrdered(): boolean {
    return this.service.updateStatus?.state === 'rollback-started';
  }

  /** True when the run has succeeded, or there is none to wait for before its time comes. */
  private lookAtJob(snapshot: ServiceSnapshot, nowMs: number): boolean {
    const { service } = snapshot;
    const { iteration } = this.options;
    const name = nameOf(service);
    if (iteration === undefined && service.spec.schedule !== undefined) {
      this.options.display.status(`${name}: scheduled; see "swarmctl job ls"`);
      return true;
    }
    const { specVersion } = this.service;
    const run = awaitedRun(service, iteration === undefined ? { specVersion } : { specVersion, iteration });
    const progress = measureJobProgress(snapshot, run);
    this.progress = progress;
    this.ownTasks = snapshot.tasks.filter(({ jobIteration }) => jobIteration === run?.iteration);
    // A task that runs may take its time: what does not move is what does not even run.
    if (this.meter.moved(progress) || runsTask(progress)) this.movedAtMs = nowMs;
    this.options.display.show(progress);
    this.followDependency(progress);
    if (run === undefined) {
      if ((service.jobStatus?.iteration ?? 0) > (iteration ?? Number.POSITIVE_INFINITY)) {
        this.end(`run ${iteration} is no longer retained`, 'superseded');
      }
      return false;
    }
    if (run.state === 'failed') this.end(`run ${run.iteration} failed: ${run.message}`, 'given-up');
    if (run.state === 'replaced') this.end(`run ${run.iteration} was stopped: ${run.message}`, 'superseded');
    if (run.state === 'running') return false;
    if (run.skipped === true) {
      this.options.display.status(`${name}: completed`);
      return true;
    }
    // More was asked of it just now, and it goes on as soon as the orchestrator has seen that.
    if (iteration === undefined && run.completedTasks < progress.slots.length) return false;
    this.options.display.status(
      `${name}: run ${run.iteration} succeeded, ${run.completedTasks} of ${run.desiredTasks} tasks completed`,
    );
    return true;
  }

  private endWhenUpdateFailed(status: UpdateStatus | undefined, tasks: readonly Task[]): void {
    if (status === undefined) return;
    const isOld = isSameUpdate(status, this.service.updateStatus);
    if (isOld && !(this.options.needsRollout && isPaused(status))) return;
    const why = status.message === '' ? '' : `: ${status.message}`;
    if (status.state === 'paused') this.end(`its update is paused${why}`, 'paused');
    if (status.state === 'rollback-paused') this.end(`its rollback is paused${why}`, 'paused');
    // Who ordered the roll-back is glad of its end.
    if (this.isRollbackOrdered()) return;
    if (status.state === 'rollback-started') this.rollbackReason ??= why;
    if (status.state !== 'rollback-completed') return;
    // A quick rollback starts and completes between two looks, but the task that caused it stays in the history.
    const cause = tasks.find((task) => task.specVersion === this.service.specVersion && task.status.error !== '');
    const reason = cause && `: task ${cause.id} failed: ${cause.status.error}`;
    this.end(`it was rolled back${reason ?? this.rollbackReason ?? why}`, 'rolled-back');
  }

  private endWhenStalled(nowMs: number): void {
    if (nowMs < this.stalledAtMs()) return;
    const rollback = this.rollbackReason === undefined ? '' : ` while it is rolled back${this.rollbackReason}`;
    this.end(`no progress for ${formatDuration(this.options.stallMs)}${rollback}`, this.stalledOutcome);
  }

  /** The monitor period does not count as a standstill. */
  private stalledAtMs(): number {
    const { stallMs } = this.options;
    if (stallMs === 0) return Number.POSITIVE_INFINITY;
    const { stableAtMs } = this;
    if (stableAtMs === undefined) return this.movedAtMs + stallMs;
    // The managers need a moment to record the end of an update.
    return Math.max(this.movedAtMs, stableAtMs) + Math.max(stallMs, READ_PERIOD_MS);
  }

  private end(reason: string, outcome: Outcome): never {
    // What a service goes back to may be what its dependents wait for.
    if (!['interrupted', 'rolled-back', 'superseded'].includes(outcome)) {
      this.options.peers.failed.add(nameOf(this.service));
    }
    const isExplained = ['interrupted', 'blocked', 'superseded'].includes(outcome);
    const suspect = isExplained ? undefined : findSuspect(this.ownTasks);
    throw new NotConverged(describeFailure(this.service, this.progress, { reason, outcome }), outcome, suspect);
  }

  /** Undefined when the managers could not be asked just now. */
  private async read(): Promise<Reading | undefined> {
    const { control } = this.connection;
    try {
      const [{ service }, tasks, { nodes }] = await Promise.all([
        control.getService({ reference: this.service.id }, READ),
        listTasks(control, { services: [this.service.id] }),
        listNodes(control),
      ]);
      const hasEnded = tasks.every(({ status }) => isTerminal(status.state));
      const mayBeCompleted = hasEnded && resolveRestartPolicy(service.spec.task).condition !== 'any';
      const listing = { references: [service.id], labels: {}, pageSize: 0, pageToken: '' };
      const statuses = mayBeCompleted ? (await control.listServices(listing, READ)).statuses : [];
      const isCompleted = statuses.some(({ serviceId, completed }) => serviceId === service.id && completed === true);
      return { service, tasks, nodes, isCompleted };
    } catch (error) {
      if (failedWith(error, 'not-found')) this.end('it was removed', 'superseded');
      if (isFailedCall(error) && PASSING_FAILURES.has(error.code)) return undefined;
      throw error;
    }
  }
}

function nameOf(service: Service): string {
  return service.spec.annotations.name;
}

function runsTask({ slots }: ServiceProgress): boolean {
  return slots.some(({ state }) => state === 'running');
}

function describeSuccess(service: Service, { slots, settledCount, desiredCount }: ServiceProgress): string {
  const name = nameOf(service);
  if (service.updateStatus?.state === 'canary') {
    return (
      `${name}: canary tasks are running. ` +
      `Continue with "swarmctl service update --promote ${name}", or roll back with --abort.`
    );
  }
  if (slots.length > 0 && slots.every(({ state }) => state === 'complete')) return `${name}: completed`;
  const paused = isPaused(service.updateStatus) ? '; its update is still paused' : '';
  return `${name}: converged, ${settledCount} of ${desiredCount} tasks running${paused}`;
}

function isPaused(status: UpdateStatus | undefined): boolean {
  return status?.state === 'paused' || status?.state === 'rollback-paused';
}

function isSameUpdate(a: UpdateStatus, b: UpdateStatus | undefined): boolean {
  return b !== undefined && a.startedAtMs === b.startedAtMs && a.state === b.state;
}

/** Follows what the managers report of a service, as a hint to look again. It never fails: looks are taken anyway. */
class Changes {
  private readonly connection: Connection;
  private readonly serviceId: string;
  private hasChanged = false;
  private wake: () => void = () => undefined;

  constructor(connection: Connection, serviceId: string, signal: AbortSignal) {
    this.connection = connection;
    this.serviceId = serviceId;
    void this.follow(signal);
  }

  /** Resolves when something has changed since the last call, or the time is over, but not before READ_GAP_MS. */
  async next(timeoutMs: number, interrupted: AbortSignal): Promise<void> {
    const woken = new AbortController();
    this.wake = () => woken.abort();
    const signal = AbortSignal.any([interrupted, woken.signal]);
    await delay(READ_GAP_MS, undefined, { signal: interrupted }).catch(() => undefined);
    const restMs = timeoutMs - READ_GAP_MS;
    if (!this.hasChanged && restMs > 0) await delay(restMs, undefined, { signal }).catch(() => undefined);
    this.hasChanged = false;
  }

  private async follow(signal: AbortSignal): Promise<void> {
    const request = watchOf({ kinds: ['service', 'task'], serviceId: this.serviceId });
    while (!signal.aborted) {
      try {
        const changes = this.connection.control.watch(request, { signal })[Symbol.asyncIterator]();
        while ((await changes.next()).done !== true) {
          this.hasChanged = true;
          this.wake();
        }
      } catch {
        // The next look finds what is wrong; here there is nothing to do but to listen again.
      }
      await delay(READ_PERIOD_MS, undefined, { signal }).catch(() => undefined);
    }
  }
}
