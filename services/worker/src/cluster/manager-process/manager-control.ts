import { CommandError, type CommandRunner } from '@skep/ports';

/** How to start and stop the manager process of this machine: systemd:UNIT or command:PROGRAM; empty for not at all. */
export const MANAGER_CONTROL_PATTERN = /^(systemd:[\w@.:-]+|command:\/\S+)?$/;

/** A manager hands its leadership over and ends within 10 s, or ends itself. */
const CHANGE_TIMEOUT_MS = 30_000;

/**
 * Starts and stops the manager process beside this worker by whoever looks after it. Both are asked for until they have
 * succeeded, so each must do nothing when it is done already; and what was started must come back with the machine.
 */
export class ManagerControl {
  private readonly how: string;
  private readonly commands: CommandRunner;

  constructor(how: string, commands: CommandRunner) {
    this.how = how;
    this.commands = commands;
  }

  /** False when the process is somebody else's affair: it always runs, and waits for its role. */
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

/** What to run for a control of a known form. */
export function commandLine(how: string, verb: 'start' | 'stop'): readonly [string, ...string[]] {
  const subject = how.slice(how.indexOf(':') + 1);
  if (how.startsWith('command:')) return [subject, verb];
  // Enabled too, so that it is there again after a start of the machine, also before any manager can say so.
  return ['systemctl', verb === 'start' ? 'enable' : 'disable', '--now', subject];
}
