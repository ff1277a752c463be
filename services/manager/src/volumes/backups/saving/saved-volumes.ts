// What a backup knows about its volumes before it reads them.
import { mustExist } from '@skep/base';
import type { BackupMethod, StackBackupPart, VolumeSnapshot } from '@skep/contracts';
import {
  currentCopyOf,
  findTakeoverProblem,
  latestSnapshot,
  minuteOf,
  type RepositorySnapshot,
  toVolumeSnapshots,
  volumeTags,
} from '@skep/objects';
import { runsInVolume } from '@skep/orchestration';
import { OperationFailure } from '../../local-volumes/operation-errors.ts';
import { allSettled, type OperationGroup } from '../../local-volumes/operations/operation-group.ts';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { BACKUP_STATE, type Labels } from '../../local-volumes/operations/operation-state.ts';
import { volumeKeyOf } from '../../local-volumes/volume-keys.ts';
import { kindsOf } from '../commands/path-kinds.ts';
import { policyOf } from '../policies/volume-policies.ts';
import { savedAtMs, vanished } from '../restic/opening.ts';
import { resticOf } from '../restic/operation-restic.ts';
import type { RepositoryTurns } from '../restic/repository-turns.ts';
import type { Restic } from '../restic/restic.ts';
import { type Draft, SnapshotWriter } from '../restic/snapshot-writer.ts';
import { type VolumeWatcher, volumeWatchers } from './volume-watcher.ts';

/** What the snapshots of a stack's backup have in common. */
export type WholeBackup = Omit<StackBackupPart, 'key'>;

/** A volume as its node has it. One that is dumped is not measured, and has no watcher. */
interface SourceVolume {
  readonly run: OperationRun;
  readonly name: string;
  readonly method: BackupMethod;
  readonly labels: Labels;
  readonly watcher?: VolumeWatcher;
  readonly allocatedBytes: number;
  /** With its folders. Unset if the volume is large. */
  readonly fileCount?: number;
}

export interface SavedVolume extends SourceVolume {
  readonly writer: SnapshotWriter;
  /** It was named or has a policy. The others are only saved with it, and cannot make the backup fail a check. */
  readonly isRequested: boolean;
  /** Its last backup, or the one that a restore would pick if it has none. */
  readonly latest: VolumeSnapshot | undefined;
  /** A snapshot whose unchanged files need not be read again. */
  readonly parent: string | undefined;
  /** Those of a snapshot that is taken now. */
  readonly tagsFor: (method: BackupMethod) => readonly string[];
  readonly notes: string[];
  /** The latest pass over it. */
  draft: Draft | undefined;
}

interface Surroundings {
  readonly turns: RepositoryTurns;
  /** What the repository has. */
  readonly found: readonly RepositorySnapshot[];
  readonly whole: WholeBackup | undefined;
}

/** Starts a watcher on each node. Fails if a volume is missing. */
export async function examineVolumes({ parts }: OperationGroup): Promise<readonly SourceVolume[]> {
  const volumes = await allSettled(
    parts.flatMap((run) => {
      const { method } = BACKUP_STATE.read(run.operation);
      const describe = async (name: string): Promise<SourceVolume> => {
        return { run, name, method, labels: await labelsOf(run, name), allocatedBytes: 0 };
      };
      return run.operation.volumes.map(describe);
    }),
  );
  const byNode = Map.groupBy(
    volumes.filter(({ method }) => method !== 'dump'),
    ({ run }) => run.operation.sourceNodeId,
  );
  const watched = (await allSettled([...byNode.values()].map(watch))).flat();
  return volumes.map((volume) => watched.find(({ name }) => name === volume.name) ?? volume);
}

async function watch(volumes: readonly SourceVolume[]): Promise<readonly SourceVolume[]> {
  const names = volumes.map(({ name }) => name);
  const watcher = await volumeWatchers.start(mustExist(volumes[0], "a node's volume").run, names);
  const lines = await watcher.ask('weigh', names);
  return volumes.map((volume, at) => {
    const [, kibibytes = 0, count] = /^(\d+) (\d+)?/.exec(lines[at] ?? '') ?? [];
    return { ...volume, watcher, allocatedBytes: 1024 * Number(kibibytes), ...(count && { fileCount: Number(count) }) };
  });
}

