import { parsePair } from '@skep/compose/values';
import type {
  Volume,
  VolumeAvailability,
  VolumeScope,
  VolumeSharing,
  VolumeSpec,
  VolumeTopology,
} from '@skep/contracts';
import type { Command } from 'commander';
import { CliError, isFailedCall } from '../../cli/cli-error.ts';
import { withFreshRead } from '@skep/deploy/control';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { addInspectFlags, type InspectFlags, printInspection } from '../../output/inspection.ts';
import { listNodes, listVolumes, nodeNamer, READ } from '../../client/listing.ts';
import { checkListFormat, type ListFlags, printListing } from '../../output/format.ts';
import { describeVolume, VOLUME_HEADER, volumeRow } from '../../output/volume-description.ts';
import { addListFlags, ANNOTATED_FILTERS, type Filters, readFilters, sortAnnotated } from '../../output/selection.ts';
import { accept, FlagReader } from '../../spec/flag-reader.ts';
import { changeMap, unmatchedLabels } from '../../spec/list-change.ts';
import { repeatable } from '../../spec/service-flags.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { addVolumeBackups } from './volume-backup.ts';
import { addVolumeMove } from './volume-move.ts';

const SCOPES: readonly VolumeScope[] = ['single', 'multi'];
const SHARINGS: readonly VolumeSharing[] = ['none', 'readonly', 'onewriter', 'all'];
const AVAILABILITIES: readonly VolumeAvailability[] = ['active', 'pause', 'drain'];
const FILTERS = {
  ...ANNOTATED_FILTERS,
  driver: ({ spec }, given) => spec.driver === given,
  group: ({ spec }, given) => spec.group === given,
} satisfies Filters<Volume>;

/** `swarmctl volume …` */
export function addVolume(program: Command, terminal: Terminal): void {
  const volume = program.command('volume').description('Manage cluster volumes (CSI)');
  addVolumeCreate(volume, terminal);
  addVolumeLs(volume, terminal);
  addVolumeInspect(volume, terminal);
  addVolumeUpdate(volume, terminal);
  addVolumeRm(volume, terminal);
  addVolumeMove(volume, terminal);
  addVolumeBackups(volume, terminal);
}

