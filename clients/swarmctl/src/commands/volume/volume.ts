import { parsePair } from '@skep/compose/values';
import type { VolumeAvailability, VolumeScope, VolumeSharing, VolumeSpec, VolumeTopology } from '@skep/contracts';
import type { Command } from 'commander';
import { withFreshRead } from '@skep/deploy/control';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { accept, FlagReader } from '../../spec/flag-reader.ts';
import { changeMap, unmatchedLabels } from '../../spec/list-change.ts';
import { repeatable } from '../../spec/service-flags.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { addVolumeBackups } from './volume-backup.ts';
import { addVolumeInspect } from './volume-inspect.ts';
import { addVolumeLs } from './volume-ls.ts';
import { addVolumeMove } from './volume-move.ts';
import { addVolumeAdopt, addVolumeRelease } from './volume-pins.ts';
import { addVolumeRestore } from './volume-restore.ts';
import { addVolumeRm } from './volume-rm.ts';

const SCOPES: readonly VolumeScope[] = ['single', 'multi'];
const SHARINGS: readonly VolumeSharing[] = ['none', 'readonly', 'onewriter', 'all'];
const AVAILABILITIES: readonly VolumeAvailability[] = ['active', 'pause', 'drain'];

/** `swarmctl volume …` */
export function addVolume(program: Command, terminal: Terminal): void {
  const volume = program.command('volume').description('Manage local volumes and cluster volumes (CSI)');
  addVolumeCreate(volume, terminal);
  addVolumeLs(volume, terminal);
  addVolumeInspect(volume, terminal);
  addVolumeUpdate(volume, terminal);
  addVolumeRm(volume, terminal);
  addVolumeRelease(volume, terminal);
  addVolumeAdopt(volume, terminal);
  addVolumeMove(volume, terminal);
  addVolumeBackups(volume, terminal);
  addVolumeRestore(volume, terminal);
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
