import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseShellTimes } from './cpu-time.ts';

export const ROOT = path.resolve(import.meta.dirname, '../../..');

export interface ProgramOptions {
  /** Relative to the checkout. */
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** Runs beside another program, and therefore prints its output in one piece when it has ended. */
  readonly isBackground?: boolean;
}

export interface ProgramExit {
  /** 128 or more if a signal ended it. */
  readonly exitCode: number | null;
  /** Of the program and of all that it has waited for. */
  readonly cpuSeconds: number;
}

/** Node.js cannot ask for the CPU time of a child, but a shell can. It writes that to the file $0. */
const MEASURED = '"$@"; code=$?; times > "$0"; exit $code';

export function runProgram(argv: readonly string[], options: ProgramOptions = {}): Promise<ProgramExit> {
  return withTemporaryDirectory(async (directory) => {
    const [log, times] = [`${directory}/log`, `${directory}/times`];
    const output = options.isBackground === true ? openSync(log, 'a') : 'inherit';
    const child = spawn('sh', ['-c', MEASURED, times, ...argv], {
      cwd: path.resolve(ROOT, options.cwd ?? ''),
      env: { ...process.env, ...options.env },
      stdio: ['ignore', output, output],
    });
    await once(child, 'exit');
    if (output !== 'inherit') {
      closeSync(output);
      process.stdout.write(readFileSync(log));
    }
    return { exitCode: child.exitCode, cpuSeconds: parseShellTimes(readFileSync(times, 'utf8')) };
  });
}

/** Gives `work` an empty directory, and removes it afterwards. */
export async function withTemporaryDirectory<T>(work: (directory: string) => Promise<T>): Promise<T> {
  const directory = mkdtempSync(`${tmpdir()}/skep-suite-`);
  return await work(directory).finally(() => rmSync(directory, { recursive: true }));
}
