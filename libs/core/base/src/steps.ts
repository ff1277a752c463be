/** Long work that may be interrupted wherever it yields, and what it comes to. */
export type Steps<T> = Generator<void, T, void>;

/** Of a few lookups each: some milliseconds. */
const ITEMS_PER_STEP = 1_000;

/** Visits every item, in order, and may be interrupted between some of them. */
export function* inSteps<T>(items: Iterable<T>, visit: (item: T) => void): Steps<void> {
  let count = 0;
  for (const item of items) {
    visit(item);
    count += 1;
    if (count % ITEMS_PER_STEP === 0) yield;
  }
}

/** As `Array.prototype.map`, and may be interrupted as `inSteps` may. */
export function* mapInSteps<T, U>(items: Iterable<T>, map: (item: T) => U): Steps<U[]> {
  const mapped: U[] = [];
  yield* inSteps(items, (item) => mapped.push(map(item)));
  return mapped;
}

/** Yields once if a pass over this many items is worth a pause. */
export function* pauseAfter({ length }: { readonly length: number }): Steps<void> {
  if (length >= ITEMS_PER_STEP) yield;
}

/** Does all of the work, for callers that nobody waits behind. */
export function atOnce<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
