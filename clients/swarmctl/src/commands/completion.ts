import { Argument, type Command } from 'commander';
import { completionScript, SHELLS, type Shell } from '../cli/completion-script.ts';
import type { Terminal } from '../cli/terminal.ts';

/** `swarmctl completion` */
export function addCompletion(program: Command, terminal: Terminal): void {
  program
    .command('completion')
    .description('Generate a shell completion script')
    .addArgument(new Argument('<shell>', 'Shell to generate the script for').choices(SHELLS))
    .addHelpText(
      'after',
      `
Examples:
  source <(swarmctl completion bash)
  swarmctl completion zsh > "\${fpath[1]}/_swarmctl"
  swarmctl completion fish > ~/.config/fish/completions/swarmctl.fish`,
    )
    .action((shell: Shell) => terminal.out.write(completionScript(shell, program)));
}
