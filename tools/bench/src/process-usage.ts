import { readFileSync } from 'node:fs';
import { childrenOf } from './processor-time.ts';

/** USER_HZ is 100 on every architecture that Skep runs on. */
const TICK_MS = 10;
const SAMPLE_PERIOD_MS = 200;

export interface ProcessUsage {
  /** Since the start, including children that have ended. */
  readonly cpuMs: number;
  readonly rssBytes: number;
  /** Like RSS, but a page that several processes map is divided among them. */
  readonly pssBytes: number;
  /** The part of RSS that is not a mapped file, so the kernel cannot drop it. */
  readonly anonymousBytes: number;
}

/** The usage of a process and all its descendants. */
export function usageOfTree(pid: number): ProcessUsage {
  const own = {
    cpuMs: parseCpuMs(readFileSync(`/proc/${pid}/stat`, 'utf8')),
    ...parseMemory(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8')),
  };
  return sumUsage([own, ...childrenOf(pid).map(usageOfTree)]);
}

export function sumUsage(parts: readonly ProcessUsage[]): ProcessUsage {
  const sum = (key: keyof ProcessUsage): number => parts.reduce((total, part) => total + part[key], 0);
  return {
    cpuMs: sum('cpuMs'),
    rssBytes: sum('rssBytes'),
    pssBytes: sum('pssBytes'),
    anonymousBytes: sum('anonymousBytes'),
  };
}

/** Adds utime, stime, cutime and cstime, fields 14 to 17 of /proc/PID/stat (proc_pid_stat(5)). */
export function parseCpuMs(stat: string): number {
  const fromState = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return fromState.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0) * TICK_MS;
}

/** Reads /proc/PID/smaps_rollup. */
export function parseMemory(rollup: string): Omit<ProcessUsage, 'cpuMs'> {
  const bytes = (key: string): number => Number(new RegExp(`^${key}: +(\\d+) kB$`, 'm').exec(rollup)?.[1]) * 1024;
  return { rssBytes: bytes('Rss'), pssBytes: bytes('Pss'), anonymousBytes: bytes('Anonymous') };
}

interface Measurement<Result> {
  readonly result: Result;
  readonly tookMs: number;
  /** For each process: its CPU time, and its highest RSS above that at the start. */
  readonly usages: readonly { readonly cpuMs: number; readonly extraBytes: number }[];
}

/** What the processes use while `act` runs. */
export async function measureUsage<Result>(
  pids: readonly number[],
  act: () => Promise<Result>,
): Promise<Measurement<Result>> {
  const rssOf = (pid: number): number => parseMemory(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8')).rssBytes;
  const cpuOf = (pid: number): number => parseCpuMs(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  const watched = pids.map((pid) => ({ pid, cpuMs: cpuOf(pid), rssBytes: rssOf(pid), peakBytes: rssOf(pid) }));
  const timer = setInterval(() => {
    for (const one of watched) one.peakBytes = Math.max(one.peakBytes, rssOf(one.pid));
  }, SAMPLE_PERIOD_MS);
  const beganAtMs = performance.now();
  const result = await act().finally(() => clearInterval(timer));
  return {
    result,
    tookMs: performance.now() - beganAtMs,
    usages: watched.map((one) => ({ cpuMs: cpuOf(one.pid) - one.cpuMs, extraBytes: one.peakBytes - one.rssBytes })),
  };
}
