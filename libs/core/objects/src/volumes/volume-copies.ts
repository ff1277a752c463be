// What a pin knows about the copies of its volume. See decision 33.
import type { VolumeCopyRecord, VolumePin } from '@skep/contracts';

const RECORDS_MAX = 10;

/** In `replacedBy`: another copy was chosen, although this one may have writes which that lacks. */
export const ADOPTION = 'adoption';

/** What is stored beside a copy's data directory. */
export type CopyStamp = Pick<VolumeCopyRecord, 'identity' | 'generation' | 'retiredAtMs' | 'replacedBy'>;

/** How a copy becomes the current one. */
export interface Succession {
  readonly nodeId: string;
  readonly identity: string;
  readonly nowMs: number;
  /** For the record of the copy that was current, and for that of the data which is set aside. */
  readonly replacedBy?: string | undefined;
  readonly asideReplacedBy?: string | undefined;
  /** The volume that has taken the data which the node had under the volume's name. */
  readonly asideName?: string | undefined;
  /** The name that the new copy had on the node before. */
  readonly formerName?: string;
  readonly gaps?: VolumeCopyRecord['gaps'];
}

/** A backup's place in its volume's history. */
export interface BackupPoint {
  /** Undefined if there is no backup. */
  readonly atMs: number | undefined;
  /** That of the copy which it was taken of, if that is known. */
  readonly generation: number | undefined;
}

export function copyRecordsOf(pin: VolumePin | undefined): readonly VolumeCopyRecord[] {
  return pin?.copies?.items ?? [];
}

export function currentCopyOf(pin: VolumePin | undefined): VolumeCopyRecord | undefined {
  return copyRecordsOf(pin).find(({ nodeId, retiredAtMs }) => nodeId === pin?.nodeId && retiredAtMs === undefined);
}

/** The records of the copies other than the pinned one, the latest first. */
export function formerCopiesOf(pin: VolumePin | undefined): readonly VolumeCopyRecord[] {
  return copyRecordsOf(pin).filter(
    ({ nodeId, name, retiredAtMs }) => retiredAtMs !== undefined && (nodeId !== pin?.nodeId || name !== pin.id),
  );
}

/** The pin's records once its present copy is no longer the current one. */
export function retiredRecords(pin: VolumePin, nowMs: number, replacedBy?: string): readonly VolumeCopyRecord[] {
  if (pin.nodeId === '' || pin.missing === true || pin.unused) return formerCopiesOf(pin);
  const present = currentCopyOf(pin) ?? { nodeId: pin.nodeId, name: pin.id, identity: '', generation: 0 };
  const retired = { ...present, retiredAtMs: nowMs, ...(replacedBy !== undefined && { replacedBy }), stamped: false };
  return [retired, ...formerCopiesOf(pin)];
}

/** The records after a move or a restore. `pin` is as it was before. */
export function succeededRecords(pin: VolumePin, next: Succession): readonly VolumeCopyRecord[] {
  const { nodeId, identity, nowMs, asideName, asideReplacedBy, formerName, gaps } = next;
  const mark = asideReplacedBy === undefined ? {} : { replacedBy: asideReplacedBy };
  const former = retiredRecords(pin, nowMs, next.replacedBy).flatMap((one) => {
    if (one.nodeId !== nodeId) return [one];
    if (one.name === pin.id)
      return asideName === undefined ? [] : [{ ...one, ...mark, name: asideName, stamped: false }];
    return one.name === formerName ? [] : [one];
  });
  const generation = nextGeneration(pin, nowMs);
  return [{ nodeId, name: pin.id, identity, generation, stamped: false, ...(gaps && { gaps }) }, ...former];
}

export function withCopyRecords(pin: VolumePin, items: readonly VolumeCopyRecord[]): VolumePin {
  return { ...pin, copies: { items: items.slice(0, RECORDS_MAX) } };
}

/**
 * The pin with a record that agrees with the stamp of its copy. A copy without a stamp is a new volume and gets
 * `newIdentity`, unless its backups began before there were stamps.
 */
