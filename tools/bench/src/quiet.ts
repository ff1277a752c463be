import { readFileSync } from 'node:fs';
import { pause } from '@skep/testing';

const SAMPLE_MS = 100;
/** Of both cores; what is left is the benchmark's own cluster, which idles. */
const IDLE_SHARE_WANTED = 0.75;

/** Waits until other work leaves the machine alone, for `waitMaxMs` at most. Whether it did. */
export async function waitForQuiet(waitMaxMs: number): Promise<boolean> {
  const endMs = performance.now() + waitMaxMs;
  let before = parseProcessorTimes(readFileSync('/proc/stat', 'utf8'));
  while (performance.now() < endMs) {
    await pause(SAMPLE_MS);
    const after = parseProcessorTimes(readFileSync('/proc/stat', 'utf8'));
    if ((after.idle - before.idle) / (after.total - before.total) >= IDLE_SHARE_WANTED) return true;
    before = after;
  }
  return false;
}

/** Ticks of all processors since the start, from /proc/stat (proc_stat(5)). */
export function parseProcessorTimes(text: string): { readonly idle: number; readonly total: number } {
  const [name, ...fields] = (text.split('\n')[0] ?? '').trim().split(/\s+/);
  if (name !== 'cpu') throw new Error(`/proc/stat begins with "${name}", expected "cpu"`);
  // user nice system idle iowait irq softirq steal; guests are within user and nice.
  const ticks = fields.slice(0, 8).map(Number);
  return { idle: (ticks[3] ?? 0) + (ticks[4] ?? 0), total: ticks.reduce((sum, one) => sum + one, 0) };
}
