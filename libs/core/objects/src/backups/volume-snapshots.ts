import type { BackupMethod, CompletedRun, StackBackupPart, VolumeSnapshot } from '@skep/contracts';
import { minuteOf } from '../volumes/volume-copies.ts';
import { BACKUP_METHODS } from './backup-policy.ts';

/** Added to a snapshot once its backup has succeeded. Until then, it counts only if a receipt confirms it. */
export const GOOD_TAG = 'good';
/** On a small snapshot that confirms others. Writing it needs no exclusive lock, unlike tagging them. */
export const RECEIPT_TAG = 'receipt';
/**
 * The tags of small snapshots that record which others have passed or failed a verification. This is kept in the
 * repository because a cluster whose state was restored would not know it.
 */
export const VERDICT_KINDS = ['proof', 'rejection'] as const;
export type VerdictKind = (typeof VERDICT_KINDS)[number];

const SHORT_ID_LENGTH = 8;

/** What the repository says about any snapshot. */
export interface RepositorySnapshot {
  readonly id: string;
  /** Its ID before it was first tagged. */
  readonly formerId?: string;
  readonly takenAtMs: number;
  readonly tags: readonly string[];
}

/** The volume whose snapshot is requested, and who requests it. */
export interface SnapshotQuery {
  readonly volume: string;
  readonly clusterId: string;
  /** Of the volume's current copy, if that is known. */
  readonly identity?: string | undefined;
}

/** restic splits tags at commas, so values are percent-encoded. */
export function snapshotTag(name: string, value: string | number): string {
  return `${name}=${encodeURIComponent(value)}`;
}

/** The tags that a volume's snapshot has from the start. */
export function volumeTags(
  facts: Omit<VolumeSnapshot, 'id' | 'takenAtMs' | 'sizeBytes' | 'fileCount'>,
): readonly string[] {
  const { volume, clusterId: cluster, stack = '', method, identity, generation, setId: set } = facts;
  const ran = facts.runs?.items.map((run) => `${run.serviceId}-${run.number}-${Math.ceil(run.endedAtMs)}`).join('.');
  const { id: backup, count: parts, key, revision, revisionDigest: digest, commit, beforeRelease } = facts.partOf ?? {};
  const values = {
    ...{ volume, cluster, stack, method, identity, generation, set, ran, allocated: facts.allocatedBytes },
    ...{ backup, parts, key, revision, digest, commit, release: beforeRelease },
  };
  return [
    ...Object.entries(values).flatMap(([name, value]) => (value === undefined ? [] : [snapshotTag(name, value)])),
    ...Object.entries(facts.labels).map(([key, value]) => snapshotTag(`label:${encodeURIComponent(key)}`, value)),
  ];
}

/** The tag that identifies a snapshot whatever its ID becomes. Empty if Skep did not write it. */
export function runTagOf({ tags }: RepositorySnapshot): string {
  return tags.find((tag) => tag.startsWith('run=')) ?? '';
}

/** A receipt's tag for one snapshot. */
export function confirmationTag(runId: string, sizeBytes: number, fileCount: number): string {
  return `confirms=${runId}:${sizeBytes}:${fileCount}`;
}

export function isVerdict({ tags }: RepositorySnapshot): boolean {
  return VERDICT_KINDS.some((kind) => tags.includes(kind));
}

/** A verdict's tag for one snapshot. Tagging the snapshot does not change it. */
export function verdictTag(
  kind: VerdictKind,
  { id, formerId = id }: Pick<RepositorySnapshot, 'id' | 'formerId'>,
): string {
  return snapshotTag(kind === 'proof' ? 'proves' : 'rejects', formerId);
}

/**
 * By run tag, the tags that the receipts among the snapshots confirm. restic tags a snapshot by saving another and
 * deleting it. If only the deletion has failed, the one that is left over is not confirmed.
 */
export function confirmationsIn(snapshots: readonly RepositorySnapshot[]): ReadonlyMap<string, readonly string[]> {
  const tags = snapshots.flatMap((one) => (one.tags.includes(RECEIPT_TAG) ? one.tags : []));
  const tagged = new Set(snapshots.filter((one) => one.tags.includes(GOOD_TAG)).map(runTagOf));
  return new Map(
    tags.flatMap((tag) => {
      const [, run, size, files] = /^confirms=(\w+):(\d+):(\d+)$/.exec(tag) ?? [];
      return run === undefined || tagged.has(`run=${run}`)
        ? []
        : [[`run=${run}`, [GOOD_TAG, `size=${size}`, `files=${files}`]] as const];
    }),
  );
}

/** The snapshots as they will be once they are tagged. */
export function withConfirmedTags(snapshots: readonly RepositorySnapshot[]): readonly RepositorySnapshot[] {
  const confirmations = confirmationsIn(snapshots);
  return snapshots.map((one) => ({ ...one, tags: [...one.tags, ...(confirmations.get(runTagOf(one)) ?? [])] }));
}

