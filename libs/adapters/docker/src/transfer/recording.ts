// A recording is what the source of a transfer sends to a target that has nothing. Backups store it, so every later
// release must read this format:
//
//   { offer } or { fileSet }
//   for each layer or file: { blob: DIGEST }, data..., { blobEnd: true }
//
// Each record is a gRPC frame. Data is not compressed, and is cut at fixed offsets within its blob. Equal blobs
// therefore give equal bytes, which restic stores once.
import { createHash } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { type FileSet, filesIn } from '@skep/objects';
import { framed, MESSAGE_BYTES_MAX, readFrames } from '../api/grpc-frames.ts';
import { Channel } from './channel.ts';
import { FileChannel, fileReaderOf, idOfSet } from './file-transfer.ts';
import { documentsOf, type ImageOffer, readVariants } from './image-offer.ts';
import { TransferError } from './transfer-error.ts';

const FLAG_DATA = 1;
/** With another value, repositories would store every blob a second time. */
const DATA_BYTES = 512 * 1024;
/** A source has up to three ways to read a layer. */
const ATTEMPTS_MAX = 3;

export interface TransferRecord {
  readonly offer?: ImageOffer;
  readonly fileSet?: FileSet;
  readonly blob?: string;
  readonly data?: Uint8Array;
  readonly blobEnd?: true;
}

/**
 * Records an image from the source's end of a transfer. Throws TransferError unless every layer has arrived intact. A
 * damaged attempt stays in the recording, where a target rejects it and asks again.
 */
export async function* recordImage(source: Duplex): AsyncGenerator<Buffer> {
  const channel = new Channel(source);
  let offer: ImageOffer | undefined;
  while (offer === undefined) ({ offer } = await channel.read());
  yield encode({ offer });
  const documents = documentsOf(offer);
  const { variants } = await readVariants(offer.root, (digest) => documents.get(digest));
  if (variants.length === 0) throw new TransferError('the node has none of its platforms');
  const lacking = new Set(variants.flatMap(({ layers }) => layers.map(({ digest }) => digest)));
  async function* readLayer(digest: string): AsyncGenerator<Uint8Array> {
    const hash = createHash('sha256');
    for (let next = await channel.read(); next.layerEnd === undefined; next = await channel.read()) {
      if (next.data === undefined) continue;
      hash.update(next.data);
      yield next.data;
    }
    if (`sha256:${hash.digest('hex')}` === digest) lacking.delete(digest);
  }
  for (let attempt = 0; lacking.size > 0; attempt += 1) {
    const want = [...lacking];
    if (attempt === ATTEMPTS_MAX) throw new TransferError(`layer ${want[0]} is damaged`);
    await channel.write({ want });
    for (const digest of want) yield* recordBlob(digest, readLayer(digest));
  }
  channel.end({ loadedId: offer.root.digest });
}

/** The same for a project's files. */
export async function* recordFiles(source: Duplex, filesId: string): AsyncGenerator<Buffer> {
  const channel = new FileChannel(source);
  const { fileSet } = await channel.read();
  if (fileSet === undefined || idOfSet(fileSet) !== filesId) throw new TransferError('the list of files is damaged');
  yield encode({ fileSet });
  const files = new Map(filesIn(fileSet).map((file) => [file.digest, file]));
  await channel.write({ want: [...files.keys()] });
  const contentOf = fileReaderOf(channel);
  for (const [digest, file] of files) yield* recordBlob(digest, contentOf(file));
  channel.end({ loadedId: filesId });
}

export async function* readRecords(recording: AsyncIterable<Buffer>): AsyncGenerator<TransferRecord, undefined> {
  for await (const { flags, body } of readFrames(recording, MESSAGE_BYTES_MAX)) {
    yield flags === FLAG_DATA ? { data: body } : { ...(JSON.parse(body.toString()) as TransferRecord) };
  }
}

async function* recordBlob(blob: string, content: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  yield encode({ blob });
  let held = Buffer.alloc(0);
  for await (const chunk of content) {
    held = Buffer.concat([held, chunk]);
    for (; held.length >= DATA_BYTES; held = held.subarray(DATA_BYTES)) {
      yield framed(held.subarray(0, DATA_BYTES), FLAG_DATA);
    }
  }
  if (held.length > 0) yield framed(held, FLAG_DATA);
  yield encode({ blobEnd: true });
}

function encode(record: TransferRecord): Buffer {
  return framed(Buffer.from(JSON.stringify(record)));
}
