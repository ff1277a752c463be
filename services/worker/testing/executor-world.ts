import type { ContainerSpec, Mount, Task } from '@skep/contracts';
import type { Logger } from '@skep/ports';
import { aTask, FakeEngine, VirtualClock } from '@skep/testing';
import type { ImageFetcher } from '../src/images/image-fetcher.ts';
import type { NetworkAgent } from '../src/network/model/network-agent.ts';
import type { KeptOutage } from '../src/tasks/assignment-file.ts';
import { Reporter } from '../src/tasks/reporter.ts';
import type { VolumeLocation } from '../src/volumes/cluster-volumes/volume-mounts.ts';
import { TaskExecutor } from '../src/tasks/task-executor.ts';

const silent: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => silent };
const silentImages = { notePulled: () => {}, noteUsed: () => {} };
const identity = { nodeId: 'node1', clusterId: 'cluster1' };

const disposals: (() => Promise<void>)[] = [];

/** Ends every world of a test, the last one first. */
export async function endWorlds(): Promise<void> {
  for (const dispose of disposals.splice(0).reverse()) await dispose();
}

export function task(id: string, change: Partial<Task> = {}, container: Partial<ContainerSpec> = {}): Task {
  const status = { state: 'assigned', timestampMs: 0, message: '', error: '' } as const;
  const defaults = { id, serviceId: 'service1', nodeId: identity.nodeId, status };
  return aTask({ ...defaults, spec: { container: { image: 'test:1', ...container } }, ...change });
}

/** A network agent that notes what it is told; a gate holds preparations up. */
class FakeNetworkAgent implements NetworkAgent {
  readonly journal: string[] = [];
  gate: Promise<void> | undefined;
  applyState(): void {}
  onAcknowledge(): void {}
  async prepareTask(task: Task, signal: AbortSignal): ReturnType<NetworkAgent['prepareTask']> {
    this.journal.push(`prepare ${task.id}`);
    if (this.gate !== undefined) {
      const aborted = new Promise<void>((_resolve, reject) => {
        signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true });
      });
      await Promise.race([this.gate, aborted]);
    }
    return { networks: [], resolvConf: '/resolv/conf' };
  }
  async taskStarted(task: Task): ReturnType<NetworkAgent['taskStarted']> {
    this.journal.push(`started ${task.id}`);
  }
  taskStopped(taskId: string): void {
    if (this.journal.at(-1) !== `stopped ${taskId}`) this.journal.push(`stopped ${taskId}`);
  }
  readonly publishFindings = [];
  async planHostPorts(): ReturnType<NetworkAgent['planHostPorts']> {
    return { kind: 'bound', ports: [] } as const;
  }
  async findHostPortConflict(): ReturnType<NetworkAgent['findHostPortConflict']> {
    return undefined;
  }
  async settle(_taskId: string, container: { readonly name: string }): ReturnType<NetworkAgent['settle']> {
    this.journal.push(`settle ${container.name}`);
  }
  resynchronise(): void {
    this.journal.push('resynchronise');
  }
  async run(): ReturnType<NetworkAgent['run']> {}
  async removeAll(): ReturnType<NetworkAgent['removeAll']> {}
}

/** Notes what becomes of tasks' secrets and configs. */
class FakeTaskFiles {
  readonly journal: string[] = [];
  /** The managers have sent what tasks need. */
  isComplete = true;
  take(): void {
    this.isComplete = true;
  }
  async write(task: Task): Promise<readonly Mount[]> {
    if (!this.isComplete) throw new Error('The managers have not sent the secret "password" yet.');
    this.journal.push(`write ${task.id}`);
    return [{ type: 'bind', source: `/files/${task.id}`, target: '/x', readOnly: true, tmpfsSizeBytes: 0 }];
  }
  remove(taskId: string): void {
    if (this.journal.at(-1) !== `remove ${taskId}`) this.journal.push(`remove ${taskId}`);
  }
  sweep(): void {}
}

