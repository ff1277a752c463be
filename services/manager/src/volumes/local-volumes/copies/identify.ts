import type { VolumePin } from '@skep/contracts';
import { withIdentifiedCopy } from '@skep/objects';
import type { OperationRun } from '../operations/operation-run.ts';
import { directoryOfVolumes, readStamps } from './stamps.ts';

/** Makes the records of the operation's pinned copies agree with their stamps on the source node. */
export async function identifyCopies(run: OperationRun): Promise<void> {
  const { volumes, sourceNodeId } = run.operation;
  if (!run.isReachable(sourceNodeId)) return;
  const { random, clock } = run.context;
  const node = run.node(sourceNodeId);
  const found = (await Promise.all(volumes.map((name) => node.inspect(name)))).filter((one) => one !== undefined);
  // A stamp that is written after this look must not make its absence count as a new volume.
  const before = new Map(volumes.map((name) => [name, run.view.get('pin', name)?.copies]));
  const stamps = await readStamps((spec) => run.runHelper(sourceNodeId, spec), found);
  await run.updatePins((pin): VolumePin => {
    const volume = found.find(({ name }) => name === pin.id);
    if (volume === undefined || pin.nodeId !== sourceNodeId || pin.unused) return pin;
    const copies = before.get(pin.id);
    if (copies !== undefined && directoryOfVolumes(volume) === undefined) return pin;
    const facts = { newIdentity: random.objectId(), nowMs: clock.wallTimeMs() };
    const seen = { ...pin, ...(copies && { copies }) };
    const identified = withIdentifiedCopy(seen, stamps.get(pin.id), facts);
    return identified === seen ? pin : identified;
  });
}
