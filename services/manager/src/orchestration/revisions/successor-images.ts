// Checks images before a release changes anything. A renamed service that holds a port or a volume is removed before
// its successor starts, so the successor's own pull would come too late.
import type { PrepareImageRequest, ServiceSpec } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import {
  credentialsFor,
  describeMisfit,
  hasWorker,
  hostnameOf,
  imageIdentityOf,
  registryOf,
  runsOnAnyPlatform,
  STACK_LABEL,
} from '@skep/objects';
import { urgentSuccessors } from '@skep/orchestration';
import { RpcError, timeoutSignal } from '@skep/ports';
import { hasAnyPlatform } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { candidatesFor, findMisfit } from '../../engines/images/image-fit.ts';
import { type ImageSources, obtainServiceImage } from '../../engines/images/obtain-service-image.ts';
import { ownImageIdOf } from '../../engines/images/running-images.ts';
import { inspectCopy, inspectPlatforms } from '../../engines/pool/engine-images.ts';
import type { EnginePool } from '../../engines/pool/engine-pool.ts';
import type { NodeEngine } from '../../engines/pool/node-engine.ts';
import { type RestoreSteps, successorsOf } from './restore-steps.ts';
import { servicesOfStack } from '../../state/revision-content.ts';

const NODES_TRIED_MAX = 3;
const ROLLBACK_CHECK_MS_MAX = 10_000;
/** Deploys of the stack wait meanwhile. */
const ROLLBACK_PULL_MS_MAX = 5 * 60_000;

export interface SuccessorDependencies {
  readonly pool: EnginePool;
  readonly images: ImageSources;
}

/** Throws RpcError if a rollback needs a lost build, or a successor's image that no node gets. A slow pull passes. */
export async function checkRestoredImages(
  parts: SuccessorDependencies,
  view: StoreView,
  steps: RestoreSteps,
  signal: AbortSignal,
): Promise<void> {
  const within = AbortSignal.any([signal, timeoutSignal(ROLLBACK_CHECK_MS_MAX)]);
  const successors = successorsOf(view, steps);
  const urgent = urgentSuccessors(steps.removed, successors);
  for (const successor of successors) {
    const [id, currentId] = [successor.spec, successor.current].map(
      (one) => one && ownImageIdOf(view, one.task.container),
    );
    const isLost = id !== undefined && id !== currentId && !(await isOnAnyNode(parts.pool, id, within));
    if (!isLost && !urgent.includes(successor)) continue;
    const problem = await findImageProblem(parts, view, successor, within);
    if (problem !== undefined && !within.aborted) throw refusedRollback(successor.spec, problem);
  }
}

/** Throws RpcError unless nodes get the images of the services that replace those that a rollback removes first. */
export async function prepareRestoredImages(
  parts: SuccessorDependencies,
  view: StoreView,
  steps: RestoreSteps,
  signal: AbortSignal,
): Promise<void> {
  for (const successor of urgentSuccessors(steps.removed, successorsOf(view, steps))) {
    const within = AbortSignal.any([signal, timeoutSignal(ROLLBACK_PULL_MS_MAX)]);
    const problem = await findImageProblem(parts, view, successor, within);
    if (signal.aborted) throw new RpcError('aborted', 'This manager has stopped leading.');
    if (problem !== undefined) throw refusedRollback(successor.spec, problem);
  }
}

function refusedRollback({ annotations }: ServiceSpec, problem: string): RpcError {
  return new RpcError(
    'failed-precondition',
    `service ${annotations.name}: ${problem} Nothing was changed. Choose another revision with ` +
      '"swarmctl stack rollback --to", or use "swarmctl service rollback" for the other services.',
  );
}

/** Whether any node has the image. Does not wait for a slow node once another has it. */
function isOnAnyNode(pool: EnginePool, imageId: string, signal: AbortSignal): Promise<boolean> {
  const search = async (engine: NodeEngine): Promise<boolean> =>
    (await inspectCopy(engine, imageId, signal)) !== undefined || Promise.reject(new Error('it lacks the image'));
  return Promise.any(pool.engines().map(search)).catch(() => false);
}

/** Whether the spec claims a port or a volume that another running service of its stack has. */
function displacesRunning(view: StoreView, spec: ServiceSpec): boolean {
  const current = view.byName('service', spec.annotations.name)?.spec;
  return servicesOfStack(view, spec.annotations.labels[STACK_LABEL] ?? '').some(
    (other) =>
      urgentSuccessors([other], [{ spec, current }]).length > 0 &&
      view
        .tasksOfService(other.id)
        .some(({ status, nodeId }) => status.state === 'running' && view.get('node', nodeId)?.status.state === 'ready'),
  );
}

/** Brings a pinned spec's image to a node that can run it, or says why that fails. */
export async function findImageProblem(
  { pool, images }: SuccessorDependencies,
  view: StoreView,
  { spec, registryCredentials }: Omit<PrepareImageRequest, 'stack'>,
  signal: AbortSignal,
): Promise<string | undefined> {
  const misfit = findMisfit(view, spec);
  if (misfit !== undefined) return misfit;
  const { image } = spec.task.container;
  const service = view.byName('service', spec.annotations.name);
  const given = registryCredentials?.registry === registryOf(image) ? registryCredentials : undefined;
  const need = {
    spec,
    credentials: given ?? (service && credentialsFor(service, image)),
    tasks: service ? view.tasksOfService(service.id) : [],
  };
  const candidates = candidatesFor(view, spec);
  if (candidates.length === 0 && displacesRunning(view, spec))
    return 'No node meets its constraints and has its volumes.';
  const nodes = candidates.filter(
    (node) => hasWorker(node) && hasAnyPlatform(node, spec.task.placement?.platforms ?? []),
  );
  const identity = imageIdentityOf(spec.task.container);
  const runsImage = (nodeId: string): boolean =>
    view
      .tasksOnNode(nodeId)
      .some((task) => task.status.state === 'running' && imageIdentityOf(task.spec.container) === identity);
  if (nodes.some(({ id }) => runsImage(id))) return undefined;
  let problem: string | undefined;
  for (const node of nodes.slice(0, NODES_TRIED_MAX)) {
    try {
      const engine = pool.engine(node.id);
      const reference = await obtainServiceImage(images, engine, need, signal);
      const platforms = runsOnAnyPlatform(spec) ? [] : await inspectPlatforms(engine, reference, signal);
      problem = describeMisfit(image, platforms, node.description);
      if (problem === undefined) return undefined;
    } catch (error) {
      if (!(error instanceof DockerError) && !signal.aborted) throw error;
      const reason = signal.aborted ? 'it takes too long' : (error as Error).message.replace(/\.$/, '');
      problem ??= `Node ${hostnameOf(node)} cannot get the image ${image}: ${reason}.`;
    }
  }
  return problem;
}
