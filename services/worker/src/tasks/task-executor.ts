import { Permits } from '@skep/adapter-system';
import type { NodeDirectives, NodeFiles, Task, TaskObservations, TaskState, TaskStatus } from '@skep/contracts';
import { deepEqual, isTerminal, registryOf, TASK_ID_LABEL, TASK_STATE_RANK } from '@skep/objects';
import type { Clock, ContainerEngine, Logger, Runnable } from '@skep/ports';
import type { CollectionOrder } from '../images/image-collector.ts';
import type { ImageRecord } from '../images/image-record.ts';
import { PullTraffic } from '../images/pull-traffic.ts';
import type { NetworkAgent } from '../network/model/network-agent.ts';
import type { PortProbes } from '../network/routing/port-probe.ts';
import type { Reporter } from './reporter.ts';
import type { TaskFiles } from './files/task-files.ts';
import type { RunningTask } from '../monitoring/usage/usage-meter.ts';
import type { VolumeMounts } from '../volumes/cluster-volumes/volume-mounts.ts';
import { WakeSignal } from '../base/wake-signal.ts';
import type { AssignmentFile } from './assignment-file.ts';
import { type WorkerIdentity } from './container-creation.ts';
import { EngineOutage } from './engine-outage.ts';
import { HelperSweep } from '../volumes/local-volumes/helper-sweep.ts';
import type { StoppingTask } from '../volumes/local-volumes/local-volumes.ts';
import { sweepOrphans } from './orphan-sweep.ts';
import type { ImageNeed } from '../images/prepare-image.ts';
import { PortProber } from './port-prober.ts';
import { Prepuller } from '../images/prepuller.ts';
import { TaskRunner, type TaskRunnerDependencies } from './task-runner.ts';
import type { ContainerNode } from './task-template.ts';

/** Pulls compete for the line to the registry; more of them only make each slower. */
const PULLS_AT_A_TIME = 4;
/** Creations and starts compete for disks and for the engine's own locks. */
const CHANGES_AT_A_TIME = 8;
/** How often every container is looked at without an event. A lost event costs at most this. */
const RESYNC_PERIOD_MS = 30_000;
/** Assignments and statuses change in bursts; a burst is written once. */
const SAVE_DELAY_MS = 100;
/** After a failed write. The file only matters at the next start, so a full disk is no reason to end the process. */
const SAVE_RETRY_MS = 5_000;

export interface TaskExecutorDependencies {
  readonly engine: ContainerEngine;
  readonly network: NetworkAgent;
  /** Absent if this node serves no routes. */
  readonly probes?: PortProbes | undefined;
  readonly diagnostics?: TaskRunnerDependencies['diagnostics'];
  readonly hooks?: TaskRunnerDependencies['hooks'];
  readonly outputs?: TaskRunnerDependencies['outputs'];
  readonly reporter: Reporter;
  readonly file: Pick<AssignmentFile, 'load' | 'save'> & Partial<Pick<AssignmentFile, 'loadOutage'>>;
  readonly identity: WorkerIdentity;
  readonly images: Pick<ImageRecord, 'notePulled' | 'noteUsed'>;
  readonly fetcher?: TaskRunnerDependencies['fetcher'];
  readonly files: Pick<TaskFiles, 'take' | 'write' | 'remove' | 'sweep'>;
  readonly volumes: Pick<VolumeMounts, 'prepare'>;
  /** The node as containers depend on it. */
  readonly describeNode: (signal: AbortSignal) => Promise<ContainerNode>;
  /** How long this node has been partitioned from all managers. */
  readonly partitionedMs: () => number;
  readonly hasProcess: TaskRunnerDependencies['hasProcess'];
  readonly signalProcess: TaskRunnerDependencies['signalProcess'];
  /** When the machine was started, by the wall clock. */
  readonly bootedAtMs: () => number;
  /** Called when the engine's event stream breaks or resumes, since the node's description may then have changed. */
  readonly onEngineReach: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Runs the node's assigned tasks, with one runner each that the engine's events wake. Containers are stopped on the
 * managers' orders or for fencing, and never because the worker exits.
 */
export class TaskExecutor implements Runnable {
  readonly name = 'task-executor';
  private readonly parts: TaskExecutorDependencies;
  private readonly runnerParts: TaskRunnerDependencies;
  private readonly prepuller: Prepuller;
  private readonly prober: PortProber | undefined;
  /** The assignments, as last heard. */
  private wanted = new Map<string, Task>();
  private readonly runners = new Map<string, TaskRunner>();
  private readonly loops = new Map<TaskRunner, Promise<void>>();
  private readonly failure = Promise.withResolvers<never>();
  private readonly saveWake: WakeSignal;
  private readonly sweepWake: WakeSignal;
  /** False until a manager has said what this node must hold; before that nothing is an orphan. */
  private hasFullSet = false;
  /** Containers that no task claims have been stopped since the first full set. */
  private hasSwept = false;
  private directives: NodeDirectives | undefined;
  private readonly outage = new EngineOutage();
  private signal: AbortSignal | undefined;

