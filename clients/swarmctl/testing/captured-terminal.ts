import { Readable, Writable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { run } from '../src/program.ts';
import { escapingSink, type Terminal, type TextSink } from '../src/cli/terminal.ts';

/** What a command line came to. */
export interface Outcome {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

export interface CommandOptions {
  readonly environment?: Readonly<Record<string, string>>;
  readonly input?: string;
  /** To what is asked, in turn; none: there is no terminal. */
  readonly answers?: readonly string[];
  readonly onQuestion?: (question: string) => void;
  readonly isTty?: boolean;
  /** Default: a clock that stands still. */
  readonly now?: () => number;
  readonly interrupted?: AbortSignal;
  /** Called as it comes, for commands that end when somebody has seen enough. */
  readonly onOutput?: (texts: { readonly out: string; readonly err: string }) => void;
}

/** Runs a command line as a process would, with its output kept. */
export async function runCommandLine(args: readonly string[], options: CommandOptions = {}): Promise<Outcome> {
  const texts = { out: '', err: '' };
  const decoders = { out: new StringDecoder(), err: new StringDecoder() };
  const sink = (name: 'out' | 'err'): TextSink =>
    escapingSink({
      writeRaw: (data) => {
        texts[name] += decoders[name].write(Buffer.from(data));
        options.onOutput?.(texts);
      },
      isTty: options.isTty ?? false,
      columns: 120,
    });
  const streamOf = (name: 'out' | 'err') =>
    new Writable({
      write(data: Buffer, _encoding, done) {
        sink(name).writeRaw(data);
        done();
      },
    });
  const answers = [...(options.answers ?? [])];
  const terminal: Terminal = {
    out: sink('out'),
    err: sink('err'),
    environment: options.environment ?? {},
    now: options.now ?? (() => 61_000),
    readInputBytes: async () => Buffer.from(options.input ?? ''),
    raw: () => ({ input: Readable.from([options.input ?? '']), out: streamOf('out'), err: streamOf('err') }),
    ask: async (question) => {
      options.onQuestion?.(question);
      return answers.shift();
    },
    interruptible: (running) => running(options.interrupted ?? new AbortController().signal),
  };
  return { code: await run(args, terminal), ...texts };
}
