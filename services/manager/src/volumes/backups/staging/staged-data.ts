// Fills an operation's staging volumes from a backup, for a restore and for a verification.

import { mustExist } from '@skep/base';
import type { VolumeSnapshot } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { currentCopyOf, isSnapshot, latestSnapshot, setOf, shortSnapshotId, toVolumeSnapshots } from '@skep/objects';
import { ALL_XATTRS, WRITE_CAPABILITIES } from '@skep/helper-containers';
import { withFreeSpace } from '../../local-volumes/checks/free-space.ts';
import { Interruption, OperationFailure, SetupFailure } from '../../local-volumes/operation-errors.ts';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { STAGING_STATE } from '../../local-volumes/operations/operation-state.ts';
import { createStaging, stagingNameOf } from '../../local-volumes/operations/staging.ts';
import { loadDump } from '../dumps/dump-loading.ts';
import { commandsOf } from '../recipes/policy-commands.ts';
import { resticOf } from '../restic/operation-restic.ts';
import { type Restic, ResticFailure } from '../restic/restic.ts';
import { DATA_PATH } from '../restic/restic-scripts.ts';
import { DUMP_FILE } from '../restic/snapshot-writer.ts';
import { restoredViewOf } from './restored-view.ts';
import {
  finishScratchTask,
  mustKeepRunning,
  SERVER_START_MS_MAX,
  startScratchService,
  stopScratchService,
} from './scratch-service.ts';
import { hasStagedFile } from './staged-files.ts';
import { policyOf, type ServicePolicy } from '../policies/volume-policies.ts';

const RELEASE_WAIT_MS_MAX = 15_000;
const RELEASE_POLL_MS = 250;
/** How long each attempt to load a dump waits for a server that does not say when it is ready. */
const LOAD_DELAYS_MS = [0, 10_000, SERVER_START_MS_MAX];
const TARGET = '/restore';
/**
 * restic 0.15 added --sparse, and 0.18 --exclude-xattr. Each engine labels its own volumes.
 * The first argument is the volume's path. It is flushed now, or the swap would do that while the services are stopped.
 */
const RESTORE_SCRIPT = `
path=$1
shift
help=$(restic restore --help)
case $help in *--sparse*) set -- --sparse "$@" ;; esac
case $help in *--exclude-xattr*) set -- --exclude-xattr security.selinux "$@" ;; esac
restic restore "$@" && sync -f "$path"`;

/** By volume, the snapshot that its staging volume was filled from. The volumes of a dump share one. */
export type StagedSnapshots = ReadonlyMap<string, VolumeSnapshot>;

/** The backups that the target node finds. Hold a share of the repository until they are staged, or one may expire. */
export async function listBackups(run: OperationRun): Promise<readonly VolumeSnapshot[]> {
  await run.save({ phase: 'preparing' });
  return toVolumeSnapshots(await resticOf(run, run.operation.targetNodeId).snapshots());
}

/** Starts from empty staging volumes, because an earlier attempt may have left a part of the data. */
export async function fillStaging(run: OperationRun, backups: readonly VolumeSnapshot[]): Promise<StagedSnapshots> {
  const { operation } = run;
  const restic = resticOf(run, operation.targetNodeId);
  await emptyStaging(run);
  const staged = findSnapshots(run, backups);
  const { volume } = STAGING_STATE.read(operation);
  const named = mustExist(staged.get(volume), "the named volume's snapshot");
  const ids = operation.volumes.map((name) => (staged.get(name)?.volume === name ? staged.get(name)?.id : '') ?? '');
  await run.save({ phase: 'preparing', parameters: STAGING_STATE.write({ snapshotId: named.id, snapshotIds: ids }) });
  const neededBytes = [...new Set(staged.values())].reduce((sum, one) => sum + diskBytesOf(one), 0);
  const loader = named.method === 'dump' ? loaderOf(run, volume) : undefined;
  if (loader === undefined) await withFreeSpace(run, neededBytes, () => restoreFiles(run, restic, staged));
  else await loadInto(run, restic, named, loader);
  return staged;
}

function diskBytesOf({ sizeBytes, allocatedBytes = sizeBytes }: VolumeSnapshot): number {
  return Math.min(sizeBytes, allocatedBytes);
}

async function emptyStaging(run: OperationRun): Promise<void> {
  await stopScratchService(run);
  for (const name of run.operation.volumes) await removeStaging(run, stagingNameOf(run.operation, name));
  await createStaging(run);
}

/** A node that has just returned may still have the container of a task that the store no longer has. */
async function removeStaging(run: OperationRun, name: string): Promise<void> {
  const node = run.node(run.operation.targetNodeId);
  const isRemoved = (): Promise<boolean> =>
    node.remove(name).then(
      () => true,
      (error: unknown) =>
        error instanceof DockerError && error.status === 409 ? false : Promise.reject(error as Error),
    );
  if (await run.waitUntil(isRemoved, RELEASE_WAIT_MS_MAX, RELEASE_POLL_MS)) return;
  throw new Interruption(`a container on node ${node.name} still has the volume ${name}`);
}

