import { descriptor, messages } from '@skep/contracts';
import { CliError } from '../../cli/cli-error.ts';

/** What the contract says of a field. */
interface FieldType {
  /** A message's name, or a scalar's. */
  readonly type: string;
  readonly rule?: string;
  /** Present for a map. */
  readonly keyType?: string;
}

type Fields = Readonly<Record<string, FieldType>>;

const TYPES = descriptor.nested.skep.nested.v1.nested as Readonly<
  Record<string, { readonly fields?: Fields } | object>
>;

/** Messages that `inspect` shows as further fields of an object. */
const ADDED_FIELDS: Readonly<Record<string, Fields>> = {
  Cluster: { managerStatus: { type: 'GetManagerStatusResponse' } },
  Network: { use: { type: 'NetworkUse' } },
};

/**
 * The value at a path in an object of the API, whatever its capitals; undefined for a field that is not set, or a key
 * that a map does not have. Throws CliError `usage` for a field that no object of this type can have.
 */
export function valueAt(object: unknown, messageName: string, path: readonly string[]): unknown {
  let value = object;
  let field: FieldType = { type: messageName };
  for (const [depth, step] of path.entries()) {
    const present = typeof value === 'object' && value !== null ? (value as Readonly<Record<string, unknown>>) : {};
    const isList = field.rule === 'repeated' || Array.isArray(value);
    const isItem = isList ? /^\d+$/.test(step) : field.keyType !== undefined;
    const fields = isList || isItem ? {} : fieldsOf(field.type);
    const names = [...new Set([...Object.keys(fields), ...Object.keys(present)])];
    const name = names.find((one) => one === step) ?? names.find((one) => one.toLowerCase() === step.toLowerCase());
    if (name === undefined && !isItem) throw unknownField(path, depth, isList ? 'list' : names);
    value = name === undefined ? undefined : present[name];
    field = isItem ? { type: field.type } : (fields[name ?? ''] ?? { type: '' });
  }
  return value;
}

/** A union shows as `kind` beside the fields of its variant. */
function fieldsOf(type: string): Fields {
  const shape = (messages as Readonly<Record<string, object | undefined>>)[type];
  const declared = TYPES[type];
  const own = declared !== undefined && 'fields' in declared ? declared.fields : {};
  if (shape === undefined || !('union' in shape)) return { ...own, ...ADDED_FIELDS[type] };
  const variants = Object.values(own).flatMap((variant) => Object.entries(fieldsOf(variant.type)));
  return { kind: { type: 'string' }, ...Object.fromEntries(variants) };
}

function unknownField(path: readonly string[], depth: number, known: readonly string[] | 'list'): CliError {
  const parent = depth === 0 ? 'the object' : `.${path.slice(0, depth).join('.')}`;
  const start = `Cannot use "{{.${path.join('.')}}}" in --format: ${parent}`;
  if (known === 'list') return new CliError('usage', `${start} is a list. Use an index, as in ${parent}.0.`);
  if (known.length === 0) return new CliError('usage', `${start} has no fields.`);
  const names = known.map((name) => `.${name}`).join(', ');
  return new CliError('usage', `${start} has no field "${path[depth]}". Its fields are ${names}.`);
}