function addVolumeCreate(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('create')
    .description('Create a cluster volume and print its ID')
    .argument('<name>', 'Name of the volume')
    .requiredOption('-d, --driver <plugin>', 'CSI plugin that provides the volume')
    .addOption(repeatable('-o, --opt <NAME=VALUE>', 'Set a plugin option'))
    .option('--type <type>', 'Access type: mount (file system) or block (device)', 'mount')
    .option('--scope <scope>', 'Access scope: single (one node at a time) or multi', 'single')
    .option('--sharing <sharing>', 'Sharing mode: none (one task at a time), readonly, onewriter or all', 'none')
    .option('--availability <availability>', 'Availability: active, pause (no new tasks) or drain (no tasks)', 'active')
    .option('--group <group>', 'Volume group; a mount can request any volume in a group')
    .option('--required-bytes <size>', 'Minimum size of the volume')
    .option('--limit-bytes <size>', 'Maximum size of the volume')
    .addOption(
      repeatable(
        '--topology-required <NAME=VALUE,…>',
        'Topology the volume must be accessible from; any one of several is enough',
      ),
    )
    .addOption(repeatable('--topology-preferred <NAME=VALUE,…>', 'Preferred topology of the volume'))
    .addOption(repeatable('--secret <NAME=SECRET>', 'Pass a secret to the plugin under the key NAME'))
    .addOption(repeatable('--label <NAME=VALUE>', 'Set a label on the volume'));
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
Examples:
  swarmctl volume create --driver csi.example.org --required-bytes 10g data
  swarmctl volume create --driver csi.example.org --secret password=storage-password data
  swarmctl volume create --driver nfs.csi.k8s.io --opt server=10.0.0.9 --opt share=/srv --scope multi --sharing all www
  swarmctl service create --name db --mount type=cluster,source=data,target=/var/lib/db db:1`,
  );
  command.action(async (name: string, flags: Readonly<Record<string, unknown>>) => {
    const spec = readSpec(name, flags);
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      printLine(terminal.out, (await control.createVolume({ spec }, READ)).volume.id);
    });
  });
}

function readSpec(name: string, flags: Readonly<Record<string, unknown>>): VolumeSpec {
  const reader = new FlagReader(flags, 'create');
  const access = reader.choice('type', ['mount', 'block']);
  const secrets = pairsOf('secret', reader.list('secret'));
  const topologies = (flag: string): readonly VolumeTopology[] =>
    reader.list(flag).map((text) => ({ segments: pairsOf(flag, text.split(',')) }));
  return {
    annotations: { name, labels: pairsOf('label', reader.list('label')) },
    group: reader.text('group') ?? '',
    driver: reader.text('driver') ?? '',
    driverOptions: pairsOf('opt', reader.list('opt')),
    scope: reader.choice('scope', SCOPES) ?? 'single',
    sharing: reader.choice('sharing', SHARINGS) ?? 'none',
    availability: reader.choice('availability', AVAILABILITIES) ?? 'active',
    requiredBytes: reader.bytes('required-bytes') ?? 0,
    limitBytes: reader.bytes('limit-bytes') ?? 0,
    requiredTopologies: topologies('topology-required'),
    preferredTopologies: topologies('topology-preferred'),
    ...(access === 'block' ? { access } : {}),
    ...(Object.keys(secrets).length === 0 ? {} : { secrets: { items: secrets } }),
  };
}

function pairsOf(flag: string, texts: readonly string[]): Readonly<Record<string, string>> {
  return changeMap(
    {},
    texts.map((text) => accept(flag, text, parsePair(text))),
    [],
  );
}

function addVolumeLs(parent: Command, terminal: Terminal): void {
  const command = parent.command('ls').alias('list').description('List volumes');
  addListFlags(command, FILTERS);
  addHostFlag(command);
  command.action(async (flags: ListFlags) => {
    checkListFormat(flags);
    const isSelected = readFilters(flags, FILTERS);
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      const [listed, names] = await Promise.all([listVolumes(control), nodeNames(control)]);
      const volumes = sortAnnotated(listed.filter(isSelected));
      printListing(terminal.out, flags, {
        header: VOLUME_HEADER,
        rows: volumes.map((volume) => volumeRow(volume, names)),
        objects: volumes,
        ids: volumes.map(({ id }) => id),
      });
    });
  });
}

function addVolumeInspect(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('inspect')
    .description('Show details of volumes, their attachments and the tasks that use them')
    .argument('<volume...>', 'Names or IDs');
  addInspectFlags(command);
  addHostFlag(command);
  command.action(async (references: readonly string[], flags: InspectFlags) => {
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      const [found, names] = await Promise.all([
        Promise.all(references.map((reference) => control.getVolume({ reference }, READ))),
        nodeNames(control),
      ]);
      await printInspection(
        terminal.out,
        flags,
        {
          objects: found.map(({ volume, users }) => ({ ...volume, users })),
          pretty: () => found.map(({ volume, users }) => describeVolume(volume, users, names)),
        },
        control,
      );
    });
  });
}

async function nodeNames(control: Connection['control']): Promise<(nodeId: string) => string> {
  return nodeNamer((await listNodes(control)).nodes);
}

function addVolumeUpdate(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('update')
    .description("Update a volume's labels or availability")
    .argument('<volume>', 'Name or ID')
    .option(
      '--availability <availability>',
      'Availability: active, pause (no new tasks) or drain (replace the tasks that use it)',
    )
    .addOption(repeatable('--label-add <NAME=VALUE>', 'Add or update a label'))
    .addOption(repeatable('--label-rm <NAME>', 'Remove a label'));
  addHostFlag(command);
  command.action(async (reference: string, flags: Readonly<Record<string, unknown>>) => {
    const reader = new FlagReader(flags, 'update');
    const availability = reader.choice('availability', AVAILABILITIES);
    const add = reader.list('label-add').map((text) => accept('label-add', text, parsePair(text)));
    const remove = reader.list('label-rm');
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      await withFreshRead(async () => {
        const { id, meta, spec } = (await control.getVolume({ reference }, READ)).volume;
        const annotations = { ...spec.annotations, labels: changeMap(spec.annotations.labels, add, remove) };
        const changed = { ...spec, annotations, availability: availability ?? spec.availability };
        const request = { volumeId: id, versionIndex: meta.versionIndex, spec: changed };
        await control.updateVolume(request, READ);
        warn(terminal, ...unmatchedLabels(spec.annotations.labels, remove, `volume ${reference}`));
      });
      printLine(terminal.out, reference);
    });
  });
}

function addVolumeRm(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rm')
    .alias('remove')
    .description('Remove unused volumes and delete their data')
    .argument('<volume...>', 'Names or IDs')
    .option(
      '-f, --force',
      'Remove volumes from the cluster immediately, even if in use, without deleting their storage',
    );
  addHostFlag(command);
  command.action(async (references: readonly string[], { force }: { readonly force?: boolean }) => {
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      const refusals: string[] = [];
      for (const reference of references) {
        try {
          await control.removeVolume({ reference, force: force === true }, READ);
          printLine(terminal.out, reference);
        } catch (error) {
          // One that is in use, or not there, need not keep the others.
          if (!isFailedCall(error) || !['not-found', 'failed-precondition'].includes(error.code)) throw error;
          refusals.push(error.message);
        }
      }
      if (refusals.length > 0) throw new CliError('failed', refusals.join('\n'));
    });
  });
}
