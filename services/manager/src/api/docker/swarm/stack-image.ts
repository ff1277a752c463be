import type { RegistryCredentials, Service, ServiceSpec } from '@skep/contracts';
import { pinImage } from '@skep/deploy/control';
import { withDefaultTag, withImageId } from '@skep/objects';
import type { DockerCall } from '../docker-call.ts';

/** The docker CLI sets it to the image as the stack's file names it. */
const FILE_IMAGE_LABEL = 'com.docker.stack.image';

/**
 * `docker stack deploy` resolves tags itself, and sends a bare tag if that fails. This keeps the service's digest in
 * the cases in which Skep's own deploys do.
 */
export async function pinStackImage(
  { api, context }: DockerCall,
  sent: { readonly spec: ServiceSpec; readonly registryCredentials?: RegistryCredentials },
  before: Service,
  warn: (message: string) => void,
): Promise<ServiceSpec> {
  const { annotations, task } = sent.spec;
  const [image = '', digest] = task.container.image.split('@');
  const stored = before.spec.task.container.image;
  const fileHasTag = annotations.labels[FILE_IMAGE_LABEL]?.includes('@') === false;
  const changesDigest = stored.startsWith(`${withDefaultTag(image)}@`) && stored !== task.container.image;
  if (!fileHasTag || !changesDigest) return withImageId(sent.spec, '');
  const unpinned = { ...sent.spec, task: { ...task, container: { ...task.container, image } } };
  const pinned = await pinImage(unpinned, before, {
    images: {
      listImageNames: (request) => api.Images.listImageNames(request, context),
      resolveImage: (request) => api.Images.resolveImage(request, context),
    },
    findTag: async () => (digest === undefined ? undefined : { digest, platforms: task.placement?.platforms ?? [] }),
    readCredentials: async () => sent.registryCredentials,
    remedy: 'deploy with --resolve-image changed',
    warn,
  });
  return withImageId(pinned, '');
}
