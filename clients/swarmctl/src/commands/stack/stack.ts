import type { Command } from 'commander';
import { addCommands, type CommandTable } from '../../cli/command-table.ts';
import type { Terminal } from '../../cli/terminal.ts';

/** In the order of the help. */
const COMMANDS: CommandTable = [
  ['deploy', async () => (await import('./stack-deploy.ts')).addStackDeploy],
  ['plan', async () => (await import('./stack-plan.ts')).addStackPlan],
  ['config', async () => (await import('./stack-config.ts')).addStackConfig],
  ['history', async () => (await import('./stack-history.ts')).addStackHistory],
  ['rollback', async () => (await import('./stack-rollback.ts')).addStackRollback],
  ['upgrade', async () => (await import('./stack-upgrade.ts')).addStackUpgrade],
  ['cancel', async () => (await import('./stack-cancel.ts')).addStackCancel],
  ['backup', async () => (await import('./stack-backup.ts')).addStackBackup],
  ['backups', async () => (await import('./stack-backup.ts')).addStackBackups],
  ['verify', async () => (await import('./stack-backup.ts')).addStackVerify],
  ['restore', async () => (await import('./stack-restore.ts')).addStackRestore],
  ['maintenance', async () => (await import('./stack-maintenance.ts')).addStackMaintenance],
  ['ls', async () => (await import('./stack-listings.ts')).addStackLs],
  ['services', async () => (await import('./stack-listings.ts')).addStackServices],
  ['ps', async () => (await import('./stack-listings.ts')).addStackPs],
  ['logs', async () => (await import('./stack-logs.ts')).addStackLogs],
  ['run', async () => (await import('./stack-run.ts')).addStackRun],
  ['rm', async () => (await import('./stack-rm.ts')).addStackRm],
];

/** `swarmctl stack …` */
export async function addStack(program: Command, terminal: Terminal, words: readonly string[]): Promise<void> {
  const stack = program.command('stack').description('Manage stacks deployed from Compose files');
  await addCommands(stack, terminal, COMMANDS, words);
}
