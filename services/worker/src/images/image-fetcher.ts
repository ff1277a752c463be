import type { FetchImageRequest, ImageCopiesMethods, PoolImage } from '@skep/contracts';
import { listedImageName } from '@skep/objects';
import { EngineError, type RpcClient, RpcError } from '@skep/ports';
import type { ImageRecord } from './image-record.ts';
import type { OnReceived } from './pull-traffic.ts';

export interface ImageFetcherDependencies {
  readonly record: Pick<ImageRecord, 'poolImages' | 'notePoolImages'>;
  readonly connect: (address: string) => { readonly client: RpcClient<ImageCopiesMethods>; close(): void };
}

export interface ImageCopy {
  /** Set if the engine has the image only by this ID, and not under the name that was asked for. */
  readonly unnamedId: string | undefined;
}

/** Knows what the cluster means by the image names of this node's tasks, and has images copied from other nodes. */
export class ImageFetcher {
  private readonly dependencies: ImageFetcherDependencies;
  /** By name: an image that stands for the cluster's here, because this engine has another platform or image store. */
  private readonly substitutes = new Map<string, { readonly imageId: string; readonly localId: string }>();
  private managerAddress: string | undefined;

  constructor(dependencies: ImageFetcherDependencies) {
    this.dependencies = dependencies;
  }

  /** A former leader can still serve a copy, so the end of a session changes nothing. */
  followLeader(address: string | undefined): void {
    this.managerAddress = address ?? this.managerAddress;
  }

  follow(images: readonly PoolImage[]): void {
    this.dependencies.record.notePoolImages(images);
    for (const { name, imageId } of images) {
      if (this.substitutes.get(name)?.imageId !== imageId) this.substitutes.delete(name);
    }
  }

  /** Undefined for a name that was not set through the cluster. */
  meaningOf(image: string): PoolImage | undefined {
    const listed = listedImageName(image);
    return this.dependencies.record.poolImages.find(({ name }) => name === listed);
  }

  isCurrent({ name, imageId }: PoolImage, localId: string): boolean {
    return localId === imageId || this.substitutes.get(name)?.localId === localId;
  }

  /** Records the local image that a copy or a pull gave for the name, if its ID differs from the cluster's. */
  noteObtained({ name, imageId }: PoolImage, localId: string): void {
    if (localId !== imageId) this.substitutes.set(name, { imageId, localId });
  }

  /** Makes a call to the managers' ImageCopies service, which also copies things other than images to a node. */
  async call(ask: (client: RpcClient<ImageCopiesMethods>) => Promise<unknown>): Promise<void> {
    if (this.managerAddress === undefined) throw new Error('no manager answers');
    const connection = this.dependencies.connect(this.managerAddress);
    await ask(connection.client).finally(() => connection.close());
  }

  /** Undefined when the cluster has no such image. Rejects with EngineError, as a pull does. */
  async fetch(
    request: FetchImageRequest & { readonly image: string },
    signal: AbortSignal,
    onProgress: OnReceived,
  ): Promise<ImageCopy | undefined> {
    const failure = (reason: string): string => `cannot copy image "${request.image}": ${reason}`;
    if (this.managerAddress === undefined) throw new EngineError('failed', failure('no manager answers'), 'temporary');
    const connection = this.dependencies.connect(this.managerAddress);
    try {
      let unnamedId: string | undefined;
      for await (const { copiedBytes, imageId, transfer } of connection.client.fetchImage(request, { signal })) {
        if (imageId === undefined) onProgress(transfer?.doneBytes ?? copiedBytes, transfer);
        else unnamedId = imageId;
      }
      return { unnamedId };
    } catch (cause) {
      if (!(cause instanceof RpcError) || signal.aborted) throw cause;
      if (cause.code === 'not-found') return undefined;
      if (cause.code === 'failed-precondition') throw new EngineError('invalid', cause.message, 'terminal', { cause });
      throw new EngineError('pull-failed', failure(cause.message), 'temporary', { cause });
    } finally {
      connection.close();
    }
  }
}
