/** Measures the snapshots of one size; started by snapshot.ts with a directory that snapshot-state.ts has filled. */
import { RaftNode, type RaftNodeOptions } from '@skep/manager/raft-node';
import { LONE_MEMBER, loneNode } from './lone-member.ts';
import { measure } from './snapshot-measure.ts';

const STILL_MS = 5_000;

const [directory = ''] = process.argv.slice(2);
let savedBytes = 0;

const options: RaftNodeOptions = {
  ...loneNode(directory, LONE_MEMBER),
  observer: {
    observeSnapshot: (_durationMs, sizeBytes) => {
      savedBytes = sizeBytes;
    },
  },
};

const full = await measure('restart', () => RaftNode.open(options));
const abort = new AbortController();
const running = full.run(abort.signal);
while (!full.leadership().isReadyLeader) await new Promise((resolve) => setTimeout(resolve, 20));
const still = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, STILL_MS));
await measure('writes only', still, { writer: full });
// A rotation takes a snapshot at once.
await measure('snapshot', () => full.rotateDataKey(), { writer: full, sizeBytes: () => savedBytes });
abort.abort();
await running;
process.disconnect();
