import { type DocumentPath, formatPath, type PathProblem } from './document-path.ts';
import { type FileDocument, fileSchema } from './file-document.ts';
import { type NetworkDocument, networkSchema } from './network-document.ts';
import { nearestWord } from './nearest-word.ts';
import { propertiesOf, type Schema } from './schema.ts';
import { coerce, type Dialect } from './schema-coercion.ts';
import type { SourceNode } from './source/source-node.ts';
import { serviceSchema } from './service-schema.ts';
import type { ServiceDocument } from './service-document.ts';
import { type VolumeDocument, volumeSchema } from './volume-document.ts';

/** A schema violation. `part` is `key` if the key at the path is wrong rather than its value. */
export interface ShapeProblem {
  readonly path: DocumentPath;
  readonly part: 'key' | 'value';
  readonly text: string;
}

const GIVEN_LENGTH_MAX = 60;
/** Compose keys and values for Windows containers. They get their own message, so that nobody looks for a typo. */
const WINDOWS_WORDS: readonly unknown[] = ['credential_spec', 'isolation', 'npipe'];
const WINDOWS_ONLY = 'is only for Windows containers, which Skep does not run. Remove it.';

/** The document with the types of its schema, or everything that is wrong with its shape. */
export type CheckedShape<T> =
  | { readonly document: T; readonly warnings: readonly PathProblem[] }
  | { readonly problems: readonly ShapeProblem[] };

export const checkServiceShape = shapeCheck<ServiceDocument>(serviceSchema, 'apply');
export const checkNetworkShape = shapeCheck<NetworkDocument>(networkSchema, 'apply');
export const checkVolumeShape = shapeCheck<VolumeDocument>(volumeSchema, 'apply');
/** Checks the document of a secret or config. */
export const checkFileShape = shapeCheck<FileDocument>(fileSchema, 'apply');

/** A function that converts YAML to the types of the schema and validates the result. */
export function shapeCheck<T>(schema: Schema, dialect: Dialect): (node: SourceNode) => CheckedShape<T> {
  return (node) => {
    const { value, warnings, refusals } = coerce(node, schema, dialect);
    const problems = [
      ...refusals.map(({ path, text }): ShapeProblem => ({ path, part: 'key', text: `${formatPath(path)} ${text}` })),
      ...problemsOf(value, schema, []),
    ];
    return problems.length === 0 ? { document: value as T, warnings } : { problems };
  };
}

function problemsOf(value: unknown, schema: Schema, path: DocumentPath): readonly ShapeProblem[] {
  const choices = schema['enum'] as readonly unknown[] | undefined;
  if (choices !== undefined && !choices.includes(value)) return [wrongChoice(value, choices, path)];
  if (!fits(value, schema)) {
    const name = path.length === 0 ? 'document' : formatPath(path);
    return [{ path, part: 'value', text: `${name}: ${wrongValue(value)}. Expected ${String(schema['expected'])}.` }];
  }
  if (Array.isArray(value))
    return value.flatMap((item, index) => problemsOf(item, (schema['items'] ?? {}) as Schema, [...path, index]));
  return typeof value === 'object' && value !== null
    ? problemsOfKeys(new Map(Object.entries(value)), schema, path)
    : [];
}

function fits(value: unknown, { type, pattern }: Schema): boolean {
  if (typeof value === 'string' && typeof pattern === 'string' && !new RegExp(pattern).test(value)) return false;
  const own = value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value;
  return [type ?? own].flat().some((one) => one === own || (one === 'integer' && Number.isInteger(value)));
}

function problemsOfKeys(given: ReadonlyMap<string, unknown>, schema: Schema, path: DocumentPath): ShapeProblem[] {
  const properties = propertiesOf(schema);
  const others = (schema['additionalProperties'] ?? {}) as Schema | false;
  const missing = ((schema['required'] ?? []) as readonly string[]).filter((key) => !given.has(key));
  const check = (key: string, own: Schema): readonly ShapeProblem[] => problemsOf(given.get(key), own, [...path, key]);
  return [
    ...missing.map(
      (key): ShapeProblem => ({
        path,
        part: 'value',
        text: `required key "${key}" is missing${within(path)}. Add it.`,
      }),
    ),
    ...[...given.keys()]
      .filter((key) => !Object.hasOwn(properties, key))
      .flatMap((key) => (others === false ? [unknownKey(key, Object.keys(properties), path)] : check(key, others))),
    ...Object.entries(properties).flatMap(([key, own]) => (given.has(key) ? check(key, own) : [])),
  ];
}

function unknownKey(key: string, allowed: readonly string[], path: DocumentPath): ShapeProblem {
  if (WINDOWS_WORDS.includes(key)) return { path: [...path, key], part: 'key', text: `key "${key}" ${WINDOWS_ONLY}` };
  const nearest = nearestWord(key, allowed);
  // A service has some forty keys, and listing them all would hide the one that was meant.
  const hint = nearest === undefined ? `Expected one of ${allowed.join(', ')}.` : `Did you mean "${nearest}"?`;
  return { path: [...path, key], part: 'key', text: `unknown key "${key}"${within(path)}. ${hint}` };
}

function wrongChoice(value: unknown, choices: readonly unknown[], path: DocumentPath): ShapeProblem {
  const expected = choices.join(', ').replace(/, ([^,]*)$/, ' or $1');
  const problem = WINDOWS_WORDS.includes(value)
    ? `${quoted(value)} ${WINDOWS_ONLY}`
    : `${wrongValue(value)}. Expected ${expected}.`;
  return { path, part: 'value', text: `${formatPath(path)}: ${problem}` };
}

function within(path: DocumentPath): string {
  return path.length === 0 ? '' : ` in ${formatPath(path)}`;
}

function wrongValue(data: unknown): string {
  if (data === null || data === undefined) return 'missing value';
  if (Array.isArray(data)) return 'invalid value (a list)';
  if (typeof data === 'object') return 'invalid value (a mapping)';
  return `invalid value ${quoted(data)}`;
}

function quoted(data: unknown): string {
  const text = typeof data === 'string' ? data : JSON.stringify(data);
  return `"${text.length > GIVEN_LENGTH_MAX ? `${text.slice(0, GIVEN_LENGTH_MAX)}…` : text}"`;
}
