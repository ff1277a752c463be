// Makes a name that one engine has set or removed hold for the cluster. Each record is written even if the client has
// gone, because the engine's part cannot be undone.
import { listedImageName } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { inspectImage, tagImage } from '../../../engines/pool/engine-images.ts';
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
  for (const name of names) {
    await write(call, name, async (signal) => {
      const imageId = given.imageId ?? (await inspectImage(engine, name, signal))?.Id;
      if (imageId !== undefined) await Images.setImageName({ name, imageId, inRegistry }, asManager(call, signal));
    });
  }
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
