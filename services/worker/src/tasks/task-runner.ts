import { AssertionError, messageOf } from '@skep/base';
import type {
  ImageTransfer,
  PrepullStatus,
  RoutePorts,
  Task,
  TaskObservations,
  TaskState,
  TaskStatus,
} from '@skep/contracts';
import {
  canRaiseDesired,
  compareTaskStates,
  isTerminal,
  MEMORY_KILLS_REPEATED,
  NEW_VOLUME_LABEL,
  resolveRestartPolicy,
  resolveStopGracePeriodMs,
  TemplateError,
} from '@skep/objects';
import { type ContainerInspection, EngineError, type Logger } from '@skep/ports';
import {
  acceptTask,
  advance,
  beginStep,
  type ContainerFacts,
  mustStop,
  mustStopItself,
  nextStep,
  noteProgress,
  notePull,
  noteTransfer,
  phaseOf,
  retryDelayMs,
  shouldGiveUp,
  type StepOutcome,
  type TaskInProgress,
  type TaskStep,
} from '@skep/task-machine';
import { noteQueuedPull } from '../images/pull-traffic.ts';
import { WakeSignal } from '../base/wake-signal.ts';
import { type EarlyProbeDependencies, passesEarly } from './early-probes.ts';
import { EngineAbsence, type EngineAbsenceDependencies } from './engine-absence.ts';
import { PULL_ATTEMPTS_MAX, PULL_NEWS_PERIOD_MS, prepareImage, withImage } from '../images/prepare-image.ts';
import { isStopSignal, wasStoppedSlowly } from './stop-signals.ts';
import {
  createContainer,
  findContainer,
  findDataWarning,
  findProbeOutput,
  findWarning,
  type StepSignals,
  startContainer,
  stopContainer,
  type TaskStepDependencies,
} from './task-steps.ts';

/** Nothing to do until an order or an event comes; the executor wakes every runner much sooner than this anyway. */
const IDLE_MS = 10 * 60_000;
/** While the engine is away: how soon the end of a container's process is noticed. */
const PROCESS_LOOK_MS = 1_000;
/** A container that ends within its grace period plus this margin after a signal counts as stopped by it. */
const STOP_MARGIN_MS = 1_000;
/** The exit code after SIGKILL, which includes kills for lack of memory. */
const EXIT_CODE_KILLED = 137;
/** What an engine reports for a container whose exit it has missed, as when containerd restarted too. */
const EXIT_CODE_LOST = 255;
/** As the engine's events name it. */
const SIGKILL = '9';
/** Every report is a write of the leader, and a task can have many processes killed in a second. */
const MEMORY_KILL_NEWS_PERIOD_MS = 10_000;

export interface TaskRunnerDependencies extends TaskStepDependencies, EngineAbsenceDependencies {
  readonly logger: Logger;
  readonly isEngineWatched: EarlyProbeDependencies['isEngineWatched'];
  /** Told of every new status, in order. */
  readonly onStatus: (taskId: string, status: TaskStatus) => void;
  /** How long this node has been partitioned from all managers. */
  readonly partitionedMs: () => number;
  /** Whether the engine or the machine was going down at that time of the wall clock, and took containers with it. */
  readonly wentDownAt: (atMs: number) => boolean;
  /** Told of every inspection that succeeds. */
  readonly onEngineAnswer: () => void;
}

/**
 * Brings one task to its desired state. Each round inspects the container, asks the task machine for the next step,
 * performs it and reports the result. There is one loop for each task, so steps never overlap. The observed state never
 * goes back, even across restarts of the worker, because it starts from the saved status.
 */
