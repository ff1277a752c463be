import type { PlanChangesResponse, PlannedObject } from '@skep/contracts';
import type { FileKind } from '@skep/objects';
import { type AppliedService, applyDesiredState } from './apply.ts';
import { type Control, READ } from './control/control.ts';
import { failedWith } from './control/failed-call.ts';
import { fileMethods } from './control/file-objects.ts';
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
}

/** What `deployStack` would do. Changes nothing. Throws DeployError with all problems. */
export async function planStack(control: Control, request: StackRequest): Promise<PlanChangesResponse> {
  const { desired, superseded, inventory, dryRun } = await checkStack(control, request, false);
  const unused = await findUnused(control, superseded, inventory);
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
  const { onStep } = options;
  const { desired, superseded, pruned } = await checkStack(control, request, true);
  // First, to free their ports.
  for (const service of pruned) {
    await control.removeService({ reference: service.id }, READ);
    onStep({ kind: 'service', name: nameOf(service), action: 'removed' });
  }
  const applied = await applyDesiredState(control, desired, { onStep });
  await options.wait?.(applied);
  if (superseded.length > 0) await removeUnused(control, superseded, onStep);
}

async function removeUnused(control: Control, versions: readonly StoredVersion[], onStep: OnStep): Promise<void> {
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
