import type { Environment } from './values/container-value.ts';
import { type Parsed, problem, value } from './values/parsed.ts';

/** $$, $NAME, ${NAME} or ${NAME:-default} and its like, where the default may hold another; or a lone dollar sign. */
const REFERENCE = /\$(?:(\$)|([a-z_]\w*)|\{([a-z_]\w*)(?:(:?)([-?+])((?:[^{}]|\$\{[^{}]*\})*))?\})?/gi;

/** Expands variables as Compose does. An unset variable without a default becomes empty and is passed to `onUnset`. */
export function interpolate(text: string, environment: Environment, onUnset: (name: string) => void): Parsed<string> {
  let expected: string | undefined;
  const inner = (word: string): string => {
    const parsed = interpolate(word, environment, onUnset);
    if (parsed.kind === 'value') return parsed.value;
    expected ??= parsed.expected;
    return '';
  };
  const fill = (...[whole, dollar, plain, braced, colon, operator, word = '']: (string | undefined)[]): string => {
    if (dollar !== undefined) return '$';
    const name = plain ?? braced;
    if (name === undefined) {
      expected ??= '${NAME}, or $$ for a dollar sign';
      return whole ?? '';
    }
    const given = environment[name];
    const isSet = given !== undefined && !(colon === ':' && given === '');
    switch (operator) {
      case '-':
        return isSet ? given : inner(word);
      case '+':
        return isSet ? inner(word) : '';
      case '?':
        if (!isSet) expected ??= `${name} to be set in the environment${word === '' ? '' : ` (${word})`}`;
        return given ?? '';
      case undefined:
      default:
        if (given === undefined) onUnset(name);
        return given ?? '';
    }
  };
  const filled = text.replace(REFERENCE, (...found: (string | undefined)[]) => fill(...found.slice(0, 7)));
  return expected === undefined ? value(filled) : problem(expected);
}