  constructor(parts: TaskExecutorDependencies) {
    this.parts = parts;
    const { engine, network, identity, describeNode, images, files, volumes, clock, logger } = parts;
    this.saveWake = new WakeSignal(clock);
    this.sweepWake = new WakeSignal(clock);
    this.runnerParts = {
      engine,
      network,
      identity,
      describeNode,
      images,
      fetcher: parts.fetcher,
      files: { write: (...args) => files.write(...args), remove: (taskId) => files.remove(taskId) },
      volumes,
      diagnostics: parts.diagnostics,
      hooks: parts.hooks,
      outputs: parts.outputs,
      partitionedMs: parts.partitionedMs,
      hasProcess: parts.hasProcess,
      signalProcess: parts.signalProcess,
      wentDownAt: (atMs) => this.wentDownAt(atMs),
      outageAt: (atMs) => this.outage.at(atMs),
      onEngineAnswer: () => this.noteEngineAnswer(),
      hasRun: (taskId) => this.runners.get(taskId)?.hasRun === true,
      isEngineWatched: () => [...this.wanted.values()].some(watchesEngine),
      nowMs: () => clock.wallTimeMs(),
      directives: () => this.directives,
      defaultLogDriver: () => this.directives?.defaultLogDriver,
      newVolumes: new Set(),
      knownVolumes: () => this.directives && (this.directives.knownVolumes?.items ?? []),
      stoppingTasks: () => this.stoppingTasks(),
      clock,
      logger,
      pulls: new Permits(PULLS_AT_A_TIME),
      traffic: new PullTraffic(clock),
      changes: new Permits(CHANGES_AT_A_TIME),
      registryAuthOf: (need) => this.registryAuthOf(need),
      onStatus: (taskId, status) => this.noteStatus(taskId, status),
    };
    this.prepuller = new Prepuller({
      ...this.runnerParts,
      onStatus: (taskId, status) => this.runners.get(taskId)?.notePrepull(status),
      onFailure: this.failure.reject,
    });
    this.prober = parts.probes && this.createProber(parts.probes);
    // `run` awaits this promise. Until then, a rejection must not count as unhandled.
    this.failure.promise.catch(() => undefined);
  }

  private createProber(probes: PortProbes): PortProber {
    const { network, clock, logger } = this.parts;
    const prober = new PortProber({ probes, taskOf: (taskId) => this.runners.get(taskId), clock, logger });
    network.onAcknowledge(() => prober.wake());
    return prober;
  }

  /** Loads the assignments that the previous process saved. Called once, before `run`. */
  async load(): Promise<void> {
    const { file, clock, bootedAtMs } = this.parts;
    for (const task of await file.load()) this.wanted.set(task.id, task);
    const outage = await file.loadOutage?.();
    if (outage !== undefined) this.outage.resume(outage, clock.wallTimeMs(), bootedAtMs());
  }

