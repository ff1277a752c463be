import { writeFileSync } from 'node:fs';
import type { Reporter, TestModule } from 'vitest/node';

const SLOWEST_FILES = 12;

/** Prints what the default reporter leaves out: why each retried test failed at first, and the slowest files. */
export class SummaryReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandledErrors: readonly unknown[]): void {
    // For run-suite.ts. An unhandled error belongs to no file, so no retry can clear it.
    const failedList = process.env['SKEP_FAILED_FILES'];
    if (failedList !== undefined && unhandledErrors.length === 0) {
      const failed = modules.filter((module) => !['passed', 'skipped'].includes(module.state()));
      writeFileSync(failedList, failed.map(({ relativeModuleId }) => relativeModuleId).join('\n'));
    }
    for (const module of modules) {
      for (const test of module.children.allTests('passed')) {
        for (const { message, stack = message, diff = '' } of test.result().errors ?? []) {
          process.stdout.write(`\nRetried: ${module.relativeModuleId} > ${test.fullName}\n${stack}\n${diff}\n`);
        }
      }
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
