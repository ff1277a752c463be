// `npm run integration`. Vitest retries a failed test, but not the set-up of its file or the tests that it builds on. A
// file that fails therefore runs once more from its start, and the output says so.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';

/** More failures than this are no accident. */
const REPEATED_FILES_MAX = 3;

const directory = mkdtempSync(`${tmpdir()}/skep-suite-`);
const failedList = `${directory}/failed`;

function runVitest(args: readonly string[]): number {
  const env = { ...process.env, SKEP_FAILED_FILES: failedList };
  return spawnSync('vitest', ['run', ...args], { stdio: 'inherit', env }).status ?? 1;
}

process.exitCode = runVitest(process.argv.slice(2));
const failed = existsSync(failedList) ? readFileSync(failedList, 'utf8').split('\n').filter(Boolean) : [];
if (failed.length > 0 && failed.length <= REPEATED_FILES_MAX) {
  process.exitCode = runVitest(failed);
  process.stdout.write(`\nRetried from the start: ${failed.join(', ')}\n`);
}
rmSync(directory, { recursive: true });
