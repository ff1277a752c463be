import { DockerError } from '../docker-error.ts';
import { WideInteger } from '../wide-integer.ts';
import { exactLabel } from './exact-integers.ts';

const NANOSECONDS_PER_MS = 1_000_000;
const UINT32_MAX = 0xffff_ffff;
const INT64_MAX = 2n ** 63n - 1n;
const UINT64_MAX = 2n ** 64n - 1n;
/** It leaves room to count on, and round numbers in base 2 or 10 are no multiples of it. */
const COUNTER_MODULUS = 10n ** 15n + 37n;
const WARNINGS_MAX = 20;
const KEY_LENGTH_SHOWN_MAX = 80;

/** The state of reading one request body. */
export class Reading {
  readonly warnings: string[] = [];
  /** For the integers that a spec cannot hold as they were given. */
  readonly exactLabels: (readonly [string, string])[] = [];
  /** Fields that came after this API version are read as absent. */
  readonly apiMinor: number;

  constructor(apiMinor = Number.POSITIVE_INFINITY) {
    this.apiMinor = apiMinor;
  }

  warn(sentence: string): void {
    if (this.warnings.length < WARNINGS_MAX) this.warnings.push(sentence);
  }
}

/**
 * Reads a JSON value as Go's encoding/json does: keys match in any case, and null or an absent key gives the type's
 * zero value. Throws DockerError 400 for a value of the wrong type.
 */
export type Decoder<T> = (value: unknown, path: string, reading: Reading) => T;

/** A mapped request, with a sentence for each part that has no effect. */
export interface Parsed<T> {
  readonly value: T;
  readonly warnings: readonly string[];
}

/** Decodes a request's body, which must not be empty. */
export function readBody<T>(decoder: Decoder<T>, body: unknown, reading: Reading): T {
  if (body === undefined) throw new DockerError(400, 'invalid JSON: got EOF while reading request body');
  return decoder(body, '', reading);
}

export function invalid(path: string, expected: string): DockerError {
  return new DockerError(400, `invalid ${path || 'request body'}: expected ${expected}`);
}

export const text: Decoder<string> = (value, path) => {
  if (isAbsent(value)) return '';
  if (typeof value !== 'string') throw invalid(path, 'a string');
  return value.toWellFormed();
};

export const flag: Decoder<boolean> = (value, path) => {
  if (isAbsent(value)) return false;
  if (typeof value !== 'boolean') throw invalid(path, 'true or false');
  return value;
};

export const real: Decoder<number> = (value, path) => {
  if (isAbsent(value)) return 0;
  if (typeof value !== 'number' || !Number.isFinite(value)) throw invalid(path, 'a number');
  return value + 0;
};

export function integer(low: number, high: number): Decoder<number> {
  return (value, path) => {
    if (isAbsent(value)) return 0;
    if (typeof value === 'number' && Number.isInteger(value) && value >= low && value <= high) return value + 0;
    throw invalid(path, `a whole number from ${low} to ${high}`);
  };
}

export const uint32 = integer(0, UINT32_MAX);

/** A 64-bit integer. `shownAs` gives the nearest number that a spec can hold, and the reading notes any difference. */
function integer64(low: bigint, high: bigint, shownAs: (given: bigint) => number): Decoder<number> {
  return (value, path, reading) => {
    const given = isAbsent(value) ? 0n : toBigInt(value);
    if (given === undefined || given < low || given > high)
      throw invalid(path, `a whole number from ${low} to ${high}`);
    const shown = shownAs(given);
    if (String(shown) !== String(given)) reading.exactLabels.push(exactLabel(path, given, shown));
    return shown;
  };
}

function toBigInt(value: unknown): bigint | undefined {
  if (value instanceof WideInteger) return BigInt(value.digits);
  return typeof value === 'number' && Number.isInteger(value) ? BigInt(value) : undefined;
}

function nearestSafe(given: bigint): number {
  return new WideInteger(String(given)).valueOf();
}

export const uint64 = integer64(0n, UINT64_MAX, nearestSafe);
export const int64 = integer64(-INT64_MAX - 1n, INT64_MAX, nearestSafe);

/** Docker's uint64 for something that Skep counts in 32 bits. */
export const count = integer64(0n, UINT64_MAX, (given) => Math.min(Number(given), UINT32_MAX));

/** A uint64 of which only a change matters. Clients add 1 to it, or set it to the time or to a random number. */
export const counter = integer64(0n, UINT64_MAX, (given) => Number(given % COUNTER_MODULUS));

const wholeMilliseconds = integer64(0n, INT64_MAX, (given) => {
  const unit = BigInt(NANOSECONDS_PER_MS);
  return nanoseconds(Math.min(Number((given + unit - 1n) / unit), Number(INT64_MAX / unit)));
});

/** Nanoseconds in, milliseconds out. */
export const duration: Decoder<number> = (value, path, reading) => {
  const shown = wholeMilliseconds(value, path, reading);
  const ms = Math.round(shown / NANOSECONDS_PER_MS);
  if (Number.isSafeInteger(shown) && shown !== Number(value ?? 0)) {
    reading.warn(`${path} was rounded up to ${ms} ms, because Skep counts in milliseconds.`);
  }
  return ms;
};

