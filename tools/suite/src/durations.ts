import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { ROOT } from './program.ts';
import type { FileResult } from './run-report.ts';
import { INTEGRATION } from './subjects.ts';

const DIRECTORY = `${ROOT}/${INTEGRATION}`;
const FILE = `${DIRECTORY}/durations.txt`;
const HEADER = 'wall s  CPU s  file';

/** Prints the times of the lab's files, slowest first. `records` also updates the table by which a run orders them. */
export function reportDurations(results: readonly FileResult[], { records }: { readonly records: boolean }): void {
  const complete = results.filter(({ failures, skipReasons }) => failures.length + skipReasons.length === 0);
  const rows = complete.map(
    ({ file, wallSeconds, cpuSeconds }) =>
      `${wallSeconds.toFixed().padStart(6)} ${(cpuSeconds?.toFixed() ?? '-').padStart(6)}  ${file}`,
  );
  if (rows.length > 1) process.stdout.write(`\n${toTable(rows)}`);
  if (!records) return;
  const fileOf = (row: string): string => row.slice(HEADER.indexOf('file'));
  const recorded = readFileSync(FILE, 'utf8').trimEnd().split('\n').slice(1);
  const latest = new Map([...recorded, ...rows].map((row) => [fileOf(row), row]));
  writeFileSync(FILE, toTable([...latest.values()].filter((row) => existsSync(`${DIRECTORY}/${fileOf(row)}`))));
}

function toTable(rows: readonly string[]): string {
  return `${[HEADER, ...rows.toSorted((a, b) => Number.parseFloat(b) - Number.parseFloat(a))].join('\n')}\n`;
}
