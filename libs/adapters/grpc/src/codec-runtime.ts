import { RpcError } from '@skep/ports';
import { PbfReader, type PbfWriter } from 'pbf';
import { REQUEST_ENTRIES_MAX } from './limits.ts';

/** Below this many characters a loop is faster than the call into Buffer. */
const SHORT_TEXT_BYTES = 16;
const QUOTED_LENGTH_MAX = 60;

/** The two directions of an enum. */
export interface EnumTables {
  readonly numbers: ReadonlyMap<unknown, number>;
  readonly members: ReadonlyMap<number, string>;
}

export class CountingReader extends PbfReader {
  /** Map entries and listed messages that may still be read. */
  entriesLeft = 2 ** 30 - 1;
}

/** What the compiled codecs call: the parts that are the same for all fields, and every refusal. */
export const codecRuntime = {
  /** A string, as its length and its UTF-8. pbf's own `writeString` damages what lies beyond U+1FFFF. */
  writeText(writer: PbfWriter, text: unknown, where: string): void {
    if (typeof text !== 'string') throw invalid(`${where} is ${quote(text)}: a string is required`);
    const { length } = text;
    if (length > 0x7f) {
      writer.writeBytes(Buffer.from(text));
      return;
    }
    writer.realloc(length + 1);
    const { buf, pos } = writer;
    buf[pos] = length;
    for (let i = 0; i < length; i += 1) {
      const code = text.charCodeAt(i);
      if (code > 0x7f) {
        writer.writeBytes(Buffer.from(text));
        return;
      }
      buf[pos + 1 + i] = code;
    }
    writer.pos = pos + 1 + length;
  },

  /** A string, of its length and its UTF-8. */
  text(reader: PbfReader, limit: number, message: string): string {
    const end = codecRuntime.endOf(reader, limit, message);
    const start = reader.pos;
    reader.pos = end;
    const bytes = reader.buf as Buffer;
    if (end - start > SHORT_TEXT_BYTES) return bytes.toString('utf8', start, end);
    let text = '';
    for (let at = start; at < end; at += 1) {
      const byte = bytes[at] ?? 0;
      if (byte > 0x7f) return bytes.toString('utf8', start, end);
      text += String.fromCharCode(byte);
    }
    return text;
  },

  /** A view of the bytes. Plain Uint8Array: its `slice` copies where Buffer's shares memory, and the core knows it. */
  bytes(reader: PbfReader, limit: number, message: string): Uint8Array {
    const end = codecRuntime.endOf(reader, limit, message);
    const start = reader.pos;
    reader.pos = end;
    return new Uint8Array(reader.buf.buffer, reader.buf.byteOffset + start, end - start);
  },

  /** Where the length that stands here ends; never beyond `limit`. */
  endOf(reader: PbfReader, limit: number, message: string): number {
    const length = reader.readVarint();
    const end = reader.pos + length;
    if (!(end <= limit)) throw codecRuntime.malformed(reader, message);
    return end;
  },

  /** Passes over a field that this version does not know. */
  skip(reader: PbfReader, tag: number, message: string): void {
    const wireType = tag & 7;
    if (tag < 8 || wireType === 3 || wireType === 4 || wireType > 5) throw codecRuntime.malformed(reader, message);
    reader.skip(tag);
  },

  /** An enum's member by its number. */
  member(tables: EnumTables, number: number, where: string, wanted: string): string {
    const member = tables.members.get(number);
    if (member === undefined) throw codecRuntime.notMember(number, where, wanted);
    return member;
  },

  integer(value: number, where: string, low: number, high: number): number {
    if (value >= low && value <= high) return value;
    throw codecRuntime.notInteger(value, where, low, high);
  },

  countEntry(reader: CountingReader, where: string): void {
    reader.entriesLeft -= 1;
    if (reader.entriesLeft >= 0) return;
    throw invalid(`${where}: the request has over ${REQUEST_ENTRIES_MAX} labels, options and list entries. Send fewer`);
  },

  setEntry(map: Record<string, unknown>, key: string, value: unknown): void {
    // Assigning to this name would change the object's prototype.
    if (key === '__proto__')
      Object.defineProperty(map, key, { value, enumerable: true, configurable: true, writable: true });
    else map[key] = value;
  },

  malformed(reader: PbfReader, message: string): RpcError {
    return invalid(`${reader.buf.length} bytes are not a valid ${message}`);
  },

  notObject(value: unknown, where: string): RpcError {
    return invalid(`${where} is ${quote(value)}: a message is required`);
  },

  notList(value: unknown, where: string): RpcError {
    return invalid(`${where} is ${quote(value)}: a list is required`);
  },

  missing(where: string, wanted: string): RpcError {
    return invalid(`${where} is missing: ${wanted} is required`);
  },

  notMember(value: unknown, where: string, wanted: string): RpcError {
    return invalid(`${where} is ${quote(value)}: ${wanted} is required`);
  },

  notInteger(value: unknown, where: string, low: number, high: number): RpcError {
    return invalid(`${where} is ${quote(value)}: an integer from ${low} to ${high} is required`);
  },

  emptyUnion(message: string, kinds: string): RpcError {
    return invalid(`${message} is empty: one of ${kinds} is required`);
  },
};

function invalid(message: string): RpcError {
  return new RpcError('invalid-argument', `${message}.`);
}

/** A value as it may stand in an error: short, and never the contents of a message, which may be secret. */
function quote(value: unknown): string {
  if (value === undefined || value === null || value === '') return 'missing';
  if (typeof value === 'object') return Array.isArray(value) ? 'a list' : 'an object';
  const text = typeof value === 'string' ? value : (JSON.stringify(value) ?? typeof value);
  return text.length > QUOTED_LENGTH_MAX ? `"${text.slice(0, QUOTED_LENGTH_MAX)}…"` : `"${text}"`;
}