export class TaskRunner {
  readonly taskId: string;
  private readonly parts: TaskRunnerDependencies;
  private readonly wakeSignal: WakeSignal;
  private assigned: Task;
  private current: TaskStatus;
  private leaving = false;
  private finished = false;
  /** The last inspection after the task's end or its order to stop found no live container. */
  private isAtRest = false;
  private orderChanged = false;
  /** Why the task was fenced. Once set, the task stops even if contact with the managers returns. */
  private fenced: string | undefined;
  private failures = 0;
  private pullFailures = 0;
  /** Since when the preparation fails, other than by a pull. */
  private failingSinceMs: number | undefined;
  /** The engine went away during a start, which can leave a container that it will not start again. */
  private wasStartInterrupted = false;
  private lastStep: TaskStep | undefined;
  private repeats = 0;
  private retryAtMs = 0;
  private readonly absence: EngineAbsence;
  private pullToldAtMs = 0;
  /** Kills for lack of memory that the status does not count yet. */
  private untoldKills = 0;
  private killsToldAtMs = Number.NEGATIVE_INFINITY;
  /** The run of the container whose network this process has programmed. */
  private attachedRun = '';
  /** The last inspection in which the container ran, and its exit code if an event has reported one since. */
  private seen: ContainerInspection | undefined;
  private seenExitCode: number | undefined;
  /** When its process last got a signal, by the wall clock. */
  private signalledAtMs = Number.NEGATIVE_INFINITY;
  /** Likewise, any signal but SIGKILL: that is how an engine begins to stop its containers. */
  private askedToStopAtMs = Number.NEGATIVE_INFINITY;
  /** It got a stop signal. `docker stop -t` may allow it any time after that. */
  private gotStopSignal = false;
  /** This process or an earlier one may have asked the engine to stop the container. */
  private mayHaveSentStop: boolean;
  /** The task was running before this process took it on. */
  private readonly isAdopted: boolean;
  private readonly createdAtMs: number;
  /** Set if its container exited with 0 while no worker was watching: whether it may have been told to stop. */
  private wasStoppedUnwatched: boolean | undefined;
  /** The inspection with which the last step ended, for the round that follows it at once. */
  private latest: ContainerInspection | undefined;
  private earlyProbes: Promise<void> | undefined;
  private hasPassedEarly = false;
  private hasReportedRun = false;
  private step: { readonly kind: TaskStep; readonly stop: AbortController } | undefined;

  constructor(parts: TaskRunnerDependencies, task: Task) {
    this.parts = parts;
    this.taskId = task.id;
    this.assigned = task;
    this.current = task.status;
    this.isAdopted = task.status.state === 'running';
    this.createdAtMs = parts.clock.wallTimeMs();
    this.mayHaveSentStop = mustStop(task.desiredState);
    this.wakeSignal = new WakeSignal(parts.clock);
    this.absence = new EngineAbsence(parts);
  }

  get hasRun(): boolean {
    return this.hasReportedRun || this.assigned.status.runningSinceMs !== undefined;
  }

  get status(): TaskStatus {
    return this.current;
  }

  /** The task as it was assigned, with what has become of it here. */
  get task(): Task {
    return { ...this.assigned, status: this.current };
  }

  /** True once the assignment was taken away: what is left is to stop and to remove. */
  get isLeaving(): boolean {
    return this.leaving;
  }

  /** Whether the task is over or told to stop, and its container may still run. */
  get isStopping(): boolean {
    return this.isOver && !this.isAtRest;
  }

  /** The managers have failed the task without knowing its outcome, which its container can still tell. */
  private get isGivenUp(): boolean {
    return this.assigned.holdReason?.startsWith('outcome-unknown:') === true;
  }

  /** The managers want the task shut down, and nothing has told its process yet. */
  private get isStopUnsent(): boolean {
    return this.desired === 'shutdown' && this.fenced === undefined && !this.mayHaveSentStop && this.signalledAtMs < 0;
  }

  private get isOver(): boolean {
    return mustStop(this.desired) || isTerminal(this.current.state);
  }

  /** Takes a newer version of the task. The desired state only rises, and so does the observed one. */
  assign(task: Task): void {
    const desiredState = canRaiseDesired(this.assigned.desiredState, task.desiredState)
      ? task.desiredState
      : this.assigned.desiredState;
    const isNewOrder = desiredState !== this.assigned.desiredState;
    this.assigned = { ...task, desiredState };
    const isNewVerdict = !this.isGivenUp && this.adoptStatus(task.status);
    if (isNewOrder || isNewVerdict) this.takeOrder();
  }

