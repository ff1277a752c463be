// An operation changes all of its pins in one transaction, so what each of them repeats has to be small.
import type { RestoreRecord, VolumeOperation, VolumePin } from '@skep/contracts';
import {
  type Change,
  encodeTransaction,
  featureLevelOf,
  ObjectSizes,
  type StoreView,
  toTransaction,
} from '@skep/store';
import { proposeUntilApplied } from '../../../state/reconcile/propose-changes.ts';
import { OperationFailure } from '../operation-errors.ts';
import type { VolumeDataContext } from '../volume-data-context.ts';
import { withEndedOperation, writePins } from './operation-records.ts';

/** A manager below this level needs the whole operation, and all names of a restore's volumes, in every pin. */
const SUMMARY_LEVEL = 13;
/** For the histories of all pins in one change. */
const HISTORY_BYTES_MAX = 512 * 1024;
/** The record of a restore of more volumes has only their number. */
const NAMED_VOLUMES_MAX = 8;
/** Room for what an operation adds after its stop: a note that names a volume twice, and the services' verdict. */
const NOTE_BYTES = 150;
const VERDICT_BYTES = 2 * 1024;

/**
 * The change with its pins as they are stored. An operation's first volume keeps the whole record, and the others a
 * summary, which `wholeOperation` resolves. Histories are cut to their share of the change.
 */
export function compactPins(view: StoreView, change: Change): Change {
  const pins = change.actions.flatMap((one) => (one.kind === 'pin' && one.action !== 'remove' ? one.object : []));
  if (pins.length === 0) return change;
  const isSummarised = featureLevelOf(view.cluster()) >= SUMMARY_LEVEL;
  const ids = new Set(pins.map(({ id }) => id));
  const compact = (pin: VolumePin): VolumePin => {
    const { operation, history, lastRestore } = pin;
    const own = (one: VolumeOperation): VolumeOperation => {
      const [first = pin.id] = one.volumes;
      return isSummarised && first !== pin.id && ids.has(first) ? summaryOf(one) : one;
    };
    return {
      ...pin,
      ...(operation && { operation: own(operation) }),
      ...(history && { history: { items: newestWithin(history.items.map(own), HISTORY_BYTES_MAX / pins.length) } }),
      ...(isSummarised && lastRestore && { lastRestore: withFewNames(lastRestore) }),
    };
  };
  const actions = change.actions.map((one) =>
    one.kind === 'pin' && one.action !== 'remove' ? { ...one, object: compact(one.object) } : one,
  );
  return { ...change, actions };
}

/** Stores the pins in one transaction, and plans again after a conflict. */
export function proposePins(
  context: VolumeDataContext,
  signal: AbortSignal,
  plan: () => readonly VolumePin[],
): Promise<void> {
  return proposeUntilApplied(context, signal, () => {
    const pins = plan();
    return pins.length === 0 ? undefined : compactPins(context.store.view, writePins(pins));
  });
}

/** Throws OperationFailure unless these pins of a running operation can be stored, also with its notes and its end. */
export function mustFit(view: StoreView, pins: readonly VolumePin[]): void {
  const noted = pins.map(({ operation, ...pin }): VolumePin => {
    if (operation === undefined) return pin;
    const room = ' '.repeat(operation.volumes.reduce((sum, name) => sum + 2 * name.length + NOTE_BYTES, VERDICT_BYTES));
    return { ...pin, operation: { ...operation, notes: [room, ...operation.notes] } };
  });
  const ended = noted.map((pin) => withEndedOperation(pin, { state: 'failed', error: '', needsCleanup: true }, 0));
  const isTooLarge = (written: readonly VolumePin[]): boolean => {
    const change = compactPins(view, writePins(written));
    const transaction = toTransaction(view, change, 0);
    return new ObjectSizes(view).findOversize(change, transaction, encodeTransaction(transaction)) !== undefined;
  };
  if (!isTooLarge(noted) && !isTooLarge(ended)) return;
  const remedy =
    featureLevelOf(view.cluster()) < SUMMARY_LEVEL
      ? 'Upgrade all managers, and try again.'
      : 'Remove their stale copies, which "swarmctl volume inspect" lists, or use fewer volumes.';
  throw new OperationFailure(
    `The records of its ${pins.length} volumes are too large to be changed together, so nothing was stopped. ${remedy}`,
  );
}

/** Without what grows with the number of volumes. */
function summaryOf({ unhealthy: _, quoted, ...operation }: VolumeOperation): VolumeOperation {
  const quotes = quoted && operation.error !== '' && { quoted };
  return { ...operation, volumes: [], parameters: {}, notes: [], stoppedContainerIds: [], ...quotes };
}

/** The latest entry always stays, and so do those that need a cleanup. */
function newestWithin(items: readonly VolumeOperation[], bytesMax: number): readonly VolumeOperation[] {
  let bytes = 0;
  return items.filter((one, index) => {
    bytes += JSON.stringify(one).length;
    return bytes <= bytesMax || index === 0 || one.needsCleanup;
  });
}

function withFewNames(record: RestoreRecord): RestoreRecord {
  const { length } = record.volumes;
  return length > NAMED_VOLUMES_MAX ? { ...record, volumes: [], volumeCount: length } : record;
}
