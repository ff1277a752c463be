import { type Duplex, PassThrough, type Readable, type Writable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { messageOf, mustExist } from '@skep/base';
import { DockerError } from '@skep/docker-api/error';
import { timeoutSignal } from '@skep/ports';
import type { HelperEngine } from './helper-engine.ts';
import { Interruption, OperationFailure } from './helper-errors.ts';
import { createHelper, removeHelper } from './helper-creation.ts';
import { demultiplex, ErrorLines } from './helper-output.ts';
import { type HelperSpec, MISSING_PROGRAM, toPreamble } from './helper-spec.ts';

const START_DEADLINE_MS = 60_000;
const RUN_DEADLINE_MS = 48 * 3_600_000;
const STDOUT_BUFFER_BYTES = 256 * 1024;
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024;
/** SIGKILL, SIGTERM, and what an engine reports for a container that it lost. */
const KILLED_EXIT_CODES: readonly number[] = [137, 143, 255, -1];

export interface HelperOptions {
  /** Kills the helper. */
  readonly signal: AbortSignal;
  /** Called when the container runs, before its command does. If it rejects, the command never runs. */
  readonly confirm?: () => Promise<void>;
  /**
   * With this, the helper is given up when its tunnels break, and not as soon as its node is marked down. It is awaited
   * at the helper's end, because after a stall the tunnels work before the node takes new requests.
   */
  readonly awaitNode?: () => Promise<unknown>;
  /** Default: RUN_DEADLINE_MS. */
  readonly deadlineMs?: number;
  /** Sees each line of stderr. A line for which it returns true is left out of `HelperExit.stderr`. */
  readonly onErrorLine?: (line: string) => boolean;
}

export interface HelperExit {
  readonly exitCode: number;
  /** Its last lines. */
  readonly stderr: string;
}

export interface Helper {
  readonly containerId: string;
  readonly stdin: Writable;
  /** It must be read, or the helper blocks. It ends when `exited` settles, at the latest. */
  readonly stdout: Readable;
  /**
   * Resolves when the container is gone. Rejects with Interruption if it was killed or its node was lost, with
   * OperationFailure if a program is missing or the deadline has passed, and with the signal's reason.
   */
  readonly exited: Promise<HelperExit>;
}

/** Starts a command on a node. */
export async function startHelper(engine: HelperEngine, spec: HelperSpec, options: HelperOptions): Promise<Helper> {
  const { confirm = () => Promise.resolve(), deadlineMs = RUN_DEADLINE_MS, awaitNode } = options;
  const preamble = toPreamble(spec);
  const abandoned = new AbortController();
  const timer = setTimeout(() => {
    const problem = `The ${spec.role} step on node ${engine.name} took longer than ${deadlineMs / 1000} s`;
    abandoned.abort(new OperationFailure(`${problem}. Check the node's disk and network.`));
  }, deadlineMs);
  const signal = AbortSignal.any([options.signal, abandoned.signal]);
  const starting = AbortSignal.any([signal, timeoutSignal(START_DEADLINE_MS)]);
  let id: string | undefined;
  const abandon = async (error: unknown): Promise<never> => {
    const reason: unknown = signal.aborted ? signal.reason : error;
    clearTimeout(timer);
    abandoned.abort(reason);
    // If the node does not answer, the helper is removed with its operation's other leftovers.
    if (id !== undefined) await removeHelper(engine, id).catch(() => undefined);
    throw reason;
  };
  const launch = async (launched: HelperSpec): Promise<Duplex> => {
    id = await createHelper(engine, launched, { signal: starting, confirm });
    const socket = await attach(engine, id, starting);
    signal.addEventListener('abort', () => socket.destroy(), { once: true });
    try {
      await engine.json({ method: 'POST', path: `/containers/${id}/start`, signal: starting });
      return socket;
    } catch (error) {
      // The engine drops a weight that it knows the kernel to lack. Otherwise the runtime fails, in words of its own.
      if (launched.isUrgent === true || !(error instanceof DockerError) || error.status === 503) throw error;
      socket.destroy();
      await removeHelper(engine, id);
      return launch({ ...launched, isUrgent: true });
    }
  };
  try {
    const socket = await launch(spec);
    const wait = { method: 'POST', path: `/containers/${id}/wait`, query: { condition: 'removed' }, signal };
    const status = json(await engine.open({ ...wait, outlastsStall: awaitNode !== undefined })) as Promise<{
      StatusCode: number;
    }>;
    status.catch(() => undefined);
    await confirm();
    signal.throwIfAborted();
    socket.write(preamble);
    const stdout = new PassThrough({ highWaterMark: STDOUT_BUFFER_BYTES });
    const stderr = new ErrorLines(options.onErrorLine);
    const output = demultiplex(socket, { stdout, stderr }, signal).finally(() => stdout.end());
    const exited = Promise.all([status, output])
      .catch((cause: unknown) => {
        throw new Interruption(`the connection to node ${engine.name} was lost (${messageOf(cause)})`, { cause });
      })
      .then(async ([{ StatusCode }]) => {
        await awaitNode?.();
        return judge(engine, { exitCode: StatusCode, stderr: stderr.end() });
      })
      .catch(abandon)
      .finally(() => clearTimeout(timer));
    // The caller may be busy with the streams when it rejects.
    exited.catch(() => undefined);
    return { containerId: mustExist(id, 'a created container'), stdin: socket, stdout, exited };
  } catch (error) {
    return abandon(error);
  }
}

/** Runs a command to its end, and collects its output. Rejects as `Helper.exited` does. */
export async function runHelper(
  engine: HelperEngine,
  spec: HelperSpec,
  options: HelperOptions & { readonly input?: string | Uint8Array },
): Promise<HelperExit & { readonly stdout: string }> {
  const overflow = new AbortController();
  const signal = AbortSignal.any([options.signal, overflow.signal]);
  const { stdin, stdout, exited } = await startHelper(engine, spec, { ...options, signal });
  stdin.end(options.input);
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of stdout as AsyncIterable<Buffer>) {
    sizeBytes += chunk.length;
    if (sizeBytes <= OUTPUT_BYTES_MAX) chunks.push(chunk);
    else overflow.abort(new OperationFailure(`The ${spec.role} step on node ${engine.name} printed too much.`));
  }
  const exit = await exited;
  overflow.signal.throwIfAborted();
  return { ...exit, stdout: Buffer.concat(chunks).toString() };
}

async function attach(engine: HelperEngine, id: string, signal: AbortSignal): Promise<Duplex> {
  const { message, upgraded } = await engine.send({
    method: 'POST',
    path: `/containers/${id}/attach`,
    query: { stream: '1', stdin: '1', stdout: '1', stderr: '1' },
    headers: { connection: 'Upgrade', upgrade: 'tcp' },
    signal,
  });
  // Writing to a helper that has exited fails, and its exit code tells why.
  if (upgraded !== undefined) return upgraded.on('error', () => undefined);
  throw new DockerError(500, `node ${engine.name} answered an attach request with ${message.resume().statusCode}`);
}

function judge({ name }: HelperEngine, exit: HelperExit): HelperExit {
  if (exit.exitCode === 127 && exit.stderr.startsWith(MISSING_PROGRAM)) {
    const program = exit.stderr.slice(MISSING_PROGRAM.length);
    throw new OperationFailure(
      `${program} is not installed on node ${name}. Install it there, for example with "apt install ${program}".`,
    );
  }
  if (!KILLED_EXIT_CODES.includes(exit.exitCode)) return exit;
  throw new Interruption(`a helper container on node ${name} was killed (exit code ${exit.exitCode})`);
}
