import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

export const ROOT = path.resolve(import.meta.dirname, '../../..');

export interface ProgramOptions {
  /** Relative to the checkout. */
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** Runs at a low priority, and prints its output in one piece when it has ended. */
  readonly isBackground?: boolean;
}

/** Returns the program's exit code, or null if a signal ended it. */
export async function runProgram(argv: readonly string[], options: ProgramOptions = {}): Promise<number | null> {
  const run = async (
    [program = '', ...args]: readonly string[],
    output: number | 'inherit',
  ): Promise<number | null> => {
    const cwd = path.resolve(ROOT, options.cwd ?? '');
    const env = { ...process.env, ...options.env };
    const child = spawn(program, args, { cwd, env, stdio: ['ignore', output, output] });
    await once(child, 'exit');
    return child.exitCode;
  };
  if (options.isBackground !== true) return await run(argv, 'inherit');
  return await withTemporaryFile(async (file) => {
    const output = openSync(file, 'a');
    const code = await run(['nice', '-n', '10', ...argv], output).finally(() => closeSync(output));
    process.stdout.write(readFileSync(file));
    return code;
  });
}

/** Gives `work` the path of a file that does not exist yet, and removes it afterwards. */
export async function withTemporaryFile<T>(work: (file: string) => Promise<T>): Promise<T> {
  const directory = mkdtempSync(`${tmpdir()}/skep-suite-`);
  return await work(`${directory}/file`).finally(() => rmSync(directory, { recursive: true }));
}
