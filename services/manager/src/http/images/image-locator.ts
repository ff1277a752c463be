import { Injectable } from '@nestjs/common';
import { DockerError, type InventoryImage } from '@skep/docker-api';
import { listedImageName } from '@skep/objects';
import type { ImageCatalog, ImageScan } from '../../pool/image-catalog.ts';
import { refuseLost } from '../../pool/image-supply.ts';
import type { NodeEngine } from '../../pool/node-engine.ts';
import { Backend } from '../backend.ts';
import type { DockerCall } from '../docker-call.ts';

/** An image, and the engine to ask about it. */
export interface LocatedImage {
  readonly image: InventoryImage;
  readonly engine: NodeEngine;
}

/** Finds the image that a request names. */
@Injectable()
export class ImageLocator {
  constructor(private readonly backend: Backend) {}

  get catalog(): ImageCatalog {
    return this.backend.cluster.images.catalog;
  }

  /** All images. Nodes that do not answer are reported in Warning headers. */
  async scan(call: DockerCall, options?: Parameters<ImageCatalog['scan']>[1]): Promise<ImageScan> {
    const scan = await this.catalog.scan(call.signal, options);
    call.warn(scan.silent.map(({ warning }) => warning));
    return scan;
  }

  /** Throws DockerError. */
  locate(scan: ImageScan, reference: string): LocatedImage {
    const image = scan.inventory.find(reference);
    if (image !== undefined) return { image, engine: this.backend.pool.engine(image.copies[0].nodeId) };
    // Clients answer a 404 by pulling the name, which would replace the image of a node that is only down.
    if (scan.silent.length > 0) refuseLost(reference, scan);
    throw noSuchImage(reference);
  }
}

export function noSuchImage(reference: string): DockerError {
  return new DockerError(404, `No such image: ${listedImageName(reference) ?? reference}`);
}
