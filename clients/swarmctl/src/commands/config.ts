import type { Command } from 'commander';
import type { Terminal } from '../cli/terminal.ts';
import { addFileCommands } from './file-commands.ts';

/** `swarmctl config …` */
export function addConfig(program: Command, terminal: Terminal): void {
  const config = program.command('config').description('Manage configs');
  addFileCommands(config, terminal, 'config');
}
