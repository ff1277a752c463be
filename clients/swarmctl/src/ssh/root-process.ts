import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { Duplex } from 'node:stream';
import { shellQuote } from '@skep/base';
import { CliError } from '../cli/cli-error.ts';
import { formatSshAddress, type SshAddress, sshTarget } from './address.ts';

/** Time for a user to type a password, and for a slow machine to answer. */
export const LOGIN_TIMEOUT_MS = 60_000;
/** Of what `ssh` and a script print, the end is kept. */
const OUTPUT_LENGTH_MAX = 1 << 20;
/** With this code `ssh` reports a failure of its own. Any other comes from the remote command. */
const SSH_FAILED = 255;

/** As a shell reports a program that it cannot find. */
const NOT_FOUND = 127;
const NODE = '/usr/lib/skep/bin/node';

/** These undo settings that are meant for interactive use. Only the debug log tells when sshd has answered. */
const OPTIONS = ['RequestTTY=no', 'RemoteCommand=none', 'ClearAllForwardings=yes', 'LogLevel=DEBUG1'];
const CONTACT = 'debug1: Remote protocol version';
/** sshd has answered on a shared connection, although a busy machine may take long to start the shell. */
const SHARED_CONTACT = 'master session id';
const LOG_LINE = /^(debug\d|Authenticated |Transferred: |Bytes per second: ).*\r?\n?/gm;

/** Runs its arguments as root. The empty line shows that the connection is alive, however long sudo takes. */
const AS_ROOT = ['sh', '-c', 'echo; [ "$(id -u)" = 0 ] || exec sudo -n "$@"; exec "$@"', 'sh'];
/** Prints its first argument, and runs the others. */
const AFTER_MARK = [
  'sh',
  '-c',
  'export LC_ALL=C PATH="$PATH:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"; umask 022; cd /; ' +
    `command -v "$1" > /dev/null || { echo "$1 is missing" >&2; exit ${NOT_FOUND}; }; echo "$0"; exec "$@"`,
];

/** `login`: ssh did not get in. `root`: it did, but got no root shell. `lost`: the shell ended or stopped answering. */
type Stage = 'login' | 'root' | 'lost';

export class SshError extends CliError {
  readonly stage: Stage;

  constructor(stage: Stage, message: string) {
    super(stage === 'root' ? 'failed' : 'unreachable', message);
    this.stage = stage;
  }
}

interface StartOptions {
  /** Values of `ssh -o`. */
  readonly options: readonly string[];
  /** Gives up early if nothing at all has been printed by then. */
  readonly silenceMs: number | undefined;
  readonly signal: AbortSignal | undefined;
  readonly isUnattended: boolean;
  readonly onSpawn: (() => void) | undefined;
  readonly onContact: (() => void) | undefined;
}

/**
 * Runs JavaScript with the Node.js of Skep's package. To mean the same to every login shell, fish and csh included,
 * the source must have no backslash or exclamation mark, and is put on one line.
 */
export function nodeProgram(source: string, ...args: readonly string[]): readonly string[] {
  return [NODE, '-e', source.replace(/\n\s*/g, ' '), ...args];
}

/**
 * A program that runs as root on another machine, through one run of the user's `ssh`. It is named on the command line,
 * because sshd takes input only a round trip later. Its output follows a mark, so banners do no harm.
 */
export class RootProcess {
  readonly mark = `skep-${randomUUID()}`;
  readonly #address: SshAddress;
  readonly #ssh: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<unknown>;
  #output = '';
  #errors = '';
  #hasStarted = false;
  #hasEnded = false;
  #onOutput: () => void = () => undefined;

