import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** More than a stream has in flight, so that its buffers die young. */
const COLLECT_AFTER_BYTES = 4 * 1024 * 1024;

type Collect = (options: { readonly type: 'minor' }) => void;

let collect: Collect | undefined;
let uncollectedBytes = 0;

/**
 * Counts bytes that a stream has moved, and collects the young generation every few megabytes. Each byte leaves
 * several dead buffers outside the heap, and V8 by itself lets more than 100 MB of them pile up.
 */
export function noteMoved(sizeBytes: number): void {
  uncollectedBytes += sizeBytes;
  if (uncollectedBytes < COLLECT_AFTER_BYTES) return;
  uncollectedBytes = 0;
  if (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as Collect;
  }
  collect({ type: 'minor' });
}
