import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { eventually, LabError, releasedProgram } from '@skep/testing';

const START_TIMEOUT_MS = 60_000;

/** Kills the process group when its standard input closes, so that a manager never outlives the demo. */
const WHILE_INPUT_IS_OPEN = 'exec 3<&0; (read line <&3; kill -KILL 0) & exec "$@"';

/** The built manager program, listening on 127.0.0.1 only. */
export class LoopbackManager {
  readonly socketPath: string;
  readonly #name: string;
  readonly #prefix: string;
  #child: ChildProcess | undefined;

  constructor(name: string, directory: string) {
    this.#name = name;
    this.#prefix = `${directory}/${name}`;
    this.socketPath = `${this.#prefix}/manager.sock`;
  }

  get isRunning(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null;
  }

  async start(): Promise<void> {
    const flags = [
      `--hostname=${this.#name}`,
      `--state-dir=${this.#prefix}/state`,
      `--socket=${this.socketPath}`,
      '--docker-api-address=off',
      `--dashboard-address=${await freeAddress()}`,
      `--metrics-address=${await freeAddress()}`,
    ];
    const logFile = `${this.#prefix}.log`;
    const log = openSync(logFile, 'a');
    const words = ['-c', WHILE_INPUT_IS_OPEN, 'sh', releasedProgram('skep-manager'), ...flags];
    this.#child = spawn('sh', words, { stdio: ['pipe', log, log], detached: true });
    closeSync(log);
    const hasSettled = (): boolean => !this.isRunning || existsSync(this.socketPath);
    await eventually(hasSettled, { timeoutMs: START_TIMEOUT_MS, what: `the start of ${this.#name}` });
    if (!this.isRunning) {
      throw new LabError('command-failed', `${this.#name} ended while starting:\n${readFileSync(logFile, 'utf8')}`);
    }
  }

  async kill(): Promise<void> {
    if (this.#child?.kill('SIGKILL') === true) await once(this.#child, 'exit');
  }
}

/** A host:port on loopback that nothing listens on. */
export async function freeAddress(): Promise<string> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return `127.0.0.1:${port}`;
}
