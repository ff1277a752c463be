import { mkdirSync } from 'node:fs';
import type { CommandOptions, CommandResult } from './command.ts';
import { runCommand } from './command.ts';
import type { EngineOptions } from './engine.ts';
import { LabEngine } from './engine.ts';
import type { EngineClient } from './engine-client.ts';
import { LabError } from './lab-error.ts';
import type { HostPlug } from './lab-network.ts';
import { enterNamespace } from './lab-network.ts';
import type { Launcher, SpawnOptions } from './lab-process.ts';
import { LabProcess } from './lab-process.ts';
import { killProcesses, labMarks, unmountBelow } from './lab-teardown.ts';
import { Probe } from './probe.ts';
import { findMarkedProcesses } from './process-table.ts';
import type { TestImage } from './test-image.ts';

/** What the lab hands to a host that it makes. */
export interface LabHostSite {
  readonly plug: HostPlug;
  readonly launcher: Launcher;
  readonly labName: string;
  readonly runDirectory: string;
  readonly dataDirectory: string;
  readonly cgroup: string;
  readonly engine: EngineOptions | undefined;
  readonly log: (line: string) => void;
}

/**
 * One simulated machine: a network namespace with one address of each kind, perhaps a Docker Engine, and the processes
 * started on it. It shares file system, users and process numbers with this machine; only the network is its own.
 */
export class LabHost {
  readonly name: string;
  /** IPv4 address on the lab's network. */
  readonly address: string;
  /** IPv6 address on the lab's network. */
  readonly ipv6Address: string;
  /** The namespace's name, as `ip netns` knows it. */
  readonly netns: string;
  readonly netnsPath: string;
  /** A directory for the state of processes on this host; removed with the lab. */
  readonly directory: string;
  /** Where logs of processes on this host go by default. */
  readonly logDirectory: string;
  readonly #site: LabHostSite;
  readonly #engine: LabEngine | undefined;
  readonly #containerProbes: Probe[] = [];
  readonly #probe: Probe;

  constructor(site: LabHostSite) {
    const { plug, launcher, runDirectory, dataDirectory, cgroup, log } = site;
    this.#site = site;
    this.name = plug.host;
    this.address = plug.address;
    this.ipv6Address = plug.ipv6Address;
    this.netns = plug.namespace;
    this.netnsPath = `/run/netns/${plug.namespace}`;
    this.directory = `${dataDirectory}/state`;
    this.logDirectory = `${launcher.logDirectory}/${plug.host}`;
    mkdirSync(this.directory, { recursive: true });
    mkdirSync(this.logDirectory, { recursive: true });
    mkdirSync(runDirectory, { recursive: true });
    this.#probe = new Probe(this.netnsPath, `host "${this.name}"`);
    if (site.engine !== undefined) {
      this.#engine = new LabEngine({ launcher, runDirectory, dataDirectory, cgroup, log }, site.engine);
    }
  }

  get hasEngine(): boolean {
    return this.#engine !== undefined;
  }

  /** Path of the engine's unix socket, reachable from anywhere on this machine. */
  get dockerSocket(): string {
    return this.#mustHaveEngine().socketPath;
  }

  /** The engine's own API, to prepare this host and to see what really runs on it. */
  get engine(): EngineClient {
    return this.#mustHaveEngine().client;
  }

  /** The words before a command line that run it on this host, for a caller that starts processes itself. */
  get enterCommand(): readonly string[] {
    return enterNamespace(this.netns);
  }

  /** Runs a command on this host to its end. A failing command is a result; see `runCommand` for errors. */
  exec(argv: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
    return runCommand([...enterNamespace(this.netns), ...argv], options);
  }

  /** Starts a long-running process on this host; it is killed with the lab at the latest. */
  spawn(argv: readonly string[], options: SpawnOptions = {}): Promise<LabProcess> {
    return LabProcess.start(this.#site.launcher, argv, options);
  }

  /** The numbers of the processes on this host, with those in its containers. */
  pids(): number[] {
    return findMarkedProcesses(labMarks(this.#site.labName, this.name)).map(({ pid }) => pid);
  }

  /** Starts the engine and waits until it answers; does nothing if it runs. */
  startEngine(): Promise<void> {
    return this.#mustHaveEngine().start();
  }

  /** Stops the engine in order, and its containers unless it was given `liveRestore`. */
  async stopEngine(): Promise<void> {
    await this.#mustHaveEngine().stop();
  }

  /** Kills the daemon alone; its containers live on. */
  async killEngine(): Promise<void> {
    await this.#mustHaveEngine().kill();
  }

  /** Gives the engine an image. */
  importImage(image: TestImage): Promise<void> {
    return this.engine.importImage(image.archive, image.reference, image.changes);
  }

  /** Requests from this host's network. */
  probe(): Probe {
    return this.#probe;
  }

  /** Requests from inside a running container's network, where service addresses of its networks work. */
  async containerProbe(container: string): Promise<Probe> {
    const { State } = await this.engine.inspect(container);
    if (!State.Running) {
      throw new LabError(
        'bad-request',
        `Cannot probe from container "${container}": it is ${State.Status}, want it running.`,
      );
    }
    const probe = new Probe(`/proc/${State.Pid}/ns/net`, `container "${container.slice(0, 12)}" on "${this.name}"`);
    this.#containerProbes.push(probe);
    return probe;
  }

  /**
   * Kills every process on this host at once, containers included. Its kernel still answers, refusing connections; a
   * machine without power falls silent, which is `lab.crash(host)`. Its files stay; `startEngine` and `spawn` bring it
   * back. Its probe is killed too and starts anew when it is asked.
   */
  async crash(): Promise<void> {
    const { labName, runDirectory, dataDirectory } = this.#site;
    await killProcesses(`${labName}/${this.name}`, () => findMarkedProcesses(labMarks(labName, this.name)));
    await this.#engine?.forget();
    await this.closeProbes();
    // A machine that comes back has no mounts of the last boot; the engine makes its own again.
    await unmountBelow([runDirectory, dataDirectory]);
  }

  /** Ends the helper processes of all probes of this host. */
  async closeProbes(): Promise<void> {
    await Promise.all([this.#probe, ...this.#containerProbes.splice(0)].map((probe) => probe.close()));
  }

  #mustHaveEngine(): LabEngine {
    if (this.#engine !== undefined) return this.#engine;
    throw new LabError('bad-request', `Host "${this.name}" has no engine: it was created without "engine: true".`);
  }
}
