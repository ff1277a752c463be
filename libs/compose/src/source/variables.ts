import { type Budget, checkDepth } from './limits.ts';
import { refuse } from './refusal.ts';
import type { Finding, Place } from './source-node.ts';

/** The value of a variable, or undefined if it is not set. */
export type Lookup = (name: string) => string | undefined;

/** Looks only at an object's own keys: `$constructor` is not set. */
export function lookupIn(environment: Readonly<Record<string, string | undefined>>): Lookup {
  return (name) => (Object.hasOwn(environment, name) ? environment[name] : undefined);
}

/** `$$`, `$NAME`, or the start of `${NAME}` or `${NAME:-word}` and its like. Any other dollar sign is text. */
const REFERENCE = /\$(?:\$|([a-z_]\w*)|\{(?:([a-z_]\w*)(\}|:?[-+?]))?)/gi;

/** A place that asks for a variable. */
export interface VariableUse {
  readonly name: string;
  /** `empty` also stands for an unset variable in `${NAME:-}`, which says that it may be missing. */
  readonly state: 'value' | 'empty' | 'unset';
  readonly place: Place;
  /** The whole text that has the reference, as written. If it is assigned to a name, it starts with `NAME=`. */
  readonly text: string;
}

/** A name without a value, which passes on the variable of that name. */
export function passedThrough(name: string, given: string | undefined, place: Place): VariableUse {
  return { name, state: stateOf(given), place, text: `${name}=\${${name}}` };
}

function stateOf(given: string | undefined): VariableUse['state'] {
  if (given === undefined) return 'unset';
  return given === '' ? 'empty' : 'value';
}

/** Expands variables as Compose does. */
export class Interpolator {
  /** One for each variable that is not set and has no default. */
  readonly warnings = new Map<string, Finding>();
  readonly uses: VariableUse[] = [];
  private readonly lookup: Lookup;
  private readonly budget: Budget;

  constructor(lookup: Lookup, budget: Budget) {
    this.lookup = lookup;
    this.budget = budget;
  }

  /** Throws a Refusal for invalid syntax or a missing required variable. */
  expand(text: string, place: Place, depth = 0, written = text): string {
    if (!text.includes('$')) return text;
    checkDepth(depth, place);
    const references = new RegExp(REFERENCE);
    let [result, end] = ['', 0];
    for (let found = references.exec(text); found !== null; found = references.exec(text)) {
      const [whole, plain, braced, operator = '}'] = found;
      const name = plain ?? braced;
      const start = references.lastIndex;
      result += text.slice(end, found.index);
      end = operator === '}' ? start : closingBrace(text, start) + 1;
      if (whole === '${' || end === 0) {
        const given = /^[^\s}]{0,40}\}?/.exec(text.slice(found.index))?.[0] ?? whole;
        refuse(place, `invalid variable "${given}". Expected \${NAME}, \${NAME:-default}, or $$ for a dollar sign.`);
      }
      const word = (): string => this.expand(text.slice(start, end - 1), place, depth + 1, written);
      if (name !== undefined) {
        const mayBeMissing = operator.endsWith('-') && end === start + 1;
        const state = stateOf(this.lookup(name) ?? (mayBeMissing ? '' : undefined));
        this.uses.push({ name, state, place, text: written });
      }
      result += name === undefined ? '$' : this.substitute(name, operator, word, place);
      references.lastIndex = end;
    }
    return result + text.slice(end);
  }

  private substitute(name: string, operator: string, word: () => string, place: Place): string {
    const given = this.lookup(name);
    const isSet = given !== undefined && !(given === '' && operator.startsWith(':'));
    if (operator.endsWith('+')) return isSet ? word() : '';
    if (isSet) {
      this.budget.spend('characters', given.length, place);
      return given;
    }
    if (operator.endsWith('-')) return word();
    if (operator.endsWith('?')) {
      const reason = word();
      const state = `${given === undefined ? 'not set' : 'empty'}${reason === '' ? '' : ` (${reason})`}`;
      refuse(place, `required variable ${name} is ${state}. Set it in the environment or in an env file.`);
    }
    if (!this.warnings.has(name)) {
      this.warnings.set(name, {
        place,
        text:
          `variable ${name} is not set, so an empty string is used. ` +
          `Set it. If it may be empty, write \${${name}:-}.`,
        isFromEnvironment: true,
      });
    }
    return '';
  }
}

/** The brace that closes a reference, or -1. If the braces in its word are not balanced, the last one. */
function closingBrace(text: string, start: number): number {
  let [open, last] = [1, -1];
  for (let at = start; at < text.length && open > 0; at++) {
    if (text[at] === '{') open++;
    else if (text[at] === '}') [open, last] = [open - 1, at];
  }
  return last;
}
