// A service that an operation stops must find its image when it starts again.
import { DockerError } from '@skep/docker-api';
import { credentialsFor } from '@skep/objects';
import { membersOf } from '@skep/orchestration';
import { timeoutSignal } from '@skep/ports';
import { obtainServiceImage } from '../../../engines/images/obtain-service-image.ts';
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
    run.reportWait(`node ${engine.name} to check or fetch the image ${image}`);
    try {
      const signal = AbortSignal.any([run.signal, timeoutSignal(SUPPLY_DEADLINE_MS)]);
      const need = {
        spec: service.spec,
        credentials: credentialsFor(service, image),
        tasks: run.view.tasksOfService(service.id),
      };
      images.push(await obtainServiceImage(run.context.images, engine, need, signal));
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