  /** The assignment is gone: the container is stopped and removed, and `run` ends. */
  unassign(): void {
    if (this.leaving) return;
    this.leaving = true;
    this.takeOrder();
  }

  /** Fences the task if the managers have been out of reach for longer than its limit. */
  enforceLimit(): void {
    const { fenceAfterMs } = this.assigned.spec;
    if (this.fenced !== undefined || isTerminal(this.current.state) || mustStop(this.desired)) return;
    const cutOffMs = this.parts.partitionedMs();
    if (!mustStopItself(fenceAfterMs, cutOffMs)) return;
    const limit = `its limit of ${Math.round((fenceAfterMs ?? 0) / 1000)} s`;
    this.fenced = Number.isFinite(cutOffMs)
      ? `stopped by its node, which was partitioned from all managers for longer than ${limit}`
      : `stopped by its node, which restarted and may have been partitioned for longer than ${limit}`;
    this.parts.logger.warn('task-fencing', { taskId: this.taskId, reason: this.fenced });
    this.takeOrder();
  }

  /** Reports on the pull of the image that is to replace this task's. */
  notePrepull(prepull: PrepullStatus): void {
    if (!isTerminal(this.current.state)) this.setStatus({ ...this.current, prepull });
  }

  notePorts(routePorts: RoutePorts): void {
    if (this.current.state === 'running') this.setStatus({ ...this.current, routePorts });
  }

  noteObservations(observations: TaskObservations): void {
    if (!isTerminal(this.current.state)) this.setStatus({ ...this.current, observations });
  }

  /** Something may have happened to the container. */
  wake(): void {
    this.wakeSignal.raise();
  }

  /**
   * Records an exit from an engine event, so that it is reported without an inspection. The engine answers those only
   * after it has torn down the container's network, and connections would be sent to the dead task meanwhile.
   */
  noteEnd(containerId: string, exitCode: number): void {
    if (this.seen?.id === containerId) this.seenExitCode = exitCode;
    this.wakeSignal.raise();
  }

  /** Somebody has sent the container's process a signal. */
  noteSignal(signal = SIGKILL): void {
    this.signalledAtMs = this.nowMs();
    if (signal !== SIGKILL) this.askedToStopAtMs = this.signalledAtMs;
    this.gotStopSignal ||= isStopSignal(signal, this.seen);
  }

  /** The kernel has killed one of the container's processes for lack of memory. */
  noteMemoryKill(): void {
    this.untoldKills += 1;
    this.maybeTellKills();
  }

  /** The engine has come back: a step that failed need not wait any longer. */
  retryNow(): void {
    this.retryAtMs = 0;
    this.wakeSignal.raise();
  }

  /** Resolves when the task has been removed from the node, or when the signal aborts, which leaves the container. */
  async run(signal: AbortSignal): Promise<void> {
    this.setStatus(acceptTask(this.current, this.nowMs()));
    while (!signal.aborted) {
      // Whatever goes wrong with one task must not end the worker.
      const waitMs = await this.round(signal).catch((error: unknown) => this.recover(error, signal));
      if (this.finished) return;
      if (waitMs > 0) await this.wakeSignal.wait(waitMs, signal);
    }
  }

  private async recover(error: unknown, signal: AbortSignal): Promise<number> {
    await this.parts.clock.sleep(this.putOff('wait', error), signal);
    return 0;
  }

  /** Adds new kills for lack of memory to the status, at a limited rate. Those held back follow in a later round. */
  private maybeTellKills(): void {
    if (this.untoldKills === 0) return;
    const told = this.current.memoryKills?.count ?? 0;
    const nowMs = this.parts.clock.monotonicMs();
    if (told >= MEMORY_KILLS_REPEATED && nowMs < this.killsToldAtMs + MEMORY_KILL_NEWS_PERIOD_MS) return;
    this.setStatus({ ...this.current, memoryKills: { count: told + this.untoldKills, timesMs: [] } });
    this.untoldKills = 0;
    this.killsToldAtMs = nowMs;
  }

