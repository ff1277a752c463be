import type { SeededRandom } from '@skep/base';
import type { Resources, SessionRequest, Task } from '@skep/contracts';
import type { Logger } from '@skep/ports';
import { PREVIOUS_RELEASE } from '@skep/store';
import { type SimEngine, SimMachineClock, SimProcess, SimRandom, type SimScheduler } from '@skep/testing/simulation';
import { createNodeAgent, ManagerList, type NodeAgentDependencies, WakeSignal } from '@skep/worker/agent';
import { fakeMachineParts } from '@skep/worker/testing/fake-machine';
import { SimNetworkAgent } from '@skep/worker/testing/sim-network-agent';
import { SimEngineApi } from './sim-engine-api.ts';
import { SimLink } from './sim-link.ts';
import { type LeaderContact, SimSession } from './sim-session.ts';
import { SimTunnel } from './sim-tunnel.ts';

const MANAGERS = ['10.0.0.1:2377'];
/** Clocks of the cluster may differ in rate by one part in a hundred. */
const CLOCK_DRIFT_MAX = 0.004;
/** How long a worker may take to exit when it is told to, before it is killed. */
export const STOP_MS = 1_000;
const WRITE_MS_MAX = 20;

type SavedContact = Awaited<ReturnType<NodeAgentDependencies['contactFile']['load']>>;

export interface SimWorkerDependencies {
  readonly nodeId: string;
  readonly address: string;
  readonly scheduler: SimScheduler;
  readonly random: SeededRandom;
  readonly engine: SimEngine;
  readonly leader: () => LeaderContact | undefined;
  readonly logger: (process: SimProcess) => Logger;
  /** A part of the worker has ended by itself, which takes the worker down. */
  readonly onFailure: (text: string) => void;
  /** Hears of all that a process of the worker tells the leader. */
  readonly onRequest: (process: SimProcess, request: SessionRequest) => void;
}

/**
 * A machine with a container engine and the worker's real code. It runs what `skep-worker` runs, except the kernel's
 * network, certificates, logs and image collection. The engine, files and containers outlive its processes.
 */
export class SimWorker {
  readonly nodeId: string;
  readonly engine: SimEngine;
  readonly engineApi: SimEngineApi;
  private readonly tunnels = new Set<SimTunnel>();
  private readonly parts: SimWorkerDependencies;
  private readonly clock: SimMachineClock;
  private readonly link: SimLink;
  private process: SimProcess | undefined;
  private session: SimSession | undefined;
  private end = new AbortController();
  private lives = 0;
  private startedAtMs = 0;
  /** Without power. */
  private isOff = false;
  private isScrapped = false;
  private boots = 1;
  private bootedAtMs = 0;
  /** What is in its files. */
  private savedTasks: readonly Task[] = [];
  private savedContact: SavedContact;

  constructor(parts: SimWorkerDependencies) {
    this.parts = parts;
    this.nodeId = parts.nodeId;
    this.engine = parts.engine;
    this.engineApi = new SimEngineApi(parts);
    this.clock = new SimMachineClock(parts.scheduler);
    this.clock.drift(1 + (2 * parts.random.nextFloat() - 1) * CLOCK_DRIFT_MAX);
    this.engine.truth.wallTimeMs = () => this.clock.wallTimeMs();
    this.link = new SimLink(parts.scheduler, parts.random);
  }

  /** The machine, or the worker's process, is back; nothing where it is there already. */
  start(): void {
    if (this.process?.isAlive === true || this.isScrapped) return;
    this.lives += 1;
    this.startedAtMs = this.parts.scheduler.nowMs;
    const process = new SimProcess(`${this.nodeId.replace(/0+$/, '')}.${this.lives}`);
    this.process = process;
    process.onDeath(() => this.breakTunnels());
    this.end = new AbortController();
    if (this.isOff) this.engine.start();
    this.isOff = false;
    this.parts.scheduler.schedule(0, process, () => {
      const run = this.run(process, this.end.signal);
      run.catch((error: unknown) => this.fail(process, `the worker failed: ${String(error)}`));
    });
  }

  /** As `start`, after a while. */
  startIn(delayMs: number): void {
    this.parts.scheduler.schedule(delayMs, undefined, () => this.start());
  }

  /** Whether worker and engine have done their work without a break since then. */
  isWellSince(atMs: number): boolean {
    return (
      this.process?.isAlive === true &&
      !this.process.isPaused &&
      this.startedAtMs < atMs &&
      !this.engine.wasTroubledSince(atMs)
    );
  }

  /** As `isWellSince`, and the managers could hear of everything. */
  isInTouchSince(atMs: number): boolean {
    return this.isWellSince(atMs) && !this.link.wasCutSince(atMs);
  }

