import { existsSync, readFileSync } from 'node:fs';

/** What the kernel holds a process to. */
export interface KernelLimits {
  readonly memoryBytes: number;
  readonly cpus: number;
  readonly pids: number;
  /** Soft and hard. */
  readonly openFiles: readonly [number, number];
  /** Of its /dev/shm. */
  readonly shmBytes: number;
}

/** Reads the limits of a process of this machine, by either version of control groups. */
export function kernelLimitsOf(pid: number): KernelLimits {
  const groups = readFileSync(`/proc/${pid}/cgroup`, 'utf8').split('\n');
  const read = (controller: string, first: string, second: string): string => {
    const path = groups.find((line) => line.split(':')[1]?.split(',').includes(controller))?.split(':')[2];
    const file = `/sys/fs/cgroup/${controller}${path}/${first}`;
    if (path !== undefined && existsSync(file)) return readFileSync(file, 'utf8').trim();
    const unified = groups.find((line) => line.startsWith('0::'))?.slice('0::'.length) ?? '';
    return readFileSync(`/sys/fs/cgroup${unified}/${second}`, 'utf8').trim();
  };
  const quota = read('cpu', 'cpu.cfs_quota_us', 'cpu.max').split(' ');
  const periodUs = Number(quota[1] ?? read('cpu', 'cpu.cfs_period_us', 'cpu.max'));
  const files = /^Max open files +(\d+) +(\d+)/m.exec(readFileSync(`/proc/${pid}/limits`, 'utf8'));
  const shm = / \/dev\/shm .*\bsize=(\d+)k/.exec(readFileSync(`/proc/${pid}/mountinfo`, 'utf8'));
  return {
    memoryBytes: Number(read('memory', 'memory.limit_in_bytes', 'memory.max')),
    cpus: Number(quota[0]) / periodUs,
    pids: Number(read('pids', 'pids.max', 'pids.max')),
    openFiles: [Number(files?.[1]), Number(files?.[2])],
    shmBytes: Number(shm?.[1]) * 1024,
  };
}
