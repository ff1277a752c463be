import { type EngineClient, mustRunCommand } from '@skep/testing';
import type { BenchCluster } from './bench-cluster.ts';

const COMMAND_TIMEOUT_MS = 120_000;
const CALL_OPTIONS = { deadlineMs: 5_000 };

/** Skep or Docker Swarm. Changes go through its own command line, and questions through its API, which costs less. */
export abstract class Orchestrator {
  abstract readonly name: string;
  /** Skep and Swarm share the engines, so their networks need different subnets: the first two bytes of these. */
  protected abstract readonly subnetPrefix: string;
  protected abstract readonly serviceFlags: readonly string[];
  #overlayCount = 0;

  /** Both command lines take the same arguments. */
  abstract run(args: readonly string[]): Promise<unknown>;

  /** Excludes the tasks of a node that is down. */
  abstract runningTasks(service: string): Promise<number>;

  abstract updateState(service: string): Promise<string | undefined>;

  abstract areNodesReady(): Promise<boolean>;

  /** Returns the network's full name. */
  async createOverlay(suffix: string): Promise<string> {
    const name = `${this.name}-${suffix}`;
    const subnet = `${this.subnetPrefix}.${this.#overlayCount}.0/24`;
    this.#overlayCount += 1;
    await this.run(['network', 'create', '--driver', 'overlay', '--subnet', subnet, name]);
    return name;
  }

  /** Does not wait for the tasks. */
  createService(name: string, args: readonly string[]): Promise<unknown> {
    return this.run([
      'service',
      'create',
      '--detach',
      '--no-resolve-image',
      '--name',
      name,
      ...this.serviceFlags,
      ...args,
    ]);
  }
}

export class Skep extends Orchestrator {
  readonly name = 'skep';
  protected readonly subnetPrefix = '10.71';
  protected readonly serviceFlags = [];
  readonly #cluster: BenchCluster;

  constructor(cluster: BenchCluster) {
    super();
    this.#cluster = cluster;
  }

  /** Avoids `mustSwarmctl`, which shortens the default monitor period. */
  async run(args: readonly string[]): Promise<void> {
    const { code, stderr } = await this.#cluster.lab.swarmctl(args);
    if (code !== 0) throw new Error(`swarmctl ${args.join(' ')} exited with ${code}: ${stderr}`);
  }

  async runningTasks(reference: string): Promise<number> {
    return (await this.#cluster.control.getService({ reference }, CALL_OPTIONS)).status.runningTasks;
  }

  async updateState(reference: string): Promise<string | undefined> {
    return (await this.#cluster.control.getService({ reference }, CALL_OPTIONS)).service.updateStatus?.state;
  }

  async areNodesReady(): Promise<boolean> {
    const { nodes } = await this.#cluster.control.listNodes({ pageSize: 0, pageToken: '' }, CALL_OPTIONS);
    const ready = nodes.filter(({ status }) => status.state === 'ready').map((node) => node.description?.hostname);
    return this.#cluster.lab.workers.every(({ name }) => ready.includes(name));
  }
}

export class Swarm extends Orchestrator {
  readonly name = 'swarm';
  protected readonly subnetPrefix = '10.72';
  /** Swarm's virtual IPs need IPVS, which not every kernel has. DNS round robin spares it that set-up. */
  protected readonly serviceFlags = ['--endpoint-mode', 'dnsrr'];
  readonly #docker: string;
  readonly #leader: EngineClient;

  /** `docker` is the path of Docker's command line. */
  constructor(docker: string, leader: EngineClient) {
    super();
    this.#docker = docker;
    this.#leader = leader;
  }

  run(args: readonly string[]): Promise<string> {
    const host = `unix://${this.#leader.socketPath}`;
    return mustRunCommand([this.#docker, '--host', host, ...args], { timeoutMs: COMMAND_TIMEOUT_MS });
  }

  async runningTasks(name: string): Promise<number> {
    const filters = encodeURIComponent(JSON.stringify({ service: [name], 'desired-state': ['running'] }));
    const tasks = await this.#leader.json<{ Status: { State: string } }[]>('GET', `/tasks?filters=${filters}`);
    return tasks.filter(({ Status }) => Status.State === 'running').length;
  }

  async updateState(name: string): Promise<string | undefined> {
    const service = await this.#leader.json<{ UpdateStatus?: { State: string } }>('GET', `/services/${name}`);
    return service.UpdateStatus?.State;
  }

  async areNodesReady(): Promise<boolean> {
    const nodes = await this.#leader.json<{ Status: { State: string } }[]>('GET', '/nodes');
    return nodes.every(({ Status }) => Status.State === 'ready');
  }
}
