import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { SegmentedLogStore } from '@skep/adapter-log-store';
import { measureLoad } from './latency.ts';

const DIRECTORY = '/var/lib';
const DURATION_MS = 3_000;
/** What one update of a service is in the log, about. */
const ENTRY_BYTES = 2_000;

/** What the disk alone allows: entries per second that the log store has written and synced, nothing else running. */
export async function benchLogWrites(): Promise<void> {
  console.log('\nLog: fsynced appends to one log store, without network or consensus');
  for (const writers of [1, 64]) {
    const directory = mkdtempSync(join(DIRECTORY, 'skep-bench-log-'));
    const log = new SegmentedLogStore({ directory, dataKey: new Uint8Array(32) });
    try {
      await log.recover();
      let index = 0;
      const data = new Uint8Array(ENTRY_BYTES);
      const { perSecond, p50Ms, p99Ms } = await measureLoad(writers, DURATION_MS, async () => {
        index += 1;
        await log.append({ entries: [{ term: 1, index, kind: 'normal', data }], mustSync: true });
      });
      const waiting = `${writers} waiting`.padStart(11);
      console.log(`${waiting}   ${perSecond.toFixed(0)}/s p50 ${p50Ms.toFixed(3)} p99 ${p99Ms.toFixed(3)} ms`);
    } finally {
      await log.close();
      rmSync(directory, { recursive: true, force: true });
    }
  }
}