/** An executor over an in-memory engine. After a restart, it keeps the engine, the files and the clock. */
export class World {
  readonly engine = new FakeEngine();
  readonly clock = new VirtualClock();
  network = new FakeNetworkAgent();
  readonly files = new FakeTaskFiles();
  reporter = new Reporter();
  executor: TaskExecutor | undefined;
  readonly killCounts = new Set<number>();
  readonly reported = new Map<string, string[]>();
  readonly pulled: number[] = [];
  /** The tasks whose end was put down to the node. */
  readonly causedByNode = new Set<string>();
  /** What the kernel says of containers' processes while the engine is away. */
  haveProcesses = true;
  bootedAtMs = 0;
  /** What is on disk. */
  saved: readonly Task[] = [];
  savedOutage: KeptOutage | undefined;
  /** How often the executor has called `onEngineReach`. */
  engineReaches = 0;
  runHealthCheck = async (): Promise<boolean> => false;
  probeOutput = '';
  /** Takes effect at the next `begin`. */
  fetcher: ImageFetcher | undefined;
  volumeWarnings: readonly string[] = [];
  private stop = new AbortController();
  private running: Promise<void> | undefined;

  static async create(): Promise<World> {
    const world = new World();
    world.engine.wallTimeMs = () => world.clock.wallTimeMs();
    disposals.push(async () => await world.end());
    await world.begin();
    return world;
  }

  async begin(): Promise<TaskExecutor> {
    const { engine, clock, network } = this;
    this.stop = new AbortController();
    this.reporter = new Reporter();
    this.reporter.onReport(() => void this.collect());
    const file = {
      load: async () => this.saved,
      loadOutage: async () => this.savedOutage,
      save: async (tasks: readonly Task[], outage?: KeptOutage) => {
        this.saved = tasks;
        this.savedOutage = outage;
      },
    };
    const describeNode = async () => ({
      hostname: 'alpha',
      platform: { os: 'linux', architecture: 'amd64' },
      resources: { nanoCpus: 2e9, memoryBytes: 2 ** 30, pids: 0 },
    });
    const parts = {
      engine,
      diagnostics: {
        runHealthCheck: () => this.runHealthCheck(),
        lastProbeOutput: async () => this.probeOutput,
        volumeWarnings: async () => this.volumeWarnings,
      },
      network,
      clock,
      file,
      identity,
      describeNode,
      partitionedMs: () => 0,
      hasProcess: async () => this.haveProcesses,
      signalProcess: async () => undefined,
      bootedAtMs: () => this.bootedAtMs,
      onEngineReach: () => (this.engineReaches += 1),
      images: silentImages,
      fetcher: this.fetcher,
      files: this.files,
      volumes: {
        prepare: async (task: Task) => {
          if (task.volumes !== undefined) this.engine.journal.push(`mount volumes of ${task.id}`);
          return new Map<string, VolumeLocation>();
        },
      },
      reporter: this.reporter,
      logger: silent,
    };
    this.executor = new TaskExecutor(parts);
    await this.executor.load();
    this.running = this.executor.run(this.stop.signal);
    return this.executor;
  }

  async end(): Promise<void> {
    this.stop.abort();
    await this.running;
  }

  /** As after a crash: a new process, and a network agent that knows nothing. */
  async restart(): Promise<TaskExecutor> {
    await this.clock.advance(1_000);
    await this.end();
    this.network = new FakeNetworkAgent();
    this.reported.clear();
    return await this.begin();
  }

  async assign(...tasks: Task[]): Promise<void> {
    this.executor?.takeSet(tasks);
    await this.clock.settle();
  }

  state(taskId: string): string | undefined {
    return this.reported.get(taskId)?.at(-1);
  }

  private async collect(): Promise<void> {
    await this.reporter.flush(async (updates) => {
      for (const { taskId, status } of updates) {
        if (status.pulledBytes !== undefined) this.pulled.push(status.pulledBytes);
        if (status.memoryKills !== undefined) this.killCounts.add(status.memoryKills.count);
        if (status.causedByNode === true) this.causedByNode.add(taskId);
        const known = this.reported.get(taskId) ?? [];
        this.reported.set(taskId, known);
        const line = status.error === '' ? status.state : `${status.state}: ${status.error}`;
        if (known.at(-1) !== line) known.push(line);
      }
    });
  }
}
