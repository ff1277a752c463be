import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { runCommand } from './command.ts';
import { startContainerd } from './containerd.ts';
import { chosenEngine } from './engine-choice.ts';
import { EngineClient } from './engine-client.ts';
import { eventually, pause } from './eventually.ts';
import { LabError } from './lab-error.ts';
import type { Launcher, ProcessExit } from './lab-process.ts';
import { LabProcess } from './lab-process.ts';
import { readProcess } from './process-table.ts';

/** A daemon starts in a fraction of a second; eight at once on a busy machine with a cold disk took under ten. */
const START_TIMEOUT_MS = 60_000;

/** How long a stopping daemon gives its containers before it kills them. */
const CONTAINER_STOP_SECONDS = 5;

/** The kernel ends containerd right with its daemon; a busy machine may take a moment to get there. */
const CONTAINERD_END_TIMEOUT_MS = 2_000;

const MACHINE_CONTAINERD_SOCKET = '/run/containerd/containerd.sock';

export interface EngineOptions {
  /** Containers outlive the daemon when it stops, as with Docker's `live-restore`. Default false, as Docker's. */
  readonly liveRestore?: boolean;
  /** More words for the daemon's command line. */
  readonly arguments?: readonly string[];
}

export interface EngineSite {
  readonly launcher: Launcher;
  /** Sockets and run-time state. */
  readonly runDirectory: string;
  /** Images and layers, in "engine" below it. */
  readonly dataDirectory: string;
  /** Parent of the containers' cgroups, without a leading slash. */
  readonly cgroup: string;
  readonly log: (line: string) => void;
}

/**
 * The Docker Engine of one host: a stock dockerd with its own containerd, data and sockets, which shares nothing with
 * other engines on this machine but the kernel. Only its network namespace differs from this process's.
 */
export class LabEngine {
  readonly socketPath: string;
  readonly client: EngineClient;
  readonly #site: EngineSite;
  readonly #options: EngineOptions;
  #daemon: LabProcess | undefined;
  #containerd: LabProcess | undefined;

  constructor(site: EngineSite, options: EngineOptions) {
    this.#site = site;
    this.#options = options;
    this.socketPath = `${site.runDirectory}/docker.sock`;
    this.client = new EngineClient(this.socketPath);
  }

  get running(): boolean {
    return this.#daemon !== undefined && this.#daemon.exit === undefined;
  }

