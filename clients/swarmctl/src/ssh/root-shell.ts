import { shellQuote } from '@skep/base';
import type { SshAddress } from './address.ts';
import { type LoginOptions, startAsRoot } from './login.ts';
import type { RootProcess } from './root-process.ts';

const SCRIPT_TIMEOUT_MS = 60_000;

export interface ScriptResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface ScriptOptions {
  readonly timeoutMs?: number;
  /** The script's standard input. It does not end, so the script must read exactly these bytes. */
  readonly input?: AsyncIterable<Uint8Array>;
}

/** A word for the remote shell. */
export const quote = shellQuote;

/**
 * A root shell on another machine. Scripts travel on standard input, so their secrets are in no command line. None is
 * ever sent again.
 */
export class RootShell {
  readonly #shell: RootProcess;

  private constructor(shell: RootProcess) {
    this.#shell = shell;
  }

  /** Throws SshError. */
  static async open(address: SshAddress, options: LoginOptions = {}): Promise<RootShell> {
    return new RootShell(await startAsRoot(address, ['sh'], options));
  }

  get isOpen(): boolean {
    return this.#shell.isOpen;
  }

  /** Runs a script until its first failing command. One at a time. Throws SshError if it gives no result in time. */
  async run(script: string, { timeoutMs = SCRIPT_TIMEOUT_MS, input }: ScriptOptions = {}): Promise<ScriptResult> {
    const shell = this.#shell;
    const mark = `echo ${shell.mark}`;
    const redirection = `2>&1 >&3 3>&- ${input === undefined ? '</dev/null' : ''}`;
    const run = `{ errors=$( (set -e; eval ${quote(script)}) ${redirection}); code=$?; } 3>&1`;
    // One line, which the shell has read whole when the first mark appears: what follows is the script's input.
    shell.write(`${mark}; ${run}; ${mark}; printf '%s %s' "$code" "$errors"; ${mark}\n`);
    const endMs = performance.now() + timeoutMs;
    const next = async (): Promise<string> => (await shell.readToMark(endMs - performance.now())) ?? shell.giveUp();
    await next();
    const [stdout] = await Promise.all([next(), input && shell.send(input)]);
    const [, code = '', stderr = ''] = /^(\d+) (.*)$/s.exec(await next()) ?? [];
    return { code: Number(code), stdout, stderr };
  }

  close(): void {
    this.#shell.close();
  }
}
