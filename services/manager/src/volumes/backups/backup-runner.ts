import { mustExist } from '@skep/base';
import type { BackupMethod, VolumeOperation, VolumePin, VolumeSnapshot } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import {
  currentCopyOf,
  findTakeoverProblem,
  findUntagged,
  latestSnapshot,
  minuteOf,
  repositorySinceMs,
  toVolumeSnapshots,
  volumeTags,
} from '@skep/objects';
import { runsInVolume } from '@skep/orchestration';
import { measureVolumes } from '../local-volumes/checks/free-space.ts';
import { secureImages } from '../local-volumes/checks/service-images.ts';
import { identifyCopies } from '../local-volumes/copies/identify.ts';
import { OperationFailure } from '../local-volumes/operation-errors.ts';
import type { OperationRun, OperationRunner } from '../local-volumes/operations/operation-run.ts';
import { BACKUP_STATE, type BackupRequest } from '../local-volumes/operations/operation-state.ts';
import { holdsUsersSinceMs, isInPhase } from '../local-volumes/operations/phases.ts';
import { awaitServices } from '../local-volumes/operations/service-verdict.ts';
import { UnsafeStop, takeStopTurn } from '../local-volumes/operations/stop-turn.ts';
import { awaitStopped, checkStoppable, resumeUsers } from '../local-volumes/operations/volume-users.ts';
import { dumpOutput, findDumpTask } from './dump-output.ts';
import { unpauseUsers, whilePaused } from './paused-containers.ts';
import { commandsOf } from './recipes/policy-commands.ts';
import type { RepositoryTurns } from './repository-turns.ts';
import { openRepository, savedAtMs, vanished } from './restic/opening.ts';
import { resticOf } from './restic/operation-restic.ts';
import { type Restic, ResticFailure } from './restic/restic.ts';
import { type Draft, DUMP_FILE, type SaveOptions, SnapshotWriter } from './restic/snapshot-writer.ts';
import { tidyRepository } from './restic/tidying.ts';
import { policyOf } from './volume-policies.ts';

/** A smaller difference does not matter for the age of a backup. */
const CLOCK_SKEW_MS_MIN = 5 * 60_000;
const UNTAGGED = 'The backup is complete. It may be listed under a new ID later. Both IDs work.';

/** One volume of a backup. */
interface Part {
  readonly volume: string;
  /** It was named or has a policy. The others are only saved with it, and cannot make the backup fail a check. */
  readonly isRequested: boolean;
  /** Its last backup, or the one that a restore would pick if it has none. */
  readonly latest: VolumeSnapshot | undefined;
  /** A snapshot whose unchanged files need not be read again. */
  readonly parent: string | undefined;
  readonly optionsFor: (method: BackupMethod) => SaveOptions;
}

/** An interrupted backup lets the volumes' users run again, and starts over. */
export function backupRunner(turns: RepositoryTurns): OperationRunner {
  return {
    kind: 'backup',
    run: async (run) => {
      if (BACKUP_STATE.read(run.operation).snapshotId === '') {
        await releaseUsers(run);
        await turns.share(run.signal, () => backUp(run, turns));
      }
      if (!isInPhase(run.operation, 'starting')) await tidy(run, turns);
      if (run.operation.stoppedAtMs !== undefined) await judgeServices(run);
      await compareClocks(run);
    },
    cleanUp: unpauseUsers,
    conclude: (pin, operation) => withBackupResult(withIdNote(pin, operation), operation),
  };
}

/** Notes an ended backup in the volume's status. A cancelled one changes nothing. */
export function withBackupResult(pin: VolumePin, operation: VolumeOperation): VolumePin {
  const { state, error, quoted, endedAtMs, sourceNodeId: nodeId } = operation;
  const { error: _, quoted: __, ...status } = pin.backup ?? {};
  if (state === 'cancelled') return pin;
  if (state === 'failed') return { ...pin, backup: { ...status, error, ...(quoted && { quoted }) } };
  const { isUntidy, appliesRetention, clockSkewMs } = BACKUP_STATE.read(operation);
  const leftOver = isUntidy && { untidy: true, ...(appliesRetention && { retentionDue: true }) };
  const { clockSkewMs: _formerSkewMs, ...undated } = status;
  const date = { succeededAtMs: endedAtMs, ...(clockSkewMs !== 0 && { clockSkewMs }) };
  return { ...pin, backup: { ...undated, ...date, nodeId, ...leftOver } };
}

/** Tagging gives a snapshot a new ID. The node may be lost before the backup has learnt it. */
function withIdNote(pin: VolumePin, ended: VolumeOperation): VolumePin {
  if (ended.state !== 'succeeded' || !BACKUP_STATE.read(ended).isUntagged) return pin;
  const earlier = pin.history?.items.slice(1) ?? [];
  return { ...pin, history: { items: [{ ...ended, notes: [...ended.notes, UNTAGGED] }, ...earlier] } };
}

