// What each suite runs apart from the lab, and in which order.
import { type ProgramOptions, runProgram } from './program.ts';
import { LAB_STEP, type Outcome } from './run-report.ts';
import type { Suite } from './subjects.ts';
import { runVitest } from './vitest-run.ts';

export type Check = (options: ProgramOptions) => Promise<Outcome>;

export const script =
  (name: string): Check =>
  async (options) => {
    const { exitCode, cpuSeconds } = await runProgram(['npm', 'run', '--silent', name], options);
    return { hasPassed: exitCode === 0, cpuSeconds };
  };

const vitest =
  (cwd: string, ...args: string[]): Check =>
  (options) =>
    runVitest([...args, ...(options.isBackground === true ? ['--maxWorkers=1'] : [])], { ...options, cwd });

const LONG_TIMEOUTS = ['--testTimeout=1800000', '--hookTimeout=1800000'];
/** Ends the names of unit tests that take many seconds: simulations, faults at every step and large inputs. */
const LONG_SUFFIX = '.long.spec.ts';
/** They run Vitest, the linter and the compiler on bad code, and expect a complaint. */
const CHECKS_OF_CHECKERS = ['tools/suite/src/vitest-run.spec.ts', 'tools/tidy/src/fences.spec.ts'];

export const CHECKS: Readonly<Record<Suite, Readonly<Record<string, Check>>>> = {
  quick: {
    unit: vitest(
      '.',
      ...['tools/demo/**', `**/*${LONG_SUFFIX}`, ...CHECKS_OF_CHECKERS].map((one) => `--exclude=${one}`),
    ),
  },
  full: {
    lint: script('lint'),
    types: script('typecheck'),
    'long-unit': vitest('.', ...LONG_TIMEOUTS, LONG_SUFFIX),
    loopback: vitest('tools/demo', '--config=../../vitest.config.ts', '--root=.'),
    simulation: vitest('test/simulation', '--project=full', '--maxWorkers=100%'),
  },
  release: {
    checkers: vitest('.', ...LONG_TIMEOUTS, ...CHECKS_OF_CHECKERS),
    'deliberate-bugs': vitest('test/simulation', '--project=release'),
  },
};

/** The steps that run beside the others, one after the other. They use the time in which those wait. */
export const IN_BACKGROUND: Readonly<Record<Suite, readonly string[]>> = {
  quick: [LAB_STEP],
  full: ['lint', 'types', 'loopback'],
  release: Object.keys(CHECKS.release),
};
