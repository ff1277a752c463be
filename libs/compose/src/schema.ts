// Builders for the JSON schemas of the YAML documents. `description` documents a key. `expected` completes the sentence
// "Expected …" in an error message. Compose's short and long forms are union types: `properties` and `items` only apply
// to values of their own type, so no `oneOf` is needed, and each problem is reported once.

/** A JSON schema for ajv, with the extra keyword `expected`. */
export type Schema = Readonly<Record<string, unknown>>;

/** The keys of a mapping, each with a one-line description for the reference documentation. */
export type Keys = Readonly<Record<string, readonly [description: string, schema: Schema]>>;

export const text = (expected = 'a string'): Schema => ({ type: 'string', expected });
export const integer = (expected = 'a whole number'): Schema => ({ type: 'integer', expected });
export const flag: Schema = { type: 'boolean', expected: 'true or false' };
export const choice = (...values: readonly string[]): Schema => ({ enum: values });
export const list = (expected: string, items: Schema = text()): Schema => ({ type: 'array', expected, items });

/** A mapping with arbitrary keys, whose values are read as strings. */
export const scalars = (expected: string): Schema => ({
  type: 'object',
  expected,
  additionalProperties: { type: ['string', 'number', 'boolean'], expected: 'a string' },
});

/** A mapping that accepts only these keys. */
export function mapping(keys: Keys, required: readonly string[] = []): Schema {
  const properties = Object.fromEntries(
    Object.entries(keys).map(([key, [description, schema]]) => [key, { ...schema, description }]),
  );
  return { type: 'object', expected: 'a mapping', additionalProperties: false, properties, required };
}
