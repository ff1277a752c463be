import { formatPath, type PathProblem } from './document-path.ts';
import type { ShapeProblem } from './schema-check.ts';
import type { Position, YamlDocument } from './yaml-source.ts';

/** A user's YAML file. */
export interface SourceFile {
  /** As messages call it. */
  readonly name: string;
  readonly content: string;
}

/** A problem at a position in a file. */
export interface Problem {
  readonly position: Position;
  readonly text: string;
}

export function shapeProblems(yaml: YamlDocument, problems: readonly ShapeProblem[]): Problem[] {
  return problems.map(({ path, part, text }) => ({ position: yaml.positionOf(path, part), text }));
}

export function valueProblems(yaml: YamlDocument, problems: readonly PathProblem[]): Problem[] {
  return problems.map(({ path, text }) => ({ position: yaml.positionOf(path), text: `${formatPath(path)}: ${text}` }));
}

/** file:line:column */
export function locationIn(file: SourceFile, { line, column }: Position): string {
  return `${file.name}:${line}:${column}`;
}

/** A line for each problem, in the order of the file. */
export function problemLines(file: SourceFile, problems: readonly Problem[]): readonly string[] {
  return problems
    .toSorted((a, b) => a.position.line - b.position.line || a.position.column - b.position.column)
    .map(({ position, text }) => `${locationIn(file, position)}: ${text}`);
}
