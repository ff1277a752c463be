import { existsSync, mkdirSync } from 'node:fs';
import type { EngineOptions } from './engine.ts';
import { LabError } from './lab-error.ts';
import { LabGuard } from './lab-guard.ts';
import { LabHost } from './lab-host.ts';
import type { NetworkPlan } from './lab-network.ts';
import {
  CLIENT_COUNT_MAX,
  createNetwork,
  HOST_COUNT_MAX,
  planNamespaces,
  planNetwork,
  setPort,
} from './lab-network.ts';
import { isLabStale, LabRecord, readLabState, withLabLock } from './lab-registry.ts';
import { labPaths, nameProblem } from './lab-state.ts';
import { reapStaleLabs, removeLab } from './lab-teardown.ts';
import type { TestImage } from './test-image.ts';

export interface LabHostOptions {
  readonly name: string;
  /** Gives the host a Docker Engine, started with the lab. */
  readonly engine?: boolean | EngineOptions;
}

export interface LabOptions {
  /** Unique among the labs that live at one time on this machine; 1 to 24 characters of a-z, 0-9 and "-". */
  readonly name: string;
  readonly hosts: readonly LabHostOptions[];
  /** Hosts without a role in the cluster: they only make requests. Their addresses start at .100. */
  readonly clients?: readonly string[];
  /** Images that every engine gets, in parallel, before the lab is ready. */
  readonly images?: readonly TestImage[];
  /** Told what the lab does, a line at a time. */
  readonly log?: (line: string) => void;
  /** Where processes log. Default: below the lab's own directory, removed with it. One given here is kept. */
  readonly logDirectory?: string;
  /** Whether a helper process removes the lab when this process dies without having done so. Default true. */
  readonly guard?: boolean;
}

/**
 * Several machines on one: each host is a network namespace on a common switch, with its own address and, if asked, its
 * own stock Docker Engine. Everything is real but the number of computers; the machine's own network is left alone.
 * A lab needs root, and must be destroyed; should its process die first, its guard or the next lab removes it.
 */
export class Lab {
  readonly name: string;
  /** The lab's network, for example "10.201.3.0/24". */
  readonly subnet: string;
  readonly hosts: readonly LabHost[];
  readonly clients: readonly LabHost[];
  readonly logDirectory: string;
  readonly #plan: NetworkPlan;
  readonly #record: LabRecord;
  readonly #guard: LabGuard | undefined;
  #destroying: Promise<void> | undefined;
  #unhook: () => void = () => undefined;

