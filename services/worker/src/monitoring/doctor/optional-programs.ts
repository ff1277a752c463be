import { messageOf } from '@skep/base';
import type { OptionalPrograms } from '@skep/contracts';
import { CommandError, type CommandRunner } from '@skep/ports';
import type { BoundedChecks } from '../../network/doctor/bounded-checks.ts';
import { findHaproxyProblem } from '../../proxy/haproxy/haproxy-version.ts';

const TIMEOUT_MS = 10_000;
/** In a worker's container, a script runs the machine's program, and exits with this if there is none. */
const EXIT_NOT_FOUND = 127;

export async function findOptionalPrograms(
  commands: CommandRunner,
  checks: Pick<BoundedChecks, 'run'>,
): Promise<OptionalPrograms> {
  const ask = (program: string, argument: string): Promise<{ isMissing: boolean; stdout: string } | undefined> =>
    checks.run(program, (signal) =>
      commands.run([program, argument], { timeoutMs: TIMEOUT_MS, signal }).then(
        ({ code, stdout }) => ({ isMissing: code === EXIT_NOT_FOUND, stdout }),
        (error: unknown) => ({ isMissing: error instanceof CommandError && error.code === 'not-found', stdout: '' }),
      ),
    );
  const [rsync, restic, haproxyProblem] = await Promise.all([
    ask('rsync', '--version'),
    ask('restic', 'version'),
    checks.run('haproxy', (signal) => findHaproxyProblem(commands, signal).catch(messageOf)),
  ]);
  const resticVersion = /^restic (\d+\.\d+\.\d+)/.exec(restic?.stdout ?? '')?.[1];
  return {
    missing: Object.entries({ rsync, restic }).flatMap(([name, answer]) => (answer?.isMissing === true ? name : [])),
    ...(haproxyProblem !== undefined && { haproxyProblem }),
    ...(resticVersion !== undefined && { resticVersion }),
  };
}
