import type { OperationRun } from '../local-volumes/operations/operation-run.ts';
import { withPipefail } from './pipefail.ts';

const PIPE_HINT = ' A failure inside a pipe or a loop counts, unless you write "{ COMMAND || true; }".';

interface PolicyCommand {
  readonly words: readonly string[];
  /** Ends the message of a failure, which the user's own shell may not show. */
  readonly hint: string;
}

/** How to run a dump, restore or check command. During an upgrade, its result must not depend on who leads. */
export function toPolicyCommand(run: OperationRun, command: readonly string[]): PolicyCommand {
  const words = run.keepsRestoreRecords ? withPipefail(command) : command;
  return { words, hint: words === command ? '' : PIPE_HINT };
}
