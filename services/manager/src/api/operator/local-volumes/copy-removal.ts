import { type Principal, volumeScopeDenial } from '@skep/access';
import type { Node, RemoveVolumeCopyRequest, VolumePin } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { isTerminal, OPERATION_LABEL } from '@skep/objects';
import { RpcError, timeoutSignal } from '@skep/ports';
import { placeOfPin } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import type { EnginePool } from '../../../engines/pool/engine-pool.ts';
import { volumePath } from '../../../engines/pool/engine-volumes.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { busyRefusal } from '../../../volumes/local-volumes/operations/operation-records.ts';
import { deny } from '../base/errors.ts';
import { findCopy, type ListedContainer, listUsers, mustFindCopy, stoppedTaskIdOf } from './node-copies.ts';
import { changeablePin } from './pin-plans.ts';
import { originOf } from './volume-listing.ts';

/** The engine deletes the files before it answers. */
const REMOVAL_DEADLINE_MS = 10 * 60_000;

export interface CopyRemoval {
  /** The store as it is now. */
  readonly read: () => Promise<StoreView>;
  readonly pool: EnginePool;
  readonly caller: Principal;
  readonly node: Node;
}

/** Throws RpcError for a copy that must stay, and DockerError if the engine fails. */
export async function removeCopy(
  { read, pool, caller, node }: CopyRemoval,
  { name, force }: RemoveVolumeCopyRequest,
  within: AbortSignal,
): Promise<void> {
  const signal = AbortSignal.any([within, timeoutSignal(REMOVAL_DEADLINE_MS)]);
  const copy = await mustFindCopy(pool, node, name, signal);
  const engine = pool.engine(node.id);
  const check = (view: StoreView): VolumePin | undefined => {
    const origin = changeablePin(view, caller, originOf(name, copy));
    deny(volumeScopeDenial(view, caller, copy));
    const operationId = copy.Labels?.[OPERATION_LABEL];
    if (operationId !== undefined && view.list('pin').some(({ operation }) => operation?.id === operationId)) {
      throw new RpcError('failed-precondition', `A move or restore is using "${name}", and removes it when it ends.`);
    }
    if (changeablePin(view, caller, name)?.nodeId !== node.id) return origin;
    throw new RpcError(
      'failed-precondition',
      `Node ${engine.name} has the pinned copy of volume "${name}", which holds its current data. ` +
        `Move the volume first, or give the data up with "swarmctl volume release ${name}".`,
    );
  };
  const view = await read();
  const pin = check(view);
  if (!force && pin?.doubt !== undefined) {
    throw new RpcError('failed-precondition', `${busyRefusal(pin)} Use --force to delete this copy anyway.`);
  }
  if (!force && pin?.nodeId && !(await hasPinnedCopy(pool, pin, signal))) {
    throw new RpcError(
      'failed-precondition',
      `The copy "${name}" on node ${engine.name} may be the last one: the pinned copy on node ` +
        `${placeOfPin(view, pin)} is missing or out of reach. Use --force to delete it anyway.`,
    );
  }
  for (const { Id } of await endedUsers(view, engine, name, signal)) {
    await engine.find({ method: 'DELETE', path: `/containers/${Id}`, query: { v: '1' }, signal });
  }
  // The pin may have come to this node while the engines were asked.
  check(await read());
  await engine.find({ method: 'DELETE', path: volumePath(name), signal });
}

async function hasPinnedCopy(pool: EnginePool, { id, nodeId }: VolumePin, signal: AbortSignal): Promise<boolean> {
  try {
    return (await findCopy(pool, nodeId, id, signal)) !== undefined;
  } catch (error) {
    if (error instanceof DockerError) return false;
    throw error;
  }
}

/** The containers of ended tasks that refer to the copy. Throws RpcError if any other container does. */
async function endedUsers(
  view: StoreView,
  engine: NodeEngine,
  name: string,
  signal: AbortSignal,
): Promise<readonly ListedContainer[]> {
  const containers = await listUsers(engine, name, signal);
  const other = containers.find((container) => {
    const taskId = stoppedTaskIdOf(container);
    if (taskId === undefined) return true;
    const task = view.get('task', taskId);
    return task !== undefined && !isTerminal(task.status.state);
  });
  if (other === undefined) return containers;
  throw new RpcError(
    'failed-precondition',
    `The copy "${name}" on node ${engine.name} is in use by container ${other.Names?.[0]?.slice(1) ?? other.Id}. ` +
      'Remove that container, or stop its service, first.',
  );
}
