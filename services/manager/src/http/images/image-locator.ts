import { Injectable } from '@nestjs/common';
import { DockerError, type InventoryImage } from '@skep/docker-api';
import { listedImageName } from '@skep/objects';
import type { ImageCatalog, ImageSurvey } from '../../pool/image-catalog.ts';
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
  async survey(call: DockerCall, options?: Parameters<ImageCatalog['survey']>[1]): Promise<ImageSurvey> {
    const survey = await this.catalog.survey(call.signal, options);
    call.warn(survey.silent.map(({ warning }) => warning));
    return survey;
  }

  /** Throws DockerError. */
  locate(survey: ImageSurvey, reference: string): LocatedImage {
    const image = survey.inventory.find(reference);
    if (image !== undefined) return { image, engine: this.backend.pool.engine(image.copies[0].nodeId) };
    // Clients answer a 404 by pulling the name, which would replace the image of a node that is only down.
    if (survey.silent.length > 0) refuseLost(reference, survey);
    throw noSuchImage(reference);
  }
}

export function noSuchImage(reference: string): DockerError {
  return new DockerError(404, `No such image: ${listedImageName(reference) ?? reference}`);
}
