// HAProxy's processes outlive the worker, which finds them again by their files.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import path from 'node:path';

/** HAProxy binds the ports, confines itself and signals its children. What carries traffic keeps no capability. */
const CAPABILITIES = '-all,+net_bind_service,+setuid,+setgid,+sys_chroot,+kill';

/** Starts HAProxy in the directory of its configuration. `stdio` has its descriptors from 1 on. */
export async function startHaproxy(
  pidFile: string,
  configFile: string,
  args: readonly string[],
  stdio: readonly (number | 'ignore')[],
): Promise<ChildProcess> {
  const limits = ['--no-new-privs', '--inh-caps=-all', `--bounding-set=${CAPABILITIES}`];
  const child = spawn('setpriv', [...limits, 'haproxy', '-f', configFile, ...args], {
    cwd: path.dirname(configFile),
    env: { PATH: process.env['PATH'] },
    detached: true,
    stdio: ['ignore', ...stdio],
  });
  child.unref();
  if (child.pid !== undefined) writeFileSync(pidFile, `${child.pid}\n`);
  await once(child, 'spawn');
  return child;
}

/** The ID of the process, if it still runs. */
export function findHaproxy(pidFile: string, configFile: string): number | undefined {
  try {
    const pid = Number(readFileSync(pidFile, 'utf8'));
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0').includes(configFile) ? pid : undefined;
  } catch {
    return undefined;
  }
}

/** Whether an upgrade of the package has replaced the program that runs. */
export async function isOutdated(pid: number | undefined): Promise<boolean> {
  const program = await stat(`/proc/${pid}/exe`).catch(() => undefined);
  return program?.nlink === 0;
}
