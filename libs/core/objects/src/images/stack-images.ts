// Stacks can share an image name, and each runs the image that was last given that name for it. See ImageOwners.
import type { ImageName, ServiceSpec } from '@skep/contracts';

/** On a service: the stack whose limited users may supply its image. */
export const IMAGE_FROM_LABEL = 'com.skep.image-from';

/** The record with the image that the name means for a stack: the stack's own if it has one, otherwise the latest. */
export function imageNameFor(record: ImageName | undefined, stack: string | undefined): ImageName | undefined {
  const own = record?.owners?.images.find((one) => one.stack === stack);
  if (record === undefined || own === undefined || own.imageId === record.imageId) return record;
  return { ...record, imageId: own.imageId, platforms: own.platforms ?? { items: [] }, inRegistry: false };
}

/** Every image that the name means: the latest, and that of each stack. */
export function meaningsOf(record: ImageName): readonly Pick<ImageName, 'imageId' | 'platforms'>[] {
  return [record, ...(record.owners?.images ?? [])];
}

/** Whether only other stacks have built or loaded an image under the name. */
export function isForeignName(record: ImageName | undefined, stack: string | undefined): boolean {
  if (record?.owners === undefined || record.inRegistry) return false;
  return record.owners.stacks.length > 0 && !record.owners.images.some((one) => one.stack === stack);
}

/** If the record is only a claim: the stacks of a limited user whose request may have put an image under the name. */
export function claimantsOf(record: ImageName | undefined): readonly string[] | undefined {
  const owners = record?.imageId === '' ? record.owners : undefined;
  return owners?.byLimitedUser === true && owners.images.length === 0 ? owners.stacks : undefined;
}

export function describeClaim(name: string): string {
  return `A user of another stack may have put an image under the name ${name}. Pull, build or push it again.`;
}

/** A file that says "image: staging-web" asks for the builds of the stack "staging". */
export function isNamedAfter(name: string, stack: string): boolean {
  return name.startsWith(`${stack.toLowerCase()}-`);
}

/**
 * Whether a limited user has set a name that does not show whose it is. Others may expect a registry's image or their
 * own under it. `spec` is a service that asks for the name, and may trust that user's stack.
 */
export function isUntrustedName(record: ImageName | undefined, spec?: ServiceSpec): boolean {
  if (record?.owners?.byLimitedUser !== true || record.inRegistry) return false;
  const trusted = spec?.annotations.labels[IMAGE_FROM_LABEL];
  const showsOwner = (stack: string): boolean => isNamedAfter(record.id, stack) && !record.id.includes('/');
  return !record.owners.stacks.some((stack) => stack === trusted || showsOwner(stack));
}

export function describeSharedName(name: string, service: string): string {
  return (
    `Another stack has since used the image name ${name}, and this stack keeps its own image. ` +
    'To keep them apart, give each its own name. ' +
    `A user of both can promote the other with "swarmctl service update --image ${name} ${service}".`
  );
}