function findSnapshots(run: OperationRun, all: readonly VolumeSnapshot[]): StagedSnapshots {
  const { view, operation } = run;
  const { volume, snapshotId, sourceIds } = STAGING_STATE.read(operation);
  const pin = view.get('pin', volume);
  const query = { volume, clusterId: view.cluster()?.id ?? '', identity: currentCopyOf(pin)?.identity };
  const named =
    snapshotId === ''
      ? latestSnapshot(
          all.filter((one) => one.volume === volume && one.stack === pin?.stack),
          query,
        )
      : all.find((one) => isSnapshot(one, snapshotId));
  if (named === undefined) {
    const what = snapshotId === '' ? `of the volume "${volume}"` : shortSnapshotId(snapshotId);
    throw new OperationFailure(`The repository has no backup ${what}. Run "swarmctl volume backups ${volume}".`);
  }
  const set = setOf(all, named);
  return new Map(
    operation.volumes.flatMap((name, at) => {
      const own = all.find((one) => isSnapshot(one, sourceIds[at])) ?? set.find((one) => one.volume === name);
      const snapshot = name === volume || named.method === 'dump' ? named : own;
      return snapshot === undefined ? [] : [[name, snapshot] as const];
    }),
  );
}

/** Undefined if the dump goes into the volume as a file. */
function loaderOf(run: OperationRun, volume: string): ServicePolicy | undefined {
  const found = policyOf(restoredViewOf(run), volume);
  if (found !== undefined && commandsOf(found.policy).restore.length > 0) return found;
  if (STAGING_STATE.read(run.operation).serviceId === '') return undefined;
  throw new OperationFailure("The volume's restore command has been removed. Deploy it, and try again.");
}

async function restoreFiles(run: OperationRun, restic: Restic, staged: StagedSnapshots): Promise<void> {
  const { operation } = run;
  const isVerification = operation.verifies === true;
  const hasDump = [...staged.values()].some(({ method }) => method === 'dump');
  const notes = hasDump && !isVerification ? [`The dump is the file "${DUMP_FILE}" in the volume.`] : [];
  await run.save({ phase: 'copying', notes });
  const report = run.reportParts(new Map([...staged].map(([name, snapshot]) => [name, diskBytesOf(snapshot)])));
  // restic checks each piece that it downloads. A verification also reads the files again, and trusts no cache.
  const flags = ['--quiet', '--no-lock', ...(isVerification ? ['--verify', '--no-cache'] : [])];
  await mustExist(run.turn, "the operation's turn").each([...staged], async ([name, snapshot]) => {
    const target = snapshot.method === 'dump' ? TARGET : `${TARGET}${DATA_PATH}`;
    await restic.run({
      purpose: 'restore the snapshot',
      command: ['sh', '-c', RESTORE_SCRIPT, 'sh', target, ...flags, '--target', TARGET, snapshot.id],
      number: operation.volumes.indexOf(name),
      volumes: [{ name: stagingNameOf(operation, name), target, readOnly: false }],
      capabilities: [...WRITE_CAPABILITIES, ALL_XATTRS],
      onWritten: (bytes) => report(name, bytes),
    });
    report(name, diskBytesOf(snapshot));
  });
}

async function loadInto(run: OperationRun, restic: Restic, dump: VolumeSnapshot, loader: ServicePolicy): Promise<void> {
  for (const delayMs of LOAD_DELAYS_MS) {
    if (await withFreeSpace(run, dump.sizeBytes, () => attemptLoad(run, restic, dump, { ...loader, delayMs }))) break;
    await emptyStaging(run);
  }
  await stopScratchService(run);
  if (await hasStagedFile(run, commandsOf(loader.policy).recipe?.dataFile ?? '*')) return;
  const { volume } = STAGING_STATE.read(run.operation);
  throw new SetupFailure(
    `The dump was loaded, but not into the volume "${volume}". The live data has not changed. Mount the volume ` +
      `where the service "${loader.service.spec.annotations.name}" keeps its data, deploy, and restore.`,
  );
}

/** Loads the dump into a new copy of the service. False if that failed while the server may have been starting. */
async function attemptLoad(
  run: OperationRun,
  restic: Restic,
  dump: VolumeSnapshot,
  { service, policy, delayMs }: ServicePolicy & { readonly delayMs: number },
): Promise<boolean> {
  const { clock } = run.context;
  const copy = await startScratchService(run, service, 'empty');
  const startedByMs = clock.monotonicMs() + SERVER_START_MS_MAX;
  await mustKeepRunning(run, copy, delayMs);
  await run.save({ phase: 'loading' });
  let isEarly = false;
  try {
    await loadDump(run, restic, { dump, task: copy.task, command: commandsOf(policy).restore }).finally(() => {
      isEarly = clock.monotonicMs() < startedByMs;
    });
    await finishScratchTask(run, copy.task);
    return true;
  } catch (error) {
    if (copy.isReady || !(error instanceof OperationFailure) || error instanceof ResticFailure) throw error;
    if (isEarly && !run.signal.aborted) return false;
    throw new SetupFailure(`${error.message} If the server was still starting, give the service a health check.`);
  }
}
