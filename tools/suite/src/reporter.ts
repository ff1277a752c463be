import { writeFileSync } from 'node:fs';
import type { Reporter, TestCase, TestModule, TestRunEndReason, TestSpecification } from 'vitest/node';
import type { FileResult, RunReport } from './run-report.ts';
import { RELEASE_TAG } from './subjects.ts';

/** Writes a RunReport to the file that SKEP_RUN_REPORT names. */
export default class RunReporter implements Reporter {
  #plannedCount = 0;

  onTestRunStart(specifications: readonly TestSpecification[]): void {
    this.#plannedCount = specifications.length;
  }

  onTestRunEnd(modules: readonly TestModule[], unhandledErrors: readonly unknown[], reason: TestRunEndReason): void {
    const ended = modules.filter((module) => ['passed', 'skipped', 'failed'].includes(module.state()));
    const report: RunReport = {
      files: ended.map(toFileResult),
      otherProblems: [
        ...(unhandledErrors.length > 0 ? ['there were unhandled errors'] : []),
        ...(reason === 'interrupted' || ended.length < this.#plannedCount ? ['not every file ran to its end'] : []),
      ],
    };
    writeFileSync(process.env['SKEP_RUN_REPORT'] ?? '', JSON.stringify(report));
  }
}

function toFileResult(module: TestModule): FileResult {
  const { children } = module;
  const places = [
    ...[...children.allTests()].map((test) => ({ where: `"${test.fullName}"`, errors: test.result().errors })),
    ...[...children.allSuites()].map((one) => ({ where: `a hook of "${one.fullName}"`, errors: one.errors() })),
    { where: 'the file or one of its hooks', errors: module.errors() },
  ];
  const failures = places.flatMap(({ where, errors = [] }) =>
    errors.map(({ message, stack = message, diff }) => ({ where, message, details: [stack, diff].join('\n') })),
  );
  const unexplained = failures.length > 0 ? 'An earlier part of the file failed.' : 'The test gives no reason.';
  const { setupDuration, collectDuration, duration } = module.diagnostic();
  return {
    file: module.relativeModuleId,
    passedCount: [...children.allTests('passed')].length,
    failedCount: places.filter(({ errors = [] }) => errors.length > 0).length,
    skipReasons: [...children.allTests('skipped')]
      .filter((test) => !isLeftToRelease(test))
      .map((test) => skipReasonOf(test) ?? unexplained),
    failures,
    wallSeconds: (setupDuration + collectDuration + duration) / 1_000,
    cpuSeconds: (module.meta() as Pick<FileResult, 'cpuSeconds'>).cpuSeconds,
  };
}

function skipReasonOf(test: TestCase): string | undefined {
  const { note } = test.result() as { readonly note?: string };
  return note ?? (test.meta() as { readonly skipReason?: string }).skipReason;
}

/** Such a test is part of another suite, so this one has not skipped it. */
function isLeftToRelease({ tags }: TestCase): boolean {
  return process.env['SKEP_SUITE'] === 'full' && tags.includes(RELEASE_TAG);
}
