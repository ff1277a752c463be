import { escapeText } from './escape.ts';
import { endAfterCleanup, interruptible } from './interruption.ts';
import { escapingSink, type Terminal, type TextSink } from './terminal.ts';

/** Lines are cut to this when nobody says how wide the terminal is. */
const DEFAULT_COLUMNS = 120;

/** As a shell reports a command that SIGPIPE has ended. */
const EXIT_BROKEN_PIPE = 141;
/** Lets the command in `exec web cat file | head` end with its own exit code. */
const BROKEN_PIPE_GRACE_MS = 2_000;

/** The terminal of this process. */
export function processTerminal(): Terminal {
  let outcome: 'succeed' | 'fail' | undefined;
  let grace: NodeJS.Timeout | undefined;
  const endWith = (code: number): void => endAfterCleanup(() => process.exit(process.exitCode ?? code));
  const onBrokenPipe = (): void => {
    // What could not be written may be the message of a failure, whose exit code is about to be set.
    if (outcome === 'succeed') setImmediate(endWith, 0);
    if (outcome === 'fail') grace ??= setTimeout(endWith, BROKEN_PIPE_GRACE_MS, EXIT_BROKEN_PIPE).unref();
  };
  return {
    out: sinkOf(process.stdout, onBrokenPipe),
    err: sinkOf(process.stderr, onBrokenPipe),
    endOnBrokenPipe(wanted) {
      outcome = wanted;
    },
    environment: process.env,
    now: () => Date.now(),
    async readInputBytes(bytesMax = Infinity) {
      const chunks: Buffer[] = [];
      let total = 0;
      for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
        chunks.push(chunk);
        total += chunk.length;
        if (total > bytesMax) break;
      }
      return Buffer.concat(chunks);
    },
    ask,
    raw: () => ({ input: process.stdin, out: process.stdout, err: process.stderr }),
    interruptible,
  };
}

function sinkOf(stream: NodeJS.WriteStream, onBrokenPipe: () => void): TextSink {
  stream.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') onBrokenPipe();
    // The terminal was closed.
    else if (error.code === 'EIO') endAfterCleanup(() => process.exit(1));
    else {
      endAfterCleanup(() => {
        if (stream !== process.stderr) process.stderr.write(`Cannot write the output: ${error.message}.\n`);
        process.exit(1);
      });
    }
  });
  return escapingSink({
    writeRaw: (chunk) => void stream.write(chunk),
    isTty: stream.isTTY === true,
    columns: stream.columns || DEFAULT_COLUMNS,
    rows: stream.rows || undefined,
  });
}

async function ask(question: string, options: { readonly hidden?: boolean } = {}): Promise<string | undefined> {
  if (process.stdin.isTTY !== true) return undefined;
  const [{ createInterface }, { Writable }] = await Promise.all([
    import('node:readline/promises'),
    import('node:stream'),
  ]);
  process.stderr.write(escapeText(question));
  // The editor of lines echoes to its output: what is typed in hiding goes nowhere.
  const output =
    options.hidden === true ? new Writable({ write: (_chunk, _encoding, done) => done() }) : process.stderr;
  const lines = createInterface({ input: process.stdin, output, terminal: true });
  try {
    return await lines.question('');
  } finally {
    lines.close();
    if (options.hidden === true) process.stderr.write('\n');
  }
}
