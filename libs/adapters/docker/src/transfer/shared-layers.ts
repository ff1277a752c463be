import { mustExist } from '@skep/base';
import { FrameEncoder } from './channel.ts';
import { appenderTo, openUnnamedFile } from './disk-room.ts';

/** A piece of a layer, ready to be sent. */
interface EncodedPiece {
  readonly frame: Buffer;
  /** Before compression. */
  readonly dataBytes: number;
}

interface LayerSource {
  readonly read: () => AsyncGenerator<Uint8Array>;
  readonly mayCompress: boolean;
}

/** Lets the transfers that a node sends at the same time read and compress each layer once. */
export class SharedLayers {
  private readonly directory: string;
  private readonly spools = new Map<string, Spool>();

  constructor(directory: string) {
    this.directory = directory;
  }

  /**
   * The layer's pieces, from the source of the first transfer that asked for it. They are kept until all transfers that
   * asked have disposed of their resources. Throws if that source fails, or the disk is full.
   */
  async *read(digest: string, source: LayerSource, resources: AsyncDisposableStack): AsyncGenerator<EncodedPiece> {
    const spool = this.spools.get(digest) ?? new Spool(this.directory, source);
    const drop = async (): Promise<void> => {
      if (this.spools.get(digest) !== spool) return;
      this.spools.delete(digest);
      await spool.close();
    };
    this.spools.set(digest, spool);
    spool.userCount += 1;
    resources.defer(async () => {
      spool.userCount -= 1;
      if (spool.userCount === 0) await drop();
    });
    try {
      yield* spool.read();
    } catch (error) {
      await drop();
      throw error;
    }
  }
}

/** One layer's frames in a file. Whichever reader is ahead extends it, so a slow target holds up no other. */
class Spool {
  userCount = 0;
  private readonly file: ReturnType<typeof openUnnamedFile>;
  private readonly writer: AsyncGenerator<EncodedPiece, undefined>;
  private readonly sizes: { readonly frameBytes: number; readonly dataBytes: number }[] = [];
  /** The piece after those in `sizes`. Once the writer has ended or failed, it stays. */
  private coming: Promise<EncodedPiece | undefined> | undefined;
  private isClosed = false;

  constructor(directory: string, source: LayerSource) {
    this.file = openUnnamedFile(directory);
    this.writer = this.write(directory, source);
  }

  async *read(): AsyncGenerator<EncodedPiece> {
    const file = await this.file;
    for (let index = 0, position = 0; !this.isClosed; index += 1) {
      const size = this.sizes[index];
      if (size === undefined) {
        const piece = await (this.coming ??= this.extend());
        if (piece === undefined) return;
        yield piece;
      } else {
        const frame = Buffer.allocUnsafe(size.frameBytes);
        if ((await file.read(frame, 0, frame.length, position)).bytesRead < frame.length) break;
        yield { frame, dataBytes: size.dataBytes };
      }
      position += mustExist(this.sizes[index], 'the size of a piece').frameBytes;
    }
    throw new Error('the shared copy of the layer is gone');
  }

  /** Its failures have been reported to the readers. */
  async close(): Promise<void> {
    this.isClosed = true;
    await Promise.allSettled([this.writer.return(undefined), this.file.then((file) => file.close())]);
  }

  private async extend(): Promise<EncodedPiece | undefined> {
    const { value: piece } = await this.writer.next();
    if (piece === undefined) return undefined;
    this.sizes.push({ frameBytes: piece.frame.length, dataBytes: piece.dataBytes });
    this.coming = undefined;
    return piece;
  }

  /** One piece is compressed and written while the next is read. */
  private async *write(directory: string, { read, mayCompress }: LayerSource): AsyncGenerator<EncodedPiece, undefined> {
    const [encoder, append] = [new FrameEncoder({ isStandalone: true }), appenderTo(await this.file, directory)];
    const store = async (data: Uint8Array): Promise<EncodedPiece> => {
      const frame = await encoder.encode({ data }, mayCompress);
      await append(frame);
      return { frame, dataBytes: data.length };
    };
    let storing: Promise<EncodedPiece> | undefined;
    for await (const data of read()) {
      const stored = await storing;
      storing = store(data);
      // It is awaited after the next read.
      storing.catch(() => undefined);
      if (stored !== undefined) yield stored;
    }
    if (storing !== undefined) yield storing;
  }
}
