import type { Command } from 'commander';
import type { Terminal } from '../cli/terminal.ts';
import { addFileCommands } from './file-commands.ts';

/** `swarmctl config …` */
export function addConfig(program: Command, terminal: Terminal): void {
  const config = program.command('config').description('files for containers that are no secrets');
  addFileCommands(config, terminal, 'config');
}
