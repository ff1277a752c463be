import { Injectable } from '@nestjs/common';
import { RpcError } from '@skep/ports';
import { inspectImage } from '../../pool/engine-images.ts';
import type { ImageScan } from '../../pool/image-catalog.ts';
import type { NodeEngine } from '../../pool/node-engine.ts';
import { Backend } from '../backend.ts';
import type { DockerCall } from '../docker-call.ts';

const RECORD_DEADLINE_MS = 30_000;

/** Names that an engine has just given to an image. */
export interface NewNames {
  readonly names: readonly string[];
  /** Default: what each name means on the engine, which a task that starts there may reset at any moment. */
  readonly imageId?: string | undefined;
  readonly inRegistry?: boolean;
}

/** Makes what happened on one engine hold for the pool. Routes call it before they finish their response. */
@Injectable()
export class NameRecorder {
  constructor(private readonly backend: Backend) {}

  /** Goes on when the client has gone, because the engine's part cannot be undone. Throws DockerError or RpcError. */
  async record(call: DockerCall, engine: NodeEngine, { names, imageId, inRegistry = false }: NewNames): Promise<void> {
    for (const name of names) {
      const signal = AbortSignal.timeout(RECORD_DEADLINE_MS);
      const id = imageId ?? (await inspectImage(engine, name, signal))?.Id;
      if (id === undefined) continue;
      await this.write(
        name,
        this.backend.api.Images.setImageName({ name, imageId: id, inRegistry }, { ...call.internal, signal }),
      );
    }
  }

  /** After the name was removed from every node that answered in the scan. */
  async forget(call: DockerCall, name: string, { silent }: ImageScan): Promise<void> {
    const staleNodeIds = silent.filter(({ node }) => node.description?.opensTunnels).map(({ node }) => node.id);
    const context = { ...call.internal, signal: AbortSignal.timeout(RECORD_DEADLINE_MS) };
    await this.write(name, this.backend.api.Images.removeImageName({ name, staleNodeIds }, context));
  }

  private async write(name: string, change: Promise<unknown>): Promise<void> {
    try {
      await change;
    } catch (error) {
      // Until every manager is upgraded, names work as those of images that were loaded by hand.
      if (!(error instanceof RpcError) || error.code !== 'failed-precondition') throw error;
      this.backend.process.logger.warn('image-name-not-recorded', { name, error: error.message });
    }
  }
}
