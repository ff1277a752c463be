// The protocol between the two ends of a transfer. Nodes of different releases speak it, so members are only added, and
// a message with none that is known is skipped.
//
//   source                                  target
//   offer                              ──►
//                                      ◄──  want, with the digests of the layers that it lacks
//   for each: layer, data..., layerEnd ──►
//                                      ◄──  progress, at any time
//                                      ◄──  want again, for a layer that was damaged or has been pruned
//                                      ◄──  loadedId or failure
//
// Each message is a gRPC frame, with flags of its own.
import type { Duplex } from 'node:stream';
import { promisify } from 'node:util';
import { constants, zstdCompress, zstdDecompress } from 'node:zlib';
import type { ImageTransfer } from '@skep/contracts';
import { framed, readFrames } from '../grpc-frames.ts';
import type { ImageOffer } from './image-offer.ts';
import { TransferError } from './transfer-error.ts';

/** The body is a piece of a layer, and not JSON. */
const FLAG_DATA = 1;
const FLAG_ZSTD = 2;
export const PIECE_BYTES = 1024 * 1024;
/** Before and after decompression. The offer is the largest message. */
const MESSAGE_BYTES_MAX = 8 * 1024 * 1024;
/** Below this, compression cannot save a packet. */
const COMPRESSED_BYTES_MIN = 1024;
const COMPRESSED_RATIO_MAX = 0.95;
const ZSTD_LEVEL = 3;

const compress = promisify(zstdCompress);
const decompress = promisify(zstdDecompress);

export interface Message {
  readonly offer?: ImageOffer;
  readonly want?: readonly string[];
  /** The digest of the layer whose data follows. */
  readonly layer?: string;
  readonly data?: Uint8Array;
  /** `problem`: the source could not read all of it. */
  readonly layerEnd?: { readonly problem?: string };
  readonly progress?: ImageTransfer;
  readonly loadedId?: string;
  /** The target repeats a failure of the source, so that whoever connects them needs to read only one direction. */
  readonly failure?: { readonly message: string; readonly lacksRoom: boolean };
}

/** One end of a transfer's connection. */
export class Channel {
  private readonly stream: Duplex;
  private readonly frames: ReturnType<typeof readFrames>;
  private readonly closed: AbortSignal;

  constructor(stream: Duplex) {
    const closed = new AbortController();
    this.stream = stream.on('error', () => undefined).once('close', () => closed.abort(connectionLost()));
    this.frames = readFrames(stream.iterator({ destroyOnReturn: false }), MESSAGE_BYTES_MAX);
    this.closed = closed.signal;
  }

  /** Aborts when the connection has closed. */
  get signal(): AbortSignal {
    return this.closed;
  }

  /** Throws TransferError when the other end has failed or gone. */
  async read(): Promise<Message> {
    const next = await this.frames.next().catch((cause: unknown) => {
      throw this.stream.destroyed ? connectionLost(cause) : cause;
    });
    if (next.done === true) throw connectionLost();
    const { flags, body } = next.value;
    const options = { chunkSize: PIECE_BYTES + 1, maxOutputLength: MESSAGE_BYTES_MAX };
    const bytes = flags & FLAG_ZSTD ? await decompress(body, options) : body;
    if (flags & FLAG_DATA) return { data: bytes };
    const message = { ...(JSON.parse(bytes.toString()) as Omit<Message, 'data'>) };
    const { failure } = message;
    if (failure !== undefined) throw new TransferError(failure.message, { lacksRoom: failure.lacksRoom });
    return message;
  }

  /** With back-pressure. */
  async write(message: Message): Promise<void> {
    await this.writeFrame(await encode(message));
  }

  /** Resolves when the connection has taken the frame. */
  writeFrame(frame: Buffer): Promise<void> {
    return new Promise((resolve, reject) => {
      const onClose = (): void => reject(connectionLost());
      this.closed.addEventListener('abort', onClose);
      this.stream.write(frame, (error) => {
        this.closed.removeEventListener('abort', onClose);
        if (error) reject(connectionLost(error));
        else resolve();
      });
    });
  }

  /** For a message that is not worth waiting for. It is dropped while the other end does not read. */
  post(message: Message): void {
    if (this.stream.writable && !this.stream.writableNeedDrain) this.stream.write(framed(jsonOf(message)));
  }

  /** Sends the last message, and discards what still arrives. Whoever opened the connection closes it. */
  end(message: Message = {}): void {
    if (this.stream.writable) this.stream.end(framed(jsonOf(message)));
    void this.frames.return(undefined).then(() => this.stream.resume());
  }

  fail({ message, lacksRoom }: TransferError): void {
    this.end({ failure: { message, lacksRoom } });
  }
}

/** The frame of a message, compressed if that pays. */
export async function encode(message: Message, mayCompress = true): Promise<Buffer> {
  const [body, flags] = message.data === undefined ? [jsonOf(message), 0] : [message.data, FLAG_DATA];
  if (!mayCompress || body.length < COMPRESSED_BYTES_MIN) return framed(body, flags);
  const params = { [constants.ZSTD_c_compressionLevel]: ZSTD_LEVEL };
  const packed = await compress(body, { params, chunkSize: body.length + COMPRESSED_BYTES_MIN });
  return packed.length > body.length * COMPRESSED_RATIO_MAX ? framed(body, flags) : framed(packed, flags | FLAG_ZSTD);
}

function jsonOf(message: Message): Buffer {
  return Buffer.from(JSON.stringify(message));
}

function connectionLost(cause?: unknown): TransferError {
  return new TransferError('the connection was lost', { cause });
}
