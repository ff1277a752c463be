import type { Service, Task, VolumeOperation, VolumePin } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { EMPTY_META, isTerminal, localVolumesOf, OPERATION_LABEL, TASK_ID_LABEL } from '@skep/objects';
import { restoresRestarting } from '@skep/orchestration';
import { aCluster, anId, aNode, aService, aTask, SimRandom, VirtualClock } from '@skep/testing';
import type { HelperSpec } from '@skep/helper-containers';
import type { EnginePool } from '../src/engines/pool/engine-pool.ts';
import type { EngineRequest } from '../src/engines/pool/node-engine.ts';
import { TermTimeline } from '../src/state/reconcile/term-timeline.ts';
import { CopyController } from '../src/volumes/local-volumes/copies/copy-controller.ts';
import { OperationProgress } from '../src/volumes/local-volumes/operation-progress.ts';
import { OperationController } from '../src/volumes/local-volumes/operations/operation-controller.ts';
import {
  type OperationRequest,
  operationsOf,
  startOperation,
} from '../src/volumes/local-volumes/operations/operation-records.ts';
import type { OperationRunner } from '../src/volumes/local-volumes/operations/operation-group.ts';
import { OperationRun } from '../src/volumes/local-volumes/operations/operation-run.ts';
import type { StackReleases } from '../src/volumes/local-volumes/stack-releases.ts';
import type { VolumeDataContext } from '../src/volumes/local-volumes/volume-data-context.ts';
import { runScript } from './fake-scripts.ts';
import { MemoryReplicatedStore } from './memory-replicated-store.ts';
import { NO_FAILURES } from './no-failures.ts';
import { silentLogger } from './silent-logger.ts';

const TICK_MS = 200;

interface FakeContainer {
  readonly Id: string;
  readonly volume: string;
  readonly Labels: Readonly<Record<string, string>>;
  readonly Mounts?: readonly object[];
  isRunning: boolean;
  isPaused?: boolean;
}

/** An engine whose volumes each hold one text. */
class FakeVolumeEngine {
  readonly name: string;
  readonly nodeId: string;
  readonly volumes = new Map<string, string | undefined>();
  readonly stamps = new Map<string, string>();
  readonly containers: FakeContainer[] = [];
  readonly written = new Set<string>();
  roomBytes = 1e9;
  isUp = true;
  clockSkewMs = 0;
  private readonly world: VolumeWorld;

  constructor(world: VolumeWorld, name: string) {
    this.world = world;
    this.name = name;
    this.nodeId = anId(name);
  }

  /** A moment at which a test can cause a failure. Rejects if this node or the leader is gone afterwards. */
  async step(signal: AbortSignal): Promise<void> {
    await Promise.resolve();
    this.world.onStep();
    if (!this.isUp || signal.aborted) throw new DockerError(503, `node ${this.name} did not answer`);
  }

  async find(request: EngineRequest): Promise<unknown> {
    await this.step(request.signal);
    const answer = this.answer(request);
    await this.step(request.signal);
    return answer;
  }

  /** It does not answer for so long. */
  stall(durationMs: number): void {
    this.isUp = false;
    void this.world.clock.sleep(durationMs, new AbortController().signal).then(() => (this.isUp = true));
  }

  stopContainer(id: string): void {
    for (const container of this.containers) if (container.Id === id) container.isRunning = false;
  }

  async runHelper(spec: Omit<HelperSpec, 'operationId'>, signal: AbortSignal) {
    if (spec.role === 'room-guard') await this.world.clock.sleep(Number.MAX_SAFE_INTEGER, signal);
    return { exitCode: 0, stdout: await runScript(this, spec, () => this.step(signal)), stderr: '' };
  }

  private answer({ method = 'GET', path, query, json }: EngineRequest): unknown {
    const [, kind, id = '', verb] = path.split('/');
    const describe = (Name: string) => ({
      ...{ Name, Driver: 'local', Mountpoint: `/volumes/${Name}/_data` },
      ...(Name.startsWith('skep-staging-') && { Labels: { [OPERATION_LABEL]: Name.split('-')[2] } }),
    });
    if (path === '/info') return { SystemTime: new Date(this.world.clock.wallTimeMs() + this.clockSkewMs).toJSON() };
    if (path === '/volumes/create') return this.volumes.set((json as { Name: string }).Name, '');
    if (path === '/volumes') return { Volumes: [...this.volumes.keys()].map(describe) };
    if (kind === 'volumes' && method === 'DELETE') return this.volumes.delete(id) && this.stamps.delete(id);
    if (kind === 'volumes') return this.volumes.has(id) ? describe(id) : undefined;
    if (path === '/containers/json') {
      const { volume = [] } = JSON.parse((query as { filters: string }).filters) as { volume?: string[] };
      return this.containers.filter((one) => one.isRunning && volume.includes(one.volume));
    }
    const container = this.containers.find(({ Id }) => Id === id);
    if (container !== undefined && verb?.endsWith('pause')) container.isPaused = verb === 'pause';
    else if (container !== undefined && verb !== 'json') container.isRunning = verb === 'start';
    return { HostConfig: {}, State: { Running: container?.isRunning, Paused: container?.isPaused, Health: {} } };
  }
}

