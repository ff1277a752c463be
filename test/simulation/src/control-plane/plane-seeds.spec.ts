import { describe, expect, it } from 'vitest';
import { markOf } from './operation-faults.ts';
import { OBSTACLES } from './placement-rules.ts';
import { simulateControlPlane } from './plane-run.ts';

const SEED_COUNT = 40;
const SEEDS_PER_TEST = 4;
/** The first seeds have too few of the scenarios `operations` and `applications` to meet a fault in every phase. */
const FURTHER_SEEDS = [43, 59, 70, 75];

const RELEASE_PHASES = ['preparing', 'backing-up', 'closing', 'releasing', 'rolling-back', 'restoring'];
const PHASES = { deploy: RELEASE_PHASES, upgrade: RELEASE_PHASES, rollback: ['releasing'], restore: ['restoring'] };

/** Without these a simulation says nothing about them. */
const MUST_HAVE_HAPPENED = [
  'leader-killed',
  'disconnect',
  'cut-off',
  'link-stall',
  'worker-stall',
  'most-stall',
  'stranded-kept',
  'stranded-given-up',
  'eviction-delayed',
  'crash',
  'worker-restart',
  'engine-restart',
  'engine-live-restore',
  'engine-hang',
  'engine-hang-for-minutes',
  'engine-error',
  'answer-lost',
  'pull-stall',
  'event-lost',
  'event-twice',
  'event-late',
  'container-vanished',
  'container-died',
  'container-stopped',
  'container-renamed',
  'availability',
  'gentle-drain',
  'node-removed',
  'node-relabelled',
  'node-resized',
  'scale',
  'update',
  'break',
  'create',
  'remove',
  'update-completed',
  'update-paused',
  'update-rollback-completed',
  'job-succeeded',
  'session-expired',
  'task-fenced',
  'held-for-dependency',
  'run-scheduled',
  'autoscaled',
  'volume-reused',
  'aimed-fault',
  'edit-rename',
  'deploy-succeeded',
  'deploy-failed',
  'deploy-superseded',
  'rollback-succeeded',
  'stack-removed',
  'move-succeeded',
  'move-failed',
  'backup-succeeded',
  'restore-succeeded',
  'undo-succeeded',
  'verification-succeeded',
  'backup-rejected',
  'stack-backup-succeeded',
  'stack-restore-succeeded',
  'stack-data-restore-succeeded',
  'stack-undo-succeeded',
  'stack-restore-reverted',
  'backup-across-nodes',
  'leader-lost-final-copy',
  'leader-lost-installing',
  'leader-lost-releasing',
  'leader-lost-reverting',
  'volume-operation-interrupted',
  'client-died-preparing',
  'client-died-submitted',
  'rights-exceeded',
  'repository-locked',
  ...['deploy', 'upgrade'].flatMap((kind) => [
    ...['succeeded', 'not-started', 'rolled-back', 'restored', 'stopped'].map((outcome) => `${kind}-ended-${outcome}`),
    ...['none', 'rollback', 'restore'].map((wayBack) => `${kind}-failed-with-${wayBack}`),
  ]),
  'outage-listed',
  'volume-released',
  'volume-vanished',
  'no-more-faults',
  // Each rule of placement has kept a task off a node.
  ...OBSTACLES.map((obstacle) => `refused-${obstacle}`),
];

describe('a simulated control plane', () => {
  const happened = new Set<string>();
  let placementCount = 0;
  const run = async (seed) => {
    const { finding, markCounts, placements } = await simulateControlPlane(seed);
    const again = `to reproduce: npm run simulate -- --control-plane --seed ${seed} --trace`;
    expect(finding, again).toBeUndefined();
    placementCount += placements;
    for (const what of markCounts.keys()) happened.add(what);
  };
  const starts = Array.from({ length: SEED_COUNT / SEEDS_PER_TEST }, (_, at) => at * SEEDS_PER_TEST + 1);
  it.each(starts)(
    `keeps its promises and converges under the faults of ${SEEDS_PER_TEST} seeds from %d`,
    async (start) => {
      for (let seed = start; seed < start + SEEDS_PER_TEST; seed++) await run(seed);
    },
  );

  it.each(FURTHER_SEEDS)('keeps its promises and converges under the faults of seed %d', run);

  it.each(['inherited', 'cancelled'])(
    'has %s each kind of operation in each of its phases, and in no other',
    (fault) => {
      const wanted = Object.entries(PHASES).flatMap(([kind, phases]) =>
        phases.map((phase) => markOf(fault, { kind, phase })),
      );
      expect([...happened].filter((what) => what.includes(`-${fault}-`)).sort()).toEqual(wanted.sort());
    },
  );

  it('has met with every kind of fault in all of these seeds', () => {
    expect(MUST_HAVE_HAPPENED.filter((what) => !happened.has(what))).toEqual([]);
    expect(placementCount).toBeGreaterThan(SEED_COUNT);
  });
});
