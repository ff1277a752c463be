import { writeFileSync } from 'node:fs';
import type { Reporter, TestModule, TestRunEndReason, TestSpecification } from 'vitest/node';
import type { FailedFile, RunReport } from './retry-decision.ts';

const SLOWEST_FILES = 12;

/** Writes the report that run-suite.ts decides by, and prints the slowest files. */
export class SummaryReporter implements Reporter {
  #plannedCount = 0;

  onTestRunStart(specifications: readonly TestSpecification[]): void {
    this.#plannedCount = specifications.length;
  }

  onTestRunEnd(modules: readonly TestModule[], unhandledErrors: readonly unknown[], reason: TestRunEndReason): void {
    const reportFile = process.env['SKEP_RUN_REPORT'];
    if (reportFile !== undefined) {
      const ended = modules.filter((module) => ['passed', 'skipped', 'failed'].includes(module.state()));
      const report: RunReport = {
        failedFiles: modules.filter((module) => module.state() === 'failed').map(toFailedFile),
        otherProblems: [
          ...(unhandledErrors.length > 0 ? ['there were unhandled errors'] : []),
          ...(reason === 'interrupted' || ended.length < this.#plannedCount ? ['not every file ran to its end'] : []),
        ],
      };
      writeFileSync(reportFile, JSON.stringify(report));
    }
    if (modules.length <= 1) return;
    const rows = modules
      .map((module) => ({ name: module.relativeModuleId, seconds: Math.round(module.diagnostic().duration / 1_000) }))
      .sort((a, b) => b.seconds - a.seconds)
      .slice(0, SLOWEST_FILES)
      .map(({ name, seconds }) => `${String(seconds).padStart(6)} s  ${name}\n`);
    process.stdout.write(`\nSlowest files:\n${rows.join('')}`);
  }
}

function toFailedFile(module: TestModule): FailedFile {
  const places = [
    ...[...module.children.allTests()].map((test) => ({ where: `"${test.fullName}"`, errors: test.result().errors })),
    ...[...module.children.allSuites()].map((one) => ({ where: `a hook of "${one.fullName}"`, errors: one.errors() })),
    { where: 'the file or one of its hooks', errors: module.errors() },
  ];
  const failures = places.flatMap(({ where, errors = [] }) =>
    errors.map(({ message, stack = message, diff }) => ({ where, message, details: [stack, diff].join('\n') })),
  );
  return { file: module.relativeModuleId, failures };
}
