import { mkdirSync, rmSync } from 'node:fs';
import type { Node } from '@skep/contracts';
import type { CommandResult } from '../lab/command.ts';
import { runCommand } from '../lab/command.ts';
import { eventually } from '../lab/eventually.ts';
import { Lab } from '../lab/lab.ts';
import { LabError } from '../lab/lab-error.ts';
import type { LabHost } from '../lab/lab-host.ts';
import type { TestImage } from '../lab/test-image.ts';
import { ClusterNode, CURRENT_RELEASE, releasedProgram } from './cluster-node.ts';
import { withUnresolvedImages } from './unresolved-images.ts';

export interface LabClusterOptions {
  /** Name of the lab. */
  readonly name: string;
  readonly managerCount: number;
  /** Each gets a Docker Engine of its own. */
  readonly workerCount: number;
  /** Workers whose process runs but has not joined, after the others: for tests of joining itself. Default 0. */
  readonly spareWorkerCount?: number;
  /** Containers outlive their engine's daemon, as with Docker's `live-restore`. Default false, as Docker's. */
  readonly liveRestore?: boolean;
  readonly images?: readonly TestImage[];
  /** The directory of the release that the nodes and swarmctl start with. Default: the build of this checkout. */
  readonly release?: string;
  /** Added to the environment of every node's first process. */
  readonly environment?: Readonly<Record<string, string>>;
  readonly log?: (line: string) => void;
  readonly logDirectory?: string;
}

/** What swarmctl can speak to: a node's process, or the manager that a worker has started beside itself. */
export type LocalApi = Pick<ClusterNode, 'socketPath'>;

/** Engines pull over plain HTTP from registries on hosts of a lab, which is where labs have their addresses. */
const TRUST_LAB_REGISTRIES = ['--insecure-registry', '10.201.0.0/16'];

/** A command that hangs is a failure of the product; none needs this long. */
const COMMAND_TIMEOUT_MS = 240_000;

/**
 * A real cluster in a lab: the released manager and worker processes, joined by `swarmctl` as a user would. Hosts are
 * called m1, m2, … and w1, w2, …; the host `client` stands outside of the cluster.
 */
export class LabCluster {
  readonly lab: Lab;
  readonly managers: readonly ClusterNode[];
  readonly workers: readonly ClusterNode[];
  readonly spareWorkers: readonly ClusterNode[];
  /** The directory of the release whose swarmctl runs. */
  swarmctlRelease: string;
  readonly #log: (line: string) => void;

  private constructor(lab: Lab, options: LabClusterOptions) {
    this.lab = lab;
    this.#log = options.log ?? (() => undefined);
    const runDirectory = `/run/skep-lab/${options.name}/sockets`;
    rmSync(runDirectory, { recursive: true, force: true });
    mkdirSync(runDirectory, { recursive: true });
    this.managers = numbered('m', options.managerCount).map(
      (name) => new ClusterNode(lab.host(name), 'manager', runDirectory),
    );
    const workers = workerNames(options).map((name) => new ClusterNode(lab.host(name), 'worker', runDirectory));
    this.workers = workers.slice(0, options.workerCount);
    this.spareWorkers = workers.slice(options.workerCount);
    this.swarmctlRelease = options.release ?? CURRENT_RELEASE;
    for (const node of [...this.managers, ...workers]) node.release = this.swarmctlRelease;
  }

  /** Makes the lab, starts every process, and joins them; nothing is left behind when that fails. */
  static async create(options: LabClusterOptions): Promise<LabCluster> {
    const engine = { arguments: TRUST_LAB_REGISTRIES, liveRestore: options.liveRestore ?? false };
    const lab = await Lab.create({
      name: options.name,
      hosts: [
        ...numbered('m', options.managerCount).map((name) => ({ name })),
        ...workerNames(options).map((name) => ({ name, engine })),
      ],
      clients: ['client'],
      ...(options.images === undefined ? {} : { images: options.images }),
      ...(options.log === undefined ? {} : { log: options.log }),
      ...(options.logDirectory === undefined ? {} : { logDirectory: options.logDirectory }),
    });
    try {
      const cluster = new LabCluster(lab, options);
      await cluster.#start(options.environment);
      return cluster;
    } catch (error) {
      await lab.destroy();
      throw error;
    }
  }

  /** The host outside of the cluster. */
  get client(): LabHost {
    return this.lab.host('client');
  }

