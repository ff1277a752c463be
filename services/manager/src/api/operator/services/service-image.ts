import { isInScope, type Principal } from '@skep/access';
import type { ImageName, Service, ServiceSpec } from '@skep/contracts';
import {
  claimantsOf,
  describeClaim,
  describeSharedName,
  IMAGE_FROM_LABEL,
  imageIdentityOf,
  imageNameFor,
  isBuildName,
  isForeignName,
  isUntrustedName,
  listedImageName,
  rolledBackImagesOf,
  sameTasksServe,
  stackOfSpec,
  withDefaultTag,
  withImageId,
} from '@skep/objects';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';

/** Decides which image a prepared spec runs. See ContainerSpec.image_id for what a request can ask for. */
export function withPinnedImage(view: StoreView, spec: ServiceSpec, before: Service | undefined): ServiceSpec {
  const { image, imageId } = spec.task.container;
  const record = ownRecordOf(view, spec, before);
  const latest = withImageId(spec, record?.imageId);
  if (before === undefined) return latest;
  if (isHeldBack(view, spec, before) || isShadowed(view, spec, before)) return withImageOf(spec, before.spec);
  const stored = before.spec.task.container;
  if (image !== stored.image) return latest;
  const asksForLatest = followsName(spec, before) || (imageId !== undefined && imageId === record?.imageId);
  if (stored.imageId !== undefined) return asksForLatest ? latest : withImageId(spec, stored.imageId);
  // A pin replaces tasks, so a service without one gets it only when they are replaced anyway, or are outdated.
  const unpinned = withImageId(spec, undefined);
  const isOutdated = asksForLatest && record !== undefined && hasTasksOlderThan(view, before, record);
  return isOutdated || !sameTasksServe(before.spec, unpinned) ? latest : unpinned;
}

/** A spec that was stored earlier keeps its pin. */
export function withRestoredImage(spec: ServiceSpec): ServiceSpec {
  const { imageId } = spec.task.container;
  if (!imageId) return withImageId(spec, undefined);
  if (/^sha256:[0-9a-f]{64}$/.test(imageId)) return spec;
  throw new RpcError('invalid-argument', 'task.container.imageId: this is not an image ID. Use sha256:<64 digits>.');
}

/** Says that an update with this spec keeps the service's image, and how to insist. */
export function heldImageWarnings(view: StoreView, given: ServiceSpec, before: Service): readonly string[] {
  if (!isHeldBack(view, given, before)) return [];
  const name = withoutDigest(given.task.container.image);
  const command = `run "swarmctl service update --image ${name} ${before.spec.annotations.name}"`;
  const remedy = isBuildName(name) ? `deploy with --build, or ${command}` : command;
  return [`The image ${name} was rolled back, so the service keeps its present image. To use it anyway, ${remedy}.`];
}

/** Whether the update asks for the image that the name means now, as a deploy or a forced update does. */
function followsName({ task }: ServiceSpec, before: Service): boolean {
  return task.container.imageId === '' || task.forceUpdate !== before.spec.task.forceUpdate;
}

/** Whether following the name leads to an image that was rolled back. Another tag is the user's own choice. */
function isHeldBack(view: StoreView, spec: ServiceSpec, before: Service): boolean {
  const image = withDefaultTag(spec.task.container.image);
  const stored = before.spec.task.container.image;
  const imageId = ownRecordOf(view, spec, before)?.imageId;
  const isDeploy = spec.task.container.imageId === '';
  const isImplied = isDeploy
    ? isBuildName(image) || withoutDigest(image) === withoutDigest(stored)
    : followsName(spec, before) && image === stored && spec.task.container.imageId !== imageId;
  return isImplied && rolledBackImagesOf(before).includes(imageIdentityOf({ image, imageId }));
}

/** The record of a name that was built or loaded in the cluster. A build's own tag never moves, and needs no pin. */
function ownRecordOf(view: StoreView, spec: ServiceSpec, before: Service | undefined): ImageName | undefined {
  const latest = recordOf(view, spec);
  const record = isPromotion(latest, spec, before) ? latest : imageNameFor(latest, stackOfSpec(spec));
  if (record === undefined || record.imageId === '' || record.inRegistry) return undefined;
  return isBuildName(record.id, record.imageId) ? undefined : record;
}

export function recordOf(view: StoreView, { task }: ServiceSpec): ImageName | undefined {
  return view.get('image', listedImageName(task.container.image) ?? '');
}

/** An update that asks for the name's latest image by its ID gets it, whichever stack it is from. */
function isPromotion(latest: ImageName | undefined, { task }: ServiceSpec, before: Service | undefined): boolean {
  return before !== undefined && task.container.imageId === latest?.imageId;
}

/** Whether another stack has built or loaded an image under a name that the service takes from a registry. */
function isShadowed(view: StoreView, spec: ServiceSpec, before: Service): boolean {
  const latest = recordOf(view, spec);
  if (stackOfSpec(spec) === undefined || !isForeignName(latest, stackOfSpec(spec)) || isPromotion(latest, spec, before))
    return false;
  const { image, imageId } = before.spec.task.container;
  return imageId === undefined && image.includes('@') && listedImageName(withoutDigest(image)) === latest?.id;
}