  private constructor(record: LabRecord, plan: NetworkPlan, guard: LabGuard | undefined, options: LabOptions) {
    this.name = options.name;
    this.#record = record;
    this.#plan = plan;
    this.#guard = guard;
    this.subnet = `10.201.${record.state.subnet ?? 0}.0/24`;
    this.logDirectory = options.logDirectory ?? labPaths(this.name).logs;
    mkdirSync(this.logDirectory, { recursive: true });
    this.hosts = options.hosts.map((host) => this.#makeHost(host, options));
    this.clients = (options.clients ?? []).map((name) => this.#makeHost({ name }, options));
  }

  /**
   * Makes a lab and waits until every engine answers. Removes what a dead process left of a lab of this name; a lab of
   * this name with a living owner is an error of code 'in-use'. If anything fails, nothing is left behind.
   */
  static async create(options: LabOptions): Promise<Lab> {
    checkOptions(options);
    if (process.getuid?.() !== 0) throw new LabError('unavailable', 'A lab needs root to create network namespaces.');
    const { name, log = () => undefined } = options;
    const startedAt = performance.now();
    const hostNames = options.hosts.map((host) => host.name);
    const clientNames = options.clients ?? [];
    const record = await withLabLock(name, async () => {
      if (existsSync(labPaths(name).run)) {
        if (!isLabStale(name)) throw new LabError('in-use', inUse(name));
        await removeLab(name);
        log(`removed what an earlier process left of the lab "${name}"`);
      }
      return LabRecord.claim(name, planNamespaces(name, [...hostNames, ...clientNames]));
    });
    const guard = options.guard === false ? undefined : LabGuard.start(name, record.state.id);
    try {
      const subnet = await record.claimSubnet();
      const plan = planNetwork(name, subnet, { hosts: hostNames, clients: clientNames });
      await createNetwork(plan);
      const lab = new Lab(record, plan, guard, options);
      log(
        `lab "${name}": ${hostNames.length + clientNames.length} hosts on ${lab.subnet}, logs in ${lab.logDirectory}`,
      );
      await lab.#startEngines(options.images ?? []);
      log(`lab "${name}" ready in ${Math.round(performance.now() - startedAt)} ms`);
      return lab;
    } catch (error) {
      await withLabLock(name, () => removeLab(name));
      guard?.dismiss();
      throw error;
    }
  }

  /** Removes every lab on this machine whose owner is dead, and nothing else. Returns their names. */
  static reapStale(log?: (line: string) => void): Promise<string[]> {
    return reapStaleLabs(log);
  }

  /** A host or client by name. */
  host(name: string): LabHost {
    const host = [...this.hosts, ...this.clients].find((candidate) => candidate.name === name);
    if (host !== undefined) return host;
    const names = [...this.hosts, ...this.clients].map((candidate) => candidate.name);
    throw new LabError('bad-request', `The lab "${this.name}" has no host "${name}": it has ${names.join(', ')}.`);
  }

  /** Cuts a host off from all others by taking its port down at the switch. Its processes run on. Idempotent. */
  partition(host: LabHost | string): Promise<void> {
    return setPort(this.#plan, this.#plugOf(host), 'down');
  }

  /** Ends a partition. Idempotent. */
  heal(host: LabHost | string): Promise<void> {
    return setPort(this.#plan, this.#plugOf(host), 'up');
  }

  /**
   * A machine that loses its power: it falls silent (a partition), and every process and container on it is killed. Its
   * files stay. What merely dies while the machine stays up is `host.crash()`, or a process's `kill()`.
   */
  async crash(host: LabHost | string): Promise<void> {
    await this.partition(host);
    await this.host(typeof host === 'string' ? host : host.name).crash();
  }

  /**
   * The machine comes back: it is plugged in, and its engine, if it has one, starts. Other processes are the caller's.
   */
  async restart(host: LabHost | string): Promise<void> {
    await this.heal(host);
    const restarted = this.host(typeof host === 'string' ? host : host.name);
    if (restarted.hasEngine) await restarted.startEngine();
  }

  /** Gives every engine of the lab an image, in parallel. */
  async importImage(image: TestImage): Promise<void> {
    await Promise.all(this.hosts.filter((host) => host.hasEngine).map((host) => host.importImage(image)));
  }

  /** Kills and removes everything the lab has made. Idempotent; a second call waits for the first. */
  destroy(): Promise<void> {
    this.#destroying ??= this.#destroy();
    return this.#destroying;
  }

  /**
   * Destroys the lab before this process ends by SIGINT, SIGTERM or SIGHUP, so that whoever sent the signal finds the
   * machine clean when the process is gone. (In a worker thread signals do not arrive; there the guard does it.)
   */
  destroyOnExit(): void {
    const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
    const onSignal = (signal: NodeJS.Signals): void => {
      void this.destroy().finally(() => process.kill(process.pid, signal));
    };
    for (const signal of signals) process.on(signal, onSignal);
    this.#unhook = () => {
      for (const signal of signals) process.off(signal, onSignal);
    };
  }

  async #destroy(): Promise<void> {
    await Promise.all([...this.hosts, ...this.clients].map((host) => host.closeProbes()));
    await withLabLock(this.name, async () => {
      // Only this very lab: it may have been removed by hand, and made anew by another process.
      if (readLabState(this.name)?.id === this.#record.state.id) await removeLab(this.name);
    });
    this.#guard?.dismiss();
    this.#unhook();
  }

  async #startEngines(images: readonly TestImage[]): Promise<void> {
    const started = await Promise.allSettled(
      this.hosts
        .filter((host) => host.hasEngine)
        .map(async (host) => {
          await host.startEngine();
          await Promise.all(images.map((image) => host.importImage(image)));
        }),
    );
    // All must have settled before a failure may remove the lab: an engine in the middle of its start would survive it.
    for (const result of started) if (result.status === 'rejected') throw result.reason;
  }

  #makeHost(host: LabHostOptions, options: LabOptions): LabHost {
    const plug = this.#plugOf(host.name);
    const paths = labPaths(this.name);
    const engine = host.engine === true ? {} : host.engine === false ? undefined : host.engine;
    return new LabHost({
      plug,
      launcher: { record: this.#record, host: host.name, namespace: plug.namespace, logDirectory: this.logDirectory },
      labName: this.name,
      runDirectory: `${paths.run}/${host.name}`,
      dataDirectory: `${paths.data}/${host.name}`,
      cgroup: `${paths.cgroup}/${host.name}`,
      engine,
      log: options.log ?? (() => undefined),
    });
  }

  #plugOf(host: LabHost | string): NetworkPlan['plugs'][number] {
    const name = typeof host === 'string' ? host : host.name;
    const plug = this.#plan.plugs.find((candidate) => candidate.host === name);
    if (plug === undefined) throw new LabError('bad-request', `The lab "${this.name}" has no host "${name}".`);
    return plug;
  }
}

function checkOptions(options: LabOptions): void {
  const names = [...options.hosts.map((host) => host.name), ...(options.clients ?? [])];
  const problem = nameProblem('lab', options.name) ?? names.map((name) => nameProblem('host', name)).find(Boolean);
  if (problem !== undefined) throw new LabError('bad-request', problem);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (twice !== undefined) throw new LabError('bad-request', `Cannot create two hosts named "${twice}" in one lab.`);
  if (options.hosts.length > HOST_COUNT_MAX || (options.clients ?? []).length > CLIENT_COUNT_MAX) {
    throw new LabError(
      'bad-request',
      `Cannot create the lab: want at most ${HOST_COUNT_MAX} hosts and ${CLIENT_COUNT_MAX} clients.`,
    );
  }
}

function inUse(name: string): string {
  const owner = readLabState(name)?.owner.pid;
  return (
    `Cannot create the lab "${name}": process ${owner} has one of this name, ` +
    'want another name or that one destroyed.'
  );
}
