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
// Each message is a gRPC frame, with flags of its own. The compressed ones of a direction form one zstd stream.
// file-transfer.ts has the messages for a project's files.
import type { Duplex, Transform } from 'node:stream';
import { constants, createZstdCompress, createZstdDecompress } from 'node:zlib';
import type { ImageTransfer } from '@skep/contracts';
import type { FileSet, Unapplied } from '@skep/objects';
import { framed, readFrames } from '../api/grpc-frames.ts';
import type { ImageOffer } from './image-offer.ts';
import { TransferError } from './transfer-error.ts';

/** The body is a piece of a layer, and not JSON. */
const FLAG_DATA = 1;
const FLAG_ZSTD = 2;
export const PIECE_BYTES = 512 * 1024;
/** Before and after decompression. The offer is the largest message. */
const MESSAGE_BYTES_MAX = 8 * 1024 * 1024;
/** Below this, compression cannot save a packet. */
const COMPRESSED_BYTES_MIN = 1024;
/** With zstd's own value for level 1, text would shrink much less than with gzip. */
const ZSTD_MATCH_BYTES_MIN = 5;
/** 8 MiB, which limits the memory that the other end can make this one use. */
const ZSTD_WINDOW_LOG_MAX = 23;
const ZSTD_EMPTY = Buffer.from('28b52ffd2000010000', 'hex');

export interface Message {
  readonly fileSet?: FileSet;
  /** With `fileSet`: compare it with a volume. With an ID, the node remembers `forced` for the next task. */
  readonly compare?: { readonly volume: string; readonly forced: readonly string[]; readonly overwriteId: string };
  readonly unapplied?: Unapplied;
  /** Asks for the `fileSet` with this ID. */
  readonly listSet?: string;
  /** Asks for the `volumeFiles` of this volume. */
  readonly listVolume?: string;
  /** `given` has the paths that the project has put there. */
  readonly volumeFiles?: { readonly given: readonly string[] };
  /** Asks for the keys of the node's sets. With `keep`, it may delete the others. */
  readonly inventory?: { readonly keep?: readonly string[] };
  readonly held?: readonly string[];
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
  private readonly encoder: FrameEncoder;
  /** Reused for all messages, because V8 frees a zstd stream and its buffers only in a full collection. */
  private decompressor: Transform | undefined;

  constructor(stream: Duplex, compression: Compression = {}) {
    const closed = new AbortController();
    this.encoder = new FrameEncoder(compression);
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
    const bytes = flags & FLAG_ZSTD ? await passThrough((this.decompressor ??= createDecompressor()), body) : body;
    if (flags & FLAG_DATA) return { data: bytes };
    const message = { ...(JSON.parse(bytes.toString()) as Omit<Message, 'data'>) };
    const { failure } = message;
    if (failure !== undefined) throw new TransferError(failure.message, { lacksRoom: failure.lacksRoom });
    return message;
  }

  /** One call at a time. Resolves when the connection has taken the message. zstd passes on what it cannot shrink. */
  async write(message: Message, mayCompress = true): Promise<void> {
    return this.writeFrame(await this.encoder.encode(message, mayCompress));
  }

  /** Sends a frame from another encoder. That encoder and this channel must both have `isStandalone`. */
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

interface Compression {
  /** zstd's. Default 1. */
  readonly level?: number;
  /** No frame refers to an earlier one, so it can be sent on several connections. Small messages shrink less. */
  readonly isStandalone?: boolean;
}

/** Turns messages into frames, one call at a time. */
export class FrameEncoder {
  private readonly compression: Compression;
  private compressor: Transform | undefined;

  constructor(compression: Compression) {
    this.compression = compression;
  }

  async encode(message: Message, mayCompress: boolean): Promise<Buffer> {
    const [body, flags] = message.data === undefined ? [jsonOf(message), 0] : [message.data, FLAG_DATA];
    if (!mayCompress || body.length < COMPRESSED_BYTES_MIN) return framed(body, flags);
    const packed = await passThrough((this.compressor ??= createCompressor(this.compression)), body);
    // Node.js adds an empty zstd frame to one that exactly fills its buffer, and its decompressor would stop there.
    const isUnreadable =
      this.compression.isStandalone === true && packed.subarray(-ZSTD_EMPTY.length).equals(ZSTD_EMPTY);
    return isUnreadable ? framed(body, flags) : framed(packed, flags | FLAG_ZSTD);
  }
}

function createCompressor({ level = 1, isStandalone = false }: Compression): Transform {
  const params = { [constants.ZSTD_c_compressionLevel]: level, [constants.ZSTD_c_minMatch]: ZSTD_MATCH_BYTES_MIN };
  const flush = isStandalone ? constants.ZSTD_e_end : constants.ZSTD_e_flush;
  return createZstdCompress({ params, chunkSize: PIECE_BYTES, flush });
}

function createDecompressor(): Transform {
  const params = { [constants.ZSTD_d_windowLogMax]: ZSTD_WINDOW_LOG_MAX };
  return createZstdDecompress({ params, chunkSize: PIECE_BYTES });
}

/** Writes the input to the zstd stream, and resolves with the output that it produces. */
function passThrough(zstd: Transform, input: Uint8Array): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    const take = (): void => {
      for (let chunk = zstd.read() as Buffer | null; chunk !== null; chunk = zstd.read() as Buffer | null) {
        chunks.push(chunk);
        sizeBytes += chunk.length;
      }
      if (sizeBytes > MESSAGE_BYTES_MAX)
        zstd.destroy(new Error(`a message exceeds the limit of ${MESSAGE_BYTES_MAX} bytes`));
    };
    zstd.on('readable', take).on('error', reject);
    zstd.write(input, (error) => {
      take();
      if (error || zstd.errored) return reject(error ?? (zstd.errored as Error));
      zstd.off('readable', take).off('error', reject);
      resolve(chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks));
    });
  });
}

function jsonOf(message: Message): Buffer {
  return Buffer.from(JSON.stringify(message));
}

function connectionLost(cause?: unknown): TransferError {
  return new TransferError('the connection was lost', { cause });
}
