import { once } from 'node:events';
import type { Readable, Writable } from 'node:stream';

/** A flag for compression, and the message's length. */
const HEADER_BYTES = 5;

/** The messages of a gRPC call. The stream stays open for the answer. */
export async function* readFrames(stream: Readable): AsyncGenerator<Buffer> {
  let rest = Buffer.alloc(0);
  for await (const chunk of stream.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= HEADER_BYTES && rest.length >= HEADER_BYTES + rest.readUInt32BE(1)) {
      const end = HEADER_BYTES + rest.readUInt32BE(1);
      yield rest.subarray(HEADER_BYTES, end);
      rest = rest.subarray(end);
    }
  }
}

/** Writes one message, with back-pressure. */
export async function writeFrame(stream: Writable, message: Uint8Array, signal: AbortSignal): Promise<void> {
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32BE(message.length, 1);
  if (!stream.write(Buffer.concat([header, message]))) await once(stream, 'drain', { signal });
}
