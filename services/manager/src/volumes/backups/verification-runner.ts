import { mustExist } from '@skep/base';
import type { Service, VolumeOperation, VolumeSnapshot } from '@skep/contracts';
import { minuteOf, shortSnapshotId } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { OperationFailure, SetupFailure } from '../local-volumes/operation-errors.ts';
import type { OperationRunner } from '../local-volumes/operations/operation-group.ts';
import type { OperationRun } from '../local-volumes/operations/operation-run.ts';
import { VERIFICATION_STATE } from '../local-volumes/operations/operation-state.ts';
import { isInPhase } from '../local-volumes/operations/phases.ts';
import { type Proof, recordProof, recordRejection } from './verdicts/backup-verdicts.ts';
import { type Checks, checksOf, runChecks, verifiedServiceOf } from './staging/data-checks.ts';
import { commandsOf } from './recipes/policy-commands.ts';
import type { RepositoryTurns } from './restic/repository-turns.ts';
import { ResticFailure } from './restic/restic.ts';
import {
  mustKeepRunning,
  removeScratch,
  removeScratchService,
  startScratchService,
  stopScratchService,
  UnhealthyCopy,
} from './staging/scratch-service.ts';
import { fillStaging, listBackups } from './staging/staged-data.ts';
import { withVerdict, withVerificationResult } from './verdicts/verification-status.ts';
import { orphanedPolicyOf, policyOf } from './policies/volume-policies.ts';

const NO_PROOF: Proof = { passedHealthCheck: false, passedCheckCommand: false };
const FILES_ONLY = ', and its files are intact. To try a service on them, add a check to x-backup.';

/** What a verification is to run. It is decided at the start, so that a deploy meanwhile cannot take a check away. */
interface Trial {
  /** Undefined if there is nothing to start. */
  readonly service: Service | undefined;
  readonly checks: Checks;
  /** The volumes whose own check, if they have one, is among `checks`. */
  readonly volumes: readonly string[];
  readonly canLoadDump: boolean;
  /** The service that declared a volume's policy, or rejected its backup, is gone, and its checks with it. */
  readonly isInherited: boolean;
}

/**
 * Restores a backup into staging volumes, and runs a copy of the service on them. It starts over after an
 * interruption.
 */
export function verificationRunner(turns: RepositoryTurns): OperationRunner {
  return {
    kind: 'verification',
    run: async (group) => {
      const { lead: run } = group;
      const trial = planTrial(run.view, run.operation);
      try {
        await group.inTurn({ lane: 'verification', shares: trial.service ? 2 : 1 }, () => verify(run, turns, trial));
      } catch (error) {
        const isAboutData =
          error instanceof OperationFailure && !(error instanceof ResticFailure || error instanceof SetupFailure);
        if (isAboutData && isInPhase(run.operation, 'loading', 'checking') && !run.hasMissedNode()) {
          await removeScratchService(run);
          await recordRejection(run, turns, trial.service?.spec.annotations.name);
        }
        throw error;
      }
    },
    cleanUp: removeScratch,
    conclude: withVerificationResult,
  };
}

async function verify(run: OperationRun, turns: RepositoryTurns, trial: Trial): Promise<void> {
  const { view, operation } = run;
  const { volume, isOfStack } = VERIFICATION_STATE.read(operation);
  const snapshots = await turns.share(run.signal, async () => fillStaging(run, await listBackups(run)));
  const named = mustExist(snapshots.get(volume), "the named volume's snapshot");
  if (named.fileCount === 0 && !isOfStack) {
    throw new SetupFailure(
      `The backup ${shortSnapshotId(named.id)} has no files, so there is nothing to verify. ` +
        `Check that the service writes its data where the volume "${volume}" is mounted.`,
    );
  }
  const isFile = named.method === 'dump' && !trial.canLoadDump;
  const service = isFile ? undefined : trial.service;
  if (service === undefined || trial.isInherited) refuseRejected(view, [...snapshots.values()]);
  await run.save({ phase: 'checking' });
  const proof = service && (await prove(run, service, trial.checks));
  await run.save({ phase: 'finishing' });
  await stopScratchService(run);
  const passed = [...snapshots].flatMap(([name, one]) =>
    one.volume === name && (one.fileCount !== 0 || isOfStack) && trial.volumes.includes(name) ? [one] : [],
  );
  await recordProof(run, turns, passed, proof ?? NO_PROOF);
  const which = isOfStack ? `of ${operation.volumes.join(', ')}` : shortSnapshotId(named.id);
  const subject = `The backup ${which} from ${minuteOf(named.takenAtMs)} can be restored`;
  const why = isFile ? 'its policy has no restore command' : 'no service keeps running with the volume';
  const unproven = isOfStack && !isFile ? FILES_ONLY : `. That proves little, because ${why}.`;
  const outcome = service && proof ? describeProof(service, proof) : unproven;
  await run.save({ notes: [`${subject}${outcome}`] });
}

