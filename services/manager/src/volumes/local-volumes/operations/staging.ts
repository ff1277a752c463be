import { mustExist } from '@skep/base';
import type { VolumeOperation } from '@skep/contracts';
import { OPERATION_LABEL, STACK_LABEL, VOLUME_COPY_OF_LABEL } from '@skep/objects';
import { directoryOfVolumes } from '../copies/stamps.ts';
import { WRITE_CAPABILITIES } from '../helper-containers/helper-spec.ts';
import { OperationFailure } from '../operation-errors.ts';
import type { NodeVolume, VolumeNode } from '../volume-node.ts';
import type { OperationRun } from './operation-run.ts';
import { INSTALLATION_STATE, type Labels, RESTORE_STATE } from './operation-state.ts';
import { isInPhase } from './phases.ts';

const ID_LENGTH = 8;
/** Leaves room for a suffix within a file name's 255 bytes. */
const NAME_LENGTH_MAX = 230;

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

/** The inverse of SWAP_SCRIPT from any of its points, with the same arguments. It can be repeated too. */
export const UNSWAP_SCRIPT = `
set -e
cd "$1"
shift
while [ $# -gt 0 ]; do
  real=./$1 staging=./$2 aside=./$3
  if [ -d "$staging" ] && [ ! -d "$staging/_data" ]; then mv -T "$real/_data" "$staging/_data"; fi
  if [ -d "$aside/_data" ] && [ -n "$(ls -A "$aside/_data" || echo unreadable)" ]; then
    mv -T "$aside/_data" "$real/_data"
  fi
  if [ -d "$real" ]; then mkdir -p "$real/_data"; sync "$real"; fi
  shift 3
done`;

/** With the same arguments. Prints a file that changed after the swap, the staging volume's last change. */
const CHANGES_SCRIPT = `
set -e
cd "$1"
shift
while [ $# -gt 0 ]; do
  find "./$1/_data" -newercc "./$2" -print -quit
  shift 3
done`;

/** The volume on the target node that receives a volume's data until it is complete. */
export function stagingNameOf({ id, volumes }: VolumeOperation, volume: string): string {
  return `skep-staging-${id}-${volumes.indexOf(volume)}`;
}

/** The target node's volume whose data is to be installed: a staging volume, or the copy that an undo returns to. */
export function stagedNameOf(operation: VolumeOperation, volume: string): string {
  const copies = operation.kind === 'restore' ? RESTORE_STATE.read(operation).copies : [];
  return copies[operation.volumes.indexOf(volume)] ?? stagingNameOf(operation, volume);
}

/** Creates the staging volumes that do not exist yet. Fails early if they could not be installed. */
export async function createStaging(run: OperationRun): Promise<void> {
  const { operation } = run;
  const node = run.node(operation.targetNodeId);
  for (const name of operation.volumes) {
    if (operation.verifies !== true) await inspectReplaced(node, name);
    await node.create(stagingNameOf(operation, name), { [OPERATION_LABEL]: operation.id });
  }
}

/**
 * Flushes the staged data to disk, and puts it under the volumes' names. Data that the target node had under those
 * names is kept in new volumes. Returns the volumes that had any. The users must be stopped. It can be repeated.
 */
export async function installStaging(
  run: OperationRun,
  labelsOf: (volume: string) => Labels,
): Promise<readonly string[]> {
  const { operation } = run;
  const { targetNodeId, volumes } = operation;
  const node = run.node(targetNodeId);
  const [user] = await node.usersOf(volumes);
  if (user !== undefined) {
    throw new OperationFailure(
      `The container ${user.name} uses the copy of the volume on node ${node.name}. Remove it, and try again.`,
    );
  }
  const swapped = swappedBy(operation);
  if (!isInPhase(operation, 'installing')) {
    const found = await Promise.all(swapped.map((name) => inspectReplaced(node, name)));
    const created = swapped.filter((_, index) => found[index] === undefined);
    await run.save({ phase: 'installing', parameters: INSTALLATION_STATE.write({ created }) });
  }
  for (const name of swapped) {
    if ((await inspectReplaced(node, name)) === undefined) await node.create(name, labelsOf(name));
    else await node.create(asideNameOf(operation, name), asideLabelsOf(run, name));
  }
  const kept = (await runSwap(run, 'install', SWAP_SCRIPT)).split('\n');
  const setAside = swapped.filter((name) => kept.includes(asideNameOf(operation, name)));
  for (const name of swapped) if (!setAside.includes(name)) await node.remove(asideNameOf(operation, name));
  return setAside;
}

/** Leaves the target node's volumes as they were before `installStaging`. The users must be stopped. */
export async function uninstallStaging(run: OperationRun): Promise<void> {
  const { operation } = run;
  const node = run.node(operation.targetNodeId);
  await runSwap(run, 'uninstall', UNSWAP_SCRIPT);
  const { created } = INSTALLATION_STATE.read(operation);
  for (const name of swappedBy(operation)) {
    await node.remove(asideNameOf(operation, name));
    if (created.includes(name)) await node.removeIfUnused(name);
  }
}

export async function hasChangedSinceInstall(run: OperationRun): Promise<boolean> {
  return (await runSwap(run, 'find-changes', CHANGES_SCRIPT)) !== '';
}

/** An undo that returns to another node may find the data under its own name there. */
function swappedBy(operation: VolumeOperation): readonly string[] {
  return operation.volumes.filter((name) => stagedNameOf(operation, name) !== name);
}

async function runSwap(run: OperationRun, role: string, script: string): Promise<string> {
  const { operation } = run;
  const node = run.node(operation.targetNodeId);
  const names = swappedBy(operation).flatMap((name) => [
    name,
    stagedNameOf(operation, name),
    asideNameOf(operation, name),
  ]);
  if (names.length === 0) return '';
  const sample = (await node.inspect(mustExist(names[1], 'a staged volume'))) ?? (await node.inspect(names[0] ?? ''));
  const source = sample && directoryOfVolumes(sample);
  if (source === undefined) throw new OperationFailure(`The volume "${names[1]}" was removed from node ${node.name}.`);
  const { exitCode, stdout, stderr } = await run.runHelper(operation.targetNodeId, {
    role,
    command: ['sh', '-c', script, role, '/volumes', ...names],
    binds: [{ source, target: '/volumes', writable: true }],
    capabilities: WRITE_CAPABILITIES,
    hostUsers: true,
  });
  if (exitCode === 0) return stdout;
  throw new OperationFailure(`Node ${node.name} could not put the data in place: ${stderr}. Check its disk.`);
}

export function asideNameOf({ id, volumes }: VolumeOperation, volume: string): string {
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