  /** A connection from a leader to the engine. Undefined while no worker runs. */
  openTunnel(leader: SimProcess): SimTunnel | undefined {
    const { link, process, tunnels } = this;
    return process?.isAlive === true ? new SimTunnel({ link, leader, worker: process, open: tunnels }) : undefined;
  }

  /** The machine loses its power. Its files stay. */
  crash(): void {
    this.process?.kill();
    this.session = undefined;
    this.engine.stop({ keepsContainers: false });
    this.engine.endAll();
    this.engineApi.helpers.killAll();
    this.isOff = true;
    this.boots += 1;
    this.bootedAtMs = this.clock.monotonicMs();
  }

  /** The machine never comes back. */
  scrap(): void {
    this.crash();
    this.isScrapped = true;
  }

  /** The worker's process is killed; its containers run on. */
  kill(): void {
    this.process?.kill();
    this.disconnect();
  }

  /** The worker's process is told to end, and is given time for it. */
  stop(): void {
    const { process } = this;
    if (process === undefined) return;
    this.parts.scheduler.schedule(0, process, () => this.end.abort());
    // A frozen process is killed on time too.
    this.parts.scheduler.schedule(STOP_MS, undefined, () => {
      if (process.isAlive) this.kill();
    });
  }

  restartEngine(downMs: number, isLiveRestored: boolean): void {
    this.engine.stop({ keepsContainers: isLiveRestored });
    this.breakTunnels();
    if (!isLiveRestored) this.engineApi.helpers.killAll();
    this.parts.scheduler.schedule(downMs, undefined, () => this.engine.start());
  }

  /** The machine has more or less of something. */
  resize(resources: Resources): void {
    const { truth } = this.engine;
    truth.description = { ...truth.description, resources };
  }

  /** The session breaks; everything goes on running. */
  disconnect(): void {
    this.session?.reset();
  }

  /** Nothing gets through for so long, and nobody is told. */
  partition(durationMs: number): void {
    this.link.partition();
    this.parts.scheduler.schedule(durationMs, undefined, () => this.link.heal());
  }

  /** The worker's process gets no CPU for so long; its containers run on. */
  freeze(durationMs: number): void {
    const { process, parts } = this;
    if (process?.isAlive !== true || process.isPaused) return;
    process.pause();
    parts.scheduler.schedule(durationMs, undefined, () => {
      if (process.isAlive) this.startedAtMs = parts.scheduler.nowMs;
      parts.scheduler.resume(process);
    });
  }

  private async run(process: SimProcess, signal: AbortSignal): Promise<void> {
    const { nodeId, address, engine, random, logger } = this.parts;
    const clock = this.clock.of(process);
    const network = new SimNetworkAgent(clock);
    const agent = await createNodeAgent({
      engine: this.engineApi.withHelpers(engine.of(process)),
      network,
      networkSink: network,
      assignmentFile: {
        load: async () => this.savedTasks,
        save: async (tasks) => {
          await clock.sleep(random.nextFloat() * WRITE_MS_MAX, signal);
          this.savedTasks = tasks;
        },
      },
      contactFile: {
        load: async () => this.savedContact,
        save: async (contact) => {
          this.savedContact = contact;
        },
      },
      identity: { nodeId, clusterId: 'simulated' },
      ...fakeMachineParts(engine.truth),
      hostname: '',
      connector: { connect: () => this.connect(process) },
      managers: new ManagerList(MANAGERS),
      describeMachine: async () => ({ skepVersion: PREVIOUS_RELEASE.version }),
      descriptionChanged: new WakeSignal(clock),
      advertiseAddress: address,
      onManagersChanged: () => undefined,
      clock,
      bootClock: {
        bootId: `boot${this.boots}`,
        sinceBootMs: () => this.clock.monotonicMs() - this.bootedAtMs,
      },
      random: new SimRandom(random.nextUint32()),
      logger: logger(process),
    });
    const dataPlane = { name: 'network-agent', run: (within: AbortSignal) => network.run(within) };
    for (const part of [dataPlane, ...agent.runnables]) {
      part.run(signal).then(
        () => {
          if (!signal.aborted) this.fail(process, `${part.name} ended by itself`);
        },
        (error: unknown) => this.fail(process, `${part.name} failed: ${String(error)}`),
      );
    }
  }

  private connect(process: SimProcess): SimSession {
    const { nodeId, address, leader, onRequest } = this.parts;
    this.session = new SimSession({
      link: this.link,
      worker: process,
      nodeId,
      address,
      leader: leader(),
      onRequest: (request) => onRequest(process, request),
    });
    return this.session;
  }

  private breakTunnels(): void {
    for (const tunnel of [...this.tunnels]) tunnel.break();
  }

  private fail(process: SimProcess, text: string): void {
    if (process.isAlive) this.parts.onFailure(text);
  }
}
