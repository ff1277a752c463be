import type { PlanChangesResponse, PlannedObject } from '@skep/contracts';
import type { FileKind } from '@skep/objects';
import { type AppliedService, applyDesiredState } from './apply.ts';
import { type Control, READ } from './control/control.ts';
import { failedWith } from './control/failed-call.ts';
import { fileMethods } from './control/file-objects.ts';
import { DeployLease, listRetainedFiles, type RevisionOptions, type Stacks } from './deploy-lease.ts';
import { findUnused, type StoredVersion, versionOf } from './file-versions.ts';
import { readInventory } from './inventory.ts';
import { nameOf } from './members.ts';
import { checkStack, type StackRequest } from './stack-check.ts';
import type { OnStep } from './steps.ts';

export type { StackRequest };

export interface DeployOptions {
  readonly onStep: OnStep;
  /** Waits for the services to converge. Unused versions are removed afterwards, if it succeeds. */
  readonly wait?: (applied: readonly AppliedService[]) => Promise<void>;
  /** Whether an error of `wait` only says that the client stops waiting. The leader then judges the deploy. */
  readonly isInterruption?: (error: unknown) => boolean;
  /** Without it, the deploy is no revision and does not wait for others. */
  readonly revision?: RevisionOptions;
}

/** What `deployStack` would do. Changes nothing. Throws DeployError with all problems. */
export async function planStack(
  control: Control,
  request: StackRequest,
  stacks?: Stacks,
): Promise<PlanChangesResponse> {
  const { desired, superseded, inventory, dryRun } = await checkStack(control, request, false);
  const unused = await findUnused(control, await withoutRetained(superseded, stacks, request.stack), inventory);
  const { refusals: _, ...plan } = dryRun;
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
  return { ...plan, secrets: filesOf('secret'), configs: filesOf('config') };
}

/** Checks everything, then applies it. Throws DeployError with all problems before its first write. */
export async function deployStack(control: Control, request: StackRequest, options: DeployOptions): Promise<void> {
  const { revision } = options;
  const lease = revision && (await DeployLease.take(request.stack, revision));
  let hasChanged = false;
  let isApplied = false;
  let hasPassed = false;
  const onStep: OnStep = (step) => {
    hasChanged ||= 'action' in step && step.action !== 'unchanged';
    options.onStep(step);
    lease?.mustHold();
  };
  try {
    const { desired, superseded, pruned } = await checkStack(control, request, true).catch(async (error: unknown) => {
      await lease?.end('unchanged');
      throw error;
    });
    lease?.mustHold();
    if (revision?.rollbackOnFailure === true && lease?.fallbackNumber === undefined) {
      onStep({ kind: 'warning', message: 'No revision of this stack has succeeded, so a failure is not rolled back.' });
    }
    // First, to free their ports.
    for (const service of pruned) {
      await control.removeService({ reference: service.id }, READ);
      onStep({ kind: 'service', name: nameOf(service), action: 'removed' });
    }
    const applied = await applyDesiredState(control, desired, { onStep });
    isApplied = true;
    await (hasChanged ? lease?.markApplied() : lease?.end('unchanged'));
    await options.wait?.(applied);
    hasPassed = true;
    // Under the lease, because the next deploy may choose one of these versions again.
    await removeUnused(control, await withoutRetained(superseded, revision?.stacks, request.stack), options.onStep);
    await lease?.end(options.wait === undefined ? 'detached' : 'succeeded');
  } catch (error) {
    // A failure of the clean-up or of the connection says nothing about the release, so the leader judges it.
    const isUndecided = hasPassed || (isApplied && options.isInterruption?.(error) === true);
    await lease?.end(isUndecided ? 'detached' : 'failed', firstLineOf(error));
    throw error;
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