async function judgeServices(run: OperationRun): Promise<void> {
  await run.save({ phase: 'starting' });
  const { unhealthy } = await awaitServices(run, false);
  await run.save({ parameters: BACKUP_STATE.write({ isJudged: true }), ...(unhealthy !== '' && { unhealthy }) });
}

/** The leader dates the backup, and the node its snapshot. Nothing tells which is right, so both dates are kept. */
async function compareClocks(run: OperationRun): Promise<void> {
  try {
    const nodeTimeMs = await run.node(run.operation.sourceNodeId).wallTimeMs();
    const clockSkewMs = Math.round(nodeTimeMs - run.context.clock.wallTimeMs());
    if (Math.abs(clockSkewMs) >= CLOCK_SKEW_MS_MIN) await run.save({ parameters: BACKUP_STATE.write({ clockSkewMs }) });
  } catch (error) {
    // The backup is complete, and does not wait for a lost node.
    if (!(error instanceof DockerError)) throw error;
  }
}

async function releaseUsers(run: OperationRun): Promise<void> {
  if (run.operation.stopsUsers) await resumeUsers(run);
  if (BACKUP_STATE.read(run.operation).pausedIds.length === 0 && holdsUsersSinceMs(run.operation) === undefined) return;
  await unpauseUsers(run);
  await run.save({ holdsUsers: false, parameters: BACKUP_STATE.write({ pausedIds: [] }) });
}

async function backUp(run: OperationRun, turns: RepositoryTurns): Promise<void> {
  const { view, operation } = run;
  const request = BACKUP_STATE.read(operation);
  await run.save({ phase: 'preparing' });
  const restic = resticOf(run, operation.sourceNodeId);
  const sinceMs = repositorySinceMs(view.cluster());
  const [found] = await Promise.all([openRepository(view, restic), identifyCopies(run)]);
  const writer = new SnapshotWriter({ ...run.context, turns }, restic, found ?? [], run.reportWait.bind(run));
  const parts = await planParts(run, restic, toVolumeSnapshots(found ?? []), request);
  const notes = found === undefined ? [`Created the repository ${restic.repository.address}.`] : [];
  const dump = request.method === 'dump' ? await saveDump(run, writer, parts) : undefined;
  const drafts = dump ? [dump.draft] : await saveFiles(run, writer, parts);
  if (dump?.isFormatKnown === false) notes.push(uncheckedDump(request.volume));
  for (const [index, { volume, isRequested, latest }] of parts.entries()) {
    if (!isRequested || drafts[index]?.fileCount !== 0 || request.allowsEmpty) continue;
    if ((latest?.fileCount ?? 0) === 0)
      notes.push(`The volume "${volume}" has no files. Check where its service writes.`);
    else throw emptied(volume, restic);
  }
  await run.save({ phase: 'finishing' });
  await writer.commit(view.cluster()?.id ?? '', drafts);
  const { snapshotId, sizeBytes } = mustExist(drafts[operation.volumes.indexOf(request.volume)], 'the named volume');
  // A backup taken by hand after an accident must not displace that day's scheduled one.
  const appliesRetention =
    request.isScheduled || parts.every(({ volume }) => policyOf(view, volume)?.policy.schedule === undefined);
  const others = operation.volumes.filter((volume) => volume !== request.volume);
  await run.save(
    {
      phase: 'tidying',
      parameters: BACKUP_STATE.write({ snapshotId, sizeBytes, isUntagged: true, isUntidy: true, appliesRetention }),
      notes: [...notes, ...others.map((volume) => `The volume "${volume}" was saved in the same stop.`)],
    },
    (pin) => withOrigin(pin, sinceMs),
  );
}

/** Notes which copy was saved, and in which repository. */
function withOrigin(pin: VolumePin, sinceMs: number): VolumePin {
  const copy = currentCopyOf(pin);
  return {
    ...pin,
    backup: { ...pin.backup, repositorySinceMs: sinceMs, ...(copy && { generation: copy.generation }) },
  };
}

