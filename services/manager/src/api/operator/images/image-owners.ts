// Decides what an image name means for each stack after it is set.
import type { ImageName, ImageOwners, Service, SetImageNameRequest, StackImage } from '@skep/contracts';
import { repositoryOf } from '@skep/docker-api';
import { imageNameFor, isBuildName, isNamedAfter, listedImageName, STACK_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** How long a stack without services keeps its image once others take the name. Its first deploy may be under way. */
const UNDEPLOYED_MS_MAX = 24 * 60 * 60_000;

/** `request.name` is in its listed form. Undefined if the name means the same for everybody. */
export function computeOwners(view: StoreView, request: SetImageNameRequest, nowMs: number): ImageOwners | undefined {
  const { name, imageId, inRegistry, platforms, scope: { stacks = [], byLimitedUser = false } = {} } = request;
  const known = view.get('image', name);
  if (isBuildName(name, imageId)) return undefined;
  // Pushing a stack's build to a registry does not hand it to the other stacks.
  if (inRegistry && known?.imageId === imageId) return known.owners;
  const former = known?.owners?.images ?? [];
  const imagesOf = (owners: readonly string[]): readonly StackImage[] =>
    inRegistry ? [] : owners.map((stack) => ({ stack, imageId, ...(platforms && { platforms }), setAtMs: nowMs }));
  if (stacks.length === 0) {
    const images = imagesOf(former.map(({ stack }) => stack));
    return images.length === 0 ? undefined : { stacks, byLimitedUser, images };
  }
  const deployed = Map.groupBy(view.list('service'), ({ spec }) => spec.annotations.labels[STACK_LABEL]);
  const kept = former.filter(({ stack, setAtMs }) => deployed.has(stack) || nowMs - setAtMs < UNDEPLOYED_MS_MAX);
  const isFollowed = stacks.some((stack) => isNamedAfter(name, stack));
  const users = [...deployed].flatMap(([stack, services]) => {
    if (known === undefined || stack === undefined || former.some((one) => one.stack === stack)) return [];
    const used =
      (isFollowed ? undefined : pinnedImageOf(known, services)) ?? builtImageOf(view, known, stack, services);
    // A name that was set for all stacks stands, even for one that has not deployed it yet.
    const meant = used && !known.owners?.stacks.length && known.platforms && !known.inRegistry ? known : used;
    return meant ? { stack, imageId: meant.imageId, platforms: meant.platforms ?? { items: [] }, setAtMs: nowMs } : [];
  });
  const others = [...kept, ...users].filter(({ stack }) => !stacks.includes(stack));
  return { stacks, byLimitedUser, images: [...others, ...imagesOf(stacks)] };
}

type Image = Pick<ImageName, 'imageId' | 'platforms'>;

function pinnedImageOf({ id }: ImageName, services: readonly Service[]): Image | undefined {
  for (const { container, placement } of services.map(({ spec }) => spec.task)) {
    const { image, imageId } = container;
    if (imageId && listedImageName(image) === id) return { imageId, platforms: { items: placement?.platforms ?? [] } };
  }
  return undefined;
}

/**
 * A build that an older release made has no owner, and its service has only its build tag. It was built under this
 * name, unless the stack has another in the same repository.
 */
function builtImageOf(
  view: StoreView,
  known: ImageName,
  stack: string,
  services: readonly Service[],
): Image | undefined {
  const isRelated = ({ id }: ImageName): boolean => id !== known.id && repositoryOf(id) === repositoryOf(known.id);
  const build = services
    .flatMap(({ spec }) => view.get('image', listedImageName(spec.task.container.image) ?? '') ?? [])
    .find((one) => isRelated(one) && isBuildName(one.id, one.imageId));
  if (build === undefined || known.owners !== undefined) return undefined;
  const hasOtherName = view
    .list('image')
    .some((one) => isRelated(one) && !isBuildName(one.id) && imageNameFor(one, stack)?.imageId === build.imageId);
  return hasOtherName && known.imageId !== build.imageId ? undefined : build;
}
