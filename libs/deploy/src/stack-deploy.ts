import { hash } from 'node:crypto';
import type { DeployWrites, Operation, PlanChangesResponse, PlannedObject, Service, WayBack } from '@skep/contracts';
import { declaredWayBackOf, type FileKind } from '@skep/objects';
import { resourceWrites } from './apply.ts';
import type { Control } from './control/control.ts';
import { failedWith } from './control/failed-call.ts';
import { fileMethods } from './control/file-objects.ts';
import { DeployTurn, listRevisions, type Stacks, type TurnOptions } from './deploy-turn.ts';
import { findUnused, type StoredVersion, versionOf } from './file-versions.ts';
import { readInventory } from './inventory.ts';
import { keyOf, type Named, nameOf } from './members.ts';
import { prepareSuccessors, removalsOf, withPruneWarnings } from './prune.ts';
import { type CheckedStack, checkStack, type StackRequest } from './stack-check.ts';
import type { Action, OnStep } from './steps.ts';
import { toRevisionVariables, type VariableUse } from './variables.ts';
import { sendWrites, type Write } from './writes.ts';

export type { StackRequest };

/** The file must fit in one request. */
const FILE_LENGTH_MAX = 1024 * 1024;

export interface DeployOptions extends TurnOptions {
  readonly onStep: OnStep;
  /** Gets, in place of `onStep`, the warnings that describe the stack and not what this deploy does. */
  readonly onStandingWarning?: (message: string) => void;
  /** The digests of those warnings, for the revision. */
  readonly warningDigests?: () => readonly string[];
  /** Runs right before the first change, if there is one. If it throws, no revision remains. */
  readonly beforeChange?: (dryRun: PlanChangesResponse) => void;
  /** The resolved Compose file, if there is one. The content of secrets is removed from it here. */
  readonly file?: object;
  /** The variables that went into that file. */
  readonly variables?: readonly VariableUse[];
  readonly takesBackup?: boolean;
  /** Overrides the way back that the file declares. */
  readonly onFailure?: WayBack | 'none' | undefined;
  /** The caller will wait for the verdict, so the next deploy does too. */
  readonly isAwaited: boolean;
}

