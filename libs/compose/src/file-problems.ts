import { formatPath, type PathProblem } from './document-path.ts';
import type { ShapeProblem } from './schema-check.ts';
import type { Finding, Place, SourceNode } from './source/source-node.ts';
import { placeOf } from './source/tree.ts';

export function shapeProblems(yaml: SourceNode, problems: readonly ShapeProblem[]): Finding[] {
  return problems.map(({ path, part, text }) => ({ place: placeOf(yaml, path, part), text }));
}

export function valueProblems(yaml: SourceNode, problems: readonly PathProblem[]): Finding[] {
  return problems.map(({ path, text }) => ({ place: placeOf(yaml, path), text: `${formatPath(path)}: ${text}` }));
}

/** file:line:column */
export function formatPlace({ file, line, column }: Place): string {
  return `${file}:${line}:${column}`;
}

/** A line for each distinct finding, in the order of each file. */
export function findingLines(findings: readonly Finding[]): readonly string[] {
  const files = [...new Set(findings.map(({ place }) => place.file))];
  const sorted = findings.toSorted(
    ({ place: a }, { place: b }) =>
      files.indexOf(a.file) - files.indexOf(b.file) || a.line - b.line || a.column - b.column,
  );
  return [...new Set(sorted.map(lineOf))];
}

/** The lines of the warnings that hold until the files change, each with its text, which has no place. */
export function standingTexts(warnings: readonly Finding[]): ReadonlyMap<string, string> {
  return new Map(warnings.filter((one) => !one.isFromEnvironment).map((one) => [lineOf(one), one.text]));
}

function lineOf({ place, text }: Finding): string {
  return `${formatPlace(place)}: ${text}`;
}
