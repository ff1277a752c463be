import type { HypotheticalChange, PlanChangesResponse, Service } from '@skep/contracts';
import { emptyNetworkSpec, isOneOff, STEP_OF_LABEL, withPinForReplicas } from '@skep/objects';
import {
  findForeignObjects,
  findMissingObjects,
  findModeChanges,
  findTemplateProblems,
  type MissingObject,
} from './checks.ts';
import { mapInBatches } from './control/batches.ts';
import { type Control, PLAN_DEADLINE_MS } from './control/control.ts';
import { failedWith, isFailedCall } from './control/failed-call.ts';
import type { DesiredService, DesiredState, ImageResolver } from './desired-state.ts';
import { withDottedNetworks } from './dotted-networks.ts';
import { chooseVersions, findMatches, type VersionedState } from './file-versions.ts';
import { type Inventory, readInventory } from './inventory.ts';
import { asUpdateOf } from './as-update.ts';
import { keyOf, nameOf, stackOf } from './members.ts';
import { DeployError, type Problem, refused } from './problems.ts';
import { fitToCluster } from './cluster-support.ts';
import { withPreStartSteps } from './pre-start.ts';

export interface StackRequest {
  readonly stack: string;
  readonly desired: DesiredState;
  /** Removes the stack's services that are not desired. */
  readonly prune?: boolean;
  readonly resolveImage?: ImageResolver;
  /** A Docker Compose project that `prepare` stops. */
  readonly replacedProject?: string;
  /** Runs once everything is checked, before the first write. */
  readonly prepare?: (() => Promise<void>) | undefined;
  /** Problems that the caller has found, to be reported with the others. */
  readonly problems?: readonly Problem[];
  /** Hears of each secret that keeps its version because its file is missing. */
  readonly onNotice?: (text: string) => void;
}

export interface CheckedStack extends VersionedState {
  readonly inventory: Inventory;
  readonly pruned: readonly Service[];
  readonly dryRun: PlanChangesResponse;
  /** For keys that cannot take effect in this cluster. */
  readonly warnings: readonly string[];
}

/** Resolves images and versions, and has a manager try every change. Throws DeployError with all problems. */
export async function checkStack(
  control: Control,
  request: StackRequest,
  validateOnly: boolean,
): Promise<CheckedStack> {
  const { stack, replacedProject } = request;
  const inventory = await readInventory(control);
  const desired = withDottedNetworks(stack, request.desired, inventory);
  const missing = findMissingObjects(desired, inventory);
  const fitted = await fitToCluster(control, desired.services, inventory);
  const problems = [
    ...(request.problems ?? []),
    ...fitted.problems,
    ...findModeChanges(desired.services, inventory.services),
    ...findForeignObjects(stack, desired, inventory),
    ...missing.map(({ problem }) => problem),
    ...findTemplateProblems(desired.files),
  ];
  const [resolved, matches] = await Promise.all([
    mapInBatches(fitted.services, (service) => resolveImages(service, request, inventory)),
    findMatches(control, stack, desired.files, inventory),
  ]);
  problems.push(...resolved.flatMap((one) => one.problems));
  for (const [file, kept] of matches) {
    if (file.missingFile === undefined) continue;
    const missing = `secret ${nameOf(file)}: the file ${file.missingFile} is missing`;
    if (kept !== undefined) request.onNotice?.(`${missing}, so the stack keeps ${nameOf(kept)}.`);
    else problems.push({ kind: 'invalid', message: `${missing}, and the stack has no version of it. Add the file.` });
  }
  const services = resolved
    .flatMap((one) => one.services)
    .map((one) => ({ ...one, spec: withPinForReplicas(one.spec) }));
  const versioned = chooseVersions(stack, { ...desired, services }, inventory, matches);
  const kept = new Set(services.map(keyOf));
  const pruned = [...inventory.services.values()]
    .filter((service) => stackOf(service) === stack && !kept.has(keyOf(service)) && !isOneOff(service))
    // A step is part of its service, so one that the file has dropped needs no --prune.
    .filter(
      ({ spec }) => request.prune === true || kept.has(spec.annotations.labels[STEP_OF_LABEL]?.toLowerCase() ?? ''),
    );
  const changes: readonly HypotheticalChange[] = [
    ...pruned.map(({ id }) => ({ kind: 'service-removal', reference: id }) as const),
    ...missing.flatMap(standInFor),
    ...toChanges(versioned.desired, inventory),
  ];
  const deployed = { deployedStack: stack, ...(replacedProject && { replacedProject }) };
  const dryRun = await control
    .planChanges({ changes, listRefusals: true, validateOnly, ...deployed }, { deadlineMs: PLAN_DEADLINE_MS })
    .catch((error: unknown) => {
      // The plan as a whole can be refused too, as for its size.
      if (!['invalid-argument', 'failed-precondition', 'not-found'].some((code) => failedWith(error, code)))
        throw error;
      throw new DeployError([...problems, refused((error as Error).message)]);
    });
  problems.push(...refusalsOf(dryRun, changes));
  if (problems.length > 0) throw new DeployError(problems);
  return { ...versioned, inventory, pruned, dryRun, warnings: fitted.warnings };
}

