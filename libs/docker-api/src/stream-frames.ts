const HEADER_BYTES = 8;

/** The stream number of standard output. */
export const STDOUT_STREAM = 1;

/** Splits the multiplexed stream of an attach or an exec. A large frame is passed on in pieces. */
export async function* readFrames(
  chunks: AsyncIterable<Buffer>,
): AsyncGenerator<{ readonly stream: number; readonly data: Buffer }> {
  let pending: Buffer = Buffer.alloc(0);
  let stream = STDOUT_STREAM;
  let leftBytes = 0;
  for await (const chunk of chunks) {
    pending = pending.length === 0 ? chunk : Buffer.concat([pending, chunk]);
    while (pending.length >= (leftBytes === 0 ? HEADER_BYTES : 1)) {
      if (leftBytes === 0) {
        stream = pending.readUInt8(0);
        leftBytes = pending.readUInt32BE(4);
        pending = pending.subarray(HEADER_BYTES);
        continue;
      }
      const data = pending.subarray(0, leftBytes);
      pending = pending.subarray(data.length);
      leftBytes -= data.length;
      yield { stream, data };
    }
  }
}
