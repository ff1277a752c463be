import { CommandError, type CommandOptions, type CommandResult, type CommandRunner } from '@skep/ports';
import { spawnPiped } from './spawn-piped.ts';

/**
 * Most bytes a program may write to one of its outputs: the neighbour table of a node with 100 000 endpoints is about
 * 12 MB of JSON.
 */
export const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;

/** What THROUGH_PIPE prints when the program is not installed. */
const NOT_FOUND = 'skep: no such program';

/**
 * Passes the shell's input to a program through a real pipe. Node's own "pipes" are sockets, which nft 1.0.9 refuses to
 * read, and which cannot be opened as /dev/stdin. The program replaces the shell, so signals reach it.
 */
const THROUGH_PIPE = `command -v "$0" >/dev/null || { printf '${NOT_FOUND}' >&2; exit 127; }
exec "$0" "$@" <<END
$(cat)
END`;

/** Runs programs as child processes of this one, in its network namespace. */
export class ProcessCommandRunner implements CommandRunner {
  run(argv: readonly [program: string, ...args: string[]], options: CommandOptions): Promise<CommandResult> {
    const [program, ...args] = argv;
    return new Promise((resolve, reject) => {
      if (options.signal.aborted) {
        reject(new CommandError('aborted', `Cannot run "${program}": the request was cancelled before it started.`));
        return;
      }
      const child = options.input ? spawnPiped('/bin/sh', ['-c', THROUGH_PIPE, ...argv]) : spawnPiped(program, args);
      let failure: CommandError | undefined;
      const giveUp = (error: CommandError): void => {
        failure ??= error;
        child.kill('SIGKILL');
      };
      const timer = setTimeout(() => {
        giveUp(new CommandError('timed-out', `"${argv.join(' ')}" timed out after ${options.timeoutMs} ms.`));
      }, options.timeoutMs);
      const onAbort = (): void => giveUp(new CommandError('aborted', `"${argv.join(' ')}" was cancelled.`));
      options.signal.addEventListener('abort', onAbort, { once: true });
      const onTooMuch = (): void => {
        giveUp(new CommandError('output-too-large', `"${program}" wrote more than ${OUTPUT_BYTES_MAX} bytes.`));
      };
      const stdout = collectText(child.stdout, onTooMuch);
      const stderr = collectText(child.stderr, onTooMuch);
      // Write errors are ignored: a program need not read all its input, and its exit code reports any failure.
      child.stdin.end(options.input ?? '');
      const release = (): void => {
        clearTimeout(timer);
        options.signal.removeEventListener('abort', onAbort);
      };
      child.once('error', (cause: NodeJS.ErrnoException) => {
        release();
        const code = cause.code === 'ENOENT' ? 'not-found' : 'failed';
        reject(new CommandError(code, `Cannot run "${program}": ${cause.message}.`, { cause }));
      });
      child.once('close', (code) => {
        release();
        if (code === 127 && stderr() === NOT_FOUND) {
          failure ??= new CommandError('not-found', `Cannot run "${program}": there is no such program.`);
        }
        if (failure !== undefined) reject(failure);
        else resolve({ code: code ?? -1, stdout: stdout(), stderr: stderr() });
      });
    });
  }
}

function collectText(stream: NodeJS.ReadableStream, onTooMuch: () => void): () => string {
  const chunks: Buffer[] = [];
  let bytes = 0;
  stream.on('data', (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes > OUTPUT_BYTES_MAX) onTooMuch();
    else chunks.push(chunk);
  });
  return () => Buffer.concat(chunks).toString('utf8');
}
