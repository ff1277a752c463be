import { createHash } from 'node:crypto';
import { assert, messageOf, mustExist } from '@skep/base';
import { descriptor, enums, type FieldShape, messages } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import { type PbfReader, PbfWriter } from 'pbf';
import { codecRuntime, CountingReader, type EnumTables } from './codec-runtime.ts';
import { type FieldPlan, generateFields, generateUnion, scalarTypes } from './codec-source.ts';
import type { Method } from './contract.ts';
import { REQUEST_ENTRIES_MAX } from './limits.ts';
import { SharedRuns } from './shared-runs.ts';

/**
 * Contract values to protobuf and back in one step. For each message of the contract two functions are compiled from
 * the tables of @skep/contracts when it is first used, with a few lines for each field: a value is read once, checked,
 * and its bytes are written; no message object stands in between, because this runs for each call and raft message.
 *
 * What the bytes mean is https://protobuf.dev/programming-guides/encoding/: fields that hold their default are left
 * out, unknown ones are passed over, of a field that comes twice the last one counts, numbers may be packed or not.
 */

/** The two functions of one message. Both throw RpcError `invalid-argument` that names message and field. */
interface MessageCodec {
  write(value: unknown, writer: PbfWriter): void;
  /** Reads up to `end`, and nothing beyond it. */
  read(reader: PbfReader, end: number): unknown;
}

interface DescribedField {
  readonly id: number;
  readonly type: string;
  readonly rule?: string;
  readonly keyType?: string;
}

const DESCRIBED = descriptor.nested.skep.nested.v1.nested as unknown as Readonly<
  Record<
    string,
    { readonly fields?: Readonly<Record<string, DescribedField>>; readonly values?: Readonly<Record<string, number>> }
  >
>;

const codecs = new Map<string, MessageCodec>();

const DIGEST_BYTES = 16;

/** Everything is written here first and copied out whole. It grows to the largest message, and stays. */
const writer = new PbfWriter(new Uint8Array(64 * 1024));

/** The bytes of a contract value. Throws RpcError `invalid-argument` that names message and field. */
export function encode(messageName: string, value: unknown): Buffer {
  writer.pos = 0;
  codecOf(messageName).write(value, writer);
  return Buffer.from(writer.buf.subarray(0, writer.pos));
}

/** The digest of a message as the contract defines it for HeldNetworkState. Throws as `encode` does. */
export function digestOf(messageName: string, value: unknown): Uint8Array {
  return createHash('sha256').update(encode(messageName, value)).digest().subarray(0, DIGEST_BYTES);
}

/**
 * The contract value of the bytes; its own byte fields share memory with them. Throws RpcError `invalid-argument` when
 * they are no such message, something that the contract promises is missing, an enum member is unknown here, or an
 * integer is not safe.
 */
export function decode(messageName: string, bytes: Uint8Array, entriesMax?: number): unknown {
  const buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const reader = new CountingReader(buffer);
  if (entriesMax !== undefined) reader.entriesLeft = entriesMax;
  try {
    return codecOf(messageName).read(reader, buffer.length);
  } catch (error) {
    // The protobuf library throws its own errors for a number that runs past the end of the buffer.
    throw error instanceof RpcError ? error : codecRuntime.malformed(reader, messageName);
  }
}

/** As `decode`, and also refuses a message with more than REQUEST_ENTRIES_MAX entries. */
export function decodeRequest(messageName: string, bytes: Uint8Array): unknown {
  return decode(messageName, bytes, REQUEST_ENTRIES_MAX);
}

/** As `decode`, but a response that breaks the contract is the server's mistake, not an argument of ours. */
export function decodeResponse(method: Method, bytes: Uint8Array): unknown {
  try {
    return decode(method.shape.response, bytes);
  } catch (cause) {
    throw new RpcError('internal', `The response to ${method.name} is not valid: ${messageOf(cause)}`, { cause });
  }
}

/**
 * Message types of which the leader sends the same object to many nodes. The encoded bytes are cached for the object's
 * lifetime, so it must not be modified afterwards.
 */
const SHARED: ReadonlySet<string> = new Set(['NodeNetwork', 'NodeNetworkChange', 'TaskSpec']);

/** Messages of which the leader sends long lists, nearly the same ones to many nodes. */
const SHARED_IN_RUNS: ReadonlySet<string> = new Set(['NetworkPeer']);