  /** Tells managers that a pull has begun, and how far it has come. */
  private notePull(pulledBytes: number, aheadBytes: number, transfer?: ImageTransfer): void {
    const { image } = this.assigned.spec.container;
    const nowMs = this.parts.clock.monotonicMs();
    if (transfer !== undefined) this.setStatus(noteTransfer(this.current, image, transfer));
    else if (pulledBytes + aheadBytes === 0) this.setStatus(noteProgress(this.current, `pulling image ${image}`));
    else if (nowMs < this.pullToldAtMs + PULL_NEWS_PERIOD_MS || this.current.state !== 'preparing') return;
    else if (aheadBytes > 0) this.setStatus(noteQueuedPull(this.current, image, aheadBytes));
    else this.setStatus(notePull(this.current, image, pulledBytes));
    this.pullToldAtMs = nowMs;
  }

  private get desired(): TaskState {
    if (this.leaving) return 'remove';
    const { desiredState } = this.assigned;
    return this.fenced !== undefined && !mustStop(desiredState) ? 'shutdown' : desiredState;
  }

  private get progress(): TaskInProgress {
    return { desired: this.desired, status: this.current, stopReason: this.fenced };
  }

  /** Inspects the container and takes one step. Returns the longest wait before the next round; 0 for none. */
  private async round(signal: AbortSignal): Promise<number> {
    const { latest } = this;
    this.latest = undefined;
    this.maybeTellKills();
    const remainingMs = this.retryAtMs - this.parts.clock.monotonicMs();
    if (remainingMs > 0 && !this.orderChanged) return Math.min(remainingMs, await this.lookWithoutEngine());
    this.orderChanged = false;
    this.enforceLimit();
    const containerId = this.current.container?.containerId ?? '';
    let container: ContainerInspection | undefined;
    try {
      container = this.takeEnd() ?? latest ?? (await findContainer(this.parts, this.assigned, containerId, signal));
      if (container?.status === 'running') this.seen = container;
      if (container?.status === 'exited') await this.checkUnwatchedEnd(container, signal);
      this.absence.end();
      this.parts.onEngineAnswer();
      this.parts.outputs?.note(this.taskId, container);
    } catch (error) {
      if (signal.aborted) return 0;
      this.absence.begin(error);
      return Math.min(this.putOff('wait', error), await this.lookWithoutEngine());
    }
    const facts = this.toFacts(container);
    this.isAtRest = this.isOver && phaseOf(facts) !== 'live';
    const hasOutcome = container !== undefined && phaseOf(facts) === 'ended' && this.hasOwnOutcome(container);
    const step = hasOutcome ? 'wait' : nextStep({ desired: this.desired, observed: this.current.state }, facts);
    if (phaseOf(facts) !== 'live') this.detach(facts);
    if (step === 'none') {
      this.finished = this.leaving && container === undefined;
      return IDLE_MS;
    }
    return await this.take(step, container, signal);
  }

  /** Whether the end of the container is to be reported as it was, in spite of an order to stop. */
  private hasOwnOutcome({ finishedAtMs }: ContainerInspection): boolean {
    if (isTerminal(this.current.state)) return false;
    if (this.isGivenUp) return this.signalledAtMs < 0;
    const wasKept = this.absence.wasKeptAt(this.assigned, finishedAtMs);
    return wasKept && this.isStopUnsent && this.absence.mayComplete(this.assigned);
  }

  /**
   * Builds an inspection from a recorded exit event. Undefined after SIGKILL, because only a real inspection tells
   * whether memory ran out.
   */
  private takeEnd(): ContainerInspection | undefined {
    const { seen, seenExitCode: exitCode } = this;
    this.seenExitCode = undefined;
    if (seen === undefined || exitCode === undefined || this.current.state !== 'running') return undefined;
    if (exitCode === EXIT_CODE_KILLED) return undefined;
    return { ...seen, status: 'exited', pid: 0, exitCode, finishedAtMs: this.nowMs() };
  }

