import type { Service } from '@skep/contracts';
import { asksForApiSocket, formerVersions, isKeepName, listedImageName, STACK_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hasRole, isInScope, type Principal } from '../principal.ts';
import { rootAccessOf } from '../root-access.ts';

/**
 * The image names that the caller may not point at another image, because services that it could not change would run
 * that image. Former versions count, since a rollback returns to them.
 */
export function protectedImageNames(view: StoreView, principal: Principal): ReadonlySet<string> {
  if (hasRole(principal, 'admin')) return new Set();
  return new Set(view.list('service').flatMap((service) => protectedNamesOf(service, principal)));
}

/** Why the caller may not set or remove one of these image names; undefined when it may. */
export function imageNameDenial(view: StoreView, principal: Principal, names: readonly string[]): string | undefined {
  const reserved = hasRole(principal, 'admin') ? undefined : names.map(tagOf).find(isKeepName);
  if (reserved !== undefined) return `The image name "${reserved}" is reserved for the cluster. Use another name.`;
  const protectedNames = protectedImageNames(view, principal);
  const name = names.map(tagOf).find((one) => protectedNames.has(one));
  if (name === undefined) return undefined;
  return (
    `The image name "${name}" is used by a service that has root on its node or belongs to another stack, ` +
    `so ${principal.name} cannot change it. Use another name, or ask an admin.`
  );
}

function protectedNamesOf(service: Service, principal: Principal): readonly string[] {
  const isOwn = isInScope(principal, service.spec.annotations.labels[STACK_LABEL]);
  const isLimited = principal.stacks.length > 0;
  return [service, ...formerVersions(service)]
    .map(({ spec }) => spec.task)
    .filter((task) => !isOwn || rootAccessOf(task).length > 0 || (isLimited && asksForApiSocket(task.container)))
    .map(({ container }) => tagOf(container.image));
}

/** The listed name without a digest. */
function tagOf(reference: string): string {
  const [name = ''] = reference.split('@');
  return listedImageName(name) ?? name;
}
