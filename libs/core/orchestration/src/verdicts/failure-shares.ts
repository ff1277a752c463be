// Sorts a new version's failures by what is known of their paths. Only a path that has worked shows a regression.

/** The failures of one version's tasks that have the same method, path and status. */
export interface FailedPath {
  readonly method: string;
  readonly path: string;
  readonly status: number;
  /** Proxies report only some of a flood of failures, which stand for the rest. */
  readonly count: number;
  readonly lastAtMs: number;
  /** The first of these failures since the path last worked. */
  readonly failingSinceMs: number;
  /** When any version last answered this method and path below 500. 0 if no proxy remembers that. */
  readonly workedAtMs: number;
}

/**
 * - `regressed`: the path worked in the old version, and never failed there.
 * - `flaky`: it worked, but sometimes failed.
 * - `unique`: it has been requested only once, as paths with an ID often are.
 * - `excused`: it is not known to have worked, or the task may still be starting.
 */
type FailureKind = 'regressed' | 'flaky' | 'unique' | 'excused';

/** Each kind's share of the failures. */
export type FailureShares = Readonly<Partial<Record<FailureKind, number>>>;

interface PathHistory {
  readonly oldFailures: readonly FailedPath[];
  /** A good answer before this time may be that of a still older version. */
  readonly oldSinceMs: number;
  readonly mayBeStarting: boolean;
}

/** A task that is stopping may fail its last requests, which does not mean that their paths were broken. */
const STOPPING_MS = 5_000;
/** What a server answers while the application behind it is not ready. */
const NOT_READY_STATUSES = new Set([502, 503, 504]);
const PATHS_MAX = 3;
const PATH_LENGTH_MAX = 100;

export function computeFailureShares(failures: readonly FailedPath[], history: PathHistory): FailureShares {
  const countOf = (some: readonly FailedPath[]): number => some.reduce((sum, { count }) => sum + count, 0);
  const byKind = Map.groupBy(failures, (failure) => kindOf(failure, history));
  return Object.fromEntries([...byKind].map(([kind, some]) => [kind, countOf(some) / countOf(failures)]));
}

/** The few paths that a verdict shows. */
export function commonestPathsOf(failures: readonly FailedPath[]): readonly string[] {
  const paths = failures.toSorted((a, b) => b.count - a.count).map(({ path }) => path.slice(0, PATH_LENGTH_MAX));
  return [...new Set(paths)].slice(0, PATHS_MAX);
}

export function isNotReady({ status }: FailedPath): boolean {
  return NOT_READY_STATUSES.has(status);
}

function kindOf(failure: FailedPath, history: PathHistory): FailureKind {
  const { method, path, count, workedAtMs } = failure;
  if (history.mayBeStarting && isNotReady(failure)) return 'excused';
  const earlier = history.oldFailures.filter((one) => one.path === path && one.method === method);
  if (earlier.some(({ lastAtMs }) => lastAtMs > workedAtMs + STOPPING_MS)) return 'excused';
  if (workedAtMs < history.oldSinceMs) return count === 1 ? 'unique' : 'excused';
  return earlier.length > 0 ? 'flaky' : 'regressed';
}
