import { type ChildProcessWithoutNullStreams, type SpawnOptionsWithoutStdio, spawn } from 'node:child_process';
import { CommandError } from '@skep/ports';

/**
 * Starts a program with three pipes. Throws a CommandError when there are no descriptors or no memory for it. No later
 * 'error' event of the child or of a pipe goes unhandled; a child whose output cannot be read is killed.
 */
export function spawnPiped(
  program: string,
  args: readonly string[],
  options: SpawnOptionsWithoutStdio = {},
): ChildProcessWithoutNullStreams {
  let child: ChildProcessWithoutNullStreams;
  try {
    child = spawn(program, args, { ...options, stdio: 'pipe' });
  } catch (cause) {
    throw new CommandError('failed', `Cannot run "${program}": ${String(cause)}.`, { cause });
  }
  child.on('error', () => undefined);
  // After EMFILE or ENFILE the child has no pipes, despite its type.
  if (!(child.stdin as unknown)) {
    throw new CommandError('failed', `Cannot run "${program}": too many open files. Raise the limit (ulimit -n).`);
  }
  child.stdin.on('error', () => undefined);
  for (const output of [child.stdout, child.stderr]) output.on('error', () => child.kill('SIGKILL'));
  return child;
}
