import type { Duplex } from 'node:stream';
import { messageOf } from '@skep/base';
import type { ImageTransfer } from '@skep/contracts';
import type { InfoJson } from '../api/engine-json.ts';
import { Channel } from './channel.ts';
import { inPieces } from './file-tree.ts';
import { type Descriptor, documentsOf, type ImageOffer, readVariants } from './image-offer.ts';
import { type ImageReader, type ImageSource, readersOf } from './image-readers.ts';
import type { SharedLayers } from './shared-layers.ts';
import { TransferEngine } from './transfer-engine.ts';
import { toTransferError, TransferError } from './transfer-error.ts';

/** A smaller layer is sent sooner than a file is set up to share it. */
const SHARED_BYTES_MIN = 1024 * 1024;

export interface SendOptions extends Pick<ImageSource, 'directory' | 'mayCreateContainer'> {
  readonly socketPath: string;
  /** An image's name or ID. */
  readonly reference: string;
  /** zstd's level. 1 keeps up with a network of 1 Gbit/s, and 3 sends a twentieth less at half the speed. */
  readonly compressionLevel: number;
  /** For a source with several targets. Shared layers are compressed at level 1. */
  readonly shared?: SharedLayers;
  /** Told of each buffer of a layer that has become garbage. */
  readonly noteMoved?: (sizeBytes: number) => void;
  readonly onProgress?: (progress: ImageTransfer) => void;
  /** A way to read the image has failed, and a slower one is used. */
  readonly onFallback?: (problem: string) => void;
}

/**
 * The source's end of a transfer. Resolves with the image's ID on the target, and rejects with TransferError. Closing
 * the stream cancels it.
 */
export async function sendImage(stream: Duplex, options: SendOptions): Promise<string> {
  const channel = new Channel(stream, { level: options.compressionLevel, isStandalone: options.shared !== undefined });
  const ended = new AbortController();
  const signal = AbortSignal.any([channel.signal, ended.signal]);
  await using resources = new AsyncDisposableStack();
  const engine = resources.adopt(new TransferEngine(options.socketPath), (opened) => opened.close());
  let sending = Promise.resolve();
  try {
    const [info, image] = await Promise.all([
      engine.json<InfoJson>('describe the engine', { path: '/info', signal }),
      engine.inspect(options.reference, signal),
    ]);
    if (image === undefined) throw new TransferError('the source no longer has it');
    const diffIds = image.RootFS?.Layers ?? [];
    const source = { ...options, engine, info, imageId: image.Id, diffIds, resources, signal };
    const sender = new LayerSender(channel, source, options);
    await sender.offer();
    for (;;) {
      const { want, progress, loadedId } = await channel.read();
      if (progress !== undefined) options.onProgress?.(progress);
      if (loadedId !== undefined) return loadedId;
      // The target's messages are read meanwhile, and its repetition of a failure ends this loop.
      if (want !== undefined) {
        sending = sending.then(() => sender.send(want)).catch((error: unknown) => channel.fail(toTransferError(error)));
      }
    }
  } catch (error) {
    const failure = toTransferError(
      channel.signal.aborted && !(error instanceof TransferError) ? signal.reason : error,
    );
    channel.fail(failure);
    throw failure;
  } finally {
    ended.abort();
    channel.end();
    await sending;
  }
}

/** Sends layers by the cheapest reader that works. */
class LayerSender {
  private readonly channel: Channel;
  private readonly signal: AbortSignal;
  private readonly resources: AsyncDisposableStack;
  private readonly options: SendOptions;
  private readonly untried: (() => Promise<ImageReader>)[];
  private reader: ImageReader | undefined;
  /** By digest. */
  private offered: ReadonlyMap<string, Descriptor> = new Map();
  /** Unset once a layer has arrived damaged, because its shared copy has the same damage. */
  private shared: SharedLayers | undefined;
  /** The layers that the present reader has sent, each with what went wrong. */
  private readonly sent = new Map<string, string>();

