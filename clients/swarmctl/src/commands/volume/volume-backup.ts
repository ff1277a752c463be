import { formatBytes, present } from '@skep/compose/values';
import type { VolumeSnapshot } from '@skep/contracts';
import { BACKUP_METHODS } from '@skep/objects';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { REPOSITORY_CALL } from '../../client/repository-call.ts';
import { checkListFormat, LIST_FORMATS, type ListFlags, printListing } from '../../output/format.ts';
import { FlagReader } from '../../spec/flag-reader.ts';
import { followOperation } from '../../wait/volume-operation.ts';

/** As restic shows it. */
const SHORT_ID_LENGTH = 8;
const HEADER = ['ID', 'VOLUME', 'TAKEN', 'METHOD', 'FILES', 'SIZE'];

interface WaitFlags {
  readonly detach?: boolean;
  readonly quiet?: boolean;
}

interface RestoreFlags extends WaitFlags {
  readonly node?: string;
  readonly snapshot?: string;
  readonly from?: string;
}

/** `swarmctl volume backup|backups|restore` */
export function addVolumeBackups(parent: Command, terminal: Terminal): void {
  addBackup(parent, terminal);
  addList(parent, terminal);
  addRestore(parent, terminal);
}

function addBackup(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('backup')
    .description("Back up a pinned volume to the cluster's repository, and print the snapshot's ID")
    .argument('<volume>', 'Volume name')
    .option('--method <method>', "stop, pause, live or dump (default: that of the volume's x-backup, or stop)")
    .option('--allow-empty', 'Accept an empty volume although its previous backup had files')
    .option('-d, --detach', 'Exit without waiting for the backup')
    .option('-q, --quiet', 'Do not show progress');
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
The method stop copies the volume while its services run, and stops them to copy what has changed.
The volume's node needs restic.

Examples:
  swarmctl volume backup notes_db
  swarmctl volume backup --method live notes_uploads`,
  );
  command.action(async (name: string, flags: WaitFlags & Readonly<Record<string, unknown>>) => {
    const method = new FlagReader(flags, 'create').choice('method', BACKUP_METHODS);
    const request = { name, ...present('method', method), allowEmpty: flags['allowEmpty'] === true };
    await withConnection(addressFor(command, terminal), async (connection) => {
      const { operation, warnings } = await connection.backups.backUpVolume(request, READ);
      warn(terminal, ...warnings);
      if (flags.detach === true) return;
      const { parameters } = await followOperation(connection, operation, terminal, flags);
      printLine(terminal.out, shortId(parameters['snapshot'] ?? ''));
    });
  });
}

function addList(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('backups')
    .description("List a volume's backups in the repository, and its failures since the last one")
    .argument('[volume]', 'Volume name (default: all volumes)')
    .option('--format <format>', LIST_FORMATS)
    .option('-q, --quiet', 'Only display IDs');
  addHostFlag(command);
  command.action(async (name: string | undefined, flags: ListFlags) => {
    checkListFormat(flags);
    await withConnection(addressFor(command, terminal), async ({ backups }) => {
      const { snapshots, failures } = await backups.listVolumeBackups({ name: name ?? '' }, REPOSITORY_CALL);
      const ids = snapshots.map(({ id }) => id);
      printListing(terminal.out, flags, { header: HEADER, rows: snapshots.map(toRow), objects: snapshots, ids });
      warn(
        terminal,
        ...failures.map(({ endedAtMs, error }) => `The backup at ${formatTime(endedAtMs)} failed. ${error}`),
      );
    });
  });
}

function addRestore(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('restore')
    .description('Restore a volume from a backup; its present data is kept as another volume')
    .argument('<volume>', 'Volume name; it need not exist')
    .option('--node <node>', "Node to restore on (default: the volume's node, or another if that is unavailable)")
    .option('--snapshot <id>', 'Backup to restore (default: the latest)')
    .option('--from <volume>', 'Restore a backup of another volume')
    .option('-d, --detach', 'Exit without waiting for the restore')
    .option('-q, --quiet', 'Do not show progress');
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
The volume's services are stopped only when the restored data is complete, and then start with it.

Examples:
  swarmctl volume restore notes_db
  swarmctl volume restore --node worker-2 --snapshot 4f1c9a02 notes_db
  swarmctl volume restore --from notes_db notes_db-check`,
  );
  command.action(async (name: string, flags: RestoreFlags) => {
    // An unset shell variable must not restore something else.
    const empty = (['node', 'snapshot', 'from'] as const).find((flag) => flags[flag] === '');
    if (empty !== undefined)
      throw new CliError('usage', `The value of --${empty} is empty. Give one, or omit the flag.`);
    const request = { name, node: flags.node ?? '', snapshot: flags.snapshot ?? '', source: flags.from ?? '' };
    await withConnection(addressFor(command, terminal), async (connection) => {
      const { operation, snapshot, warnings } = await connection.backups.restoreVolume(request, REPOSITORY_CALL);
      warn(terminal, ...warnings);
      printLine(terminal.err, `Restoring backup ${shortId(snapshot.id)}, taken ${formatTime(snapshot.takenAtMs)}.`);
      if (flags.detach !== true) await followOperation(connection, operation, terminal, flags);
      printLine(terminal.out, name);
    });
  });
}

function toRow({ id, volume, takenAtMs, method, fileCount, sizeBytes }: VolumeSnapshot): readonly string[] {
  return [shortId(id), volume, formatTime(takenAtMs), method, String(fileCount), formatBytes(sizeBytes)];
}

function shortId(id: string): string {
  return id.slice(0, SHORT_ID_LENGTH);
}

function formatTime(atMs: number): string {
  return new Date(atMs).toISOString().replace(/\.\d+/, '');
}
