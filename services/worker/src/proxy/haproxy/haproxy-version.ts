import { HAPROXY_VERSION_MIN } from '@skep/objects';
import { CommandError, type CommandRunner } from '@skep/ports';

const TIMEOUT_MS = 10_000;

/** Why this machine's HAProxy cannot be used. Undefined if it can. */
export async function findHaproxyProblem(commands: CommandRunner, signal: AbortSignal): Promise<string | undefined> {
  try {
    const { stdout } = await commands.run(['haproxy', '-v'], { timeoutMs: TIMEOUT_MS, signal });
    const version = /version (\d+\.\d+(\.\d+)?)/.exec(stdout)?.[1];
    if (version === undefined) return '"haproxy -v" prints no version';
    return version.localeCompare(HAPROXY_VERSION_MIN, 'en', { numeric: true }) < 0
      ? `haproxy ${version} is too old`
      : undefined;
  } catch (error) {
    if (error instanceof CommandError && error.code === 'not-found') return 'haproxy is not installed';
    throw error;
  }
}
