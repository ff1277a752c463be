// A service that an operation stops must find its image when it starts again.
import type { Service } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { credentialsFor, listedImageName } from '@skep/objects';
import { membersOf } from '@skep/orchestration';
import { completeOperation, inspectImage } from '../../../engines/pool/engine-images.ts';
import { computePrecedents } from '../../../engines/images/image-precedents.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { OperationFailure } from '../operation-errors.ts';
import type { OperationRun } from '../operations/operation-run.ts';

const SUPPLY_DEADLINE_MS = 60 * 60_000;

/**
 * Brings the images of the services that serve now to the node where they will start, and keeps them there until the
 * operation ends. `volumes` are kept too.
 */
export async function secureImages(run: OperationRun, nodeId: string, volumes: readonly string[] = []): Promise<void> {
  const images = nodeId === run.operation.sourceNodeId ? await imagesInUse(run) : await supplyImages(run, nodeId);
  const mounts = volumes.map((name, index) => ({ name, target: `/volumes/${index}`, readOnly: true }));
  // "docker system prune" spares only what a running container uses.
  const keepers = [...new Set(images)].map((image, index) =>
    run
      .startHelper(nodeId, { role: `keep-${index}`, image, command: ['cat'], volumes: mounts })
      .catch((error: unknown) => {
        run.signal.throwIfAborted();
        run.context.logger.warn('image-not-kept', { image, error });
      }),
  );
  await Promise.all(keepers);
}

async function imagesInUse(run: OperationRun): Promise<readonly string[]> {
  const users = await run.node(run.operation.sourceNodeId).usersOf(run.operation.volumes);
  return users.filter(({ isTask, imageId }) => isTask && imageId !== '').map(({ imageId }) => imageId);
}

async function supplyImages(run: OperationRun, nodeId: string): Promise<readonly string[]> {
  const engine = run.context.pool.engine(nodeId);
  const serving = membersOf(run.view, run.operation.volumes).filter(({ wasServing }) => wasServing);
  const images: string[] = [];
  for (const service of new Set(serving.flatMap(({ serviceId }) => run.view.get('service', serviceId) ?? []))) {
    const { image } = service.spec.task.container;
    run.reportWait(`the image ${image} on node ${engine.name}`);
    try {
      images.push(await supplyImage(run, engine, service));
    } catch (error) {
      if (!(error instanceof DockerError) || !run.isReachable(nodeId)) throw error;
      throw new OperationFailure(
        `Node ${engine.name} cannot get the image ${image} of service ${service.spec.annotations.name}: ` +
          `${error.message.replace(/\.$/, '')}. Make it available there, and try again.`,
      );
    } finally {
      run.reportWait(undefined);
    }
  }
  return images;
}

/** Tries the sources that the node's worker would. Returns a reference that the engine knows. */
async function supplyImage(run: OperationRun, engine: NodeEngine, service: Service): Promise<string> {
  const { images } = run.context;
  const { image, imageId } = service.spec.task.container;
  const signal = AbortSignal.any([run.signal, AbortSignal.timeout(SUPPLY_DEADLINE_MS)]);
  const options = { signal, isForTask: true };
  const pinned = imageId === undefined ? undefined : await images.copyPinned(engine, image, imageId, options);
  if (pinned !== undefined) return pinned;
  if (!image.includes('@') && (await images.ensure(engine, image, options))) return image;
  if ((await inspectImage(engine, image, signal)) !== undefined) return image;
  const auth = credentialsFor(service, image)?.registryAuth;
  const query = { fromImage: listedImageName(image) ?? image };
  const headers = auth === undefined ? {} : { 'x-registry-auth': auth };
  try {
    await completeOperation(engine, { method: 'POST', path: '/images/create', query, headers, signal });
    return image;
  } catch (error) {
    const precedents = computePrecedents(run.view.tasksOfService(service.id), image);
    const copied = await images.copyPrecedent(engine, image, precedents, options);
    if (copied === undefined) throw error;
    return copied;
  }
}
