import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { CommandError, type CommandOptions, type CommandResult } from '@skep/ports';
import { shellQuote } from '@skep/base';
import { OUTPUT_BYTES_MAX } from './process-command-runner.ts';
import { spawnPiped } from './spawn-piped.ts';

/** Stands for the exit code of a program that is not installed. The shell's own 127 could be the program's too. */
const NOT_FOUND = -1;

type Outcome = CommandResult | CommandError;

/** Collects one output stream of the shell while a program runs, up to an end marker. */
class MarkedOutput {
  private readonly mark: string;
  private readonly chunks: string[] = [];
  private end = '';
  length = 0;

  constructor(mark: string) {
    this.mark = mark;
  }

  /** Whether the end marker has arrived. */
  get isWhole(): boolean {
    return this.end === this.mark;
  }

  receive(text: string): void {
    this.chunks.push(text);
    this.length += text.length;
    this.end = (this.end + text).slice(-this.mark.length);
  }

  text(): string {
    return this.chunks.join('').slice(0, -this.mark.length);
  }
}

/**
 * A long-running `/bin/sh` that runs programs one at a time, with their arguments quoted. Starting a program forks the
 * parent. Forking a shell takes a tenth of the time of forking this process, and does not block its event loop.
 */
export class ResidentShell {
  private readonly child: ChildProcessWithoutNullStreams;
  private outputs: { readonly stdout: MarkedOutput; readonly stderr: MarkedOutput } | undefined;
  private settle: (outcome: Outcome) => void = () => undefined;
  private hasEnded = false;

  constructor() {
    // Its own process group, so that killing it also kills the program that it runs.
    this.child = spawnPiped('/bin/sh', [], { detached: true, env: { ...process.env, LC_ALL: 'C' } });
    this.child.stdout.setEncoding('utf8').on('data', (text: string) => this.receive('stdout', text));
    this.child.stderr.setEncoding('utf8').on('data', (text: string) => this.receive('stderr', text));
    this.child.stdin.on('error', () => this.end('the shell takes no more commands'));
    this.child.once('error', (error) => this.end(error.message));
    this.child.once('close', () => this.end('the shell has ended'));
    this.keepProcessAlive(false);
  }

  /** Whether it accepts no more programs. */
  get isOver(): boolean {
    return this.hasEnded;
  }

  /** Like CommandRunner.run, for one program at a time. A timeout or an abort ends the shell too. */
  async run(argv: readonly string[], { input, signal, timeoutMs }: CommandOptions): Promise<CommandResult> {
    const { promise, resolve } = Promise.withResolvers<Outcome>();
    this.settle = resolve;
    const what = `"${argv.join(' ')}"`;
    const mark = randomBytes(16).toString('hex');
    this.outputs = { stdout: new MarkedOutput(`${mark}\n`), stderr: new MarkedOutput(`${mark}\n`) };
    const timer = setTimeout(() => {
      this.interrupt('timed-out', `${what} timed out after ${timeoutMs} ms.`);
    }, timeoutMs);
    const onAbort = (): void => this.interrupt('aborted', `${what} was cancelled.`);
    signal.addEventListener('abort', onAbort, { once: true });
    this.keepProcessAlive(true);
    this.child.stdin.write(scriptOf(argv, input, mark));
    const outcome = await promise;
    this.keepProcessAlive(false);
    clearTimeout(timer);
    signal.removeEventListener('abort', onAbort);
    this.outputs = undefined;
    if (outcome instanceof CommandError) throw outcome;
    if (outcome.code !== NOT_FOUND) return outcome;
    throw new CommandError('not-found', `Cannot run "${argv[0]}": there is no such program.`);
  }

  /** Ends the shell and what it runs. */
  close(): void {
    this.hasEnded = true;
    if (this.child.pid === undefined) return;
    try {
      process.kill(-this.child.pid, 'SIGKILL');
    } catch {
      // It has ended by itself.
    }
  }

  private receive(name: 'stdout' | 'stderr', text: string): void {
    if (this.outputs === undefined) return;
    const { stdout, stderr } = this.outputs;
    this.outputs[name].receive(text);
    if (stdout.length + stderr.length > OUTPUT_BYTES_MAX) {
      return this.interrupt('output-too-large', `A program wrote more than ${OUTPUT_BYTES_MAX} bytes.`);
    }
    if (!stdout.isWhole || !stderr.isWhole) return;
    const output = stdout.text();
    const codeAt = output.lastIndexOf(' ');
    this.settle({ code: Number(output.slice(codeAt)), stdout: output.slice(0, codeAt), stderr: stderr.text() });
  }

  private interrupt(code: CommandError['code'], message: string): void {
    this.settle(new CommandError(code, message));
    this.close();
  }

  private end(why: string): void {
    this.hasEnded = true;
    this.settle(new CommandError('failed', `A program was interrupted: ${why}.`));
  }

  /** An idle shell must not keep this process from exiting. */
  private keepProcessAlive(isBusy: boolean): void {
    const { stdin, stdout, stderr } = this.child;
    // Pipes to a child are sockets with `ref` and `unref`, although their types do not say so.
    for (const handle of [this.child, stdin, stdout, stderr] as unknown as NodeJS.RefCounted[]) {
      if (isBusy) handle.ref();
      else handle.unref();
    }
  }
}

/** A script that runs one program, then prints its exit code and the marker to stdout, and the marker to stderr. */
function scriptOf(argv: readonly string[], input: string | undefined, mark: string): string {
  const command = argv.map(shellQuote).join(' ');
  const from = input === undefined || input === '' ? '</dev/null\n' : `<<'${mark}'\n${withNewline(input)}${mark}\n`;
  const check = `[ $code != 127 ] || command -v ${shellQuote(argv[0] ?? '')} >/dev/null || code=${NOT_FOUND}`;
  return `${command} ${from}code=$?; ${check}; printf ' %d%s\\n' $code ${mark}; echo ${mark} >&2\n`;
}

function withNewline(text: string): string {
  return text.endsWith('\n') ? text : `${text}\n`;
}
