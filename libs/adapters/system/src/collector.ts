import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/**
 * Makes the garbage collector count buffers like heap memory. Otherwise V8 runs a full collection after every 64 MiB of
 * buffers, which would take most of the time of a leader that sends gigabytes to thousands of nodes. A worker, whose
 * heap is small, would run one for every few megabytes that pass through a tunnel.
 *
 * Call it once, at the start of a process with a large heap or bulk streams. It also limits garbage to the size of the
 * live heap. By default, V8 allows up to three times as much.
 */
export function countBuffersAsHeap(): void {
  setFlagsFromString('--external-memory-accounted-in-global-limit');
  setFlagsFromString('--heap-growing-percent=100');
}

/** A process has loaded its code and state, and joined its cluster, by then. */
const START_MS = 30_000;
/** Collecting this much at once is brief. The pause of a larger heap could cost an election. */
const SMALL_HEAP_BYTES_MAX = 64 * 1024 * 1024;

/** Returns the garbage of the start to the system. By itself, V8 may never collect it in a process that stays idle. */
export function collectAfterStart(): void {
  setTimeout(() => {
    if (getHeapStatistics().used_heap_size > SMALL_HEAP_BYTES_MAX) return;
    setFlagsFromString('--expose-gc');
    runInNewContext("gc({ type: 'major', execution: 'sync', flavor: 'last-resort' })");
  }, START_MS).unref();
}

/** Smaller fills need no tuning: about this much is read between two collections anyway. */
const FILLING_BYTES_MIN = 16 * 1024 * 1024;
/** Safe to change at run time: V8 rereads both for each collection, and they only affect its timing and compaction. */
const WHILE_FILLING = '--minor-gc-task-trigger=5 --no-compact';
const V8_DEFAULTS = '--minor-gc-task-trigger=80 --compact';

let fillingCount = 0;

/**
 * Keeps garbage collection pauses short while `fill` creates about `sizeBytes` of long-lived objects, as from a
 * snapshot. Settles as `fill` does.
 *
 * A pause is spent moving surviving objects, so young objects are collected 16 times as often, and old ones are not
 * compacted. This is temporary: under ordinary work more objects would survive, and the heap would fragment.
 */
export async function whileFillingHeap<T>(sizeBytes: number, fill: () => Promise<T>): Promise<T> {
  if (sizeBytes < FILLING_BYTES_MIN) return fill();
  fillingCount += 1;
  setFlagsFromString(WHILE_FILLING);
  try {
    return await fill();
  } finally {
    fillingCount -= 1;
    if (fillingCount === 0) setFlagsFromString(V8_DEFAULTS);
  }
}