  /** Starts the daemon and waits until it answers. Does nothing if it runs. */
  async start(): Promise<void> {
    if (this.running) return;
    const { launcher, runDirectory, dataDirectory, log } = this.#site;
    const startedAt = performance.now();
    mkdirSync(runDirectory, { recursive: true });
    mkdirSync(dataDirectory, { recursive: true });
    const argv = [...(await this.#commandLine()), ...(await this.#maybeStartContainerd())];
    // A killed daemon leaves these behind, and would take its own old number, recycled, for a running daemon.
    rmSync(`${runDirectory}/docker.pid`, { force: true });
    rmSync(this.socketPath, { force: true });
    // dockerd would wait for a dead containerd to answer while its exit code has not been collected yet.
    if (readProcess(this.#containerdPid()) === undefined) {
      rmSync(`${runDirectory}/exec/containerd/containerd.pid`, { force: true });
    }
    const env = chosenEngine() === 'containerd' ? { DOCKER_MIN_API_VERSION: '1.44' } : {};
    const daemon = await LabProcess.start(launcher, argv, { what: 'dockerd', env });
    this.#daemon = daemon;
    await eventually(
      async () => {
        // Not worth another attempt, so it ends the wait from within by being an answer.
        if (daemon.exit !== undefined) return 'ended';
        return existsSync(this.socketPath) && (await this.client.ping()) && 'ready';
      },
      { timeoutMs: START_TIMEOUT_MS, what: `the engine of "${launcher.host}" answering`, intervalMs: 25 },
    );
    if (daemon.exit !== undefined) {
      throw new LabError('engine', `The engine of "${launcher.host}" ended while starting:\n${daemon.logTail()}`);
    }
    const info = await this.client.json<{ Driver: string; CgroupVersion?: string; ServerVersion: string }>(
      'GET',
      '/info',
    );
    const tookMs = Math.round(performance.now() - startedAt);
    const facts = `version ${info.ServerVersion}, storage ${info.Driver}, cgroup v${info.CgroupVersion ?? '1'}`;
    log(`engine of "${launcher.host}" ready in ${tookMs} ms (${facts})`);
  }

  /** Stops the daemon in order; without `liveRestore` its containers stop as well. */
  async stop(): Promise<ProcessExit | undefined> {
    const daemon = this.#daemon;
    this.#daemon = undefined;
    const exit = await daemon?.stop('SIGTERM', (CONTAINER_STOP_SECONDS + 10) * 1000);
    await this.#containerd?.stop();
    return exit;
  }

  /**
   * Kills the daemon alone, as a crash would. Containers live on; the daemon's own containerd, which asked the kernel
   * to end with its parent, does not.
   */
  async kill(): Promise<void> {
    const daemon = this.#daemon;
    this.#daemon = undefined;
    await daemon?.kill();
    await this.#containerdEnds();
  }

  /** Forgets a daemon that was killed together with everything else on its host. */
  async forget(): Promise<void> {
    await Promise.all([this.#daemon?.exited, this.#containerd?.exited]);
    this.#daemon = undefined;
  }

  /**
   * dockerd starts its own containerd only if the machine runs none. Otherwise it would put the lab's containers and
   * images among those of the machine's Docker, so the lab starts one. Returns dockerd's flags for it.
   */
  async #maybeStartContainerd(): Promise<string[]> {
    const isGiven = this.#options.arguments?.some((flag) => flag.startsWith('--containerd=')) === true;
    if (isGiven || !existsSync(MACHINE_CONTAINERD_SOCKET)) return [];
    const { launcher, runDirectory, dataDirectory } = this.#site;
    // The places that dockerd would choose, which the teardown and the tests of full disks rely on.
    const socket = `${runDirectory}/exec/containerd/containerd.sock`;
    const root = `${dataDirectory}/engine/containerd/daemon`;
    if (this.#containerd === undefined || this.#containerd.exit !== undefined) {
      mkdirSync(root, { recursive: true });
      this.#containerd = await startContainerd({ root, socket }, (argv) => LabProcess.start(launcher, argv, {}));
    }
    return [`--containerd=${socket}`];
  }

  /** Waits until containerd is gone. One that stays is left alone: the next daemon will use it. */
  async #containerdEnds(): Promise<void> {
    for (let wait = 0; wait < CONTAINERD_END_TIMEOUT_MS; wait += 10) {
      if (readProcess(this.#containerdPid()) === undefined) return;
      await pause(10);
    }
  }

  #containerdPid(): number {
    const path = `${this.#site.runDirectory}/exec/containerd/containerd.pid`;
    return existsSync(path) ? Number(readFileSync(path, 'utf8')) : 0;
  }

  async #commandLine(): Promise<string[]> {
    const { runDirectory, dataDirectory, cgroup } = this.#site;
    const configFile = `${runDirectory}/daemon.json`;
    // The machine's own /etc/docker/daemon.json is meant for another daemon. Engines before 23 keep an identity in
    // /etc/docker unless told otherwise; later ones refuse to be told.
    const settings = (await engineMajorVersion()) < 23 ? { 'deprecated-key-path': `${dataDirectory}/key.json` } : {};
    const store = chosenEngine() === 'containerd' ? { features: { 'containerd-snapshotter': true } } : {};
    writeFileSync(configFile, JSON.stringify({ ...settings, ...store }));
    return [
      'dockerd',
      `--config-file=${configFile}`,
      `--host=unix://${this.socketPath}`,
      `--data-root=${dataDirectory}/engine`,
      `--exec-root=${runDirectory}/exec`,
      `--pidfile=${runDirectory}/docker.pid`,
      `--cgroup-parent=/${cgroup}`,
      // The lab removes the containers' cgroups as directories, so no other manager may hold them.
      '--exec-opt=native.cgroupdriver=cgroupfs',
      '--iptables=true',
      `--shutdown-timeout=${CONTAINER_STOP_SECONDS}`,
      ...(this.#options.liveRestore === true ? ['--live-restore'] : []),
      ...(this.#options.arguments ?? []),
    ];
  }
}

/** The major version of the daemon on the PATH. */
async function engineMajorVersion(): Promise<number> {
  const { stdout } = await runCommand(['dockerd', '--version']);
  const major = Number(/version (\d+)\./.exec(stdout)?.[1]);
  if (Number.isSafeInteger(major)) return major;
  throw new LabError('engine', `Cannot read dockerd's version from "${stdout.trim()}".`);
}
