import { mustExist } from '@skep/base';
import type { AnyObject } from '@skep/contracts';
import { applyChanges, type PartChange, roughChangesOf } from '@skep/objects';
import type { ArchiveEntry, ArchivePosition } from '@skep/ports';
import type { ChangeEvent } from '@skep/store';
import { BLOCK_FORMAT, isGapMarker, parseJson, parseJsonIn, PIECE_BYTES } from './entry-codecs.ts';

/** Bounds the time that one block takes to encode or parse, however small its differences are. */
const BLOCK_EVENTS_MAX = 4_096;
/** A block expires as a whole, so its events must be about equally old. */
const BLOCK_SPAN_MS_MAX = 60_000;

const KINDS: readonly unknown[] = ['cluster', 'node', 'service', 'task', 'network', 'volume', 'secret', 'config'];

/** A change as watchers see it. An update has `previous` only if a watch could select that and not `object`. */
export type ArchivedChange = AnyObject & {
  readonly action: ChangeEvent['action'];
  readonly previous?: object | undefined;
};

export interface ArchivedEvent {
  readonly position: ArchivePosition;
  readonly atMs: number;
  readonly change: ArchivedChange;
}

/** What is read in the place of a gap marker, or of an entry that this program cannot read. */
interface MissingEvent extends Omit<ArchivedEvent, 'change'> {
  readonly change: undefined;
  readonly isGap: boolean;
}

export type PastEvent = ArchivedEvent | MissingEvent;

/** An event in a block. The README describes the format. */
type Row = readonly [
  versionIndex: number,
  place: number,
  atMs: number,
  action: ArchivedChange['action'],
  kind: ArchivedChange['kind'],
  base: number | null,
  content: object,
  previous?: readonly PartChange[],
];

export function isArchivedKind(kind: unknown): boolean {
  return KINDS.includes(kind);
}

/** Format 2: an entry for each block of events, at the position of its last event. */
export function* encodeEventBlocks(events: Iterable<ArchivedEvent>): Generator<ArchiveEntry> {
  let block: Block | undefined;
  for (const event of events) {
    if (block?.hasRoomFor(event) === false) {
      yield block.toEntry();
      block = undefined;
    }
    block ??= new Block(event);
    block.add(event);
  }
  if (block !== undefined) yield block.toEntry();
}

/** The events of an entry, oldest first. Never empty. An entry of format 1 is one event, with whole objects. */
export function parseEvents(entry: ArchiveEntry): readonly PastEvent[] {
  const { position, atMs } = entry;
  const change = parseJson(entry) as ArchivedChange | undefined;
  if (change !== undefined && isArchivedKind(change.kind)) return [{ position, atMs, change }];
  const events = parseBlock(entry);
  return events.length > 0 ? events : [{ position, atMs, change: undefined, isGap: isGapMarker(entry) }];
}

/**
 * Consecutive events, in which an object is written as its difference from an earlier one. Nothing refers to another
 * entry, so a block stays readable whichever entries expire, are lost, or come from another manager.
 */
class Block {
  private readonly rows: string[] = [];
  private readonly bases = new Map<string, { readonly row: number; readonly object: object }>();
  private readonly firstAtMs: number;
  private last: ArchivedEvent;
  private length = 0;

  constructor(first: ArchivedEvent) {
    this.firstAtMs = first.atMs;
    this.last = first;
  }

  hasRoomFor({ atMs }: ArchivedEvent): boolean {
    const isClose = Math.abs(atMs - this.firstAtMs) <= BLOCK_SPAN_MS_MAX;
    return isClose && this.rows.length < BLOCK_EVENTS_MAX && this.length < PIECE_BYTES;
  }

  add(event: ArchivedEvent): void {
    const { position, atMs, change } = event;
    const { action, kind, object, previous } = change;
    const key = baseKeyOf(change);
    const base = this.bases.get(key);
    const content = base === undefined ? object : roughChangesOf(base.object, object);
    const head = [position[0], position[1], atMs, action, kind, base?.row ?? null, content] as const;
    const row: Row = previous === undefined ? head : [...head, roughChangesOf(object, previous)];
    const text = JSON.stringify(row);
    this.bases.set(key, { row: this.rows.length, object });
    this.rows.push(text);
    this.length += text.length;
    this.last = event;
  }

  toEntry(): ArchiveEntry {
    const { position, atMs } = this.last;
    return { position, atMs, data: Buffer.from(`${String.fromCharCode(BLOCK_FORMAT)}[${this.rows.join(',')}]`) };
  }
}

/** Objects with the same key are much alike: the versions of one object, or the tasks of one service version. */
function baseKeyOf({ kind, object }: ArchivedChange): string {
  return kind === 'task' ? `${object.serviceId}/${object.specVersion}` : object.id;
}

/** Empty for anything but a well-formed block. */
function parseBlock(entry: ArchiveEntry): readonly ArchivedEvent[] {
  const rows = parseJsonIn(BLOCK_FORMAT, entry);
  if (!Array.isArray(rows)) return [];
  const events: ArchivedEvent[] = [];
  try {
    for (const [versionIndex, place, atMs, action, kind, base, content, previous] of rows as readonly Row[]) {
      if (!isArchivedKind(kind) || ![versionIndex, place, atMs].every(Number.isFinite)) return [];
      const model = base === null ? undefined : mustExist(events[base], 'the base of an event').change.object;
      const object = model === undefined ? content : applyChanges(model, content as readonly PartChange[]);
      const change = { action, kind, object, ...(previous && { previous: applyChanges(object, previous) }) };
      events.push({ position: [versionIndex, place], atMs, change: change as ArchivedChange });
    }
  } catch {
    return [];
  }
  return events;
}
