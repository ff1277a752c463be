import { type DocumentPath, invalidValue } from './document-path.ts';
import type { Parsed } from './values/parsed.ts';
import { type Document, isAlias, isMap, isScalar, isSeq, LineCounter, type Node, parseAllDocuments, visit } from 'yaml';

/** A position in a file, counted from 1. */
export interface Position {
  readonly line: number;
  readonly column: number;
}

/** A problem with the YAML itself. */
export interface YamlProblem {
  readonly position: Position;
  readonly text: string;
  /** Nobody can say what the rest of the file holds. */
  readonly isFatal: boolean;
}

/** One non-empty document of a file. */
export class YamlDocument {
  private readonly document: Document.Parsed;
  private readonly lines: LineCounter;
  /** Where this begins in the document: nowhere else for a whole one. */
  private readonly base: DocumentPath;

  constructor(document: Document.Parsed, lines: LineCounter, base: DocumentPath = []) {
    this.document = document;
    this.lines = lines;
    this.base = base;
  }

  /** What stands at a path, as a document of its own. */
  at(path: DocumentPath): YamlDocument {
    return new YamlDocument(this.document, this.lines, [...this.base, ...path]);
  }

  /** As plain data. */
  get value(): unknown {
    const whole = this.document.toJS() as unknown;
    return this.base.reduce(
      (at, step) =>
        typeof at === 'object' && at !== null ? (at as Readonly<Record<string, unknown>>)[step] : undefined,
      whole,
    );
  }

  /** Where the value at the path begins, or its key; of a path that leads nowhere, the last part that is there. */
  positionOf(path: DocumentPath, part: 'value' | 'key' = 'value'): Position {
    let node: Node | null = this.document.contents;
    let found: Node | null = node;
    for (const step of [...this.base, ...path]) {
      const next = this.step(node, step);
      if (next === undefined) break;
      node = next.value;
      found = part === 'key' || isNothing(next.value) ? next.key : next.value;
    }
    return this.position(found?.range?.[0] ?? 0);
  }

  position(offset: number): Position {
    const { line, col } = this.lines.linePos(offset);
    return { line, column: col };
  }

  /** Makes texts of plain numbers and truth values below the paths, as they were written. */
  keepTextAt(paths: readonly DocumentPath[]): void {
    for (const path of paths) {
      const node = [...this.base, ...path].reduce<Node | null>(
        (at, step) => this.step(at, step)?.value ?? null,
        this.document.contents,
      );
      if (node === null) continue;
      visit(node, {
        Scalar: (key, scalar) => {
          if (key === 'key' || scalar.source === undefined) return;
          if (typeof scalar.value === 'number' || typeof scalar.value === 'boolean') scalar.value = scalar.source;
        },
      });
    }
  }

  /** Puts other texts in the place of those that stand as values. A number or truth value that comes of it is one. */
  replaceTexts(replace: (text: string) => Parsed<string>): readonly { position: Position; text: string }[] {
    const problems: { position: Position; text: string }[] = [];
    visit(this.document, {
      Scalar: (key, scalar) => {
        if (key === 'key' || typeof scalar.value !== 'string') return;
        const replaced = replace(scalar.value);
        if (replaced.kind === 'problem') {
          const text = invalidValue(scalar.value, replaced.expected);
          problems.push({ position: this.position(scalar.range?.[0] ?? 0), text });
        } else if (replaced.value !== scalar.value) {
          scalar.value = plainValue(replaced.value);
          scalar.source = replaced.value;
        }
      },
    });
    return problems;
  }

  private step(from: Node | null, step: string | number): { key: Node | null; value: Node | null } | undefined {
    const node = isAlias(from) ? (from.resolve(this.document) ?? null) : from;
    if (isSeq(node)) {
      const item = typeof step === 'number' ? (node.items[step] as Node | undefined) : undefined;
      return item === undefined ? undefined : { key: item, value: item };
    }
    if (!isMap(node)) return undefined;
    const pair = node.items.find(({ key }) => isScalar(key) && String(key.value) === String(step));
    return pair === undefined ? undefined : { key: pair.key as Node, value: pair.value as Node | null };
  }
}

/** Splits a file into documents, skipping empty ones such as after a trailing `---`. */
export function readYaml(source: string): {
  readonly documents: readonly YamlDocument[];
  readonly problems: readonly YamlProblem[];
} {
  const lines = new LineCounter();
  const parsed = parseAllDocuments(source, { lineCounter: lines, prettyErrors: false, merge: true });
  const all = Array.isArray(parsed) ? (parsed as Document.Parsed[]) : [];
  const documents = all.map((document) => new YamlDocument(document, lines));
  const problems = all.flatMap((document, index) =>
    [...document.errors, ...document.warnings].map(({ pos, code, message }) => ({
      position: documents[index]?.position(pos[0]) ?? { line: 1, column: 1 },
      text: describeYamlError(code, message, source.slice(pos[0])),
      isFatal: code !== 'DUPLICATE_KEY',
    })),
  );
  return { documents: documents.filter((_, index) => !isNothing(all[index]?.contents)), problems };
}

function plainValue(text: string): string | number | boolean {
  if (text === 'true' || text === 'false') return text === 'true';
  // With a zero in front it is something else: permission bits, or the number of a house.
  return /^-?(0|[1-9]\d{0,14})(\.\d+)?$/.test(text) ? Number(text) : text;
}

/** Nothing written, which YAML takes for null. */
function isNothing(node: unknown): boolean {
  return node === null || node === undefined || (isScalar(node) && node.value === null && (node.source ?? '') === '');
}

function describeYamlError(code: string, message: string, at: string): string {
  if (code === 'DUPLICATE_KEY')
    return `duplicate key "${/^["']?([^\s:"']*)/.exec(at)?.[1] ?? ''}". Specify each key only once.`;
  return `invalid YAML: ${message.replace(/\s*\n[\s\S]*$/, '').replace(/\.$/, '')}.`;
}
