// What the copy of a service gets in place of the original's mounts. See decision 41.
import type { Mount, Service, VolumeOperation } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { mountsVolume, OPERATION_LABEL, VOLUME_PIN_LABEL } from '@skep/objects';
import { Interruption, SetupFailure } from '../local-volumes/operation-errors.ts';
import type { OperationRun } from '../local-volumes/operations/operation-run.ts';
import { STAGING_STATE } from '../local-volumes/operations/operation-state.ts';
import { stagingNameOf, temporaryNameOf } from '../local-volumes/operations/staging.ts';

/** Prints a line for each path. A socket, a FIFO and a device are "special". */
const KINDS_SCRIPT = `
for path; do
  if [ -d "$path" ]; then echo directory; elif [ -f "$path" ]; then echo file
  elif [ -e "$path" ]; then echo special; else echo missing; fi
done`;
const INERT_DEVICE = /^\/dev\/(null|zero|u?random)$/;
/** These have a meaning in the options of a mount. */
const OPTION_SYNTAX = /[,:"\\]/;

/** The operation's volumes become its staging volumes. No other mount leads to anything that a live program reads. */
export async function isolateMounts(run: OperationRun, service: Service): Promise<readonly Mount[]> {
  const { mounts } = service.spec.task.container;
  const binds = mounts.filter(({ type }) => type === 'bind');
  const kinds = await kindsOf(run, binds);
  const isolated: Mount[] = [];
  for (const mount of mounts) {
    if (mount.type === 'tmpfs') isolated.push(mount);
    else if (mount.type === 'bind') isolated.push(...(await isolateBind(run, mount, kinds[binds.indexOf(mount)])));
    else isolated.push(await isolateVolume(run, service, mount));
  }
  return isolated;
}

/** Rejects with DockerError while a container has one. */
export async function removeViews(run: OperationRun): Promise<void> {
  const { operation, view } = run;
  const { viewed } = STAGING_STATE.read(operation);
  if (viewed.length === 0 || view.get('node', operation.targetNodeId) === undefined) return;
  const names = [...viewed.map((directory) => viewNameOf(operation, directory)), emptyLayerNameOf(operation)];
  for (const name of names) await run.node(operation.targetNodeId).remove(name);
}

async function isolateBind(run: OperationRun, mount: Mount, kind: string | undefined): Promise<readonly Mount[]> {
  if (kind === 'file' || INERT_DEVICE.test(mount.source)) return [{ ...mount, readOnly: true }];
  if (kind === 'directory') return [await viewOf(run, mount, mount.source)];
  if (kind !== 'missing') return [];
  if (mount.createSource === true) return [emptyVolume(mount)];
  throw new SetupFailure(`Node ${run.node(run.operation.targetNodeId).name} has no path ${mount.source}. Create it.`);
}

async function isolateVolume(run: OperationRun, service: Service, mount: Mount): Promise<Mount> {
  const { operation, view } = run;
  const staged = operation.volumes.find((name) => mountsVolume(service, mount, name));
  if (staged !== undefined) return namedVolume(mount, stagingNameOf(operation, staged), false);
  const pin = mount.type === 'volume' && mount.readOnly ? view.get('pin', mount.source) : undefined;
  const live = pin?.nodeId === operation.targetNodeId ? await run.node(pin.nodeId).inspect(pin.id) : undefined;
  return live?.isPlain === true ? viewOf(run, mount, live.mountpoint) : emptyVolume(mount);
}

/** A read-only overlay has the directory's files under inodes of its own, so its sockets and FIFOs lead nowhere. */
async function viewOf(run: OperationRun, mount: Mount, directory: string): Promise<Mount> {
  const node = run.node(run.operation.targetNodeId);
  const viewed = [...new Set([...STAGING_STATE.read(run.operation).viewed, directory])];
  await run.save({ parameters: STAGING_STATE.write({ viewed }) });
  const { operation } = run;
  const labels = { [OPERATION_LABEL]: operation.id };
  const name = viewNameOf(operation, directory);
  await node.create(emptyLayerNameOf(operation), labels);
  const layers = [directory, (await node.inspect(emptyLayerNameOf(operation)))?.mountpoint ?? ''];
  if (!layers.some((layer) => OPTION_SYNTAX.test(layer))) {
    await node.create(name, labels, { type: 'overlay', device: 'overlay', o: `ro,nodev,lowerdir=${layers.join(':')}` });
    if (await canMount(run, name)) return namedVolume(mount, name, true);
  }
  const note = `The copy had an empty folder at ${mount.target}, of which node ${node.name} cannot mount an overlay.`;
  await run.save({ notes: [note] });
  return emptyVolume(mount);
}

async function kindsOf(run: OperationRun, mounts: readonly Mount[]): Promise<readonly string[]> {
  if (mounts.length === 0) return [];
  const binds = mounts.map(({ source }, index) => ({ source, target: `/mounts/${index}`, optional: true }));
  const command = ['sh', '-c', KINDS_SCRIPT, 'kinds', ...binds.map(({ target }) => target)];
  const { exitCode, stdout, stderr } = await run.runHelper(run.operation.targetNodeId, {
    role: 'kinds',
    command,
    binds,
  });
  if (exitCode === 0) return stdout.split('\n');
  throw new Interruption(`the service's mounts could not be examined (${stderr})`);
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

/** An overlay without a writable layer needs two lower ones. */
function emptyLayerNameOf({ id, volumes }: VolumeOperation): string {
  return temporaryNameOf(id, volumes.length);
}

function viewNameOf(operation: VolumeOperation, directory: string): string {
  const index = STAGING_STATE.read(operation).viewed.indexOf(directory);
  return temporaryNameOf(operation.id, operation.volumes.length + 1 + index);
}

function emptyVolume({ target }: Mount): Mount {
  return { type: 'volume', source: '', target, readOnly: false, tmpfsSizeBytes: 0 };
}

function namedVolume(mount: Mount, source: string, readOnly: boolean): Mount {
  const { noCopy = false, subpath = '' } = mount.volume ?? {};
  const labels = { [VOLUME_PIN_LABEL]: 'false' };
  const volume = { noCopy: noCopy || readOnly, subpath, labels, driver: '', driverOptions: {} };
  return { ...emptyVolume(mount), source, readOnly, volume };
}
