import { type Duplex, PassThrough, type Readable } from 'node:stream';
import { messageOf } from '@skep/base';
import { DockerError } from '@skep/docker-api';
import { demultiplex, ErrorLines } from '@skep/helper-containers';
import { timeoutSignal } from '@skep/ports';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { Interruption } from '../../local-volumes/operation-errors.ts';

const ANSWER_DEADLINE_MS = 30_000;
const ERROR_LINES_MAX = 5;
/** Bash quotes a pipeline that a signal has ended, with any password in it. That can take several lines. */
const ENDED_JOB = /^((?:.*: line \d+:)? +\d+ [A-Z][a-z]+(?: \w+){0,2}) {2,}.*/gm;
const NEXT_ERROR = /^\S+: (line \d+|error|fatal):/i;

/** A command that runs in a task's container. */
export interface TaskExec {
  /** Destroying it detaches from the command. */
  readonly stdin: Duplex;
  readonly stdout: Readable;
  /** Resolves when the output has ended, with the reason if that was the loss of the connection. */
  readonly ended: Promise<Interruption | undefined>;
  /** The last lines of the error output, as one. */
  errors(): string;
  /** Undefined while it runs. */
  exitCode(): Promise<number | undefined>;
}

export async function execInContainer(
  engine: NodeEngine,
  containerId: string,
  command: readonly string[],
  signal: AbortSignal,
  onErrorLine?: (line: string) => unknown,
): Promise<TaskExec> {
  const soon = (): AbortSignal => AbortSignal.any([signal, timeoutSignal(ANSWER_DEADLINE_MS)]);
  const { Id: id } = await engine.json<{ Id: string }>({
    method: 'POST',
    path: `/containers/${containerId}/exec`,
    json: { Cmd: command, AttachStdin: true, AttachStdout: true, AttachStderr: true },
    signal: soon(),
  });
  const { message, upgraded: socket } = await engine.send({
    method: 'POST',
    path: `/exec/${id}/start`,
    headers: { connection: 'Upgrade', upgrade: 'tcp' },
    json: { Detach: false, Tty: false },
    signal: soon(),
  });
  if (socket === undefined) {
    throw new DockerError(500, `node ${engine.name} answered an exec request with ${message.resume().statusCode}`);
  }
  const detach = (): void => void socket.destroy();
  signal.addEventListener('abort', detach, { once: true });
  const stdout = new PassThrough();
  let isInQuote = false;
  const stderr = new ErrorLines((line) => {
    const redacted = line.replace(ENDED_JOB, '$1');
    const isQuoted = isInQuote && !NEXT_ERROR.test(line);
    isInQuote = isQuoted || redacted !== line;
    onErrorLine?.(redacted);
    return isQuoted;
  });
  // Writing to a command that has exited fails, and its exit code tells why.
  socket.on('error', () => undefined);
  const ended = demultiplex(socket, { stdout, stderr }, signal)
    .then(
      () => undefined,
      (cause: unknown) => new Interruption(`the connection to node ${engine.name} was lost (${messageOf(cause)})`),
    )
    .finally(() => {
      signal.removeEventListener('abort', detach);
      stdout.end();
    });
  return {
    stdin: socket,
    stdout,
    ended,
    errors: () => stderr.end().replace(ENDED_JOB, '$1').split('\n').slice(-ERROR_LINES_MAX).join('; '),
    exitCode: async () => {
      const state = await engine.json<{ Running: boolean; ExitCode: number | null }>({
        path: `/exec/${id}/json`,
        signal: soon(),
      });
      return state.Running ? undefined : (state.ExitCode ?? undefined);
    },
  };
}
