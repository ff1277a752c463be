import { type Duration, labFilesOf } from './durations.ts';
import type { SuiteResult } from './run-report.ts';

/** Two runs of the lab on one machine differ by less than this factor, and these seconds. */
const TOLERANCE = 1.25;
const SLACK_SECONDS = 20;
const NAMED_FILES_MAX = 5;

/**
 * What the last lines say if the lab's files have taken longer than their records, and otherwise nothing. It fails no
 * run, because a slower machine has the same effect. The median file tells the two causes apart.
 */
export function describeOverruns(result: SuiteResult, record: readonly Duration[]): string[] {
  const files = labFilesOf(result).map(({ name, wallSeconds }) => ({
    name,
    wallSeconds,
    recorded: record.find((row) => row.name === name)?.wallSeconds,
  }));
  const taken = files.reduce((sum, { wallSeconds }) => sum + wallSeconds, 0);
  const budget = TOLERANCE * files.reduce((sum, { recorded = 0 }) => sum + recorded, 0) + SLACK_SECONDS;
  const ratios = files.flatMap(({ wallSeconds, recorded }) => (recorded ? [wallSeconds / recorded] : []));
  const median = ratios.toSorted((a, b) => a - b)[Math.floor(ratios.length / 2)] ?? 1;
  const excessOf = ({ wallSeconds, recorded = 0 }: (typeof files)[number]): number =>
    wallSeconds - 2 * Math.max(1, median) * recorded;
  // The time of one file also depends on those that run beside it, so only twice its record counts.
  const grown = files.filter((file) => excessOf(file) > SLACK_SECONDS).toSorted((a, b) => excessOf(b) - excessOf(a));
  return [
    ...(taken > budget
      ? [
          `Over budget: the lab's files took ${taken.toFixed()} s together, and may take ${budget.toFixed()} s.`,
          `The median file took ${median.toFixed(1)} times its record, which a slower machine would explain.`,
        ]
      : []),
    ...grown.slice(0, NAMED_FILES_MAX).map(({ name, wallSeconds, recorded }) => {
      const known = recorded === undefined ? 'has no record' : `${recorded} s are recorded`;
      return `Over budget: ${name} took ${wallSeconds.toFixed()} s, and ${known}. Shorten it, or run with --record.`;
    }),
  ];
}
