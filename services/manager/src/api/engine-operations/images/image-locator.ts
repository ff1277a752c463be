import { hasRole } from '@skep/access';
import { DockerError, type InventoryImage } from '@skep/docker-api';
import { listedImageName } from '@skep/objects';
import type { ImageCatalog, ImageScan } from '../../../engines/images/image-catalog.ts';
import { refuseLost } from '../../../engines/images/image-supply.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import type { OperationCall } from '../operation-call.ts';

/** An image, and the engine to ask about it. */
export interface LocatedImage {
  readonly image: InventoryImage;
  readonly engine: NodeEngine;
}

/** All images. The client is warned of nodes that do not answer. */
export async function scanImages(
  call: OperationCall,
  options?: Parameters<ImageCatalog['scan']>[1],
): Promise<ImageScan> {
  const scan = await call.cluster.images.catalog.scan(call.signal, options);
  call.warn(scan.silent.map(({ warning }) => warning));
  return scan;
}

/** Throws DockerError. */
export function locateImage({ cluster }: OperationCall, scan: ImageScan, reference: string): LocatedImage {
  const image = scan.inventory.find(reference);
  if (image !== undefined) return { image, engine: cluster.pool.engine(image.copies[0].nodeId) };
  // Clients answer a 404 by pulling the name, which would replace the image of a node that is only down.
  if (scan.silent.length > 0) refuseLost(reference, scan);
  throw noSuchImage(reference);
}

/**
 * Makes the reference (a name, a digest or an ID) mean on the engine what it means in the cluster, by copying the image
 * if necessary. False when no node has the image. Throws DockerError when it exists and cannot be had.
 */
export function ensureImage(call: OperationCall, engine: NodeEngine, reference: string): Promise<boolean> {
  const options = { signal: call.signal, isLowPriority: !hasRole(call.principal, 'admin') };
  return call.cluster.images.ensure(engine, reference, options);
}

export function noSuchImage(reference: string): DockerError {
  return new DockerError(404, `No such image: ${listedImageName(reference) ?? reference}`);
}
