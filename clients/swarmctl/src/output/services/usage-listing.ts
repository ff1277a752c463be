import type { UsageGrouping, UsageRow } from '@skep/contracts';
import { formatCompactBytes } from '@skep/objects';
import { type Listing, shortId } from '../formatting/format.ts';
import { nameOrder } from '../formatting/name-order.ts';

const UNKNOWN = '-';
const NANO_CPUS_PER_PERCENT = 10_000_000;

/** One frame of `swarmctl stats`, ordered by name. `nodeNames` are by node ID, and only tasks need them. */
export function usageListing(
  unordered: readonly UsageRow[],
  grouping: UsageGrouping,
  nodeNames: ReadonlyMap<string, string>,
): Listing {
  const compareNames = nameOrder();
  const rows = unordered.toSorted((a, b) => compareNames(a.name, b.name) || compareNames(a.id, b.id));
  const isTask = grouping === 'task';
  return {
    header: ['ID', 'NAME', isTask ? 'NODE' : 'TASKS', 'CPU', 'MEMORY', 'LIMIT', 'NET IN', 'NET OUT'],
    rows: rows.map((row) => [
      shortId(row.id),
      row.name,
      isTask ? (nodeNames.get(row.nodeId) ?? row.nodeId) : String(row.taskCount),
      row.nanoCpus === undefined ? UNKNOWN : `${(row.nanoCpus / NANO_CPUS_PER_PERCENT).toFixed(1)}%`,
      size(row.memoryBytes),
      row.memoryLimitBytes === undefined ? 'none' : size(row.memoryLimitBytes),
      size(row.receivedBytesPerSecond, '/s'),
      size(row.sentBytesPerSecond, '/s'),
    ]),
    objects: rows,
    ids: rows.map(({ id }) => id),
  };
}

function size(bytes: number | undefined, suffix = ''): string {
  return bytes === undefined ? UNKNOWN : `${formatCompactBytes(bytes)}${suffix}`;
}
