import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { Duplex } from 'node:stream';
import { shellQuote } from '@skep/base';
import { CliError } from '../cli/cli-error.ts';
import { formatSshAddress, type SshAddress, sshTarget } from './address.ts';

/** Time for a user to type a password, and for a slow machine to answer. */
export const LOGIN_TIMEOUT_MS = 60_000;
const SCRIPT_TIMEOUT_MS = 60_000;
/** Of what `ssh` and a script print, the end is kept. */
const OUTPUT_LENGTH_MAX = 1 << 20;
/** With this code `ssh` reports a failure of its own. Any other comes from the remote command. */
const SSH_FAILED = 255;

/** A machine that falls silent is given up after 30 s. The others undo settings that are meant for interactive use. */
const OPTIONS = [
  'ConnectTimeout=20',
  'ServerAliveInterval=10',
  'ServerAliveCountMax=3',
  'RequestTTY=no',
  'RemoteCommand=none',
  'ClearAllForwardings=yes',
].flatMap((option) => ['-o', option]);

/** Means the same to every login shell, fish and csh included. */
const BECOME_ROOT = `sh -c 'if [ "$(id -u)" = 0 ]; then exec sh; else exec sudo -n sh; fi'`;
const PRELUDE = 'export LC_ALL=C PATH="$PATH:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"; umask 022; cd /';

/** `login`: ssh did not get in. `root`: it did, but got no root shell. `lost`: the shell ended or stopped answering. */
type Stage = 'login' | 'root' | 'lost';

export class SshError extends CliError {
  readonly stage: Stage;

  constructor(stage: Stage, message: string) {
    super(stage === 'root' ? 'failed' : 'unreachable', message);
    this.stage = stage;
  }
}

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
 * A root shell on another machine, through one run of the user's `ssh`, so that it asks for a password once. Scripts
 * travel on standard input, so their secrets are in no command line. Their output is framed, so banners do no harm.
 */
export class RootShell {
  readonly #address: SshAddress;
  readonly #ssh: ChildProcessWithoutNullStreams;
  readonly #mark = `skep-${randomUUID()}`;
  readonly #ended: Promise<unknown>;
  #output = '';
  #errors = '';
  #hasEnded = false;
  #onOutput: () => void = () => undefined;

