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
import { checkStack, type StackRequest } from './stack-check.ts';
import type { OnStep } from './steps.ts';

export type { StackRequest };

export interface DeployOptions {
  readonly onStep: OnStep;
  /** Gets, in place of `onStep`, the warnings that describe the stack and not what this deploy does. */
  readonly onStandingWarning?: (message: string) => void;
  /**
   * Waits for the verdict on `release`, and throws unless it has succeeded. There is none if nothing was changed or a
   * manager is too old: it then waits for each service.
   */
  readonly wait?: (applied: readonly AppliedService[], release: StackRevision | undefined) => Promise<void>;
  /** Whether an error of `wait` is no failure of the services, as when the user stops waiting. */
  readonly isInterruption?: (error: unknown) => boolean;
  /** Without it, the deploy is no revision and does not wait for others. */
  readonly revision?: RevisionOptions;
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
  const lease = revision && (await DeployLease.take(request.stack, revision));
  let hasChanged = false;
  let standing: readonly string[] = [];
  let endOf = (error: unknown): 'failed' | 'superseded' | 'detached' =>
    failedWith(error, 'not-found') ? 'superseded' : 'failed';
  const onStep: OnStep = (step) => {
    hasChanged ||= 'action' in step && step.action !== 'unchanged';
    if (onStandingWarning && step.kind === 'warning' && standing.includes(step.message))
      onStandingWarning(step.message);
    else options.onStep(step);
    lease?.mustHold();
  };
  try {
    const giveUp = async (error: unknown): Promise<never> => {
      await lease?.end('unchanged');
      throw error;
    };
    const checked = await checkStack(control, request, true).catch(giveUp);
    standing = [...checked.warnings, ...(checked.dryRun.standingWarnings?.items ?? [])];
    for (const message of checked.warnings) onStep({ kind: 'warning', message });
    if (revision !== undefined) await prepareSuccessors(revision.stacks, request.stack, checked).catch(giveUp);
    await request.prepare?.().catch(giveUp);
    lease?.mustHold();
    if (revision?.rollbackOnFailure === true && lease?.fallbackNumber === undefined) {
      onStep({ kind: 'warning', message: 'No revision of this stack has succeeded, so a failure is not rolled back.' });
    }
    for (const message of checked.dryRun.volumeWarnings?.items ?? []) onStep({ kind: 'warning', message });
    const retiring = await prune(control, checked, onStep);
    // Sending files, or pulling images before a removal, can take minutes.
    const isFresh = request.prepare === undefined && checked.pruned.length === 0;
    const inventory = isFresh ? checked.inventory : await readInventory(control);
    const applied = await applyDesiredState(control, checked.desired, { onStep, inventory, dryRun: checked.dryRun });
    const cleanUp = (): Promise<void> =>
      withoutRetained(checked.superseded, revision?.stacks, request.stack)
        .then((versions) => removeUnused(control, versions, options.onStep))
        .catch((error: unknown) => {
          options.onStep({
            kind: 'warning',
            message: `Unused secrets and configs were not removed: ${firstLineOf(error)}`,
          });
        });
    // Under the lease, which the verdict ends, because the next deploy may choose one of these versions again.
    if (lease !== undefined) await cleanUp();
    endOf = () => 'detached';
    if (!hasChanged) await lease?.end('unchanged');
    for (const message of describeUnusedOptions(revision, lease, hasChanged))
      options.onStep({ kind: 'warning', message });
    const release = hasChanged
      ? await lease?.markApplied({
          items: applied.map(({ service }) => toReleasedService(service)),
          prunes: request.prune === true,
        })
      : undefined;
    if (options.wait !== undefined) {
      if (release === undefined) endOf = (error) => (options.isInterruption?.(error) === true ? 'detached' : 'failed');
      await options.wait(applied, release);
      if (release === undefined) await lease?.end('succeeded');
      await reportRetired(control, retiring, options.onStep);
    }
    await (lease === undefined ? cleanUp() : lease.end('detached'));
  } catch (error) {
    await lease?.end(endOf(error), firstLineOf(error));
    throw error;
  }
}

function* describeUnusedOptions(
  revision: RevisionOptions | undefined,
  lease: DeployLease | undefined,
  hasChanged: boolean,
): Iterable<string> {
  if (!hasChanged && revision?.rollbackOnFailure === true && lease?.fallbackNumber !== undefined) {
    yield 'This deploy changes nothing, so it will not start a rollback.';
  }
  if (revision?.origin?.message === undefined) return;
  if (!hasChanged) yield 'The message is not recorded, because a deploy that changes nothing is no revision.';
  else if (!lease?.hasOrigin) yield 'The message is not recorded, because a manager is too old. Upgrade every manager.';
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
