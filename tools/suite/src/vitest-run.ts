import { existsSync, readFileSync } from 'node:fs';
import { type ProgramOptions, ROOT, runProgram, withTemporaryDirectory } from './program.ts';
import { computeRetry } from './retry-decision.ts';
import type { Outcome, RunReport } from './run-report.ts';

const VITEST = [process.execPath, `${ROOT}/node_modules/vitest/vitest.mjs`, 'run'];
const REPORTERS = ['--reporter=default', `--reporter=${import.meta.dirname}/reporter.ts`];

interface VitestRun extends Outcome {
  readonly exitCode: number | null;
  readonly report: RunReport | undefined;
}

export function runVitest(args: readonly string[], options: ProgramOptions = {}): Promise<VitestRun> {
  return withTemporaryDirectory(async (directory) => {
    const file = `${directory}/report.json`;
    const env = { ...options.env, SKEP_RUN_REPORT: file };
    const exit = await runProgram([...VITEST, ...REPORTERS, ...args], { ...options, env });
    const report = existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as RunReport) : undefined;
    return { ...exit, report, hasPassed: exit.exitCode === 0 && report !== undefined, files: report?.files ?? [] };
  });
}

/**
 * A cluster's tests build on the ones before them, so none is retried by itself. A file that fails runs once more from
 * its start, unless retry-decision.ts refuses that.
 */
export async function runVitestWithRetry(
  files: readonly string[],
  flags: readonly string[],
  options: ProgramOptions,
): Promise<Outcome> {
  const first = await runVitest([...flags, ...files], options);
  if (first.hasPassed) return first;
  const decision = computeRetry(first.exitCode, first.report);
  if ('refusal' in decision) {
    process.stdout.write(`\nNot retried: ${decision.refusal}.\n`);
    return first;
  }
  const second = await runVitest([...flags, ...decision.files], {
    ...options,
    env: { ...options.env, SKEP_BUILD_AHEAD: 'false' },
  });
  const results = first.files ?? [];
  return {
    hasPassed: second.hasPassed,
    cpuSeconds: first.cpuSeconds + second.cpuSeconds,
    files: results.map((result) => second.files?.find(({ file }) => file === result.file) ?? result),
    retried: results.filter(({ file }) => decision.files.includes(file)),
  };
}
