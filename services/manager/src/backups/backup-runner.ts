import { mustExist } from '@skep/base';
import type { VolumeOperation, VolumePin, VolumeSnapshot } from '@skep/contracts';
import {
  findTakeoverProblem,
  latestSnapshot,
  seriesTags,
  snapshotTag,
  toVolumeSnapshots,
  volumeTags,
} from '@skep/objects';
import { OperationFailure } from '../volume-data/operation-errors.ts';
import type { OperationRun, OperationRunner } from '../volume-data/operations/operation-run.ts';
import { resumeUsers, stopUsers } from '../volume-data/operations/volume-users.ts';
import { dumpOutput, findDumpTask } from './dump-output.ts';
import { toBackupParameters } from './operation-parameters.ts';
import { unpauseUsers, whilePaused } from './paused-users.ts';
import type { RepositoryTurns } from './repository-turns.ts';
import { repositoryOf } from './restic/repository.ts';
import { Restic } from './restic/restic.ts';
import { type Draft, DUMP_FILE, type SaveOptions, SnapshotSeries } from './restic/snapshot-series.ts';
import { policyOf } from './volume-policies.ts';

interface Attempt {
  readonly run: OperationRun;
  readonly volume: string;
  readonly series: SnapshotSeries;
  readonly options: SaveOptions;
  /** This cluster's good snapshots of the volume, oldest first. */
  readonly earlier: readonly VolumeSnapshot[];
}

/** An interrupted backup lets the volume's users run again, and starts over. */
export function backupRunner(turns: RepositoryTurns): OperationRunner {
  return {
    kind: 'backup',
    nodesNeeded: ({ sourceNodeId, parameters }) => (parameters['snapshot'] === undefined ? [sourceNodeId] : []),
    run: async (run) => {
      if (run.operation.parameters['snapshot'] !== undefined) return;
      await releaseUsers(run);
      await turns.writing.hold(run.signal, () => backUp(run));
    },
    cleanUp: unpauseUsers,
    conclude: withBackupResult,
  };
}

/** Notes an ended backup in the volume's status. A cancelled one changes nothing. */
export function withBackupResult(pin: VolumePin, { state, error, endedAtMs }: VolumeOperation): VolumePin {
  const { error: _, ...status } = pin.backup ?? {};
  if (state === 'cancelled') return pin;
  return { ...pin, backup: state === 'failed' ? { ...status, error } : { ...status, succeededAtMs: endedAtMs } };
}

export function resticOf(run: OperationRun, nodeId: string): Restic {
  const options = { signal: run.signal, confirm: () => run.confirmLeadership() };
  return new Restic(run.context.pool.engine(nodeId), repositoryOf(run.view), run.operation.id, options);
}

async function releaseUsers(run: OperationRun): Promise<void> {
  if (run.operation.stopsUsers) await resumeUsers(run);
  if ((run.operation.parameters['paused'] ?? '') === '') return;
  await unpauseUsers(run);
  await run.save({ parameters: { paused: '' } });
}

async function backUp(run: OperationRun): Promise<void> {
  const { view, operation } = run;
  const { method, isScheduled, allowsEmpty } = toBackupParameters(operation);
  const volume = mustExist(operation.volumes[0], "the backup's volume");
  const { stack, backup } = view.get('pin', volume) ?? {};
  const identity = { volume, clusterId: view.cluster()?.id ?? '', ...(stack !== undefined && { stack }) };
  await run.save({ phase: 'preparing' });
  const restic = resticOf(run, operation.sourceNodeId);
  const labels = await labelsOf(run, volume);
  const series = new SnapshotSeries(run.context, restic, seriesTags(identity));
  const found = await restic.open([snapshotTag('volume', volume), snapshotTag('stack', stack ?? '')]);
  const snapshots = toVolumeSnapshots(found ?? []);
  const takeover = findTakeoverProblem(snapshots, identity.clusterId);
  if (takeover !== undefined && isScheduled && backup?.restoredAtMs === undefined) throw new OperationFailure(takeover);
  const untidy = await series.forgetUnfinished(found ?? []);
  const options = { tags: volumeTags({ ...identity, method, labels }), onProgress: run.report.bind(run) };
  const earlier = snapshots.filter(({ clusterId }) => clusterId === identity.clusterId);
  const attempt = { run, volume, series, options, earlier };
  const [draft, firstPass] = method === 'dump' ? [await saveDump(attempt)] : await saveFiles(attempt, method);
  if (draft.fileCount === 0 && !allowsEmpty && (latestSnapshot(snapshots, identity.clusterId)?.fileCount ?? 0) > 0) {
    throw new OperationFailure(
      `The volume has no files on node ${restic.engine.name}, but its previous backup had some. ` +
        `Restore it, or run "swarmctl volume backup --allow-empty ${volume}" if it is meant to be empty.`,
    );
  }
  await run.save({ phase: 'finishing' });
  const snapshot = await series.commit(draft);
  const created = found === undefined ? `Created the repository ${restic.repository.address}.` : undefined;
  await run.save({ parameters: { snapshot, size: String(draft.sizeBytes) }, notes: defined(created, untidy) });
  // A backup taken by hand after an accident must not displace that day's scheduled one.
  const policy = policyOf(view, volume)?.policy;
  const retention = isScheduled || policy?.schedule === undefined ? policy?.retention : undefined;
  const notes = defined(
    await series.forget(defined(firstPass?.snapshotId)),
    retention && (await series.retain(retention)),
  );
  if (notes.length > 0) await run.save({ notes });
}

async function labelsOf(run: OperationRun, volume: string): Promise<Readonly<Record<string, string>>> {
  const node = run.node(run.operation.sourceNodeId);
  const found = await node.inspect(volume);
  if (found !== undefined) return found.labels;
  throw new OperationFailure(
    `The volume does not exist on node ${node.name}. Run "swarmctl volume inspect ${volume}".`,
  );
}

async function saveDump({ run, volume, series, options }: Attempt): Promise<Draft> {
  const found = policyOf(run.view, volume);
  if (found === undefined || found.policy.dumpCommand.length === 0) {
    throw new OperationFailure("The volume's dump command has been removed. Try again with another method.");
  }
  const task = await findDumpTask(run, volume, found);
  await run.save({ phase: 'dumping' });
  return series.saveStream(DUMP_FILE, (signal) => dumpOutput(run, task, found.policy.dumpCommand, signal), options);
}

/** The snapshot, and that of a first pass which uploaded most of the data while the users still ran. */
async function saveFiles(
  { run, volume, series, options, earlier }: Attempt,
  method: 'stop' | 'pause' | 'live',
): Promise<readonly [Draft, Draft?]> {
  // A file that changed while it was read can look unchanged afterwards, so a live copy is no parent for a safe one.
  const parent = earlier.findLast((one) => ['stop', 'pause', method].includes(one.method))?.id;
  const copy = (): Promise<Draft> => series.saveVolume(volume, { ...options, parent, pass: 'final' });
  await run.save({ phase: 'copying' });
  if (method === 'live') return [await series.saveVolume(volume, { ...options, parent })];
  const firstPass = await series.saveVolume(volume, { ...options, parent, pass: 'first' });
  if (method === 'stop') {
    await run.save({ phase: 'stopping' });
    await stopUsers(run, 'stop');
    await run.save({ phase: 'final-copy' });
  }
  const draft = await (method === 'stop' ? copy() : whilePaused(run, copy));
  await releaseUsers(run);
  return [draft, firstPass];
}

function defined(...texts: readonly (string | undefined)[]): readonly string[] {
  return texts.filter((text) => text !== undefined);
}