/** The stacks whose image a pinned spec takes over. Empty if the image is its own stack's, or everybody's. */
function promotedFrom(view: StoreView, pinned: ServiceSpec, before: Service | undefined): readonly string[] {
  const { imageId } = pinned.task.container;
  const latest = recordOf(view, pinned);
  if (latest?.owners === undefined || imageId !== latest.imageId || imageId === before?.spec.task.container.imageId)
    return [];
  const { images, stacks } = latest.owners;
  return images.some((one) => one.stack === stackOfSpec(pinned) && one.imageId === imageId) ? [] : stacks;
}

/** Throws RpcError if the spec would run the image of a stack that the caller may not change. */
export function authorisePromotion(
  view: StoreView,
  principal: Principal,
  pinned: ServiceSpec,
  before: Service | undefined,
): void {
  if (promotedFrom(view, pinned, before).every((stack) => isInScope(principal, stack))) return;
  throw new RpcError(
    'failed-precondition',
    `The image ${pinned.task.container.image} was built or pushed for a stack that ${principal.name} may not change. ` +
      "Give this stack's image another name, or ask somebody who may change both stacks.",
  );
}

/**
 * Throws RpcError if a limited user of another stack has put an image under the name, and the request does not show
 * that it means that image. An update that replaces one of the cluster's own images by name does: it is a promotion.
 */
export function refuseUntrustedImage(
  view: StoreView,
  given: ServiceSpec,
  pinned: ServiceSpec,
  before: Service | undefined,
): void {
  const { image } = pinned.task.container;
  const record = recordOf(view, pinned);
  if (!isUntrustedName(record, pinned)) return;
  const isClaimedByOthers = claimantsOf(record)?.includes(stackOfSpec(pinned) ?? '') === false;
  if (isClaimedByOthers && image !== before?.spec.task.container.image)
    throw new RpcError('failed-precondition', describeClaim(image));
  const [stack] = promotedFrom(view, pinned, before);
  if (stack === undefined || (before !== undefined && hasOwnImage(before.spec) && !followsName(given, before))) return;
  throw new RpcError(
    'failed-precondition',
    `The image name ${image} was last set by a user of the stack ${stack}. To run that user's images, give the ` +
      `service the label ${IMAGE_FROM_LABEL}=${stack} (in a file, under deploy.labels). ` +
      `Otherwise pull, build or push ${image} again.`,
  );
}

export function hasOwnImage({ task: { container } }: ServiceSpec): boolean {
  return container.imageId !== undefined || isBuildName(container.image);
}

/** Says that the service takes another stack's image, or that it does not although its name has moved to one. */
export function sharedImageWarnings(
  view: StoreView,
  given: ServiceSpec,
  before: Service | undefined,
): readonly string[] {
  const latest = recordOf(view, given);
  if (latest === undefined) return [];
  const pinned = withPinnedImage(view, given, before);
  const stacks = promotedFrom(view, pinned, before);
  if (stacks.length > 0) return [`The image ${latest.id} was built or pushed for the stack ${stacks.join(', ')}.`];
  if (before === undefined || !followsName(given, before)) return [];
  if (pinned.task.container.imageId === latest.imageId) {
    const isNew = before.spec.task.container.imageId !== latest.imageId;
    if (!isNew || latest.owners?.stacks.length || !isUsedByOtherStack(view, latest, given)) return [];
    return [`The new image ${latest.id} is for all stacks that use this name. To keep them apart, give each its own.`];
  }
  const isKept = imageNameFor(latest, stackOfSpec(given)) !== latest || isShadowed(view, given, before);
  return isKept ? [describeSharedName(latest.id, given.annotations.name)] : [];
}

function isUsedByOtherStack(view: StoreView, record: ImageName, given: ServiceSpec): boolean {
  const own = stackOfSpec(given);
  const users = view.list('service').filter(({ spec }) => recordOf(view, spec) === record);
  const stacks = [
    ...users.map(({ spec }) => stackOfSpec(spec)),
    ...(record.owners?.images ?? []).map((one) => one.stack),
  ];
  return own !== undefined && stacks.some((stack) => stack !== undefined && stack !== own);
}

function hasTasksOlderThan(view: StoreView, { id }: Service, record: ImageName): boolean {
  return view
    .tasksOfService(id)
    .some(
      ({ desiredState, meta }) =>
        (desiredState === 'running' || desiredState === 'complete') && meta.createdAtMs < record.meta.updatedAtMs,
    );
}

/** The spec with the other spec's image, including its ID and its platforms. */
function withImageOf(spec: ServiceSpec, { task: kept }: ServiceSpec): ServiceSpec {
  const { container, placement } = spec.task;
  const task = {
    ...spec.task,
    container: { ...container, image: kept.container.image },
    ...(placement === undefined ? {} : { placement: { ...placement, platforms: kept.placement?.platforms ?? [] } }),
  };
  return withImageId({ ...spec, task }, kept.container.imageId);
}

function withoutDigest(image: string): string {
  return image.replace(/@.*/, '');
}
