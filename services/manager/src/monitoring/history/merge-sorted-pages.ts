import { type ArchivePosition, comparePositions } from '@skep/ports';

interface Positioned {
  readonly position: ArchivePosition;
}

/**
 * Merges sources that are each in order, and holds one page of each. Where two have a position, the earlier source
 * counts. No page is empty, in the sources or in the result.
 */
export async function* mergePages<T extends Positioned>(
  sources: readonly AsyncIterator<readonly T[], void>[],
  newestFirst: boolean,
): AsyncGenerator<readonly T[]> {
  const compare = (one: T, other: T): number => (newestFirst ? -1 : 1) * comparePositions(one.position, other.position);
  const queues = sources.map((pages) => ({ pages, items: [] as readonly T[] }));
  for (;;) {
    const emptied = queues.filter(({ items }) => items.length === 0);
    await Promise.all(emptied.map(async (queue) => (queue.items = (await queue.pages.next()).value ?? [])));
    // Beyond the end of any source's page, that source may have more.
    const [horizon] = queues.flatMap(({ items }) => items.slice(-1)).sort(compare);
    if (horizon === undefined) return;
    const due = queues.flatMap(({ items }) => items.filter((item) => compare(item, horizon) <= 0)).sort(compare);
    for (const queue of queues) queue.items = queue.items.filter((item) => compare(item, horizon) > 0);
    yield due.filter((item, at) => at === 0 || compare(item, due[at - 1] ?? item) !== 0);
  }
}