/** Go's []byte. The result stays in base64. */
export const base64: Decoder<string> = (value, path, reading) => {
  const given = text(value, path, reading).replace(/[\r\n]/g, '');
  if (given.length % 4 !== 0 || !/^[A-Za-z0-9+/]*={0,2}$/.test(given)) throw invalid(path, 'base64');
  return given;
};

/** One of the words in any case, or undefined for an empty string. */
export function word<const T extends string>(...words: readonly T[]): Decoder<T | undefined> {
  return (value, path, reading) => {
    const given = text(value, path, reading).toLowerCase();
    const found = words.find((known) => known === given);
    if (found === undefined && given !== '') throw invalid(path, `one of ${words.join(', ')}`);
    return found;
  };
}

/** A Go pointer. */
export function optional<T>(decoder: Decoder<T>): Decoder<T | undefined> {
  return (value, path, reading) => (isAbsent(value) ? undefined : decoder(value, path, reading));
}

/** A field that the API has had since version 1.`apiMinor`. */
export function since<T>(apiMinor: number, decoder: Decoder<T>): Decoder<T> {
  return (value, path, reading) => decoder(reading.apiMinor < apiMinor ? undefined : value, path, reading);
}

export function list<T>(item: Decoder<T>): Decoder<T[]> {
  return (value, path, reading) => {
    if (isAbsent(value)) return [];
    if (!Array.isArray(value)) throw invalid(path, 'an array');
    return value.map((one, index) => item(one, `${path}[${index}]`, reading));
  };
}

export const texts = list(text);

export const textMap: Decoder<Record<string, string>> = (value, path, reading) =>
  Object.fromEntries(
    entriesOf(value, path).map(([key, one]) => [key.toWellFormed(), text(one, pathTo(path, key), reading)]),
  );

/** A key that is not among the fields gets a warning, unless its value is empty. */
export function struct<F extends Record<string, Decoder<unknown>>>(
  fields: F,
): Decoder<{ [K in keyof F]: ReturnType<F[K]> }> {
  const names = new Map(Object.keys(fields).map((name) => [name.toLowerCase(), name]));
  return (value, path, reading) => {
    const given = new Map<string, unknown>();
    for (const [key, one] of entriesOf(value, path)) {
      const name = names.get(key.toLowerCase());
      if (name !== undefined && !isAbsent(one)) given.set(name, one);
      if (name === undefined && !isEmpty(one)) reading.warn(`${pathTo(path, key)} is unknown and was ignored.`);
    }
    const decoded = Object.entries(fields).map(([name, field]) => [
      name,
      field(given.get(name), pathTo(path, name), reading),
    ]);
    return Object.fromEntries(decoded) as { [K in keyof F]: ReturnType<F[K]> };
  };
}

export function mapped<T, U>(decoder: Decoder<T>, map: (value: T, path: string, reading: Reading) => U): Decoder<U> {
  return (value, path, reading) => map(decoder(value, path, reading), path, reading);
}

/** A field of Docker's without which the request would mean something else. It must be empty. */
export function refused(reason: string): Decoder<undefined> {
  return (value, path) => {
    if (!isEmpty(value)) throw unsupported(path, reason);
    return undefined;
  };
}

/** A field of Docker's that the request can do without. */
export function ignored(reason: string): Decoder<undefined> {
  return (value, path, reading) => {
    if (!isEmpty(value)) reading.warn(`${path} was ignored: ${reason}.`);
    return undefined;
  };
}

export function unsupported(path: string, reason: string): DockerError {
  return new DockerError(400, `${path} is not supported: ${reason}.`);
}

/** The object without its undefined properties. */
export function defined<T extends object>(object: T): WithOptional<T> {
  return Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined)) as WithOptional<T>;
}

type WithOptional<T> = { [K in keyof T as undefined extends T[K] ? never : K]: T[K] } & {
  [K in keyof T as undefined extends T[K] ? K : never]?: Exclude<T[K], undefined>;
};

/** Go's omitempty: undefined for a zero value, and for a list or map without entries. */
export function omitEmpty<T>(value: T): T | undefined {
  const hasNoEntries = typeof value === 'object' && value !== null && Object.keys(value).length === 0;
  return value && !hasNoEntries ? value : undefined;
}

/** Undefined for an object that holds nothing but zero values. */
export function omitBlank<T extends object>(object: T): T | undefined {
  return Object.values(object).every((value) => omitEmpty(value) === undefined) ? undefined : object;
}

export function nanoseconds(ms: number): number {
  return ms * NANOSECONDS_PER_MS;
}

/** RFC 3339, in UTC. */
export function timestamp(atMs: number): string {
  return new Date(atMs).toISOString();
}

function isAbsent(value: unknown): value is null | undefined {
  return value === undefined || value === null;
}

/** Go clients send unset structs with their zero values. Nothing of Docker's nests deeper than this. */
function isEmpty(value: unknown, depth = 4): boolean {
  if (typeof value !== 'object' || value === null) return !value;
  return depth > 0 && Object.values(value).every((one) => isEmpty(one, depth - 1));
}

function entriesOf(value: unknown, path: string): [string, unknown][] {
  if (isAbsent(value)) return [];
  if (typeof value !== 'object' || Array.isArray(value) || value instanceof WideInteger) {
    throw invalid(path, 'an object');
  }
  return Object.entries(value);
}

function pathTo(path: string, key: string): string {
  return `${path}${path === '' ? '' : '.'}${key.slice(0, KEY_LENGTH_SHOWN_MAX)}`;
}
