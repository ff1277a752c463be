import { mustExist } from '@skep/base';
import type { Service, Task, VerifiedBackup, VolumeOperation, VolumePin } from '@skep/contracts';
import { isJob, minuteOf, pinningOf, shortSnapshotId } from '@skep/objects';
import { isOneShot } from '@skep/orchestration';
import { servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { Interruption, OperationFailure } from '../volume-data/operation-errors.ts';
import type { OperationRun, OperationRunner } from '../volume-data/operations/operation-run.ts';
import { toRestoreParameters } from './operation-parameters.ts';
import type { RepositoryTurns } from './repository-turns.ts';
import { mustKeepRunning, removeScratchService, startScratchService, stopScratchService } from './scratch-service.ts';
import { fillStaging } from './staged-data.ts';
import { execInContainer } from './task-exec.ts';
import { policyOf } from './volume-policies.ts';

const CHECK_MS_MAX = 30 * 60_000;
const CHECK_POLL_MS = 250;

type Proof = Pick<VerifiedBackup, 'passedHealthCheck' | 'passedCheckCommand'>;

/**
 * Restores a backup into staging volumes, and runs a copy of the service on them. It starts over after an
 * interruption. Its parameter `verified` has the result for each volume.
 */
export function verificationRunner(turns: RepositoryTurns): OperationRunner {
  return {
    kind: 'verification',
    run: async (run) => {
      const { view, operation, context } = run;
      const { volume } = toRestoreParameters(operation);
      const snapshots = await fillStaging(run, turns);
      const named = mustExist(snapshots.get(volume), "the named volume's snapshot");
      const isFile = named.method === 'dump' && (policyOf(view, volume)?.policy.restoreCommand.length ?? 0) === 0;
      const service = isFile ? undefined : verifiedServiceOf(view, volume);
      await run.save({ phase: 'checking' });
      const proof = service === undefined ? undefined : await prove(run, service, volume);
      await stopScratchService(run);
      const result = { passedHealthCheck: false, passedCheckCommand: false, ...proof };
      const verified = [...snapshots]
        .filter(([name, snapshot]) => snapshot.volume === name)
        .map(([name, { id: snapshotId, takenAtMs }]): readonly [string, VerifiedBackup] => [
          name,
          { snapshotId, takenAtMs, verifiedAtMs: context.clock.wallTimeMs(), ...result },
        ]);
      const subject = `The backup ${shortSnapshotId(named.id)} from ${minuteOf(named.takenAtMs)} can be restored`;
      const why = isFile ? 'its policy has no restore command' : 'no service keeps running with the volume';
      const outcome = service && proof ? describeProof(service, proof) : `. That proves little, because ${why}.`;
      await run.save({ parameters: { verified: JSON.stringify(verified) }, notes: [`${subject}${outcome}`] });
    },
    cleanUp: removeScratchService,
    conclude: withVerificationResult,
  };
}

/** The service that holds the volume's policy, or else one that writes to it. */
export function verifiedServiceOf(view: StoreView, volume: string): Service | undefined {
  const users = servicesMounting(view, volume)
    .filter(({ service, mount }) => pinningOf(service.spec, mount) !== 'ignores')
    .toSorted((a, b) => Number(a.mount.readOnly) - Number(b.mount.readOnly))
    .map(({ service }) => service);
  const holder = policyOf(view, volume)?.service;
  const services = [...(holder === undefined ? [] : [holder]), ...users].filter(({ spec }) => !isJob(spec.mode));
  // A server with "restart: on-failure" counts as one that can end, but a migration is the likelier case.
  return services.find((service) => !isOneShot(service)) ?? services[0];
}

/** Notes an ended verification in the volume's status. A cancelled one changes nothing. */
function withVerificationResult(pin: VolumePin, operation: VolumeOperation): VolumePin {
  const { state, error, endedAtMs, parameters } = operation;
  const { error: _, failedSnapshotId: __, ...status } = pin.backup?.verification ?? {};
  const result = new Map(JSON.parse(parameters['verified'] ?? '[]') as [string, VerifiedBackup][]).get(pin.id);
  if (state === 'failed' && toRestoreParameters(operation).volume === pin.id) {
    const { snapshotId } = toRestoreParameters(operation);
    const failure = { error, ...(snapshotId !== '' && { failedSnapshotId: snapshotId }) };
    return { ...pin, backup: { ...pin.backup, verification: { ...status, ...failure } } };
  }
  if (state !== 'succeeded' || result === undefined) return pin;
  const verified = result.takenAtMs >= (status.verified?.takenAtMs ?? 0) ? result : status.verified;
  const verification = { ...status, ...(verified && { verified }), succeededAtMs: endedAtMs };
  return { ...pin, backup: { ...pin.backup, verification } };
}

async function prove(run: OperationRun, service: Service, volume: string): Promise<Proof> {
  const task = await startScratchService(run, service, 'restored');
  const command = policyOf(run.view, volume)?.policy.verification?.checkCommand ?? [];
  const passedHealthCheck = await mustKeepRunning(run, service, task);
  if (command.length > 0) await check(run, task, command);
  return { passedHealthCheck, passedCheckCommand: command.length > 0 };
}

async function check(run: OperationRun, task: Task, command: readonly string[]): Promise<void> {
  const engine = run.context.pool.engine(task.nodeId);
  const exec = await execInContainer(engine, task.status.container?.containerId ?? '', command, run.signal);
  let loss: Interruption | undefined;
  let hasEnded = false;
  void exec.ended.then((reason) => ([loss, hasEnded] = [reason, true]));
  exec.stdout.resume();
  exec.stdin.end();
  try {
    const isOver = async (): Promise<boolean> =>
      hasEnded && (loss !== undefined || (await exec.exitCode()) !== undefined);
    if (!(await run.waitUntil(isOver, CHECK_MS_MAX, CHECK_POLL_MS))) {
      throw new OperationFailure(`The check command did not end within ${CHECK_MS_MAX / 60_000} minutes. Shorten it.`);
    }
    const exitCode = await exec.exitCode();
    if (exitCode === 0) return;
    if (exitCode === undefined) throw new Interruption('the connection to the check command was lost');
    const errors = exec.errors().replace(/\.$/, '');
    throw new OperationFailure(
      `The check command exited with code ${exitCode} on the restored data${errors && `: ${errors}`}. ` +
        'Check the command in x-backup and the live data, and take another backup.',
    );
  } finally {
    exec.stdin.destroy();
  }
}

function describeProof({ spec }: Service, { passedHealthCheck, passedCheckCommand }: Proof): string {
  const start = `, and a copy of the service ${spec.annotations.name}`;
  const checks = [
    ...(passedHealthCheck ? ['its health check'] : []),
    ...(passedCheckCommand ? ['the check command'] : []),
  ];
  if (checks.length > 0) return `${start} passed ${checks.join(' and ')} with it.`;
  return (
    `${start} starts with it. That proves little, because nothing has read the data. ` +
    'Give the service a health check, or add a check command to x-backup.'
  );
}
