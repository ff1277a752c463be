import type { Command } from 'commander';
import type { Terminal } from '../cli/terminal.ts';
import { addFileCommands } from './file-commands.ts';

/** `swarmctl secret …` */
export function addSecret(program: Command, terminal: Terminal): void {
  const secret = program.command('secret').description('what only containers of certain services may know');
  addFileCommands(secret, terminal, 'secret');
}
