import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { PbfReader, PbfWriter } from 'pbf';
import { asPlainStream, framed, messagesOf } from '../api/grpc-frames.ts';
import { type Descriptor, describeRoot, type Documents, type ImageVariant, readVariants } from './image-offer.ts';
import type { TransferEngine } from './transfer-engine.ts';

const SERVICE = '/containerd.services.content.v1.Content';
const STATUS_NOT_FOUND = '5';
const DOCUMENT_BYTES_MAX = 4 * 1024 * 1024;
/** A call also rests while a slow target takes what has been read. */
const IDLE_MS_MAX = 15 * 60_000;
const WINDOW_BYTES = 2 * 1024 * 1024;

/** The blobs of an image, wherever they are kept. */
export interface Blobs {
  /** Undefined if there is no such blob. */
  sizeOf(digest: string): Promise<number | undefined> | number | undefined;
  read(digest: string): AsyncIterable<Uint8Array>;
}

/** An image of the containerd store. It has only the variants whose layers are all there. */
export interface StoredImage {
  readonly root: Descriptor;
  readonly variants: readonly ImageVariant[];
  /** The architectures of the other variants. */
  readonly incomplete: readonly string[];
  readonly documents: Documents;
}

/** The blobs of the containerd image store. The engine's BuildKit serves them, read-only, on the engine's socket. */
export class ContentStore implements Blobs {
  private readonly session: ClientHttp2Session;
  private readonly signal: AbortSignal;

  private constructor(session: ClientHttp2Session, signal: AbortSignal) {
    this.session = session;
    this.signal = signal;
  }

  /** `signal` also ends its calls. */
  static async open(engine: TransferEngine, signal: AbortSignal): Promise<ContentStore> {
    const socket = await engine.dialGrpc(signal);
    const settings = { initialWindowSize: WINDOW_BYTES };
    const session = connect('http://localhost', { settings, createConnection: () => asPlainStream(socket) });
    session.on('error', () => undefined).once('close', () => socket.destroy());
    socket.once('close', () => session.destroy());
    session.setLocalWindowSize(WINDOW_BYTES);
    return new ContentStore(session, signal);
  }

  close(): void {
    this.session.destroy();
  }

  async sizeOf(digest: string): Promise<number | undefined> {
    let size: number | undefined;
    for await (const response of this.call('Info', digest, true)) {
      const info = fieldOf(response, 1, (reader) => reader.readBytes()) ?? new Uint8Array();
      size = fieldOf(info, 2, (reader) => reader.readVarint()) ?? 0;
    }
    return size;
  }

  async *read(digest: string): AsyncGenerator<Uint8Array> {
    for await (const response of this.call('Read', digest, false)) {
      yield fieldOf(response, 2, (reader) => reader.readBytes()) ?? new Uint8Array();
    }
  }

  /** Both requests have the digest as their first field. */
  private async *call(method: string, digest: string, mayBeMissing: boolean): AsyncGenerator<Uint8Array> {
    const request = new PbfWriter();
    request.writeStringField(1, digest);
    const head = { ':method': 'POST', ':path': `${SERVICE}/${method}`, 'content-type': 'application/grpc' };
    const call = this.session.request({ ...head, te: 'trailers' }, { signal: this.signal });
    call.setTimeout(IDLE_MS_MAX, () => call.destroy(new Error("the engine's image store does not answer")));
    let status: IncomingHttpHeaders = {};
    for (const event of ['response', 'trailers']) call.on(event, (fields: IncomingHttpHeaders) => (status = fields));
    yield* messagesOf(call.end(framed(request.finish())));
    const code = status['grpc-status'];
    if (code === '0' || (code === STATUS_NOT_FOUND && mayBeMissing)) return;
    throw new Error(`cannot read the engine's image store: ${String(status['grpc-message'] ?? 'the call was cut')}`);
  }
}

/** In this store, an image's ID is the digest of its index or manifest. */
export async function readStoredImage(blobs: Blobs, imageId: string): Promise<StoredImage> {
  const readDocument = async (digest: string): Promise<Buffer | undefined> => {
    const size = await blobs.sizeOf(digest);
    if (size === undefined || size > DOCUMENT_BYTES_MAX) return undefined;
    return buffer(blobs.read(digest));
  };
  const bytes = await readDocument(imageId);
  if (bytes === undefined) throw new Error("the engine has lost the image's manifest");
  const root = describeRoot(bytes);
  const found = await readVariants(root, (digest) => (digest === imageId ? bytes : readDocument(digest)));
  const [variants, documents] = [[] as ImageVariant[], new Map(found.documents)];
  for (const variant of found.variants) {
    const sizes = await Promise.all(variant.layers.map(async ({ digest }) => blobs.sizeOf(digest)));
    if (sizes.includes(undefined)) documents.delete(variant.manifest.digest);
    else variants.push(variant);
  }
  const incomplete = found.variants.filter((one) => !variants.includes(one)).map(({ architecture }) => architecture);
  return { root, variants, incomplete, documents };
}

function fieldOf<T>(message: Uint8Array, wanted: number, read: (reader: PbfReader) => T): T | undefined {
  const reader = new PbfReader(message);
  let value: T | undefined;
  reader.readFields((field) => void (field === wanted && (value = read(reader))), undefined);
  return value;
}
