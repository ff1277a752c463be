/** A parsed value, or a phrase that completes the sentence "Expected …". */
export type Parsed<T> =
  | { readonly kind: 'value'; readonly value: T }
  | { readonly kind: 'problem'; readonly expected: string };

export function value<T>(value: T): Parsed<T> {
  return { kind: 'value', value };
}

export function problem(expected: string): Parsed<never> {
  return { kind: 'problem', expected };
}

/**
 * An object with one property, or with none when the value is undefined: for spreading into objects of the contract.
 */
export function present<K extends string, V>(key: K, value: V | undefined): { readonly [P in K]?: V } {
  return (value === undefined ? {} : { [key]: value }) as { readonly [P in K]?: V };
}