  /** Replaces all assignments. Tasks that are not in the set are stopped and removed. */
  takeSet(tasks: readonly Task[]): void {
    this.wanted = new Map(tasks.map((task) => [task.id, task]));
    this.hasFullSet = true;
    for (const task of tasks) this.assign(task);
    for (const runner of this.runners.values()) {
      if (!this.wanted.has(runner.taskId)) this.unassign(runner);
    }
    this.followPrepulls();
    this.sweepWake.raise();
    this.saveWake.raise();
  }

  /** A difference to this node's assignments. */
  takeChange(updated: readonly Task[], removedTaskIds: readonly string[]): void {
    for (const task of updated) {
      this.wanted.set(task.id, task);
      this.assign(task);
    }
    for (const taskId of removedTaskIds) {
      this.wanted.delete(taskId);
      const runner = this.runners.get(taskId);
      if (runner !== undefined) this.unassign(runner);
    }
    this.followPrepulls();
    this.saveWake.raise();
  }

  /** Stops every task of a removed node. The containers stay, because their anonymous volumes would go with them. */
  takeRemoval(): void {
    const live = [...this.wanted.values()].filter(({ desiredState }) => !isTerminal(desiredState));
    if (live.length === 0) return;
    this.parts.logger.warn('node-removed', { stoppedTasks: live.length });
    const stopped = live.map((task): Task => ({ ...task, desiredState: 'shutdown' }));
    this.takeChange(stopped, []);
  }

  /** Replaces the leader's directives: registry credentials, pre-pulls, known volumes and defaults. */
  takeDirectives(directives: NodeDirectives): void {
    const before = this.directives?.credentials ?? [];
    this.directives = directives;
    const renewed = directives.credentials.filter((given) => !before.some((known) => deepEqual(known, given)));
    const serviceIds = new Set(renewed.map(({ serviceId }) => serviceId));
    // Retry at once where a pull may have failed with the old credentials.
    for (const runner of this.runners.values()) if (serviceIds.has(runner.task.serviceId)) runner.retryNow();
    this.followPrepulls();
  }

  /** Starts the ordered pre-pulls. Each reports through a task's status, so it waits until that task has arrived. */
  private followPrepulls(): void {
    const orders = (this.directives?.prepulls?.items ?? []).filter(({ taskId }) => this.runners.has(taskId));
    if (this.signal !== undefined) this.prepuller.follow(orders, this.signal);
  }

  /** Takes the contents of the secrets and configs that tasks need to start. */
  takeFiles(files: NodeFiles): void {
    this.parts.files.take(files);
    if (files.contents.length === 0) return;
    // Contents are not saved, so after a restart of the worker, tasks may be waiting for them.
    for (const runner of this.runners.values()) {
      if (runner.task.spec.container.files !== undefined) runner.retryNow();
    }
  }

  /** Whether any task has a fencing limit, and so must stop when the managers are out of reach. */
  hasLimits(): boolean {
    for (const task of this.wanted.values()) if (task.spec.fenceAfterMs !== undefined) return true;
    return false;
  }

  /** Stops the tasks whose limit has passed. */
  enforceLimits(): void {
    for (const runner of this.runners.values()) runner.enforceLimit();
  }

  /** Which images must stay here, and when others may go; undefined until the managers have said all of it. */
  collectionOrder(): CollectionOrder | undefined {
    const { directives } = this;
    if (directives === undefined || !this.hasFullSet) return undefined;
    const references = new Set(directives.keptImages);
    const former = directives.formerImages?.items ?? [];
    for (const { image } of former) references.delete(image);
    for (const task of this.wanted.values()) {
      const state = this.runners.get(task.id)?.status.state ?? task.status.state;
      if (!isTerminal(state)) references.add(task.spec.container.image);
    }
    return { collection: directives.imageCollection, references, former };
  }

