import type { Command } from 'commander';
import type { Terminal } from '../cli/terminal.ts';
import { addFileCommands } from './file-commands.ts';

/** `swarmctl secret …` */
export function addSecret(program: Command, terminal: Terminal): void {
  const secret = program.command('secret').description('Manage secrets');
  addFileCommands(secret, terminal, 'secret');
}