  node(name: string): ClusterNode {
    const found = [...this.managers, ...this.workers, ...this.spareWorkers].find((node) => node.name === name);
    if (found === undefined) throw new LabError('bad-request', `The cluster has no node "${name}".`);
    return found;
  }

  /** Runs swarmctl against a manager's local socket: the first that runs, unless one is named. */
  async swarmctl(
    args: readonly string[],
    on?: LocalApi,
    environment: Readonly<Record<string, string>> = {},
  ): Promise<CommandResult> {
    const node = on ?? this.managers.find((manager) => manager.isRunning);
    if (node === undefined) throw new LabError('bad-request', 'No manager runs.');
    return await runCommand([releasedProgram('swarmctl', this.swarmctlRelease), ...withUnresolvedImages(args)], {
      // Node.js would parse the machine's extra certificates at each of thousands of starts.
      env: { SKEP_HOST: `unix://${node.socketPath}`, NODE_EXTRA_CA_CERTS: '', ...environment },
      timeoutMs: COMMAND_TIMEOUT_MS,
    });
  }

  /** As `swarmctl`, for set-up: a failing command is an error, and new services are monitored briefly. */
  async mustSwarmctl(
    args: readonly string[],
    on?: LocalApi,
    environment: Readonly<Record<string, string>> = {},
  ): Promise<string> {
    const result = await this.swarmctl(withShortMonitor(args), on, environment);
    if (result.code !== 0) {
      throw new LabError(
        'command-failed',
        `swarmctl ${args.join(' ')}: exit ${result.code}\n${result.stderr}${result.stdout}`,
      );
    }
    return result.stdout;
  }

  /** The JSON a command prints with `--format json`. */
  async swarmctlJson<T>(args: readonly string[], on?: LocalApi): Promise<T> {
    return JSON.parse(await this.mustSwarmctl([...args, '--format', 'json'], on)) as T;
  }

  async destroy(): Promise<void> {
    await this.lab.destroy();
  }

  async #start(environment: LabClusterOptions['environment']): Promise<void> {
    const [first, ...others] = this.managers;
    if (first === undefined) throw new LabError('bad-request', 'A cluster needs a manager.');
    await Promise.all([...this.managers, ...this.workers, ...this.spareWorkers].map((node) => node.start(environment)));
    await this.mustSwarmctl(['init', '--advertise-addr', first.host.address], first);
    const managerToken = (await this.mustSwarmctl(['join-token', 'manager', '--quiet'], first)).trim();
    const workerToken = (await this.mustSwarmctl(['join-token', 'worker', '--quiet'], first)).trim();
    const join = (node: ClusterNode, token: string): Promise<string> =>
      this.mustSwarmctl(
        ['join', '--token', token, '--advertise-addr', node.host.address, `${first.host.address}:2377`],
        node,
      );
    // Members are added one at a time by design; workers may come all at once.
    for (const manager of others) await join(manager, managerToken);
    await Promise.all(this.workers.map((worker) => join(worker, workerToken)));
    await this.#whenReady(this.workers);
    this.#log(`${this.managers.length} managers and ${this.workers.length} workers have joined`);
  }

  /** A worker that has joined gets tasks once the leader has heard from it, which can take a busy machine seconds. */
  async #whenReady(workers: readonly ClusterNode[]): Promise<void> {
    const look = async (): Promise<void> => {
      const nodes = await this.swarmctlJson<readonly Node[]>(['node', 'ls']);
      const ready = new Set(nodes.map((node) => node.status.state === 'ready' && node.description?.hostname));
      const missing = workers.filter(({ name }) => !ready.has(name)).map(({ name }) => name);
      if (missing.length > 0) throw new LabError('deadline', `not ready: ${missing.join(', ')}`);
    };
    await eventually(look, { timeoutMs: COMMAND_TIMEOUT_MS, what: 'every worker is ready' });
  }
}

function workerNames(options: LabClusterOptions): string[] {
  return numbered('w', options.workerCount + (options.spareWorkerCount ?? 0));
}

function numbered(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${prefix}${index + 1}`);
}

/** `service create` waits out the monitor period, whose default would cost the suite minutes. Jobs have none. */
function withShortMonitor(args: readonly string[]): readonly string[] {
  const [group, verb, ...rest] = args;
  if (group !== 'service' || verb !== 'create') return args;
  const isExempt = rest.some((arg) => arg.startsWith('--update-monitor') || /(replicated|global)-job$/.test(arg));
  return isExempt ? args : [group, verb, '--update-monitor', '1s', ...rest];
}
