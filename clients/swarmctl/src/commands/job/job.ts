import type { Command } from 'commander';
import { addCommands, type CommandTable } from '../../cli/command-table.ts';
import type { Terminal } from '../../cli/terminal.ts';

/** In the order of the help. */
const COMMANDS: CommandTable = [
  ['ls', async () => (await import('./job-ls.ts')).addJobLs],
  ['history', async () => (await import('./job-history.ts')).addJobHistory],
  ['run', async () => (await import('./job-run.ts')).addJobRun],
  ['suspend', async () => (await import('./job-suspend.ts')).addJobSuspend],
  ['resume', async () => (await import('./job-suspend.ts')).addJobResume],
];

/** `swarmctl job …` */
export async function addJob(program: Command, terminal: Terminal, words: readonly string[]): Promise<void> {
  const job = program.command('job').description('Manage jobs');
  await addCommands(job, terminal, COMMANDS, words);
}
