import { assert } from '@skep/base';
import { describe, expect, it } from 'vitest';
import { SimCluster } from '../testing/sim-cluster.ts';

/** The first seed and how many; a failure names its seed, and SKEP_SEED=<seed> SKEP_SEEDS=1 replays it. */
const FIRST_SEED = Number(process.env['SKEP_SEED'] ?? 1);
const SEED_COUNT = Number(process.env['SKEP_SEEDS'] ?? 300);

/** Runs one seed to its end; what it counted tells whether the run meant anything. */
function runSeed(seed: number): { acknowledged: number; reads: number; restored: number } {
  const cluster = new SimCluster(seed, seed % 2 === 0 ? 3 : 5);
  cluster.run(250);
  // Liveness: with the faults gone, a leader comes, takes a write and a read, and all members agree.
  // Generous: without pre-vote, a member with a short log may spoil several elections before a better one stands; and
  // some seeds send one entry at a time.
  for (let i = 0; i < 20 && !cluster.isConverged(); i++) cluster.heal(60);
  const leader = cluster.leader();
  assert(leader?.node !== undefined, 'no leader after the faults have ended');
  assert(cluster.propose(leader), 'the leader takes no write after the faults have ended');
  const readsBefore = cluster.servedReadCount;
  const writesBefore = cluster.acknowledgedCount;
  cluster.startRead(leader);
  for (let i = 0; i < 20 && !cluster.isConverged(); i++) cluster.heal(30);
  assert(cluster.servedReadCount > readsBefore, 'the leader serves no read after the faults have ended');
  assert(cluster.acknowledgedCount > writesBefore, 'no write is acknowledged after the faults have ended');
  assert(cluster.isConverged(), 'the members do not agree after the faults have ended');
  cluster.checker.checkLogMatching([...cluster.members.values()]);
  cluster.checker.checkAcknowledged();
  const { acknowledgedCount, servedReadCount, restoredCount } = cluster;
  return { acknowledged: acknowledgedCount, reads: servedReadCount, restored: restoredCount };
}

describe('a cluster under loss, duplication, reordering, partitions and crashes', () => {
  it(`keeps every promise of paper figure 3 over ${SEED_COUNT} seeds, and recovers once the faults end`, () => {
    const total = { acknowledged: 0, reads: 0, restored: 0 };
    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEED_COUNT; seed++) {
      try {
        const { acknowledged, reads, restored } = runSeed(seed);
        total.acknowledged += acknowledged;
        total.reads += reads;
        total.restored += restored;
      } catch (error) {
        throw new Error(`seed ${seed}: ${error instanceof Error ? error.message : String(error)}`, { cause: error });
      }
    }
    // Otherwise the cluster kept its promises by doing nothing.
    expect(total.acknowledged).toBeGreaterThan(SEED_COUNT * 20);
    expect(total.reads).toBeGreaterThan(SEED_COUNT * 5);
    expect(total.restored).toBeGreaterThan(SEED_COUNT);
  }, 120_000);
});
