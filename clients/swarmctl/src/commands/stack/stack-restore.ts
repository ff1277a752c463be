import { present } from '@skep/compose/values';
import type { RestoreStackRequest, RestoreStackResponse, VolumeOperation } from '@skep/contracts';
import { describeCommit } from '@skep/objects';
import { type Command, Option } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { confirm } from '../../cli/confirm.ts';
import { refuseEmptyValues } from '../../cli/empty-values.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { printedWarnings, warn } from '../../cli/warning.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { REPOSITORY_CALL } from '../../client/repository-call.ts';
import { renderPairs } from '../../output/formatting/table.ts';
import { describeTime } from '../../output/volumes/volume-snapshots.ts';
import { addProgressFlags, repeatable } from '../../spec/service-flags.ts';
import { findRepeated } from '../../wait/stack-operation.ts';
import { describeOngoing, followOperation, mustBeHealthy } from '../../wait/volume-operation.ts';
import { type ProgressFlags, readProgressFlags, type WaitOptions } from '../../wait/wait.ts';
import { resolveStackName, STACK_ARGUMENT } from './stack-input.ts';
import { readOrigin } from './stack-origin.ts';
import { printUrls } from './stack-urls.ts';

const HELP = `
The stack is stopped only when all of the restored data is complete. Its present data is kept, for --undo.
If the restore fails, the former data and code stay. Exits with 3 if it succeeded, but a service is not healthy.
A volume with driver options cannot be restored in place. Leave it out with --skip.

Examples:
  swarmctl stack restore
  swarmctl stack restore --backup 4f1c9a02 --data-only shop
  swarmctl stack restore --from shop --yes shop-staging
  swarmctl stack restore --undo shop`;

/** The flags of `dataOptions`. */
export interface DataFlags {
  readonly skip?: readonly string[];
  readonly allowIncomplete?: boolean;
  readonly yes?: boolean;
}

interface RestoreFlags extends DataFlags, ProgressFlags {
  readonly backup?: string;
  readonly dataOnly?: boolean;
  readonly from?: string;
  readonly undo?: boolean;
}

interface Restore {
  readonly stack: string;
  /** Which data comes back. */
  readonly choice: Partial<Pick<RestoreStackRequest, 'backup' | 'source' | 'dataOnly' | 'undo' | 'beforeRelease'>>;
  readonly flags: DataFlags;
  readonly waiting: WaitOptions;
}

/** `swarmctl stack restore` */
export function addStackRestore(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('restore')
    .description("Bring back a backup's data and its revision together")
    .argument('[stack]', STACK_ARGUMENT)
    .option('--backup <id>', 'Backup to restore, from "stack backups" (default: the latest)')
    .option('--data-only', 'Keep the running revision')
    .option('--from <stack>', "Restore another stack's backup, and keep the running revision")
    .option('--undo', 'Swap back the data and the revision that the latest restore replaced');
  for (const option of dataOptions()) command.addOption(option);
  addProgressFlags(command);
  addHostFlag(command).addHelpText('after', HELP);
  command.action(async (given: string | undefined, flags: RestoreFlags) => {
    refuseEmptyValues(command);
    const { backup = '', from: source = '', dataOnly = false, undo = false, skip, allowIncomplete } = flags;
    const others = { backup, from: source, skip, 'allow-incomplete': allowIncomplete };
    const [other] = Object.entries(others).find(([, value]) => value) ?? [];
    if (undo && other !== undefined)
      throw new CliError('usage', `--undo cannot be combined with --${other}. Leave out one of them.`);
    const waiting = readProgressFlags(flags);
    const stack = await resolveStackName(given, terminal);
    await withConnection(addressFor(command, terminal), (connection) =>
      restoreStack(connection, { stack, choice: { backup, source, dataOnly, undo }, flags, waiting }, terminal),
    );
  });
}

/** The flags of every command that restores a stack's data. */
export function dataOptions(): readonly Option[] {
  return [
    repeatable('--skip <volume>', 'Keep the present data of this volume'),
    new Option('--allow-incomplete', 'Restore despite errors in the load of a dump, or a failed check'),
    new Option('-y, --yes', 'Replace the data without asking for confirmation'),
  ];
}

/** Shows what would be replaced, asks, and follows the restore. */
export async function restoreStack(
  connection: Connection,
  { stack, choice, flags, waiting }: Restore,
  terminal: Terminal,
): Promise<void> {
  const { beforeRelease, ...named } = choice;
  const choices = ['restore', choice, flags.skip, flags.allowIncomplete];
  const { command, part } = await findRepeated(connection, stack, choices, terminal);
  if (part !== undefined)
    return follow(connection, stack, { operation: part.operation, result: '', shown: [] }, waiting, terminal);
  const request = {
    command,
    ...{ stack, backup: '', source: '', dataOnly: false, undo: false, ...named },
    ...{ skipped: flags.skip ?? [], allowIncomplete: flags.allowIncomplete === true, timeoutMs: waiting.stallMs },
    ...present('origin', await readOrigin({ address: connection.address }, terminal)),
  };
  const call = (more: Partial<RestoreStackRequest>): Promise<RestoreStackResponse> =>
    connection.stackBackups.restoreStack({ ...request, validateOnly: false, ...more }, REPOSITORY_CALL);
  let answer = await call({ ...present('beforeRelease', beforeRelease), validateOnly: flags.yes !== true });
  printFacts(stack, answer, terminal);
  warn(terminal, ...answer.warnings);
  if (flags.yes !== true) {
    await confirm(flags, terminal, 'Stop the stack and replace this data?');
    // By its ID, because another backup may have been taken since the question.
    answer = await call({ backup: answer.backup?.id ?? '' });
    warn(terminal, ...answer.warnings.filter((one) => !printedWarnings(terminal).includes(one)));
  }
  const { operation, backup, revision, warnings: shown } = answer;
  if (operation === undefined) throw new CliError('failed', 'The manager has not started the restore. Try again.');
  const data = backup === undefined ? 'the replaced data' : `the data of backup ${backup.id}`;
  const code = revision === undefined ? '' : ` and revision ${revision.number}`;
  await follow(connection, stack, { operation, result: ` to ${data}${code}`, shown }, waiting, terminal);
}

async function follow(
  connection: Connection,
  stack: string,
  {
    operation,
    result,
    shown,
  }: { readonly operation: VolumeOperation; readonly result: string; readonly shown: readonly string[] },
  waiting: WaitOptions,
  terminal: Terminal,
): Promise<void> {
  if (waiting.detach) return void (waiting.quiet || printLine(terminal.err, describeOngoing(operation)));
  mustBeHealthy(await followOperation(connection, operation, terminal, { ...waiting, shown }));
  if (!waiting.quiet) printLine(terminal.err, `Restored ${stack}${result}.`);
  await printUrls(connection, stack, waiting, terminal);
}

function printFacts(stack: string, answer: RestoreStackResponse, terminal: Terminal): void {
  const { backup, dataAtMs, volumes, revision } = answer;
  const commit = describeCommit(revision?.origin);
  const source = backup && `${backup.id}${backup.stack === stack ? '' : ` of stack ${backup.stack}`}`;
  const pairs = [
    ['Stack', stack],
    ['Backup', source ?? 'none: the data that the last restore replaced'],
    ['Data from', describeTime(dataAtMs, terminal.now())],
    ['Volumes', volumes.join(', ')],
    ['Revision', revision === undefined ? 'the running one stays' : `${revision.number}${commit && ` (${commit})`}`],
  ] as const;
  terminal.err.write(renderPairs(pairs));
  printLine(terminal.err, 'What was written after that time leaves the stack. The replaced data is kept.');
}
