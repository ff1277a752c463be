import { CommandError, type CommandOptions, type CommandResult, type CommandRunner } from '@skep/ports';
import { ProcessCommandRunner } from './process-command-runner.ts';
import { ResidentShell } from './resident-shell.ts';

/** Shells that are kept for the next programs. More are started when more is asked for at a time. */
const IDLE_SHELLS_MAX = 4;

/** A shell reads its input letter by letter: for more than this, a process of one's own is faster. */
const INPUT_CHARACTERS_MAX = 64 * 1024;

/**
 * Runs many short programs, by way of shells that stay. Not for programs that leave something running: that ends when
 * a later program of the same shell is cut short.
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
