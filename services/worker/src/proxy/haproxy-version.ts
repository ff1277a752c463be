import { CommandError, type CommandRunner } from '@skep/ports';

/** Ubuntu 22.04's first. Early releases of 2.4 close idle connections at a reload, and hide old processes' requests. */
const VERSION_MIN = '2.4.14';

const TIMEOUT_MS = 10_000;

/** Why this machine's HAProxy cannot be used. Undefined if it can. */
export async function findHaproxyProblem(commands: CommandRunner, signal: AbortSignal): Promise<string | undefined> {
  try {
    const { stdout } = await commands.run(['haproxy', '-v'], { timeoutMs: TIMEOUT_MS, signal });
    const version = /version (\d+\.\d+(\.\d+)?)/.exec(stdout)?.[1];
    if (version === undefined) return '"haproxy -v" prints no version';
    return version.localeCompare(VERSION_MIN, 'en', { numeric: true }) < 0
      ? `haproxy ${version} is too old`
      : undefined;
  } catch (error) {
    if (error instanceof CommandError && error.code === 'not-found') return 'haproxy is not installed';
    throw error;
  }
}

export const HAPROXY_REMEDY = `Install the package haproxy, version ${VERSION_MIN} or later.`;