  constructor(channel: Channel, source: ImageSource, options: SendOptions) {
    this.channel = channel;
    this.signal = source.signal;
    this.resources = source.resources;
    this.options = options;
    this.shared = options.shared;
    this.untried = [...readersOf(source)];
  }

  async offer(): Promise<void> {
    const { offer } = await this.nextReader('');
    this.offered = await layersOf(offer);
    await this.channel.write({ offer });
  }

  async send(digests: readonly string[]): Promise<void> {
    // A layer that is asked for again did not arrive intact, for which the reader may be to blame.
    const problem = digests.map((digest) => this.sent.get(digest)).find((known) => known !== undefined);
    if (problem !== undefined) this.shared = undefined;
    const reader =
      problem === undefined && this.reader !== undefined ? this.reader : await this.nextReader(problem ?? '');
    for (const digest of digests) {
      const layer = this.offered.get(digest);
      if (layer === undefined) throw new TransferError(`the image has no layer ${digest}`);
      await this.channel.write({ layer: digest });
      const failed = await this.sendLayer(reader, layer).then(
        () => undefined,
        (error: unknown) => ({ problem: messageOf(error) }),
      );
      this.signal.throwIfAborted();
      this.sent.set(digest, failed?.problem ?? `layer ${digest} is damaged`);
      await this.channel.write({ layerEnd: failed ?? {} });
    }
  }

  private async sendLayer(reader: ImageReader, { digest, mediaType, size }: Descriptor): Promise<void> {
    const mayCompress = !/gzip|zstd/.test(mediaType);
    let sentBytes = 0;
    if (this.shared !== undefined && size >= SHARED_BYTES_MIN) {
      const source = { read: () => this.piecesOf(reader.read(digest), 0), mayCompress };
      try {
        for await (const { frame, dataBytes } of this.shared.read(digest, source, this.resources)) {
          this.signal.throwIfAborted();
          await this.channel.writeFrame(frame);
          sentBytes += dataBytes;
        }
        return;
      } catch {
        // The disk may be full, or the transfer that read the layer may have ended. This one reads the rest itself.
        this.signal.throwIfAborted();
      }
    }
    await this.sendData(this.piecesOf(reader.read(digest), sentBytes), mayCompress);
  }

  private async *piecesOf(layer: AsyncIterable<Uint8Array>, skippedBytes: number): AsyncGenerator<Uint8Array> {
    let leftBytes = skippedBytes;
    for await (const piece of inPieces(layer)) {
      if (piece.length > leftBytes) yield piece.subarray(leftBytes);
      leftBytes = Math.max(0, leftBytes - piece.length);
      this.options.noteMoved?.(piece.length);
    }
  }

  /** One piece is compressed and sent while the next is read. */
  private async sendData(pieces: AsyncIterable<Uint8Array>, mayCompress: boolean): Promise<void> {
    let previous = Promise.resolve();
    try {
      for await (const data of pieces) {
        this.signal.throwIfAborted();
        await previous;
        previous = this.channel.write({ data }, mayCompress);
        // It is awaited after the next read.
        previous.catch(() => undefined);
      }
    } finally {
      await previous;
    }
  }

  /** Throws the last reader's problem if there is no further one. */
  private async nextReader(problem: string): Promise<ImageReader> {
    let failure: unknown = new TransferError(problem);
    for (let open = this.untried.shift(); open !== undefined; open = this.untried.shift()) {
      this.signal.throwIfAborted();
      if (this.untried.length === 0 && messageOf(failure) !== '') this.options.onFallback?.(messageOf(failure));
      try {
        this.reader = await open();
        this.sent.clear();
        return this.reader;
      } catch (error) {
        // A slower reader would find the same fault in the image.
        if (error instanceof TransferError && !error.lacksRoom) throw error;
        failure = error;
      }
    }
    throw failure;
  }
}

async function layersOf(offer: ImageOffer): Promise<ReadonlyMap<string, Descriptor>> {
  const documents = documentsOf(offer);
  const { variants } = await readVariants(offer.root, (digest) => documents.get(digest));
  const layers = variants.flatMap((variant) => variant.layers);
  return new Map(layers.map((layer) => [layer.digest, layer]));
}
