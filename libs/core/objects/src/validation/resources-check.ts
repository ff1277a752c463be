import type { GenericResources, ResourceRequirements, Resources } from '@skep/contracts';
import type { ProblemList } from './spec-problem.ts';

/** Swarm: 0.001 of a core; the kernel's quota cannot express less. */
const NANO_CPUS_MIN = 1_000_000;
/** The engine refuses a container with a lower limit, hard or soft. Swarm still takes 4 MiB. */
const MEMORY_BYTES_MIN = 6 * 1024 * 1024;

/** Kinds of generic resources that one task may ask for. */
const GENERIC_RESOURCES_MAX = 20;
const GENERIC_KIND = /^[A-Za-z0-9][A-Za-z0-9_-]*$/;

/** Zero means that nothing is asked for, in limits as in reservations. */
export function checkResources(list: ProblemList, path: string, resources: ResourceRequirements | undefined): void {
  checkAmounts(list, `${path}.limits`, resources?.limits);
  checkAmounts(list, `${path}.reservations`, resources?.reservations);
  const { swapBytes, swappiness } = resources ?? {};
  if (swapBytes !== undefined) {
    list.integer(`${path}.swapBytes`, swapBytes, { low: -1, high: Number.MAX_SAFE_INTEGER });
    const hasLimit = (resources?.limits?.memoryBytes ?? 0) > 0;
    list.check(hasLimit, `${path}.swapBytes`, swapBytes, 'a memory limit to be set as well');
  }
  if (swappiness !== undefined) list.integer(`${path}.swappiness`, swappiness, { low: 0, high: 100 });
  checkGeneric(list, `${path}.reservations.generic`, resources?.reservations?.generic);
  list.check(
    resources?.limits?.generic === undefined,
    `${path}.limits.generic`,
    'generic resources',
    'them under reservations, because they cannot be limited',
  );
}

function checkGeneric(list: ProblemList, path: string, generic: GenericResources | undefined): void {
  const items = generic?.items ?? [];
  list.check(items.length <= GENERIC_RESOURCES_MAX, path, items.length, `at most ${GENERIC_RESOURCES_MAX} kinds`);
  const kinds = new Set<string>();
  items.forEach(({ kind, count, values }, index) => {
    list.check(GENERIC_KIND.test(kind), `${path}[${index}].kind`, kind, 'letters, digits, "-" and "_"');
    list.check(!kinds.has(kind), `${path}[${index}].kind`, kind, 'each kind only once');
    kinds.add(kind);
    list.integer(`${path}[${index}].count`, count, { low: 1, high: Number.MAX_SAFE_INTEGER });
    list.check(
      values.length === 0,
      `${path}[${index}].values`,
      values.join(','),
      'a count, because the scheduler selects the values',
    );
  });
}

function checkAmounts(list: ProblemList, path: string, amounts: Resources | undefined): void {
  if (amounts === undefined) return;
  atLeast(list, `${path}.nanoCpus`, amounts.nanoCpus, {
    low: NANO_CPUS_MIN,
    wanted: `0, or at least ${NANO_CPUS_MIN} (0.001 of a core)`,
  });
  atLeast(list, `${path}.memoryBytes`, amounts.memoryBytes, {
    low: MEMORY_BYTES_MIN,
    wanted: `0, or at least ${MEMORY_BYTES_MIN} bytes (6 MiB)`,
  });
  list.integer(`${path}.pids`, amounts.pids, { low: 0, high: Number.MAX_SAFE_INTEGER });
}

function atLeast(
  list: ProblemList,
  path: string,
  given: number,
  bound: { readonly low: number; readonly wanted: string },
): void {
  list.check(Number.isSafeInteger(given) && (given === 0 || given >= bound.low), path, given, bound.wanted);
}
