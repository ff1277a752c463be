// What to change in a repository once no backup is using it.
import type { BackupRetention, VolumeSnapshot } from '@skep/contracts';
import { RETENTION_PERIODS } from './backup-policy.ts';
import { toStackBackups } from './stack-backups.ts';
import {
  confirmationsIn,
  GOOD_TAG,
  isVerdict,
  RECEIPT_TAG,
  type RepositorySnapshot,
  runTagOf,
  snapshotTag,
  VERDICT_KINDS,
  verdictTag,
  withConfirmedTags,
} from './volume-snapshots.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** 1970-01-01 was a Thursday, and a week starts on Monday. */
const WEEK_OFFSET_MS = 3 * DAY_MS;

/** The backups that deploys took and that are kept whatever a stack's retention says. */
const RELEASE_BACKUPS_MIN = 3;

type Dated = Pick<RepositorySnapshot, 'id' | 'takenAtMs'>;

const PERIOD_OF: Readonly<Record<(typeof RETENTION_PERIODS)[number], (snapshot: Dated) => string | number>> = {
  last: ({ id }) => id,
  hourly: ({ takenAtMs }) => Math.floor(takenAtMs / HOUR_MS),
  daily: ({ takenAtMs }) => Math.floor(takenAtMs / DAY_MS),
  weekly: ({ takenAtMs }) => Math.floor((takenAtMs + WEEK_OFFSET_MS) / (7 * DAY_MS)),
  monthly: ({ takenAtMs }) => new Date(takenAtMs).toISOString().slice(0, 7),
  yearly: ({ takenAtMs }) => new Date(takenAtMs).toISOString().slice(0, 4),
};

/** What decides about the backups of a volume that has a policy. */
export interface RetentionRule {
  readonly retention: BackupRetention;
  /** The identity of the volume's current copy, if known. Backups of any other copy never expire. */
  readonly identity: string | undefined;
  readonly stack: string | undefined;
  /** Its retention is to be applied now. */
  readonly isDue: boolean;
}

/** The cluster's snapshots that a receipt confirms but that are not tagged as good yet, with the tags to add. */
export function findUntagged(
  snapshots: readonly RepositorySnapshot[],
  clusterId: string,
): readonly { readonly id: string; readonly tags: readonly string[] }[] {
  const own = ownOf(snapshots, clusterId);
  const confirmations = confirmationsIn(own);
  return own.flatMap((one) => {
    const tags = one.tags.includes(GOOD_TAG) ? undefined : confirmations.get(runTagOf(one));
    return tags === undefined ? [] : [{ id: one.id, tags }];
  });
}

/** The cluster's snapshots that never became good, and its receipts and verdicts that are no longer needed. */
export function findDebris(snapshots: readonly RepositorySnapshot[], clusterId: string): readonly string[] {
  const own = ownOf(snapshots, clusterId);
  const untagged = new Set(own.filter(({ tags }) => !tags.includes(GOOD_TAG)).map(runTagOf));
  const needed = new Set(snapshots.flatMap((one) => VERDICT_KINDS.map((kind) => verdictTag(kind, one))));
  const isDebris = (one: RepositorySnapshot): boolean => {
    if (isVerdict(one)) return !one.tags.some((tag) => needed.has(tag));
    if (one.tags.includes(RECEIPT_TAG)) return ![...confirmationsIn([one]).keys()].some((run) => untagged.has(run));
    return !one.tags.includes(GOOD_TAG);
  };
  return withConfirmedTags(own)
    .filter(isDebris)
    .map(({ id }) => id);
}

/**
 * The snapshots that a retention does not keep. As in restic, only periods with a snapshot count. `series` is oldest
 * first.
 */
export function findExpired(series: readonly Dated[], retention: BackupRetention): readonly string[] {
  const newestFirst = series.toReversed();
  const kept = RETENTION_PERIODS.flatMap((period) =>
    [...Map.groupBy(newestFirst, PERIOD_OF[period]).values()].slice(0, retention[period]).map(([last]) => last),
  );
  return series.filter((one) => !kept.includes(one)).map(({ id }) => id);
}

/**
 * The backups of volumes that have expired. Snapshots that were taken in one stop expire together, when no volume's
 * rule keeps any of them. `all` are those of one cluster, oldest first. The parts of stacks' backups do not count.
 */
export function findExpiredBackups(
  all: readonly VolumeSnapshot[],
  rules: ReadonlyMap<string, RetentionRule>,
): readonly string[] {
  const snapshots = all.filter(({ partOf }) => partOf === undefined);
  const byVolume = Map.groupBy(snapshots, ({ volume }) => volume);
  const expired = new Set(
    [...rules].flatMap(([volume, { retention, identity, stack }]) => {
      const series = (byVolume.get(volume) ?? []).filter(
        (one) => (one.identity ?? '') === identity && one.stack === stack,
      );
      const verified = series.findLast((one) => one.verified === true);
      return findExpired(series, retention).filter((id) => id !== verified?.id);
    }),
  );
  return [...Map.groupBy(snapshots, ({ id, setId }) => setId ?? id).values()]
    .filter((set) => set.some(({ volume }) => rules.get(volume)?.isDue === true))
    .filter((set) => set.every(({ id, volume }) => expired.has(id) || !rules.has(volume)))
    .flatMap((set) => set.map(({ id }) => id));
}

/**
 * The snapshots of a stack's backups that have expired, each backup as a whole. `identities` are those of the current
 * copies of its volumes. A backup of other data under the same names never expires.
 */
export function findExpiredStackBackups(
  snapshots: readonly VolumeSnapshot[],
  rule: Pick<RetentionRule, 'stack' | 'retention'> & { readonly neededId?: string | undefined },
  identities: ReadonlyMap<string, string | undefined>,
): readonly string[] {
  const isOfPresentData = (parts: readonly VolumeSnapshot[]): boolean => {
    const known = parts.filter(({ volume }) => identities.has(volume));
    return known.length > 0 && known.every(({ volume, identity = '' }) => identities.get(volume) === identity);
  };
  const series = toStackBackups(snapshots).filter(({ stack, parts }) => stack === rule.stack && isOfPresentData(parts));
  const spared = [
    series.findLast(({ verified }) => verified === true),
    series.find(({ id }) => id === rule.neededId),
    ...series.filter(({ beforeRelease }) => beforeRelease !== undefined).slice(-RELEASE_BACKUPS_MIN),
  ];
  const expired = findExpired(series, rule.retention).filter((id) => !spared.some((one) => one?.id === id));
  return snapshots.filter(({ partOf }) => expired.includes(partOf?.id ?? '')).map(({ id }) => id);
}

function ownOf(snapshots: readonly RepositorySnapshot[], clusterId: string): readonly RepositorySnapshot[] {
  const tag = snapshotTag('cluster', clusterId);
  return snapshots.filter((one) => one.tags.includes(tag) && runTagOf(one) !== '');
}
