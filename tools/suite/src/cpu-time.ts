import { cpus } from 'node:os';

/** The time that all processors of this machine have worked since it started. It includes containers and the kernel. */
export function machineCpuSeconds(): number {
  return cpus().reduce((ms, { times }) => ms + times.user + times.nice + times.sys + times.irq, 0) / 1_000;
}

/** Adds up what the shell's `times` prints: user and system times such as "1m2.5s". */
export function parseShellTimes(output: string): number {
  const times = [...output.matchAll(/(\d+)m([\d.,]+)s/g)];
  return times.reduce(
    (sum, [, minutes, seconds = '']) => sum + 60 * Number(minutes) + Number(seconds.replace(',', '.')),
    0,
  );
}
