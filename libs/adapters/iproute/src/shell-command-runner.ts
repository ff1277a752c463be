import { CommandError, type CommandOptions, type CommandResult, type CommandRunner } from '@skep/ports';
import { ProcessCommandRunner } from './process-command-runner.ts';
import { ResidentShell } from './resident-shell.ts';

/** The number of idle shells kept for reuse. More are started when commands run concurrently. */
const IDLE_SHELLS_MAX = 4;

/** A shell reads its input one character at a time, so for longer input a separate process is faster. */
const INPUT_CHARACTERS_MAX = 64 * 1024;

/**
 * Runs many short programs through a pool of long-running shells. Do not use it for programs that leave a process
 * behind, which is killed when a later program in the same shell times out or is aborted.
 */
export class ShellCommandRunner implements CommandRunner {
  private readonly idle: ResidentShell[] = [];
  private readonly processes = new ProcessCommandRunner();

  async run(argv: readonly [program: string, ...args: string[]], options: CommandOptions): Promise<CommandResult> {
    if (options.signal.aborted) {
      throw new CommandError('aborted', `Cannot run "${argv[0]}": the request was cancelled before it started.`);
    }
    if ((options.input?.length ?? 0) > INPUT_CHARACTERS_MAX) return await this.processes.run(argv, options);
    const shell = this.takeIdle() ?? new ResidentShell();
    try {
      return await shell.run(argv, options);
    } finally {
      if (this.idle.length < IDLE_SHELLS_MAX) this.idle.push(shell);
      else shell.close();
    }
  }

  private takeIdle(): ResidentShell | undefined {
    let shell = this.idle.pop();
    while (shell?.isOver === true) shell = this.idle.pop();
    return shell;
  }
}