export function withIdentifiedCopy(
  pin: VolumePin,
  stamp: CopyStamp | undefined,
  { newIdentity, nowMs }: { readonly newIdentity: string; readonly nowMs: number },
): VolumePin {
  const current = currentCopyOf(pin);
  const isCurrent = stamp !== undefined && stamp.retiredAtMs === undefined;
  if (current !== undefined && (!current.stamped || (isCurrent && stamp.identity === current.identity))) return pin;
  const records = copyRecordsOf(pin);
  const isAdopted = records.length > 0 && records.every((one) => one.replacedBy === ADOPTION && one.identity === '');
  const hasBackups = (pin.backup?.succeededAtMs ?? pin.backup?.restoredAtMs) !== undefined;
  const continuesSeries = hasBackups && (pin.copies === undefined || isAdopted);
  const record = {
    nodeId: pin.nodeId,
    name: pin.id,
    identity: stamp?.identity ?? (continuesSeries ? '' : newIdentity),
    generation: isCurrent ? stamp.generation : nextGeneration(pin, nowMs),
    stamped: isCurrent,
  };
  const isNew = stamp === undefined && !continuesSeries;
  return withCopyRecords(isNew ? withoutPastBackups(pin) : pin, [record, ...formerCopiesOf(pin)]);
}

/** What was restored or verified says nothing about a new volume of the same name. */
function withoutPastBackups(pin: VolumePin): VolumePin {
  if (pin.backup === undefined) return pin;
  const { restoredAtMs: _, verification, ...backup } = pin.backup;
  const { verified: __, ...rest } = verification ?? {};
  return { ...pin, backup: { ...backup, ...(verification && { verification: rest }) } };
}

/** Restored state knows nothing of later generations, so a counter alone would give one out twice. */
function nextGeneration(pin: VolumePin, nowMs: number): number {
  return Math.max(Math.floor(nowMs), ...copyRecordsOf(pin).map(({ generation }) => generation + 1));
}

/** Whether a former copy was still the current one when the backup was taken, or became it later. */
export function isNewerThanBackup(pin: VolumePin | undefined, copy: VolumeCopyRecord, backup: BackupPoint): boolean {
  const generations = copyRecordsOf(pin).map(({ generation }) => generation);
  // An adopted copy keeps its generation, and a copy that was never identified has none.
  const isInOrder = generations.every((one, index) => one > (generations[index + 1] ?? 0));
  if (isInOrder && backup.generation !== undefined) {
    if (copy.generation >= backup.generation) return true;
    if (generations.includes(backup.generation)) return false;
  }
  return (copy.retiredAtMs ?? 0) > (backup.atMs ?? 0);
}

/** The copies that a move has left behind since the backup, the latest first. `volume adopt` can use them. */
export function copiesNewerThan(pin: VolumePin | undefined, backup: BackupPoint): readonly VolumeCopyRecord[] {
  const current = currentCopyOf(pin);
  return formerCopiesOf(pin)
    .filter(
      ({ name, identity, replacedBy }) =>
        name === pin?.id && identity === current?.identity && replacedBy === undefined,
    )
    .filter((copy) => isNewerThanBackup(pin, copy, backup));
}

export function formatStamp({ identity, generation, retiredAtMs, replacedBy }: CopyStamp): string {
  return JSON.stringify({ version: 1, identity, generation, retiredAtMs, replacedBy });
}

/** Undefined for anything but a stamp. */
export function parseStamp(text: string): CopyStamp | undefined {
  const isTime = (value: unknown): value is number => Number.isSafeInteger(value);
  const isId = (value: unknown): value is string => typeof value === 'string' && /^\w{0,64}$/.test(value);
  try {
    const { identity, generation, retiredAtMs, replacedBy } = JSON.parse(text) as Readonly<Record<string, unknown>>;
    if (!isId(identity) || !isTime(generation)) return undefined;
    return {
      identity,
      generation,
      ...(isTime(retiredAtMs) && { retiredAtMs }),
      ...(isId(replacedBy) && { replacedBy }),
    };
  } catch {
    return undefined;
  }
}

/** A time in a message. */
export function minuteOf(atMs: number): string {
  return `${new Date(atMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}
