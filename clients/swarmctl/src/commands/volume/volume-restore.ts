import type { VolumeOperation } from '@skep/contracts';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { REPOSITORY_CALL } from '../../client/repository-call.ts';
import { describeSnapshot, describeTime } from '../../output/volumes/volume-snapshots.ts';
import { followOperation, mustBeHealthy } from '../../wait/volume-operation.ts';
import { fetchFiles } from './fetch-files.ts';
import { restoreLostNode } from './lost-node.ts';
import { resolveVolumes, VOLUME_ARGUMENT } from './volume-reference.ts';

interface RestoreFlags {
  readonly node?: string;
  readonly snapshot?: string;
  readonly from?: string;
  readonly undo?: boolean;
  readonly force?: boolean;
  readonly allowIncomplete?: boolean;
  readonly lostNode?: string;
  readonly path?: string;
  readonly output?: string;
  readonly detach?: boolean;
  readonly quiet?: boolean;
}

type Flag = keyof RestoreFlags;

/** The flags that choose another kind of restore, each with the flags that go with it. */
const MODES: readonly (readonly [Flag, readonly Flag[]])[] = [
  ['undo', ['force', 'detach', 'quiet']],
  ['lostNode', ['node', 'detach', 'quiet']],
  ['path', ['output', 'snapshot', 'quiet']],
];
const FLAGS: readonly Flag[] = [
  'node',
  'snapshot',
  'from',
  'undo',
  'force',
  'allowIncomplete',
  'lostNode',
  'path',
  'output',
  'detach',
  'quiet',
];

const HELP = `
The volume's services, and those that depend on them, are stopped only when the restored data is complete, and then
start with it. Volumes that were saved together are restored together. Exits with 3 if the data was restored, but a
service is not healthy.

--lost-node fills a project's folder that has no backup from the project again.
--path changes nothing in the cluster, and overwrites nothing in the directory. The path starts at the volume's root.

Examples:
  swarmctl volume restore notes_db
  swarmctl volume restore --node worker-2 --snapshot 4f1c9a02 notes_db
  swarmctl volume restore --from notes_db notes_db-check
  swarmctl volume restore --undo notes_db
  swarmctl volume restore --path avatars/42.png --output . notes_uploads
  swarmctl volume restore --lost-node worker-1`;

/** `swarmctl volume restore` */
export function addVolumeRestore(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('restore')
    .description('Restore a volume from a backup; its present data is kept as another volume')
    .usage('[flags] VOLUME | --lost-node NODE')
    .argument('[volume]', `${VOLUME_ARGUMENT}; it need not exist`)
    .option('--node <node>', "Node to restore on (default: the volume's node, or another if that is unavailable)")
    .option('--snapshot <id>', 'Backup to restore (default: the latest)')
    .option('--from <volume>', 'Restore a backup of another volume')
    .option('--allow-incomplete', 'Restore despite errors in the load of a dump, or a failed check')
    .option('--undo', 'Swap back the data that the latest restore replaced')
    .option('--force', "With --undo: even after a failed restore, or for one volume of a stack's restore")
    .option('--lost-node <node>', 'Restore every volume that is pinned to this down or removed node')
    .option('--path <path>', 'Only fetch this file or directory of the backup to this machine')
    .option('--output <directory>', 'Directory that receives the file or directory of --path')
    .option('-d, --detach', 'Exit without waiting for the restore')
    .option('-q, --quiet', 'Do not show progress');
  addHostFlag(command);
  command.addHelpText('after', HELP);
  command.action(async (given: string | undefined, flags: RestoreFlags) => {
    checkFlags(given, flags);
    const { lostNode, path, output = '', snapshot = '' } = flags;
    await withConnection(addressFor(command, terminal), async (connection) => {
      if (lostNode !== undefined) return restoreLostNode(connection, lostNode, flags, terminal);
      const use = path === undefined ? 'change' : 'read';
      const [name = '', from = ''] = await resolveVolumes(connection, [given ?? '', flags.from ?? ''], terminal, use);
      if (path !== undefined) return fetchFiles(connection, { name, snapshot, path }, output, terminal);
      const { operation, warnings: shown } = await start(connection, name, { ...flags, from }, terminal);
      const latest =
        flags.detach === true ? operation : await followOperation(connection, operation, terminal, { ...flags, shown });
      printLine(terminal.out, name);
      mustBeHealthy(latest);
    });
  });
}

function checkFlags(name: string | undefined, flags: RestoreFlags): void {
  const spell = (flag: Flag): string => `--${flag.replace(/[A-Z]/, (letter) => `-${letter.toLowerCase()}`)}`;
  const given = FLAGS.filter((flag) => flags[flag] !== undefined);
  // An unset shell variable must not restore something else.
  const empty = given.find((flag) => flags[flag] === '');
  if (empty !== undefined)
    throw new CliError('usage', `The value of ${spell(empty)} is empty. Give one, or omit the flag.`);
  for (const [mode, allowed] of MODES.filter(([flag]) => given.includes(flag))) {
    const other = given.find((flag) => flag !== mode && !allowed.includes(flag));
    if (other === undefined) continue;
    throw new CliError('usage', `${spell(mode)} cannot be combined with ${spell(other)}. Leave out one of them.`);
  }
  if (flags.force === true && flags.undo !== true)
    throw new CliError('usage', '--force only applies to --undo. Leave it out.');
  if ((flags.path === undefined) !== (flags.output === undefined)) {
    throw new CliError('usage', '--path and --output go together. Give the path in the volume, and a local directory.');
  }
  if ((name === undefined) === (flags.lostNode === undefined)) {
    throw new CliError('usage', 'Specify either a volume, or --lost-node NODE.');
  }
}

async function start(
  { backups }: Connection,
  name: string,
  flags: RestoreFlags,
  terminal: Terminal,
): Promise<{ readonly operation: VolumeOperation; readonly warnings: readonly string[] }> {
  if (flags.undo === true) {
    const request = { name, ...(flags.force === true && { force: true }) };
    const { operation, replacedAtMs, warnings } = await backups.undoVolumeRestore(request, REPOSITORY_CALL);
    const date = replacedAtMs === undefined ? 'before the restore' : describeTime(replacedAtMs, terminal.now());
    printLine(terminal.err, `Returning ${operation.volumes.join(', ')} to the data from ${date}.`);
    warn(terminal, ...warnings);
    return { operation, warnings };
  }
  const { node = '', snapshot: reference = '', from: source = '', allowIncomplete } = flags;
  const request = { name, node, snapshot: reference, source, ...(allowIncomplete === true && { allowIncomplete }) };
  const { operation, snapshot, warnings } = await backups.restoreVolume(request, REPOSITORY_CALL);
  warn(terminal, ...warnings);
  printLine(terminal.err, `Restoring ${describeSnapshot(snapshot, terminal.now())}.`);
  return { operation, warnings };
}
