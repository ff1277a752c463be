import { readFile } from 'node:fs/promises';

const BYTES_PER_KIB = 1_024;

/** The state of the whole machine. Ticks are summed over all cores since the boot. */
export interface MachineCounters {
  readonly cores: number;
  readonly busyTicks: number;
  readonly idleTicks: number;
  readonly memoryBytes: number;
  readonly totalMemoryBytes: number;
}

export async function readMachineCounters(): Promise<MachineCounters> {
  return parseMachineCounters(await readFile('/proc/stat', 'utf8'), await readFile('/proc/meminfo', 'utf8'));
}

/** See proc_stat(5) and proc_meminfo(5). Time that a hypervisor takes counts as busy, since no task can have it. */
export function parseMachineCounters(stat: string, meminfo: string): MachineCounters {
  // The columns after the eighth are for guests, whose time is already in the first two.
  const ticks = /^cpu +(.+)/.exec(stat)?.[1]?.split(' ').slice(0, 8).map(Number) ?? [];
  const [, , , idle = Number.NaN, waiting = 0] = ticks;
  const bytesOf = (name: string): number =>
    Number(new RegExp(`^${name}: +(\\d+) kB`, 'm').exec(meminfo)?.[1]) * BYTES_PER_KIB;
  const counters = {
    cores: stat.match(/^cpu\d/gm)?.length ?? Number.NaN,
    busyTicks: ticks.reduce((sum, count) => sum + count, 0) - idle - waiting,
    idleTicks: idle + waiting,
    memoryBytes: bytesOf('MemTotal') - bytesOf('MemAvailable'),
    totalMemoryBytes: bytesOf('MemTotal'),
  };
  if (Object.values(counters).some(Number.isNaN)) throw new Error('/proc/stat or /proc/meminfo has an unknown format');
  return counters;
}
