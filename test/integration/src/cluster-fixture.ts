import { RpcChannel } from '@skep/adapter-grpc';
import type { ControlMethods, GetManagerStatusResponse, Node, Task } from '@skep/contracts';
import type { RpcClient } from '@skep/ports';
import { buildTestImage, type ClusterNode, eventually, LabCluster, type LocalApi } from '@skep/testing';
import { afterAll, beforeAll } from 'vitest';

/** Every call of a test has one: a manager that hangs must fail the test, not hold it up. */
export const DEADLINE_MS = 10_000;
/**
 * The state of the world may take this long to become what a test wants; promises are shorter and are tested as such.
 */
export const SETTLE_TIMEOUT_MS = 150_000;

/** Its containers cannot be started. */
export const BROKEN_IMAGE = 'skep/web:broken';

/** A cluster for all tests of a file: made before the first, removed after the last. */
export function clusterForFile(
  name: string,
  size: {
    readonly managers: number;
    readonly workers: number;
    readonly spareWorkers?: number;
    /** Containers outlive their engine's daemon. */
    readonly liveRestore?: boolean;
    /** Also gives the engines BROKEN_IMAGE. */
    readonly brokenImage?: boolean;
  },
): ClusterFixture {
  const fixture = new ClusterFixture();
  beforeAll(async () => {
    const images = await Promise.all([buildTestImage(), buildTestImage({ version: '2' })]);
    if (size.brokenImage === true) {
      images.push({ ...(await buildTestImage({ version: 'broken' })), changes: ['CMD ["/bin/none"]'] });
    }
    fixture.cluster = await LabCluster.create({
      name,
      managerCount: size.managers,
      workerCount: size.workers,
      spareWorkerCount: size.spareWorkers ?? 0,
      liveRestore: size.liveRestore ?? false,
      images,
    });
  });
  afterAll(async () => {
    fixture.closeChannels();
    await fixture.maybeCluster?.destroy();
  });
  return fixture;
}

/** A cluster and ways to look at it. */
export class ClusterFixture {
  maybeCluster: LabCluster | undefined;
  readonly #channels = new Map<string, RpcChannel>();

  get cluster(): LabCluster {
    if (this.maybeCluster === undefined) throw new Error('the cluster was not made');
    return this.maybeCluster;
  }

  set cluster(cluster: LabCluster) {
    this.maybeCluster = cluster;
  }

  /** The control API of one manager, over its local socket. */
  control({ socketPath }: LocalApi): RpcClient<ControlMethods> {
    let channel = this.#channels.get(socketPath);
    if (channel === undefined) {
      channel = new RpcChannel({ address: `unix://${socketPath}` });
      this.#channels.set(socketPath, channel);
    }
    return channel.client<ControlMethods>('Control');
  }

  closeChannels(): void {
    for (const channel of this.#channels.values()) channel.close();
    this.#channels.clear();
  }

  status(manager: ClusterNode): Promise<GetManagerStatusResponse> {
    return this.control(manager).getManagerStatus({}, { deadlineMs: DEADLINE_MS });
  }

  /** The manager that leads, once one does. */
  leader(): Promise<ClusterNode> {
    return eventually(
      async () => {
        for (const manager of this.cluster.managers) {
          if (manager.isRunning && (await this.status(manager)).role === 'leader') return manager;
        }
        throw new Error('no manager leads');
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'a leader' },
    );
  }

  async followers(): Promise<ClusterNode[]> {
    const leader = await this.leader();
    return this.cluster.managers.filter((manager) => manager.isRunning && manager !== leader);
  }

  async nodes(on: LocalApi = this.anyManager()): Promise<readonly Node[]> {
    return (await this.control(on).listNodes({ pageSize: 0, pageToken: '' }, { deadlineMs: DEADLINE_MS })).nodes;
  }

  async tasks(service: string): Promise<readonly Task[]> {
    const tasks: Task[] = [];
    let pageToken = '';
    do {
      const request = { services: [service], nodes: [], desiredStates: [], pageSize: 0, pageToken };
      const page = await this.control(this.anyManager()).listTasks(request, { deadlineMs: DEADLINE_MS });
      tasks.push(...page.tasks);
      pageToken = page.nextPageToken;
    } while (pageToken !== '');
    return tasks;
  }

  async runningTasks(service: string): Promise<readonly Task[]> {
    return (await this.tasks(service)).filter(
      (task) => task.desiredState === 'running' && task.status.state === 'running' && task.stranded !== true,
    );
  }

  /** Waits until exactly so many tasks of the service run, and returns them. */
  running(service: string, count: number, timeoutMs = SETTLE_TIMEOUT_MS): Promise<readonly Task[]> {
    return eventually(
      async () => {
        const running = await this.runningTasks(service);
        if (running.length !== count) {
          const seen = (await this.tasks(service)).map((task) => `${task.status.state}: ${task.status.error}`);
          throw new Error(`${running.length} of ${count} run; all: ${seen.join('; ')}`);
        }
        return running;
      },
      { timeoutMs, what: `${count} running tasks of ${service}` },
    );
  }

  /** The host a task runs on. */
  async workerOf(task: Task): Promise<ClusterNode> {
    const node = (await this.nodes()).find((candidate) => candidate.id === task.nodeId);
    return this.cluster.node(node?.description?.hostname ?? '');
  }

  private anyManager(): ClusterNode {
    const manager = this.cluster.managers.find((candidate) => candidate.isRunning);
    if (manager === undefined) throw new Error('no manager runs');
    return manager;
  }
}

/** The container behind a task. */
export function containerOf(task: Task): string {
  const id = task.status.container?.containerId ?? '';
  if (id === '') throw new Error(`task ${task.id} has no container`);
  return id;
}
