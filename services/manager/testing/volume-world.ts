import type { VolumeOperation, VolumePin } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { EMPTY_META } from '@skep/objects';
import { anId, aNode, VirtualClock } from '@skep/testing';
import type { EnginePool } from '../src/pool/engine-pool.ts';
import type { EngineRequest } from '../src/pool/node-engine.ts';
import { OperationProgress } from '../src/volume-data/operation-progress.ts';
import { OperationController } from '../src/volume-data/operations/operation-controller.ts';
import { operationsOf, startOperation } from '../src/volume-data/operations/operation-records.ts';
import { OperationRun, type OperationRunner } from '../src/volume-data/operations/operation-run.ts';
import type { VolumeDataContext } from '../src/volume-data/volume-data-context.ts';
import { MemoryReplicatedStore } from './memory-replicated-store.ts';
import { silentLogger } from './silent-logger.ts';

interface FakeContainer {
  readonly Id: string;
  readonly volume: string;
  readonly Labels: Readonly<Record<string, string>>;
  isRunning: boolean;
}

/** An engine whose volumes each hold one text. Undefined stands for a volume whose data directory was renamed. */
class FakeVolumeEngine {
  readonly name: string;
  readonly nodeId: string;
  readonly volumes = new Map<string, string | undefined>();
  readonly containers: FakeContainer[] = [];
  isUp = true;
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

  private answer({ method = 'GET', path, query, json }: EngineRequest): unknown {
    const [, kind, id = '', verb] = path.split('/');
    if (path === '/volumes/create') return this.volumes.set((json as { Name: string }).Name, '');
    if (kind === 'volumes' && method === 'DELETE') return this.volumes.delete(id);
    if (kind === 'volumes')
      return this.volumes.has(id) ? { Driver: 'local', Mountpoint: `/volumes/${id}/_data` } : undefined;
    if (path === '/containers/json') {
      const { volume = [] } = JSON.parse((query as { filters: string }).filters) as { volume?: string[] };
      return this.containers.filter((one) => one.isRunning && volume.includes(one.volume));
    }
    const container = this.containers.find(({ Id }) => Id === id);
    if (container !== undefined && verb !== 'json') container.isRunning = verb === 'start';
    return { HostConfig: {} };
  }
}

/** A leader and two nodes. The volumes "data" and "wal" are pinned to the source. */
export class VolumeWorld {
  readonly clock = new VirtualClock();
  readonly store = new MemoryReplicatedStore(this.clock);
  readonly source: FakeVolumeEngine = new FakeVolumeEngine(this, 'source');
  readonly target: FakeVolumeEngine = new FakeVolumeEngine(this, 'target');
  onStep = (): void => undefined;
  private readonly runner: OperationRunner;
  private readonly leaders: Promise<void>[] = [];
  private leading = new AbortController();

  constructor(runner: OperationRunner) {
    this.runner = runner;
    const meta = EMPTY_META;
    for (const { name, nodeId } of [this.source, this.target]) {
      this.store.seed({
        action: 'create',
        kind: 'node',
        object: aNode({ id: nodeId, description: { hostname: name } }),
      });
    }
    for (const id of ['data', 'wal']) {
      this.source.volumes.set(id, `${id} 1`);
      this.store.seed({
        action: 'create',
        kind: 'pin',
        object: { id, meta, nodeId: this.source.nodeId, unused: false },
      });
    }
  }

  get pins(): readonly VolumePin[] {
    return this.store.view.list('pin');
  }

  get operation(): VolumeOperation | undefined {
    return operationsOf(this.pins[0])[0];
  }

  start(): void {
    const request = { id: anId('op'), kind: this.runner.kind, nowMs: 0, targetNodeId: this.target.nodeId };
    this.store.seed(...startOperation(this.pins, request).change.actions);
    this.changeLeader();
  }

  changeLeader(): void {
    this.leading.abort();
    this.leading = new AbortController();
    const engines = [this.source, this.target];
    const pool = {
      engines: () => engines.filter(({ isUp }) => isUp),
      engine: (id: string) => engines.find(({ nodeId }) => nodeId === id),
    } as unknown as EnginePool;
    const { store, clock } = this;
    const context = { store, clock, pool, logger: silentLogger(), progress: new OperationProgress() } as unknown;
    const controller = new OperationController(context as VolumeDataContext, this.runner, (operation, signal) => {
      const run = new OperationRun(context as VolumeDataContext, operation, signal);
      run.runHelper = (_nodeId, { command }) => this.swap(command.slice(5), signal);
      return run;
    });
    this.leaders.push(controller.run(this.leading.signal));
  }

  /** Rejects if a leader has failed. */
  async stop(): Promise<void> {
    this.leading.abort();
    await Promise.all(this.leaders);
  }

  /** The renames of SWAP_SCRIPT, which has its own test. */
  private async swap(names: string[], signal: AbortSignal): ReturnType<OperationRun['runHelper']> {
    const { volumes } = this.target;
    const rename = async (from: string, to: string): Promise<void> => {
      await this.target.step(signal);
      if (volumes.get(to) || !volumes.has(to)) throw new Error(`cannot rename ${from} to ${to}`);
      volumes.set(to, volumes.get(from)).set(from, undefined);
    };
    let stdout = '';
    while (names.length > 0) {
      const [real = '', staging = '', aside = ''] = names.splice(0, 3);
      if (volumes.get(staging) !== undefined) {
        if (volumes.get(real)) await rename(real, aside);
        await rename(staging, real);
      }
      if (volumes.get(aside)) stdout += `${aside}\n`;
    }
    await this.target.step(signal);
    return { exitCode: 0, stdout, stderr: '' };
  }
}
