import { messageOf } from '@skep/base';
import type { ContainerSpec, ImageCopiesMethods, Node, Service, Task } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { isPrefetching, isTransferred, sentFilesOf } from '@skep/objects';
import { type CallContext, type Clock, RpcError, type RpcHandlers } from '@skep/ports';
import type { EnginePool } from '../pool/engine-pool.ts';
import { computePrecedents } from './image-precedents.ts';
import type { CopyProgress } from './image-relay.ts';
import type { ArtifactBackups, ImageSupply } from './image-supply.ts';
import { copyAnonymousVolumes, findHolder } from '../projects/anonymous-copies.ts';
import { type FilePool, spreadFiles, takeInventory } from '../projects/file-copies.ts';

const PROGRESS_PERIOD_MS = 1_000;

export interface ImageFetchDependencies {
  readonly pool: Pick<EnginePool, 'engine' | 'engines'> & FilePool;
  readonly images: Pick<ImageSupply, 'ensure' | 'copyPinned' | 'copyPrecedent'>;
  readonly backups: ArtifactBackups;
  readonly taskOf: (taskId: string, context: CallContext) => Promise<Task | undefined>;
  readonly serviceOf: (serviceId: string) => Service | undefined;
  readonly tasksOf: (serviceId: string) => readonly Task[];
  readonly nodeOf: (nodeId: string) => Node | undefined;
  readonly clock: Clock;
}

/** Serves the nodes' requests for images, files and volumes. A node gets only those of its own tasks and services. */
export function imageFetchHandlers(dependencies: ImageFetchDependencies): RpcHandlers<ImageCopiesMethods> {
  const { pool, images, backups, taskOf, serviceOf, tasksOf, nodeOf, clock } = dependencies;
  const ownTask = async (taskId: string, context: CallContext): Promise<Task> => {
    const { caller } = context;
    const task = await taskOf(taskId, context);
    if (caller.kind === 'certificate' && task?.nodeId === caller.nodeId) return task;
    throw new RpcError('permission-denied', `Task ${taskId} is not assigned to this node.`);
  };
  return {
    fetchFiles: async ({ taskId, filesId }, context) => {
      const { spec, nodeId } = await ownTask(taskId, context);
      const files = sentFilesOf(spec).find((one) => one.filesId === filesId);
      if (files === undefined) throw new RpcError('permission-denied', `Task ${taskId} does not mount these files.`);
      const inventory = await takeInventory(pool, context.signal);
      const { nodeIds, failures } = await spreadFiles(pool, inventory, { ...files, nodeIds: [nodeId] }, context.signal);
      if (nodeIds.includes(nodeId)) return {};
      try {
        if (nodeIds.length === 0 && (await backups.restore(files, pool.engine(nodeId), { signal: context.signal })))
          return {};
      } catch (error) {
        throw error instanceof DockerError ? new RpcError('unavailable', error.message) : error;
      }
      throw new RpcError('unavailable', failures[nodeId] ?? 'no node that answers has them. Deploy the stack again');
    },
    fetchAnonymousVolumes: async (request, context) => {
      const task = await ownTask(request.taskId, context);
      const holder = findHolder(task, tasksOf(task.serviceId));
      // A node that has only lost its session is about to be back, or down.
      const isAwaited = nodeOf(holder?.nodeId ?? '')?.status.state === 'disconnected';
      if (holder && (isAwaited || pool.engines().some(({ nodeId }) => nodeId === holder.nodeId))) {
        await copyAnonymousVolumes(pool, { ...request, task, holder }, context.signal).catch((cause: unknown) => {
          throw new RpcError('unavailable', messageOf(cause), { cause });
        });
      }
      return {};
    },
    fetchImage: async ({ taskId, image: requested, acceptsUnnamed, pinnedId }, context, out) => {
      const { signal } = context;
      const task = await ownTask(taskId, context);
      const image = requested ?? task.spec.container.image;
      const service = serviceOf(task.serviceId);
      const isUsedBy = (container: ContainerSpec | undefined): boolean =>
        container?.image === image && (pinnedId === undefined || pinnedId === container.imageId);
      const isOwn = isUsedBy(task.spec.container);
      if (!isOwn && !isUsedBy(service?.spec.task.container)) {
        throw new RpcError('permission-denied', `Neither task ${taskId} nor its service uses image ${image}.`);
      }
      let dueAtMs = 0;
      const onProgress = (progress: CopyProgress): void => {
        const isLast = progress.transfer !== undefined && isTransferred(progress.transfer);
        if (clock.monotonicMs() < dueAtMs && !isLast) return;
        dueAtMs = Number.POSITIVE_INFINITY;
        const resume = (): void => void (dueAtMs = clock.monotonicMs() + PROGRESS_PERIOD_MS);
        out.write(progress).then(resume, () => undefined);
      };
      try {
        const engine = pool.engine(task.nodeId);
        const isLowPriority = !isOwn && isPrefetching(service?.updateStatus);
        const options = { signal, onProgress, isForTask: true, isLowPriority };
        if (pinnedId !== undefined) {
          const imageId = await images.copyPinned(engine, image, pinnedId, options);
          if (imageId !== undefined) return await out.write({ copiedBytes: 0, imageId });
          throw new RpcError('not-found', `Image ${image} is in its registry. Ask for it by name.`);
        }
        // A copy cannot be given a digest as its name.
        if (!image.includes('@') && (await images.ensure(engine, image, options))) return;
        const precedents = acceptsUnnamed === true ? computePrecedents(tasksOf(task.serviceId), image) : [];
        const imageId = await images.copyPrecedent(engine, image, precedents, options);
        if (imageId !== undefined) return await out.write({ copiedBytes: 0, imageId });
      } catch (error) {
        if (!(error instanceof DockerError)) throw error;
        throw new RpcError(error.status < 500 ? 'failed-precondition' : 'unavailable', error.message);
      }
      throw new RpcError('not-found', `The cluster has no image ${image} for this node.`);
    },
  };
}
