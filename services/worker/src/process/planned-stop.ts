import type { PlannedStop } from '@skep/contracts';
import { CommandError, type CommandRunner } from '@skep/ports';

/** Generous, because systemd answers slowly while it shuts the machine down. */
const TIMEOUT_MS = 10_000;

/**
 * Asks systemd why the worker is being stopped. Without systemd, only the worker is taken to stop. Undefined when
 * systemd does not answer: a shutdown announced as a restart would keep dead tasks in load balancing for two minutes.
 */
export async function findPlannedStop(commands: CommandRunner): Promise<PlannedStop | undefined> {
  const options = { timeoutMs: TIMEOUT_MS, signal: new AbortController().signal };
  try {
    // The exit code is not 0 for any state but "running".
    const { stdout } = await commands.run(['systemctl', 'is-system-running'], options);
    return stdout.trim() === 'stopping' ? 'machine' : 'worker';
  } catch (error) {
    return error instanceof CommandError && error.code === 'not-found' ? 'worker' : undefined;
  }
}
