import type { PlannedService, Service, ServiceSpec } from '@skep/contracts';
import { routeNameOf, routesOf } from '@skep/objects';
import { urgentSuccessors, whyRemovedFirst } from '@skep/orchestration';
import { failedWith } from './control/failed-call.ts';
import type { Stacks } from './deploy-turn.ts';
import type { DesiredService } from './desired-state.ts';
import { keyOf } from './members.ts';
import { DeployError, refused } from './problems.ts';
import type { CheckedStack } from './stack-check.ts';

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

export function removalsOf(checked: CheckedStack): readonly Removal[] {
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
