import { mustExist } from '@skep/base';
import type { VolumeOperation } from '@skep/contracts';
import { OPERATION_LABEL, replacedCopyOf, STACK_LABEL, VOLUME_COPY_OF_LABEL } from '@skep/objects';
import { ALL_XATTRS, exclusionOf, type HelperBind, WRITE_CAPABILITIES } from '@skep/helper-containers';
import { directoryOfVolumes } from '../copies/stamps.ts';
import { OperationFailure } from '../operation-errors.ts';
import { FOLDER_SCRIPTS } from './folder-scripts.ts';
import type { OperationRun } from './operation-run.ts';
import { type HostFolder, INSTALLATION_STATE, type Labels, MOVE_STATE, RESTORE_STATE } from './operation-state.ts';
import { type SwapScripts, VOLUME_SCRIPTS } from './swap-scripts.ts';

const ID_LENGTH = 8;
/** Leaves room for a suffix within a file name's 255 bytes. */
const NAME_LENGTH_MAX = 230;
const FOLDER_TARGET = '/folder';

/** The volume on the target node that receives a volume's data until it is complete. */
export function stagingNameOf({ id, volumes }: VolumeOperation, volume: string): string {
  return temporaryNameOf(id, volumes.indexOf(volume));
}

/** Lists hide a volume with such a name, and the leader removes one that outlasts its operation. */
export function temporaryNameOf(operationId: string, index: number): string {
  return `skep-staging-${operationId}-${index}`;
}

/** The operation's ID. A volume that the engine has created for a late container lacks the operation's label. */
export function operationOfTemporary(name: string): string | undefined {
  return /^skep-staging-(\w+)-\d+$/.exec(name)?.[1];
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
  for (const name of filledBy(operation)) {
    if (operation.verifies !== true) await hasReplaceable(run, name);
    await node.create(stagingNameOf(operation, name), { [OPERATION_LABEL]: operation.id });
  }
}

/** Fails if the staged data could not be installed now. Returns the volumes that the target node lacks. */
export async function checkInstallation(run: OperationRun): Promise<readonly string[]> {
  const { operation } = run;
  const node = run.node(operation.targetNodeId);
  const [user] = await node.usersOf(operation.volumes);
  if (user !== undefined) {
    throw new OperationFailure(
      `The container ${user.name} uses the copy of the volume on node ${node.name}. Remove it, and try again.`,
    );
  }
  const swapped = swappedBy(operation);
  const found = await Promise.all(swapped.map((name) => hasReplaceable(run, name)));
  return swapped.filter((_, index) => !found[index]);
}

/**
 * Flushes the staged data to disk, and puts it under the volumes' names. Data that the target node had under those
 * names is kept in new volumes. Returns the volumes that had any, or whose empty copy an undo needs. The users must be
 * stopped. It can be repeated. `rejoined` are the volumes whose pinned copy the node has under a former node ID.
 */
export async function installStaging(
  run: OperationRun,
  labelsOf: (volume: string) => Labels,
  rejoined: readonly string[],
): Promise<{ readonly setAside: readonly string[]; readonly empty: readonly string[] }> {
  const { operation } = run;
  const node = run.node(operation.targetNodeId);
  const swapped = swappedBy(operation);
  for (const name of swapped) {
    if (await hasReplaceable(run, name)) await node.create(asideNameOf(operation, name), asideLabelsOf(run, name));
    else await node.create(name, labelsOf(name));
  }
  const kept = (await runSwap(run, 'install')).split('\n');
  const hadData = (name: string): boolean => kept.includes(asideNameOf(operation, name));
  const setAside = swapped.filter((name) => hadData(name) || rejoined.includes(name) || isNeededForUndo(run, name));
  for (const name of swapped) if (!setAside.includes(name)) await node.remove(asideNameOf(operation, name));
  return { setAside, empty: setAside.filter((name) => !hadData(name)) };
}

/**
 * Whether this move takes back a failed one. It can be undone too, because it replaces the last data that the service
 * is known to work with.
 */
export function isReturnMove(operation: VolumeOperation): boolean {
  return operation.kind === 'move' && MOVE_STATE.read(operation).isReturn;
}

/** Whether an undo would return to what the target node had under the volume's name. */
function isNeededForUndo({ view, operation }: OperationRun, name: string): boolean {
  if (INSTALLATION_STATE.read(operation).created.includes(name)) return false;
  const pin = view.get('pin', name);
  if (operation.kind === 'restore') return pin?.nodeId === operation.targetNodeId;
  const replaced = replacedCopyOf(pin);
  return isReturnMove(operation) || (replaced?.nodeId === operation.targetNodeId && replaced.name === name);
}

