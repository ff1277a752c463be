import type { Command } from 'commander';
import type { Terminal } from '../../cli/terminal.ts';
import { addComposeFlags, type ComposeFlags, readStack, STACK_ARGUMENT } from './stack-input.ts';

const EXAMPLES = `
Examples:
  swarmctl stack config
  swarmctl stack config -c compose.yml -c production.yml --env-file production.env`;

/** `swarmctl stack config` */
export function addStackConfig(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('config')
    .description('Print Compose files after merging and interpolation; needs no cluster')
    .argument('[stack]', `${STACK_ARGUMENT}, or "stack" with -c`);
  addComposeFlags(command).addHelpText('after', EXAMPLES);
  command.action(async (given: string | undefined, flags: ComposeFlags) => {
    const stack = given ?? (flags.composeFile === undefined ? undefined : 'stack');
    const { config } = await readStack(stack, flags, terminal, 'read');
    await printComposeFile(terminal, config);
  });
}

export async function printComposeFile(terminal: Terminal, model: object): Promise<void> {
  const { stringify } = await import('yaml');
  // Quotes what a YAML 1.1 reader would take for another type, such as "no" and "22:22".
  terminal.out.write(stringify(model, { aliasDuplicateObjects: false, lineWidth: 0, compat: 'yaml-1.1' }));
}
