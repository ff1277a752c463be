import type { Duplex, Readable, Writable } from 'node:stream';
import { readFrames, STDOUT_STREAM } from '@skep/docker-api/stream-frames';
import { CliError } from '../cli/cli-error.ts';
import type { RawStreams } from '../cli/terminal.ts';
import { type RemoteEngine, rethrowAsLost } from './node-engine.ts';

const SIGNAL_WAIT_MS = 100;

export interface InteractiveFlags {
  readonly interactive?: boolean;
  readonly tty?: boolean;
}

/** Call it before any request. */
export function checkTerminal({ interactive, tty }: InteractiveFlags, { input }: RawStreams): void {
  if (interactive !== true || tty !== true || input.isTTY === true) return;
  throw new CliError('usage', 'The input is not a terminal. Remove -t, or run the command in a terminal.');
}

/**
 * Connects this process's streams to a container's until its output ends. Once `interrupted` aborts, the container gets
 * no more input, and no end of input either.
 */
export async function relayStreams(
  socket: Duplex,
  flags: InteractiveFlags,
  streams: RawStreams,
  interrupted?: AbortSignal,
): Promise<void> {
  const { input, out, err } = streams;
  const isRaw = flags.interactive === true && flags.tty === true;
  if (isRaw) input.setRawMode?.(true);
  if (flags.interactive === true) relayInput(input, socket, interrupted);
  try {
    const chunks = socket as AsyncIterable<Buffer>;
    if (flags.tty === true) for await (const chunk of chunks) await writeOutput(out, chunk);
    else
      for await (const { stream, data } of readFrames(chunks))
        await writeOutput(stream === STDOUT_STREAM ? out : err, data);
  } catch (error) {
    rethrowAsLost(error);
  } finally {
    if (isRaw) input.setRawMode?.(false);
    // An open input would keep the process alive.
    if (flags.interactive === true) input.destroy();
  }
}

function relayInput(input: Readable, socket: Duplex, interrupted: AbortSignal | undefined): void {
  if (interrupted === undefined) return void input.pipe(socket);
  if (interrupted.aborted) return;
  input.pipe(socket, { end: false });
  interrupted.addEventListener('abort', () => input.unpipe(socket));
  // Ctrl-C also ends the program that writes the input, and that end can arrive before this process's own signal. The
  // immediate runs after the event loop has looked for signals, even if the timer was late.
  const end = (): void => void (interrupted.aborted || socket.end());
  input.once('end', () => setTimeout(() => setImmediate(end), SIGNAL_WAIT_MS));
}

/** Keeps the size of a remote terminal equal to this one's, until the returned function is called. */
export function followSize(engine: RemoteEngine, path: string, { out }: RawStreams): () => void {
  const resize = (): void => {
    if (out.rows === undefined || out.columns === undefined) return;
    // It fails when the process has already exited.
    engine.json({ method: 'POST', path: `${path}/resize?h=${out.rows}&w=${out.columns}` }).catch(() => undefined);
  };
  resize();
  out.on('resize', resize);
  return () => out.off('resize', resize);
}

/** Never rejects, because the terminal decides what a failed write means. */
export function writeOutput(to: Writable, data: Buffer): Promise<unknown> {
  return new Promise((resolve) => to.write(data, resolve));
}
