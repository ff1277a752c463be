import { type Parsed, parseBytes, parseCpus, parseDuration } from '@skep/compose/values';
import { CliError } from '../cli/cli-error.ts';
import type { FlagMode } from './service-flags.ts';

/**
 * Parses a command's flags. An absent flag reads as undefined, or as an empty list. An invalid value throws CliError
 * with the flag, the value and what was expected.
 */
export class FlagReader {
  private readonly given: Readonly<Record<string, unknown>>;
  private readonly mode: FlagMode;

  /** `given` is as commander returns it: properties in camel case. */
  constructor(given: Readonly<Record<string, unknown>>, mode: FlagMode) {
    this.given = given;
    this.mode = mode;
  }

  text(name: string): string | undefined {
    const given = this.given[camelCase(name)];
    return typeof given === 'string' ? given : undefined;
  }

  /** A flag without a value: true, or false for its --no- form. */
  switch(name: string): boolean | undefined {
    const given = this.given[camelCase(name)];
    return typeof given === 'boolean' ? given : undefined;
  }

  parse<T>(name: string, parser: (text: string) => Parsed<T>): T | undefined {
    const text = this.text(name);
    return text === undefined ? undefined : accept(name, text, parser(text));
  }

  durationMs(name: string): number | undefined {
    return this.parse(name, parseDuration);
  }

  bytes(name: string): number | undefined {
    return this.parse(name, parseBytes);
  }

  nanoCpus(name: string): number | undefined {
    return this.parse(name, parseCpus);
  }

  /** A whole number. Bounds are checked with the whole spec. */
  integer(name: string): number | undefined {
    return this.parse(name, parseInteger);
  }

  ratio(name: string): number | undefined {
    return this.parse(name, (text) =>
      /^\d*\.?\d+$/.test(text) && Number(text) <= 1
        ? { kind: 'value', value: Number(text) }
        : { kind: 'problem', expected: 'a ratio from 0 to 1' },
    );
  }

  choice<T extends string>(name: string, choices: readonly T[]): T | undefined {
    return this.parse(name, (text) => parseChoice(text, choices));
  }

  /** What a list flag adds: --NAME when a service is made, --NAME-add afterwards. */
  added(name: string): readonly string[] {
    return this.list(this.mode === 'create' ? name : `${name}-add`);
  }

  /** The flag by which `added` was given, for messages. */
  addedFlag(name: string): string {
    return this.mode === 'create' ? name : `${name}-add`;
  }

  removed(name: string): readonly string[] {
    return this.mode === 'create' ? [] : this.list(`${name}-rm`);
  }

  list(name: string): readonly string[] {
    const given = this.given[camelCase(name)];
    return Array.isArray(given) ? given.map(String) : [];
  }

  /** Each added text, parsed. */
  parseAdded<T>(name: string, parser: (text: string) => Parsed<T>): readonly T[] {
    return this.added(name).map((text) => accept(this.addedFlag(name), text, parser(text)));
  }

  parseRemoved<T>(name: string, parser: (text: string) => Parsed<T>): readonly T[] {
    return this.removed(name).map((text) => accept(`${name}-rm`, text, parser(text)));
  }

  /** A reader to which only this list flag was given, with these values. */
  only(name: string, texts: readonly string[]): FlagReader {
    return new FlagReader({ [camelCase(name)]: texts }, this.mode);
  }

  /** True when any of these flags was given. */
  hasAny(names: readonly string[]): boolean {
    return names.some((name) => this.given[camelCase(name)] !== undefined);
  }
}

/** Returns a flag's parsed value, or throws CliError `usage`. */
export function accept<T>(flag: string, text: string, parsed: Parsed<T>): T {
  if (parsed.kind === 'value') return parsed.value;
  throw new CliError('usage', `Invalid value "${text}" for --${flag}. Expected ${parsed.expected}.`);
}

export function parseInteger(text: string): Parsed<number> {
  const isInteger = /^-?\d+$/.test(text) && Number.isSafeInteger(Number(text));
  return isInteger ? { kind: 'value', value: Number(text) } : { kind: 'problem', expected: 'a whole number' };
}

function parseChoice<T extends string>(text: string, choices: readonly T[]): Parsed<T> {
  const found = choices.find((choice) => choice === text);
  if (found !== undefined) return { kind: 'value', value: found };
  return { kind: 'problem', expected: choices.join(', ').replace(/, ([^,]*)$/, ' or $1') };
}

function camelCase(name: string): string {
  return name.replace(/-([a-z])/g, (_, letter: string) => letter.toUpperCase());
}
