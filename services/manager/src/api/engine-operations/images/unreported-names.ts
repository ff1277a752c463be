// An engine can finish a load, a build or a commit after its client has gone, and then nobody reads its report. A name
// without a record counts for all stacks, so the names of a limited user's request are looked for after it has ended.
import { setTimeout } from 'node:timers/promises';
import { messageOf } from '@skep/base';
import { type OperationCall, withDeadline } from '../operation-call.ts';
import { recordNames } from './image-names.ts';
import { locateImage } from './image-locator.ts';

/** Before each look. The load of a large image takes minutes. */
const WAITS_MS = [0, 500, 1_000, 2_000, 4_000, 8_000, 15_000, 30_000, 60_000, 120_000, 240_000, 480_000];
const LOOK_DEADLINE_MS = 30_000;

/** Records as the caller's each of these names that has no record and appears on an engine. Never rejects. */
export async function recordUnreportedNames(call: OperationCall, given: readonly string[]): Promise<void> {
  const names = new Set(call.principal.stacks.length === 0 ? [] : given);
  for (const waitMs of WAITS_MS) {
    if (names.size === 0) return;
    await setTimeout(waitMs, undefined, { ref: false });
    await withDeadline(call, LOOK_DEADLINE_MS, async (signal) => {
      for (const name of names) if (await ensureRecord(call, name, signal)) names.delete(name);
    }).catch((error: unknown) => call.process.logger.warn('image-name-not-recorded', { error: messageOf(error) }));
  }
}

/** False if no engine has the name yet. */
async function ensureRecord(call: OperationCall, reference: string, signal: AbortSignal): Promise<boolean> {
  const { catalog } = call.cluster.images;
  const isRecorded = async (): Promise<boolean> => Boolean((await catalog.recordOf(reference, signal))?.imageId);
  if (await isRecorded()) return true;
  const scan = await catalog.lookUp(reference, signal);
  const name = scan.inventory.nameIn(reference);
  if (name === undefined) return false;
  // The image may be that of another request, which has reported it meanwhile.
  if (!(await isRecorded())) await recordNames(call, locateImage(call, scan, name).engine, { names: [name] });
  return true;
}
