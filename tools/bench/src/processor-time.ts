import { readdirSync, readFileSync } from 'node:fs';

/**
 * Milliseconds that processes and those they have started have spent on a processor, all of their threads together.
 * What the kernel does for packets that they send is in it, up to the receiver's socket.
 */
export function processorTimeMs(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + timeOf(pid), 0);
}

function timeOf(pid: number): number {
  let sumMs = 0;
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    const directory = `/proc/${pid}/task/${thread}`;
    sumMs += parseSchedstatMs(readFileSync(`${directory}/schedstat`, 'utf8'));
    const children = readFileSync(`${directory}/children`, 'utf8').trim();
    if (children !== '') sumMs += processorTimeMs(children.split(' ').map(Number));
  }
  return sumMs;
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