/** Fails if a backup would hide that earlier data or backups are gone. */
export function planVolumes(sources: readonly SourceVolume[], { turns, found, whole }: Surroundings): SavedVolume[] {
  const all = toVolumeSnapshots(found);
  return [...Map.groupBy(sources, ({ run }) => run)].flatMap(([run, own]) => {
    const restic = resticOf(run, run.operation.sourceNodeId);
    const writer = new SnapshotWriter({ ...run.context, turns }, restic, found, run.reportWait.bind(run));
    return own.map((source) => ({
      ...source,
      ...planVolume(source, restic, all, whole),
      writer,
      notes: [],
      draft: undefined,
    }));
  });
}

/** Throws OperationFailure if the volume has lost all of its files. */
export function checkContents({ run, name, isRequested, latest, draft, notes }: SavedVolume): void {
  if (!isRequested || draft?.fileCount !== 0 || BACKUP_STATE.read(run.operation).allowsEmpty) return;
  if ((latest?.fileCount ?? 0) !== 0) throw emptied(run, name);
  if (!run.operation.stack) notes.push(`The volume "${name}" has no files. Check where its service writes.`);
}

function planVolume(
  { run, name: volume, labels, allocatedBytes, watcher }: SourceVolume,
  restic: Restic,
  all: readonly VolumeSnapshot[],
  whole: WholeBackup | undefined,
): Pick<SavedVolume, 'isRequested' | 'latest' | 'parent' | 'tagsFor'> {
  const { view, operation } = run;
  const request = BACKUP_STATE.read(operation);
  const stack = operation.stack?.name;
  const clusterId = view.cluster()?.id ?? '';
  const pin = mustExist(view.get('pin', volume), 'the pin of an operation');
  const { identity = '', generation } = currentCopyOf(pin) ?? {};
  const snapshots = all.filter((one) => one.volume === volume && one.stack === pin.stack);
  const query = { volume, clusterId, identity };
  const isRequested = (stack === undefined && volume === request.volume) || policyOf(view, volume) !== undefined;
  const lastAtMs = savedAtMs(view, restic, pin);
  if (isRequested && lastAtMs !== undefined && !all.some((one) => one.volume === volume)) {
    throw vanished(restic, `has no backup of the volume "${volume}", although it had one at ${minuteOf(lastAtMs)}.`);
  }
  const takeover = findTakeoverProblem(snapshots, query, stack);
  if (takeover !== undefined && isRequested && request.isScheduled && pin.backup?.restoredAtMs === undefined) {
    throw new OperationFailure(takeover);
  }
  // A file that changed while it was read can look unchanged afterwards, so a live copy is no parent for a safe one.
  const parent = snapshots.findLast(
    (one) => one.clusterId === clusterId && ['stop', 'pause', request.method].includes(one.method),
  )?.id;
  const facts = {
    ...query,
    labels,
    ...(pin.stack !== undefined && { stack: pin.stack }),
    ...(generation !== undefined && { generation }),
    ...(operation.volumes.length > 1 && { setId: operation.id }),
    ...(whole && stack !== undefined && { partOf: { ...whole, key: volumeKeyOf(view, stack, volume) } }),
    ...(watcher && { allocatedBytes }),
  };
  const tagsFor = (method: BackupMethod): readonly string[] =>
    volumeTags({ ...facts, method, runs: { items: runsInVolume(view, pin) } });
  return { isRequested, latest: latestSnapshot(snapshots, query), parent, tagsFor };
}

async function labelsOf(run: OperationRun, volume: string): Promise<Labels> {
  const node = run.node(run.operation.sourceNodeId);
  const found = await node.inspect(volume);
  if (found === undefined) {
    throw new OperationFailure(
      `The volume "${volume}" does not exist on node ${node.name}. Run "swarmctl volume inspect ${volume}".`,
    );
  }
  const [kind] = await kindsOf(run, run.operation.sourceNodeId, found.hostPath === undefined ? [] : [found.hostPath]);
  if (kind !== 'missing') return found.labels;
  throw new OperationFailure(
    `The folder ${found.hostPath} is gone from node ${node.name}. ` +
      `Run "swarmctl volume restore ${volume}", or create it again.`,
  );
}

function emptied(run: OperationRun, volume: string): OperationFailure {
  const { stack, sourceNodeId } = run.operation;
  const command = stack ? `stack backup --allow-empty ${stack.name}` : `volume backup --allow-empty ${volume}`;
  return new OperationFailure(
    `The volume "${volume}" has no files on node ${run.node(sourceNodeId).name}, but its previous backup had some. ` +
      `Restore it, or run "swarmctl ${command}" if it is meant to be empty.` +
      (stack ? ' "x-backup: false" leaves a volume out.' : ''),
  );
}
