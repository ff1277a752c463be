import { RpcChannel } from '@skep/adapter-grpc';
import type { ControlMethods, Task } from '@skep/contracts';
import type { RpcClient } from '@skep/ports';
import { type ClusterNode, eventually, LabCluster, type LabClusterOptions } from '@skep/testing';

const CALL_DEADLINE_MS = 10_000;
const SETTLE_TIMEOUT_MS = 120_000;

/** A container of a task, and where it runs. */
export interface RunningTask {
  readonly task: Task;
  readonly node: ClusterNode;
  readonly pid: number;
  /** In the first network of the task. */
  readonly address: string;
  /** On its node's gateway network. */
  readonly gatewayAddress: string;
}

/** A cluster in a lab, with the questions that benchmarks ask of it. */
export class BenchCluster {
  readonly lab: LabCluster;
  readonly control: RpcClient<ControlMethods>;
  readonly #channel: RpcChannel;

  private constructor(lab: LabCluster) {
    this.lab = lab;
    this.#channel = new RpcChannel({ address: `unix://${lab.managers[0]?.socketPath}` });
    this.control = this.#channel.client<ControlMethods>('Control');
  }

  static async create(options: LabClusterOptions): Promise<BenchCluster> {
    return new BenchCluster(await LabCluster.create(options));
  }

  /** `service create` with these words, and all its tasks once they run. */
  async createService(name: string, replicas: number, words: readonly string[]): Promise<RunningTask[]> {
    const head = ['service', 'create', '--detach', '--name', name, '--replicas', String(replicas)];
    await this.lab.mustSwarmctl([...head, ...words]);
    return await this.running(name, replicas);
  }

  /** Waits until exactly so many tasks of the service run. */
  async running(name: string, count: number): Promise<RunningTask[]> {
    const tasks = await eventually(
      async () => {
        const running = await this.#runningTasks(name);
        if (running.length !== count) throw new Error(`${running.length} run`);
        return running;
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: `${count} tasks of ${name} are running`, intervalMs: 50 },
    );
    return await Promise.all(tasks.map((task) => this.#locate(task)));
  }

  /** The service's virtual address in its first network. */
  async virtualIp(name: string): Promise<string> {
    const { service } = await this.control.getService({ reference: name }, { deadlineMs: CALL_DEADLINE_MS });
    const [first] = service.endpoint.virtualIps;
    if (first === undefined) throw new Error(`service ${name} has no virtual IP`);
    return first.address;
  }

  async destroy(): Promise<void> {
    this.#channel.close();
    await this.lab.destroy();
  }

  async #runningTasks(name: string): Promise<Task[]> {
    const request = { services: [name], nodes: [], desiredStates: [], pageSize: 0, pageToken: '' };
    const { tasks } = await this.control.listTasks(request, { deadlineMs: CALL_DEADLINE_MS });
    return tasks.filter((task) => task.desiredState === 'running' && task.status.state === 'running');
  }

  async #locate(task: Task): Promise<RunningTask> {
    const { nodes } = await this.control.listNodes({ pageSize: 0, pageToken: '' }, { deadlineMs: CALL_DEADLINE_MS });
    const hostname = nodes.find((node) => node.id === task.nodeId)?.description?.hostname ?? '';
    const node = this.lab.node(hostname);
    const inspection = await node.host.engine.inspect(task.status.container?.containerId ?? '');
    return {
      task,
      node,
      pid: inspection.State.Pid,
      address: task.networks[0]?.address ?? '',
      gatewayAddress: inspection.NetworkSettings.Networks['skep_gw']?.IPAddress ?? '',
    };
  }
}

/** The words before a command that run it in the network of a task's container. */
export function enterTask({ pid }: RunningTask): string[] {
  return ['nsenter', '-t', String(pid), '-n'];
}
