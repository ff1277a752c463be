import { decodeText } from './decode.ts';
import { Budget } from './limits.ts';
import { orRefused, type Refused, refuse } from './refusal.ts';
import type { Finding, Place } from './source-node.ts';
import { Interpolator, type Lookup, passedThrough, type VariableUse } from './variables.ts';

export interface EnvFileOptions {
  /** `raw` takes everything after `=` literally, as `docker run --env-file` does. */
  readonly format?: 'raw' | undefined;
  /** Supplies `${NAME}`, before the file's own earlier lines, and names that have no `=`. */
  readonly lookup: Lookup;
}

export interface EnvFile {
  /** A name without `=` is left out if `lookup` does not know it. */
  readonly variables: ReadonlyMap<string, string>;
  /** Variables that are not set, and lines that `docker stack deploy` reads differently. */
  readonly warnings: readonly Finding[];
  readonly uses: readonly VariableUse[];
}

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  $: '$$',
};

/** Reads an `env_file` as Compose does. Warnings never contain a value. */
export function parseEnvFile(bytes: Uint8Array, name: string, { format, lookup }: EnvFileOptions): EnvFile | Refused {
  return orRefused(() => {
    const reader = new EnvFileReader(lookup, new Budget());
    reader.read(decodeText({ name, bytes }), name, format);
    const { variables, uses, interpolator, differences } = reader;
    return { variables, uses, warnings: [...interpolator.warnings.values(), ...differences] };
  });
}

/** Reads environment files in turn. A later line overrides an earlier one, and can refer to it. */
export class EnvFileReader {
  readonly variables = new Map<string, string>();
  readonly differences: Finding[] = [];
  readonly uses: VariableUse[] = [];
  readonly interpolator: Interpolator;
  private readonly lookup: Lookup;
  private readonly budget: Budget;
  private text = '';
  private offset = 0;

  constructor(lookup: Lookup, budget: Budget) {
    this.lookup = lookup;
    this.budget = budget;
    this.interpolator = new Interpolator((name) => lookup(name) ?? this.variables.get(name), budget);
  }

  read(text: string, file: string, format?: 'raw'): void {
    [this.text, this.offset] = [text, 0];
    let [line, counted] = [1, 0];
    for (this.take(/\s*/y); this.offset < text.length; this.take(/\s*/y)) {
      for (; counted < this.offset; counted++) if (text[counted] === '\n') line++;
      const place = { file, line, column: 1 };
      this.budget.spend('tokens', 4, place);
      if (text[this.offset] === '#') this.take(/[^\n]*/y);
      else if (format === 'raw') this.readRaw(place);
      else this.readStatement(place);
    }
  }

  private readRaw(place: Place): void {
    const name = this.take(/[^=\n]*/y);
    if (name === '' || /\s/.test(name)) {
      refuse(place, `the variable name ${name === '' ? 'is missing' : 'contains a space'}. Expected NAME=VALUE.`);
    }
    if (this.take(/=/y) === '') this.passThrough(name, place);
    else this.variables.set(name, this.take(/[^\n]*/y));
  }

  private readStatement(place: Place): void {
    const start = this.offset;
    this.take(/export[^\S\n]+/y);
    const name = this.take(/[\p{L}\p{N}_.[\]-]*/uy);
    const separator = this.take(/[^\S\n]*(?:[=:][^\S\n]*)?/y).trim();
    const next = this.text[this.offset] ?? '\n';
    if (name === '' || (separator === '' && next !== '\n')) {
      const cause = /\s/.test(this.text[this.offset - 1] ?? '') ? 'a space' : JSON.stringify(next);
      const what = name === '' && separator !== '' ? 'is missing' : `contains ${name === '' ? `"${next}"` : cause}`;
      refuse(place, `the variable name ${what}. Expected NAME=VALUE.`);
    }
    if (separator === '') {
      this.passThrough(name, place);
      return;
    }
    const value = next === '"' || next === "'" ? this.readQuoted(next, place) : this.readUnquoted(place);
    this.variables.set(name, value);
    for (const use of this.interpolator.uses.splice(0)) this.uses.push({ ...use, text: `${name}=${use.text}` });
    if (this.text.slice(start, this.offset) === `${name}=${value}`) return;
    const text =
      `${name} is read as Compose reads it. "docker stack deploy" takes the line literally, with any quotes, ` +
      'comment, spaces and variables. For that reading, set "format: raw" on the env_file.';
    this.differences.push({ place, text });
  }

  private readUnquoted(place: Place): string {
    const [value = ''] = this.take(/[^\n]*/y).split(' #', 1);
    return this.interpolator.expand(value.trimEnd(), place);
  }

  private readQuoted(quote: string, place: Place): string {
    const start = this.offset + 1;
    let end = start;
    while (end < this.text.length && this.text[end] !== quote) end += this.text[end] === '\\' ? 2 : 1;
    if (end >= this.text.length) refuse(place, `the value has no closing quote. Add ${quote} at its end.`);
    this.offset = end + 1;
    const body = this.text.slice(start, end);
    if (quote === "'") return body.replace(/\\[\s\S]/g, (pair) => (pair === "\\'" ? "'" : pair));
    const unescaped = body.replace(/\\(?:([abfnrtv$"\\])|0([0-3][0-7]{2}))/g, (_, letter?: string, octal?: string) =>
      letter === undefined ? String.fromCharCode(Number.parseInt(octal ?? '', 8)) : (ESCAPES[letter] ?? letter),
    );
    return this.interpolator.expand(unescaped, place);
  }

  private passThrough(name: string, place: Place): void {
    const value = this.lookup(name);
    this.uses.push(passedThrough(name, value, place));
    if (value !== undefined) this.variables.set(name, value);
  }

  /** Consumes what a sticky pattern matches at the offset. */
  private take(pattern: RegExp): string {
    pattern.lastIndex = this.offset;
    const taken = pattern.exec(this.text)?.[0] ?? '';
    this.offset += taken.length;
    return taken;
  }
}
