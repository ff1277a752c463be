import { parseArgs } from 'node:util';

/** How much of a benchmark is run. Each takes those numbers that it has a use for. */
export interface BenchOptions {
  readonly rounds: number;
  /** Rounds of what takes long: three, unless `rounds` is less. */
  readonly slowRounds: number;
  /** Length of one measurement of `network`. */
  readonly seconds: number;
  /** Rolling updates of `rollouts`. */
  readonly updates: number;
  /** Drained nodes of `rollouts`. */
  readonly drains: number;
}

/** Reads the options; throws an error with one sentence when they make no sense. */
export function parseBenchOptions(words: readonly string[]): BenchOptions {
  const number = { type: 'string' } as const;
  const { values } = parseArgs({
    args: [...words],
    options: { rounds: number, seconds: number, updates: number, drains: number },
  });
  const rounds = countOf('rounds', values.rounds ?? '7', 1);
  return {
    rounds,
    slowRounds: Math.min(rounds, 3),
    seconds: countOf('seconds', values.seconds ?? '2', 1),
    updates: countOf('updates', values.updates ?? '100', 1),
    drains: countOf('drains', values.drains ?? '20', 1),
  };
}

export function countOf(name: string, text: string, least: number, most = 1_000): number {
  const count = Number(text);
  if (Number.isInteger(count) && count >= least && count <= most) return count;
  throw new Error(`Invalid value "${text}" for --${name}. Use an integer from ${least} to ${most}.`);
}
