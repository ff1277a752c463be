// Builders for the JSON schemas of the YAML documents. `description` documents a key. `expected` completes the sentence
// "Expected …" in an error message. Compose's short and long forms are union types: `properties` and `items` only apply
// to values of their own type, so no `oneOf` is needed, and each problem is reported once.

/**
 * A JSON schema with the extra keyword `expected`. Only `type`, `enum`, `pattern`, `items`, `properties`,
 * `additionalProperties` and `required` are checked.
 */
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

/** Permission bits. `values/file-mode.ts` decides whether the digits are octal or decimal. */
export const fileMode = (expected: string): Schema => ({ type: ['string', 'integer'], expected, isFileMode: true });

/** A Compose key that has no effect. Any value gives a warning with the reason. */
export const ignored = (reason: string): Keys[string] => [reason, { support: 'ignored' }];

/** A Compose key that changes nothing for a deployed application, in Compose either. It gives no warning. */
export const accepted = (reason: string): Keys[string] => [reason, { support: 'accepted' }];

/** A Compose key that would be unsafe to ignore. Any value gives an error with the reason. */
export const refused = (reason: string): Keys[string] => [reason, { support: 'refused' }];

/**
 * A copy of a schema with keys added or replaced. Each path leads to a mapping: `` is the schema itself, and in
 * `ports.[]` and `networks.*`, `[]` is a list item and `*` a value under any name.
 */
export function extend(schema: Schema, additions: Readonly<Record<string, Keys>>): Schema {
  return Object.entries(additions).reduce(
    (extended, [path, keys]) => addKeys(extended, path === '' ? [] : path.split('.'), keys),
    schema,
  );
}

function addKeys(schema: Schema, [step, ...rest]: readonly string[], keys: Keys): Schema {
  const properties = propertiesOf(schema);
  if (step === undefined) return { ...schema, properties: { ...properties, ...propertiesOf(mapping(keys)) } };
  if (step === '[]' || step === '*') {
    const keyword = step === '[]' ? 'items' : 'additionalProperties';
    return { ...schema, [keyword]: addKeys(schema[keyword] as Schema, rest, keys) };
  }
  const child = properties[step];
  if (child === undefined) throw new Error(`The schema has no key "${step}" to extend.`);
  return { ...schema, properties: { ...properties, [step]: addKeys(child, rest, keys) } };
}

export function propertiesOf(schema: Schema): Readonly<Record<string, Schema>> {
  return (schema['properties'] ?? {}) as Readonly<Record<string, Schema>>;
}
