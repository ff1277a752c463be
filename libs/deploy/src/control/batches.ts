/** Calls that are sent together share a round trip, but also a deadline, which a slow link must be able to meet. */
const BATCH_LENGTH_MAX = 512;
const BATCH_BYTES_MAX = 512 * 1024;

/** Splits items into consecutive batches. An item above the limit of bytes is alone in its batch. */
export function toBatches<T>(items: readonly T[], bytesOf: (item: T) => number): readonly (readonly T[])[] {
  const batches: T[][] = [];
  let bytes = 0;
  for (const item of items) {
    const last = batches.at(-1);
    const ownBytes = bytesOf(item);
    const fits = last !== undefined && last.length < BATCH_LENGTH_MAX && bytes + ownBytes <= BATCH_BYTES_MAX;
    if (fits) last.push(item);
    else batches.push([item]);
    bytes = ownBytes + (fits ? bytes : 0);
  }
  return batches;
}

/** Makes the calls of each batch at the same time. The results are in the order of the items. */
export async function mapInBatches<T, R>(
  items: readonly T[],
  call: (item: T) => Promise<R>,
  bytesOf: (item: T) => number = () => 0,
): Promise<readonly R[]> {
  const results: R[] = [];
  for (const batch of toBatches(items, bytesOf)) results.push(...(await Promise.all(batch.map((item) => call(item)))));
  return results;
}
