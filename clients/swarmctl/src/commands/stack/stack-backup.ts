import type { StackBackup, VolumeOperation } from '@skep/contracts';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { refuseEmptyValues } from '../../cli/empty-values.ts';
import { escapeLine } from '../../cli/escape.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { listStackBackups } from '../../client/backup-lists.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { REPOSITORY_CALL } from '../../client/repository-call.ts';
import { checkListFormat, LIST_FORMATS, type ListFlags, printListing } from '../../output/formatting/format.ts';
import { describeTime, formatTime } from '../../output/volumes/volume-snapshots.ts';
import { describeOngoing, followOperation, mustBeHealthy, nounOf } from '../../wait/volume-operation.ts';
import { backupListing, keyIn } from './backup-listing.ts';
import { resolveStackName, STACK_ARGUMENT } from './stack-input.ts';
import { findProjectName } from './stack-project.ts';

const BACKUP_HELP = `
The backup records the running revision, and counts only if every volume was saved. A volume's x-backup chooses its
method, and "x-backup: false" leaves it out. Exits with 3 if the backup was taken, but a service is not healthy.

Examples:
  swarmctl stack backup
  swarmctl stack backup --detach shop`;

const LIST_HELP = `
REVISION is the one that was running, with its Git commit. BEFORE names the release whose deploy took the backup.`;

const VERIFY_HELP = `
A copy of the service runs on each volume that has a recipe, a restore command or a check. The files of the others are
compared with their checksums. The command fails if any part does.

Examples:
  swarmctl stack verify
  swarmctl stack verify --backup 4f1c9a02 shop`;

interface WaitFlags {
  readonly detach?: boolean;
  readonly quiet?: boolean;
}

/** `swarmctl stack backup` */
export function addStackBackup(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('backup')
    .description("Back up all pinned volumes of a stack together, and print the backup's ID")
    .argument('[stack]', STACK_ARGUMENT)
    .option('--allow-empty', 'Accept an empty volume although its previous backup had data')
    .option('-d, --detach', 'Exit without waiting for the backup')
    .option('-q, --quiet', 'Do not show progress');
  addHostFlag(command).addHelpText('after', BACKUP_HELP);
  command.action(async (given: string | undefined, flags: WaitFlags & { readonly allowEmpty?: boolean }) => {
    refuseEmptyValues(command);
    const stack = await resolveStackName(given, terminal);
    const request = { stack, allowEmpty: flags.allowEmpty === true, deployToken: '' };
    await withConnection(addressFor(command, terminal), async (connection) => {
      const { operation, warnings } = await connection.stackBackups.backUpStack(request, READ);
      warn(terminal, ...warnings);
      if (operation === undefined) throw new CliError('failed', `Stack "${stack}" has no data to back up.`);
      if (flags.detach === true) return void (flags.quiet || printLine(terminal.err, describeOngoing(operation)));
      const ended = await followOperation(connection, operation, terminal, { ...flags, shown: warnings });
      printLine(terminal.out, ended.parameters['backup'] ?? '');
      mustBeHealthy(ended);
    });
  });
}

/** `swarmctl stack backups` */
export function addStackBackups(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('backups')
    .description("List a stack's backups in the repository, and its failures since the last one")
    .argument('[stack]', `${STACK_ARGUMENT}, or else all stacks`)
    .option('--format <format>', LIST_FORMATS)
    .option('-q, --quiet', 'Only display IDs');
  addHostFlag(command).addHelpText('after', LIST_HELP);
  command.action(async (given: string | undefined, flags: ListFlags) => {
    refuseEmptyValues(command);
    checkListFormat(flags);
    const stack = given ?? (await findProjectName(terminal)) ?? '';
    await withConnection(addressFor(command, terminal), async (connection) => {
      const { backups, failures } = await listStackBackups(connection, stack);
      printListing(terminal.out, flags, backupListing(backups, stack === '' || flags.format !== undefined));
      warn(
        terminal,
        ...failures.map((one) => `The ${nounOf(one)} at ${formatTime(one.endedAtMs)} failed. ${one.error}`),
      );
    });
  });
}

/** `swarmctl stack verify` */
export function addStackVerify(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('verify')
    .description(
      "Restore each part of a stack's backup into scratch volumes, and check it; the live stack is not touched",
    )
    .argument('[stack]', STACK_ARGUMENT)
    .option('--backup <id>', 'Backup to verify (default: the latest)')
    .option('-d, --detach', 'Exit without waiting for the verifications')
    .option('-q, --quiet', 'Do not show progress');
  addHostFlag(command).addHelpText('after', VERIFY_HELP);
  command.action(async (given: string | undefined, flags: WaitFlags & { readonly backup?: string }) => {
    refuseEmptyValues(command);
    const request = { stack: await resolveStackName(given, terminal), backup: flags.backup ?? '' };
    await withConnection(addressFor(command, terminal), async (connection) => {
      const { backup, operations, warnings } = await connection.stackBackups.verifyStack(request, REPOSITORY_CALL);
      printLine(
        terminal.err,
        `Verifying backup ${backup.id}, taken ${describeTime(backup.takenAtMs, terminal.now())}.`,
      );
      warn(terminal, ...warnings);
      if (flags.detach !== true) await followVerifications(connection, backup, operations, flags, terminal);
    });
  });
}

/** Prints the result of each verification. One that fails does not end the wait for the others. */
async function followVerifications(
  connection: Connection,
  backup: StackBackup,
  operations: readonly VolumeOperation[],
  flags: WaitFlags,
  terminal: Terminal,
): Promise<void> {
  const passed: VolumeOperation[] = [];
  const failures: string[] = [];
  for (const operation of operations) {
    const keys = operation.volumes.map((volume) => keyIn(backup, volume)).join(', ');
    try {
      passed.push(await followOperation(connection, operation, terminal, flags));
      printLine(terminal.out, `${keys}: verified`);
    } catch (error) {
      if (!(error instanceof CliError) || error.code !== 'failed') throw error;
      failures.push(error.message);
      printLine(terminal.out, `${keys}: not verified`);
    }
  }
  if (failures.length > 0)
    throw new CliError('failed', [...failures, escapeLine(`Backup ${backup.id} is not verified.`)].join('\n'));
  for (const operation of passed) mustBeHealthy(operation);
}