/** A deploy that the leader has taken on. */
export interface SubmittedDeploy {
  readonly operation: Operation;
  /** An earlier run of the same command has submitted it. */
  readonly isRepeated: boolean;
  readonly names: readonly string[];
  /** The file's services that the cluster had before. */
  readonly stored: readonly Service[];
  /** Passes to `onStep` what the leader has done. */
  readonly report: (writes: DeployWrites) => void;
  /** Tells the leader that the caller no longer waits. */
  readonly detach: () => Promise<void>;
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

/**
 * Checks everything, uploads what the services need, and submits them to the leader. Throws DeployError with all
 * problems before its first write.
 */
export async function deployStack(
  control: Control,
  request: StackRequest,
  options: DeployOptions,
): Promise<SubmittedDeploy> {
  const { stacks, onStep, takesBackup = false, variables } = options;
  const wayBack = options.onFailure ?? declaredWayBackOf(request.desired.services.map(({ spec }) => spec));
  const onFailure = wayBack === 'none' ? undefined : wayBack;
  const warn = (message: string): void => onStep({ kind: 'warning', message });
  const commandOf = ({ desired }: CheckedStack): string => {
    // Other operators can read the hash, so no password or secret goes into it.
    const services = desired.services.map(({ spec, registryCredentials }) => [spec, registryCredentials?.registry]);
    const objects = [services, desired.networks, desired.volumes, desired.files.map(nameOf)];
    return hash('sha256', JSON.stringify([objects, request.prune, takesBackup, onFailure]));
  };
  const turn = new DeployTurn(request.stack, options);
  const submitted = (operation: Operation, checked: CheckedStack, shown: readonly string[]): SubmittedDeploy => ({
    operation,
    isRepeated: false,
    names: checked.desired.services.map(nameOf),
    stored: checked.desired.services.flatMap((one) => checked.inventory.services.get(keyOf(one)) ?? []),
    report: (writes) =>
      reportWrites(checked, { ...writes, warnings: writes.warnings.filter((one) => !shown.includes(one)) }, onStep),
    detach: () => turn.leave(''),
  });
  let compared: CheckedStack | undefined;
  const repeated = await turn.take(onFailure !== undefined, async () => {
    // A stack that is changing may refuse the file for now. The check that counts comes when it is free.
    compared = await checkStack(control, { ...request, onNotice: () => undefined }, true).catch(() => undefined);
    return compared ? commandOf(compared) : '';
  });
  if (repeated && compared) return { ...submitted(repeated, compared, []), isRepeated: true };
  try {
    const checked = await checkStack(control, request, true);
    await prepareSuccessors(stacks, request.stack, checked);
    await request.prepare?.();
    turn.mustHold();
    const shown = showWarnings(checked, options);
    const isChange = changesAnything(checked);
    if (options.onFailure === 'rollback' && turn.fallbackNumber === undefined)
      warn('No revision of this stack has succeeded, so a failure is not rolled back.');
    if (isChange) options.beforeChange?.(checked.dryRun);
    const changesObjects = await upload(control, request, checked, options);
    const { operation, warnings } = await turn.submit({
      changes: checked.desired.services.map(({ spec, registryCredentials, withoutRestartPolicy }) => ({
        spec,
        isUnchanged: isUnchanged(checked, { kind: 'service', spec }),
        ...(registryCredentials && { registryCredentials }),
        ...(withoutRestartPolicy && { withoutRestartPolicy }),
      })),
      removals: removalsOf(checked).map(({ service, retire }) => ({ reference: nameOf(service), retire })),
      prunes: request.prune === true,
      changesObjects,
      takesBackup: takesBackup && isChange,
      ...(onFailure && (isChange || onFailure === 'rollback') && { onFailure }),
      isAwaited: options.isAwaited,
      command: commandOf(checked),
      file: recordedFile(options.file),
      warnings: { items: options.warningDigests?.() ?? [] },
      ...(variables && { variables: toRevisionVariables(variables) }),
    });
    for (const message of warnings) warn(message);
    const hasNoRevision = operation.outcome === 'succeeded' && operation.revision === undefined;
    if (hasNoRevision && options.onFailure === 'rollback' && turn.fallbackNumber !== undefined)
      warn('This deploy changes nothing, so it will not start a rollback. To go back, run "swarmctl stack rollback".');
    if (hasNoRevision && options.origin?.message !== undefined)
      warn('The message is not recorded, because a deploy that changes nothing is no revision.');
    return submitted(operation, checked, shown);
  } catch (error) {
    await turn.leave(firstLineOf(error));
    throw error;
  }
}

/** Reports what the check has found. Returns the warnings that the leader's writes need not repeat. */
function showWarnings(checked: CheckedStack, { onStep, onStandingWarning }: DeployOptions): readonly string[] {
  const { standingWarnings, volumeWarnings } = checked.dryRun;
  const warn = (message: string): void => onStep({ kind: 'warning', message });
  const standing = [...checked.warnings, ...(standingWarnings?.items ?? [])];
  for (const message of standing) (onStandingWarning ?? warn)(message);
  for (const message of volumeWarnings?.items ?? []) if (!standing.includes(message)) warn(message);
  for (const { service, warning } of removalsOf(checked)) if (warning) warn(`service ${nameOf(service)}: ${warning}`);
  return standing;
}

/** Writes the networks, volumes, secrets and configs, and removes unused versions. Returns whether it changed any. */
async function upload(
  control: Control,
  request: StackRequest,
  checked: CheckedStack,
  { stacks, onStep }: DeployOptions,
): Promise<boolean> {
  // Sending files, or pulling images before a removal, can take minutes.
  const isFresh = request.prepare === undefined && checked.pruned.length === 0;
  const inventory = isFresh ? checked.inventory : await readInventory(control);
  const writes = resourceWrites(control, checked.desired, inventory, true);
  let hasChanged = false;
  await sendWrites(
    writes.map((write) => ({ ...write, isUnchanged: isUnchanged(checked, write) })),
    (step) => {
      hasChanged ||= 'action' in step && step.action !== 'unchanged';
      onStep(step);
    },
  );
  // This needs the stack's turn, because the next deploy may choose one of these versions again.
  await withoutRetained(checked.superseded, stacks, request.stack)
    .then((versions) => removeUnused(control, versions, onStep))
    .catch((error: unknown) => {
      onStep({ kind: 'warning', message: `Unused secrets and configs were not removed: ${firstLineOf(error)}` });
    });
  return hasChanged;
}

function reportWrites({ desired }: CheckedStack, writes: DeployWrites, onStep: OnStep): void {
  for (const action of ['removed', 'retiring'] as const)
    for (const name of writes[action]) onStep({ kind: 'service', name, action });
  const actions = new Map<string, Action>(
    (['created', 'updated'] as const).flatMap((action) =>
      writes[action].map((name) => [name.toLowerCase(), action] as const),
    ),
  );
  const counts = { created: 0, updated: 0, unchanged: 0 };
  for (const service of desired.services) {
    const action = actions.get(keyOf(service)) ?? 'unchanged';
    counts[action] += 1;
    onStep({ kind: 'service', name: nameOf(service), action });
  }
  for (const message of writes.warnings) onStep({ kind: 'warning', message });
  onStep({ kind: 'summary', counts });
}

function isUnchanged({ dryRun }: CheckedStack, object: Named & Pick<Write, 'kind'>): boolean {
  return !dryRun[`${object.kind}s`].some(({ name }) => name.toLowerCase() === keyOf(object));
}

function changesAnything({ pruned, dryRun }: CheckedStack): boolean {
  const { services, networks, secrets, configs, volumes } = dryRun;
  const objects = [pruned, networks, secrets, configs, volumes];
  return services.some(({ deed }) => deed !== 'affect') || objects.some(({ length }) => length > 0);
}

function recordedFile(file: object | undefined): string {
  if (file === undefined) return '';
  const { secrets } = file as { readonly secrets?: Readonly<Record<string, object | null>> };
  const withoutContent = Object.entries(secrets ?? {}).map(([name, secret]) => {
    const { content: _, ...rest } = { content: '', ...secret };
    return [name, rest] as const;
  });
  const json = JSON.stringify({ ...file, ...(secrets && { secrets: Object.fromEntries(withoutContent) }) });
  return json.length <= FILE_LENGTH_MAX ? json : '';
}

/** What follows the first line can be the output of a task. */
function firstLineOf(error: unknown): string {
  return (error as Error).message.split('\n', 1)[0] ?? '';
}

/** The versions that no rollback of the stack needs. */
async function withoutRetained(
  versions: readonly StoredVersion[],
  stacks: Stacks | undefined,
  stack: string,
): Promise<readonly StoredVersion[]> {
  const revisions = versions.length === 0 ? [] : await listRevisions(stacks, stack);
  const retained = new Set(revisions.flatMap(({ fileIds }) => fileIds));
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
