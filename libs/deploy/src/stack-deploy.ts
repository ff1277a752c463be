import type { PlanChangesResponse, PlannedObject, StackRevision } from '@skep/contracts';
import type { FileKind } from '@skep/objects';
import { toReleasedService } from '@skep/orchestration';
import { type AppliedService, applyDesiredState } from './apply.ts';
import type { Control } from './control/control.ts';
import { failedWith } from './control/failed-call.ts';
import { fileMethods } from './control/file-objects.ts';
import { DeployLease, listRetainedFiles, type RevisionOptions, type Stacks } from './deploy-lease.ts';
import { findUnused, type StoredVersion, versionOf } from './file-versions.ts';
import { readInventory } from './inventory.ts';
import { nameOf } from './members.ts';
import { prepareSuccessors, prune, reportRetired, withPruneWarnings } from './prune.ts';
import { type CheckedStack, checkStack, type StackRequest } from './stack-check.ts';
import type { OnStep } from './steps.ts';

export type { StackRequest };

export interface DeployOptions {
  readonly onStep: OnStep;
  /** Gets, in place of `onStep`, the warnings that describe the stack and not what this deploy does. */
  readonly onStandingWarning?: (message: string) => void;
  /** Waits for the verdict on `release`, or for each service if nothing was changed. Throws unless it succeeds. */
  readonly wait?: (applied: readonly AppliedService[], release: StackRevision | undefined) => Promise<void>;
  /** Runs under the lease right before the first change, if there is one. If it throws, no revision remains. */
  readonly beforeChange?: (dryRun: PlanChangesResponse) => Promise<void>;
  readonly revision: RevisionOptions;
}

/**
 * What `deployStack` would do. Changes nothing. Throws DeployError with all problems. `warn` gets the standing warnings
 * that are not in the plan.
 */
export async function planStack(
  control: Control,
  request: StackRequest,
  stacks?: Stacks,
  warn?: (message: string) => void,
): Promise<PlanChangesResponse> {
  const checked = await checkStack(control, request, false);
  const { desired, superseded, inventory, dryRun } = checked;
  const unused = await findUnused(control, await withoutRetained(superseded, stacks, request.stack), inventory);
  const { refusals: _, volumeWarnings, standingWarnings, ...plan } = dryRun;
  for (const message of standingWarnings?.items ?? []) if (!volumeWarnings?.items.includes(message)) warn?.(message);
  for (const message of checked.warnings) warn?.(message);
  const filesOf = (kind: FileKind): readonly PlannedObject[] => [
    ...plan[`${kind}s`].map((planned) => {
      const file = desired.files.find((one) => one.kind === kind && nameOf(one) === planned.name);
      const plainName = file && versionOf(file);
      if (planned.deed !== 'create' || plainName === undefined) return planned;
      return { ...planned, fields: [{ path: 'versionOf', before: '', after: plainName }] };
    }),
    ...unused
      .filter((version) => version.kind === kind)
      .map(({ file }): PlannedObject => ({ id: file.id, name: nameOf(file), deed: 'remove', fields: [] })),
  ];
  return {
    ...plan,
    services: withPruneWarnings(plan.services, checked),
    secrets: filesOf('secret'),
    configs: filesOf('config'),
  };
}

