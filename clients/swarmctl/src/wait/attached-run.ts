import { setTimeout as delay } from 'node:timers/promises';
import { isTerminal } from '@skep/objects';
import { hasUnknownOutcome } from '@skep/orchestration';
import { CliError, failedWith } from '../cli/cli-error.ts';
import { repeat } from '../cli/repeat.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';
import type { Connection } from '../client/connection.ts';
import { followSize, type InteractiveFlags, relayStreams } from '../client/interactive.ts';
import { listTasks } from '../client/listing.ts';
import { dialNode, RemoteEngine } from '../client/node-engine.ts';
import { containerOf, type TaskContainer } from '../client/running-task.ts';
import { findTaskEnd } from '../client/stopped-task.ts';
import { warn } from '../cli/warning.ts';

/** As a shell reports a command that Ctrl-C has ended. */
export const EXIT_INTERRUPTED = 130;
const POLL_MS = 100;
const EXIT_WAIT_MS = 30_000;
/** Only the node knows whether a command that exited with one of these had been told to stop. */
const EXIT_CODES_OF_STOPS: readonly (number | undefined)[] = [0, 137, 143];
const REPORT_WAIT_MS = 5_000;

export interface Attachment {
  readonly flags: InteractiveFlags;
  readonly terminal: Terminal;
  /** Aborts when the container is being stopped. Its input is then withheld, and its output goes on. */
  readonly stopping?: AbortSignal;
}

/** The container has not run, and will not. */
export class NotStarted extends CliError {}

/** The container runs, but its streams are gone. */
export class Detached extends CliError {}

/**
 * Attaches to the container of a one-off job before it starts, and stays until it exits. Resolves with its exit code;
 * undefined when the user interrupted.
 */
export async function runAttached(
  connection: Connection,
  serviceId: string,
  { flags, terminal, stopping }: Attachment,
  interrupted: AbortSignal,
): Promise<number | undefined> {
  const job = new JobTask(connection, serviceId, terminal, interrupted);
  const container = await job.until('created');
  if (container === undefined) return undefined;
  const engine = RemoteEngine.ofCluster(connection, container.nodeId);
  const path = `/containers/${container.containerId}`;
  const streams = terminal.raw();
  const socket = await dialNode(connection, { nodeId: container.nodeId, containerId: container.containerId });
  const relaying = relayStreams(socket, flags, streams, stopping);
  const stop = (): void => void socket.destroy();
  // It is awaited below, unless the container fails to start.
  relaying.catch(() => undefined);
  interrupted.addEventListener('abort', stop);
  let exitCode: number | undefined;
  let stopResizing: (() => void) | undefined;
  try {
    if ((await job.until('started')) === undefined) return undefined;
    if (flags.tty === true) stopResizing = followSize(engine, path, streams);
    await relaying;
    const exit = engine.json<{ readonly StatusCode: number }>({ method: 'POST', path: `${path}/wait` });
    exitCode = (await (stopping === undefined ? exit : Promise.race([exit, failAsDetached()]))).StatusCode;
  } catch (error) {
    if (interrupted.aborted) return undefined;
    if ((await findTaskEnd(connection, container.taskId)) !== 'stopped') throw error;
  } finally {
    stopResizing?.();
    stop();
    await relaying.catch(() => undefined);
  }
  const end = await findTaskEnd(
    connection,
    container.taskId,
    EXIT_CODES_OF_STOPS.includes(exitCode) ? REPORT_WAIT_MS : 0,
  );
  if (exitCode !== undefined && end !== 'stopped') return exitCode;
  const causes = 'Ctrl-C, a closed output, a removal, a drain, a restore or a restart of the engine';
  warn(terminal, `The command was stopped, as by ${causes}. Check how far it got.`);
  // A program may exit with 0 when it is told to stop.
  return exitCode || 1;
}

/** An engine that restarts with live-restore ends the streams, and the container may wait for its input forever. */
async function failAsDetached(): Promise<never> {
  await delay(EXIT_WAIT_MS, undefined, { ref: false });
  throw new Detached(
    'failed',
    "The node's engine dropped the command's streams, so it is stopped. Check how far it got.",
  );
}

export class JobTask {
  private readonly connection: Connection;
  private readonly serviceId: string;
  private readonly terminal: Terminal;
  private readonly interrupted: AbortSignal;

  constructor(connection: Connection, serviceId: string, terminal: Terminal, interrupted: AbortSignal) {
    this.connection = connection;
    this.serviceId = serviceId;
    this.terminal = terminal;
    this.interrupted = interrupted;
  }

  /** Undefined when the user interrupted. Throws CliError when the task ends without getting that far. */
  async until(stage: 'created' | 'started'): Promise<TaskContainer | undefined> {
    let reported = '';
    const reached = await repeat({ pauseMs: POLL_MS }, async () => {
      if (this.interrupted.aborted) return null;
      const [task] = await listTasks(this.connection.control, { services: [this.serviceId] }).catch(
        (error: unknown) => {
          if (!failedWith(error, 'not-found')) throw error;
          if (stage === 'started')
            throw new CliError('failed', 'The run was removed while its container was starting.');
          throw new NotStarted(
            'failed',
            `The run was removed before its container started${reported && `: ${reported}`}.`,
          );
        },
      );
      if (task === undefined) return undefined;
      const { state, error, container: status } = task.status;
      const hasRun = (status?.pid ?? 0) > 0 || status?.exitCode !== undefined;
      const container = containerOf(task);
      if (container !== undefined && (stage === 'created' ? !isTerminal(state) : hasRun)) return container;
      // Once this client has attached, the container may run although its node never reports that.
      const isLost = state === 'shutdown' || state === 'orphaned' || hasUnknownOutcome(task);
      if (stage === 'started' && isLost)
        throw new CliError('failed', `The container may have started: ${error || state}.`);
      if (isTerminal(state)) throw new NotStarted('failed', `The container did not start: ${error || state}.`);
      if (state === 'pending' && error !== '' && error !== reported) printLine(this.terminal.err, `waiting: ${error}`);
      reported = error;
      return undefined;
    });
    return reached ?? undefined;
  }
}
