import { fromJSON, type MessageTypeDefinition } from '@grpc/proto-loader';
import { descriptor, enums, messages } from '@skep/contracts';
import fc from 'fast-check';

/** The same contract in another library's hands: what it writes is read here, and the other way round. */
const peer = fromJSON(descriptor as unknown as Parameters<typeof fromJSON>[0], {
  longs: Number,
  enums: String,
  objects: true,
  oneofs: true,
});

export function peerType(name: string): MessageTypeDefinition<object, object> {
  return peer[`skep.v1.${name}`] as MessageTypeDefinition<object, object>;
}

interface DescribedField {
  readonly type: string;
  readonly rule?: string;
  readonly keyType?: string;
}

const described = descriptor.nested.skep.nested.v1.nested as unknown as Record<
  string,
  { readonly fields?: Record<string, DescribedField> }
>;

const SCALARS: Record<string, fc.Arbitrary<unknown>> = {
  string: fc.string({ unit: 'grapheme' }),
  bool: fc.boolean(),
  bytes: fc.uint8Array({ maxLength: 40 }),
  double: fc.double({ noNaN: true, noDefaultInfinity: true }).map((value) => (Object.is(value, -0) ? 0 : value)),
  int32: fc.integer({ min: -(2 ** 31), max: 2 ** 31 - 1 }),
  uint32: fc.integer({ min: 0, max: 2 ** 32 - 1 }),
  int64: fc.maxSafeInteger(),
  uint64: fc.maxSafeNat(),
};

/** Values of a message as the contract's types allow them, made from the tables alone. */
export function arbitraryMessage(name: string): fc.Arbitrary<unknown> {
  const shape = messages[name];
  if (shape === undefined) throw new Error(`no message ${name}`);
  if ('union' in shape) {
    return fc.oneof(
      ...Object.entries(shape.union).map(([kind, { message }]) =>
        arbitraryMessage(message).map((value) => ({ kind, ...(value as object) })),
      ),
    );
  }
  const shapes = new Map(shape.fields.map((field) => [field.field, field]));
  const required: string[] = [];
  const fields = Object.entries(described[name]?.fields ?? {}).map(([field, description]) => {
    const holder = description.keyType ? 'map' : description.rule === 'repeated' ? 'list' : 'one';
    const special = shapes.get(field);
    const absent = holder === 'one' && special !== undefined && !('required' in special && special.required);
    if (!absent) required.push(field);
    return [field, lift(arbitrarySingle(description.type), holder)] as const;
  });
  return fc.record(Object.fromEntries(fields), { requiredKeys: required, noNullPrototype: true });
}

function arbitrarySingle(type: string): fc.Arbitrary<unknown> {
  const table = (enums as Record<string, Record<string, string>>)[type];
  if (table !== undefined) return fc.constantFrom(...Object.keys(table));
  return SCALARS[type] ?? arbitraryMessage(type);
}

function lift(single: fc.Arbitrary<unknown>, holder: string): fc.Arbitrary<unknown> {
  if (holder === 'list') return fc.array(single, { maxLength: 2 });
  if (holder !== 'map') return single;
  const key = fc.string().filter((text) => text !== '__proto__');
  return fc.dictionary(key, single, { maxKeys: 2, noNullPrototype: true });
}
