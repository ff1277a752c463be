// Runs a policy's checks in a copy of the service that has the restored data.
import type { Service, Task } from '@skep/contracts';
import { isJob, isPreStartStep, pinningOf } from '@skep/objects';
import { isOneShot, membersOf } from '@skep/orchestration';
import { servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { OperationFailure } from '../../local-volumes/operation-errors.ts';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { STAGING_STATE } from '../../local-volumes/operations/operation-state.ts';
import { failUnlessAccepted } from '../dumps/dump-loading.ts';
import { pipeHintFor } from '../commands/pipefail.ts';
import { commandsOf } from '../recipes/policy-commands.ts';
import { restoredViewOf } from './restored-view.ts';
import {
  type Copy,
  finishScratchTask,
  mustKeepRunning,
  SERVER_START_MS_MAX,
  startScratchService,
  stopScratchService,
} from './scratch-service.ts';
import { repeatInTask } from '../commands/task-commands.ts';
import { policyOf } from '../policies/volume-policies.ts';

const RETRY_MS = 2_000;

export type Checks = readonly (readonly string[])[];

/** Of these volumes' policies, each once. */
export function checksOf(view: StoreView, volumes: readonly string[]): Checks {
  const checks = volumes.flatMap((name) => commandsOf(policyOf(view, name)?.policy).checks);
  return [...new Map(checks.map((command) => [JSON.stringify(command), command])).values()];
}

/** The service that holds the volume's policy, or else one that writes to it. */
export function verifiedServiceOf(view: StoreView, volume: string): Service | undefined {
  const users = servicesMounting(view, volume)
    .filter(({ service, mount }) => pinningOf(service.spec, mount) !== 'ignores')
    .toSorted((a, b) => Number(a.mount.readOnly) - Number(b.mount.readOnly))
    .map(({ service }) => service);
  const { service: holder, policy } = policyOf(view, volume) ?? {};
  if (commandsOf(policy).restore.length > 0) return holder;
  const services = [...(holder === undefined ? [] : [holder]), ...users].filter(
    (one) => !isJob(one.spec.mode) && !isPreStartStep(one),
  );
  // Prefer a service that is not one-shot: that is likely a migration, though maybe an "on-failure" server.
  return services.find((service) => !isOneShot(service)) ?? services[0];
}

/** A check is repeated while the server may still be starting. */
export async function runChecks(run: OperationRun, copy: Copy, checks: Checks): Promise<void> {
  const { task, isReady } = copy;
  const limitMs = isReady ? 0 : SERVER_START_MS_MAX;
  for (const command of checks) {
    const last = await repeatInTask(run, task, command, { isFinal: (code) => code === 0, limitMs, periodMs: RETRY_MS });
    if (last.exitCode === 0) continue;
    // A copy that ends takes its check with it, and its log has the cause.
    await mustKeepRunning(run, copy, RETRY_MS);
    const errors = last.errors && `: ${run.quote(last.errors)}`;
    throw new OperationFailure(
      `The check command exited with code ${last.exitCode} on the restored data${errors}. ` +
        `Either the backup is bad, or the command in x-backup is wrong.${pipeHintFor(command)}`,
    );
  }
}

/**
 * Tries a restore's data before anything stops. A loaded dump can break a server at its next start, so a service that
 * has something to lose is also started without a check. Returns whether a copy was started.
 */
export async function checkBeforeSwap(run: OperationRun): Promise<boolean> {
  const { operation } = run;
  const view = restoredViewOf(run);
  const { serviceId: loaderId } = STAGING_STATE.read(operation);
  const isServing = ({ id }: Service): boolean =>
    membersOf(run.view, operation.volumes).some(({ serviceId, wasServing }) => serviceId === id && wasServing);
  let hasStarted = false;
  for (const [service, volumes] of Map.groupBy(operation.volumes, (name) => verifiedServiceOf(view, name))) {
    const checks = checksOf(view, volumes);
    if (service === undefined || (checks.length === 0 && !(service.id === loaderId && isServing(service)))) continue;
    hasStarted = true;
    run.reportWait('a check of the restored data');
    let task: Task | undefined;
    try {
      const copy = await startScratchService(run, service, 'restored');
      task = copy.task;
      if (!copy.isReady) await mustKeepRunning(run, copy);
      await runChecks(run, copy, checks);
    } catch (error) {
      if (!(error instanceof OperationFailure) || run.signal.aborted) throw error;
      await failUnlessAccepted(run, error.message);
    } finally {
      run.reportWait(undefined);
    }
    if (task !== undefined && loaderId !== '') await finishScratchTask(run, task);
    await stopScratchService(run);
  }
  return hasStarted;
}
