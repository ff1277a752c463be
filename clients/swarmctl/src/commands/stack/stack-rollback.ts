import { present } from '@skep/compose/values';
import type { Operation, RollBackStackRequest, StackRevision } from '@skep/contracts';
import { adviseOnData, DATA_NOTE, describeTarget } from '@skep/objects';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { refuseEmptyValues } from '../../cli/empty-values.ts';
import { repeat } from '../../cli/repeat.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { addProgressFlags } from '../../spec/service-flags.ts';
import { busyNotice, findRepeated, followStackOperation } from '../../wait/stack-operation.ts';
import { type ProgressFlags, readProgressFlags } from '../../wait/wait.ts';
import { parseRevisionNumber } from './stack-history.ts';
import { resolveStackName, STACK_ARGUMENT } from './stack-input.ts';
import { readOrigin } from './stack-origin.ts';
import { type DataFlags, dataOptions, restoreStack } from './stack-restore.ts';
import { printUrls } from './stack-urls.ts';

const POLL_PERIOD_MS = 200;

const HELP = `
Restores the services of an earlier revision, with their images, secrets and configs, and removes services that were
added since. ${DATA_NOTE}
Backup policies stay as they are.
By default it returns to the newest earlier revision that succeeded and was not rolled back itself.

--with-data also restores the backup that "stack deploy --backup" took of that revision, as "stack restore" does.
By default it returns to the last revision that succeeded before the newest deploy. If an earlier release was rolled
back without its data, it names both backups and needs --to.

Examples:
  swarmctl stack rollback
  swarmctl stack rollback --to 3 shop
  swarmctl stack rollback --with-data shop`;

interface RollbackFlags extends DataFlags, ProgressFlags {
  readonly to?: string;
  readonly withData?: boolean;
}

/** `swarmctl stack rollback` */
export function addStackRollback(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rollback')
    .description('Return a stack to an earlier revision and wait for it to converge')
    .argument('[stack]', STACK_ARGUMENT)
    .option('--to <number>', 'The revision to restore, from "stack history"')
    .option('--with-data', 'Also restore the data, from the backup that was taken before the release');
  const needingData = dataOptions();
  for (const option of needingData) command.addOption(option);
  addProgressFlags(command);
  addHostFlag(command).addHelpText('after', HELP);
  command.action(async (given: string | undefined, flags: RollbackFlags) => {
    refuseEmptyValues(command);
    const stray = needingData.find((option) => command.getOptionValue(option.attributeName()) !== undefined);
    if (stray !== undefined && flags.withData !== true)
      throw new CliError('usage', `--${stray.name()} only applies to --with-data. Add that, or leave it out.`);
    const waiting = readProgressFlags(flags);
    const toNumber = present('toNumber', parseRevisionNumber('to', flags.to));
    const stack = await resolveStackName(given, terminal);
    await withConnection(addressFor(command, terminal), async (connection) => {
      if (flags.withData === true)
        return restoreStack(connection, { stack, choice: { beforeRelease: toNumber }, flags, waiting }, terminal);
      const { command, operation: repeated } = await findRepeated(connection, stack, ['rollback', flags.to], terminal);
      const request = { stack, timeoutMs: waiting.stallMs, command, ...toNumber };
      const started = repeated ?? (await start(connection, request, terminal));
      const { failure, release } = await followStackOperation(connection, started, { ...waiting, stack }, terminal);
      if (failure !== undefined) throw failure;
      if (!waiting.quiet && !waiting.detach)
        printLine(terminal.err, `Rolled back ${stack} to revision ${release?.restoredNumber}.`);
      return printUrls(connection, stack, waiting, terminal);
    });
  });
}

/** Waits for the stack's turn, and says what the rollback will and will not do. */
async function start(connection: Connection, request: RollBackStackRequest, terminal: Terminal): Promise<Operation> {
  const { stack } = request;
  const origin = present('origin', await readOrigin({ address: connection.address }, terminal));
  const onBusy = busyNotice(terminal);
  const { revision, operation, warnings } = await repeat({ pauseMs: POLL_PERIOD_MS }, async () => {
    const { busyWith, revision, operation, ...rest } = await connection.stacks.rollBackStack(
      { ...request, ...origin },
      READ,
    );
    if (busyWith !== undefined) onBusy({ busyWith, ...(operation && { operation }) });
    return revision && operation && { ...rest, revision, operation };
  });
  printLine(terminal.out, `Rolling back ${stack} to ${describeTarget(revision)}, as revision ${revision.number}.`);
  printLine(terminal.out, DATA_NOTE);
  const backupId = await findUndoneBackup(connection, revision);
  if (backupId !== undefined)
    printLine(terminal.out, adviseOnData(backupId, `--to ${revision.restoredNumber} ${stack}`));
  warn(terminal, ...(warnings?.items ?? []));
  return operation;
}

/** The backup that was taken before the first release that the rollback undoes. A failed read only costs a hint. */
async function findUndoneBackup({ stacks }: Connection, rollback: StackRevision): Promise<string | undefined> {
  const { stack, restoredNumber = Infinity } = rollback;
  const listed = await stacks.listRevisions({ stack }, READ).catch(() => undefined);
  return listed?.revisions.findLast(({ cause, number }) => cause === 'deploy' && number > restoredNumber)?.backupId;
}