/**
 * The tag that puts a new snapshot after the cluster's `earlier` ones, whatever its node's clock says. Other clusters'
 * verdicts count too, because they can be about the same backups.
 */
export function orderTag(earlier: readonly RepositorySnapshot[], clusterId: string): string {
  const related = earlier.filter((one) => isVerdict(one) || one.tags.includes(snapshotTag('cluster', clusterId)));
  const last = related.reduce((max, one) => Math.max(max, positionOf(one)), 0);
  return snapshotTag('after', last);
}

/** In the order in which they were taken. See decision 55. */
export function oldestFirst(snapshots: readonly RepositorySnapshot[]): readonly RepositorySnapshot[] {
  return snapshots
    .map((snapshot) => ({ snapshot, position: positionOf(snapshot) }))
    .sort((a, b) => a.position - b.position)
    .map(({ snapshot }) => snapshot);
}

/** A snapshot's sort key: its date, unless that would put it before a snapshot that already existed. */
function positionOf({ takenAtMs, tags }: RepositorySnapshot): number {
  const after = tags.find((tag) => /^after=\d{1,15}$/.test(tag))?.slice('after='.length);
  return after === undefined ? takenAtMs : Math.max(takenAtMs, Number(after) + 1);
}

/** The complete backups of volumes, oldest first. */
export function toVolumeSnapshots(snapshots: readonly RepositorySnapshot[]): readonly VolumeSnapshot[] {
  const sorted = oldestFirst(snapshots);
  const verdicts = sorted.filter(isVerdict);
  const positions = new Map(verdicts.flatMap(({ tags }, position) => tags.map((tag) => [tag, position] as const)));
  const withLatestVerdict = (one: VolumeSnapshot): VolumeSnapshot => {
    const [proof = -1, rejection = -1] = VERDICT_KINDS.map((kind) => positions.get(verdictTag(kind, one)));
    return proof === rejection ? one : { ...one, verified: proof > rejection };
  };
  return withConfirmedTags(sorted)
    .flatMap((one) => toVolumeSnapshot(one) ?? [])
    .map(withLatestVerdict);
}

function toVolumeSnapshot({ id, formerId, takenAtMs, tags }: RepositorySnapshot): VolumeSnapshot | undefined {
  const values = new Map(tags.flatMap(parseTag));
  const [volume, stack = ''] = [values.get('volume'), values.get('stack')];
  const method: BackupMethod | undefined = BACKUP_METHODS.find((one) => one === values.get('method'));
  if (!tags.includes(GOOD_TAG) || volume === undefined || method === undefined) return undefined;
  const count = (name: string): number => Number(/^\d{1,15}$/.exec(values.get(name) ?? '')?.[0] ?? 0);
  const [identity, setId, ran] = [values.get('identity'), values.get('set'), values.get('ran')];
  const labels = [...values].filter(([name]) => name.startsWith('label:'));
  const backup = values.get('backup');
  const partOf: StackBackupPart | undefined =
    backup === undefined
      ? undefined
      : {
          id: backup,
          count: count('parts'),
          key: values.get('key') ?? '',
          revision: count('revision'),
          revisionDigest: values.get('digest') ?? '',
          commit: values.get('commit') ?? '',
          ...(values.has('release') && { beforeRelease: count('release') }),
        };
  return {
    id,
    volume,
    takenAtMs,
    method,
    sizeBytes: count('size'),
    fileCount: count('files'),
    clusterId: values.get('cluster') ?? '',
    ...(stack === '' ? {} : { stack }),
    labels: Object.fromEntries(labels.map(([name, value]) => [name.slice('label:'.length), value])),
    ...(identity !== undefined && identity !== '' && { identity }),
    ...(values.has('generation') && { generation: count('generation') }),
    ...(setId !== undefined && { setId }),
    ...(formerId !== undefined && { formerId }),
    ...(values.has('allocated') && { allocatedBytes: count('allocated') }),
    ...(ran !== undefined && { runs: { items: ran.split('.').flatMap(parseRun) } }),
    ...(partOf && { partOf }),
  };
}

function parseRun(text: string): readonly CompletedRun[] {
  const [, serviceId, number, endedAtMs] = /^(\w+)-(\d{1,15})-(\d{1,15})$/.exec(text) ?? [];
  return serviceId === undefined ? [] : [{ serviceId, number: Number(number), endedAtMs: Number(endedAtMs) }];
}

/** Parses NAME=VALUE. Empty for any other form, because users may add tags of their own. */
function parseTag(tag: string): readonly (readonly [string, string])[] {
  const [, name, value = ''] = /^([^=]+)=(.*)$/.exec(tag) ?? [];
  try {
    return name === undefined ? [] : [[decodeURIComponent(name), decodeURIComponent(value)]];
  } catch {
    return [];
  }
}

