import type { SeededRandom } from '@skep/base';
import type { NodeDescription } from '@skep/contracts';
import { TASK_ID_LABEL } from '@skep/objects';
import { aNode, anId } from '@skep/objects/testing';
import type { ContainerUsage, Logger } from '@skep/ports';
import {
  CALM_ENGINE,
  type EngineConditions,
  type Findings,
  SimEngine,
  type SimProcess,
  type SimScheduler,
} from '@skep/testing/simulation';
import type { ContainerChecker } from './container-checker.ts';
import { drawEngine, drawMachine } from './plane-draws.ts';
import type { Containers, TaskContainer } from './plane-goal.ts';
import type { PlaneLeaders } from './plane-leaders.ts';
import { ReportChecker } from './report-checker.ts';
import { canBePulled, DAMAGED_ROW, drawEnd, isBroken, MOUNT_TARGETS } from './sim-image.ts';
import { SimLoad } from './sim-load.ts';
import type { SimLog } from './sim-log.ts';
import { SimWorker } from './sim-worker.ts';
import type { VolumeChecker } from './volume-checker.ts';

const ROW_PERIOD_MS = 700;

export interface PlaneMachinesDependencies {
  readonly scheduler: SimScheduler;
  readonly random: SeededRandom;
  readonly log: SimLog;
  readonly leaders: PlaneLeaders;
  readonly findings: Findings;
  readonly checker: () => ContainerChecker;
  readonly volumeChecker: VolumeChecker;
  readonly engineFaultChances: readonly number[];
  readonly logger: (process: SimProcess) => Logger;
  readonly mark: (what: string, detail: string) => void;
}

/** The machines of a run, each with an engine and a worker, and what the programs in their containers do. */
export class PlaneMachines {
  readonly load: SimLoad;
  private readonly parts: PlaneMachinesDependencies;
  private readonly reportChecker: ReportChecker;
  private conditions: EngineConditions;
  private workers: SimWorker[] = [];
  private count = 0;
  private rowCount = 0;

  constructor(parts: PlaneMachinesDependencies) {
    this.parts = parts;
    this.reportChecker = new ReportChecker(parts.findings);
    this.conditions = drawEngine(parts.random, parts.engineFaultChances);
    this.load = new SimLoad(parts.random, () => parts.scheduler.nowMs);
  }

  get all(): readonly SimWorker[] {
    return this.workers;
  }

  /** Of every machine, by its node. */
  get containers(): Containers {
    return new Map(this.workers.map(({ nodeId, engine }) => [nodeId, containersOn(engine)]));
  }

  find(nodeId: string): SimWorker | undefined {
    return this.workers.find((worker) => worker.nodeId === nodeId);
  }

  /** See ContainerChecker. */
  isWellSince(nodeId: string, atMs: number): boolean {
    return this.workers.some((worker) => worker.nodeId === nodeId && worker.isWellSince(atMs));
  }

  /** From now on engines do as they should. Nodes that are cut off come back in their own time. */
  calm(): void {
    this.conditions = CALM_ENGINE;
    for (const { engine } of this.workers) engine.conditions = CALM_ENGINE;
  }

  /** Another machine, whose node the managers know. */
  add(): void {
    const { scheduler, random, log, leaders, logger, findings } = this.parts;
    const at = this.count;
    this.count += 1;
    // Ended by a letter: ids are filled up with zeros.
    const id = anId(`n${at}n`);
    const description = drawMachine(random, at);
    const spec = { labels: { zone: at % 2 === 0 ? 'a' : 'b' } };
    const status = { state: 'unknown', address: '' } as const;
    log.write({ action: 'create', kind: 'node', object: aNode({ id, spec, status, description, meshIndex: 0 }) });
    const worker = new SimWorker({
      nodeId: id,
      address: `192.168.0.${at + 1}`,
      scheduler,
      random,
      engine: this.createEngine(id, description),
      leader: () => leaders.leader,
      logger,
      onFailure: (text) => findings.report('unexpected-stop', `${text} on ${id}`),
      onRequest: (process, request) => this.reportChecker.told(process, request),
    });
    this.workers.push(worker);
    worker.start();
  }

