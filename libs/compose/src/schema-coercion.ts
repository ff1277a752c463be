import type { DocumentPath, PathProblem } from './document-path.ts';
import { adviceForExtension } from './near-misses.ts';
import { propertiesOf, type Schema } from './schema.ts';
import type { MappingNode, ScalarNode, SourceNode } from './source/source-node.ts';
import { isNull } from './source/tree.ts';
import { formatFileMode, readFileMode } from './values/file-mode.ts';

/** Compose files have `x-` extensions, and follow YAML 1.1 for numbers. */
export type Dialect = 'apply' | 'compose';

/** Plain data with the types that a schema asks for. What cannot be converted stays text, for validation to report. */
export interface Coerced {
  readonly value: unknown;
  /** Each text continues a sentence that starts with the path. */
  readonly warnings: readonly PathProblem[];
  readonly refusals: readonly PathProblem[];
}

const TRUE = /^(true|yes|on|y)$/i;
const FALSE = /^(false|no|off|n)$/i;
const NUMBER = /^[-+]?(\d[\d_]*(\.\d*)?|\.\d+)(e[-+]?\d+)?$|^0(x[\da-f]+|o[0-7]+)$/i;

export function coerce(node: SourceNode, schema: Schema, dialect: Dialect): Coerced {
  const coercion = new Coercion(dialect);
  return { value: coercion.convert(node, schema, []), warnings: coercion.warnings, refusals: coercion.refusals };
}

class Coercion {
  readonly warnings: PathProblem[] = [];
  readonly refusals: PathProblem[] = [];
  private readonly dialect: Dialect;

  constructor(dialect: Dialect) {
    this.dialect = dialect;
  }

  convert(node: SourceNode, schema: Schema, path: DocumentPath): unknown {
    if (node.kind === 'scalar') return this.scalar(node, schema, path);
    if (node.kind === 'mapping') return this.mapping(node, schema, path);
    const items = (schema['items'] ?? {}) as Schema;
    return node.items.map((item, index) => this.convert(item, items, [...path, index]));
  }

  private mapping(node: MappingNode, schema: Schema, path: DocumentPath): unknown {
    const properties = propertiesOf(schema);
    const others = schema['additionalProperties'];
    const required = (schema['required'] ?? []) as readonly string[];
    const hasExtensions = this.dialect === 'compose' && others === false && schema['hasExtensions'] !== false;
    const entries: [string, unknown][] = [];
    for (const [written, { value }] of node.entries) {
      // Whoever puts "x-" before api_socket means x-api-socket.
      const hyphenated = written.replaceAll('_', '-');
      const isVariant =
        written.startsWith('x-') && Object.hasOwn(properties, hyphenated) && !node.entries.has(hyphenated);
      const key = isVariant ? hyphenated : written;
      const known = Object.hasOwn(properties, key) ? properties[key] : undefined;
      if (known === undefined && hasExtensions && key.startsWith('x-')) {
        this.noteExtension(key, value, schema, path);
        continue;
      }
      // An optional key without a value is the same as no key.
      if (known !== undefined && isNull(value) && !required.includes(key)) continue;
      const at = [...path, key];
      if (known !== undefined) this.noteSupport(known, at);
      entries.push([key, this.convert(value, known ?? (typeof others === 'object' ? (others as Schema) : {}), at)]);
    }
    return Object.fromEntries(entries);
  }

  private noteExtension(key: string, value: SourceNode, schema: Schema, path: DocumentPath): void {
    const advice = adviceForExtension(key, Object.keys(propertiesOf(schema)));
    if (advice === undefined || (schema['holdsAnchors'] === true && hasAnchor(value))) return;
    this.warnings.push({ path: [...path, key], text: `is ignored. ${advice}` });
  }

  private noteSupport({ support, description }: Schema, path: DocumentPath): void {
    if (support === 'ignored') this.warnings.push({ path, text: `is ignored. ${String(description)}.` });
    if (support === 'refused') this.refusals.push({ path, text: `is not supported. ${String(description)}.` });
  }

  private scalar(node: ScalarNode, schema: Schema, path: DocumentPath): unknown {
    const { text, written } = node;
    const word = text.trim();
    const types = [schema['type'] ?? []].flat();
    // The value of a label or an option.
    const isFreeText = types.includes('string') && types.includes('boolean');
    if (written === 'null') return isFreeText ? '' : null;
    if (isFreeText) return written === 'boolean' ? text.toLowerCase() : text;
    if (schema['isFileMode'] === true) return this.fileMode(node, path);
    if (Array.isArray(schema['enum'])) return this.choice(word, schema['enum'] as readonly string[]) ?? text;
    const isAny = types.length === 0;
    if (types.includes('boolean') || (isAny && written === 'boolean')) {
      if (TRUE.test(word) || FALSE.test(word)) return TRUE.test(word);
    }
    const isNumeric = types.includes('integer') || types.includes('number');
    const keepsQuotes = (isAny || types.includes('string')) && schema['pattern'] === undefined;
    if ((isNumeric || isAny) && (written === 'number' || !keepsQuotes)) {
      const number = this.number(word, written);
      if (number !== undefined && (Number.isInteger(number) || !keepsQuotes || isAny)) return number;
    }
    return text;
  }

  private choice(word: string, choices: readonly string[]): string | undefined {
    return choices.find((choice) => choice === word || (this.dialect === 'compose' && choice === word.toLowerCase()));
  }

  private number(word: string, written: ScalarNode['written']): number | undefined {
    if (!NUMBER.test(word)) return undefined;
    const isOctal = this.dialect === 'compose' && written === 'number' && /^0[0-7]+$/.test(word);
    const number = isOctal ? Number.parseInt(word, 8) : Number(word.replaceAll('_', ''));
    return Number.isFinite(number) ? number : undefined;
  }

  private fileMode({ text, written }: ScalarNode, path: DocumentPath): string {
    const base = this.dialect === 'compose' && written === 'number' ? 10 : 8;
    const mode = readFileMode(text.trim(), base);
    if (mode === undefined) return text;
    const octal = formatFileMode(mode.bits);
    if (mode.isOtherBase) {
      const docker = `Compose reads ${text} as ${base === 8 ? 'octal' : 'decimal'}, giving unusable permissions`;
      this.warnings.push({ path, text: `is read as ${octal}. ${docker}. Write ${octal}.` });
    }
    return octal;
  }
}

function hasAnchor(node: SourceNode): boolean {
  if (node.isAnchored === true) return true;
  if (node.kind === 'mapping') return [...node.entries.values()].some(({ value }) => hasAnchor(value));
  return node.kind === 'sequence' && node.items.some(hasAnchor);
}
