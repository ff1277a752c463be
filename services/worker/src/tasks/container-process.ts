import { readFile, readlink } from 'node:fs/promises';
import { constants } from 'node:os';
import type { ContainerStatus } from '@skep/contracts';

/**
 * Asks the kernel whether a container's main process still runs, for when the engine does not answer. The PID may have
 * been reused, so the process must also be in the container's cgroup.
 */
export async function hasContainerProcess({ containerId, pid }: ContainerStatus): Promise<boolean> {
  try {
    // This fails for a zombie, which still has an entry in /proc but no namespaces.
    await readlink(`/proc/${pid}/ns/net`);
    return (await readFile(`/proc/${pid}/cgroup`, 'utf8')).includes(containerId);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ESRCH') return false;
    throw error;
  }
}

/** `signal` is a name or a number, as in a container's spec. An empty or unknown name means SIGTERM. */
export function signalNumberOf(signal: string): number {
  const name = `SIG${signal.toUpperCase().replace(/^SIG/, '')}`;
  const known = Object.entries(constants.signals).find(([candidate]) => candidate === name);
  return /^\d+$/.test(signal) ? Number(signal) : (known?.[1] ?? constants.signals.SIGTERM);
}

/** Signals a container's main process, if it still runs. */
export async function signalContainerProcess(container: ContainerStatus, signal: string): Promise<void> {
  if (!(await hasContainerProcess(container))) return;
  try {
    process.kill(container.pid, signalNumberOf(signal));
  } catch (error) {
    // It has just ended.
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