/** Writes each object once, and copies its bytes from then on. */
function writeOnce(codec: MessageCodec): MessageCodec['write'] {
  const written = new WeakMap<object, Uint8Array>();
  return (value, target) => {
    const known = typeof value === 'object' && value !== null ? written.get(value) : undefined;
    if (known !== undefined) {
      target.realloc(known.length);
      target.buf.set(known, target.pos);
      target.pos += known.length;
      return;
    }
    const start = target.pos;
    codec.write(value, target);
    if (typeof value === 'object' && value !== null) written.set(value, target.buf.slice(start, target.pos));
  };
}

/** Compiled when it is first called, so that a message may contain itself. */
function codecOf(name: string): MessageCodec {
  const known = codecs.get(name);
  if (known !== undefined) return known;
  assert(messages[name] !== undefined, `message ${name} is not part of the contract`);
  const codec: MessageCodec = {
    write: (value, target) => compileInPlace(name).write(value, target),
    read: (reader, end) => compileInPlace(name).read(reader, end),
  };
  codecs.set(name, codec);
  return codec;
}

function compileInPlace(name: string): MessageCodec {
  const made = compile(name);
  return Object.assign(codecOf(name), made, SHARED.has(name) && { write: writeOnce(made) });
}

/** Compiles these messages and all that they contain, ahead of their first use. */
export function compileCodecs(names: readonly string[]): void {
  const reached = new Set(names);
  for (const name of reached) {
    compileInPlace(name);
    for (const { type } of Object.values(DESCRIBED[name]?.fields ?? {})) if (type in messages) reached.add(type);
  }
}

function compile(name: string): MessageCodec {
  const shape = mustExist(messages[name], `shape of ${name}`);
  const described = mustExist(DESCRIBED[name], `descriptor of ${name}`).fields ?? {};
  const special = new Map('union' in shape ? [] : shape.fields.map((field) => [field.field, field]));
  const fields = Object.entries(described).map(([field, description]) =>
    planField(`${name}.${field}`, field, description, special.get(field)),
  );
  if ('union' in shape) return link(generateUnion(name, Object.keys(shape.union), fields), fields);
  return link(generateFields(name, fields), fields);
}

/** Makes the functions from their source, which is made of the contract's own names and numbers alone. */
function link(source: string, fields: readonly FieldPlan[]): MessageCodec {
  const nested = fields.map((field) => (field.form === 'message' ? codecOf(field.type) : undefined));
  const tables = fields.map((field) => (field.form === 'enum' ? enumTables(field.type) : undefined));
  const runs = fields.map((field) => (field.isInRuns === true ? new SharedRuns() : undefined));
  // oxlint-disable-next-line typescript/no-implied-eval -- as protobufjs does: the only way to straight code
  const build = new Function('nested', 'tables', 'runs', 'runtime', source) as (...args: unknown[]) => MessageCodec;
  return build(nested, tables, runs, codecRuntime);
}

function planField(where: string, name: string, described: DescribedField, shape: FieldShape | undefined): FieldPlan {
  const { id, type } = described;
  const holder = described.keyType !== undefined ? 'map' : described.rule === 'repeated' ? 'list' : 'one';
  assert(described.keyType === undefined || described.keyType === 'string', `${where}: keys of maps are strings`);
  const base = { id, name, where, holder } as const;
  if (DESCRIBED[type]?.values !== undefined) {
    const required = shape !== undefined && 'required' in shape && shape.required;
    return { ...base, form: 'enum', type, presence: required ? 'required' : 'optional', expected: membersOf(type) };
  }
  if (messages[type] !== undefined) {
    const required = shape !== undefined && 'required' in shape && shape.required;
    const isInRuns = holder === 'list' && SHARED_IN_RUNS.has(type);
    return { ...base, form: 'message', type, presence: required ? 'required' : 'optional', expected: type, isInRuns };
  }
  assert(scalarTypes.has(type), `${where}: type ${type} is not used in this contract`);
  const presence = shape === undefined ? 'implicit' : 'optional';
  return { ...base, form: 'scalar', type: type, presence, expected: type };
}

function membersOf(enumName: string): string {
  return `one of ${Object.keys(enumMembers(enumName)).join(', ')}`;
}

function enumTables(enumName: string): EnumTables {
  const values = mustExist(DESCRIBED[enumName]?.values, `values of ${enumName}`);
  const pairs = Object.entries(enumMembers(enumName)).map(
    ([member, wire]) => [member, mustExist(values[wire], `number of ${wire}`)] as const,
  );
  return { numbers: new Map(pairs), members: new Map(pairs.map(([member, number]) => [number, member])) };
}

function enumMembers(enumName: string): Readonly<Record<string, string>> {
  return mustExist((enums as Readonly<Record<string, Readonly<Record<string, string>>>>)[enumName], `enum ${enumName}`);
}