  /** For X-Registry-Auth; empty when the service needs none, undefined when the managers have not said yet. */
  private registryAuthOf({ serviceId, image }: ImageNeed): string | undefined {
    if (this.directives === undefined) return undefined;
    const found = this.directives.credentials.find(
      (candidate) => candidate.serviceId === serviceId && candidate.credentials.registry === registryOf(image),
    );
    return found?.credentials.registryAuth ?? '';
  }

  private stoppingTasks(): readonly StoppingTask[] | undefined {
    if (this.hasFullSet && !this.hasSwept) return undefined;
    return [...this.runners.values()]
      .filter(({ isStopping }) => isStopping)
      .map(({ task, isLeaving }) => ({ task, isAssigned: !isLeaving }));
  }

  /** All tasks, each with the status that this node has observed. */
  allTasks(): readonly Task[] {
    return [...this.runners.values()].map(({ task }) => task);
  }

  noteObservations(taskId: string, observations: TaskObservations): void {
    this.runners.get(taskId)?.noteObservations(observations);
  }

  /** The containers of the tasks that run. */
  runningTasks(): readonly RunningTask[] {
    return [...this.runners.values()].flatMap(({ task }) => {
      const { status } = task;
      const containerId = status.container?.containerId ?? '';
      return status.state === 'running' && containerId !== '' ? [{ task, containerId }] : [];
    });
  }

  /** How many of the node's tasks are in each state. */
  countByState(): ReadonlyMap<TaskState, number> {
    const counts = new Map<TaskState, number>();
    for (const { status } of this.runners.values()) counts.set(status.state, (counts.get(status.state) ?? 0) + 1);
    return counts;
  }

  async run(signal: AbortSignal): Promise<void> {
    const stop = new AbortController();
    this.signal = AbortSignal.any([signal, stop.signal]);
    for (const task of this.wanted.values()) this.assign(task);
    this.followPrepulls();
    const ending = this.signal;
    const loops = [this.watchEngine(ending), this.resynchronise(ending), this.sweep(ending), this.save(ending)];
    if (this.prober !== undefined) loops.push(this.prober.run(ending));
    try {
      await Promise.race([Promise.all(loops), this.failure.promise]);
    } finally {
      stop.abort();
      await Promise.allSettled([...loops, ...this.loops.values()]);
      this.signal = undefined;
    }
  }

  private assign(task: Task): void {
    const runner = this.runners.get(task.id);
    if (runner === undefined) this.startRunner(task);
    // A runner that is removing its task finishes first. `follow` then starts a new one for this assignment.
    else if (!runner.isLeaving) runner.assign(task);
    this.parts.hooks?.mounts?.noteTaskChange();
  }

  private unassign(runner: TaskRunner): void {
    this.parts.reporter.forget(runner.taskId);
    runner.unassign();
  }

  private startRunner(task: Task): void {
    const { signal } = this;
    if (signal === undefined || signal.aborted) return;
    const runner = new TaskRunner(this.runnerParts, task);
    this.runners.set(task.id, runner);
    // Report the initial status too, because a status saved before a restart may not have reached the leader.
    this.parts.reporter.report(task.id, task.status);
    this.loops.set(runner, this.follow(runner, signal));
  }

  private async follow(runner: TaskRunner, signal: AbortSignal): Promise<void> {
    try {
      await runner.run(signal);
      if (signal.aborted) return;
      this.runners.delete(runner.taskId);
      const again = this.wanted.get(runner.taskId);
      if (again !== undefined) this.startRunner(again);
      this.parts.hooks?.mounts?.noteTaskChange();
    } catch (error) {
      this.failure.reject(error);
    } finally {
      this.loops.delete(runner);
    }
  }

