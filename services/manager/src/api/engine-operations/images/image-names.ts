// Makes a name that one engine has set or removed hold for the cluster. Each record is written even if the client has
// gone, because the engine's part cannot be undone.
import { DockerError } from '@skep/docker-api';
import { isUntrustedName, listedImageName } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { shortId } from '../../../engines/images/image-copier.ts';
import { inspectImage, inspectPlatforms, tagImage } from '../../../engines/pool/engine-images.ts';
import type { ImageScan } from '../../../engines/images/image-catalog.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { asManager } from '../as-manager.ts';
import { type OperationCall, withDeadline } from '../operation-call.ts';
import { locateImage } from './image-locator.ts';

const RECORD_DEADLINE_MS = 30_000;

/** Names that an engine has just given to an image. */
export interface NewNames {
  readonly names: readonly string[];
  /** Default: what each name means on the engine, which a task that starts there may reset at any moment. */
  readonly imageId?: string | undefined;
  readonly inRegistry?: boolean;
}

/** Throws DockerError or RpcError. */
export async function recordNames(call: OperationCall, engine: NodeEngine, given: NewNames): Promise<void> {
  const { Images } = call.cluster.api;
  const { names, inRegistry = false } = given;
  const scope = { stacks: stacksOf(call), byLimitedUser: call.principal.stacks.length > 0 };
  for (const name of names) {
    await write(call, name, async (signal) => {
      const imageId = given.imageId ?? (await inspectImage(engine, name, signal))?.Id;
      if (imageId === undefined) return;
      const platforms = { items: await inspectPlatforms(engine, imageId, signal) };
      await Images.setImageName({ name, imageId, inRegistry, platforms, scope }, asManager(call, signal));
    });
  }
}

/** Throws DockerError if a user of other stacks has put an image under a name that a build or a container uses. */
export async function refuseForeignImage(call: OperationCall, reference: string): Promise<void> {
  const record = await call.cluster.images.catalog.recordOf(reference, call.signal);
  if (record?.owners?.byLimitedUser !== true || record.inRegistry) return;
  const { images } = record.owners;
  const stacks = stacksOf(call);
  if (stacks.length === 0 && !isUntrustedName(record)) return;
  if (images.some((one) => stacks.includes(one.stack) && one.imageId === record.imageId)) return;
  throw new DockerError(
    409,
    `The image ${record.id} was last set by a user of another stack. Pull, build or push it again. ` +
      `To accept that user's image, run "docker tag ${shortId(record.imageId)} ${record.id}".`,
  );
}

/** The stacks for which the call sets names. Empty: for all. */
function stacksOf({ stack, principal }: OperationCall): readonly string[] {
  return stack === undefined ? principal.stacks : [stack];
}

/** After the name was removed from every node that answered in the scan. */
export function forgetName(call: OperationCall, name: string, { silent }: ImageScan): Promise<void> {
  const { Images } = call.cluster.api;
  const staleNodeIds = silent.filter(({ node }) => node.description?.opensTunnels).map(({ node }) => node.id);
  return write(call, name, (signal) => Images.removeImageName({ name, staleNodeIds }, asManager(call, signal)));
}

/** `docker tag`. */
export async function addName(call: OperationCall, reference: string, name: string): Promise<void> {
  const { images, pool } = call.cluster;
  const { image, engine } = locateImage(call, await images.catalog.lookUp(reference, call.signal), reference);
  await tagImage(engine, image.id, name, call.signal);
  // The name keeps a worker's image collector from deleting any of the copies.
  await pool.askAll(async (other, signal) => {
    const isHolder = other !== engine && image.copies.some(({ nodeId }) => nodeId === other.nodeId);
    if (isHolder) await tagImage(other, image.id, name, signal);
  }, call.signal);
  if (name !== listedImageName(reference)) await recordNames(call, engine, { names: [name], imageId: image.id });
}

async function write(
  call: OperationCall,
  name: string,
  change: (signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  try {
    await withDeadline(call, RECORD_DEADLINE_MS, change);
  } catch (error) {
    // Until every manager is upgraded, names work as those of images that were loaded by hand.
    if (!(error instanceof RpcError) || error.code !== 'failed-precondition') throw error;
    call.process.logger.warn('image-name-not-recorded', { name, error: error.message });
  }
}