/** The service after its pre_start steps, each with its image resolved. */
async function resolveImages(
  given: DesiredService,
  { resolveImage }: StackRequest,
  inventory: Inventory,
): Promise<{ readonly services: readonly DesiredService[]; readonly problems: readonly Problem[] }> {
  const problems: Problem[] = [];
  const resolve = async (service: DesiredService): Promise<DesiredService> => {
    const resolved = await resolveImage?.(service, inventory.services.get(keyOf(service))).catch((error: unknown) => {
      if (isFailedCall(error) && error.isUnanswered) throw error;
      problems.push(refused(`service ${nameOf(service)}: ${(error as Error).message}`));
    });
    return resolved ?? service;
  };
  return { services: await withPreStartSteps(await resolve(given), resolve), problems };
}

/** In the order in which they are applied. The content of secrets and configs is not sent. */
function toChanges(desired: DesiredState, { services }: Inventory): readonly HypotheticalChange[] {
  return [
    ...desired.networks.map((spec) => ({ kind: 'network', spec }) as const),
    ...desired.files.map(({ kind, spec }) => ({ kind, spec: { annotations: spec.annotations, data: '' } })),
    ...desired.volumes.map((spec) => ({ kind: 'volume', spec }) as const),
    ...desired.services.flatMap((service): HypotheticalChange[] => {
      const current = services.get(keyOf(service))?.spec;
      const change = { kind: 'service', spec: asUpdateOf(service.spec, current), retry: 'always' } as const;
      if (current === undefined || current.mode.kind === service.spec.mode.kind) return [change];
      // The mode change is already reported. Replacing the service lets the manager check the rest of it.
      return [{ kind: 'service-removal', reference: current.annotations.name }, change];
    }),
  ];
}

/** Lets the manager check the rest of a service that refers to a missing object. */
function standInFor({ kind, name }: MissingObject): readonly HypotheticalChange[] {
  const annotations = { name, labels: {} };
  if (kind === 'volume') return [];
  if (kind === 'network') return [{ kind, spec: { ...emptyNetworkSpec(name), annotations } }];
  return [{ kind, spec: { annotations, data: '' } }];
}

function refusalsOf({ refusals }: PlanChangesResponse, changes: readonly HypotheticalChange[]): readonly Problem[] {
  return (refusals?.items ?? []).map(({ changeIndex, message, usageError }) => {
    const change = changes[changeIndex];
    if (change === undefined || !('spec' in change)) return refused(message);
    return { kind: usageError ? 'invalid' : 'refused', message: `${change.kind} ${nameOf(change)}: ${message}` };
  });
}
