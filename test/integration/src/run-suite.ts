// `npm run integration`. Tests build on the ones before them, so none is retried by itself. A file that fails runs once
// more from its start, unless retry-decision.ts refuses that, and the end of the output names it.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { computeRetry, type RunReport } from './retry-decision.ts';

function runVitest(args: readonly string[]): { status: number | null; report: RunReport | undefined } {
  const directory = mkdtempSync(`${tmpdir()}/skep-suite-`);
  const file = `${directory}/report.json`;
  try {
    // Only the whole suite is sure to need every build.
    const env = { ...process.env, SKEP_RUN_REPORT: file, SKEP_BUILD_AHEAD: String(args.length === 0) };
    const { status } = spawnSync('vitest', ['run', ...args], { stdio: 'inherit', env });
    return { status, report: existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as RunReport) : undefined };
  } finally {
    rmSync(directory, { recursive: true });
  }
}

function runSuite(args: readonly string[]): boolean {
  const { status, report } = runVitest(args);
  if (status === 0) return true;
  const decision = computeRetry(status, report);
  if ('refusal' in decision) {
    process.stdout.write(`\nNot retried: ${decision.refusal}.\n`);
    return false;
  }
  const second = runVitest(decision.files);
  for (const { file, failures } of report?.failedFiles ?? []) {
    const [first] = failures;
    process.stdout.write(`\nRetried: ${file}\nIts first failure, in ${first?.where}:\n${first?.details}\n`);
  }
  process.stdout.write(`\nThe retry of ${decision.files.join(', ')} ${second.status === 0 ? 'passed' : 'failed'}.\n`);
  return second.status === 0;
}

process.exitCode = runSuite(process.argv.slice(2)) ? 0 : 1;
