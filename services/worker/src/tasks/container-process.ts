import { readFile, readlink } from 'node:fs/promises';
import { constants } from 'node:os';
import type { ContainerStatus } from '@skep/contracts';

/**
 * Whether the first process of a container still runs, as the kernel says: for when the engine can't be asked. Its
 * number may have been given away since, so it must be in the container's own control group.
 */
export async function hasContainerProcess({ containerId, pid }: ContainerStatus): Promise<boolean> {
  try {
    // One that has ended and was not asked how has no namespaces any more.
    await readlink(`/proc/${pid}/ns/net`);
    return (await readFile(`/proc/${pid}/cgroup`, 'utf8')).includes(containerId);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ESRCH') return false;
    throw error;
  }
}

/**
 * Sends a signal to the first process of a container if that still runs; all others of the container end with it. The
 * signal as in a container's spec: a name or a number; SIGTERM for none, and for one that the machine does not know.
 */
export async function signalContainerProcess(container: ContainerStatus, signal: string): Promise<void> {
  if (!(await hasContainerProcess(container))) return;
  const name = `SIG${signal.toUpperCase().replace(/^SIG/, '')}`;
  const known = Object.entries(constants.signals).find(([candidate]) => candidate === name);
  const number = /^\d+$/.test(signal) ? Number(signal) : (known?.[1] ?? constants.signals.SIGTERM);
  try {
    process.kill(container.pid, number);
  } catch (error) {
    // It has just ended.
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