/** Checks everything, then applies it. Throws DeployError with all problems before its first write. */
export async function deployStack(control: Control, request: StackRequest, options: DeployOptions): Promise<void> {
  const { revision, onStandingWarning } = options;
  const lease = await DeployLease.take(request.stack, revision);
  // What the leader is told if the deploy ends now.
  let ending = 'unchanged' as 'unchanged' | 'failed' | 'detached';
  let hasChanged = false;
  let standing: readonly string[] = [];
  const onStep: OnStep = (step) => {
    hasChanged ||= 'action' in step && step.action !== 'unchanged';
    if (onStandingWarning && step.kind === 'warning' && standing.includes(step.message))
      onStandingWarning(step.message);
    else options.onStep(step);
    lease.mustHold();
  };
  try {
    const checked = await checkStack(control, request, true);
    standing = [...checked.warnings, ...(checked.dryRun.standingWarnings?.items ?? [])];
    for (const message of checked.warnings) onStep({ kind: 'warning', message });
    await prepareSuccessors(revision.stacks, request.stack, checked);
    await request.prepare?.();
    lease.mustHold();
    if (revision.rollbackOnFailure && lease.fallbackNumber === undefined) {
      onStep({ kind: 'warning', message: 'No revision of this stack has succeeded, so a failure is not rolled back.' });
    }
    for (const message of checked.dryRun.volumeWarnings?.items ?? []) onStep({ kind: 'warning', message });
    if (options.beforeChange !== undefined && changesAnything(checked)) {
      await options.beforeChange(checked.dryRun);
      lease.mustHold();
    }
    ending = 'failed';
    const retiring = await prune(control, checked, onStep);
    // Sending files, a backup, or pulling images before a removal, can take minutes.
    const isFresh = (request.prepare ?? options.beforeChange) === undefined && checked.pruned.length === 0;
    const inventory = isFresh ? checked.inventory : await readInventory(control);
    const applied = await applyDesiredState(control, checked.desired, { onStep, inventory, dryRun: checked.dryRun });
    // Done before the verdict ends the lease, because the next deploy may choose one of these versions again.
    await withoutRetained(checked.superseded, revision.stacks, request.stack)
      .then((versions) => removeUnused(control, versions, options.onStep))
      .catch((error: unknown) => {
        const message = `Unused secrets and configs were not removed: ${firstLineOf(error)}`;
        options.onStep({ kind: 'warning', message });
      });
    ending = 'detached';
    const items = applied.map(({ service }, at) => ({
      ...toReleasedService(service),
      ...(checked.desired.services[at]?.withoutRestartPolicy && { withoutRestartPolicy: true }),
    }));
    const written = { items, prunes: request.prune === true };
    const release = hasChanged ? await lease.markApplied(written) : await endUnchanged(lease, options);
    if (options.wait !== undefined) {
      await options.wait(applied, release);
      await reportRetired(control, retiring, options.onStep);
    }
    await lease.end(ending);
  } catch (error) {
    await lease.end(ending === 'failed' && failedWith(error, 'not-found') ? 'superseded' : ending, firstLineOf(error));
    throw error;
  }
}

function changesAnything({ pruned, dryRun }: CheckedStack): boolean {
  const { services, networks, secrets, configs, volumes } = dryRun;
  const objects = [pruned, networks, secrets, configs, volumes];
  return services.some(({ deed }) => deed !== 'affect') || objects.some(({ length }) => length > 0);
}

/** A deploy that changes nothing leaves no revision, so the options for one have no effect. */
async function endUnchanged(lease: DeployLease, { revision, onStep }: DeployOptions): Promise<undefined> {
  await lease.end('unchanged');
  const warn = (message: string): void => onStep({ kind: 'warning', message });
  if (revision.rollbackOnFailure && lease.fallbackNumber !== undefined) {
    warn('This deploy changes nothing, so it will not start a rollback. To go back, run "swarmctl stack rollback".');
  }
  if (revision.origin?.message !== undefined) {
    warn('The message is not recorded, because a deploy that changes nothing is no revision.');
  }
}

/** What follows the first line can be the output of a task. */
function firstLineOf(error: unknown): string {
  return (error as Error).message.split('\n', 1)[0] ?? '';
}

async function withoutRetained(
  versions: readonly StoredVersion[],
  stacks: Stacks | undefined,
  stack: string,
): Promise<readonly StoredVersion[]> {
  const retained = versions.length === 0 ? new Set() : await listRetainedFiles(stacks, stack);
  return versions.filter(({ file }) => !retained.has(file.id));
}

async function removeUnused(control: Control, versions: readonly StoredVersion[], onStep: OnStep): Promise<void> {
  if (versions.length === 0) return;
  for (const { kind, file } of await findUnused(control, versions, await readInventory(control))) {
    try {
      await fileMethods(control, kind).remove(file.id);
      onStep({ kind, name: nameOf(file), action: 'removed' });
    } catch (error) {
      // Another client has started to use it, or has removed it.
      if (!failedWith(error, 'failed-precondition') && !failedWith(error, 'not-found')) throw error;
    }
  }
}
