import type { LocalVolume } from '@skep/contracts';
import type { Command } from 'commander';
import { formatCompactBytes } from '@skep/objects';
import { CliError, failedWith } from '../../cli/cli-error.ts';
import { forEachObject } from '../../cli/each-object.ts';
import { escapeLine } from '../../cli/escape.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { describeLastBackup, placeOfCopy } from '../../output/volumes/local-volume-description.ts';
import { COPY_REMOVAL, noteKeptFiles, usersOf } from './local-removal.ts';
import { resolveVolumes, VOLUMES_ARGUMENT } from './volume-reference.ts';

const HELP = `
Examples:
  swarmctl volume rm data                          a cluster volume
  swarmctl volume rm shop_db                       a local volume with all of its copies, after a confirmation
  swarmctl volume rm --node worker-1 shop_db       a stale copy of a local volume, never the pinned one`;

interface RmFlags {
  readonly force?: boolean;
  readonly yes?: boolean;
  readonly node?: string;
}

/** `swarmctl volume rm` */
export function addVolumeRm(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rm')
    .alias('remove')
    .description('Remove unused volumes, or copies of local volumes, and delete their data')
    .argument('<volume...>', VOLUMES_ARGUMENT)
    .option('--node <node>', "Remove this node's copy of a local volume")
    .option(
      '-f, --force',
      'Remove cluster volumes immediately, even if in use, without deleting their storage; ' +
        'with --node, delete a copy that may be the last',
    )
    .option('-y, --yes', 'Delete a local volume without asking for confirmation');
  addHostFlag(command);
  command.addHelpText('after', HELP);
  command.action(async (references: readonly string[], flags: RmFlags) => {
    const { node, force = false } = flags;
    await withConnection(addressFor(command, terminal), async (connection) =>
      forEachObject(await resolveVolumes(connection, references, terminal, 'change'), async (name) => {
        if (node === undefined) await removeVolume(connection, name, flags, terminal);
        else await connection.volumePins.removeVolumeCopy({ name, node, force }, COPY_REMOVAL);
        printLine(terminal.out, name);
      }),
    );
  });
}

async function removeVolume(
  connection: Connection,
  reference: string,
  flags: RmFlags,
  terminal: Terminal,
): Promise<void> {
  try {
    await connection.control.removeVolume({ reference, force: flags.force === true }, READ);
  } catch (error) {
    if (!failedWith(error, 'not-found')) throw error;
    const [volume] = (
      await connection.volumePins.listLocalVolumes({ names: [reference], withSizes: flags.yes !== true }, READ)
    ).volumes;
    if (volume === undefined) throw error;
    await confirmRemoval(volume, flags, terminal);
    await connection.volumePins.removeLocalVolume({ name: reference }, COPY_REMOVAL);
  }
}

/** Throws CliError unless the volume's data may be deleted. */
async function confirmRemoval(volume: LocalVolume, { force, yes }: RmFlags, terminal: Terminal): Promise<void> {
  const { name } = volume;
  const oneCopy = `To delete one stale copy, run "swarmctl volume rm --node NODE ${name}".`;
  // For a cluster volume, --force keeps the data.
  if (force === true) throw kept(volume, `To delete it with all of its data, leave out --force. ${oneCopy}`);
  const users = usersOf(volume);
  if (users.length > 0)
    throw kept(volume, `It is mounted by ${users.join(', ')}. Remove the users or their mounts first.`);
  if (noteKeptFiles(volume, terminal) || yes === true) return;
  const answer = await terminal.ask(escapeLine(`${describeLoss(volume, terminal.now())} Continue? [y/N] `));
  if (answer === undefined) throw kept(volume, `To delete it with all of its data, add --yes. ${oneCopy}`);
  if (!/^y(es)?$/i.test(answer.trim())) throw kept(volume, 'The removal was cancelled.');
}

function describeLoss(volume: LocalVolume, nowMs: number): string {
  const { name, copies, backedUpAtMs } = volume;
  const amountOf = (bytes?: number): string => (bytes === undefined ? 'an unknown amount' : formatCompactBytes(bytes));
  const places = copies.map((copy) => `${amountOf(copy.sizeBytes)} on node ${placeOfCopy(volume, copy)}`);
  const data = places.length === 0 ? ', of which no node has a copy' : ` and its data: ${places.join(', ')}`;
  const backup =
    backedUpAtMs === undefined
      ? 'No backup of it is known.'
      : `Its last backup was taken ${describeLastBackup(volume, nowMs)}, and is kept.`;
  return `This deletes the local volume "${name}"${data}. ${backup}`;
}

function kept({ name }: LocalVolume, remedy: string): CliError {
  return new CliError('failed', `"${name}" is a local volume, and was not removed. ${remedy}`);
}
