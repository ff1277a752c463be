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
import type { RepositoryTurns } from '../restic/repository-turns.ts';
import { resticOf } from '../restic/operation-restic.ts';
import { type Restic, ResticFailure } from '../restic/restic.ts';
import { DATA_PATH, DUMP_FILE } from '../restic/snapshot-writer.ts';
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
/** restic 0.15 added --sparse, and 0.18 --exclude-xattr. Each engine labels its own volumes. */
const RESTORE_SCRIPT = `
help=$(restic restore --help)
case $help in *--sparse*) set -- --sparse "$@" ;; esac
case $help in *--exclude-xattr*) set -- --exclude-xattr security.selinux "$@" ;; esac
exec restic restore "$@"`;

/** By volume, the snapshot that its staging volume was filled from. The volumes of a dump share one. */
export type StagedSnapshots = ReadonlyMap<string, VolumeSnapshot>;

/** Starts from empty staging volumes, because an earlier attempt may have left a part of the data. */
export async function fillStaging(run: OperationRun, turns: RepositoryTurns): Promise<StagedSnapshots> {
  const { operation } = run;
  const restic = resticOf(run, operation.targetNodeId);
  await run.save({ phase: 'preparing' });
  await emptyStaging(run);
  return turns.share(run.signal, async () => {
    const staged = await findSnapshots(run, restic);
    const { volume } = STAGING_STATE.read(operation);
    const named = mustExist(staged.get(volume), "the named volume's snapshot");
    const ids = operation.volumes.map((name) => (staged.get(name)?.volume === name ? staged.get(name)?.id : '') ?? '');
    await run.save({ parameters: STAGING_STATE.write({ snapshotId: named.id, snapshotIds: ids }) });
    const sizes = [...new Set(staged.values())].map(({ sizeBytes, allocatedBytes = sizeBytes }) =>
      Math.min(sizeBytes, allocatedBytes),
    );
    const neededBytes = sizes.reduce((sum, size) => sum + size, 0);
    const loader = named.method === 'dump' ? loaderOf(run, volume) : undefined;
    if (loader === undefined) await withFreeSpace(run, neededBytes, () => restoreFiles(run, restic, staged));
    else await loadInto(run, restic, named, loader);
    return staged;
  });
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

async function findSnapshots(run: OperationRun, restic: Restic): Promise<StagedSnapshots> {
  const { view, operation } = run;
  const { volume, snapshotId, sourceIds } = STAGING_STATE.read(operation);
  const all = toVolumeSnapshots(await restic.snapshots());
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
  for (const [name, { id, method }] of staged) {
    const isDump = method === 'dump';
    const notes = isDump && !isVerification ? [`The dump is the file "${DUMP_FILE}" in the volume.`] : [];
    await run.save({ phase: 'copying', notes });
    const flags = ['--json', '--no-lock', '--verify', ...(isVerification ? ['--no-cache'] : [])];
    await restic.run({
      purpose: 'restore the snapshot',
      command: ['sh', '-c', RESTORE_SCRIPT, 'sh', ...flags, '--target', TARGET, id],
      volumes: [
        { name: stagingNameOf(operation, name), target: isDump ? TARGET : `${TARGET}${DATA_PATH}`, readOnly: false },
      ],
      capabilities: [...WRITE_CAPABILITIES, ALL_XATTRS],
      onProgress: run.report.bind(run),
    });
  }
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
