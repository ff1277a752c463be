import { Injectable } from '@nestjs/common';
import type { NodeEngine } from '../../pool/node-engine.ts';
import { Backend } from '../backend.ts';
import type { DockerCall } from '../docker-call.ts';

/** Brings the pool's images to the engines that need them. */
@Injectable()
export class ImageDistributor {
  constructor(private readonly backend: Backend) {}

  /**
   * Makes the reference (a name, a digest or an id) mean on the engine what it means in the pool, by copying the image
   * if necessary. False when no node has the image. Throws DockerError when it exists and cannot be had.
   */
  ensureOn(engine: NodeEngine, reference: string, { signal }: Pick<DockerCall, 'signal'>): Promise<boolean> {
    return this.backend.cluster.images.ensure(engine, reference, { signal });
  }
}