/** Makes the installed data outlast `uninstallStaging`, under the names of `rescuedNameOf`. It can be repeated. */
export async function rescueInstalled(run: OperationRun): Promise<void> {
  const { operation } = run;
  const volumes = filledBy(operation);
  const node = run.node(operation.targetNodeId);
  for (const name of volumes) await node.create(rescuedNameOf(operation, name), asideLabelsOf(run, name));
  await runSwap(run, 'rescue', { volumes, keptNameOf: rescuedNameOf });
}

/** The data of an undo returns to the copy that it came from. */
export function rescuedNameOf(operation: VolumeOperation, volume: string): string {
  const isFilled = filledBy(operation).includes(volume);
  return isFilled ? copyNameOf(operation, volume, 'reverted') : stagedNameOf(operation, volume);
}

/** The volumes that have a staging volume. In an undo, those that did not exist before the restore. */
function filledBy(operation: VolumeOperation): readonly string[] {
  return operation.volumes.filter((name) => stagedNameOf(operation, name) === stagingNameOf(operation, name));
}

/** Leaves the target node's volumes as they were before `installStaging`. The users must be stopped. */
export async function uninstallStaging(run: OperationRun): Promise<void> {
  const { operation } = run;
  const node = run.node(operation.targetNodeId);
  await runSwap(run, 'uninstall');
  const { created } = INSTALLATION_STATE.read(operation);
  for (const name of swappedBy(operation)) {
    await node.remove(asideNameOf(operation, name));
    if (created.includes(name)) await node.removeIfUnused(name);
  }
}

export async function hasChangedSinceInstall(run: OperationRun): Promise<boolean> {
  return (await runSwap(run, 'find-changes')) !== '';
}

/** An undo that returns to another node may find the data under its own name there. */
export function swappedBy(operation: VolumeOperation): readonly string[] {
  return operation.volumes.filter((name) => stagedNameOf(operation, name) !== name);
}

async function runSwap(
  run: OperationRun,
  role: keyof SwapScripts,
  { volumes = swappedBy(run.operation), keptNameOf = asideNameOf } = {},
): Promise<string> {
  const { operation } = run;
  const node = run.node(operation.targetNodeId);
  const names = volumes.flatMap((name) => [name, stagedNameOf(operation, name), keptNameOf(operation, name)]);
  if (names.length === 0) return '';
  const sample = (await node.inspect(mustExist(names[1], 'a staged volume'))) ?? (await node.inspect(names[0] ?? ''));
  const source = sample && directoryOfVolumes(sample);
  if (source === undefined) throw new OperationFailure(`The volume "${names[1]}" was removed from node ${node.name}.`);
  const { folder } = RESTORE_STATE.read(operation);
  const script = (folder ? FOLDER_SCRIPTS : VOLUME_SCRIPTS)[role];
  const ofFolder = folder ? [FOLDER_TARGET, ...folder.spared.map(exclusionOf)] : [];
  const { exitCode, stdout, stderr } = await run.runHelper(operation.targetNodeId, {
    role,
    command: ['sh', '-c', script, role, '/volumes', ...names, ...ofFolder],
    binds: [{ source, target: '/volumes', writable: true }, ...(folder ? [folderBindOf(folder)] : [])],
    capabilities: [...WRITE_CAPABILITIES, ...(folder ? [ALL_XATTRS] : [])],
    hostUsers: true,
    isUrgent: true,
  });
  if (exitCode === 0) return stdout;
  throw new OperationFailure(`Node ${node.name} could not put the data in place: ${stderr}. Check its disk.`);
}

/** The helper's bind mount of a host folder. A folder that was deleted is created again. */
export function folderBindOf({ path }: HostFolder): HelperBind & { readonly target: string } {
  return { source: path, target: FOLDER_TARGET, isCreated: true };
}

export function asideNameOf(operation: VolumeOperation, volume: string): string {
  return copyNameOf(operation, volume, 'before');
}

function copyNameOf({ id, volumes }: VolumeOperation, volume: string, kind: 'before' | 'reverted'): string {
  const index = volume.length > NAME_LENGTH_MAX ? `-${volumes.indexOf(volume)}` : '';
  return `${volume.slice(0, NAME_LENGTH_MAX)}.${kind}-${id.slice(0, ID_LENGTH)}${index}`;
}

function asideLabelsOf({ view }: OperationRun, name: string): Labels {
  const stack = view.get('pin', name)?.stack;
  return { [VOLUME_COPY_OF_LABEL]: name, ...(stack === undefined ? {} : { [STACK_LABEL]: stack }) };
}

/** Whether the target node has the volume. Fails if its data cannot be replaced. */
async function hasReplaceable(run: OperationRun, name: string): Promise<boolean> {
  if (RESTORE_STATE.read(run.operation).folder !== undefined) return true;
  const node = run.node(run.operation.targetNodeId);
  const volume = await node.inspect(name);
  if (volume === undefined || volume.isPlain) return volume !== undefined;
  throw new OperationFailure(
    `Node ${node.name} has a volume "${name}" with a driver or driver options, whose data cannot be replaced. ` +
      'Remove that volume, or choose another node.',
  );
}
