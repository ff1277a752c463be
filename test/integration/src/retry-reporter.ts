import type { Reporter, TestModule } from 'vitest/node';

/** Prints why each test that passed on its retry failed at first, which the default reporter leaves out. */
export class RetryReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    for (const module of modules) {
      for (const test of module.children.allTests('passed')) {
        for (const { message, stack = message, diff = '' } of test.result().errors ?? []) {
          process.stdout.write(`\nRetried: ${module.relativeModuleId} > ${test.fullName}\n${stack}\n${diff}\n`);
        }
      }
    }
  }
}
