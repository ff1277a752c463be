import type {
  ImageName,
  ImagesMethods,
  Platform,
  RegistryCredentials,
  ResolveImageResponse,
  Service,
  ServiceSpec,
} from '@skep/contracts';
import {
  emptyPlacement,
  imageNameFor,
  isForeignName,
  isUntrustedName,
  parseImageReference,
  rolledBackImagesOf,
  shortDigestOf,
  stackOfSpec,
  withDefaultTag,
  withImageId,
} from '@skep/objects';
import type { RpcClient } from '@skep/ports';
import { READ } from './control.ts';
import { isFailedCall } from './failed-call.ts';

export interface PinOptions {
  readonly images: Pick<RpcClient<ImagesMethods>, 'listImageNames' | 'resolveImage'>;
  /** The tag's present digest. Undefined if the registry is not to be asked, or has not answered. */
  readonly findTag: (tagged: string, isQuiet?: boolean) => Promise<ResolveImageResponse | undefined>;
  /** Only a tag that is new to the service is looked up. */
  readonly keepsDigest?: boolean | undefined;
  /** A plan looks the tag up even with `keepsDigest`, to report that it has moved. */
  readonly isPlan?: boolean | undefined;
  /** Default: those stored with the service. */
  readonly readCredentials?: () => Promise<RegistryCredentials | undefined>;
  /** Completes "To keep a service's image, ". */
  readonly remedy: string;
  readonly warn: (message: string) => void;
}

/**
 * Pins the spec's tag to a digest and its platforms, so that every node runs the same image. `before` is the service
 * that a deploy updates. It keeps its digest unless the tag has moved to an image that differs for some node.
 */
export async function pinImage(
  spec: ServiceSpec,
  before: Service | undefined,
  options: PinOptions,
): Promise<ServiceSpec> {
  const { image } = spec.task.container;
  if (parseImageReference(image)?.digest !== '') return spec;
  const tagged = withDefaultTag(image);
  const stored = (before?.spec ?? spec).task.container;
  const own = await findPoolImage(tagged, stackOfSpec(spec), options);
  const isForeign = isForeignName(own, stackOfSpec(spec));
  if (before !== undefined && stored.imageId === undefined && stored.image.split('@')[0] === tagged) {
    if (own === undefined || (isForeign && stored.image !== tagged)) return followTag(spec, before, options);
  }
  // A user of another stack must not be able to put an image in the place of a registry's.
  const isDoubted = isForeign && isUntrustedName(own, spec) && !(stored.imageId && stored.image === tagged);
  const found = own === undefined || isDoubted ? await options.findTag(tagged, isDoubted) : undefined;
  // The leader pins built and loaded images. Outside a deploy, the named image is taken even if it was rolled back.
  if (own !== undefined && found === undefined) return withImageId(spec, before === undefined ? own.imageId : '');
  const pinned = found === undefined ? spec : withImage(spec, `${tagged}@${found.digest}`, found.platforms);
  return stored.imageId === undefined ? pinned : withImageId(pinned, '');
}

/** For a service that already runs the spec's tag: keeps its digest, or takes the tag's new one. */
async function followTag(spec: ServiceSpec, before: Service, options: PinOptions): Promise<ServiceSpec> {
  const { container, placement } = before.spec.task;
  const [tagged = '', digest] = container.image.split('@');
  const kept = digest === undefined ? spec : withImage(spec, container.image, placement?.platforms ?? []);
  if (options.keepsDigest === true && options.isPlan === true) await reportNewerImage(before, options);
  const found = options.keepsDigest === true ? undefined : await options.findTag(tagged);
  if (found === undefined) return kept;
  const image = `${tagged}@${found.digest}`;
  const pinned = withImage(spec, image, found.platforms);
  if (found.digest === digest) return pinned;
  const serviceName = before.spec.annotations.name;
  const effect = `so a deploy replaces the tasks of ${serviceName}. To keep a service's image, ${options.remedy}.`;
  if (digest === undefined) {
    options.warn(`The tag ${tagged} gets its first digest, ${shortDigestOf(found.digest)}, ${effect}`);
    return pinned;
  }
  // With an empty ID, the leader holds back an image that was rolled back, and says so itself.
  const moved = withImageId(pinned, '');
  if (rolledBackImagesOf(before).includes(image)) return moved;
  const { isSame, problem } = await compare({ image, serviceName, comparedDigest: digest }, options);
  if (isSame) return kept;
  const doubt = problem === undefined ? '' : ` The two images could not be compared: ${problem}.`;
  options.warn(
    `The tag ${tagged} has moved from ${shortDigestOf(digest)} to ${shortDigestOf(found.digest)}, ${effect}${doubt}`,
  );
  return moved;
}

/** Warns if the tag of a service that keeps its digest has a newer image. */
async function reportNewerImage({ spec }: Service, options: PinOptions): Promise<void> {
  const [tagged = '', comparedDigest] = spec.task.container.image.split('@');
  const found = comparedDigest === undefined ? undefined : await options.findTag(tagged, true);
  if (comparedDigest === undefined || found === undefined || found.digest === comparedDigest) return;
  const [serviceName, stack] = [spec.annotations.name, stackOfSpec(spec) ?? ''];
  if ((await compare({ image: `${tagged}@${found.digest}`, serviceName, comparedDigest }, options)).isSame) return;
  options.warn(
    `The tag ${tagged} has a newer image, and a deploy keeps that of ${serviceName}. ` +
      `To install it, run "swarmctl stack upgrade --service ${serviceName} ${stack}".`,
  );
}

/** Whether two images are the same. If they cannot be compared they count as different, so no release is skipped. */
async function compare(
  request: { readonly image: string; readonly serviceName: string; readonly comparedDigest: string },
  { images, readCredentials }: PinOptions,
): Promise<{ readonly isSame: boolean; readonly problem?: string }> {
  const credentials = await readCredentials?.();
  try {
    const { isSame } = await images.resolveImage({ ...request, ...(credentials && { credentials }) }, READ);
    return { isSame: isSame === true };
  } catch (error) {
    if (!isFailedCall(error)) throw error;
    return { isSame: false, problem: error.message.replace(/\.$/, '') };
  }
}

/** The name's record, if it means a built or loaded image for the stack. A registry's image would be another one. */
async function findPoolImage(
  name: string,
  stack: string | undefined,
  { images }: PinOptions,
): Promise<ImageName | undefined> {
  const { names } = await images.listImageNames({ names: [name] }, READ);
  return names.find((one) => one.imageId !== '' && !imageNameFor(one, stack)?.inRegistry);
}

function withImage(spec: ServiceSpec, image: string, platforms: readonly Platform[]): ServiceSpec {
  const { task } = spec;
  const placement = task.placement ?? emptyPlacement();
  const isPlain = task.placement === undefined && platforms.length === 0;
  return {
    ...spec,
    task: {
      ...task,
      container: { ...task.container, image },
      ...(isPlain ? {} : { placement: { ...placement, platforms } }),
    },
  };
}
