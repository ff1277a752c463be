import { type Duration, slowestOf, toTable } from './durations.ts';
import type { FileResult, Outcome, StepResult, SuiteResult } from './run-report.ts';

export interface Summary {
  readonly text: string;
  readonly hasPassed: boolean;
}

/**
 * The last lines of a run. A step that was skipped as a whole counts as one skip, and one that failed without a failing
 * test as one failure.
 */
export function summarize(
  { steps, ...whole }: SuiteResult,
  { failsOnSkip, overruns = [] }: { readonly failsOnSkip: boolean; readonly overruns?: readonly string[] },
): Summary {
  const files = steps.flatMap((step) => step.files ?? []);
  const skips = [
    ...steps.flatMap(({ name, skipReason }) => (skipReason === undefined ? [] : [{ name, reason: skipReason }])),
    ...files.flatMap(({ file, skipReasons }) => skipReasons.map((reason) => ({ name: file, reason }))),
  ];
  const failedCount = steps.reduce(
    (count, step) => count + (step.hasPassed ? 0 : Math.max(1, total(step.files, 'failedCount'))),
    0,
  );
  const passedCount = total(files, 'passedCount');
  const isRefused = skips.length > 0 && (failsOnSkip || passedCount === 0);
  const paragraphs = [
    ...steps.flatMap(({ retried = [] }) => retried.map(describeRetry)),
    toTable([...steps.flatMap(describeTimes), { ...whole, name: 'total' }]),
    overruns,
    files.filter(({ failures }) => failures.length > 0).map(({ file }) => `Failed: ${file}`),
    [...Map.groupBy(skips, ({ reason }) => reason)].flatMap(([reason, skipped]) => [
      `Skipped ${skipped.length}: ${reason}`,
      ...new Set(skipped.map(({ name }) => `  ${name}`)),
    ]),
    isRefused ? [`The run fails, because ${failsOnSkip ? 'SKEP_FAIL_ON_SKIP is set' : 'no test has passed'}.`] : [],
    [`${passedCount} passed, ${failedCount} failed, ${skips.length} skipped`],
  ];
  const text = paragraphs.map((lines) => (lines.length === 0 ? '' : `\n${lines.join('\n')}\n`)).join('');
  return { text, hasPassed: failedCount === 0 && !isRefused };
}

function describeRetry({ file, failures: [first] }: FileResult): string[] {
  return [`Retried: ${file}`, `Its first failure, in ${first?.where}:`, first?.details.trimEnd() ?? ''];
}

function describeTimes(step: StepResult): Duration[] {
  return [
    { ...step, name: `${step.name}: ${verdictOf(step)}` },
    ...slowestOf(step.files).map((file) => ({ ...file, name: `  ${file.file}` })),
  ];
}

function verdictOf({ hasPassed, skipReason, files }: Outcome): string {
  if (skipReason !== undefined) return 'skipped';
  if (!hasPassed) return 'FAILED';
  return files === undefined ? 'passed' : `${total(files, 'passedCount')} passed`;
}

function total(files: readonly FileResult[] = [], key: 'passedCount' | 'failedCount'): number {
  return files.reduce((count, file) => count + file[key], 0);
}
