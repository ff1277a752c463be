import { type DocumentPath, formatPath, invalidValue, type PathProblem } from '../document-path.ts';
import type { CheckedShape } from '../schema-check.ts';
import type { Finding, Place, SourceNode } from '../source/source-node.ts';
import { nodeAt, placeOf } from '../source/tree.ts';
import type { Parsed } from '../values/parsed.ts';

export interface Findings {
  readonly problems: Finding[];
  readonly warnings: Finding[];
}

/** Collects the problems and warnings of one definition, at the places where its values were written. */
export class Report {
  readonly findings: Findings;
  private readonly root: SourceNode;
  /** The path of the definition. */
  readonly base: DocumentPath;
  /** Each leads from a path in a rewritten definition to the path before that rewrite. */
  private readonly moves: ((path: DocumentPath) => DocumentPath)[] = [];

  constructor(root: SourceNode, base: DocumentPath, findings: Findings) {
    this.root = root;
    this.base = base;
    this.findings = findings;
  }

  place(path: DocumentPath, part: 'key' | 'value' = 'value'): Place {
    return placeOf(this.root, [...this.base, ...this.origin(path)], part);
  }

  /** For a part of the definition. */
  below(path: DocumentPath): Report {
    return new Report(this.root, [...this.base, ...this.origin(path)], this.findings);
  }

  /** The value as it was written. */
  node(path: DocumentPath): SourceNode | undefined {
    return nodeAt(this.root, [...this.base, ...this.origin(path)]);
  }

  problem(path: DocumentPath, text: string): void {
    const origin = this.origin(path);
    const name = formatPath(origin.length === 0 ? this.base : origin);
    this.findings.problems.push({ place: this.place(path), text: `${name}: ${text}` });
  }

  addProblems(problems: readonly PathProblem[]): void {
    for (const { path, text } of problems) this.problem(path, text);
  }

  /** The text continues a sentence that starts with the path. */
  warn(path: DocumentPath, text: string): void {
    const name = formatPath([...this.base, ...this.origin(path)]);
    this.findings.warnings.push({ place: this.place(path, 'key'), text: `${name} ${text}` });
  }

  ignore(path: DocumentPath, reason: string): void {
    this.warn(path, `is ignored. ${reason}.`);
  }

  /** The parsed value, or undefined after reporting the problem. */
  accept<T>(path: DocumentPath, given: string | number, parsed: Parsed<T>): T | undefined {
    if (parsed.kind === 'value') return parsed.value;
    this.problem(path, invalidValue(given, parsed.expected));
    return undefined;
  }

  /** The document, or undefined after reporting what is wrong with its shape. */
  acceptShape<T>(shape: CheckedShape<T>): T | undefined {
    if ('document' in shape) {
      for (const { path, text } of shape.warnings) this.warn(path, text);
      return shape.document;
    }
    for (const { path, part, text } of shape.problems) {
      this.findings.problems.push({ place: this.place(path, part), text: path.length === 0 ? this.named(text) : text });
    }
    return undefined;
  }

  /** Later findings at or below `to` are reported at `from`. */
  move(from: DocumentPath, to: DocumentPath): void {
    this.moves.push((path) => (startsWith(path, to) ? [...from, ...path.slice(to.length)] : path));
  }

  /** Replaces each item of a list by any number of items. Later findings are reported at the item that was written. */
  flatMap<T, U>(at: DocumentPath, items: readonly T[], change: (item: T, path: DocumentPath) => readonly U[]): U[] {
    const changed = items.flatMap((item, index) => change(item, [...at, index]).map((made) => ({ made, index })));
    this.moves.push((path) => {
      const index = startsWith(path, at) ? changed[Number(path[at.length])]?.index : undefined;
      return index === undefined ? path : path.with(at.length, index);
    });
    return changed.map(({ made }) => made);
  }

  private named(text: string): string {
    return this.base.length === 0 ? text : text.replace(/^document/, () => formatPath(this.base));
  }

  private origin(path: DocumentPath): DocumentPath {
    return this.moves.reduceRight((moved, move) => move(moved), path);
  }
}

function startsWith(path: DocumentPath, prefix: DocumentPath): boolean {
  return prefix.every((step, index) => path[index] === step);
}