/** Whether the snapshot has this ID, or had it before it was tagged. */
export function isSnapshot(
  { id, formerId }: Pick<VolumeSnapshot, 'id' | 'formerId'>,
  wanted: string | undefined,
): boolean {
  return wanted !== undefined && (id === wanted || formerId === wanted);
}

/**
 * The snapshot and those that were taken in the same stop. A backup that was interrupted and started over can have
 * several stops with one set ID. They are counted from the newest, because retention removes the oldest first.
 * `snapshots` are oldest first.
 */
export function setOf(snapshots: readonly VolumeSnapshot[], snapshot: VolumeSnapshot): readonly VolumeSnapshot[] {
  const members = snapshots.filter(({ setId }) => setId !== undefined && setId === snapshot.setId);
  const laterStopsOf = ({ volume, takenAtMs }: VolumeSnapshot): number => {
    const stops = new Set(members.flatMap((one) => (one.volume === volume ? one.takenAtMs : [])));
    return [...stops].reverse().indexOf(takenAtMs);
  };
  const others = members.filter(
    (one) => one.volume !== snapshot.volume && laterStopsOf(one) === laterStopsOf(snapshot),
  );
  return [snapshot, ...new Map(others.map((one) => [one.volume, one])).values()];
}

/** Whether a snapshot was taken of the same volume, and not of another with its name. */
function isOfCopy(snapshot: VolumeSnapshot, { clusterId, identity = '' }: SnapshotQuery): boolean {
  return (snapshot.identity ?? '') === identity && (identity !== '' || snapshot.clusterId === clusterId);
}

/** A cluster prefers its own backups, because another that shares the repository may have a volume of the same name. */
export function latestSnapshot(snapshots: readonly VolumeSnapshot[], query: SnapshotQuery): VolumeSnapshot | undefined {
  const own = snapshots.filter(({ clusterId }) => clusterId === query.clusterId);
  return own.findLast((one) => query.identity !== undefined && isOfCopy(one, query)) ?? own.at(-1) ?? snapshots.at(-1);
}

/**
 * Why a scheduled backup must not run: the volume looks freshly initialised, and its backup would become the one that a
 * restore picks. `snapshots` are those with the volume's name. `stack` is given for a backup of the whole stack.
 */
export function findTakeoverProblem(
  snapshots: readonly VolumeSnapshot[],
  query: SnapshotQuery,
  stack?: string,
): string | undefined {
  const latest = latestSnapshot(snapshots, query);
  if (latest === undefined || snapshots.some((one) => isOfCopy(one, query))) return undefined;
  const problem =
    latest.clusterId === query.clusterId
      ? `The volume "${query.volume}" was created again after its last backup, and has not been restored.`
      : `The repository has backups of the volume "${query.volume}" from another cluster, but none was restored here.`;
  const [noun, name] = stack === undefined ? ['volume', query.volume] : ['stack', stack];
  return (
    `${problem} Run "swarmctl ${noun} restore ${name}". ` +
    `If the present data is right, run "swarmctl ${noun} backup ${name}" once.`
  );
}

/** The snapshot to restore, among those of one volume. `reference` is the start of an ID, or empty for the latest. */
export function chooseSnapshot(
  snapshots: readonly VolumeSnapshot[],
  query: SnapshotQuery & { readonly reference: string },
): VolumeSnapshot | { readonly problem: string; readonly isAmbiguous?: boolean } {
  const { volume, reference, clusterId } = query;
  if (reference === '' || reference === 'latest') {
    const clusters = Map.groupBy(snapshots, (one) => one.clusterId);
    if (clusters.size > 1 && !clusters.has(clusterId)) {
      return { problem: describeClusters(volume, [...clusters.values()]), isAmbiguous: true };
    }
    const problem = `There is no backup of the volume "${volume}". Run "swarmctl volume backups" to list all.`;
    return latestSnapshot(snapshots, query) ?? { problem };
  }
  const [first, second] = snapshots.filter(
    ({ id, formerId = id }) => id.startsWith(reference) || formerId.startsWith(reference),
  );
  if (first !== undefined && second === undefined) return first;
  const amount = first === undefined ? 'no backup' : 'several backups';
  return {
    problem:
      `The volume "${volume}" has ${amount} whose ID starts with "${reference}". ` +
      `Run "swarmctl volume backups ${volume}" to list them.`,
  };
}

export function shortSnapshotId(id: string): string {
  return id.slice(0, SHORT_ID_LENGTH);
}

function describeClusters(volume: string, clusters: readonly (readonly VolumeSnapshot[])[]): string {
  const latest = clusters
    .flatMap((own) => own.slice(-1))
    .map(({ id, clusterId, takenAtMs }) => `${shortSnapshotId(id)} of cluster ${clusterId} (${minuteOf(takenAtMs)})`);
  return (
    `${clusters.length} other clusters have backups of a volume "${volume}". Their latest are ${latest.join(', ')}. ` +
    'Choose one with --snapshot ID.'
  );
}
