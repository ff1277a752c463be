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
import { Ajv, type ErrorObject } from 'ajv';

/** A schema violation. `part` is `key` if the key at the path is wrong rather than its value. */
export interface ShapeProblem {
  readonly path: DocumentPath;
  readonly part: 'key' | 'value';
  readonly text: string;
}

const GIVEN_LENGTH_MAX = 60;
/** Keys and values of Compose that are about Windows containers: nobody should look for a slip of the pen. */
const WINDOWS_WORDS: readonly unknown[] = ['credential_spec', 'isolation', 'npipe'];
const WINDOWS_ONLY = 'is only for Windows containers, which Skep does not run. Remove it.';

const ajv = new Ajv({
  allErrors: true,
  verbose: true,
  allowUnionTypes: true,
  strictRequired: false,
  // Each command recompiles the schemas, and these steps cost more than the check itself.
  meta: false,
  validateSchema: false,
  code: { optimize: false },
  keywords: ['expected', 'support', 'isFileMode', 'hasExtensions', 'holdsAnchors'],
});

/** The document with the types of its schema, or everything that is wrong with its shape. */
export type CheckedShape<T> =
  | { readonly document: T; readonly warnings: readonly PathProblem[] }
  | { readonly problems: readonly ShapeProblem[] };

export const checkServiceShape = shapeCheck<ServiceDocument>(serviceSchema, 'apply');
export const checkNetworkShape = shapeCheck<NetworkDocument>(networkSchema, 'apply');
export const checkVolumeShape = shapeCheck<VolumeDocument>(volumeSchema, 'apply');
/** Of a secret or config. */
export const checkFileShape = shapeCheck<FileDocument>(fileSchema, 'apply');

/** A function that converts YAML to the types of the schema and validates the result. */
export function shapeCheck<T>(schema: Schema, dialect: Dialect): (node: SourceNode) => CheckedShape<T> {
  // Compiling is slow, and a file uses few keys. So each key's schema is compiled when a document first has it.
  const properties = Object.entries(propertiesOf(schema));
  const outline = { ...schema, properties: Object.fromEntries(properties.map(([key]) => [key, true])) };
  return (node) => {
    const { value, warnings, refusals } = coerce(node, schema, dialect);
    const given = new Map(typeof value === 'object' ? Object.entries(value ?? {}) : []);
    const errors = [
      ...errorsOf(outline, value, ''),
      ...properties.flatMap(([key, own]) =>
        given.get(key) === undefined ? [] : errorsOf(own, given.get(key), `/${key}`),
      ),
    ];
    if (errors.length + refusals.length === 0) return { document: value as T, warnings };
    return {
      problems: [
        ...refusals.map(({ path, text }): ShapeProblem => ({ path, part: 'key', text: `${formatPath(path)} ${text}` })),
        ...errors.map((error) => describe(error, value)),
      ],
    };
  };
}

/** `pointer` is the value's place in its document. Ajv keeps what it has compiled, by the schema's identity. */
function errorsOf(schema: Schema, value: unknown, pointer: string): readonly ErrorObject[] {
  const validate = ajv.compile(schema);
  if (validate(value)) return [];
  return (validate.errors ?? []).map((error) => ({ ...error, instancePath: pointer + error.instancePath }));
}

function describe(error: ErrorObject, document: unknown): ShapeProblem {
  const path = toPath(error.instancePath, document);
  const where = path.length === 0 ? '' : ` in ${formatPath(path)}`;
  const params = error.params as Readonly<Record<string, unknown>>;
  switch (error.keyword) {
    case 'additionalProperties': {
      const key = String(params['additionalProperty']);
      if (WINDOWS_WORDS.includes(key))
        return { path: [...path, key], part: 'key', text: `key "${key}" ${WINDOWS_ONLY}` };
      const allowed = Object.keys((error.parentSchema?.['properties'] ?? {}) as object);
      const nearest = nearestWord(key, allowed);
      // A service knows some forty keys: all of them would hide the one that was meant.
      const hint = nearest === undefined ? `Expected one of ${allowed.join(', ')}.` : `Did you mean "${nearest}"?`;
      return { path: [...path, key], part: 'key', text: `unknown key "${key}"${where}. ${hint}` };
    }
    case 'required':
      return {
        path,
        part: 'value',
        text: `required key "${String(params['missingProperty'])}" is missing${where}. Add it.`,
      };
    case 'enum': {
      if (WINDOWS_WORDS.includes(error.data)) {
        return { path, part: 'value', text: `${formatPath(path)}: ${quoted(error.data)} ${WINDOWS_ONLY}` };
      }
      const values = (params['allowedValues'] as readonly unknown[]).join(', ').replace(/, ([^,]*)$/, ' or $1');
      return { path, part: 'value', text: `${formatPath(path)}: ${wrongValue(error.data)}. Expected ${values}.` };
    }
    default: {
      const expected = String(error.parentSchema?.['expected'] ?? error.message);
      const name = path.length === 0 ? 'document' : formatPath(path);
      return { path, part: 'value', text: `${name}: ${wrongValue(error.data)}. Expected ${expected}.` };
    }
  }
}

/** From a JSON pointer. Whether a part is an index shows in the document. */
function toPath(pointer: string, document: unknown): DocumentPath {
  const path: (string | number)[] = [];
  let at = document;
  for (const raw of pointer.split('/').slice(1)) {
    const step = raw.replaceAll('~1', '/').replaceAll('~0', '~');
    path.push(Array.isArray(at) ? Number(step) : step);
    at = typeof at === 'object' && at !== null ? (at as Readonly<Record<string, unknown>>)[step] : undefined;
  }
  return path;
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
