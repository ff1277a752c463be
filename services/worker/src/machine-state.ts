import type { CommandRunner } from '@skep/ports';

const TIMEOUT_MS = 2_000;

/** Whether systemd is shutting the machine down. False without systemd, and when it does not answer. */
export async function isMachineStopping(commands: CommandRunner): Promise<boolean> {
  const options = { timeoutMs: TIMEOUT_MS, signal: new AbortController().signal };
  try {
    // The exit code is not 0 for any state but "running".
    const { stdout } = await commands.run(['systemctl', 'is-system-running'], options);
    return stdout.trim() === 'stopping';
  } catch {
    return false;
  }
}