  private noteStatus(taskId: string, status: TaskStatus): void {
    this.parts.reporter.report(taskId, status);
    if (status.state === 'running') this.prober?.wake();
    this.parts.hooks?.mounts?.noteTaskChange();
    this.saveWake.raise();
  }

  private async watchEngine(signal: AbortSignal): Promise<void> {
    for await (const event of this.parts.engine.events(TASK_ID_LABEL, signal)) {
      if ('containerId' in event) {
        const runner = this.runners.get(event.labels[TASK_ID_LABEL] ?? '');
        if (event.action === 'kill') runner?.noteSignal(event.labels['signal']);
        else if (event.action === 'oom') runner?.noteMemoryKill();
        else if (event.exitCode === undefined) runner?.wake();
        else runner?.noteEnd(event.containerId, event.exitCode);
        continue;
      }
      this.parts.onEngineReach();
      const nowMs = this.parts.clock.wallTimeMs();
      this.saveWake.raise();
      if (event.action === 'interrupted') {
        this.outage.begin(nowMs, event.keepsContainers === true);
        continue;
      }
      this.outage.end(nowMs);
      this.parts.logger.info('engine-resynchronise');
      this.parts.network.resynchronise();
      for (const runner of this.runners.values()) runner.retryNow();
      this.sweepWake.raise();
    }
  }

  private wentDownAt(atMs: number): boolean {
    // 0 for a container that has not ended.
    return atMs > 0 && (atMs < this.parts.bootedAtMs() || this.outage.at(atMs) !== undefined);
  }

  /** Ends an outage that the previous process saved. No event does so if the engine came back before this one began. */
  private noteEngineAnswer(): void {
    if (!this.outage.isInherited) return;
    this.outage.end(this.parts.clock.wallTimeMs());
    this.saveWake.raise();
  }

  private async resynchronise(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.parts.clock.sleep(RESYNC_PERIOD_MS, signal);
      for (const runner of this.runners.values()) runner.wake();
    }
  }

  private async sweep(signal: AbortSignal): Promise<void> {
    const { engine, network, files, outputs, logger, identity } = this.parts;
    const isAssigned = (taskId: string): boolean => this.wanted.has(taskId) || this.runners.has(taskId);
    const helpers = new HelperSweep(this.parts);
    while (!signal.aborted) {
      await this.sweepWake.wait(RESYNC_PERIOD_MS, signal);
      if (signal.aborted || !this.hasFullSet) continue;
      try {
        await sweepOrphans({ engine, network, outputs, logger, nodeId: identity.nodeId, isAssigned }, signal);
        this.hasSwept = true;
        files.sweep(isAssigned);
        await helpers.sweep(signal);
      } catch (error) {
        if (!signal.aborted) logger.warn('orphan-sweep-failed', { error: String(error) });
      }
    }
  }

  private async save(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.saveWake.wait(RESYNC_PERIOD_MS, signal);
      if (signal.aborted) return;
      try {
        await this.parts.file.save(this.tasksToSave(), this.outage.toSaved(this.parts.clock.wallTimeMs()));
        await this.parts.clock.sleep(SAVE_DELAY_MS, signal);
      } catch (error) {
        this.parts.logger.error('assignments-not-saved', { error: String(error) });
        this.saveWake.raise();
        await this.parts.clock.sleep(SAVE_RETRY_MS, signal);
      }
    }
  }

  private tasksToSave(): Task[] {
    return [...this.wanted.values()].map((task) => {
      const known = this.runners.get(task.id)?.task;
      if (known === undefined) return task;
      const isAhead = TASK_STATE_RANK[known.status.state] >= TASK_STATE_RANK[task.status.state];
      return isAhead ? { ...task, status: known.status } : task;
    });
  }
}

function watchesEngine({ spec, desiredState }: Task): boolean {
  return !isTerminal(desiredState) && spec.container.mounts.some(({ source }) => source.endsWith('/docker.sock'));
}