/** Fails if a backup would hide that earlier data or backups are gone. */
async function planParts(
  run: OperationRun,
  restic: Restic,
  all: readonly VolumeSnapshot[],
  request: BackupRequest,
): Promise<readonly Part[]> {
  const { view, operation } = run;
  const clusterId = view.cluster()?.id ?? '';
  const labels = await Promise.all(operation.volumes.map((volume) => labelsOf(run, volume)));
  const sizes = request.method === 'dump' ? [] : await measureVolumes(run);
  return operation.volumes.map((volume, index) => {
    const pin = mustExist(view.get('pin', volume), 'the pin of an operation');
    const { identity = '', generation } = currentCopyOf(pin) ?? {};
    const snapshots = all.filter((one) => one.volume === volume && one.stack === pin.stack);
    const query = { volume, clusterId, identity };
    const isRequested = volume === request.volume || policyOf(view, volume) !== undefined;
    const lastAtMs = savedAtMs(view, restic, pin);
    if (isRequested && lastAtMs !== undefined && !all.some((one) => one.volume === volume)) {
      throw vanished(restic, `has no backup of the volume "${volume}", although it had one at ${minuteOf(lastAtMs)}.`);
    }
    const takeover = findTakeoverProblem(snapshots, query);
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
  if (found !== undefined) return found.labels;
  throw new OperationFailure(
    `The volume "${volume}" does not exist on node ${node.name}. Run "swarmctl volume inspect ${volume}".`,
  );
}

function emptied(volume: string, restic: Restic): OperationFailure {
  return new OperationFailure(
    `The volume "${volume}" has no files on node ${restic.engine.name}, but its previous backup had some. ` +
      `Restore it, or run "swarmctl volume backup --allow-empty ${volume}" if it is meant to be empty.`,
  );
}

function uncheckedDump(volume: string): string {
  return (
    'Skep cannot check that a dump of this format is complete, and relies on the dump command to report errors. ' +
    `To test it, run "swarmctl volume verify ${volume}".`
  );
}

async function saveDump(
  run: OperationRun,
  writer: SnapshotWriter,
  [part]: readonly Part[],
): Promise<{ readonly draft: Draft; readonly isFormatKnown: boolean }> {
  const { volume, optionsFor } = mustExist(part, "the backup's volume");
  const found = policyOf(run.view, volume);
  const { dump } = commandsOf(found?.policy);
  if (found === undefined || dump.length === 0) {
    throw new OperationFailure("The volume's dump command has been removed. Try again with another method.");
  }
  const task = await findDumpTask(run, volume, found);
  await run.save({ phase: 'dumping' });
  let isFormatKnown = true;
  async function* produce(signal: AbortSignal): AsyncGenerator<Buffer> {
    isFormatKnown = (yield* dumpOutput(run, task, dump, signal)) !== 'unknown';
  }
  const draft = await writer.saveStream(DUMP_FILE, produce, optionsFor('dump'));
  return { draft, isFormatKnown };
}

/** A first pass uploads most of the data while the users still run. */
async function saveFiles(run: OperationRun, writer: SnapshotWriter, parts: readonly Part[]): Promise<readonly Draft[]> {
  const { method } = BACKUP_STATE.read(run.operation);
  const kind = method === 'live' ? 'live' : 'first';
  await run.save({ phase: 'copying' });
  const firsts: Draft[] = [];
  for (const { volume, parent, optionsFor } of parts) {
    firsts.push(await writer.saveVolume(volume, { kind, parent }, optionsFor(method)));
  }
  if (method === 'live') return firsts;
  await run.save({ phase: 'stopping' });
  const isPaused = method === 'pause' || !(await maybeStop(run));
  const copyRest = async (): Promise<readonly Draft[]> => {
    const finals: Draft[] = [];
    for (const [index, { volume, optionsFor }] of parts.entries()) {
      const pass = { kind: 'final', first: mustExist(firsts[index], 'a first pass'), isPaused } as const;
      finals.push(await writer.saveVolume(volume, pass, optionsFor(isPaused ? 'pause' : 'stop')));
    }
    return finals;
  };
  const drafts = await (isPaused ? whilePaused(run, copyRest) : copyRest());
  await releaseUsers(run);
  return drafts;
}

/** False if a stop would do harm that a pause does not. */
async function maybeStop(run: OperationRun): Promise<boolean> {
  const { sourceNodeId, volumes } = run.operation;
  await checkStoppable(run, 'stop');
  await secureImages(run, sourceNodeId, volumes);
  try {
    await takeStopTurn(run, 'stop');
  } catch (error) {
    if (!(error instanceof UnsafeStop)) throw error;
    await run.save({ notes: [`The volume's users were paused instead of stopped. ${error.message}`] });
    return false;
  }
  await awaitStopped(run, 'stop');
  await run.save({ phase: 'final-copy' });
  return true;
}

/** What it cannot do now is left to the leader's upkeep of the repository. */
async function tidy(run: OperationRun, turns: RepositoryTurns): Promise<void> {
  const { view, operation, context } = run;
  const { snapshotId: snapshot, appliesRetention } = BACKUP_STATE.read(operation);
  const restic = resticOf(run, operation.sourceNodeId);
  try {
    const due = appliesRetention ? operation.volumes : [];
    const { isComplete, snapshots } = await tidyRepository({ ...context, turns }, restic, due);
    const own = snapshots.find(({ id, formerId = id }) => id.startsWith(snapshot) || formerId.startsWith(snapshot));
    const isTagged = own && !findUntagged(snapshots, view.cluster()?.id ?? '').some(({ id }) => id === own.id);
    await run.save({
      parameters: BACKUP_STATE.write({ snapshotId: own?.id ?? snapshot, isUntagged: !isTagged, isUntidy: !isComplete }),
    });
  } catch (error) {
    if (!(error instanceof ResticFailure)) throw error;
    await run.save({ notes: [error.message] });
  }
}
