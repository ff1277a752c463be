import { LAB_PACKAGES, probeMachine, TEST_PACKAGES, tryDebianPackages } from '@skep/testing';
import { machineCpuSeconds } from './cpu-time.ts';
import { LAB_STEP, type Outcome, type StepResult, type SuiteResult } from './run-report.ts';
import { type Check, CHECKS, IN_BACKGROUND, script } from './steps.ts';
import { INTEGRATION, labSubjects, RELEASE_TAG, type Suite } from './subjects.ts';
import { runVitestWithRetry } from './vitest-run.ts';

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

export function subjectsOf(suite: Suite): string[] {
  return [...Object.keys(CHECKS[suite]), ...labSubjects(suite).keys()];
}

/** Builds, and then runs the subjects (or all, if none is given), also after one has failed. No result is cached. */
export async function runSuite(suite: Suite, subjects: readonly string[]): Promise<SuiteResult> {
  const isWanted = ([subject]: readonly [string, unknown]): boolean =>
    subjects.length === 0 || subjects.includes(subject);
  const checks = Object.entries(CHECKS[suite]).filter(isWanted);
  const labFiles = [...labSubjects(suite)].filter(isWanted).flatMap(([, files]) => files);
  const cpuAtStart = machineCpuSeconds();
  const steps: StepResult[] = [];
  const runStep = async (name: string, check: Check): Promise<boolean> => {
    const isBackground = IN_BACKGROUND[suite].includes(name);
    process.stdout.write(`\n== ${name}${isBackground ? ', in the background' : ''}\n`);
    const startMs = performance.now();
    const outcome = await check({ isBackground });
    steps.push({ ...outcome, name, wallSeconds: (performance.now() - startMs) / 1_000 });
    return outcome.hasPassed;
  };

  let obstacle: string | undefined;
  // Before the build, which compiles the accelerator only if clang is installed.
  await runStep('set-up', async () => {
    if (labFiles.length > 0) obstacle = await probeMachine(suite === 'quick' ? LAB_PACKAGES : TEST_PACKAGES);
    if (obstacle !== undefined) process.stdout.write(`Tests on real engines will be skipped. ${obstacle}\n`);
    const hasUnitTests = checks.some(([name]) => name.endsWith('unit'));
    const refusal = hasUnitTests ? await tryDebianPackages(UNIT_TEST_PACKAGES) : undefined;
    if (refusal !== undefined) process.stdout.write(`Some unit tests will be skipped. ${refusal}\n`);
    return { hasPassed: true, cpuSeconds: machineCpuSeconds() - cpuAtStart };
  });

  const runLab: Check = async (options): Promise<Outcome> => {
    if (obstacle !== undefined) return { hasPassed: true, cpuSeconds: 0, skipReason: obstacle };
    const env = { SKEP_SUITE: suite, SKEP_BUILD_AHEAD: String(suite === 'release' && subjects.length === 0) };
    const flags = suite === 'full' ? [`--tagsFilter=!${RELEASE_TAG}`] : [];
    return await runVitestWithRetry(labFiles, flags, { ...options, cwd: INTEGRATION, env });
  };
  if (labFiles.length > 0) checks.push([LAB_STEP, runLab]);
  const runInOrder = async (isBackground: boolean): Promise<void> => {
    for (const [name, check] of checks) {
      if (IN_BACKGROUND[suite].includes(name) === isBackground) await runStep(name, check);
    }
  };
  if (await runStep('build', script('build'))) await Promise.all([runInOrder(true), runInOrder(false)]);
  return { steps, wallSeconds: process.uptime(), cpuSeconds: machineCpuSeconds() - cpuAtStart };
}
