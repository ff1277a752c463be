// The table of times that ends a run, and that --record keeps in ../durations.
import { type FileResult, LAB_STEP, type SuiteResult } from './run-report.ts';

/** How many of a step's files are listed with it. */
const SLOWEST_COUNT = 5;

export interface Duration {
  /** In a record: "total", a step, or a step and one of its files. */
  readonly name: string;
  readonly wallSeconds: number;
  readonly cpuSeconds?: number | undefined;
}

export function toTable(durations: readonly Duration[]): string[] {
  const cell = (seconds: number | undefined): string => (seconds?.toFixed() ?? '-').padStart(6);
  return ['wall s  CPU s', ...durations.map((row) => `${cell(row.wallSeconds)} ${cell(row.cpuSeconds)}  ${row.name}`)];
}

export function parseTable(text: string): Duration[] {
  return [...text.matchAll(/^ *(\d+) +(\d+|-) {2}(.*\S)/gm)].map(([, wall, cpu, name = '']) => ({
    name,
    wallSeconds: Number(wall),
    cpuSeconds: cpu === '-' ? undefined : Number(cpu),
  }));
}

export function slowestOf(files: readonly FileResult[] = []): FileResult[] {
  return files.toSorted(slowestFirst).slice(0, SLOWEST_COUNT);
}

/** The lab's files that have run whole. The time of any other says nothing. */
export function labFilesOf({ steps }: SuiteResult): Duration[] {
  const files = steps.find(({ name }) => name === LAB_STEP)?.files ?? [];
  return files
    .filter(({ failures, skipReasons }) => failures.length + skipReasons.length === 0)
    .map((file) => ({ ...file, name: `${LAB_STEP} ${file.file}` }));
}

/** Each step with its slowest files, and then every file of the lab, because a run starts those in this order. */
export function toRecord(result: SuiteResult): Duration[] {
  const steps = result.steps.flatMap((step) => [
    step,
    ...slowestOf(step.name === LAB_STEP ? [] : step.files).map((one) => ({ ...one, name: `${step.name} ${one.file}` })),
  ]);
  return withLabFiles([{ ...result, name: 'total' }, ...steps], result);
}

/** For a run of some subjects, whose steps and total are not those of the suite. */
export function withLabFiles(record: readonly Duration[], result: SuiteResult): Duration[] {
  const isLabFile = ({ name }: Duration): boolean => name.startsWith(`${LAB_STEP} `);
  const latest = new Map([...record.filter(isLabFile), ...labFilesOf(result)].map((file) => [file.name, file]));
  return [...record.filter((row) => !isLabFile(row)), ...[...latest.values()].toSorted(slowestFirst)];
}

function slowestFirst(a: Omit<Duration, 'name'>, b: Omit<Duration, 'name'>): number {
  return b.wallSeconds - a.wallSeconds;
}
