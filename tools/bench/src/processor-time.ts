import { readdirSync, readFileSync } from 'node:fs';

/**
 * Milliseconds that processes and those they have started have spent on a processor, all of their threads together.
 * What the kernel does for packets that they send is in it, up to the receiver's socket.
 */
export function processorTimeMs(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + timeOf(pid), 0);
}

function timeOf(pid: number): number {
  const ownMs = readOfThreads(pid, 'schedstat').reduce((sum, text) => sum + parseSchedstatMs(text), 0);
  return ownMs + processorTimeMs(childrenOf(pid));
}

export function childrenOf(pid: number): number[] {
  return readOfThreads(pid, 'children').flatMap((text) => (text.match(/\d+/g) ?? []).map(Number));
}

function readOfThreads(pid: number, file: string): string[] {
  return readdirSync(`/proc/${pid}/task`).map((thread) => readFileSync(`/proc/${pid}/task/${thread}/${file}`, 'utf8'));
}

/** The first of three numbers is nanoseconds on a processor (Documentation/scheduler/sched-stats.rst). */
function parseSchedstatMs(text: string): number {
  return Number(text.split(' ')[0]) / 1e6;
}

/** The command line of a command whose own time is told on its standard error, when it has ended. */
export function timed(argv: readonly string[]): string[] {
  return ['bash', '-c', 'TIMEFORMAT="processor %3U %3S"; time "$@"', 'bash', ...argv];
}

/** What `timed` told. */
export function parseTimedMs(text: string): number {
  const found = /^processor ([\d.]+) ([\d.]+)$/m.exec(text);
  if (found === null) throw new Error(`no CPU time in the output: ${JSON.stringify(text.slice(0, 500))}`);
  return (Number(found[1]) + Number(found[2])) * 1_000;
}