  private constructor(
    address: SshAddress,
    program: readonly string[],
    options: readonly string[],
    isUnattended: boolean,
  ) {
    this.#address = address;
    const flags = [...OPTIONS, ...options].flatMap((option) => ['-o', option]);
    const command = [...AS_ROOT, ...AFTER_MARK, this.mark, ...program].map(shellQuote).join(' ');
    // BatchMode does not reach the ssh of a jump host, but without a terminal that cannot prompt either.
    const muted = { detached: process.platform !== 'win32', env: { ...process.env, SSH_ASKPASS_REQUIRE: 'never' } };
    const ssh = (this.#ssh = spawn('ssh', [...flags, ...sshTarget(address), command], isUnattended ? muted : {}));
    ssh.stdout.on('data', this.#take);
    ssh.stderr.on('data', (chunk: Buffer) => (this.#errors = (this.#errors + String(chunk)).slice(-OUTPUT_LENGTH_MAX)));
    ssh.stdin.on('error', () => undefined);
    // A shared connection can keep the pipes open after this process has ended.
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

  /** Resolves also if the program did not start. Rejects only when the signal aborts. */
  static async start(
    address: SshAddress,
    program: readonly string[],
    { options, silenceMs, signal, isUnattended, onSpawn, onContact }: StartOptions,
  ): Promise<RootProcess> {
    signal?.throwIfAborted();
    const started = new RootProcess(address, program, options, isUnattended);
    onSpawn?.();
    const { stderr } = started.#ssh;
    stderr.on('data', function look() {
      if (!started.#errors.includes(CONTACT)) return;
      stderr.off('data', look);
      onContact?.();
    });
    const close = (): void => started.close();
    const timer = silenceMs && setTimeout(() => started.isSilent && close(), silenceMs);
    signal?.addEventListener('abort', close);
    started.#hasStarted = (await started.readToMark(LOGIN_TIMEOUT_MS)) !== undefined;
    signal?.removeEventListener('abort', close);
    clearTimeout(timer);
    if (!started.#hasStarted) close();
    signal?.throwIfAborted();
    return started;
  }

  get hasStarted(): boolean {
    return this.#hasStarted;
  }

  get errors(): string {
    return this.#errors.replace(LOG_LINE, '');
  }

  get isSilent(): boolean {
    const hasAnswered = [CONTACT, SHARED_CONTACT].some((line) => this.#errors.includes(line));
    return this.#output === '' && this.errors === '' && !hasAnswered;
  }

  /** Whether the account's shell has run, even if the program has not. */
  get hasLoggedIn(): boolean {
    const { exitCode, killed } = this.#ssh;
    return this.#hasStarted || this.#output !== '' || (!killed && exitCode !== null && exitCode !== SSH_FAILED);
  }

  get isOpen(): boolean {
    return !this.#hasEnded && !this.#ssh.killed;
  }

  /** The program's input, and the rest of its output. */
  toStream(): Duplex {
    const { stdin, stdout } = this.#ssh;
    stdout.off('data', this.#take).pause().unshift(Buffer.from(this.#output, 'latin1'));
    return Duplex.from({ readable: stdout, writable: stdin })
      .on('error', () => undefined)
      .once('close', () => this.close());
  }

  write(text: string): void {
    this.#ssh.stdin.write(text);
  }

  close(): void {
    this.#ssh.kill();
    for (const stream of [this.#ssh.stdin, this.#ssh.stdout, this.#ssh.stderr]) stream.destroy();
  }

  readonly #take = (chunk: Buffer): void => {
    this.#output = (this.#output + chunk.toString('latin1')).slice(-OUTPUT_LENGTH_MAX);
    this.#onOutput();
  };

  /** The output before the next mark. Undefined if `ssh` ends or the time passes first. */
  readToMark(timeoutMs: number): Promise<string | undefined> {
    return new Promise((resolve) => {
      const finish = (text?: string): void => {
        clearTimeout(timer);
        this.#onOutput = () => undefined;
        resolve(text);
      };
      const timer = setTimeout(finish, timeoutMs);
      this.#onOutput = () => {
        const at = this.#output.indexOf(`${this.mark}\n`);
        if (at === -1) return this.#hasEnded ? finish() : undefined;
        const text = Buffer.from(this.#output.slice(0, at), 'latin1').toString();
        this.#output = this.#output.slice(at + this.mark.length + 1);
        finish(text);
      };
      this.#onOutput();
    });
  }

  async send(input: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const chunk of input) {
      if (!this.isOpen) return;
      await Promise.race([new Promise((resolve) => this.#ssh.stdin.write(chunk, resolve)), this.#ended]);
    }
  }

  giveUp(): never {
    const reason = this.#hasEnded ? 'was lost' : 'gave no answer in time';
    this.close();
    throw new SshError('lost', `The SSH connection to ${formatSshAddress(this.#address)} ${reason}.`);
  }

  /** Why the program did not start. */
  failure(): SshError {
    const where = formatSshAddress(this.#address);
    const lastLines = (text: string, count: number): string => text.trim().split(/\r?\n/).slice(-count).join('\n');
    const { exitCode } = this.#ssh;
    if (!this.#hasEnded || exitCode === null || exitCode === SSH_FAILED || exitCode < 0) {
      const said = lastLines(this.errors, 3) || 'ssh did not connect in time.';
      const remedy = `Check the address, and that "ssh ${sshTarget(this.#address).join(' ')}" works.`;
      return new SshError(this.#hasEnded ? 'login' : 'lost', `Cannot log in to ${where}: ${said}\n${remedy}`);
    }
    if (exitCode === NOT_FOUND && this.errors.includes(NODE)) {
      return new SshError('root', `Skep's package is not installed on ${where}.`);
    }
    const rule = `${this.#address.user || 'USER'} ALL=(ALL) NOPASSWD: ALL`;
    const said = lastLines(this.errors, 1) || lastLines(this.#output, 1) || `exit code ${exitCode}`;
    const remedy = `Connect as root, or allow sudo without a password, with "${rule}" in /etc/sudoers.d.`;
    return new SshError('root', `Cannot become root on ${where}: ${said}\n${remedy}`);
  }
}
