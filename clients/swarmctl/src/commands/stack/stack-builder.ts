import { json } from 'node:stream/consumers';
import type { StackBuild } from '@skep/compose';
import type { BuildOrigin } from '@skep/contracts';
import { buildImage, type BuildOptions } from '../../build/build-image.ts';
import { digestInputs } from '../../build/build-inputs.ts';
import type { Connection } from '../../client/connection.ts';
import { RemoteEngine } from '../../client/node-engine.ts';
import { recordOf, stackRecordsOf } from './image-records.ts';

const KEPT =
  'another node builds now, and the sources are unchanged, so the image is kept. ' +
  'To rebuild it, set build.pull or build.no_cache.';

interface StackImage {
  readonly imageId: string;
  readonly origin: BuildOrigin | undefined;
}

/**
 * Gives a stack's services their images. A node without the build cache would make a new image from unchanged sources,
 * which restarts the tasks and runs the migrations again. So such a node builds only what has changed.
 */
export class StackBuilder {
  private readonly connection: Connection;
  private readonly stack: string;
  private readonly api: RemoteEngine;

  constructor(connection: Connection, stack: string) {
    this.connection = connection;
    this.stack = stack;
    this.api = RemoteEngine.ofCluster(connection).forStack(stack);
  }

  /** Builds the image, or keeps the last build, named `lastName`, if another node made it from the same inputs. */
  async buildOrKeep(build: StackBuild, lastName: string, options: BuildOptions): Promise<StackImage> {
    const [nodeId, last] = await Promise.all([this.findId('/build/node'), this.findLastBuild(lastName)]);
    const imageIdOf = async (name: string): Promise<string | undefined> =>
      (await recordOf(this.connection, name))?.imageId ?? (await this.findImage(name));
    const isKept =
      last?.origin !== undefined &&
      last.origin.nodeId !== nodeId &&
      last.origin.inputsDigest === (await digestInputs(build, { imageIdOf })) &&
      (await this.findImage(last.imageId)) !== undefined;
    if (isKept) {
      options.warn(KEPT);
      for (const name of options.names) await this.tag(last.imageId, name);
      return last;
    }
    const unchangedSinceMs = Date.now();
    const imageId = await buildImage(this.api, build, options);
    const inputsDigest = nodeId && (await digestInputs(build, { imageIdOf, unchangedSinceMs }));
    return { imageId, origin: nodeId && inputsDigest ? { nodeId, inputsDigest } : undefined };
  }

  /** Gives the image its `build-ID` tag, whose record keeps the origin. */
  async pin({ imageId, origin }: StackImage, name: string): Promise<void> {
    const headers = origin && { 'x-skep-build-origin': `${origin.nodeId} ${origin.inputsDigest}` };
    await this.tag(imageId, name, headers).catch(async (error: unknown) => {
      // Another stack has built the same image, and its tag is protected.
      if ((await recordOf(this.connection, name))?.imageId !== imageId) throw error;
    });
  }

  async tag(imageId: string, name: string, headers: Record<string, string> = {}): Promise<void> {
    const [repo = '', tag = 'latest'] = name.split(/:(?=[^/]*$)/);
    const path = `/images/${imageId}/tag?${new URLSearchParams({ repo, tag }).toString()}`;
    await this.api.json({ method: 'POST', path, headers });
  }

  private async findLastBuild(image: string): Promise<StackImage | undefined> {
    const { imageId, pinned } = await stackRecordsOf(this.connection, this.stack, image);
    return pinned && { imageId, origin: pinned.buildOrigin };
  }

  /** The image's ID, if a node that answers has it. */
  private findImage(reference: string): Promise<string | undefined> {
    return this.findId(`/images/${encodeURI(reference)}/json`);
  }

  /** Undefined after any refusal. */
  private async findId(path: string): Promise<string | undefined> {
    const { message } = await this.api.send({ method: 'GET', path });
    return message.statusCode === 200 ? ((await json(message)) as { readonly Id: string }).Id : void message.resume();
  }
}
