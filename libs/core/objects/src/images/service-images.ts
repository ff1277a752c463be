import type { Service, ServiceSpec } from '@skep/contracts';

const BUILD_TAG_DIGITS = 12;
const BUILD_NAME = new RegExp(`:build-[0-9a-f]{${BUILD_TAG_DIGITS}}$`);
/** No registry can have this name, because the domain is reserved (RFC 2606). */
const KEEP_REPOSITORY = 'skep.invalid/keep';

/**
 * The name that keeps a needed image on an engine when a build takes its other names. It contains the image's ID in the
 * cluster, so it also finds a copy to which another kind of image store gave another ID.
 */
export function keepNameOf(imageId: string): string {
  return `${KEEP_REPOSITORY}:${imageId.replace(/^sha256:/, '')}`;
}

/** The reverse of `keepNameOf`. Undefined for any other name. */
export function keptIdOf(name: string): string | undefined {
  return name.startsWith(`${KEEP_REPOSITORY}:`) ? `sha256:${name.slice(KEEP_REPOSITORY.length + 1)}` : undefined;
}

/** Also true for the digest that the containerd image store derives from a keep name. */
export function isKeepName(name: string): boolean {
  return keptIdOf(name) !== undefined || name.startsWith(`${KEEP_REPOSITORY}@`);
}

/** The second tag that `stack deploy --build` gives an image. It contains the ID, so it never moves. */
export function buildTagOf(imageId: string): string {
  return `build-${imageId.replace(/^sha256:/, '').slice(0, BUILD_TAG_DIGITS)}`;
}

/** Whether the name has a build's tag. With `imageId`, it must be the tag of that image. */
export function isBuildName(name: string, imageId?: string): boolean {
  return BUILD_NAME.test(name) && (imageId === undefined || name.endsWith(buildTagOf(imageId)));
}

/** See ContainerSpec.image_id. An empty ID marks the request of a deploy. */
export function withImageId(spec: ServiceSpec, imageId: string | undefined): ServiceSpec {
  const { imageId: _, ...rest } = spec.task.container;
  return { ...spec, task: { ...spec.task, container: imageId === undefined ? rest : { ...rest, imageId } } };
}

/** Equal for two specs that run the same image under the same name. */
export function imageIdentityOf(container: { readonly image: string; readonly imageId?: string | undefined }): string {
  return container.imageId ? `${container.image}@${container.imageId}` : container.image;
}

/** The identities of the images that had run when a rollback took them away, and that the service has not had since. */
export function rolledBackImagesOf(service: Service): readonly string[] {
  return service.rolledBackImages?.items ?? [];
}
