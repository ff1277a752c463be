import type { Node } from '@skep/contracts';
import { CliError } from '../cli/cli-error.ts';
import { formatSshAddress, type SshAddress } from '../ssh/address.ts';
import type { LoginOptions } from '../ssh/login.ts';
import { quote, RootShell, type ScriptOptions, type ScriptResult } from '../ssh/root-shell.ts';
import { FACTS_SCRIPT, type MachineFacts, parseFacts } from './machine-facts.ts';

/** Of a failed script's output, so many lines are shown. */
const LINES_SHOWN_MAX = 12;
/** The node's own processes, whatever context root has chosen there. */
export const SWARMCTL = 'SKEP_CONTEXT=default /usr/lib/skep/bin/swarmctl';

/** A node and its machine, as they were when a command began. */
export interface Target {
  readonly node: Node;
  readonly name: string;
  readonly machine: Machine;
  readonly facts: MachineFacts;
}

/** A machine that is reached as root over SSH. It logs in when it is first used, and again after a lost connection. */
export class Machine {
  readonly address: SshAddress;
  readonly #onWait: LoginOptions['onWait'];
  readonly #closed = new AbortController();
  #shell: RootShell | undefined;
  #turn: Promise<unknown> = Promise.resolve();

  constructor(address: SshAddress, onWait: LoginOptions['onWait']) {
    this.address = address;
    this.#onWait = onWait;
  }

  get name(): string {
    return formatSshAddress(this.address);
  }

  get isConnected(): boolean {
    return this.#shell?.isOpen === true;
  }

  /** Scripts run in the order of these calls. With `mayBeDown`, a refused login fails at once. */
  attempt(script: string, options?: ScriptOptions & { readonly mayBeDown?: boolean }): Promise<ScriptResult> {
    const result = this.#turn.then(async () => {
      const { signal } = this.#closed;
      const onWait = options?.mayBeDown === true ? undefined : this.#onWait;
      if (signal.aborted) throw new CliError('failed', `The work on ${this.name} has ended.`);
      if (this.#shell?.isOpen !== true) this.#shell = await RootShell.open(this.address, { signal, onWait });
      return this.#shell.run(script, options);
    });
    this.#turn = result.catch(() => undefined);
    return result;
  }

  /** Returns the script's output. If it fails, throws CliError "Cannot `what` on NAME". */
  async run(what: string, script: string, options?: ScriptOptions): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(script, options);
    if (code === 0) return stdout;
    const lines = (stderr.trim() || stdout.trim() || `exit code ${code}`).split(/[\r\n]+/).slice(-LINES_SHOWN_MAX);
    throw new CliError('failed', [`Cannot ${what} on ${this.name}:`, ...lines].join('\n  '));
  }

  async readFacts(): Promise<MachineFacts> {
    return parseFacts(await this.run('inspect the system', FACTS_SCRIPT));
  }

  /** Reading the log of a large cluster takes minutes. */
  async unlock(key: string): Promise<void> {
    await this.run('unlock the manager', `printf %s ${quote(key)} | ${SWARMCTL} cluster unlock`, {
      timeoutMs: 330_000,
    });
  }

  /** The next script gets a new shell. */
  hangUp(): void {
    this.#shell?.close();
  }

  close(): void {
    this.#closed.abort();
    this.hangUp();
  }
}
