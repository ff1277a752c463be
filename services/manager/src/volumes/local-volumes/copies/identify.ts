import { mustExist } from '@skep/base';
import type { VolumePin } from '@skep/contracts';
import { withIdentifiedCopy } from '@skep/objects';
import { allSettled } from '../operations/operation-group.ts';
import type { OperationRun } from '../operations/operation-run.ts';
import { proposePins } from '../operations/pin-writes.ts';
import { directoryOfVolumes, readStamps } from './stamps.ts';

/** Makes the records of the parts' pinned copies agree with their stamps on the source nodes. */
export async function identifyCopies(...parts: readonly OperationRun[]): Promise<void> {
  const byNode = Map.groupBy(parts, ({ operation }) => operation.sourceNodeId);
  await allSettled([...byNode].map(([nodeId, own]) => identifyOn(nodeId, own)));
}

async function identifyOn(sourceNodeId: string, parts: readonly OperationRun[]): Promise<void> {
  const run = mustExist(parts[0], "a node's part");
  if (!run.isReachable(sourceNodeId)) return;
  const { random, clock } = run.context;
  const volumes = parts.flatMap(({ operation }) => operation.volumes);
  const node = run.node(sourceNodeId);
  const found = (await Promise.all(volumes.map((name) => node.inspect(name)))).filter((one) => one !== undefined);
  // A stamp that is written after this look must not make its absence count as a new volume.
  const before = new Map(volumes.map((name) => [name, run.view.get('pin', name)?.copies]));
  const stamps = await readStamps((spec) => run.runHelper(sourceNodeId, spec), found);
  const identify = (pin: VolumePin): VolumePin => {
    const volume = found.find(({ name }) => name === pin.id);
    if (volume === undefined || pin.nodeId !== sourceNodeId || pin.unused) return pin;
    const copies = before.get(pin.id);
    if (copies !== undefined && directoryOfVolumes(volume) === undefined) return pin;
    const facts = { newIdentity: random.objectId(), nowMs: clock.wallTimeMs() };
    const seen = { ...pin, ...(copies && { copies }) };
    const identified = withIdentifiedCopy(seen, stamps.get(pin.id), facts);
    return identified === seen ? pin : identified;
  };
  await proposePins(run.context, run.signal, () => parts.flatMap(({ pins }) => pins.map(identify)));
}
