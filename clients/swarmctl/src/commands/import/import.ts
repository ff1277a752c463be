import type { Command } from 'commander';
import type { Terminal } from '../../cli/terminal.ts';
import { addImportCompose } from './import-compose.ts';
import { addImportSwarm } from './import-swarm.ts';

/** `swarmctl import` */
export function addImport(program: Command, terminal: Terminal): void {
  const command = program
    .command('import')
    .description('Take over a Docker Compose project or a Docker Swarm on the same machines');
  addImportCompose(command, terminal);
  addImportSwarm(command, terminal);
}
