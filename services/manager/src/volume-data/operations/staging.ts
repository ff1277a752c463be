import { posix } from 'node:path';
import { mustExist } from '@skep/base';
import type { VolumeOperation } from '@skep/contracts';
import { STACK_LABEL, VOLUME_COPY_OF_LABEL } from '@skep/objects';
import { OPERATION_LABEL, WRITE_CAPABILITIES } from '../helper-containers/helper-spec.ts';
import { OperationFailure } from '../operation-errors.ts';
import type { NodeVolume, VolumeNode } from '../volume-node.ts';
import { INSTALLING } from './operation-records.ts';
import type { OperationRun } from './operation-run.ts';

const ID_LENGTH = 8;
/** Leaves room for a suffix within a file name's 255 bytes. */
const NAME_LENGTH_MAX = 230;

type Labels = Readonly<Record<string, string>>;

/**
 * Arguments: the engine's directory of volumes, then for each volume its name, its staging volume, and the volume that
 * takes its present data. A staging volume without `_data` has been installed, so the script can be repeated from any
 * point. A rename never replaces a directory that has entries. It prints the names of the volumes that took data.
 */
export const SWAP_SCRIPT = `
set -e
cd "$1"
shift
sync -f .
while [ $# -gt 0 ]; do
  real=./$1 staging=./$2 aside=./$3
  [ -d "$staging" ] || { echo "the volume $2 was removed" >&2; exit 1; }
  if [ -d "$staging/_data" ]; then
    if [ -d "$real/_data" ] && [ -n "$(ls -A "$real/_data" || echo unreadable)" ]; then
      mv -T "$real/_data" "$aside/_data"
    fi
    mv -T "$staging/_data" "$real/_data"
  fi
  sync "$real" "$staging"
  if [ -d "$aside/_data" ] && [ -n "$(ls -A "$aside/_data" || echo unreadable)" ]; then sync "$aside"; echo "$3"; fi
  shift 3
done`;

/** The volume on the target node that receives a volume's data until it is complete. */
export function stagingNameOf({ id, volumes }: VolumeOperation, volume: string): string {
  return `skep-staging-${id}-${volumes.indexOf(volume)}`;
}

/** Creates the staging volumes that do not exist yet. Fails early if they could not be installed. */
export async function createStaging(run: OperationRun): Promise<void> {
  const { operation } = run;
  const node = run.node(operation.targetNodeId);
  for (const name of operation.volumes) {
    await inspectReplaced(node, name);
    await node.create(stagingNameOf(operation, name), { [OPERATION_LABEL]: operation.id });
  }
}

/**
 * Flushes the staged data to disk, and puts it under the volumes' names. Data that the target node had under those
 * names is kept in new volumes. Call `stopUsers` before it, and `switchPins` after it. It can be repeated.
 */
export async function installStaging(run: OperationRun, labelsOf: (volume: string) => Labels): Promise<void> {
  const { operation } = run;
  const { targetNodeId, volumes } = operation;
  const node = run.node(targetNodeId);
  const [user] = await node.usersOf(volumes);
  if (user !== undefined) {
    throw new OperationFailure(
      `The container ${user.name} uses the copy of the volume on node ${node.name}. Remove it, and try again.`,
    );
  }
  if (operation.phase !== INSTALLING) await run.save({ phase: INSTALLING });
  for (const name of volumes) {
    if ((await inspectReplaced(node, name)) === undefined) await node.create(name, labelsOf(name));
    else await node.create(asideNameOf(operation, name), asideLabelsOf(run, name));
  }
  const { mountpoint } = mustExist(await node.inspect(mustExist(volumes[0], 'a volume')), 'the new volume');
  const names = volumes.flatMap((name) => [name, stagingNameOf(operation, name), asideNameOf(operation, name)]);
  const { exitCode, stdout, stderr } = await run.runHelper(targetNodeId, {
    role: 'install',
    command: ['sh', '-c', SWAP_SCRIPT, 'install', '/volumes', ...names],
    binds: [{ source: posix.dirname(posix.dirname(mountpoint)), target: '/volumes', writable: true }],
    capabilities: WRITE_CAPABILITIES,
    hostUsers: true,
  });
  if (exitCode !== 0) {
    throw new OperationFailure(`Node ${node.name} could not put the data in place: ${stderr}. Check its disk.`);
  }
  const notes: string[] = [];
  for (const name of volumes) {
    const aside = asideNameOf(operation, name);
    if (!stdout.split('\n').includes(aside)) await node.remove(aside);
    else notes.push(`The data that node ${node.name} had in "${name}" is kept there as the volume "${aside}".`);
  }
  if (notes.length > 0) await run.save({ notes });
}

function asideNameOf({ id, volumes }: VolumeOperation, volume: string): string {
  const index = volume.length > NAME_LENGTH_MAX ? `-${volumes.indexOf(volume)}` : '';
  return `${volume.slice(0, NAME_LENGTH_MAX)}.before-${id.slice(0, ID_LENGTH)}${index}`;
}

function asideLabelsOf({ view }: OperationRun, name: string): Labels {
  const stack = view.get('pin', name)?.stack;
  return { [VOLUME_COPY_OF_LABEL]: name, ...(stack === undefined ? {} : { [STACK_LABEL]: stack }) };
}

async function inspectReplaced(node: VolumeNode, name: string): Promise<NodeVolume | undefined> {
  const volume = await node.inspect(name);
  if (volume === undefined || volume.isPlain) return volume;
  throw new OperationFailure(
    `Node ${node.name} has a volume "${name}" with a driver or driver options, whose data cannot be replaced. ` +
      'Remove that volume, or choose another node.',
  );
}
