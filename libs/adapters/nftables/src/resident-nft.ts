import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import type { CommandResult } from '@skep/ports';

/** nft keeps every line in its history, so it is replaced after this many. */
const LINES_MAX = 5_000;

/** Far above the longest listing: that of a table with 1 000 services takes 0.3 MB. */
const OUTPUT_CHARACTERS_MAX = 64 * 1024 * 1024;

/** nft writes its history to the home directory, which must not fill with Skep's commands. */
const ENVIRONMENT = { PATH: process.env['PATH'], HOME: '/dev/null', LC_ALL: 'C' };

/** Not a command: nft rejects it, and quotes it on a line of its own. */
const MARK = 'end_of_line';

/**
 * A long-running `nft -i`, which runs each line that it is given as one transaction. Starting a program costs twenty
 * times as much as a small change, and each change must be applied to many containers.
 *
 * nft prints nothing on success, so each line is followed by MARK, whose quotation ends the answer. The wording around
 * the quotation differs between versions and is never interpreted: `handshake` records what this nft prints between two
 * marks, and a line has failed when anything else is printed.
 */
export class ResidentNft {
  private readonly child: ChildProcessWithoutNullStreams;
  private readonly timeoutMs: number;
  private stdout = '';
  private stderr = '';
  private lines = 0;
  /** What nft prints between two marks when no command fails. */
  private betweenMarks = '';
  private onOutput: () => void = () => {};
  private turn: Promise<unknown> = Promise.resolve();
  private hasEnded = false;

  /** `argv` starts interactive nft in the target namespace. Throws if no process can be created. */
  constructor(argv: readonly [program: string, ...args: string[]], timeoutMs: number) {
    const [program, ...args] = argv;
    this.timeoutMs = timeoutMs;
    this.child = spawn(program, args, { stdio: 'pipe', env: ENVIRONMENT });
    // Attach this first. After EMFILE the child has no pipes, so the next line throws, and 'error' is still emitted.
    this.child.on('error', () => this.close());
    this.child.stdout.setEncoding('utf8').on('data', (text: string) => this.receive({ stdout: text }));
    this.child.stderr.setEncoding('utf8').on('data', (text: string) => this.receive({ stderr: text }));
    for (const pipe of [this.child.stdin, this.child.stdout, this.child.stderr]) pipe.on('error', () => this.close());
    this.child.once('close', () => this.close());
  }

  /** The process that nft runs as; undefined when it could not be started. */
  get pid(): number | undefined {
    return this.child.pid;
  }

  /** Error output that belongs to no answer; for a program that has ended, the reason. */
  get pendingErrorOutput(): string {
    return this.stderr;
  }

  /** Whether it accepts no more lines. */
  get isOver(): boolean {
    return this.hasEnded || this.lines >= LINES_MAX;
  }

  /** Call once, before `run`. Returns false, and ends nft, if it does not answer as this class expects. */
  async handshake(timeoutMs: number): Promise<boolean> {
    const exchange = (): Promise<string | undefined> => this.exchange('', timeoutMs, () => this.takeUpToMark());
    await exchange();
    const [first, second] = [await exchange(), await exchange()];
    if (first === undefined || first !== second) this.close();
    else this.betweenMarks = first;
    return !this.hasEnded;
  }

  /**
   * Runs one line after those already queued. Undefined if nft gave no answer: it has then ended, and the line may or
   * may not have run. With `wantsListing`, the line must list one table, which is returned as `stdout`.
   */
  run(line: string, wantsListing: boolean): Promise<CommandResult | undefined> {
    const answer = this.turn.then(() => this.ask(line, wantsListing));
    this.turn = answer;
    return answer;
  }

  close(): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    if (this.child.pid !== undefined) this.child.kill('SIGKILL');
    this.onOutput();
  }

  private ask(line: string, wantsListing: boolean): Promise<CommandResult | undefined> {
    this.lines += 1;
    this.stdout = '';
    let errors: string | undefined;
    return this.exchange(`${line}\n`, this.timeoutMs, (): CommandResult | undefined => {
      errors ??= this.takeUpToMark();
      if (errors === undefined) return undefined;
      if (errors !== this.betweenMarks) return { code: 1, stdout: '', stderr: insertedInto(this.betweenMarks, errors) };
      // stdout and stderr are read independently, so the rest of the listing may not have arrived yet.
      const listing = wantsListing ? /^table [^\n]* \{\n[^]*?^\}\n/m.exec(this.stdout)?.[0] : '';
      return listing === undefined ? undefined : { code: 0, stdout: listing, stderr: '' };
    });
  }

  /** Sends `input` and a mark, and waits until `read` finds the answer. Undefined when nft ends or takes too long. */
  private async exchange<T>(input: string, timeoutMs: number, read: () => T | undefined): Promise<T | undefined> {
    if (this.hasEnded) return undefined;
    const { promise, resolve } = Promise.withResolvers<T | undefined>();
    this.onOutput = () => {
      const answer = read();
      if (answer !== undefined || this.hasEnded) resolve(answer);
    };
    const timer = setTimeout(() => this.close(), timeoutMs);
    this.child.stdin.write(`${input}${MARK}\n`);
    const answer = await promise;
    clearTimeout(timer);
    this.onOutput = () => {};
    return answer;
  }

  /** Consumes the error output up to the next quoted mark; undefined while there is none. */
  private takeUpToMark(): string | undefined {
    const quoted = `\n${MARK}\n`;
    const at = this.stderr.indexOf(quoted);
    if (at === -1) return undefined;
    const before = this.stderr.slice(0, at);
    this.stderr = this.stderr.slice(at + quoted.length);
    return before;
  }

  private receive({ stdout = '', stderr = '' }: { readonly stdout?: string; readonly stderr?: string }): void {
    this.stdout += stdout;
    this.stderr += stderr;
    if (this.stdout.length + this.stderr.length > OUTPUT_CHARACTERS_MAX) this.close();
    else this.onOutput();
  }
}

/** The lines that were inserted into `frame` to give `text`. */
function insertedInto(frame: string, text: string): string {
  const [outer, lines] = [frame.split('\n'), text.split('\n')];
  const differsAt = outer.findIndex((line, index) => line !== lines[index]);
  const start = differsAt === -1 ? outer.length : differsAt;
  return lines.slice(start, start + lines.length - outer.length).join('\n');
}
