import { EngineError } from '@skep/ports';
import { parseEngineTime } from '../containers/container-inspection.ts';
import type { LogRepeats } from './log-repeats.ts';

/** One piece of a container's output. */
export interface LogPiece {
  readonly stream: 'stdout' | 'stderr';
  readonly timestampMs: number;
  readonly data: Uint8Array;
  readonly details?: string;
}

/** What the engine was asked to put before each message, besides its time. */
interface LogFormat {
  readonly details?: boolean;
  /** Set if the engine may send messages twice. */
  readonly repeats?: LogRepeats | undefined;
}

/** The engine cuts lines at 16 KiB; a frame far beyond that means the stream is not what we take it for. */
const FRAME_BYTES_MAX = 1024 * 1024;
const HEADER_BYTES = 8;
/** The least length of a piece that the engine has cut from a long line. */
const CUT_BYTES = 16 * 1024;
const STDERR_STREAM = 2;
const ENGINE_ERROR_STREAM = 3;
const NEWLINE = 0x0a;
const SPACE = 0x20;
/** A terminal's line end without its line feed, before the next message's time stamp. */
const BARE_LINE_END = /\r(?=\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}Z )/;

/**
 * Takes a multiplexed log stream apart: frames of [stream, 0, 0, 0, size as 32 bits big-endian] and the payload. Chunks
 * may cut anywhere, in the header too.
 */
export async function* demultiplexLog(
  chunks: AsyncIterable<Uint8Array>,
  format: LogFormat = {},
): AsyncGenerator<LogPiece> {
  const lines = new LongLines();
  let pending: Buffer = Buffer.alloc(0);
  for await (const chunk of chunks) {
    pending = pending.length === 0 ? Buffer.from(chunk) : Buffer.concat([pending, chunk]);
    while (pending.length >= HEADER_BYTES) {
      const sizeBytes = pending.readUInt32BE(4);
      if (sizeBytes > FRAME_BYTES_MAX) throw malformed(`a frame of ${sizeBytes} bytes`);
      if (pending.length < HEADER_BYTES + sizeBytes) break;
      const payload = pending.subarray(HEADER_BYTES, HEADER_BYTES + sizeBytes);
      if (pending[0] === ENGINE_ERROR_STREAM) throw malformed(`an error: ${payload.toString().trim()}`);
      yield* piecesOf(lines, pending[0] === STDERR_STREAM ? 'stderr' : 'stdout', payload, format);
      pending = pending.subarray(HEADER_BYTES + sizeBytes);
    }
  }
}

/** The raw log of a container with a terminal: one stream without frames, cut where each message begins. */
export async function* splitTerminalLog(
  chunks: AsyncIterable<Uint8Array>,
  format: LogFormat = {},
): AsyncGenerator<LogPiece> {
  const lines = new LongLines();
  let pending: Buffer = Buffer.alloc(0);
  for await (const chunk of chunks) {
    pending = pending.length === 0 ? Buffer.from(chunk) : Buffer.concat([pending, chunk]);
    for (let end = messageEnd(pending, lines); end !== -1; end = messageEnd(pending, lines)) {
      yield* piecesOf(lines, 'stdout', pending.subarray(0, end), format);
      pending = pending.subarray(end);
    }
    if (pending.length > FRAME_BYTES_MAX) throw malformed(`a message of more than ${FRAME_BYTES_MAX} bytes`);
  }
  if (pending.length > 0) yield* piecesOf(lines, 'stdout', pending, format);
}

/**
 * Where the first message ends; -1 when its end has not arrived. A piece of a long line has no line end, but the next
 * piece begins with the same time stamp (partialTS in moby's daemon/logger/copier.go).
 */
function messageEnd(bytes: Buffer, lines: LongLines): number {
  const newline = bytes.indexOf(NEWLINE);
  const line = newline === -1 ? bytes : bytes.subarray(0, newline);
  const stamp = line.subarray(0, line.indexOf(SPACE) + 1);
  const nextPiece = stamp.length === 0 ? -1 : line.indexOf(stamp, stamp.length + CUT_BYTES);
  if (nextPiece !== -1) return nextPiece;
  const bareEnd = lines.isInside('stdout') ? line.toString('latin1').search(BARE_LINE_END) : -1;
  if (bareEnd !== -1) return bareEnd + 1;
  return newline === -1 ? -1 : newline + 1;
}

function piecesOf(
  lines: LongLines,
  stream: LogPiece['stream'],
  payload: Buffer,
  format: LogFormat,
): Iterable<LogPiece> {
  const piece = toPiece(stream, payload, format);
  const isRepeat = format.repeats?.isRepeat({
    stream,
    stamp: payload.toString('latin1', 0, payload.indexOf(SPACE)),
    timestampMs: piece.timestampMs,
    endsLine: payload.at(-1) === NEWLINE,
  });
  return isRepeat === true ? [] : lines.take(piece);
}

/** A message is "TIME TEXT", or "TIME DETAILS TEXT"; details are URL-encoded and may be empty. */
function toPiece(stream: LogPiece['stream'], payload: Buffer, format: LogFormat): LogPiece {
  const space = payload.indexOf(SPACE);
  const timestampMs = space === -1 ? 0 : parseEngineTime(payload.toString('latin1', 0, space));
  const start = timestampMs === 0 ? 0 : space + 1;
  const detailsEnd = format.details === true && start > 0 ? payload.indexOf(SPACE, start) : -1;
  // Copied: the piece outlives the chunk it was cut from, and must not keep all of it in memory.
  const data = Uint8Array.prototype.slice.call(payload, detailsEnd === -1 ? start : detailsEnd + 1);
  const details = detailsEnd === -1 ? {} : { details: payload.toString('latin1', start, detailsEnd) };
  return { stream, timestampMs, data, ...details };
}

/**
 * Engine 20.10's `local` driver drops the line feed that ends a long line. It is put back when more output shows that
 * the line had ended.
 */
class LongLines {
  private readonly states = new Map<LogPiece['stream'], { readonly last: LogPiece; readonly isCut: boolean }>();

  isInside(stream: LogPiece['stream']): boolean {
    return this.states.get(stream)?.isCut === true;
  }

  *take(piece: LogPiece): Generator<LogPiece> {
    const before = this.states.get(piece.stream);
    if (before?.isCut === false) yield { ...before.last, data: Uint8Array.of(NEWLINE) };
    const isCut = piece.data.length >= CUT_BYTES;
    const isOpen = piece.data.at(-1) !== NEWLINE && (isCut || before?.isCut === true);
    if (isOpen) this.states.set(piece.stream, { last: piece, isCut });
    else this.states.delete(piece.stream);
    yield piece;
  }
}

function malformed(what: string): EngineError {
  return new EngineError('failed', `cannot read the container's log: the engine sent ${what}`, 'terminal');
}
