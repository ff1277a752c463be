import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/**
 * Has buffers count for the garbage collector like any other memory. Else V8 goes over the whole heap after each 64 MiB
 * of them, whatever that heap holds: a leader with thousands of nodes sends gigabytes, and did little else.
 *
 * To be called once, at the start of a process with a large heap. What is no longer in use may take as much memory as
 * what is: by itself, V8 would leave up to three times as much.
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

/** Less than this is read between two collections, or nearly. */
const FILLING_BYTES_MIN = 16 * 1024 * 1024;
/** Both are read anew for each collection, and decide only when it is made and whether it moves old objects. */
const WHILE_FILLING = '--minor-gc-task-trigger=5 --no-compact';
const V8_DEFAULTS = '--minor-gc-task-trigger=80 --compact';

let fillingCount = 0;

/**
 * Keeps the collector's pauses short while `fill` makes about `sizeBytes` of objects that stay, as from a snapshot.
 * Settles as `fill` does.
 *
 * A pause takes as long as what survives takes to move. So young objects are collected 16 times as often, and old
 * ones stay where they are. Not for good: under ordinary work more would survive, and the heap would fragment.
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
