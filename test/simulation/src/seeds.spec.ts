import { describe, expect, it } from 'vitest';
import { simulate } from './sim-run.ts';

const SEED_COUNT = 300;
const SEEDS_PER_TEST = 50;

/** What a simulation that is worth its time has seen: a run without it says nothing about it. */
const MUST_HAVE_HAPPENED = [
  'power-cut',
  'power-cut-all',
  'power-failed-in-operation',
  'kill',
  'restart',
  'pause',
  'resume',
  'log-repaired',
  'flipped',
  'sync-failed',
  'name-sync-failed',
  'rotated',
  'disk-full',
  'ended-disk-failed',
  'ended-damaged',
  'snapshot-saved',
  'snapshot-installed',
  'snapshot-not-sent',
  'isolate',
  'split',
  'one-way',
  'flap',
  'clog',
  'slow-disk',
  'leader-disk-hangs',
  'drift',
  'jump',
  'members-changed',
  'manager-added',
  'manager-removed',
  'wipe',
  'leadership-handing-over',
  'assassinate',
  'move',
  'upgrade',
  'watch-resumed',
];

describe('a simulated cluster', () => {
  const happened = new Set<string>();
  const starts = Array.from({ length: SEED_COUNT / SEEDS_PER_TEST }, (_, at) => at * SEEDS_PER_TEST + 1);
  it.each(starts)(`keeps its promises under the faults of ${SEEDS_PER_TEST} seeds from %d`, async (start) => {
    for (let seed = start; seed < start + SEEDS_PER_TEST; seed++) {
      const { finding, isUndecided, markCounts } = await simulate(seed);
      expect(finding, `to reproduce: npm run simulate -- --seed ${seed} --trace`).toBeUndefined();
      expect(isUndecided, `whether what the clients of seed ${seed} saw was too hard to judge`).toBe(false);
      for (const what of markCounts.keys()) happened.add(what);
    }
  });

  it('has met with every kind of fault in all of these seeds', () => {
    expect(MUST_HAVE_HAPPENED.filter((what) => !happened.has(what))).toEqual([]);
  });
});