  /** Judges the task by its process while the engine does not answer. Returns how long to wait before the next look. */
  private async lookWithoutEngine(): Promise<number> {
    if (!this.absence.isOn || isTerminal(this.current.state)) return IDLE_MS;
    this.setStatus(await this.absence.judge(this.assigned, this.progress, this.isStopUnsent));
    return PROCESS_LOOK_MS;
  }

  private async take(step: TaskStep, container: ContainerInspection | undefined, signal: AbortSignal): Promise<number> {
    this.setStatus(beginStep(this.current, step, this.nowMs()));
    const stop = new AbortController();
    this.step = { kind: step, stop };
    const before = this.current;
    try {
      const signals = { process: signal, step: AbortSignal.any([signal, stop.signal]) };
      const outcome = await this.perform(step, container, signals);
      this.failures = 0;
      this.setStatus(advance(this.progress, outcome, this.nowMs()));
      const pauseMs = this.pauseAfter(step, this.current !== before);
      if (pauseMs > 0) this.latest = undefined;
      return pauseMs;
    } catch (error) {
      // Ended from outside: by the process, or by an order that made the step pointless. Nothing failed.
      if (signal.aborted || stop.signal.aborted) return 0;
      return this.fail(step, error);
    } finally {
      this.step = undefined;
    }
  }

  /** A step that succeeds again and again and changes nothing, as on a paused container, is repeated with pauses. */
  private pauseAfter(step: TaskStep, hasChanged: boolean): number {
    this.repeats = !hasChanged && step === this.lastStep ? this.repeats + 1 : 0;
    this.lastStep = step;
    if (step === 'wait' && !hasChanged) return IDLE_MS;
    return this.repeats === 0 ? 0 : retryDelayMs(this.repeats);
  }

  private async perform(
    step: TaskStep,
    container: ContainerInspection | undefined,
    signals: StepSignals,
  ): Promise<StepOutcome> {
    const { parts, assigned } = this;
    switch (step) {
      case 'prepare': {
        const { image: name, imageId } = assigned.spec.container;
        const need = { image: name, imageId, taskId: assigned.id, serviceId: assigned.serviceId };
        const image = await prepareImage(parts, need, signals.step, (...news) => this.notePull(...news));
        const warning = await findWarning(parts, assigned, signals.step);
        if (warning !== '' && this.failures === 0) parts.logger.warn('task-warning', { taskId: this.taskId, warning });
        const id = await createContainer(parts, withImage(assigned, image), signals);
        const created = await findContainer(parts, assigned, id, signals.process);
        const warnings = [warning, await findDataWarning(parts, assigned, created, signals.step)];
        if (parts.hooks?.mounts) warnings.push(...(await parts.hooks.mounts.findWarnings(assigned, signals.step)));
        this.latest = created;
        return { kind: 'prepared', container: this.toFacts(created), warning: warnings.filter(Boolean).join('; ') };
      }
      case 'start': {
        if (container === undefined) return { kind: 'observed', container: undefined };
        const started = await startContainer(parts, assigned, container, signals);
        parts.outputs?.note(this.taskId, started);
        if (started?.status === 'running') this.attachedRun = runOf(started);
        this.latest = started;
        if (started?.health === 'starting') this.earlyProbes ??= this.probeEarly(started, signals.process);
        return { kind: 'observed', container: this.toFacts(started) };
      }
      case 'stop': {
        if (container === undefined) return { kind: 'stopped', container: undefined };
        // Read the health check's output first, because a check that runs during the stop fails and would replace it.
        const probeOutput = await findProbeOutput(parts, container, signals.process);
        this.mayHaveSentStop = true;
        await stopContainer(parts, assigned, container, signals);
        const stopped = await findContainer(parts, assigned, container.id, signals.process);
        parts.outputs?.note(this.taskId, stopped);
        return { kind: 'stopped', container: this.toFacts(stopped), probeOutput };
      }
      case 'remove': {
        if (container === undefined) return { kind: 'removed' };
        await parts.outputs?.beforeRemove(this.taskId, container);
        await parts.engine.removeContainer(container.id, signals.process);
        if (parts.hooks?.mounts) await parts.hooks.mounts.afterRemove(container, signals.process);
        return { kind: 'removed' };
      }
      case 'wait':
      case 'none': {
        const probeOutput =
          container?.status === 'running' ? await findProbeOutput(parts, container, signals.process) : '';
        return { kind: 'observed', container: this.toFacts(container), probeOutput };
      }
    }
  }

