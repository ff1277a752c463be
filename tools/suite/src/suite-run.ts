import { LAB_PACKAGES, probeMachine, TEST_PACKAGES, tryDebianPackages } from '@skep/testing';
import { reportDurations } from './durations.ts';
import { type ProgramOptions, runProgram } from './program.ts';
import type { Outcome } from './run-report.ts';
import { INTEGRATION, labSubjects, type Suite } from './subjects.ts';
import type { StepResult } from './summary.ts';
import { runVitest, runVitestWithRetry } from './vitest-run.ts';

type Check = (options: ProgramOptions) => Promise<Outcome>;

const script =
  (name: string): Check =>
  async (options) => ({ hasPassed: (await runProgram(['npm', 'run', '--silent', name], options)) === 0 });

const vitest =
  (cwd: string, ...args: string[]): Check =>
  (options) =>
    runVitest([...args, ...(options.isBackground === true ? ['--maxWorkers=1'] : [])], { ...options, cwd });

/** Unit tests that inject a fault at every step, use large inputs, or run Vitest or the linter. */
const LONG_UNIT_TESTS = [
  'libs/core/orchestration/src/verdicts/judge-answers.spec.ts',
  'services/manager/src/orchestration/dispatcher/dispatcher-storm.spec.ts',
  'services/manager/src/volumes/backups/runners.spec.ts',
  'services/manager/src/volumes/local-volumes/moves/move-runner.spec.ts',
  'tools/suite/src/vitest-run.spec.ts',
  'tools/tidy/src/fences.spec.ts',
];

/** The subjects that need no lab. */
const CHECKS: Readonly<Record<Suite, Readonly<Record<string, Check>>>> = {
  quick: {
    unit: vitest('.', ...['tools/demo/**', ...LONG_UNIT_TESTS].map((files) => `--exclude=${files}`)),
    loopback: vitest('tools/demo', '--config=../../vitest.config.ts', '--root=.'),
    types: script('typecheck'),
    simulation: vitest('test/simulation', '--project=quick'),
  },
  full: {
    lint: script('lint'),
    'long-unit': vitest('.', '--testTimeout=1800000', '--hookTimeout=1800000', ...LONG_UNIT_TESTS),
    simulation: vitest('test/simulation', '--project=full'),
  },
  release: {},
};

/** These only compute, so they take the CPU time that the other steps leave while they wait. */
const IN_BACKGROUND = ['types', 'lint', 'long-unit', 'simulation'];

/** For the unit tests that use the keys, certificates and compressed output of other programs. */
const UNIT_TEST_PACKAGES = [
  'bzip2',
  'lz4',
  'openssh-client',
  'openssl',
  'rsync',
  'wireguard-tools',
  'xz-utils',
  'zstd',
];

export interface SuiteRequest {
  readonly suite: Suite;
  /** Empty for all. */
  readonly subjects: readonly string[];
  readonly records: boolean;
}

export function subjectsOf(suite: Suite): string[] {
  return [...Object.keys(CHECKS[suite]), ...labSubjects(suite).keys()];
}

/** Builds, and then runs every wanted subject, also after one has failed. No result of a test is cached. */
export async function runSuite({ suite, subjects, records }: SuiteRequest): Promise<readonly StepResult[]> {
  const isWanted = ([subject]: readonly [string, unknown]): boolean =>
    subjects.length === 0 || subjects.includes(subject);
  const checks = Object.entries(CHECKS[suite]).filter(isWanted);
  const labFiles = [...labSubjects(suite)].filter(isWanted).flatMap(([, files]) => files);
  const results: StepResult[] = [];
  const step = async (name: string, work: () => Promise<Outcome>): Promise<boolean> => {
    process.stdout.write(`\n== ${name}${IN_BACKGROUND.includes(name) ? ', in the background' : ''}\n`);
    const startMs = performance.now();
    const outcome = await work();
    results.push({ ...outcome, name, seconds: (performance.now() - startMs) / 1_000 });
    return outcome.hasPassed;
  };

  // Before the build, which compiles the accelerator only if clang is installed.
  const obstacle =
    labFiles.length > 0 ? await probeMachine(suite === 'quick' ? LAB_PACKAGES : TEST_PACKAGES) : undefined;
  if (obstacle !== undefined) process.stdout.write(`Tests on real engines will be skipped. ${obstacle}\n`);
  if (checks.some(([name]) => name === 'unit')) {
    const refusal = await tryDebianPackages(UNIT_TEST_PACKAGES);
    if (refusal !== undefined) process.stdout.write(`Some unit tests will be skipped. ${refusal}\n`);
  }
  if (!(await step('build', () => script('build')({})))) return results;

  const runChecks = async (isBackground: boolean): Promise<void> => {
    for (const [name, check] of checks) {
      if (IN_BACKGROUND.includes(name) === isBackground) await step(name, () => check({ isBackground }));
    }
  };
  const runLab = async (): Promise<void> => {
    if (labFiles.length === 0) return;
    await step(`real engines (${labFiles.length} ${labFiles.length === 1 ? 'file' : 'files'})`, async () => {
      if (obstacle !== undefined) return { hasPassed: true, skipReason: obstacle };
      const env = { SKEP_SUITE: suite, SKEP_BUILD_AHEAD: String(suite === 'release' && subjects.length === 0) };
      const outcome = await runVitestWithRetry(labFiles, { cwd: INTEGRATION, env });
      reportDurations(outcome.files ?? [], { records });
      return outcome;
    });
  };
  await Promise.all([runChecks(true), runChecks(false).then(runLab)]);
  return results;
}
