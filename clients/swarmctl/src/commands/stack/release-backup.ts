import type { VolumeOperation } from '@skep/contracts';
import { CliError, isFailedCall, toCliError } from '../../cli/cli-error.ts';
import { repeat } from '../../cli/repeat.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import type { Connection } from '../../client/connection.ts';
import { READ } from '../../client/listing.ts';
import { awaitOperation, followOperation, subjectOf } from '../../wait/volume-operation.ts';

const BUSY_PAUSE_MS = 200;

interface ReleaseBackup {
  readonly stack: string;
  /** The token of the deploy's lease. */
  readonly deployToken: string;
  readonly quiet: boolean;
}

/** Takes the backup of `stack deploy --backup`. Returns its ID, or undefined if the stack has no data yet. */
export async function backUpBeforeRelease(
  connection: Connection,
  release: ReleaseBackup,
  terminal: Terminal,
): Promise<string | undefined> {
  const { stack, quiet } = release;
  try {
    const { operation, warnings: shown } = await start(connection, release, terminal);
    warn(terminal, ...shown);
    if (operation === undefined) {
      printLine(terminal.err, `Stack ${stack} has no data yet, so no backup is taken.`);
      return undefined;
    }
    const { parameters, unhealthy } = await followOperation(connection, operation, terminal, { quiet, shown });
    // An unhealthy service is only a warning, because the deploy may be what repairs it.
    if (unhealthy !== undefined) warn(terminal, unhealthy);
    printLine(terminal.out, `backup ${parameters['backup'] ?? ''}: taken`);
    return parameters['backup'];
  } catch (error) {
    if (!(error instanceof CliError || isFailedCall(error))) throw error;
    const { code, message } = toCliError(error);
    const result = 'Cannot deploy without the backup. Nothing was changed, and no revision was added.';
    throw new CliError(code === 'unreachable' ? code : 'failed', `${message}\n${result}`, { cause: error });
  }
}

/** Starts the backup, after waiting for any other operation on the stack's volumes. */
function start(
  connection: Connection,
  { stack, deployToken, quiet }: ReleaseBackup,
  terminal: Terminal,
): Promise<{ readonly operation?: VolumeOperation; readonly warnings: readonly string[] }> {
  let awaitedId: string | undefined;
  return repeat({ pauseMs: BUSY_PAUSE_MS }, async () => {
    const answer = await connection.stackBackups.backUpStack({ stack, allowEmpty: false, deployToken }, READ);
    const { busyWith } = answer;
    if (busyWith === undefined) return answer;
    if (busyWith.id !== awaitedId) printLine(terminal.err, `${subjectOf(busyWith)} is in progress. Waiting for it.`);
    awaitedId = busyWith.id;
    await awaitOperation(connection, busyWith, terminal, { quiet });
    return undefined;
  });
}