  private async probeEarly(container: ContainerInspection, signal: AbortSignal): Promise<void> {
    this.hasPassedEarly = await passesEarly(this.parts, container, signal);
    if (this.hasPassedEarly) this.wake();
  }

  /** Notes a failed step in the status, and when to try again. */
  private fail(step: TaskStep, error: unknown): number {
    if (error instanceof AssertionError) throw error;
    const isPull = error instanceof EngineError && error.code === 'pull-failed';
    this.pullFailures = isPull ? this.pullFailures + 1 : this.pullFailures;
    const isLastPull = isPull && this.pullFailures >= PULL_ATTEMPTS_MAX;
    const isFinal = isLastPull || error instanceof TemplateError;
    const asked = isFinal ? 'terminal' : error instanceof EngineError ? error.retry : 'temporary';
    this.wasStartInterrupted ||= step === 'start' && error instanceof EngineError && error.code === 'unavailable';
    const isNodeFault = asked === 'temporary' ? this.isStuck(step === 'prepare' && !isPull) : this.wasStartInterrupted;
    const retry = isNodeFault ? 'elsewhere' : asked;
    const message = messageOf(error) + (isLastPull ? ` (gave up after ${PULL_ATTEMPTS_MAX} attempts)` : '');
    const outcome: StepOutcome = { kind: 'failed', step, error: message, retry };
    this.setStatus(advance(this.progress, outcome, this.nowMs()));
    if (isTerminal(this.current.state) && step !== 'stop' && step !== 'remove') return 0;
    return this.putOff(step, error);
  }

  /** Notes a temporary failure, and says whether the task should go to another node. Pulls have their own limit. */
  private isStuck(isNodeFailure: boolean): boolean {
    const nowMs = this.parts.clock.monotonicMs();
    this.failingSinceMs = isNodeFailure ? (this.failingSinceMs ?? nowMs) : undefined;
    return this.failingSinceMs !== undefined && shouldGiveUp(this.assigned, nowMs - this.failingSinceMs);
  }

  private putOff(step: TaskStep, error: unknown): number {
    if (error instanceof AssertionError) throw error;
    this.failures += 1;
    const delayMs = retryDelayMs(this.failures);
    this.retryAtMs = this.parts.clock.monotonicMs() + delayMs;
    const { taskId, failures } = this;
    const fields = { taskId, step, failures, delayMs, error: String(error) };
    // Only the first failure is a warning, because an unavailable engine makes every task fail repeatedly.
    if (failures === 1) this.parts.logger.warn('task-step-failed', fields);
    else this.parts.logger.debug('task-step-failed', fields);
    return delayMs;
  }

  private takeOrder(): void {
    this.orderChanged = true;
    const isPointless = this.step?.kind === 'prepare' || this.step?.kind === 'start';
    if (mustStop(this.desired) && isPointless) this.step?.stop.abort();
    this.wakeSignal.raise();
  }

  /**
   * Adopts the managers' status if it is further on than this node's: they may have rejected the task, or the worker
   * may have lost its saved state. Returns true if that status ends the task.
   */
  private adoptStatus(status: TaskStatus): boolean {
    if (isTerminal(this.current.state) || compareTaskStates(status.state, this.current.state) <= 0) return false;
    const container = this.current.container ?? status.container;
    this.setStatus({ ...status, ...(container === undefined ? {} : { container }) });
    return isTerminal(status.state);
  }

