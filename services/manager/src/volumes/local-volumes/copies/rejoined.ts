// A machine that joins again is a new node. It still has the copies that are recorded under its former node.
import type { VolumePin } from '@skep/contracts';
import { copyRecordsOf, currentCopyOf, withCopyRecords } from '@skep/objects';
import type { OperationRun } from '../operations/operation-run.ts';
import { readStamps } from './stamps.ts';

/** The volumes of a restore whose pinned copy, by its stamp, is on the target node and not on the lost one. */
export async function findRejoinedCopies(run: OperationRun): Promise<readonly string[]> {
  const { kind, volumes, sourceNodeId, targetNodeId } = run.operation;
  if (kind !== 'restore' || sourceNodeId === targetNodeId || run.isReachable(sourceNodeId)) return [];
  const node = run.node(targetNodeId);
  const found = (await Promise.all(volumes.map((name) => node.inspect(name)))).filter((one) => one !== undefined);
  const stamps = await readStamps((spec) => run.runHelper(targetNodeId, spec), found);
  return [...stamps].flatMap(([name, { identity, generation, retiredAtMs }]) => {
    const current = currentCopyOf(run.view.get('pin', name));
    return current?.identity === identity && current.generation === generation && retiredAtMs === undefined ? name : [];
  });
}

/** The pin as if its node had always had this ID. */
export function withRejoinedNode(pin: VolumePin, nodeId: string): VolumePin {
  const records = copyRecordsOf(pin).map((one) => (one.nodeId === pin.nodeId ? { ...one, nodeId } : one));
  return withCopyRecords({ ...pin, nodeId }, records);
}