  private constructor(address: SshAddress) {
    this.#address = address;
    const ssh = (this.#ssh = spawn('ssh', [...OPTIONS, ...sshTarget(address), BECOME_ROOT]));
    ssh.stdout.on('data', this.#take);
    ssh.stderr.on('data', (chunk: Buffer) => (this.#errors = (this.#errors + String(chunk)).slice(-OUTPUT_LENGTH_MAX)));
    ssh.stdin.on('error', () => undefined);
    // A shared connection of the user's configuration can keep the pipes open after this process has ended.
    const exited = once(ssh, 'exit').then(() => once(ssh, 'close', { signal: AbortSignal.timeout(200) }));
    this.#ended = Promise.race([once(ssh, 'close'), exited])
      .catch((error: NodeJS.ErrnoException) => {
        if (error.name !== 'AbortError') this.#errors = `ssh did not start (${error.message}). Install OpenSSH.`;
      })
      .finally(() => {
        this.#hasEnded = true;
        this.#onOutput();
      });
  }

  /** Throws SshError. */
  static async open(address: SshAddress): Promise<RootShell> {
    const shell = new RootShell(address);
    shell.#ssh.stdin.write(`${PRELUDE}; ${shell.#printMark()}\n`);
    if ((await shell.#readToMark(LOGIN_TIMEOUT_MS)) !== undefined) return shell;
    const failure = shell.#loginFailure();
    shell.close();
    throw failure;
  }

  get isOpen(): boolean {
    return !this.#hasEnded && !this.#ssh.killed;
  }

  /** Runs a script until its first failing command. One at a time. Throws SshError if it gives no result in time. */
  async run(script: string, { timeoutMs = SCRIPT_TIMEOUT_MS, input }: ScriptOptions = {}): Promise<ScriptResult> {
    const mark = this.#printMark();
    const redirection = `2>&1 >&3 3>&- ${input === undefined ? '</dev/null' : ''}`;
    const run = `{ errors=$( (set -e; eval ${quote(script)}) ${redirection}); code=$?; } 3>&1`;
    // One line, which the shell has read whole when the first mark appears: what follows is the script's input.
    this.#ssh.stdin.write(`${mark}; ${run}; ${mark}; printf '%s %s' "$code" "$errors"; ${mark}\n`);
    const endMs = performance.now() + timeoutMs;
    const next = async (): Promise<string> => (await this.#readToMark(endMs - performance.now())) ?? this.#giveUp();
    await next();
    const [stdout] = await Promise.all([next(), input && this.#send(input)]);
    const [, code = '', stderr = ''] = /^(\d+) (.*)$/s.exec(await next()) ?? [];
    return { code: Number(code), stdout, stderr };
  }

  /** Replaces the shell with a program, and returns its standard input and output. */
  async exec(command: string): Promise<Duplex> {
    const { stdin, stdout } = this.#ssh;
    // The program prints nothing before its first input, so none of its output arrives together with the mark.
    stdin.write(`${this.#printMark()}; exec ${command}\n`);
    if ((await this.#readToMark(SCRIPT_TIMEOUT_MS)) === undefined) this.#giveUp();
    stdout.off('data', this.#take).pause();
    return Duplex.from({ readable: stdout, writable: stdin }).once('close', () => this.close());
  }

  close(): void {
    this.#ssh.kill();
    for (const stream of [this.#ssh.stdin, this.#ssh.stdout, this.#ssh.stderr]) stream.destroy();
  }

  readonly #take = (chunk: Buffer): void => {
    this.#output = (this.#output + chunk.toString('latin1')).slice(-OUTPUT_LENGTH_MAX);
    this.#onOutput();
  };

  #printMark(): string {
    return `printf '%s\\n' ${this.#mark}`;
  }

  /** The output before the next mark. Undefined if `ssh` ends or the time passes first. */
  #readToMark(timeoutMs: number): Promise<string | undefined> {
    return new Promise((resolve) => {
      const finish = (text?: string): void => {
        clearTimeout(timer);
        this.#onOutput = () => undefined;
        resolve(text);
      };
      const timer = setTimeout(finish, timeoutMs);
      this.#onOutput = () => {
        const at = this.#output.indexOf(`${this.#mark}\n`);
        if (at === -1) return this.#hasEnded ? finish() : undefined;
        const text = Buffer.from(this.#output.slice(0, at), 'latin1').toString();
        this.#output = this.#output.slice(at + this.#mark.length + 1);
        finish(text);
      };
      this.#onOutput();
    });
  }

  async #send(input: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const chunk of input) {
      if (!this.isOpen) return;
      await Promise.race([new Promise((resolve) => this.#ssh.stdin.write(chunk, resolve)), this.#ended]);
    }
  }

  #giveUp(): never {
    const reason = this.#hasEnded ? 'was lost' : 'gave no answer in time';
    this.close();
    throw new SshError('lost', `The SSH connection to ${formatSshAddress(this.#address)} ${reason}.`);
  }

  #loginFailure(): SshError {
    const where = formatSshAddress(this.#address);
    const lastLines = (text: string, count: number): string => text.trim().split(/\r?\n/).slice(-count).join('\n');
    const { exitCode } = this.#ssh;
    if (!this.#hasEnded || exitCode === null || exitCode === SSH_FAILED || exitCode < 0) {
      const said = lastLines(this.#errors, 3) || 'ssh did not connect in time.';
      const remedy = `Check the address, and that "ssh ${sshTarget(this.#address).join(' ')}" works.`;
      return new SshError(this.#hasEnded ? 'login' : 'lost', `Cannot log in to ${where}: ${said}\n${remedy}`);
    }
    const rule = `${this.#address.user || 'USER'} ALL=(ALL) NOPASSWD: ALL`;
    const said = lastLines(this.#errors, 1) || lastLines(this.#output, 1) || `exit code ${exitCode}`;
    const remedy = `Connect as root, or allow sudo without a password, with "${rule}" in /etc/sudoers.d.`;
    return new SshError('root', `Cannot become root on ${where}: ${said}\n${remedy}`);
  }
}
