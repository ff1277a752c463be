import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { mustExist } from '@skep/base';
import { EngineClient, eventually, type LabHost, mustRunCommand, releasedProgram } from '@skep/testing';
import { SwarmPeer } from './swarm.ts';

const TIMEOUT_MS = 180_000;

/** A cluster of Skep or Docker Swarm. Changes go through its command line, and polls through the Docker API. */
export abstract class Orchestrator {
  readonly name: string;
  /** Each has an engine and runs tasks. The first is the leader. */
  readonly hosts: readonly LabHost[];
  abstract readonly client: readonly string[];
  abstract readonly dockerApi: EngineClient;
  /** What `service create` and an attached `stack deploy` need in this system. */
  abstract readonly serviceFlags: readonly string[];
  abstract readonly deployFlags: readonly string[];

  constructor(name: string, hosts: readonly LabHost[]) {
    this.name = name;
    this.hosts = hosts;
  }

  /** The first `managerCount` hosts become managers. */
  abstract start(managerCount: number): Promise<void>;

  /** The system's processes on a host, without the engine. */
  abstract pidsOn(host: LabHost): readonly number[];

  get leader(): LabHost {
    return mustExist(this.hosts[0], 'the first host');
  }

  get last(): LabHost {
    return mustExist(this.hosts.at(-1), 'the last host');
  }

  get engines(): EngineClient[] {
    return this.hosts.map(({ engine }) => engine);
  }

  /** Runs the system's client. swarmctl and docker take the same arguments. */
  run(...args: readonly string[]): Promise<string> {
    return mustRunCommand([...this.client, ...args], { timeoutMs: TIMEOUT_MS });
  }

  createOverlay(name: string): Promise<string> {
    return this.run('network', 'create', '--driver', 'overlay', name);
  }

  /** Does not wait for the tasks. */
  createService(name: string, ...args: readonly string[]): Promise<string> {
    return this.run('service', 'create', '-d', '--no-resolve-image', '--name', name, ...this.serviceFlags, ...args);
  }

  async waitForTasks(service: string, count: number): Promise<void> {
    const filters = encodeURIComponent(JSON.stringify({ service: [service], 'desired-state': ['running'] }));
    await this.#waitUntil(`${count} tasks of ${service} run`, async () => {
      const tasks = await this.dockerApi.json<{ Status: { State: string } }[]>('GET', `/tasks?filters=${filters}`);
      return tasks.filter(({ Status }) => Status.State === 'running').length === count;
    });
  }

  async waitForUpdate(name: string): Promise<void> {
    await this.#waitUntil(`${name} is updated`, async () => {
      const service = await this.dockerApi.json<{ UpdateStatus?: { State: string } }>('GET', `/services/${name}`);
      return service.UpdateStatus?.State === 'completed';
    });
  }

  /** Avoids the Docker API, whose first request makes an idle manager of Skep larger. */
  async waitForNodes(): Promise<void> {
    await this.#waitUntil('all nodes are ready', async () => {
      return (await this.run('node', 'ls')).match(/ Ready /g)?.length === this.hosts.length;
    });
  }

  async #waitUntil(what: string, isDone: () => Promise<boolean>): Promise<void> {
    await eventually(isDone, { timeoutMs: TIMEOUT_MS, what: `${this.name}: ${what}` });
  }
}

/** As the packages install it, with default settings. */
export class Skep extends Orchestrator {
  readonly program = `${releaseOn(this.leader)}/bin/swarmctl`;
  readonly client = this.#clientOf(this.leader, 'manager');
  readonly dockerApi = new EngineClient(socketOn(this.leader, 'docker-api'));
  readonly serviceFlags = [];
  readonly deployFlags = ['--no-resolve-image'];
  readonly #pids = new Map<LabHost, number[]>();

  async start(managerCount: number): Promise<void> {
    const roleOf = (host: LabHost): Role => (this.hosts.indexOf(host) < managerCount ? 'manager' : 'worker');
    await Promise.all(this.hosts.map((host) => this.#startProcesses(host, roleOf(host))));
    await this.run('init', '--advertise-addr', this.leader.address);
    for (const host of this.hosts.slice(1)) {
      const token = (await this.run('join-token', roleOf(host), '--quiet')).trim();
      const join = ['join', '--token', token, '--advertise-addr', host.address, `${this.leader.address}:2377`];
      await mustRunCommand([...this.#clientOf(host, roleOf(host)), ...join]);
    }
  }

  pidsOn(host: LabHost): readonly number[] {
    return this.#pids.get(host) ?? [];
  }

  #clientOf(host: LabHost, role: Role): string[] {
    return [this.program, '--host', `unix://${socketOn(host, role)}`];
  }

  async #startProcesses(host: LabHost, role: Role): Promise<void> {
    const env = {
      SKEP_STATE_DIR: `${host.directory}/skep`,
      SKEP_MANAGER_SOCKET: socketOn(host, 'manager'),
      SKEP_WORKER_SOCKET: socketOn(host, 'worker'),
      SKEP_DOCKER_SOCKET: host.dockerSocket,
      SKEP_SECRETS_DIR: `${host.directory}/secrets`,
      SKEP_CSI_DIR: `${host.directory}/csi`,
    };
    for (const kind of new Set([role, 'worker'] as const)) {
      const program = releasedProgram(`skep-${kind}`, releaseOn(host));
      const { pid } = await host.spawn([program, '--hostname', host.name], { env });
      this.#pids.set(host, [...this.pidsOn(host), pid]);
      await eventually(() => existsSync(socketOn(host, kind)), { timeoutMs: TIMEOUT_MS, what: `the ${kind} listens` });
    }
  }
}

export class Swarm extends Orchestrator {
  readonly dockerApi = this.leader.engine;
  readonly client = dockerOn(this);
  /** Swarm's virtual IPs need IPVS, which not every kernel has. DNS round robin spares it that set-up. */
  readonly serviceFlags = ['--endpoint-mode', 'dnsrr'];
  readonly deployFlags = ['--resolve-image=never', '--detach=false'];

  async start(managerCount: number): Promise<void> {
    (await SwarmPeer.start(this.hosts, 1, managerCount)).close();
  }

  pidsOn(): readonly number[] {
    return [];
  }
}

type Role = 'manager' | 'worker';

/** Where Skep is installed. Hosts that ran the same files would share their pages, and so have a smaller PSS. */
export function releaseOn(host: LabHost): string {
  return `${host.directory}/lib/skep`;
}

export function socketOn(host: LabHost, name: Role | 'docker-api'): string {
  return `${dirname(host.dockerSocket)}/${name}.sock`;
}

/** containerd is the daemon's child. Containers and their shims are not. */
export function enginePid(host: LabHost): number {
  return Number(readFileSync(`${dirname(host.dockerSocket)}/docker.pid`, 'utf8'));
}

/** Docker's command line, on the cluster's Docker API. */
export function dockerOn({ dockerApi }: Orchestrator): string[] {
  return ['docker', '--host', `unix://${dockerApi.socketPath}`];
}