  /** Its user takes a machine away for good. */
  scrap(worker: SimWorker): void {
    worker.scrap();
    this.workers = this.workers.filter((other) => other !== worker);
  }

  private createEngine(nodeId: string, description: NodeDescription): SimEngine {
    const { scheduler, random, mark, checker } = this.parts;
    const engine = new SimEngine({
      scheduler,
      random,
      conditions: this.conditions,
      canPull: canBePulled,
      usageOf: ({ id, labels }) => this.usageOf(`${nodeId}/${id}`, labels[TASK_ID_LABEL] ?? ''),
      note: (fault) => mark(fault, nodeId),
    });
    engine.truth.description = description;
    engine.truth.follow(TASK_ID_LABEL, (event) => {
      if (!('containerId' in event)) return;
      const taskId = event.labels[TASK_ID_LABEL] ?? '';
      if (event.action === 'create') checker().created(taskId);
      if (event.action !== 'start') return;
      checker().started(taskId);
      this.useVolumes(nodeId, event.containerId, taskId);
      this.runProgram(engine, event.containerId, taskId);
    });
    return engine;
  }

  /** A program appends a row to each volume when it starts, and to all but a spool for as long as it runs. */
  private useVolumes(nodeId: string, containerId: string, taskId: string): void {
    const { scheduler, volumeChecker, log } = this.parts;
    const machine = this.find(nodeId);
    const container = machine?.engine.truth.creationOf(containerId)?.spec;
    if (machine === undefined || container === undefined) return;
    const { engine, engineApi } = machine;
    const isRunning = (): boolean => engine.truth.statusOf(containerId) === 'running';
    for (const { source: name, target } of container.mounts) {
      const isScratch = name === '' || name.startsWith('skep-staging-');
      const isOnTrial = isScratch || log.store.get('pin', name)?.operation?.kind === 'restore';
      if (isOnTrial && target === MOUNT_TARGETS.database && engineApi.disk.volumes.get(name)?.includes(DAMAGED_ROW)) {
        scheduler.schedule(1, undefined, () => isRunning() && engine.truth.exit(containerId, 1));
      }
      if (isScratch) continue;
      const writer = { machine, name, target, taskId };
      volumeChecker.started(writer);
      const write = (): void => {
        if (!isRunning()) return;
        if (!engineApi.paused.has(containerId)) {
          this.rowCount += 1;
          engineApi.disk.append(name, `${this.rowCount},`);
          volumeChecker.wrote(writer);
        }
        if (!isBroken({ container }) && target !== MOUNT_TARGETS.spool)
          scheduler.schedule(ROW_PERIOD_MS, undefined, write);
      };
      write();
    }
  }

  /** Some programs end by themselves. */
  private runProgram({ truth }: SimEngine, containerId: string, taskId: string): void {
    const { log, random, scheduler } = this.parts;
    const task = log.store.get('task', taskId);
    const end = task && drawEnd(random, task);
    if (end === undefined) return;
    scheduler.schedule(end.afterMs, undefined, () => {
      if (truth.statusOf(containerId) === 'running') truth.exit(containerId, end.exitCode);
    });
  }

  /** The replicas of a service share its work. */
  private usageOf(containerId: string, taskId: string): ContainerUsage {
    const { store } = this.parts.log;
    const serviceId = store.get('task', taskId)?.serviceId ?? '';
    const sharers = [...this.containers.values()].flat().filter((container) => {
      return container.isRunning && store.get('task', container.taskId)?.serviceId === serviceId;
    });
    return this.load.measure(containerId, serviceId, sharers.length);
  }
}

function containersOn({ truth }: SimEngine): readonly TaskContainer[] {
  return truth.all.map(({ labels, status }) => ({
    taskId: labels[TASK_ID_LABEL] ?? '',
    isRunning: status === 'running',
  }));
}
