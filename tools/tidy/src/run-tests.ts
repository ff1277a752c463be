// "npm test": runs each phase until one fails, and prints how long each took. Nothing is built yet when it starts.
import { spawnSync } from 'node:child_process';

const PHASES: Readonly<Record<string, string>> = {
  'system packages': 'node libs/testing/src/lab/install-test-packages.ts',
  build: 'npm run build',
  'checks and unit tests': 'nx run-many -t lint typecheck test tidy',
  'integration tests': 'nx run @skep/integration:integration',
};

function row(name: string, sinceMs: number): string {
  const seconds = Math.round((performance.now() - sinceMs) / 1_000);
  return `${String(Math.floor(seconds / 60)).padStart(4)}:${String(seconds % 60).padStart(2, '0')}  ${name}\n`;
}

const startMs = performance.now();
let report = '';
for (const [name, command] of Object.entries(PHASES)) {
  const phaseStartMs = performance.now();
  const { status } = spawnSync(command, { shell: true, stdio: 'inherit' });
  report += row(status === 0 ? name : `${name} (failed)`, phaseStartMs);
  process.exitCode = status ?? 1;
  if (status !== 0) break;
}
process.stdout.write(`\nMinutes for each phase:\n${report}${row('total', startMs)}`);