/** A leader and two nodes. The volumes "data" and "wal" are pinned to the source. */
export class VolumeWorld {
  readonly clock = new VirtualClock();
  readonly store = new MemoryReplicatedStore(this.clock);
  readonly source: FakeVolumeEngine = new FakeVolumeEngine(this, 'source');
  readonly target: FakeVolumeEngine = new FakeVolumeEngine(this, 'target');
  onStep = (): void => undefined;
  /** Whether a task comes up on a node with this data in its first volume. */
  worksWith = (_data: string | undefined, _node: string, _service: string): boolean => true;
  /** Only the operations of a stack need them. */
  releases: Partial<StackReleases> = {};
  private readonly runners: readonly OperationRunner[];
  private readonly random = new SimRandom(1);
  private readonly timeline = new TermTimeline({ clock: this.clock });
  private readonly leaders: Promise<void>[] = [];
  private readonly ended = new AbortController();
  private leading = new AbortController();
  private ticking: Promise<void> | undefined;

  constructor(...runners: OperationRunner[]) {
    this.runners = runners;
    this.store.subscribe((commit) => this.timeline.follow(commit));
    this.put('cluster', aCluster());
    for (const { name, nodeId } of [this.source, this.target]) {
      this.put('node', aNode({ id: nodeId, description: { hostname: name }, status: { state: 'ready' } }));
    }
    for (const id of ['data', 'wal']) this.addVolume(id);
  }

  get pins(): readonly VolumePin[] {
    return this.store.view.list('pin');
  }

  get operation(): VolumeOperation | undefined {
    return operationsOf(this.store.view.get('pin', 'data'))[0];
  }

  /** The tasks that run. */
  get running(): readonly Task[] {
    return this.store.view.list('task').filter(({ status }) => status.state === 'running');
  }

  put(kind: 'cluster' | 'node' | 'pin' | 'secret' | 'service' | 'task', object: { readonly id: string }): void {
    const action = this.store.view.get(kind, object.id) === undefined ? 'create' : 'update';
    this.store.seed({ action, kind, object } as never);
  }

  addVolume(id: string): void {
    this.source.volumes.set(id, `${id} 1`);
    const place = { nodeId: this.source.nodeId, hostname: 'source' };
    this.put('pin', { id, meta: EMPTY_META, ...place, unused: false, created: true } as VolumePin);
  }

  /** Adds a service with these volumes, and a stand-in for the orchestrator and the workers. */
  addService(name: string, volumes: readonly string[], spec: object = {}): void {
    const mounts = volumes.map((source) => ({ type: 'volume', source, target: `/${source}`, readOnly: false }));
    const service = aService({
      id: anId(name),
      spec: { annotations: { name }, task: { container: { mounts } }, ...spec },
    } as never);
    this.put('service', service);
    this.reconcile(service);
    this.ticking ??= this.tick();
  }

  /** Starts an operation on the pins, by default a move of all of them or what the first runner does. */
  start(request: Partial<OperationRequest> = {}, pins = this.pins): void {
    const defaults = {
      id: this.random.objectId(),
      kind: this.runners[0]?.kind ?? 'move',
      nowMs: this.clock.wallTimeMs(),
    };
    this.store.seed(
      ...startOperation(pins, { ...defaults, targetNodeId: this.target.nodeId, ...request }).change.actions,
    );
    if (this.leaders.length === 0) this.changeLeader();
  }

  changeLeader(): void {
    this.leading.abort();
    this.leading = new AbortController();
    const pool = {
      engines: () => [this.source, this.target].filter(({ isUp }) => isUp),
      engine: (id: string) => this.engine(id),
      askAll: () => Promise.resolve({ answers: [] }),
    } as unknown as EnginePool;
    const { store, clock, random, timeline } = this;
    const images = { ensure: () => Promise.resolve(true) };
    const parts = {
      failures: NO_FAILURES,
      store,
      clock,
      random,
      pool,
      images,
      timeline,
      logger: silentLogger(),
      progress: new OperationProgress(),
      budgets: new Map(),
      releases: this.releases,
    };
    const context = parts as unknown as VolumeDataContext;
    const createRun = (operation: VolumeOperation, signal: AbortSignal): OperationRun => {
      const run = new OperationRun(context, operation, signal);
      run.runHelper = (nodeId, spec, options) =>
        this.engine(nodeId).runHelper(spec, AbortSignal.any([run.signal, options?.signal ?? run.signal]));
      run.startHelper = () => Promise.resolve(undefined as never);
      return run;
    };
    const controllers = [
      ...this.runners.map((runner) => new OperationController(context, runner, createRun)),
      new CopyController(
        context,
        ({ nodeId }, signal) =>
          (spec) =>
            this.engine(nodeId).runHelper(spec, signal),
      ),
    ];
    this.leaders.push(...controllers.map((controller) => controller.run(this.leading.signal)));
  }

