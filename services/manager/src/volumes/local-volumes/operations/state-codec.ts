// Converts between an operation's typed state and its `parameters`, the map of strings that every release stores.
import type { VolumeOperation } from '@skep/contracts';

declare const ENCODED: unique symbol;

/** Only a codec makes one, so no step can store a key that its kind does not declare. */
export type EncodedState = VolumeOperation['parameters'] & { readonly [ENCODED]: true };

type Stored = Pick<VolumeOperation, 'parameters' | 'volumes'>;

export interface Field<T> {
  readonly key: string;
  /** `stored` is empty if the key is missing. */
  read(stored: string, operation: Stored): T;
  /** Undefined leaves the key out. */
  write(value: T): string | undefined;
}

export type Fields<State> = { readonly [Name in keyof State]: Field<State[Name]> };

export class StateCodec<State> {
  readonly fields: Fields<State>;

  constructor(fields: Fields<State>) {
    this.fields = fields;
  }

  read(operation: Stored): State {
    const entries = Object.entries<Field<unknown>>(this.fields).map(([name, field]) => [
      name,
      field.read(operation.parameters[field.key] ?? '', operation),
    ]);
    return Object.fromEntries(entries) as State;
  }

  write(change: Partial<State>): EncodedState {
    const entries = Object.entries(change).flatMap(([name, value]) => {
      const field: Field<unknown> = this.fields[name as keyof State];
      const stored = field.write(value);
      return stored === undefined ? [] : [[field.key, stored]];
    });
    return Object.fromEntries(entries) as EncodedState;
  }
}

export function text(key: string): Field<string> {
  return { key, read: (stored) => stored, write: (value) => value || undefined };
}

export function integer(key: string): Field<number> {
  return { key, read: (stored) => Number(stored), write: String };
}

export function flag(key: string): Field<boolean> {
  return { key, read: (stored) => stored === 'true', write: String };
}

/** A flag that is never cleared. */
export function latch(key: string): Field<boolean> {
  return { ...flag(key), write: (value) => (value ? 'true' : undefined) };
}

/** Names or IDs, which have no spaces. */
export function words(key: string): Field<readonly string[]> {
  return { key, read: (stored) => (stored === '' ? [] : stored.split(' ')), write: (value) => value.join(' ') };
}

export function json<T>(key: string, initial: T): Field<T> {
  return {
    key,
    read: (stored) => (stored === '' ? initial : (JSON.parse(stored) as T)),
    write: (value) => (value === undefined ? '' : JSON.stringify(value)),
  };
}
