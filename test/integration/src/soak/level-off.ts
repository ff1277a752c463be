/** How much each resource may grow from the middle third of a run to the last third. */
const ALLOWANCES = {
  'resident memory (MiB)': 24,
  // An hour fills neither the watch history, which is on the heap, nor the Raft log, which is mostly outside it.
  'live heap (MiB)': 8,
  'live buffers (MiB)': 8,
  descriptors: 8,
  'containers without a task': 1,
  // The history of three slots, which is empty after a removal of the stack.
  tasks: 15,
  volumes: 3,
  // The number at rest varies: the same tasks need 21 more lines on three workers than on two.
  'rules and links': 30,
  'state on disk (MiB)': 16,
  'engine on disk (MiB)': 64,
};

/** With fewer, a third is a single sample, and the run is still warming up. */
export const SAMPLE_COUNT_MIN = 6;

export type Resource = keyof typeof ALLOWANCES;

export interface Series {
  readonly resource: Resource;
  readonly owner: string;
  readonly values: readonly number[];
}

/** The medians of the first, middle and last third. */
function thirds(values: readonly number[]): [number, number, number] {
  const size = Math.max(1, Math.floor(values.length / 3));
  const middle = values.length < 3 ? values : values.slice(size, -size);
  return [median(values.slice(0, size)), median(middle), median(values.slice(-size))];
}

/** The first third is left out: caches, heaps and histories fill in it. */
export function checkLevelOff(all: readonly Series[]): string[] {
  return all.flatMap(({ resource, owner, values }) => {
    const [, middle, late] = thirds(values);
    if (values.length < SAMPLE_COUNT_MIN || late - middle <= ALLOWANCES[resource]) return [];
    return [`${resource} of ${owner} grew from ${middle} to ${late}: ${values.join(' ')}`];
  });
}

function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const half = (sorted.length - 1) / 2;
  return ((sorted[Math.floor(half)] ?? 0) + (sorted[Math.ceil(half)] ?? 0)) / 2;
}