  /** Lets time pass until no operation is running, or for so long. */
  async settle(limitMs = 300_000): Promise<void> {
    for (let waitedMs = 0; this.pins.some(({ operation }) => operation) && waitedMs < limitMs; waitedMs += 2_000) {
      await this.clock.advance(2_000);
    }
  }

  /** Lets the operations end, brings all nodes back, and stops. Rejects if a leader has failed. */
  async finish(): Promise<void> {
    await this.settle();
    this.source.isUp = true;
    this.target.isUp = true;
    await this.settle();
    await this.clock.advance(6_000);
    await this.stop();
  }

  async stop(): Promise<void> {
    this.leading.abort();
    this.ended.abort();
    await Promise.all([...this.leaders, this.ticking]);
  }

  private engine(nodeId: string): FakeVolumeEngine {
    return nodeId === this.source.nodeId ? this.source : this.target;
  }

  private async tick(): Promise<void> {
    const { view } = this.store;
    while (!this.ended.signal.aborted) {
      await this.clock.sleep(TICK_MS, this.ended.signal);
      for (const service of view.list('service')) this.reconcile(service);
      for (const task of view.list('task').filter(({ serviceId }) => view.get('service', serviceId) === undefined)) {
        this.engine(task.nodeId).stopContainer(task.id);
        this.store.seed({ action: 'remove', kind: 'task', id: task.id });
      }
    }
  }

  private reconcile(service: Service): void {
    const { id: serviceId, spec } = service;
    const { view } = this.store;
    const nowMs = this.clock.wallTimeMs();
    const tasks = view.tasksOfService(serviceId);
    const named = { id: this.random.objectId(), serviceId, serviceName: spec.annotations.name, slot: 1 };
    const task = { ...aTask(named), spec: spec.task };
    const names = localVolumesOf(task).map(({ name }) => name);
    const pins = names.flatMap((name) => view.get('pin', name) ?? []);
    const operations = [...restoresRestarting(view, service), ...pins.map(({ operation }) => operation)];
    const isHeld = operations.some((operation) => operation?.stopsUsers);
    const live = tasks.find(({ status }) => !isTerminal(status.state));
    const engine = this.engine(live?.nodeId ?? pins[0]?.nodeId ?? this.operation?.targetNodeId ?? '');
    if (!engine.isUp) return;
    if (live !== undefined && isHeld) {
      engine.stopContainer(live.id);
      this.put('task', { ...live, desiredState: 'shutdown', status: { ...live.status, state: 'shutdown' } } as Task);
    }
    const mayRestart = spec.task.restart?.condition !== 'none' || tasks.length === 0;
    const ageMs = (one: Task): number => this.timeline.nowMs() - this.timeline.convert(one).status.timestampMs;
    const isBackingOff = tasks.some((one) => one.status.state === 'failed' && ageMs(one) < 5_000);
    // A new service has a slot before it can start.
    if (isHeld && tasks.length === 0)
      this.put('task', { ...task, desiredState: 'shutdown', status: { ...task.status, state: 'shutdown' } } as Task);
    if (live !== undefined || isHeld || !mayRestart || isBackingOff) return;
    const [volume = ''] = names;
    const isRunning = this.worksWith(engine.volumes.get(volume), engine.name, spec.annotations.name);
    engine.containers.push({ Id: task.id, volume, Labels: { [TASK_ID_LABEL]: task.id }, isRunning });
    const outcome = isRunning ? { state: 'running' } : { state: 'failed', error: 'it crashed' };
    const status = { ...task.status, ...outcome, timestampMs: nowMs, container: { containerId: task.id } };
    this.put('task', { ...task, nodeId: engine.nodeId, desiredState: 'running', status } as Task);
  }
}

/** Runs one operation for each step, with a failure at that step. Returns the states in which they ended. */
export async function failAtEveryStep(
  start: () => VolumeWorld | Promise<VolumeWorld>,
  fail: (world: VolumeWorld) => void,
  check: (world: VolumeWorld) => void,
): Promise<readonly string[]> {
  const states = new Set<string>();
  for (let failing = 1; ; failing += 1) {
    const world = await start();
    let steps = 0;
    world.onStep = () => void ((steps += 1) === failing && fail(world));
    await world.finish();
    if (steps < failing) return [...states].sort();
    check(world);
    states.add(world.operation?.state ?? 'none');
  }
}
