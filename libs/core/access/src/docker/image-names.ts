import type { Service } from '@skep/contracts';
import {
  asksForApiSocket,
  formerVersions,
  isBuildName,
  isKeepName,
  isNamedAfter,
  listedImageName,
  STACK_LABEL,
  stackOfSpec,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hasRole, isInScope, type Principal } from '../principal.ts';
import { rootAccessOf } from '../root-access.ts';

/**
 * The image names that the caller may not point at another image, because services that it could not change would run
 * that image. Former versions count, since a rollback returns to them.
 */
export function protectedImageNames(view: StoreView, principal: Principal): ReadonlySet<string> {
  if (hasRole(principal, 'admin')) return new Set();
  const revisions = view.list('revision').filter(({ stack }) => !isInScope(principal, stack));
  return new Set([
    ...view.list('service').flatMap((service) => protectedNamesOf(view, service, principal)),
    ...revisions.flatMap(({ images }) => images.filter((one) => isBuildName(one)).map(tagOf)),
  ]);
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

/** Why a stack may not build under one of these names. A service without a digest or an ID runs what its name means. */
export function stackBuildDenial(view: StoreView, stack: string, names: readonly string[]): string | undefined {
  const taken = names.map(tagOf).filter((name) => !isNamedAfter(name, stack));
  const user = view.list('service').find(({ id, spec }) => {
    const { image, imageId } = spec.task.container;
    if ((stackOfSpec(spec) ?? stack) === stack || imageId !== undefined || image.includes('@')) return false;
    return taken.includes(tagOf(image)) && view.tasksOfService(id).some(({ status }) => status.container);
  });
  if (user === undefined) return undefined;
  return (
    `Another stack runs ${user.spec.task.container.image} without a digest, so its next task would run this build. ` +
    'Give the build another "image", or deploy that stack with a digest first.'
  );
}

function protectedNamesOf(view: StoreView, service: Service, principal: Principal): readonly string[] {
  const stack = service.spec.annotations.labels[STACK_LABEL];
  const isOwn = isInScope(principal, stack);
  const isLimited = principal.stacks.length > 0;
  const names = [service, ...formerVersions(service)]
    .map(({ spec }) => spec.task)
    .filter((task) => !isOwn || rootAccessOf(task).length > 0 || (isLimited && asksForApiSocket(task.container)))
    .map(({ container }) => tagOf(container.image));
  // In the caller's own stack, the next deploy would run what the caller puts under the name of such a service's build.
  const built = isOwn ? names.filter((name) => isBuildName(name)).map(withoutTag) : [];
  const sources = (built.length === 0 ? [] : view.list('image')).filter(
    ({ id, owners }) => built.includes(withoutTag(id)) && owners?.images.some((one) => one.stack === stack),
  );
  return [...names, ...sources.map(({ id }) => id)];
}

function withoutTag(name: string): string {
  return name.slice(0, name.lastIndexOf(':'));
}

/** The listed name without a digest. */
function tagOf(reference: string): string {
  const [name = ''] = reference.split('@');
  return listedImageName(name) ?? name;
}
