import { mustExist } from '@skep/base';
import { mountsVolume } from '@skep/objects';
import { WRITE_CAPABILITIES } from '../volume-data/helper-containers/helper-spec.ts';
import { OperationFailure } from '../volume-data/operation-errors.ts';
import { INSTALLING, STARTING } from '../volume-data/operations/operation-records.ts';
import type { OperationRun, OperationRunner } from '../volume-data/operations/operation-run.ts';
import { createStaging, installStaging, stagingNameOf } from '../volume-data/operations/staging.ts';
import { stopUsers } from '../volume-data/operations/volume-users.ts';
import { resticOf } from './backup-runner.ts';
import { loadDump } from './dump-loading.ts';
import { removeLoadingService, startLoadingService, stopLoadingService } from './loading-service.ts';
import { toRestoreParameters } from './operation-parameters.ts';
import type { RepositoryTurns } from './repository-turns.ts';
import { DATA_PATH, DUMP_FILE } from './restic/snapshot-series.ts';

const TARGET = '/restore';
/** The staging volume is complete. */
const STOPPING = 'stopping';
/** restic 0.15 added --sparse. */
const RESTORE_SCRIPT =
  'case $(restic restore --help) in *--sparse*) set -- --sparse "$@" ;; esac; exec restic restore "$@"';

/** Fills a staging volume while the present data stays in service, and then swaps the two. */
export function restoreRunner(turns: RepositoryTurns): OperationRunner {
  return {
    kind: 'restore',
    nodesNeeded: ({ phase, targetNodeId }) => (phase === STARTING ? [] : [targetNodeId]),
    run: async (run) => {
      if (![STOPPING, INSTALLING, STARTING].includes(run.operation.phase)) {
        await turns.pruning.hold(run.signal, () => Promise.resolve());
        await fillStaging(run);
        await run.save({ phase: STOPPING });
      }
      if (run.operation.phase === STOPPING) await stopUsers(run, 'stop');
      if (run.operation.phase === STARTING) return;
      await installStaging(run, () => toRestoreParameters(run.operation).labels);
      await run.switchPins();
    },
    cleanUp: removeLoadingService,
    conclude: (pin, { state, endedAtMs }) =>
      state === 'succeeded' ? { ...pin, backup: { ...pin.backup, restoredAtMs: endedAtMs } } : pin,
  };
}

async function fillStaging(run: OperationRun): Promise<void> {
  const { operation } = run;
  const { snapshotId, serviceId, isDump } = toRestoreParameters(operation);
  const volume = mustExist(operation.volumes[0], "the restore's volume");
  const { id: operationId, targetNodeId: nodeId } = operation;
  const loading = { operationId, nodeId, volume, staging: stagingNameOf(operation, volume) };
  const restic = resticOf(run, nodeId);
  await run.save({ phase: 'preparing' });
  // An earlier attempt may have left a part of the data.
  await stopLoadingService(run, loading);
  await run.node(nodeId).remove(loading.staging);
  await createStaging(run);
  if (serviceId === '') {
    await run.save({ phase: 'copying', notes: isDump ? [`The dump is the file "${DUMP_FILE}" in the volume.`] : [] });
    await restic.run({
      purpose: 'restore the snapshot',
      command: ['sh', '-c', RESTORE_SCRIPT, 'sh', '--json', '--no-lock', '--verify', '--target', TARGET, snapshotId],
      volumes: [{ name: loading.staging, target: isDump ? TARGET : `${TARGET}${DATA_PATH}`, readOnly: false }],
      capabilities: WRITE_CAPABILITIES,
      onProgress: run.report.bind(run),
    });
    return;
  }
  const service = run.view.get('service', serviceId);
  const sources = service?.spec.task.container.mounts.filter((mount) => mountsVolume(service, mount, volume)) ?? [];
  const policy = service?.spec.backups?.items.find((one) => sources.some(({ source }) => source === one.volume));
  if (service === undefined || policy === undefined || policy.restoreCommand.length === 0) {
    throw new OperationFailure("The volume's restore command has been removed. Deploy it, and try again.");
  }
  const task = await startLoadingService(run, service, loading);
  await run.save({ phase: 'loading' });
  await loadDump(run, restic, task, policy.restoreCommand);
  await stopLoadingService(run, loading);
}
