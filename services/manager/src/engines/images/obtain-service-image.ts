import type { RegistryCredentials, ServiceSpec, Task } from '@skep/contracts';
import { listedImageName } from '@skep/objects';
import { completeOperation, inspectImage } from '../pool/engine-images.ts';
import type { NodeEngine } from '../pool/node-engine.ts';
import { computePrecedents } from './image-precedents.ts';
import type { ImageSupply } from './image-supply.ts';

export type ImageSources = Pick<ImageSupply, 'copyPinned' | 'ensure' | 'copyPrecedent'>;

interface ServiceImageNeed {
  readonly spec: ServiceSpec;
  readonly credentials: RegistryCredentials | undefined;
  /** The service's tasks, whose nodes may have the image if its registry fails. */
  readonly tasks: readonly Task[];
}

/** Tries the sources that the node's worker would. Returns a reference that the engine knows. Throws DockerError. */
export async function obtainServiceImage(
  images: ImageSources,
  engine: NodeEngine,
  { spec, credentials, tasks }: ServiceImageNeed,
  signal: AbortSignal,
): Promise<string> {
  const { image, imageId } = spec.task.container;
  const options = { signal, isForTask: true };
  const pinned = imageId === undefined ? undefined : await images.copyPinned(engine, image, imageId, options);
  if (pinned !== undefined) return pinned;
  if (!image.includes('@') && (await images.ensure(engine, image, options))) return image;
  if ((await inspectImage(engine, image, signal)) !== undefined) return image;
  const auth = credentials?.registryAuth;
  const query = { fromImage: listedImageName(image) ?? image };
  const headers = auth === undefined ? {} : { 'x-registry-auth': auth };
  try {
    await completeOperation(engine, { method: 'POST', path: '/images/create', query, headers, signal });
    return image;
  } catch (error) {
    const precedents = computePrecedents(tasks, image);
    const copied = await images.copyPrecedent(engine, image, precedents, options);
    if (copied === undefined) throw error;
    return copied;
  }
}