  private setStatus(status: TaskStatus): void {
    if (status === this.current) return;
    const { taskId } = this;
    if (status.state !== this.current.state) {
      const { state, error } = status;
      this.parts.logger.info('task-state', { taskId, state, ...(error === '' ? {} : { error }) });
      if (state === 'shutdown' && this.fenced !== undefined) this.parts.logger.warn('task-fenced', { taskId });
    }
    this.current = status;
    this.hasReportedRun ||= status.state === 'running';
    if (!this.leaving) this.parts.onStatus(taskId, status);
  }

  /** Releases the network setup of a container that does not run, and its secrets and configs if the task is over. */
  private detach(facts: ContainerFacts | undefined): void {
    const isOver = phaseOf(facts) === 'ended' || this.isOver;
    if (isOver && this.assigned.spec.container.files !== undefined) {
      this.cleanUp(() => this.parts.files.remove(this.taskId));
    }
    if (this.attachedRun === '' && !isOver) return;
    this.attachedRun = '';
    this.cleanUp(() => this.parts.network.taskStopped(this.taskId));
  }

  /** A file that cannot be removed, as on a read-only disk, must not keep the task's end from being reported. */
  private cleanUp(remove: () => void): void {
    try {
      remove();
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      this.parts.logger.warn('task-files-not-removed', { taskId: this.taskId, error: String(error) });
    }
  }

  private async checkUnwatchedEnd(container: ContainerInspection, signal: AbortSignal): Promise<void> {
    const { engine, wentDownAt } = this.parts;
    const wasKept = this.absence.wasKeptAt(this.assigned, container.finishedAtMs);
    if (container.exitCode !== 0 || isTerminal(this.current.state)) return;
    // A stop that began before this process did may end after it has seen the container run.
    const mayHaveMissedStop = this.isUnwatched || (this.isAdopted && this.endedAfter(container, this.createdAtMs));
    if (!wasKept && wentDownAt(container.finishedAtMs)) return;
    const sawSignal = this.signalledAtMs >= 0;
    if (wasKept || mayHaveMissedStop) {
      this.wasStoppedUnwatched = await engine.mayHaveStopped(container, signal, wasKept);
    } else if ((this.isAdopted || sawSignal) && !this.gotStopSignal) {
      this.wasStoppedUnwatched = await wasStoppedSlowly(engine, container, sawSignal, signal);
    }
  }

  /** Whether a stop at that time can have ended the container. */
  private endedAfter({ finishedAtMs }: ContainerInspection, atMs: number): boolean {
    return finishedAtMs <= atMs + resolveStopGracePeriodMs(this.assigned.spec) + STOP_MARGIN_MS;
  }

  private get isUnwatched(): boolean {
    return (this.isAdopted || this.wasStartInterrupted) && this.seen === undefined;
  }

  private toFacts(container: ContainerInspection | undefined): ContainerFacts | undefined {
    if (container === undefined) return undefined;
    const { jobIteration, spec } = this.assigned;
    const wentDown = this.wasStoppedUnwatched ?? this.parts.wentDownAt(container.finishedAtMs);
    // After a power cut the engine dates the end to its own start, so the time alone does not tell.
    const endedUnwatched = this.isUnwatched && !container.oomKilled;
    return {
      ...container,
      health: this.hasPassedEarly && container.health === 'starting' ? 'healthy' : container.health,
      newVolume: container.labels[NEW_VOLUME_LABEL],
      attached: this.attachedRun === runOf(container),
      wasStopped: wentDown || this.gotStopSignal || this.endedAfter(container, this.signalledAtMs),
      trustsExitCode: jobIteration !== undefined && resolveRestartPolicy(spec).condition !== 'none',
      wasInterrupted:
        wentDown || this.gotStopSignal || endedUnwatched || this.endedAfter(container, this.askedToStopAtMs),
      isExitCodeLost:
        container.exitCode === EXIT_CODE_LOST && this.parts.outageAt(container.finishedAtMs) !== undefined,
    };
  }

  private nowMs(): number {
    return this.parts.clock.wallTimeMs();
  }
}

/** Identifies one run of a container. Each run has a new network namespace. */
function runOf(container: ContainerInspection): string {
  return `${container.id} ${container.pid} ${container.startedAtMs}`;
}
