// What the copy of a service gets in place of the original's mounts. See decision 41.
import type { Mount, Service, VolumeOperation } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { isSentMount, mountsVolume, OPERATION_LABEL, pathWithin, VOLUME_PIN_LABEL } from '@skep/objects';
import { WRITE_CAPABILITIES } from '@skep/helper-containers';
import { SetupFailure } from '../../local-volumes/operation-errors.ts';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { STAGING_STATE } from '../../local-volumes/operations/operation-state.ts';
import { stagingNameOf, temporaryNameOf } from '../../local-volumes/operations/staging.ts';
import { kindsOf } from '../commands/path-kinds.ts';

/** The root of an overlay has the owner and mode of its upper directory. */
const UPPER_LAYER_SCRIPT = `
cd /layer && mkdir -p upper work && chown "$(stat -c %u:%g /live)" upper && chmod "$(stat -c %a /live)" upper`;
const INERT_DEVICE = /^\/dev\/(null|zero|u?random)$/;
/** Where a program writes what is not its data. */
const DISPOSABLE_TARGET = /^\/(var\/)?(log|run|tmp)(\/|$)|\/logs\/?$/;
/** These have a meaning in the options of a mount. */
const OPTION_SYNTAX = /[,:"\\]/;

/** The staging volumes before or after they get the backup, or new volumes in their place. */
export type ScratchData = 'empty' | 'restored' | 'blank';

/** The operation's volumes get that data. No other mount leads to anything that a live program reads. */
export async function isolateMounts(run: OperationRun, service: Service, data: ScratchData): Promise<readonly Mount[]> {
  const { mounts } = service.spec.task.container;
  const binds = mounts.filter(({ type }) => type === 'bind');
  const paths = binds.map(({ source }) => source);
  const kinds = await kindsOf(run, run.operation.targetNodeId, paths);
  const isolated: Mount[] = [];
  for (const mount of mounts) {
    const { project: _, ...unpinned } = mount;
    const kind = kinds[binds.indexOf(mount)];
    const staged = stagedMountOf(run.operation, service, mount, kind);
    if (staged !== undefined) isolated.push(data === 'blank' ? await blankMountOf(run, mount) : staged);
    else if (mount.type === 'tmpfs' || isSentMount(mount)) isolated.push(mount);
    else if (mount.type === 'bind') isolated.push(...(await isolateBind(run, unpinned, kind, data)));
    else isolated.push(await isolateVolume(run, mount));
  }
  return isolated;
}

/** Removes the temporary volumes that show live folders to the copy. Rejects with DockerError while one is in use. */
export async function removeViews(run: OperationRun): Promise<void> {
  const { operation, view } = run;
  const { viewed } = STAGING_STATE.read(operation);
  if (viewed.length === 0 || view.get('node', operation.targetNodeId) === undefined) return;
  // An overlay goes before its layers.
  const names = viewed.map((_, index) => viewNameOf(operation, index)).reverse();
  for (const name of names) await run.node(operation.targetNodeId).remove(name);
}

async function isolateBind(
  run: OperationRun,
  mount: Mount,
  kind: string | undefined,
  data: ScratchData,
): Promise<readonly Mount[]> {
  if (kind === 'file' || INERT_DEVICE.test(mount.source)) return [{ ...mount, readOnly: true }];
  if (kind === 'directory') return [await viewOf(run, mount, mount.source, data !== 'empty')];
  if (kind !== 'missing') return [];
  if (mount.createSource === true) return [emptyVolume(mount)];
  throw new SetupFailure(`Node ${run.node(run.operation.targetNodeId).name} has no path ${mount.source}. Create it.`);
}

function stagedMountOf(operation: VolumeOperation, service: Service, mount: Mount, kind?: string): Mount | undefined {
  const name = operation.volumes.find((one) => mountsVolume(service, mount, one));
  if (name === undefined) return undefined;
  const staged = namedVolume(mount, stagingNameOf(operation, name), { readOnly: false, isView: false });
  if (mount.project === undefined) return staged;
  const { pin, ...project } = mount.project;
  if (pin === undefined) return { ...staged, project };
  const subpath = pathWithin(pin.path, mount.source);
  if (subpath === undefined) return undefined;
  return {
    ...staged,
    volume: { ...staged.volume, noCopy: true, subpath },
    project: { ...project, isFile: kind === 'file' },
  };
}

/** What the service would have at its first deploy. */
async function blankMountOf(run: OperationRun, mount: Mount): Promise<Mount> {
  return mount.type === 'volume' ? isolateVolume(run, { ...mount, readOnly: false }) : emptyVolume(mount);
}

async function isolateVolume(run: OperationRun, mount: Mount): Promise<Mount> {
  const { operation, view } = run;
  const { project, readOnly } = mount;
  if (project && (!readOnly || project.isFile)) {
    // The worker fills the new volume with the project's files.
    const { name } = await createLayer(run, mount.source);
    return { ...namedVolume(mount, name, { readOnly, isView: false }), project };
  }
  const pin = mount.type === 'volume' && mount.readOnly ? view.get('pin', mount.source) : undefined;
  const live = pin?.nodeId === operation.targetNodeId ? await run.node(pin.nodeId).inspect(pin.id) : undefined;
  return live?.isPlain === true ? viewOf(run, mount, live.mountpoint, true) : emptyVolume(mount);
}

/** An overlay has the directory's files under inodes of its own, so its sockets and FIFOs lead nowhere. */
async function viewOf(run: OperationRun, mount: Mount, directory: string, hasData: boolean): Promise<Mount> {
  // Writes to a view are discarded, so a dump with data for such a folder, as for a tablespace, must fail to load.
  const mayDiscard = hasData || DISPOSABLE_TARGET.test(mount.target);
  const writable = !mount.readOnly && mayDiscard ? await createWritableView(run, directory) : undefined;
  if (writable !== undefined) return namedVolume(mount, writable, { readOnly: false, isView: true });
  // An overlay without a writable layer needs two lower ones.
  const { path: empty } = await createLayer(run, 'empty');
  const name = await createOverlay(run, [directory, empty], `ro,lowerdir=${directory}:${empty}`);
  if (name !== undefined) return namedVolume(mount, name, { readOnly: true, isView: true });
  const host = run.node(run.operation.targetNodeId).name;
  const note = `The copy had an empty folder at ${mount.target}, of which node ${host} cannot mount an overlay.`;
  await run.save({ notes: [note], parameters: STAGING_STATE.write({ lacksFolder: true }) });
  return mayDiscard ? emptyVolume(mount) : { ...emptyVolume(mount), type: 'tmpfs', readOnly: true };
}

/** Undefined if the engine's file system cannot be the upper layer of an overlay. */
async function createWritableView(run: OperationRun, directory: string): Promise<string | undefined> {
  const { name, path } = await createLayer(run, directory);
  const { exitCode } = await run.runHelper(run.operation.targetNodeId, {
    role: 'layer',
    command: ['sh', '-c', UPPER_LAYER_SCRIPT],
    volumes: [{ name, target: '/layer', readOnly: false }],
    binds: [{ source: directory, target: '/live' }],
    capabilities: WRITE_CAPABILITIES,
    hostUsers: true,
  });
  const options = `index=off,lowerdir=${directory},upperdir=${path}/upper,workdir=${path}/work`;
  return exitCode === 0 ? createOverlay(run, [directory, path], options) : undefined;
}

async function createLayer(run: OperationRun, key: string): Promise<{ readonly name: string; readonly path: string }> {
  const node = run.node(run.operation.targetNodeId);
  const name = await reserveName(run, key);
  await node.create(name, { [OPERATION_LABEL]: run.operation.id });
  return { name, path: (await node.inspect(name))?.mountpoint ?? '' };
}

/** Creates an overlay volume, and returns its name. Undefined if the node cannot mount it. */
async function createOverlay(
  run: OperationRun,
  paths: readonly string[],
  options: string,
): Promise<string | undefined> {
  if (paths.some((path) => OPTION_SYNTAX.test(path))) return undefined;
  const name = await reserveName(run, options);
  const driverOptions = { type: 'overlay', device: 'overlay', o: `nodev,${options}` };
  await run.node(run.operation.targetNodeId).create(name, { [OPERATION_LABEL]: run.operation.id }, driverOptions);
  return (await canMount(run, name)) ? name : undefined;
}

/** A name for a temporary volume. It is stored before the volume is created, so that any leader can remove it. */
async function reserveName(run: OperationRun, key: string): Promise<string> {
  const viewed = [...new Set([...STAGING_STATE.read(run.operation).viewed, key])];
  await run.save({ parameters: STAGING_STATE.write({ viewed }) });
  return viewNameOf(run.operation, viewed.indexOf(key));
}

async function canMount(run: OperationRun, name: string): Promise<boolean> {
  const volumes = [{ name, target: '/view', readOnly: true }];
  try {
    return (
      (await run.runHelper(run.operation.targetNodeId, { role: 'view', command: ['true'], volumes })).exitCode === 0
    );
  } catch (error) {
    if (error instanceof DockerError && error.status !== 503) return false;
    throw error;
  }
}

function viewNameOf({ id, volumes }: VolumeOperation, index: number): string {
  return temporaryNameOf(id, volumes.length + index);
}

function emptyVolume({ target }: Mount): Mount {
  return { type: 'volume', source: '', target, readOnly: false, tmpfsSizeBytes: 0 };
}

function namedVolume(
  mount: Mount,
  source: string,
  { readOnly, isView }: Record<'readOnly' | 'isView', boolean>,
): Mount & Required<Pick<Mount, 'volume'>> {
  const { noCopy = false, subpath = '' } = mount.volume ?? {};
  const labels = { [VOLUME_PIN_LABEL]: 'false' };
  const volume = { noCopy: noCopy || isView, subpath, labels, driver: '', driverOptions: {} };
  return { ...emptyVolume(mount), source, readOnly, volume };
}
