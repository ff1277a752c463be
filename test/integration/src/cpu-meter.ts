import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';

/**
 * Counts the CPU time of this process and of all that it starts, in a cgroup of their own. Containers leave it,
 * and are not counted. The returned function ends the count and gives it in seconds. Without the right to create a
 * version 2 cgroup, it gives undefined.
 */
export function startCpuMeter(): () => number | undefined {
  const { user, system } = process.cpuUsage();
  let parent: string;
  let group: string;
  try {
    const mount = /^\S+ (\S+) cgroup2 /m.exec(readFileSync('/proc/mounts', 'utf8'))?.[1];
    const own = /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1];
    if (mount === undefined || own === undefined) return () => undefined;
    parent = `${mount}${own}`;
    group = `${parent}/skep-test-${process.pid}`;
    mkdirSync(group, { recursive: true });
    writeFileSync(`${group}/cgroup.procs`, String(process.pid));
  } catch {
    return () => undefined;
  }
  return () => {
    const usedUs = Number(/^usage_usec (\d+)/m.exec(readFileSync(`${group}/cpu.stat`, 'utf8'))?.[1]);
    for (const pid of readFileSync(`${group}/cgroup.procs`, 'utf8').match(/\d+/g) ?? []) {
      ignoringErrors(() => writeFileSync(`${parent}/cgroup.procs`, pid));
    }
    ignoringErrors(() => rmdirSync(group));
    return (user + system + usedUs) / 1e6;
  };
}

/** A process may be exiting, and can then neither be moved nor let its cgroup go. An empty cgroup does no harm. */
function ignoringErrors(work: () => void): void {
  try {
    work();
  } catch {
    return;
  }
}
