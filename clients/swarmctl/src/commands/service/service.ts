import type { Command } from 'commander';
import { addCommands, type CommandTable } from '../../cli/command-table.ts';
import type { Terminal } from '../../cli/terminal.ts';

/** In the order of the help. */
const COMMANDS: CommandTable = [
  ['create', async () => (await import('./service-create.ts')).addServiceCreate],
  ['ls', async () => (await import('./service-ls.ts')).addServiceLs],
  ['ps', async () => (await import('./service-ps.ts')).addServicePs],
  ['logs', async () => (await import('./service-logs.ts')).addServiceLogs],
  ['inspect', async () => (await import('./service-inspect.ts')).addServiceInspect],
  ['scale', async () => (await import('./service-scale.ts')).addServiceScale],
  ['update', async () => (await import('./service-update.ts')).addServiceUpdate],
  ['history', async () => (await import('./service-history.ts')).addServiceHistory],
  ['rollback', async () => (await import('./service-rollback.ts')).addServiceRollback],
  ['rm', async () => (await import('./service-rm.ts')).addServiceRm],
];

/** `swarmctl service …` */
export async function addService(program: Command, terminal: Terminal, words: readonly string[]): Promise<void> {
  const service = program.command('service').description('Manage services');
  await addCommands(service, terminal, COMMANDS, words);
}
