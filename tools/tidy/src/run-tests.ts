// "npm test": runs each phase until one fails, and prints how long each took. Nothing is built yet when it starts.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';

const PREPARATION: Readonly<Record<string, string>> = {
  'system packages': 'node libs/testing/src/lab/install-test-packages.ts',
  build: 'npm run build',
};

const TESTS: Readonly<Record<string, string>> = {
  'type checks and unit tests': 'nx run-many -t typecheck test tidy',
  // Without its dependencies, or Nx would restore the builds from its cache while the linters read them.
  'integration tests': 'nx run @skep/integration:integration --excludeTaskDependencies',
};

/** It has no deadlines, so it runs beside the tests, in the processor time that they leave while they wait. */
const LINT = 'nice -n 15 nx run @skep/tidy:lint';

const startMs = performance.now();
const running = new Set<ChildProcess>();
let report = '';
let hasFailed = false;

function row(name: string, sinceMs: number): string {
  const seconds = Math.round((performance.now() - sinceMs) / 1_000);
  return `${String(Math.floor(seconds / 60)).padStart(4)}:${String(seconds % 60).padStart(2, '0')}  ${name}\n`;
}

/** The first phase that fails stops the others. Returns the output of one that is quiet. */
async function runPhase(name: string, command: string, { isQuiet = false } = {}): Promise<string> {
  if (hasFailed) return '';
  const phaseStartMs = performance.now();
  const child = isQuiet
    ? spawn(`exec ${command} 2>&1`, { shell: true, stdio: ['ignore', 'pipe', 'inherit'] })
    : spawn(`exec ${command}`, { shell: true, stdio: 'inherit' });
  running.add(child);
  const [output] = await Promise.all([child.stdout === null ? '' : text(child.stdout), once(child, 'exit')]);
  running.delete(child);
  if (child.killed) {
    report += row(`${name} (stopped)`, phaseStartMs);
    return '';
  }
  report += row(child.exitCode === 0 ? name : `${name} (failed)`, phaseStartMs);
  if (child.exitCode !== 0) {
    hasFailed = true;
    process.exitCode = child.exitCode ?? 1;
    for (const other of running) other.kill();
  }
  return output;
}

for (const [name, command] of Object.entries(PREPARATION)) await runPhase(name, command);
const linting = runPhase('lint, beside the tests', LINT, { isQuiet: true });
for (const [name, command] of Object.entries(TESTS)) await runPhase(name, command);
process.stdout.write(await linting);
process.stdout.write(`\nMinutes for each phase:\n${report}${row('total', startMs)}`);
