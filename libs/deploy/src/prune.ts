import type { PlannedService, Service, ServiceSpec } from '@skep/contracts';
import { routeNameOf, routesOf } from '@skep/objects';
import { urgentSuccessors, whyRemovedFirst } from '@skep/orchestration';
import { type Control, READ } from './control/control.ts';
import { failedWith } from './control/failed-call.ts';
import { listServices } from './control/listing.ts';
import type { Stacks } from './deploy-lease.ts';
import type { DesiredService } from './desired-state.ts';
import { keyOf, nameOf } from './members.ts';
import { DeployError, refused } from './problems.ts';
import type { CheckedStack } from './stack-check.ts';
import type { OnStep } from './steps.ts';

/** A little more than the manager gives a pull. */
const PREPARE_DEADLINE_MS = 31 * 60_000;

interface Removal {
  readonly service: Service;
  readonly retire: boolean;
  /** Set if that interrupts a route or a published port. */
  readonly warning: string | undefined;
}

/** Pulls the images of the successors of services that must be removed first. Throws DeployError if that fails. */
export async function prepareSuccessors(stacks: Stacks, stack: string, checked: CheckedStack): Promise<void> {
  for (const { spec, registryCredentials } of urgentSuccessors(checked.pruned, successorsOf(checked))) {
    const request = { stack, spec, ...(registryCredentials && { registryCredentials }) };
    try {
      await stacks.prepareImage(request, { deadlineMs: PREPARE_DEADLINE_MS });
    } catch (error) {
      if (!failedWith(error, 'failed-precondition')) throw error;
      throw new DeployError([refused(`service ${spec.annotations.name}: ${(error as Error).message}`)]);
    }
  }
}

/** Removes the services that must go first. Returns the names of the others, which the leader removes on success. */
export async function prune(control: Control, checked: CheckedStack, onStep: OnStep): Promise<readonly string[]> {
  const names: string[] = [];
  for (const { service, retire, warning } of removalsOf(checked)) {
    const name = nameOf(service);
    if (warning !== undefined) onStep({ kind: 'warning', message: `service ${name}: ${warning}` });
    const { retiring = false } = await control.removeService({ reference: service.id, retire }, READ);
    onStep({ kind: 'service', name, action: retiring ? 'retiring' : 'removed' });
    if (retiring) names.push(name);
  }
  return names;
}

/** Says what has become of the retiring services after the release has succeeded. A failed read cannot change that. */
export async function reportRetired(control: Control, names: readonly string[], onStep: OnStep): Promise<void> {
  const listed = names.length === 0 ? undefined : await listServices(control).catch(() => undefined);
  if (listed === undefined) return;
  const left = new Set(listed.filter(({ service }) => service.retiring).map(({ service }) => nameOf(service)));
  for (const name of names) {
    if (left.has(name))
      onStep({ kind: 'warning', message: `service ${name}: It runs until the canaries are promoted.` });
    else onStep({ kind: 'service', name, action: 'removed' });
  }
}

export function withPruneWarnings(
  planned: readonly PlannedService[],
  checked: CheckedStack,
): readonly PlannedService[] {
  const warnings = new Map(removalsOf(checked).map(({ service, warning }) => [service.id, warning]));
  return planned.map((one) => {
    const warning = warnings.get(one.serviceId);
    return warning === undefined ? one : { ...one, warning: [warning, one.warning ?? []].flat().join(' ') };
  });
}

function successorsOf({
  desired,
  inventory,
}: CheckedStack): readonly (DesiredService & { readonly current: ServiceSpec | undefined })[] {
  return desired.services.map((one) => ({ ...one, current: inventory.services.get(keyOf(one))?.spec }));
}

function removalsOf(checked: CheckedStack): readonly Removal[] {
  const successors = successorsOf(checked);
  return checked.pruned.map((service) => {
    const why = whyRemovedFirst(service, successors);
    const ports = service.endpoint.ports.map(({ publishedPort }) => `Port ${publishedPort}`);
    const [address] = [...routesOf(service.spec).map(routeNameOf), ...ports];
    const warning =
      why && address && `It is removed first, because ${why}. ${address} is down until another service answers.`;
    return { service, retire: why === undefined, warning };
  });
}
