import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { CommandError, type CommandOptions, type CommandResult } from '@skep/ports';
import { OUTPUT_BYTES_MAX } from './process-command-runner.ts';
import { spawnPiped } from './spawn-piped.ts';

/** Stands for the exit code of a program that is not installed. The shell's own 127 could be the program's too. */
const NOT_FOUND = -1;

type Outcome = CommandResult | CommandError;

/** One output of the shell while a program runs: what it has said, until the mark. */
class MarkedOutput {
  private readonly mark: string;
  private readonly chunks: string[] = [];
  private end = '';
  length = 0;

  constructor(mark: string) {
    this.mark = mark;
  }

  /** Whether all is said. */
  get isWhole(): boolean {
    return this.end === this.mark;
  }

  hear(text: string): void {
    this.chunks.push(text);
    this.length += text.length;
    this.end = (this.end + text).slice(-this.mark.length);
  }

  text(): string {
    return this.chunks.join('').slice(0, -this.mark.length);
  }
}

/**
 * One `/bin/sh` that runs one program after the other for us, with arguments that it does not look into. To start a
 * program takes a copy of the process that starts it: a shell's is made in a tenth of the time of ours, and we go on
 * meanwhile.
 */
export class ResidentShell {
  private readonly child: ChildProcessWithoutNullStreams;
  private outputs: { readonly stdout: MarkedOutput; readonly stderr: MarkedOutput } | undefined;
  private settle: (outcome: Outcome) => void = () => undefined;
  private hasEnded = false;

  constructor() {
    // A process group of its own, so that what it runs can be ended with it.
    this.child = spawnPiped('/bin/sh', [], { detached: true, env: { ...process.env, LC_ALL: 'C' } });
    this.child.stdout.setEncoding('utf8').on('data', (text: string) => this.hear('stdout', text));
    this.child.stderr.setEncoding('utf8').on('data', (text: string) => this.hear('stderr', text));
    this.child.stdin.on('error', () => this.end('the shell takes no more commands'));
    this.child.once('error', (error) => this.end(error.message));
    this.child.once('close', () => this.end('the shell has ended'));
    this.keepProcessAlive(false);
  }

  /** Takes no more programs. */
  get isOver(): boolean {
    return this.hasEnded;
  }

  /** As CommandRunner.run, one program at a time. A shell whose program was cut short is over. */
  async run(argv: readonly string[], { input, signal, timeoutMs }: CommandOptions): Promise<CommandResult> {
    const { promise, resolve } = Promise.withResolvers<Outcome>();
    this.settle = resolve;
    const what = `"${argv.join(' ')}"`;
    const mark = randomBytes(16).toString('hex');
    this.outputs = { stdout: new MarkedOutput(`${mark}\n`), stderr: new MarkedOutput(`${mark}\n`) };
    const timer = setTimeout(() => {
      this.cutShort('timed-out', `${what} timed out after ${timeoutMs} ms.`);
    }, timeoutMs);
    const onAbort = (): void => this.cutShort('aborted', `${what} was cancelled.`);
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

  private hear(name: 'stdout' | 'stderr', text: string): void {
    if (this.outputs === undefined) return;
    const { stdout, stderr } = this.outputs;
    this.outputs[name].hear(text);
    if (stdout.length + stderr.length > OUTPUT_BYTES_MAX) {
      return this.cutShort('output-too-large', `A program wrote more than ${OUTPUT_BYTES_MAX} bytes.`);
    }
    if (!stdout.isWhole || !stderr.isWhole) return;
    const said = stdout.text();
    const codeAt = said.lastIndexOf(' ');
    this.settle({ code: Number(said.slice(codeAt)), stdout: said.slice(0, codeAt), stderr: stderr.text() });
  }

  private cutShort(code: CommandError['code'], message: string): void {
    this.settle(new CommandError(code, message));
    this.close();
  }

  private end(why: string): void {
    this.hasEnded = true;
    this.settle(new CommandError('failed', `A program was interrupted: ${why}.`));
  }

  /** A shell that waits for work keeps nobody from ending. */
  private keepProcessAlive(isBusy: boolean): void {
    const { stdin, stdout, stderr } = this.child;
    // Pipes to a child are sockets, which the types do not tell.
    for (const handle of [this.child, stdin, stdout, stderr] as unknown as NodeJS.RefCounted[]) {
      if (isBusy) handle.ref();
      else handle.unref();
    }
  }
}

/** One program with its input, then its exit code and the mark on the one output, and the mark on the other. */
function scriptOf(argv: readonly string[], input: string | undefined, mark: string): string {
  const command = argv.map(quote).join(' ');
  const from = input === undefined || input === '' ? '</dev/null\n' : `<<'${mark}'\n${withNewline(input)}${mark}\n`;
  const check = `[ $code != 127 ] || command -v ${quote(argv[0] ?? '')} >/dev/null || code=${NOT_FOUND}`;
  return `${command} ${from}code=$?; ${check}; printf ' %d%s\\n' $code ${mark}; echo ${mark} >&2\n`;
}

function quote(word: string): string {
  return `'${word.replaceAll("'", `'\\''`)}'`;
}

function withNewline(text: string): string {
  return text.endsWith('\n') ? text : `${text}\n`;
}
