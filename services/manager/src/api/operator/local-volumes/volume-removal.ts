import type { Principal } from '@skep/access';
import type { LocalVolume, LocalVolumeCopy, RemoveLocalVolumeResponse, VolumePin } from '@skep/contracts';
import { type CallContext, RpcError, timeoutSignal } from '@skep/ports';
import { servicesMounting } from '@skep/scheduling';
import { removalOf, type StoreView } from '@skep/store';
import type { EnginePool } from '../../../engines/pool/engine-pool.ts';
import { resolveNode } from '../../../state/references.ts';
import type { StoreAccess } from '../base/store-access.ts';
import { removeCopy } from './copy-removal.ts';
import { listLocalVolumes } from './list-local-volumes.ts';
import { listUsers, rethrowEngineError, stoppedTaskIdOf } from './node-copies.ts';
import { changeablePin } from './pin-plans.ts';

const LOOK_UP_DEADLINE_MS = 10_000;

interface Removal {
  readonly access: StoreAccess;
  readonly pool: EnginePool;
  readonly caller: Principal;
}

/**
 * Checks every copy before it deletes one. The pinned copy goes last, after its pin: a removal that fails halfway
 * leaves the current data, and a service that mounts the volume meanwhile pins and keeps it.
 */
export async function removeLocalVolume(
  { access, pool, caller }: Removal,
  name: string,
  context: CallContext,
): Promise<RemoveLocalVolumeResponse> {
  const { signal } = context;
  const read = (): Promise<StoreView> => access.read(context);
  const view = await read();
  changeablePin(view, caller, name);
  const [volume] = (await listLocalVolumes({ view, pool, caller }, { names: [name], withSizes: false }, signal))
    .volumes;
  if (volume === undefined) {
    throw new RpcError('not-found', `There is no local volume "${name}". See "swarmctl volume ls".`);
  }
  const pinnedId = unusedPin(view, caller, name)?.nodeId;
  refuseSilentNodes(volume);
  const fail = rethrowEngineError(`remove volume "${name}"`);
  for (const copy of volume.copies) await refuseContainers(pool, copy, signal).catch(fail);
  // The listing has checked the owner of every copy. Once the pin is gone, a copy may no longer show whose it is.
  const owner = { ...caller, stacks: [] };
  const remove = async (copies: readonly LocalVolumeCopy[]): Promise<void> => {
    for (const copy of copies) {
      const now = await read();
      unusedPin(now, caller, name);
      const removal = { read, pool, caller: owner, node: resolveNode(now, copy.nodeId, '') };
      await removeCopy(removal, { name: copy.name, node: copy.nodeId, force: true }, signal).catch(fail);
    }
  };
  const isPinned = (copy: LocalVolumeCopy): boolean => copy.name === name && copy.nodeId === pinnedId;
  await remove(volume.copies.filter((copy) => !isPinned(copy)));
  await access.write(context, (now) => {
    const pin = unusedPin(now, caller, name);
    if (pin === undefined) return { kind: 'unchanged', result: {} };
    return { kind: 'change', change: removalOf('pin', pin), result: () => ({}) };
  });
  await remove(volume.copies.filter(isPinned));
  return {};
}

/** The volume's pin, if it has one. Throws RpcError if anything in the store needs the volume. */
function unusedPin(view: StoreView, caller: Principal, name: string): VolumePin | undefined {
  const pin = changeablePin(view, caller, name);
  const [user] = [
    ...servicesMounting(view, name).map(({ service }) => `service ${service.spec.annotations.name}`),
    ...view
      .list('container')
      .filter(({ spec, state }) => state !== 'abandoned' && spec.volumes.includes(name))
      .map((container) => `container ${container.name || container.id}`),
  ];
  if (user === undefined) return pin;
  throw refused(`Cannot remove volume "${name}": ${user} mounts it. Remove that user or its mount first.`);
}

/** A copy that is left on such a node would come back as the volume's data. */
function refuseSilentNodes({ name, state, hostname, copies }: LocalVolume): void {
  const silent = state === 'node-down' ? hostname : copies.find(({ confirmed }) => !confirmed)?.hostname;
  if (silent === undefined) return;
  throw refused(
    `Cannot remove volume "${name}": node ${silent} has a copy, and does not answer. ` +
      `Try again when it is back, or after "swarmctl node rm ${silent}".`,
  );
}

/** The stopped containers of tasks are removed with the copy. */
async function refuseContainers(pool: EnginePool, copy: LocalVolumeCopy, within: AbortSignal): Promise<void> {
  const signal = AbortSignal.any([within, timeoutSignal(LOOK_UP_DEADLINE_MS)]);
  const containers = await listUsers(pool.engine(copy.nodeId), copy.name, signal);
  const user = containers.find((container) => stoppedTaskIdOf(container) === undefined);
  if (user === undefined) return;
  const userName = user.Names?.[0]?.slice(1) ?? user.Id;
  throw refused(
    `The copy "${copy.name}" on node ${copy.hostname} is in use by container ${userName}. ` +
      'Remove that container, or wait until its task has stopped.',
  );
}

function refused(message: string): RpcError {
  return new RpcError('failed-precondition', message);
}
