import { isUtf8 } from 'node:buffer';
import { buffer } from 'node:stream/consumers';
import type { Task } from '@skep/contracts';
import type { OperationRun } from '../local-volumes/operations/operation-run.ts';
import { withPipefail } from './pipefail.ts';
import { execInContainer } from './task-exec.ts';
import { TrailedCommand } from './trailed-command.ts';
import { toWatchedCommand, type WatchedCommand } from './watched-command.ts';

const PIPE_HINT = ' A failure inside a pipe or a loop counts, unless you write "{ COMMAND || true; }".';

interface PolicyCommand {
  readonly words: readonly string[];
  /** Ends the message of a failure, which the user's own shell may not show. */
  readonly hint: string;
}

/** How to run a dump, restore or check command. */
export function toPolicyCommand(command: readonly string[]): PolicyCommand {
  const words = withPipefail(command);
  return { words, hint: words === command ? '' : PIPE_HINT };
}

/** Like `toPolicyCommand`, for a dump or restore. Its error output also reports the failures that it ignores. */
export async function toDataCommand(
  run: OperationRun,
  task: Task,
  command: readonly string[],
  signal: AbortSignal,
): Promise<PolicyCommand & WatchedCommand> {
  const { words, ...rest } = await toWatchedCommand(command, (reader) => outputOf(run, task, reader, signal));
  return { ...toPolicyCommand(words), ...rest };
}

async function outputOf(
  run: OperationRun,
  { nodeId, status }: Task,
  command: readonly string[],
  signal: AbortSignal,
): Promise<string | undefined> {
  const trailed = new TrailedCommand(command);
  const engine = run.context.pool.engine(nodeId);
  const exec = await execInContainer(engine, status.container?.containerId ?? '', trailed.command, signal);
  try {
    const output = await buffer(trailed.output(exec.stdout.iterator({ destroyOnReturn: false })));
    exec.stdin.end();
    const loss = await exec.ended;
    if (trailed.exitCode === undefined && loss !== undefined) throw loss;
    return trailed.exitCode === 0 && isUtf8(output) ? output.toString() : undefined;
  } finally {
    exec.stdin.destroy();
  }
}
