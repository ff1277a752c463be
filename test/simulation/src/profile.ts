import type { SeededRandom } from '@skep/base';
import { FEATURE_LEVEL_SUPPORTED, PREVIOUS_RELEASE } from '@skep/store';
import { CALM_NETWORK, type NetworkConditions } from '@skep/testing/simulation';
import type { ManagerSizes } from './sim-manager.ts';

/** What the nemesis may do. */
export type FaultKind =
  | 'power-cut'
  | 'power-cut-at-write'
  | 'power-cut-all'
  | 'kill'
  | 'restart'
  | 'pause'
  | 'isolate'
  | 'split'
  | 'one-way'
  | 'flap'
  | 'clog'
  | 'slow-disk'
  | 'full-disk'
  | 'failing-sync'
  | 'failing-name-sync'
  | 'drift'
  | 'jump'
  | 'wipe'
  | 'add'
  | 'remove'
  | 'transfer'
  | 'move'
  | 'upgrade'
  | 'rotate-key';

const FAULTS: readonly FaultKind[] = [
  'power-cut',
  'power-cut-at-write',
  'power-cut-all',
  'kill',
  'restart',
  'pause',
  'isolate',
  'split',
  'one-way',
  'flap',
  'clog',
  'slow-disk',
  'full-disk',
  'failing-sync',
  'failing-name-sync',
  'drift',
  'jump',
  'transfer',
  'move',
  'rotate-key',
];

/** Everything that a seed decides before the run begins. */
export interface Profile {
  readonly managerCount: number;
  readonly clientCount: number;
  readonly registerCount: number;
  /** Mean time between two calls of one client. */
  readonly thinkMs: number;
  /** The chance that a call is a read. */
  readonly readChance: number;
  /** How long faults go on. */
  readonly chaosMs: number;
  /** Mean time between two faults. */
  readonly faultPeriodMs: number;
  readonly faults: readonly FaultKind[];
  /** Chance that a new leader loses its power, or its network, within moments. */
  readonly assassinChance: number;
  /** How long a machine stays down at most. */
  readonly restartMsMax: number;
  /** The slowest sync of each manager's disk, by position: a slow leader among fast followers and the reverse. */
  readonly syncMsMax: readonly number[];
  readonly network: NetworkConditions;
  /** Managers, by position, whose disk may be damaged or wiped: never so many that a majority could lose its log. */
  readonly fragileCount: number;
  readonly flipChance: number;
  readonly sizes: ManagerSizes;
  /** What the programs support at first. Older ones are upgraded to the present one in the middle. */
  readonly firstFeatureLevel: number;
}

/** Draws a run's profile. Only some kinds of fault are enabled, so that calm runs find bugs that others would mask. */
export function drawProfile(random: SeededRandom): Profile {
  const managerCount = random.pick([1, 3, 3, 3, 3, 5]);
  const share = random.pick([0.15, 0.3, 0.6]);
  const faults = FAULTS.filter(() => random.chance(share));
  const changesMembers = managerCount > 1 && random.chance(0.3);
  const fragileCount = changesMembers || random.chance(0.5) ? 0 : Math.floor((managerCount - 1) / 2);
  if (fragileCount > 0 && random.chance(0.7)) faults.push('wipe');
  if (changesMembers) faults.push('add', 'remove');
  const firstFeatureLevel = random.nextInt(PREVIOUS_RELEASE.featureLevel, FEATURE_LEVEL_SUPPORTED + 1);
  if (firstFeatureLevel < FEATURE_LEVEL_SUPPORTED) faults.push('upgrade', 'upgrade');
  return {
    managerCount,
    clientCount: random.nextInt(2, 5),
    registerCount: random.nextInt(1, 5),
    thinkMs: random.pick([80, 250, 800]),
    readChance: random.pick([0.2, 0.5, 0.8]),
    chaosMs: random.nextInt(10_000, 30_000),
    faultPeriodMs: random.pick([300, 1_000, 3_000]),
    faults,
    assassinChance: random.pick([0, 0, 0, 0.3, 0.8]),
    restartMsMax: random.pick([100, 500, 2_000, 5_000]),
    syncMsMax: Array.from({ length: managerCount }, () => random.pick([2, 2, 2, 10, 50])),
    network: drawNetwork(random),
    fragileCount,
    flipChance: random.pick([0, 0.05, 0.3]),
    sizes: {
      segmentBytes: random.pick([4, 16, 64]) * 1024,
      preallocationBytes: random.pick([1024, 4096, 16 * 1024]),
      snapshotEntries: random.pick([5, 20, 100, 1_000]),
      tailEntries: random.pick([1, 10, 100]),
      appendBytes: random.pick([1, 2_000, 512 * 1024]),
      inflightAppends: random.pick([1, 4, 64]),
    },
    firstFeatureLevel,
  };
}

function drawNetwork(random: SeededRandom): NetworkConditions {
  return {
    ...CALM_NETWORK,
    delayMsMax: random.pick([1, 5, 50, 300]),
    lossChance: random.pick([0, 0, 0.02, 0.1, 0.3]),
    replayChance: random.pick([0, 0, 0.05, 0.5]),
    reorderChance: random.pick([0, 0, 0.05, 0.3]),
    breakChance: random.pick([0, 0.05, 0.3]),
    keepAliveMs: random.pick([1_000, 5_000, Number.POSITIVE_INFINITY]),
    resetChance: random.pick([0, 0.5, 1]),
  };
}