/** Fails if a backup is already rejected: a trial without the checks that it failed must not clear the rejection. */
function refuseRejected(view: StoreView, snapshots: readonly VolumeSnapshot[]): void {
  const rejected = snapshots.find((one) => withVerdict(view, one).verified === false);
  if (rejected === undefined) return;
  throw new SetupFailure(
    `The backup ${shortSnapshotId(rejected.id)} stays rejected, because the service or the commands that check it ` +
      'have changed. Deploy them, or add a "check" to x-backup, and try again, or take another backup.',
  );
}

function planTrial(view: StoreView, operation: VolumeOperation): Trial {
  const { volume, isOfStack } = VERIFICATION_STATE.read(operation);
  const service = verifiedServiceOf(view, volume);
  const hasCheck = (name: string): boolean => checksOf(view, [name]).length > 0;
  const volumes = operation.volumes.filter(
    (name) => name === volume || !hasCheck(name) || policyOf(view, name)?.service.id === service?.id,
  );
  const canLoadDump = commandsOf(policyOf(view, volume)?.policy).restore.length > 0;
  // Another service can overrule a rejection only with a command that reads the data.
  const readsData = canLoadDump || hasCheck(volume);
  const rejectedBy = readsData ? undefined : view.get('pin', volume)?.backup?.verification?.rejectedBy;
  const isInherited =
    (rejectedBy !== undefined && rejectedBy !== service?.spec.annotations.name) ||
    operation.volumes.some((name) => orphanedPolicyOf(view, name) !== undefined);
  const checks = checksOf(view, volumes);
  // An application that cannot run without its database must not get the stack's backup rejected.
  const isStarted = !isOfStack || canLoadDump || checks.length > 0;
  return { service: isStarted ? service : undefined, volumes, canLoadDump, isInherited, checks };
}

async function prove(run: OperationRun, service: Service, checks: Checks): Promise<Proof> {
  try {
    const copy = await startScratchService(run, service, 'restored');
    await mustKeepRunning(run, copy);
    await runChecks(run, copy, checks);
    return { passedHealthCheck: copy.hasHealthCheck, passedCheckCommand: checks.length > 0 };
  } catch (error) {
    throw error instanceof UnhealthyCopy ? await explain(run, service, error) : error;
  }
}

/**
 * The error for an unhealthy copy of a service. A copy fails on damaged data, and also on good data if it needs its
 * database. Nothing tells these apart for certain: WordPress runs alone on an empty volume, and needs its database once
 * it is installed. So the user gets the evidence.
 */
async function explain(run: OperationRun, service: Service, { message }: UnhealthyCopy): Promise<Error> {
  const { policy } = policyOf(run.view, VERIFICATION_STATE.read(run.operation).volume) ?? {};
  if (policy?.method === 'dump') {
    return new OperationFailure(`${message} If the database uses a second volume, give that the same x-backup.`);
  }
  return new OperationFailure(
    `${message} ${await tryEmptyVolumes(run, service)} Either the backup is damaged, or the service cannot run ` +
      'alone. To tell which, set "service" in x-backup to one that can, with a "check", and verify again.',
  );
}

async function tryEmptyVolumes(run: OperationRun, service: Service): Promise<string> {
  try {
    await stopScratchService(run);
    await mustKeepRunning(run, await startScratchService(run, service, 'blank'));
    return 'It runs on an empty volume.';
  } catch (error) {
    if (error instanceof UnhealthyCopy) return `It also fails on an empty volume: ${error.symptom}`;
    if (error instanceof OperationFailure) return 'It could not be tried on an empty volume.';
    throw error;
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
