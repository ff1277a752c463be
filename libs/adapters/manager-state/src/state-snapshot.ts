import { parseJsonObject, type Snapshot, Store, StoreFormatError, type StoreReader, type StoreView } from '@skep/store';
import { type MemberAddress, parseMember } from './member-address.ts';

/**
 * What a snapshot holds, as text: a line with the members, then the store's own lines, each ended by a newline.
 */
const FORMAT = 1;

/** Largest size of the pieces it is written in, but for longer lines. Making one takes about a millisecond. */
const PIECE_BYTES = 256 * 1024;
/** What there is room for at first: most clusters have a small state. */
const FIRST_PIECE_BYTES = 16 * 1024;
/** Objects that nobody has touched for long can take many times as long to fetch: then a piece is made in stretches. */
const SLICE_MS = 5;
/** Of a UTF-16 unit in UTF-8. */
const CHARACTER_BYTES_MAX = 3;
const LINE_END = 0x0a;

/**
 * As much is read at once. Parsing it and filing the objects takes under a millisecond; but while the collector marks a
 * large heap, it takes several more for every few dozen KiB that are allocated.
 */
const READ_BYTES = 16 * 1024;

/** The bytes are not a snapshot that this program reads. */
export class SnapshotFormatError extends Error {
  override readonly name = 'SnapshotFormatError';
}

/** The state at one index. `store` is a cheap capture, so later transactions do not disturb it. */
export interface CapturedState {
  readonly members: readonly MemberAddress[];
  readonly store: Snapshot;
}

/**
 * The bytes, in pieces; lets the event loop run in between. A piece is the taker's only until it asks for the next: all
 * are made in the same memory, since new buffers would have the whole heap collected over and over.
 */
export async function* writeState(state: CapturedState): AsyncGenerator<Uint8Array> {
  const header = `${JSON.stringify({ format: FORMAT, members: state.members })}\n`;
  let piece = Buffer.allocUnsafe(Math.max(FIRST_PIECE_BYTES, Buffer.byteLength(header)));
  let usedBytes = piece.write(header);
  let sinceMs = Date.now();
  for (const line of state.store.lines()) {
    const bytesMax = (line.length + 1) * CHARACTER_BYTES_MAX;
    const isFull = usedBytes > 0 && usedBytes + bytesMax > PIECE_BYTES;
    if (isFull) {
      yield piece.subarray(0, usedBytes);
      usedBytes = 0;
    }
    if (isFull || Date.now() - sinceMs > SLICE_MS) {
      await nextTurn();
      sinceMs = Date.now();
    }
    if (bytesMax > PIECE_BYTES) {
      yield Buffer.from(`${line}\n`);
      continue;
    }
    if (usedBytes + bytesMax > piece.length) piece = enlarged(piece, usedBytes + bytesMax);
    usedBytes += piece.write(line, usedBytes);
    piece[usedBytes] = LINE_END;
    usedBytes += 1;
  }
  if (usedBytes > 0) yield piece.subarray(0, usedBytes);
}

/** The same bytes with room for `wantedBytes` and as much again, up to a whole piece. */
function enlarged(piece: Buffer, wantedBytes: number): Buffer<ArrayBuffer> {
  const larger = Buffer.allocUnsafe(Math.min(PIECE_BYTES, 2 * wantedBytes));
  piece.copy(larger);
  return larger;
}

/** What a snapshot holds, ready to be used. */
export interface WholeState {
  readonly members: readonly MemberAddress[];
  readonly store: Store;
}

/**
 * Reads a state from its pieces as they come, letting the event loop run in between. Throws SnapshotFormatError or
 * StoreFormatError when it is not a whole one.
 */
export async function readState(data: AsyncIterable<Uint8Array>): Promise<WholeState> {
  const reader = new StateReader();
  for await (const piece of data) await reader.take(piece);
  return reader.finish();
}

/** Reads a state piece by piece. Throws SnapshotFormatError or StoreFormatError when it is not a whole one. */
export class StateReader {
  private readonly decoder = new TextDecoder('utf-8', { fatal: true });
  private readonly store: StoreReader;
  private members: readonly MemberAddress[] | undefined;
  private rest = '';

  /** `former`: the store that this state is to replace, see `Store.reader`. */
  constructor(former?: StoreView) {
    this.store = Store.reader(former);
  }

  /** Reads a piece of any size in short slices, before and after which the event loop runs. */
  async take(piece: Uint8Array): Promise<void> {
    for (let at = 0; at < piece.length; at += READ_BYTES) {
      await nextTurn();
      this.push(piece.subarray(at, at + READ_BYTES));
    }
    await nextTurn();
  }

  push(piece: Uint8Array): void {
    asMalformed(() => this.readLines(piece));
  }

  private readLines(piece: Uint8Array): void {
    const lines = (this.rest + this.decoder.decode(piece, { stream: true })).split('\n');
    this.rest = lines.pop() ?? '';
    for (const line of lines) {
      if (this.members === undefined) this.members = parseHeader(line);
      else this.store.push(line);
    }
  }

  finish(): WholeState {
    if (this.members === undefined || this.rest !== '') {
      throw new SnapshotFormatError('The snapshot is truncated: its last line is incomplete.');
    }
    return { members: this.members, store: asMalformed(() => this.store.finish()) };
  }
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Also reports invalid UTF-8, and contents that the store's indexes or history reject, as a format error. */
function asMalformed<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof StoreFormatError || error instanceof SnapshotFormatError) throw error;
    throw new StoreFormatError('malformed', `The snapshot is malformed: ${String(error)}.`);
  }
}

function parseHeader(line: string): readonly MemberAddress[] {
  const header = parseJsonObject(line, "The snapshot's first line");
  if (header['format'] !== FORMAT || !Array.isArray(header['members'])) {
    throw new SnapshotFormatError(
      `The snapshot has format ${String(header['format'])}, and this program reads format ${FORMAT}. ` +
        'Upgrade Skep to the version that wrote it.',
    );
  }
  return header['members'].map(parseMember);
}
