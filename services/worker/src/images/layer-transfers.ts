import { type Duplex, duplexPair } from 'node:stream';
import { ImageReceiver, sendImage, SharedLayers, StagingArea } from '@skep/adapter-docker/transfer';
import { noteMoved as noteTunnelled } from '@skep/adapter-grpc';
import { messageOf } from '@skep/base';
import type { TransferEnd } from '@skep/contracts';
import type { Clock, Logger, Runnable } from '@skep/ports';

const SWEEP_PERIOD_MS = 5 * 60_000;
/** A byte leaves about four dead buffers in a tunnel, which counts those itself, and one where it is read or staged. */
const GARBAGE_RATIO = 1 / 4;

export interface LayerTransfersDependencies {
  readonly socketPath: string;
  /** For layers on their way into or out of the engine. */
  readonly directory: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** This node's ends of image transfers. */
export class LayerTransfers implements Runnable {
  readonly name = 'layer-transfers';
  private readonly dependencies: LayerTransfersDependencies;
  private readonly staging: StagingArea;
  private readonly shared: SharedLayers;
  private readonly receiver: ImageReceiver;
  private readonly stopped = new AbortController();

  constructor(dependencies: LayerTransfersDependencies) {
    this.dependencies = dependencies;
    this.staging = new StagingArea(dependencies.directory);
    this.shared = new SharedLayers(dependencies.directory);
    this.receiver = new ImageReceiver({ ...dependencies, staging: this.staging, noteMoved });
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.sweep();
      await this.dependencies.clock.sleep(SWEEP_PERIOD_MS, signal);
    }
    this.stopped.abort();
    this.receiver.close();
  }

  /** The stream for a tunnel. */
  open({ sentImageId }: TransferEnd): Duplex {
    const [outer, inner] = duplexPair();
    outer.on('error', () => undefined).once('close', () => inner.destroy());
    // The target repeats the failures of its source, and logs them.
    if (sentImageId !== undefined) this.send(inner, sentImageId).catch(() => undefined);
    else {
      this.receiver.receive(inner, this.stopped.signal).catch(async (error: unknown) => {
        this.dependencies.logger.warn('image-transfer-failed', { error: messageOf(error) });
        await this.sweep();
      });
    }
    return outer;
  }

  private send(stream: Duplex, imageId: string): Promise<string> {
    const { socketPath, directory, logger } = this.dependencies;
    const onFallback = (problem: string): void => logger.warn('image-read-whole', { imageId, problem });
    const source = { socketPath, directory, reference: imageId, mayCreateContainer: false };
    return sendImage(stream, { ...source, compressionLevel: 1, shared: this.shared, noteMoved, onFallback });
  }

  private sweep(): Promise<void> {
    const { clock, logger } = this.dependencies;
    return this.staging.sweep(clock.wallTimeMs()).catch((error: unknown) => logger.warn('layers-not-swept', { error }));
  }
}

function noteMoved(sizeBytes: number): void {
  noteTunnelled(sizeBytes * GARBAGE_RATIO);
}
