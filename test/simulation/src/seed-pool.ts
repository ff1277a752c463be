import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';

const SEED_PROCESS = fileURLToPath(new URL('./seed-process.ts', import.meta.url));

/** For a process that simulates many seeds. */
export const NODE_OPTIONS: readonly string[] = [
  // With a process on each processor, none is free for a collector's threads.
  '--single-threaded-gc',
  // Most seeds begin and end between two collections of young objects, so that nothing of them is ever moved.
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--no-minor-gc-task',
  '--no-allocation-site-pretenuring',
  '--initial-old-space-size=512',
  '--external-memory-accounted-in-global-limit',
];

/** What a process of the pool is to simulate. */
export interface SeedOrder {
  readonly seed: number;
  readonly isControlPlane: boolean;
  readonly mutationName?: string;
}

/** `result` is what `simulate` or `simulateControlPlane` returns. */
export interface SeedOutcome<Result> {
  readonly result: Result;
  /** Processor time of this seed. */
  readonly cpuMs: number;
}

/**
 * Simulates seeds on all processors, in a process each, since a run replaces what is global in its own. `take` hears of
 * them as they end. Rejects when a process ends in the midst of a seed.
 */
export async function simulateSeeds<Result>(
  { first, count }: { readonly first: number; readonly count: number },
  order: Omit<SeedOrder, 'seed'>,
  take: (outcome: SeedOutcome<Result>) => void,
): Promise<void> {
  let next = first;
  const work = async (): Promise<void> => {
    const child = fork(SEED_PROCESS, { serialization: 'advanced', execArgv: [...process.execArgv, ...NODE_OPTIONS] });
    try {
      while (next < first + count) {
        const seed = next;
        next += 1;
        take(await outcomeOf<Result>(child, { ...order, seed }));
      }
    } finally {
      child.kill();
    }
  };
  await Promise.all(Array.from({ length: Math.min(availableParallelism(), count) }, work));
}

async function outcomeOf<Result>(child: ChildProcess, order: SeedOrder): Promise<SeedOutcome<Result>> {
  const answered = new AbortController();
  const ended = once(child, 'exit', { signal: answered.signal }).then(([code, signal]: unknown[]) => {
    throw new Error(`The process simulating seed ${order.seed} exited: ${String(code ?? signal)}.`);
  });
  const answer = once(child, 'message', { signal: answered.signal });
  child.send(order);
  try {
    const [outcome] = (await Promise.race([answer, ended])) as [SeedOutcome<Result>];
    return outcome;
  } finally {
    answered.abort();
    // Neither is waited for any more.
    await Promise.allSettled([answer, ended]);
  }
}
