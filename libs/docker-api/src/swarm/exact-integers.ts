// A spec holds milliseconds, 32-bit counts and safe integers, where Docker has 64 bits for each. A service's labels
// keep the numbers that did not fit, so that Docker clients read back what they wrote. They do not see the labels.
import { WideInteger } from '../wide-integer.ts';

type Labels = Readonly<Record<string, string>>;

/** Followed by the number's path in Docker's JSON. The value is "GIVEN STORED". */
const LABEL_PREFIX = 'com.skep.exact.';
const LABEL_VALUE = /^(0|-?[1-9]\d{0,19}) (\S+)$/;

/** `stored` is the number that the spec alone would be shown with. */
export function exactLabel(path: string, given: bigint, stored: number): readonly [string, string] {
  return [`${LABEL_PREFIX}${path}`, `${given} ${stored}`];
}

/** A spec in Docker's JSON with the numbers that were given, where they have not been changed since. */
export function withExactIntegers(spec: { readonly Labels: Labels }): object {
  const labels = Object.entries(spec.Labels);
  const exact = labels.filter(([name]) => name.startsWith(LABEL_PREFIX));
  if (exact.length === 0) return spec;
  let shown: unknown = {
    ...spec,
    Labels: Object.fromEntries(labels.filter(([name]) => !name.startsWith(LABEL_PREFIX))),
  };
  for (const [name, value] of exact) {
    const [, given, stored] = LABEL_VALUE.exec(value) ?? [];
    const path = name.slice(LABEL_PREFIX.length).match(/\w+/g) ?? [];
    if (given !== undefined) shown = replaceAt(shown, path, Number(stored), new WideInteger(given));
  }
  return shown as object;
}

function replaceAt(value: unknown, [key, ...rest]: readonly string[], stored: number, given: WideInteger): unknown {
  if (key === undefined) return value === stored ? given : value;
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).map(([name, one]: [string, unknown]) => {
    return [name, name === key ? replaceAt(one, rest, stored, given) : one] as const;
  });
  return Array.isArray(value) ? entries.map(([, one]) => one) : Object.fromEntries(entries);
}
