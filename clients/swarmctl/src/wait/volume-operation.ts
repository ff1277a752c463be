import { setTimeout as sleep } from 'node:timers/promises';
import type { VolumeOperation } from '@skep/contracts';
import { isTransient } from '@skep/ports';
import { CliError } from '../cli/cli-error.ts';
import { escapeLine } from '../cli/escape.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';
import type { Connection } from '../client/connection.ts';
import { READ } from '../client/listing.ts';
import { OperationDisplay } from '../output/progress/operation-progress.ts';
import { describeOngoingOfStack } from './stack-operation.ts';

const RETRY_MS = 500;
/** The leader sends only changes, so the rate of work that stands still has to fall without it. */
const REDRAW_PERIOD_MS = 1_000;
/** Attempts in a row without an answer, which take two minutes or more: the manager's own node may be stalled. */
const RETRIES_MAX = 240;

/**
 * Follows an operation to its end, with its progress and notes on stderr. Returns it if it succeeded, and throws
 * CliError otherwise. Ctrl-C ends only the wait. The caller prints its result, and then calls `mustBeHealthy`.
 * `shown` are the warnings that it has printed, which are not repeated as notes.
 */
export async function followOperation(
  connection: Pick<Connection, 'volumeOperations'>,
  started: VolumeOperation,
  terminal: Terminal,
  options: { readonly quiet?: boolean; readonly shown?: readonly string[] } = {},
): Promise<VolumeOperation> {
  const ended = await awaitOperation(connection, started, terminal, options);
  for (const note of ended.notes) if (options.shown?.includes(note) !== true) printLine(terminal.err, note);
  if (ended.state === 'succeeded') return ended;
  const outcome = ended.state === 'failed' ? `failed. ${ended.error}` : 'was cancelled.';
  throw new CliError('failed', `${subjectOf(ended)} ${outcome}`);
}

/** Throws CliError if the operation has done its work on the data, but left a service unhealthy. */
export function mustBeHealthy({ unhealthy }: VolumeOperation): void {
  if (unhealthy !== undefined) throw new CliError('not-converged', escapeLine(unhealthy));
}

/** What users call the operation. */
export function nounOf({ kind, verifies }: VolumeOperation): string {
  return verifies === true ? 'verification' : kind;
}

/** Returns the operation when it has ended, in whichever way. It asks again after a change of leader. */
export function awaitOperation(
  connection: Pick<Connection, 'volumeOperations'>,
  started: VolumeOperation,
  terminal: Terminal,
  { quiet = false }: { readonly quiet?: boolean },
): Promise<VolumeOperation> {
  const [name = ''] = started.volumes;
  const display = quiet ? undefined : new OperationDisplay(terminal);
  return terminal.interruptible(async (signal) => {
    for (let retries = 0; retries < RETRIES_MAX && !signal.aborted; retries += 1) {
      let redrawing: NodeJS.Timeout | undefined;
      try {
        const updates = connection.volumeOperations.watchVolumeOperation({ name, operationId: started.id }, { signal });
        for await (const update of updates) {
          if (update.operation.state !== 'running') return update.operation;
          retries = 0;
          display?.show(update);
          clearInterval(redrawing);
          redrawing = setInterval(() => display?.show(update), REDRAW_PERIOD_MS);
        }
      } catch (error) {
        if (!isTransient(error)) throw error;
      } finally {
        clearInterval(redrawing);
      }
      await sleep(RETRY_MS, undefined, { signal }).catch(() => undefined);
    }
    throw new CliError(
      signal.aborted ? 'not-converged' : 'unreachable',
      `${signal.aborted ? 'Stopped waiting.' : 'The manager does not answer.'} ${describeOngoing(started)}`,
    );
  });
}

/** The volume's operation that is in progress, or else its last one. */
export async function latestOperation({ volumeOperations }: Connection, name: string): Promise<VolumeOperation> {
  const signal = AbortSignal.timeout(READ.deadlineMs);
  for await (const { operation } of volumeOperations.watchVolumeOperation({ name, operationId: '' }, { signal })) {
    return operation;
  }
  throw new CliError('unreachable', 'The manager closed the connection without an answer. Try again.');
}

/** Describes an operation that the command does not follow to its end. */
export function describeOngoing(operation: VolumeOperation): string {
  const {
    kind,
    stack,
    volumes: [name = ''],
  } = operation;
  if (kind === 'restore' && stack !== undefined) return describeOngoingOfStack(stack.name, kind);
  return (
    `${subjectOf(operation)} continues. ` +
    `Follow it with "swarmctl volume wait ${name}", or end it with "swarmctl volume cancel ${name}".`
  );
}

function subjectOf(operation: VolumeOperation): string {
  const { volumes, stack } = operation;
  if (stack !== undefined) return `The ${nounOf(operation)} of stack "${stack.name}"`;
  return `The ${nounOf(operation)} of volume${volumes.length === 1 ? '' : 's'} "${volumes.join('", "')}"`;
}
