import { present } from '@skep/compose/values';
import { BACKUP_METHODS, shortSnapshotId } from '@skep/objects';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { listVolumeBackups } from '../../client/backup-lists.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { REPOSITORY_CALL } from '../../client/repository-call.ts';
import { checkListFormat, LIST_FORMATS, type ListFlags, printListing } from '../../output/formatting/format.ts';
import { describeSnapshot, formatTime, snapshotListing } from '../../output/volumes/volume-snapshots.ts';
import { FlagReader } from '../../spec/flag-reader.ts';
import { followOperation, mustBeHealthy, nounOf } from '../../wait/volume-operation.ts';
import { resolveVolume, VOLUME_ARGUMENT } from './volume-reference.ts';

interface WaitFlags {
  readonly detach?: boolean;
  readonly quiet?: boolean;
}

/** `swarmctl volume backup|backups|verify` */
export function addVolumeBackups(parent: Command, terminal: Terminal): void {
  addBackup(parent, terminal);
  addList(parent, terminal);
  addVerify(parent, terminal);
}

function addBackup(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('backup')
    .description("Back up a pinned volume to the cluster's repository, and print the snapshot's ID")
    .argument('<volume>', VOLUME_ARGUMENT)
    .option('--method <method>', "stop, pause, live or dump (default: that of the volume's x-backup, or pause)")
    .option('--allow-empty', 'Accept an empty volume although the previous backup had data')
    .option('-d, --detach', 'Exit without waiting for the backup')
    .option('-q, --quiet', 'Do not show progress');
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
pause and stop copy the volume while its services run, and freeze or stop them to copy what has changed.
The volume's node needs restic. Exits with 3 if the backup was taken, but a service is not healthy afterwards.

Examples:
  swarmctl volume backup notes_db
  swarmctl volume backup --method live notes_uploads`,
  );
  command.action(async (given: string, flags: WaitFlags & Readonly<Record<string, unknown>>) => {
    const method = new FlagReader(flags, 'create').choice('method', BACKUP_METHODS);
    const request = { ...present('method', method), allowEmpty: flags['allowEmpty'] === true };
    await withConnection(addressFor(command, terminal), async (connection) => {
      const name = await resolveVolume(connection, given, terminal, 'change');
      const { operation, warnings } = await connection.backups.backUpVolume({ ...request, name }, READ);
      warn(terminal, ...warnings);
      if (flags.detach === true) return;
      const ended = await followOperation(connection, operation, terminal, flags);
      printLine(terminal.out, shortSnapshotId(ended.parameters['snapshot'] ?? ''));
      mustBeHealthy(ended);
    });
  });
}

function addList(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('backups')
    .description("List a volume's backups in the repository, and its failures since the last one")
    .argument('[volume]', `${VOLUME_ARGUMENT} (default: all volumes)`)
    .option('--format <format>', LIST_FORMATS)
    .option('-q, --quiet', 'Only display IDs');
  addHostFlag(command);
  command.action(async (given: string | undefined, flags: ListFlags) => {
    checkListFormat(flags);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const name = await resolveVolume(connection, given ?? '', terminal, 'read');
      const { snapshots, failures } = await listVolumeBackups(connection, name);
      printListing(terminal.out, flags, snapshotListing(snapshots));
      warn(
        terminal,
        ...failures.map((one) => `The ${nounOf(one)} at ${formatTime(one.endedAtMs)} failed. ${one.error}`),
      );
    });
  });
}

function addVerify(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('verify')
    .description('Prove a backup by starting a copy of its service from it; the live service is not touched')
    .argument('<volume>', VOLUME_ARGUMENT)
    .option('--snapshot <id>', 'Backup to verify (default: the latest)')
    .option('-d, --detach', 'Exit without waiting for the verification')
    .option('-q, --quiet', 'Do not show progress');
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
The backup is restored into scratch volumes. An isolated copy of the service must then pass its health check, and the
check command of the volume's x-backup. The result says how much that proved.

Examples:
  swarmctl volume verify notes_db
  swarmctl volume verify --snapshot 4f1c9a02 notes_db`,
  );
  command.action(async (given: string, flags: WaitFlags & { readonly snapshot?: string }) => {
    if (flags.snapshot === '')
      throw new CliError('usage', 'The value of --snapshot is empty. Give one, or omit the flag.');
    await withConnection(addressFor(command, terminal), async (connection) => {
      const name = await resolveVolume(connection, given, terminal, 'read');
      const request = { name, snapshot: flags.snapshot ?? '' };
      const { operation, snapshot } = await connection.backups.verifyVolume(request, REPOSITORY_CALL);
      printLine(terminal.err, `Verifying ${describeSnapshot(snapshot, terminal.now())}.`);
      const latest = flags.detach === true ? operation : await followOperation(connection, operation, terminal, flags);
      printLine(terminal.out, name);
      mustBeHealthy(latest);
    });
  });
}
