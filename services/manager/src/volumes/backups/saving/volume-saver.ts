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
import { measureVolumes } from '../../local-volumes/checks/free-space.ts';
import { OperationFailure } from '../../local-volumes/operation-errors.ts';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { BACKUP_STATE } from '../../local-volumes/operations/operation-state.ts';
import { volumeKeyOf } from '../../local-volumes/volume-keys.ts';
import { dumpOutput, findDumpTask } from '../dumps/dump-output.ts';
import { kindsOf } from '../commands/path-kinds.ts';
import { commandsOf } from '../recipes/policy-commands.ts';
import type { RepositoryTurns } from '../restic/repository-turns.ts';
import { savedAtMs, vanished } from '../restic/opening.ts';
import { resticOf } from '../restic/operation-restic.ts';
import type { Restic } from '../restic/restic.ts';
import { type Draft, DUMP_FILE, type SaveOptions, SnapshotWriter, type VolumePass } from '../restic/snapshot-writer.ts';
import { policyOf } from '../policies/volume-policies.ts';

/** What the snapshots of a stack's backup have in common. */
export type WholeBackup = Omit<StackBackupPart, 'key'>;

interface SavedVolume {
  readonly volume: string;
  /** It was named or has a policy. The others are only saved with it, and cannot make the backup fail a check. */
  readonly isRequested: boolean;
  /** Its last backup, or the one that a restore would pick if it has none. */
  readonly latest: VolumeSnapshot | undefined;
  /** A snapshot whose unchanged files need not be read again. */
  readonly parent: string | undefined;
  readonly optionsFor: (method: BackupMethod) => SaveOptions;
}

/** Writes the snapshots of one part of a backup. They do not count until the backup commits them. */
export class VolumeSaver {
  readonly run: OperationRun;
  readonly method: BackupMethod;
  readonly writer: SnapshotWriter;
  readonly notes: string[] = [];
  /** The latest pass over each volume, in the operation's order. */
  drafts: readonly Draft[] = [];
  private readonly volumes: readonly SavedVolume[];

  private constructor(run: OperationRun, writer: SnapshotWriter, volumes: readonly SavedVolume[]) {
    this.run = run;
    this.method = BACKUP_STATE.read(run.operation).method;
    this.writer = writer;
    this.volumes = volumes;
  }

  /** `found` is what the repository has. Fails if a backup would hide that earlier data or backups are gone. */
  static async plan(
    run: OperationRun,
    turns: RepositoryTurns,
    found: readonly RepositorySnapshot[],
    whole: WholeBackup | undefined,
  ): Promise<VolumeSaver> {
    const restic = resticOf(run, run.operation.sourceNodeId);
    const writer = new SnapshotWriter({ ...run.context, turns }, restic, found, run.reportWait.bind(run));
    return new VolumeSaver(run, writer, await planVolumes(run, restic, toVolumeSnapshots(found), whole));
  }

  /** Reads the files while they are in use. */
  saveFiles(): Promise<void> {
    const kind = this.method === 'live' ? 'live' : 'first';
    return this.savePass(this.method, ({ parent }) => ({ kind, parent }));
  }

  /** Reads again what has changed since `saveFiles`. */
  saveChanges(method: 'pause' | 'stop'): Promise<void> {
    const isPaused = method === 'pause';
    return this.savePass(method, (_, at) => ({
      kind: 'final',
      first: mustExist(this.drafts[at], 'a first pass'),
      isPaused,
    }));
  }

  async saveDump(): Promise<void> {
    const { run, notes } = this;
    const { volume, optionsFor } = mustExist(this.volumes[0], "the backup's volume");
    const found = policyOf(run.view, volume);
    const { dump } = commandsOf(found?.policy);
    if (found === undefined || dump.length === 0) {
      throw new OperationFailure("The volume's dump command has been removed. Try again with another method.");
    }
    const task = await findDumpTask(run, volume, found);
    async function* produce(signal: AbortSignal): AsyncGenerator<Buffer> {
      if ((yield* dumpOutput(run, task, dump, signal)) === 'unknown') notes.push(uncheckedDump(run, volume));
    }
    this.drafts = [await this.writer.saveStream(DUMP_FILE, produce, optionsFor('dump'))];
  }

  /** Throws OperationFailure if a volume has lost all of its files. */
  checkContents(): void {
    const { operation } = this.run;
    for (const [index, { volume, isRequested, latest }] of this.volumes.entries()) {
      if (!isRequested || this.drafts[index]?.fileCount !== 0 || BACKUP_STATE.read(operation).allowsEmpty) continue;
      if ((latest?.fileCount ?? 0) !== 0) throw emptied(this.run, volume);
      if (!operation.stack) this.notes.push(`The volume "${volume}" has no files. Check where its service writes.`);
    }
  }

  private async savePass(method: BackupMethod, passOf: (one: SavedVolume, at: number) => VolumePass): Promise<void> {
    const drafts: Draft[] = [];
    for (const [at, one] of this.volumes.entries()) {
      drafts.push(await this.writer.saveVolume(one.volume, passOf(one, at), one.optionsFor(method)));
    }
    this.drafts = drafts;
  }
}

async function planVolumes(
  run: OperationRun,
  restic: Restic,
  all: readonly VolumeSnapshot[],
  whole: WholeBackup | undefined,
): Promise<readonly SavedVolume[]> {
  const { view, operation } = run;
  const request = BACKUP_STATE.read(operation);
  const stack = operation.stack?.name;
  const clusterId = view.cluster()?.id ?? '';
  const labels = await Promise.all(operation.volumes.map((volume) => labelsOf(run, volume)));
  const sizes = request.method === 'dump' ? [] : await measureVolumes(run);
  return operation.volumes.map((volume, index) => {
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
      labels: labels[index] ?? {},
      ...(pin.stack !== undefined && { stack: pin.stack }),
      ...(generation !== undefined && { generation }),
      ...(operation.volumes.length > 1 && { setId: operation.id }),
      ...(whole && stack !== undefined && { partOf: { ...whole, key: volumeKeyOf(view, stack, volume) } }),
      ...(sizes[index] !== undefined && { allocatedBytes: sizes[index] }),
    };
    const optionsFor = (method: BackupMethod): SaveOptions => ({
      tags: volumeTags({ ...facts, method, runs: { items: runsInVolume(view, pin) } }),
      onProgress: run.report.bind(run),
    });
    return { volume, isRequested, latest: latestSnapshot(snapshots, query), parent, optionsFor };
  });
}

async function labelsOf(run: OperationRun, volume: string): Promise<Readonly<Record<string, string>>> {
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

function uncheckedDump({ operation: { stack } }: OperationRun, volume: string): string {
  const command = stack ? `stack verify ${stack.name}` : `volume verify ${volume}`;
  return (
    'Skep cannot check that a dump of this format is complete, and relies on the dump command to report errors. ' +
    `To test it, run "swarmctl ${command}".`
  );
}
