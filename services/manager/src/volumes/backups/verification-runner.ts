import { mustExist } from '@skep/base';
import type { Service, Task, VerificationStatus, VerifiedBackup, VolumeOperation, VolumePin } from '@skep/contracts';
import { isJob, minuteOf, pinningOf, shortSnapshotId } from '@skep/objects';
import { isOneShot } from '@skep/orchestration';
import { servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { Interruption, OperationFailure } from '../local-volumes/operation-errors.ts';
import type { OperationRun, OperationRunner } from '../local-volumes/operations/operation-run.ts';
import { VERIFICATION_STATE } from '../local-volumes/operations/operation-state.ts';
import { isInPhase } from '../local-volumes/operations/phases.ts';
import type { RepositoryTurns } from './repository-turns.ts';
import { resticOf } from './restic/operation-restic.ts';
import { ResticFailure } from './restic/restic.ts';
import { SnapshotWriter } from './restic/snapshot-writer.ts';
import { mustKeepRunning, removeScratchService, startScratchService, stopScratchService } from './scratch-service.ts';
import { fillStaging, stagedSnapshotIdOf } from './staged-data.ts';
import { execInContainer } from './task-exec.ts';
import { policyOf } from './volume-policies.ts';

const CHECK_MS_MAX = 30 * 60_000;
const CHECK_POLL_MS = 250;

type Proof = Pick<VerifiedBackup, 'passedHealthCheck' | 'passedCheckCommand'>;

/** What a verification is to run. It is decided at the start, so that a deploy meanwhile cannot take a check away. */
interface Trial {
  /** Undefined if there is nothing to start. */
  readonly service: Service | undefined;
  readonly checks: readonly (readonly string[])[];
  /** Those whose own check, if they have one, is among them. */
  readonly volumes: readonly string[];
  readonly canLoadDump: boolean;
}

/**
 * Restores a backup into staging volumes, and runs a copy of the service on them. It starts over after an
 * interruption. Its parameter `verified` has the result for each volume, and `rejected` says that the data is to blame
 * for its failure.
 */
export function verificationRunner(turns: RepositoryTurns): OperationRunner {
  return {
    kind: 'verification',
    run: async (run) => {
      try {
        await verify(run, turns);
      } catch (error) {
        const isAboutData = error instanceof OperationFailure && !(error instanceof ResticFailure);
        if (isAboutData && isInPhase(run.operation, 'loading', 'checking') && !run.hasMissedNode()) {
          await run.save({ parameters: VERIFICATION_STATE.write({ isRejected: true }) });
        }
        throw error;
      }
    },
    cleanUp: removeScratchService,
    conclude: withVerificationResult,
  };
}

async function verify(run: OperationRun, turns: RepositoryTurns): Promise<void> {
  const { view, operation, context } = run;
  const { volume } = VERIFICATION_STATE.read(operation);
  const trial = planTrial(view, operation);
  const snapshots = await fillStaging(run, turns);
  const named = mustExist(snapshots.get(volume), "the named volume's snapshot");
  const isFile = named.method === 'dump' && !trial.canLoadDump;
  const service = isFile ? undefined : trial.service;
  await run.save({ phase: 'checking' });
  const proof = service && (await prove(run, service, trial.checks));
  await run.save({ phase: 'finishing' });
  await stopScratchService(run);
  const passed = [...snapshots].flatMap(([name, one]) =>
    one.volume === name && trial.volumes.includes(name) ? [one] : [],
  );
  if (passed.some(({ verified }) => verified !== true)) {
    const restic = resticOf(run, operation.targetNodeId);
    const writer = new SnapshotWriter({ ...context, turns }, restic, (awaited) => run.reportWait(awaited));
    await turns.share(run.signal, () => writer.prove(view.cluster()?.id ?? '', passed));
  }
  const result = {
    passedHealthCheck: false,
    passedCheckCommand: false,
    ...proof,
    verifiedAtMs: context.clock.wallTimeMs(),
  };
  const verified = passed.map(
    ({ id, volume: name, takenAtMs }) => [name, { snapshotId: id, takenAtMs, ...result }] as const,
  );
  const subject = `The backup ${shortSnapshotId(named.id)} from ${minuteOf(named.takenAtMs)} can be restored`;
  const why = isFile ? 'its policy has no restore command' : 'no service keeps running with the volume';
  const outcome = service && proof ? describeProof(service, proof) : `. That proves little, because ${why}.`;
  await run.save({ parameters: VERIFICATION_STATE.write({ verified }), notes: [`${subject}${outcome}`] });
}

function planTrial(view: StoreView, operation: VolumeOperation): Trial {
  const { volume } = VERIFICATION_STATE.read(operation);
  const service = verifiedServiceOf(view, volume);
  const checkOf = (name: string): readonly string[] => policyOf(view, name)?.policy.verification?.checkCommand ?? [];
  const volumes = operation.volumes.filter(
    (name) => name === volume || checkOf(name).length === 0 || policyOf(view, name)?.service.id === service?.id,
  );
  const checks = new Map(volumes.map(checkOf).map((command) => [JSON.stringify(command), command]));
  const canLoadDump = (policyOf(view, volume)?.policy.restoreCommand.length ?? 0) > 0;
  return { service, volumes, canLoadDump, checks: [...checks.values()].filter(({ length }) => length > 0) };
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
  const { state, error, endedAtMs } = operation;
  const { error: _, failedSnapshotId: __, ...status } = pin.backup?.verification ?? {};
  const result = new Map(VERIFICATION_STATE.read(operation).verified).get(pin.id);
  const withStatus = (verification: VerificationStatus): VolumePin => ({
    ...pin,
    backup: { ...pin.backup, verification },
  });
  if (state === 'cancelled') return pin;
  if (state === 'failed') {
    const staged = stagedSnapshotIdOf(operation, pin.id);
    if (staged === undefined && VERIFICATION_STATE.read(operation).volume !== pin.id) return pin;
    const rejected = VERIFICATION_STATE.read(operation).isRejected ? staged : undefined;
    // A failure for another reason does not clear a backup that was rejected before.
    const failedSnapshotId = rejected ?? pin.backup?.verification?.failedSnapshotId;
    return withStatus({ ...status, error, ...(failedSnapshotId !== undefined && { failedSnapshotId }) });
  }
  if (result === undefined) return pin;
  const verified = result.takenAtMs >= (status.verified?.takenAtMs ?? 0) ? result : status.verified;
  return withStatus({ ...status, ...(verified && { verified }), succeededAtMs: endedAtMs });
}

async function prove(run: OperationRun, service: Service, checks: Trial['checks']): Promise<Proof> {
  const task = await startScratchService(run, service, 'restored');
  const passedHealthCheck = await mustKeepRunning(run, service, task);
  for (const command of checks) await check(run, task, command);
  return { passedHealthCheck, passedCheckCommand: checks.length > 0 };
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
