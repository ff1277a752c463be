import type { GetVolumeResponse, LocalVolume } from '@skep/contracts';
import type { Command } from 'commander';
import { CliError, failedWith } from '../../cli/cli-error.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor, wantsStale } from '../../client/host-flag.ts';
import { listNodes, nodeNamer, READ } from '../../client/listing.ts';
import { addInspectFlags, type InspectFlags, printInspection } from '../../output/formatting/inspection.ts';
import { describeLocalVolume } from '../../output/volumes/local-volume-description.ts';
import { describeVolume } from '../../output/volumes/volume-description.ts';
import { resolveVolumes, VOLUMES_ARGUMENT } from './volume-reference.ts';

const HELP = `
A name means the cluster volume if there is one, and otherwise the local volume. --format finds local volumes only with
--local, because they have other fields.`;

/** `swarmctl volume inspect` */
export function addVolumeInspect(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('inspect')
    .description('Show details of volumes, their attachments or copies, and their users')
    .argument('<volume...>', VOLUMES_ARGUMENT)
    .option('--local', 'Look for local volumes only');
  addInspectFlags(command);
  addHostFlag(command);
  command.addHelpText('after', HELP);
  command.action(async (given: readonly string[], flags: InspectFlags & { readonly local?: boolean }) => {
    const { format = 'json', local = false } = flags;
    await withConnection(addressFor(command, terminal), async (connection) => {
      const references = await resolveVolumes(connection, given, terminal, wantsStale(command) ? 'stale' : 'read');
      const { control } = connection;
      const nameOf = nodeNamer(local ? [] : (await listNodes(control)).nodes);
      const fallsBack = command.getOptionValueSource('format') === 'default';
      const clustered = await Promise.all(
        references.map(async (reference) => (local ? undefined : findClusterVolume(connection, reference, fallsBack))),
      );
      const names = references.filter((_, at) => clustered[at] === undefined);
      const request = { names, withSizes: true, ...(wantsStale(command) && { stale: true }) };
      const listed = names.length === 0 ? undefined : await connection.volumePins.listLocalVolumes(request, READ);
      const found = references.map((name, at) => clustered[at] ?? mustFind(listed?.volumes ?? [], name));
      const pretty = (): readonly string[] =>
        found.map((one) =>
          'volume' in one ? describeVolume(one.volume, one.users, nameOf) : describeLocalVolume(one, terminal.now()),
        );
      await printInspection(
        terminal.out,
        local && format !== 'json' ? { ...flags, format: { ...format, messageName: 'LocalVolume' } } : flags,
        { objects: found.map((one) => ('volume' in one ? { ...one.volume, users: one.users } : one)), pretty },
        control,
      );
      warn(terminal, ...(listed?.warnings ?? []));
    });
  });
}

async function findClusterVolume(
  { control }: Connection,
  reference: string,
  isOptional: boolean,
): Promise<GetVolumeResponse | undefined> {
  try {
    return await control.getVolume({ reference }, READ);
  } catch (error) {
    if (!failedWith(error, 'not-found')) throw error;
    if (isOptional) return undefined;
    throw new CliError('failed', `${(error as Error).message} For a local volume, add --local.`, { cause: error });
  }
}

function mustFind(volumes: readonly LocalVolume[], name: string): LocalVolume {
  const volume = volumes.find((one) => one.name === name);
  if (volume !== undefined) return volume;
  throw new CliError(
    'failed',
    `There is no volume "${name}". See "swarmctl volume ls". For a stale copy, name its volume.`,
  );
}
