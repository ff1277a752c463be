// For the gRPC calls that BuildKit makes and takes over the engine's socket.
import { Duplex } from 'node:stream';

/** A byte of flags, and the body's length. */
const HEADER_BYTES = 5;
/** BuildKit's own limit. */
export const MESSAGE_BYTES_MAX = 16 * 1024 * 1024;

/** A message with the prefix that gRPC gives it. gRPC has one flag, for compression, which no engine sets. */
export interface Frame {
  readonly flags: number;
  readonly body: Buffer;
}

export function framed(body: Uint8Array, flags = 0): Buffer {
  const header = Buffer.alloc(HEADER_BYTES, flags);
  header.writeUInt32BE(body.length, 1);
  return Buffer.concat([header, body]);
}

/** The complete frames of a stream. Throws as soon as one announces more than `bodyBytesMax`. */
export async function* readFrames(stream: AsyncIterable<Buffer>, bodyBytesMax: number): AsyncGenerator<Frame> {
  let chunks: Buffer[] = [];
  let heldBytes = 0;
  let neededBytes = HEADER_BYTES;
  for await (const chunk of stream) {
    chunks.push(chunk);
    heldBytes += chunk.length;
    if (heldBytes < neededBytes) continue;
    let rest = chunks.length === 1 ? chunk : Buffer.concat(chunks);
    for (;;) {
      neededBytes = HEADER_BYTES + (rest.length < HEADER_BYTES ? 0 : rest.readUInt32BE(1));
      if (neededBytes > HEADER_BYTES + bodyBytesMax) {
        throw new Error(`a message exceeds the limit of ${bodyBytesMax} bytes`);
      }
      if (rest.length < neededBytes) break;
      yield { flags: rest.readUInt8(0), body: rest.subarray(HEADER_BYTES, neededBytes) };
      rest = rest.subarray(neededBytes);
    }
    chunks = rest.length === 0 ? [] : [rest];
    heldBytes = rest.length;
  }
}

/** The messages of a gRPC call. */
export async function* messagesOf(stream: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  for await (const { body } of readFrames(stream, MESSAGE_BYTES_MAX)) yield body;
}

/** For HTTP/2 after an upgrade. Node would take over the handle of a real socket, and lose what was read ahead. */
export function asPlainStream(socket: Duplex): Duplex {
  const plain = new Duplex({
    read: () => void socket.resume(),
    write: (chunk: Buffer, _encoding, done) => void socket.write(chunk, done),
    final: (done) => void socket.end(done),
  });
  socket.on('data', (chunk: Buffer) => plain.push(chunk) || socket.pause()).once('end', () => plain.push(null));
  return withoutHalfClose(plain)
    .once('end', () => socket.end())
    .on('error', () => undefined);
}

/** Destroys a stream when its peer ends. Node.js crashes if an HTTP/2 session writes to one that it is half-closing. */
export function withoutHalfClose(stream: Duplex): Duplex {
  return stream.once('end', () => stream.destroy());
}
