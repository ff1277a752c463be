import { CommandError, type CommandRunner } from '@skep/ports';

/** How to start and stop the manager process of this machine: systemd:UNIT or command:PROGRAM; empty for not at all. */
export const MANAGER_CONTROL_PATTERN = /^(systemd:[\w@.:-]+|command:\/\S+)?$/;

/** Well above the 10 s within which a stopping manager either hands over leadership or exits anyway. */
const CHANGE_TIMEOUT_MS = 30_000;

/**
 * Starts and stops this machine's manager process, through systemd or an operator's program. Both actions are retried
 * until they succeed, so they must be idempotent. A started manager must also start again after a reboot.
 */
export class ManagerControl {
  private readonly how: string;
  private readonly commands: CommandRunner;

  constructor(how: string, commands: CommandRunner) {
    this.how = how;
    this.commands = commands;
  }

  /** False if the worker does not control the manager process, which then always runs and waits for a promotion. */
  get isGiven(): boolean {
    return this.how !== '';
  }

  async start(signal: AbortSignal): Promise<void> {
    await this.change('start', signal);
  }

  /** Resolves when the process has ended. */
  async stop(signal: AbortSignal): Promise<void> {
    await this.change('stop', signal);
  }

  private async change(verb: 'start' | 'stop', signal: AbortSignal): Promise<void> {
    if (!this.isGiven) return;
    const argv = commandLine(this.how, verb);
    const { code, stderr } = await this.commands.run(argv, { timeoutMs: CHANGE_TIMEOUT_MS, signal });
    if (code === 0) return;
    throw new CommandError('failed', `"${argv.join(' ')}" exited with code ${code}: ${stderr.trim() || 'no output'}`);
  }
}

/** The command that starts or stops the manager. `how` must match MANAGER_CONTROL_PATTERN. */
export function commandLine(how: string, verb: 'start' | 'stop'): readonly [string, ...string[]] {
  const subject = how.slice(how.indexOf(':') + 1);
  if (how.startsWith('command:')) return [subject, verb];
  // The unit is also enabled, because after a reboot there may be no leader to tell this worker to start it.
  return ['systemctl', verb === 'start' ? 'enable' : 'disable', '--now', subject];
}
